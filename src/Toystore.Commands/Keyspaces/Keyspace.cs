using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Core.Placement;
using Toystore.Queues;

namespace Toystore.Commands;

/// <summary>
/// The keys of one slot that commands run on, in memory, at one moment. Commands change them in place, and a journal says what has to be
/// stored, or undone. Nothing here waits: a key that is not open ends the run with <see cref="KeysNeededException"/>. Not thread-safe.
/// </summary>
/// <param name="now">The moment at which all commands run.</param>
/// <param name="random">The source of chance.</param>
/// <param name="limits">The bounds of values and collections.</param>
internal sealed partial class Keyspace(DateTimeOffset now, NodeRandom random, KeyspaceLimits limits)
{
    /// <summary>The largest number of keys that one operation may use.</summary>
    public const int KeysMax = 1_000_000;

    private const int RefusalsMax = 16;

    private readonly Dictionary<Key, OpenKey> _open = [];
    private readonly List<Change> _journal = [];
    private readonly CollectionLimit _collectionLimit = new(limits.CollectionBytesMax);
    private List<ScriptRefusal>? _refusals;
    private ulong? _seed;
    private NodeRandom? _draws;
    private QueryResults? _results;

    /// <summary>The moment at which all commands run.</summary>
    public DateTimeOffset Now { get; set; } = now;

    /// <summary>The numbers of keys that the reads of the present operation have found, and have not.</summary>
    public (int Hits, int Misses) Lookups { get; private set; }

    /// <summary>The source of chance.</summary>
    public NodeRandom Random => random;

    /// <summary>The source of the chance that shows in replies (see <see cref="BeginOperation"/>).</summary>
    public NodeRandom Draws => _draws ??= new NodeRandom(_seed ?? random.Next());

    /// <summary>A random number that is the same in every run of the present operation.</summary>
    public ulong Seed => _seed ?? 0;

    /// <summary>The results of the present operation's queries.</summary>
    public QueryResults Results => _results ??= new QueryResults(limits.ReplyBytesMax);

    /// <summary>The deadline of the commands, with its clock; null if they have none. No commit begins after it.</summary>
    public (long Timestamp, TimeProvider Time)? Until { get; set; }

    /// <summary>
    /// The layout whose local keys commands cannot use. They count as missing even if they are open for another operation.
    /// </summary>
    public RegionLayout Regions { get; set; } = RegionLayout.None;

    /// <summary>The rights that hold for the commands that scripts call; null if these may do everything.</summary>
    public Permit? Permit { get; set; }

    /// <summary>The length of the longest string, and of the longest element, in bytes.</summary>
    public int ValueBytesMax => limits.ValueBytesMax;

    /// <summary>All changes that are not undone, in their order.</summary>
    public IReadOnlyList<Change> Journal => _journal;

    /// <summary>The length of the replaced strings that the journal keeps, in bytes.</summary>
    public long ReplacedBytes { get; private set; }

    /// <summary>True if the journal gets a <see cref="Change.Event"/> for each keyspace notification.</summary>
    public bool NotesEvents { get; set; }

    /// <summary>True if an <c>EXPIRE</c> of the present operation that adds under 1% to its key's time changes nothing.</summary>
    public bool SkipsSmallRefresh { get; set; }

    /// <summary>The open keys.</summary>
    public Dictionary<Key, OpenKey>.ValueCollection Keys => _open.Values;

    /// <summary>Notes that <see cref="Permit"/> refuses a script's command. Only the first 16 are kept until they are taken.</summary>
    public void NoteRefusal(Right right, Denial denial, Words request)
    {
        _refusals ??= [];
        if (_refusals.Count < RefusalsMax)
        {
            _refusals.Add(new ScriptRefusal(right, denial.Reason, denial.IsOfWord ? request.Word(denial.Word).ToArray() : null));
        }
    }

    /// <summary>Returns the refusals since the last call; null if there are none.</summary>
    public List<ScriptRefusal>? TakeRefusals()
    {
        var taken = _refusals;
        _refusals = null;
        return taken;
    }

    /// <summary>Makes a key available to commands.</summary>
    public void Open(OpenKey key)
    {
        _open[key.Key] = key;
        _results?.NoteOpened(key.Key);
        key.Keyspace = this;
        key.Content.Collection?.OpenAs = key;
    }

    /// <summary>Lets go of the collections, which outlive the keyspace and must not keep it in memory.</summary>
    public void End()
    {
        foreach (var key in _open.Values)
        {
            key.Found.Collection?.OpenAs = null;
            key.Content.Collection?.OpenAs = null;
        }
    }

    /// <summary>Forgets all keys and changes after <see cref="End"/>, so that the keyspace can be used again.</summary>
    public void Clear()
    {
        _open.Clear();
        _journal.Clear();
        _refusals = null;
        Permit = null;
        ReplacedBytes = 0;
        AddedBytes = 0;
        _firstCommandAt = null;
        _steps = 0;
    }

    /// <summary>Prepares for a run of an operation.</summary>
    /// <param name="seed">The seed of <see cref="Draws"/>. A script that is run again for its keys gets the same one: otherwise one that
    /// makes keys of what it draws would never have them all.</param>
    /// <param name="isBrief">See <see cref="IsBrief"/>.</param>
    public void BeginOperation(ulong seed, bool isBrief = false)
    {
        _seed = seed;
        _draws = null;
        HasTurnedAtomic = false;
        IsBrief = isBrief;
        BriefScriptSteps = BriefScriptStepsMax;
        Lookups = default;
        SkipsSmallRefresh = false;
    }

    /// <summary>Gives the next run the results of its operation's earlier runs; null if there are none, or the run has ended.</summary>
    public void UseResults(QueryResults? results)
    {
        _results = results;
        results?.BeginRun(_open.Keys);
    }

    /// <summary>Takes a key back that no command has changed.</summary>
    public void Close(Key key) => _open.Remove(key);

    /// <summary>
    /// Runs a command. If it ends with a <see cref="CommandException"/>, its changes are undone, and the error is its reply.
    /// </summary>
    public Reply Run(Words request)
    {
        var mark = _journal.Count;
        var outer = _collectionLimit.BeginCommand();
        try
        {
            CheckTime();
            ReplyLimit.Reset();
            return request.Command switch
            {
                null => Errors.Unknown(request),
                var command when !command.Takes(request.Count) => Errors.Arity(command.Name),
                var command => Run(command, request),
            };
        }
        catch (CommandException problem)
        {
            UndoTo(mark);
            return problem.Reply;
        }
        finally
        {
            _collectionLimit.EndCommand(outer);
        }
    }

    /// <inheritdoc cref="CollectionLimit.DeliveriesMax"/>
    public long DeliveriesMax(Collection stream) => _collectionLimit.DeliveriesMax(stream);

    /// <summary>Runs the commands of a transaction, and returns their replies; an error, with all undone, if it exceeds a limit.</summary>
    /// <remarks>The other commands stay applied when one fails, unless the transaction is <see cref="AllOrNothing"/>.</remarks>
    public Reply RunAll(IReadOnlyList<Words> requests)
    {
        var replies = new Reply[requests.Count];
        var mark = _journal.Count;
        var limit = new ReplyLimit(limits.ReplyBytesMax);
        var addedBefore = AddedBytes;
        for (var index = 0; index < replies.Length; index++)
        {
            var excess = ExcessOf(limit, AddedBytes - addedBefore);
            replies[index] = excess ?? limit.Count(Run(requests[index]));
            if (excess is not null || ReferenceEquals(replies[index], TimeIsUp))
            {
                UndoTo(mark);
                return replies[index];
            }

            if (AllOrNothing.RollbackAfter(requests, replies, index, _journal, mark) is { } rollback)
            {
                UndoTo(mark);
                return rollback;
            }

            JoinLast(mark);
        }

        return new Reply.Array(replies);
    }

    /// <summary>Undoes the last changes, until the journal has this length.</summary>
    public void UndoTo(int length)
    {
        for (var index = _journal.Count - 1; index >= length; index--)
        {
            switch (_journal[index])
            {
                case Change.OfKey(var key, var before):
                    key.Changes--;
                    key.Content = before;
                    ReplacedBytes -= BytesOf(before);
                    break;
                case Change.OfElement(var key, var collection, var before, var after):
                    collection.Replace(after, before);
                    key.Changes--;
                    break;
                default:
                    break; // a message has not left yet
            }
        }

        _journal.RemoveRange(length, _journal.Count - length);
    }

    /// <summary>
    /// Joins the last change with the one before it, if both have replaced the content of the same key, so that the journal does not keep
    /// what lay between. Returns true if it has. The first <paramref name="kept"/> changes stay as they are.
    /// </summary>
    public bool JoinLast(int kept)
    {
        if (_journal.Count - 2 < kept || _journal is not [.., Change.OfKey earlier, Change.OfKey last] || earlier.Key != last.Key)
        {
            return false;
        }

        _journal.RemoveAt(_journal.Count - 1);
        last.Key.Changes--;
        ReplacedBytes -= BytesOf(last.Before);
        return true;
    }

    /// <summary>Makes sure that keys are open, so that a command which finds many of them on its way is run again only once.</summary>
    public void Need(ReadOnlySpan<Key> keys)
    {
        RequireGlobal(keys);
        foreach (var key in keys)
        {
            if (!_open.ContainsKey(key))
            {
                OpenOrGuess([.. keys.ToArray().Where(each => !_open.ContainsKey(each)).Distinct()]);
            }
        }
    }

    /// <summary>Allocates memory for so many open keys at once.</summary>
    public void Expect(int keys) => _open.EnsureCapacity(keys);

    /// <summary>Returns a key if it is open; null otherwise.</summary>
    public OpenKey? IfOpen(Key key) => _open.GetValueOrDefault(key);

    /// <summary>Returns an open key.</summary>
    public OpenKey this[Key key]
    {
        get
        {
            RequireGlobal([key]);
            NoteLookup(key);
            if (!_open.TryGetValue(key, out var open))
            {
                OpenOrGuess([key]);
            }

            return open ?? _open[key];
        }
    }

    /// <summary>Returns the type of a key.</summary>
    public KeyType TypeOf(Key key) => this[key].Content.Type;

    /// <summary>Returns the string of a key; null if the key does not exist.</summary>
    /// <exception cref="CommandException">The key has another type.</exception>
    public Value? String(Key key) =>
        this[key].Content is { Type: KeyType.None or KeyType.String } content
            ? content.String
            : throw new CommandException(Errors.WrongType);

    /// <summary>
    /// Returns the collection of a key, to read or change it; null if the key does not exist. It ends with its last element.
    /// </summary>
    /// <exception cref="CommandException">The key has another type.</exception>
    public Collection? Find(Key key, KeyType type)
    {
        var content = this[key].Content;
        return content.Type == type ? content.Collection
            : content.Type == KeyType.None ? null
            : throw new CommandException(Errors.WrongType);
    }

    /// <summary>Returns the collection of a key as <see cref="Find"/> does, or a new one if the key does not exist.</summary>
    public Collection FindOrCreate(Key key, KeyType type)
    {
        if (Find(key, type) is { } found)
        {
            return found;
        }

        // A collection ends with its last element, and so does its expiry. One that only looks empty here has not ended.
        if (this[key] is { Content.Collection: { } emptied } open && emptied.Type == type)
        {
            Set(key, open.IsPartial ? open.Content : new KeyContent(emptied, expiresAt: null));
            return emptied;
        }

        return Create(key, type);
    }

    /// <summary>
    /// Replaces whatever a key holds by a new collection without an expiry. The key does not exist until that has an element.
    /// </summary>
    public Collection Create(Key key, KeyType type)
    {
        if (key.Length > ElementRules.KeyBytesMax)
        {
            throw new CommandException($"ERR the key of a collection has at most {ElementRules.KeyBytesMax} bytes");
        }

        var collection = new Collection(type);
        Set(key, new KeyContent(collection, expiresAt: null));
        collection.OpenAs = this[key];
        return collection;
    }

    /// <summary>Replaces whatever a key holds by a string, with the expiry that this has.</summary>
    public void SetString(Key key, Value value) =>
        Set(key, value.Bytes.Length > ValueBytesMax ? throw new CommandException(Errors.TooLong) : new KeyContent(value));

    /// <summary>Deletes a key. Returns false if it was not known to exist.</summary>
    public bool Delete(Key key)
    {
        var content = this[key].Content;
        if (content != default || this[key].IsUnread || this[key].HasHiddenValue)
        {
            Set(key, default);
        }

        return content.Type != KeyType.None;
    }

    /// <summary>Gives the collection of a key another expiry.</summary>
    public void SetExpiry(Key key, DateTimeOffset? expiresAt) => Set(key, new KeyContent(this[key].Content.Collection, expiresAt));

    /// <summary>Has a key written as it is, for no client, unless it has changed anyway.</summary>
    public void Repair(OpenKey key)
    {
        if (key.Changes == 0)
        {
            Set(key.Key, key.Content);
            key.IsOnlyRepaired = true;
        }
    }

    /// <summary>Publishes a message once the changes are stored.</summary>
    public void Publish(bool isSharded, ReadOnlyMemory<byte> channel, ReadOnlyMemory<byte> message) =>
        _journal.Add(new Change.Message(isSharded, channel, message));

    /// <summary>Journals the change of an element, before it happens.</summary>
    /// <exception cref="CommandException">The element or the collection would be too large.</exception>
    public void BeforeChange(OpenKey key, Collection collection, Element? before, Element? after)
    {
        if (after?.Length > ValueBytesMax)
        {
            throw new CommandException(Errors.TooLong);
        }

        _collectionLimit.BeforeChange(key.Key, collection, before, after);
        Note(key, new Change.OfElement(key, collection, before, after));
        AddedBytes += after is null ? 0 : Collection.BytesOfElement + after.Length;
    }

    private static long BytesOf(KeyContent content) => content.String?.Bytes.Length ?? 0;

    private void RequireGlobal(ReadOnlySpan<Key> keys)
    {
        if (Regions.HasLocalKeys && Regions.LocalPrefixAmong(keys) is not null)
        {
            throw new KeysNeededException(keys.ToArray());
        }
    }

    private Reply Run(StoreCommand command, Words request)
    {
        var mark = _journal.Count;
        NoteCommand(command, request);
        var reply = command.Run(this, request);
        _collectionLimit.AfterCommand(_journal, mark);
        if (NotesEvents && _journal.Count > mark && !command.IsScript)
        {
            _journal.AddRange(KeyEvents.Of(command, request, _journal[mark..]));
        }

        if (command is { IsWrite: false, Users: CommandUsers.All })
        {
            foreach (var index in command.KeysOf(request))
            {
                var isThere = request.TryKeyInPlace(index, out var key) && IfOpen(key) is { Content.Type: not KeyType.None };
                Lookups = isThere ? (Lookups.Hits + 1, Lookups.Misses) : (Lookups.Hits, Lookups.Misses + 1);
            }
        }

        return reply;
    }

    private void Set(Key key, KeyContent content)
    {
        var open = this[key];
        if (ReplacedBytes > limits.CollectionBytesMax)
        {
            throw new CommandException(
                Errors.Of(
                    ErrorCause.TooLarge,
                    $"A transaction has replaced more than {limits.CollectionBytesMax >> 20} MiB of strings: split it."
                )
            );
        }

        Note(open, new Change.OfKey(open, open.Content));
        ReplacedBytes += BytesOf(open.Content);
        AddedBytes += Math.Max(0, BytesOf(content) - BytesOf(open.Content));
        open.Content = content.ExpiresAt <= Now ? default : content;
    }

    private void Note(OpenKey key, Change change)
    {
        _journal.Add(key.IsForeign ? throw new CommandException(Errors.CrossSlot) : change);
        key.Changes++;
    }
}

/// <summary>The bounds of a keyspace.</summary>
/// <param name="ValueBytesMax">The length of the longest string, and of the longest element, in bytes.</param>
/// <param name="CollectionBytesMax">The memory from which on a collection does not grow, in bytes.</param>
internal sealed record KeyspaceLimits(int ValueBytesMax, long CollectionBytesMax)
{
    /// <summary>The memory of one reply, in bytes (see <see cref="ReplyLimit"/>).</summary>
    public long ReplyBytesMax { get; init; } = ReplyLimit.BytesMaxOfProcess;

    /// <summary>The memory that the writes of one transaction may add, in bytes.</summary>
    public long TransactionBytesMax => Math.Max(CollectionBytesMax, ReplyBytesMax);
}

/// <summary>An entry in the journal of a keyspace.</summary>
internal abstract record Change
{
    private Change() { }

    /// <summary>True if the change removes a key or an element, affects only the head of a collection, or drains a queue.</summary>
    public bool NeedsNoRoom =>
        this switch
        {
            OfKey(var key, _) when QueueKeys.IsBookkeeping(key.Key) => true,
            OfKey(var key, var before) => key.Content is { String: null } now
                && (now.Type == KeyType.None || now.Collection == before.Collection),
            OfElement element => element.After is null || QueueKeys.IsBookkeeping(element.Key.Key),
            _ => true,
        };

    /// <summary>A key has got another content, or another expiry.</summary>
    public sealed record OfKey(OpenKey Key, KeyContent Before) : Change;

    /// <summary>An element was added, written or removed.</summary>
    public sealed record OfElement(OpenKey Key, Collection Collection, Element? Before, Element? After) : Change;

    /// <summary>A keyspace notification is to be sent.</summary>
    public sealed record Event(Key Key, string Name) : Change;

    /// <summary>A message is to be published.</summary>
    public sealed record Message(bool IsSharded, ReadOnlyMemory<byte> Channel, ReadOnlyMemory<byte> Text) : Change;
}
