using System.Text;
using Toystore.Core;

namespace Toystore.Commands;

/// <summary>
/// The results of one operation's queries, which are kept from one of its runs to the next. A command cannot wait, so a missing result ends
/// the run with <see cref="QueryNeededException"/>. The leader then runs the query, and the operation again.
/// </summary>
/// <param name="bytesMax">The memory for all results together, in bytes.</param>
internal sealed class QueryResults(long bytesMax)
{
    private const int ChannelsOfQueryMax = 1000;
    private const int ElementsOfQueryMax = 1000;
    private const int UpToDateQueriesMax = 16;

    private readonly ReplyLimit _memory = new(bytesMax);
    private readonly List<KeyListing> _listings = [];
    private readonly Dictionary<string, Reply> _replies = []; // by TextOf the request
    private readonly List<Key> _opened = []; // in the present run, which may have created any of them
    private readonly HashSet<string> _audited = [];
    private readonly Dictionary<ChannelName, long> _receivers = [];
    private readonly HashSet<ChannelName> _uncounted = []; // in the present run
    private readonly Dictionary<(Key Key, long Version, string Names), bool> _upToDate = [];
    private Query.Counts? _counts;

    /// <summary>True if the operation has listed keys.</summary>
    public bool HasListings => _listings.Count > 0;

    /// <summary>Prepares for a run that begins with these open keys.</summary>
    public void BeginRun(IEnumerable<Key> open)
    {
        _uncounted.Clear();
        _opened.Clear();
        _opened.AddRange(open);
        _listings.ForEach(static listing => listing.OpenKeysSeen = 0);
    }

    /// <summary>Notes a key that was opened during the run.</summary>
    public void NoteOpened(Key key) => _opened.Add(key);

    /// <summary>Returns the listing that has a position or ends there, or else a new one that begins there.</summary>
    public KeyListing ListingAt(Keyspace keys, KeyFilter filter, ScanCursor cursor)
    {
        keys.Spend(looks: _listings.Count);
        var listing = _listings.Find(each => each.Serves(filter, cursor));
        if (listing is null)
        {
            _memory.Reserve(items: 1, filter.Pattern.Length);
            listing = new KeyListing(filter, cursor, _memory);
            _listings.Add(listing);
        }

        for (; listing.OpenKeysSeen < _opened.Count; listing.OpenKeysSeen++)
        {
            keys.Spend(_opened[listing.OpenKeysSeen].Length);
            listing.AddOpen(_opened[listing.OpenKeysSeen]);
        }

        return listing;
    }

    /// <summary>Returns the numbers of stored keys; null if the owners cannot tell without a listing.</summary>
    public KeyCounts? Counts() => (_counts ?? throw Need(new Query.Counts())).Result;

    /// <summary>Returns the reply to a command about the server. An operation that repeats the command gets the same reply.</summary>
    public Reply ReplyTo(WordList request) => _replies.GetValueOrDefault(TextOf(request)) ?? throw Need(new Query.Server(request));

    /// <summary>Makes sure that the audit log has a line for a command.</summary>
    public void RequireAudit(string command)
    {
        if (!_audited.Contains(command))
        {
            throw Need(new Query.Audit(command));
        }
    }

    /// <summary>
    /// Returns the number of clients that get a message to a channel. If that is not known, the run goes on with 0 until
    /// <see cref="RequireReceivers"/>, so that one query counts for many channels.
    /// </summary>
    public long ReceiversOf(ChannelName channel)
    {
        if (!_receivers.TryGetValue(channel, out var receivers) && _uncounted.Count < ChannelsOfQueryMax)
        {
            _uncounted.Add(channel);
        }

        return receivers;
    }

    /// <summary>Ends the run if <see cref="ReceiversOf"/> has guessed.</summary>
    public void RequireReceivers()
    {
        if (_uncounted.Count > 0)
        {
            throw Need(new Query.Receivers([.. _uncounted]));
        }
    }

    /// <summary>Returns the result of a query of the members; false if the operation has had too many, or this one is too large.</summary>
    public bool IsUpToDate(Query.UpToDate query)
    {
        if (query.Elements.Count > ElementsOfQueryMax)
        {
            return false;
        }

        if (!_upToDate.TryGetValue(NameOf(query), out var isUpToDate) && _upToDate.Count < UpToDateQueriesMax)
        {
            throw Need(query);
        }

        return isUpToDate;
    }

    /// <summary>Keeps a query with its result.</summary>
    public void Add(Query.UpToDate query, bool isUpToDate) => _upToDate[NameOf(query)] = isUpToDate;

    /// <summary>Keeps the number of a channel's receivers.</summary>
    public void Add(ChannelName channel, long receivers) => _receivers[channel] = receivers;

    /// <summary>Keeps a query with its result.</summary>
    public void Add(Query.Counts query) => _counts = query;

    /// <summary>Keeps a query with its result.</summary>
    /// <exception cref="CommandException">The results take too much memory.</exception>
    public void Add(Query.Server query)
    {
        var text = TextOf(query.Request);
        _memory.Reserve(items: 1, 2L * text.Length);
        _replies[text] = _memory.Admit(query.Result!);
    }

    /// <summary>Notes that a line has been written.</summary>
    public void Add(Query.Audit query) => _audited.Add(query.Command);

    /// <summary>Returns the exception that ends the run until a query has its result.</summary>
    public QueryNeededException Need(Query query) => new(query, this);

    private static (Key, long, string) NameOf(Query.UpToDate query) =>
        (query.Key.Key, query.Key.Version, TextOf(query.Elements.Select(static element => element.Name)));

    private static string TextOf(WordList request) => $"{request.Database} {TextOf(request.All)}";

    private static string TextOf(IEnumerable<ReadOnlyMemory<byte>> words) =>
        string.Join(' ', words.Select(static word => Convert.ToBase64String(word.Span)));
}

/// <summary>The name of a channel, as text with a character for each byte.</summary>
internal readonly record struct ChannelName(bool IsSharded, string Text)
{
    /// <summary>The bytes of the name.</summary>
    public ReadOnlyMemory<byte> Bytes => Encoding.Latin1.GetBytes(Text);
}

/// <summary>Work outside the keyspace that an operation has to wait for.</summary>
internal abstract record Query
{
    private Query() { }

    /// <summary>Extends a listing by at least so many keys, or to its end.</summary>
    public sealed record MoreKeys(KeyListing Listing, long Count) : Query;

    /// <summary>Completes the first listing. The others may follow from a wrong guess, so each gets only one small page.</summary>
    public sealed record AllKeys(IReadOnlyList<KeyListing> Listings) : Query;

    /// <summary>Counts the keys of all databases.</summary>
    public sealed record Counts(KeyCounts? Result = null) : Query;

    /// <summary>Runs a command about the server, such as <c>INFO</c>.</summary>
    public sealed record Server(WordList Request, Reply? Result = null) : Query;

    /// <summary>Counts the clients that get a message to each of some channels.</summary>
    public sealed record Receivers(IReadOnlyList<ChannelName> Channels) : Query;

    /// <summary>Finds out whether the leader has every write that any member holds of a key and of some of its elements.</summary>
    public sealed record UpToDate(OpenKey Key, IReadOnlyList<Element> Elements) : Query;

    /// <summary>Writes a command to the audit log.</summary>
    public sealed record Audit(string Command) : Query;
}
