using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Running;

namespace Toystore.Server.Resp;

/// <summary>
/// A request that matters to the caches at this node: a read that its client may cache, or a write of any client. An <c>EXEC</c> stands for
/// all commands of its transaction. This object outlives the <see cref="RespRequest"/>, which a large write releases early.
/// </summary>
internal sealed class TrackedRequest(Tracker tracker, RespSession session)
{
    private const int HeldMax = 10_000;
    private const int HeldKeyBytes = 100; // of memory, beside the key

    private readonly HashSet<Key> _read = []; // without the declared keys of scripts, which may not read them
    private readonly HashSet<Key> _mayRead = [];
    private Dictionary<Key, ulong?>? _held; // with the digest of the reported state; null for an expiry, or several states
    private long _heldBytes;
    private bool _readsOtherKeys;

    /// <summary>The connection.</summary>
    public RespSession Session => session;

    /// <summary>The connection's tracking when the request was taken; null if it was off.</summary>
    public Tracking? Tracking { get; } = session.Tracking;

    /// <summary>The footprint for the request's operation; null if the declared keys say enough.</summary>
    public Footprint? Footprint { get; private set; }

    /// <summary>The moment at which the request last began to run (<see cref="RecentChanges.Now"/>).</summary>
    public long Began { get; set; }

    /// <summary>True while it is postponed. It is prepared only once the earlier requests for its keys have ended.</summary>
    public bool AwaitsPreparation { get; set; }

    /// <summary>The declared keys that it may read for a cache.</summary>
    public IEnumerable<Key> MayRead => _mayRead;

    /// <summary>The declared keys that it may write.</summary>
    public HashSet<Key> MayWrite { get; } = [];

    /// <summary>True if it may write keys that it does not declare.</summary>
    public bool WritesOtherKeys { get; private set; }

    /// <summary>True for <c>FLUSHALL</c> and <c>FLUSHDB</c>.</summary>
    public bool Flushes { get; private set; }

    /// <summary>True if the client has to drop all keys after the reply.</summary>
    public bool HoldsFlush { get; set; }

    /// <summary>For <c>NOLOOP</c>, the digests of the states that the client was told of before the write; null for none.</summary>
    public Dictionary<Key, ulong>? ToldBefore { get; set; }

    /// <summary>True if the request may write.</summary>
    public bool Writes => MayWrite.Count > 0 || WritesOtherKeys;

    /// <summary>The keys that it is known to have read for a cache.</summary>
    public IEnumerable<Key> KeysRead => _readsOtherKeys && Footprint is { IsKnown: true } known ? _read.Union(known.Read) : _mayRead;

    /// <summary>True if it may have read more than <see cref="KeysRead"/>.</summary>
    public bool HasUnknownReads => _readsOtherKeys && Footprint is not { IsKnown: true };

    /// <summary>The keys that it has changed, or may have.</summary>
    public IReadOnlyCollection<Key> KeysWritten => Footprint is { IsKnown: true } known ? known.Changed.Keys : MayWrite;

    /// <summary>True if it may have changed more than <see cref="KeysWritten"/>.</summary>
    public bool HasUnknownWrites => WritesOtherKeys && Footprint is not { IsKnown: true };

    /// <summary>Finds the keys of a request that is about to begin. Returns null if it does not matter to any cache.</summary>
    public static TrackedRequest? Of(Tracker tracker, RespSession session, CommandTable commands, Command command, RespRequest request)
    {
        var transaction = command.Name == "exec" ? session.Transaction : null;
        var switchesTracking = transaction?.Requests.Any(static each => IsClient(each.Request, "TRACKING"u8)) == true;
        if (session.Tracking is null && !switchesTracking && (tracker.Count == 0 || !command.Writes))
        {
            return null;
        }

        var tracked = new TrackedRequest(tracker, session);
        var isCached = switchesTracking || session.Tracking is { TracksNextRead: true };
        if (transaction is null)
        {
            tracked.Add(commands, command, request, isCached);
        }

        foreach (var queued in transaction?.Requests ?? [])
        {
            isCached = session.Tracking?.CachingOf(queued.Request) ?? isCached;
            tracked.Add(commands, queued.Command, queued.Request, isCached || switchesTracking);
        }

        return tracked.Writes || tracked._readsOtherKeys || tracked._mayRead.Count > 0 ? tracked : null;
    }

    /// <summary>Notes that a blocking command runs, or waits. While it waits, it holds back no invalidation.</summary>
    public void NoteRunning(bool isRunning) => tracker.NoteRunning(this, isRunning);

    /// <summary>Returns the request's write of a key if <c>NOLOOP</c> may keep quiet about it; otherwise null.</summary>
    public SoleWrite? OwnWriteOf(Key key) =>
        Tracking is { Options.HasNoLoop: true } && Footprint is { IsKnown: true } known ? known.Changed.GetValueOrDefault(key) : null;

    /// <summary>Holds back the report of a key until <see cref="TakeHeld"/>. Requires the tracker's lock.</summary>
    public void Hold(Key key, ulong? digest)
    {
        _held ??= [];
        if (_held.TryGetValue(key, out var earlier))
        {
            _held[key] = earlier == digest ? digest : null;
        }
        else if (_held.Count == HeldMax)
        {
            HoldsFlush = true;
        }
        else
        {
            _held[key] = digest;
            _heldBytes += HeldKeyBytes + key.Length;
            session.Backlog.Add(HeldKeyBytes + key.Length);
        }
    }

    /// <summary>Returns the keys that were held back, except those that <c>NOLOOP</c> covers. Requires the tracker's lock.</summary>
    public List<Key> TakeHeld()
    {
        var keys = _held?.Where(each => !IsOnlyOwnChange(each.Key, each.Value)).Select(static each => each.Key).ToList() ?? [];
        session.Backlog.Add(-_heldBytes);
        _heldBytes = 0;
        _held = null;
        return keys;
    }

    private static bool IsClient(Words request, ReadOnlySpan<byte> subcommand) =>
        request.Count > 2 && request.Is(0, "CLIENT"u8) && request.Is(1, subcommand);

    // Rule 6: the write leads straight from the state that the client was told of to the reported one.
    private bool IsOnlyOwnChange(Key key, ulong? reported) =>
        OwnWriteOf(key) is { } own && own.After == reported && ToldBefore?.TryGetValue(key, out var told) == true && told == own.Before;

    private void Add(CommandTable commands, Command command, Words request, bool isCached)
    {
        if (command.Name == "toy.consistency" && request.Count > 3)
        {
            var inner = new WordList([.. Enumerable.Range(3, request.Count - 3).Select(index => request[index])])
            {
                Database = request.Database,
            };
            if (commands.Find(inner.Word(0)) is { IsAlone: false } wrapped && wrapped.Takes(inner.Count))
            {
                // A refused read must not register its keys. If the rights change and it runs after all, its keys count as unknown.
                var isAllowed = session.Caller.Permit?.Judge(wrapped.Right.For(inner), inner, wrapped.KeysOf(inner)) is { IsThere: false };
                _readsOtherKeys |= isCached && !isAllowed;
                Add(commands, wrapped, inner, isCached && isAllowed);
            }

            return;
        }

        // WATCH and the commands of shard channels have key arguments, but read no value.
        if (command.IsForTransactions || command.IsForListeners || command.FollowsWrites)
        {
            return;
        }

        var writes = command.Store?.Writes(request) ?? command.Writes;
        var reads = isCached && (command.IsScript || !writes);
        Flushes |= command.Name is "flushall" or "flushdb";
        WritesOtherKeys |= Flushes || (writes && command.IsScript);
        _readsOtherKeys |= reads && (command.IsScript || command.Store is { ReadsAnyKey: true });
        if (command.IsScript || _readsOtherKeys || (writes && !Flushes && Tracking is { Options.HasNoLoop: true }))
        {
            Footprint ??= new Footprint();
        }

        foreach (var index in command.KeysOf(request))
        {
            if (!request.TryKey(index, out var key))
            {
                continue;
            }

            if (writes)
            {
                MayWrite.Add(key);
            }

            if (reads)
            {
                _mayRead.Add(key);
            }

            if (reads && !command.IsScript)
            {
                _read.Add(key);
            }
        }
    }
}
