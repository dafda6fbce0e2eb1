using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Server.Resp;

/// <summary>
/// The state of <c>CLIENT TRACKING</c> for one connection, and the form of its pushes. The lock of the <see cref="Tracker"/> guards it,
/// except for <see cref="Caches"/>, which only the connection's reader changes.
/// </summary>
internal sealed class Tracking(RespSession session)
{
    private const int NameBytesMin = 80; // of memory, in a push

    private static readonly Reply Channel = Reply.Of("__redis__:invalidate");

    /// <summary>The options.</summary>
    public TrackingOptions Options { get; set; } = new();

    /// <summary>The connection that gets the invalidations; null for this one.</summary>
    public RespSession? Target { get; set; }

    /// <summary>The names that the client may have cached.</summary>
    public HashSet<Key> Names { get; } = [];

    /// <summary>The databases in which it has read them.</summary>
    public HashSet<int> DatabasesRead { get; } = [];

    /// <summary>The client's own writes that hold back invalidations, oldest first.</summary>
    public List<TrackedRequest> Writes { get; } = [];

    /// <summary>The answer of <c>CLIENT CACHING</c> for the next command; null if there is none.</summary>
    public bool? Caches { get; private set; }

    /// <summary>True if the client may cache the reply of its next read.</summary>
    public bool TracksNextRead => Options.OptsIn ? Caches == true : !Options.OptsOut || Caches != false;

    /// <summary>True if the connection that was to get the invalidations has ended.</summary>
    public bool IsRedirectBroken => Target is { HasEnded: true } or { IsEnding: true };

    /// <summary>Returns the answer of a valid <c>CLIENT CACHING</c>; null for any other request.</summary>
    public bool? CachingOf(Words request) =>
        request.Count != 3 || !request.Is(0, "CLIENT"u8) || !request.Is(1, "CACHING"u8) ? null
        : Options.OptsIn && request.Is(2, "YES"u8) ? true
        : Options.OptsOut && request.Is(2, "NO"u8) ? false
        : null;

    /// <summary>
    /// Updates <see cref="Caches"/> for a request, whose command is null if it does not run. As in Redis, the answer lasts for a whole
    /// transaction, and other <c>CLIENT</c> commands do not use it up.
    /// </summary>
    public void NoteTaken(Command? command, Words request) =>
        Caches = command?.Name switch
        {
            "client" => CachingOf(request) ?? Caches,
            "multi" => Caches,
            "exec" or "discard" => null,
            _ => session.Transaction is null ? null : Caches,
        };

    /// <summary>True if the client may be told of a key whose name or prefix it tracks.</summary>
    public bool MayKnow(Key key) => DatabasesRead.Contains(Databases.Of(key.Span)) || session.Caller.Permit?.Shows(key.Span) == true;

    /// <summary>Tells the client to drop names. As in Redis, there is a push for each name, or for each prefix of a broadcast.</summary>
    public void Send(IReadOnlyList<Key> names)
    {
        if (!Options.IsBroadcast || names.Count == 1)
        {
            foreach (var name in names)
            {
                Push(Reply.Of([new Reply.Bulk(name.Memory)]), NameBytesMin + name.Length);
            }

            return;
        }

        foreach (var group in names.GroupBy(name => Options.Prefixes.FirstOrDefault(prefix => name.Span.StartsWith(prefix.Span))))
        {
            Push(Reply.Of(group.Select(static name => new Reply.Bulk(name.Memory))), group.Sum(static name => NameBytesMin + name.Length));
        }
    }

    /// <summary>Tells the client to drop all names.</summary>
    public void SendFlush() => Push(Reply.Null.Instance, length: 0);

    private void Push(Reply names, int length)
    {
        var to = Target ?? session;
        if (IsRedirectBroken)
        {
            if (session.Version == 3)
            {
                session.Subscriptions!.Push([Reply.Of("tracking-redir-broken"), Reply.Of(Options.Redirect)], length: 0);
            }
        }
        else if (to.Version == 3)
        {
            to.Subscriptions!.Push([Reply.Of("invalidate"), names], length);
        }
        else if (Target is { IsListening: true })
        {
            to.Subscriptions!.Push([Reply.Of("message"), Channel, names], length);
        }
    }
}
