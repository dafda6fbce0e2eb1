using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Node.Watching;

/// <summary>
/// The changes of keys in the whole cluster, for the listeners at this node (docs/protocols/watch.md). While there are any, the feed polls
/// one stream from each member, whatever their number.
/// </summary>
/// <remarks>
/// A stream brings <em>observations</em>: an owner's copies of changed keys, without values. <see cref="FeedKeys"/> decides when enough
/// owners agree to report a change. The feed's <em>interests</em> are the prefixes of its listeners. They get a new version with each
/// change, and polls carry them to the owners.
/// </remarks>
internal sealed partial class Feed : IBackgroundJob
{
    /// <summary>The number of listeners that a node takes.</summary>
    public const int ListenersMax = 10_000;

    private const int ReadsMax = 64;
    private const int ValueReadsMax = 16;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly CurrentCluster _current;
    private readonly NodeRandom _random;
    private readonly IPeers _peers;
    private readonly Replica _replica;
    private readonly ServingState _serving;
    private readonly NodeLimits _limits;
    private readonly TimerWheel _wheel;
    private readonly TimeProvider _time;
    private readonly QuorumReader _reader;
    private readonly ChangeStreams _own;
    private readonly Turnstile _valueReads;
    private readonly Turnstile _valueRetries;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Signal _wanted = new();
    private readonly List<FeedListener> _listeners = [];
    private readonly PrefixTable<FeedListener> _byPrefix = new();
    private readonly List<FeedListener> _found = [];
    private readonly List<FeedListener> _eventListeners = [];
    private readonly List<(FeedListener Listener, long Version, Signal Done)> _attaching = [];
    private WatchedOwners _owners;
    private long _interestsVersion;
    private int _readsUnderWay;
    private Task _loop = Task.CompletedTask;

    public Feed(
        CurrentCluster current,
        NodeRandom random,
        IPeers peers,
        Replica replica,
        ServingState serving,
        NodeLimits limits,
        TimerWheel wheel,
        TimeProvider time,
        QuorumReader reader,
        ChangeStreams own
    )
    {
        _current = current;
        _random = random;
        _peers = peers;
        _replica = replica;
        _serving = serving;
        _limits = limits;
        _wheel = wheel;
        _time = time;
        _reader = reader;
        _own = own;
        _valueReads = new Turnstile(ValueReadsMax, wheel);
        _valueRetries = new Turnstile(ValueReadsMax, wheel);
        _owners = new WatchedOwners(current.Now, silent: [], prefixChanges: 0);
        Keys = NewKeys();
    }

    /// <summary>The way to the log's leader. Set before the node starts, since the log uses the feed too.</summary>
    public IWays Ways { get; set; } = null!;

    /// <summary>The lock that guards the feed, its keys and its streams, and the state of its listeners.</summary>
    public Lock Lock { get; } = new();

    /// <summary>The time limit of reads for watchers. One that is set low for the sake of clients must not starve them.</summary>
    public TimeSpan ReadTimeout => _limits.Timeout > Second ? _limits.Timeout : Second;

    /// <summary>The keys with recent observations.</summary>
    public FeedKeys Keys { get; private set; }

    /// <summary>The owners whose observations count now.</summary>
    public WatchedOwners Owners
    {
        get
        {
            lock (Lock)
            {
                return _owners = _owners.Under(_current.Now);
            }
        }
    }

    /// <summary>The id of the cluster.</summary>
    public ClusterId ClusterId => _current.Now.ClusterId;

    /// <summary>True once the node stops.</summary>
    public bool IsStopped => _stopping.IsCancellationRequested;

    /// <summary>The error of a watch whose node stops.</summary>
    public static ToystoreException Stopped() => new("The node is stopping. Resume the watch at another one.") { IsTransient = true };

    /// <inheritdoc/>
    public void Start() => _loop = WorkAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _stopping.Cancel();
        _wanted.Set();
        WakePolls();
        await _loop;
    }

    /// <summary>
    /// Has the log's writes brought to the copies. Returns false if that takes too long. Call it before a listener to global keys is added,
    /// to which those writes would otherwise look like changes.
    /// </summary>
    public ValueTask<bool> TryFlushAsync() => Ways.TryFlushAsync(FlushScope.All, Deadline.After(_limits.Timeout / 4, _time));

    /// <summary>
    /// Adds a listener. The task completes when each member that serves it has confirmed its prefix or has failed to answer, and has to be
    /// awaited before the listener relies on the feed.
    /// </summary>
    /// <exception cref="ToystoreException">The node has too many listeners, or stops.</exception>
    public Task AddAsync(FeedListener listener)
    {
        var attached = new Signal();
        lock (Lock)
        {
            if (IsStopped || _listeners.Count >= ListenersMax)
            {
                throw IsStopped
                    ? Stopped()
                    : new ToystoreException($"This node has {ListenersMax} watchers. Use another node, or one watch for a shorter prefix.")
                    {
                        IsTransient = true,
                    };
            }

            if (listener.WantsEvents && _eventListeners.Count == 0)
            {
                Keys.BeginEvents();
            }

            _listeners.Add(listener);
            _byPrefix.Add(listener.Prefix, listener);
            _eventListeners.AddRange(listener.WantsEvents ? [listener] : []);
            listener.Version = ++_interestsVersion;
            listener.CompleteAfter = Keys.Serial;
            _attaching.Add((listener, _interestsVersion, attached));
        }

        _wanted.Set();
        WakePolls();
        return WaitAsync();

        async Task WaitAsync() => await attached.WaitAsync();
    }

    /// <summary>Removes a listener, if it is there.</summary>
    public void Remove(FeedListener listener)
    {
        lock (Lock)
        {
            if (!_listeners.Remove(listener))
            {
                return;
            }

            _byPrefix.Remove(listener.Prefix, listener);
            _eventListeners.Remove(listener);
            _interestsVersion++;
        }

        WakePolls();
    }

    /// <summary>True if a key has a local prefix.</summary>
    public bool IsLocal(Key key) => _current.Now.IsLocal(key.Span);

    /// <summary>Creates the reader of values for one watch.</summary>
    public WatchedValues ValuesFrom(IToystore store, IWatcherMemory? memory) =>
        new(store, ReadTimeout, _valueReads, _valueRetries, _replica.Large.BytesOf, memory);

    /// <summary>Sends a request to a member, which may be this node. Returns null if there is no answer.</summary>
    public async ValueTask<WatchReply?> CallAsync(NodeId member, WatchRequest request)
    {
        var cluster = _current.Now;
        if (member == cluster.Self)
        {
            return await _own.AnswerAsync(member, request);
        }

        var deadline = Deadline.After(ChangeStreams.PollTime + _limits.Timeout, _time);
        var reply = await _peers.CallAsync(
            member,
            cluster.Epoch,
            new PeerRequest.Watch(WatchCodec.Encode(request)),
            deadline,
            _stopping.Token
        );
        return reply is PeerReply.Watch(var bytes) ? WatchCodec.ReadReply(bytes) : null;
    }

    /// <summary>Reads a key without values: from the log, or else from R of its owners. Returns null if that fails.</summary>
    public async ValueTask<Container?> ReadAsync(Key key)
    {
        if (IsStopped || _serving.IsInDoubt)
        {
            return null;
        }

        var cluster = _current.Now.For(key);
        if (cluster.IsLogged(key) && await Ways.ReadLoggedAsync(key, Deadline.After(ReadTimeout, _time)) is { } logged)
        {
            return logged.ForWatches();
        }

        var needed = cluster.Ring.QuorumsOf(Slot.Of(key)).Reads;
        var reading = await _reader.ReadAsync(
            cluster,
            key,
            needed,
            sloppy: false,
            Deadline.After(ReadTimeout, _time),
            CancellationToken.None
        );
        return reading.Container is { } copy && !_own.Local.MayBeExtended(key, copy) && TryShow(key, copy) ? copy.ForWatches() : null;
    }

    private bool TryShow(Key key, Container copy) => !_current.Now.IsLogged(key) || Ways.TryShowUnlogged(key, copy);

    // Requires the lock.
    private void TakeUnconfirmed(Key key)
    {
        _found.Clear();
        _byPrefix.Find(key.Span, _found);
        _found.ForEach(listener => listener.TakeUnconfirmed(key));
    }

    private FeedKeys NewKeys() =>
        new(
            _own.Local,
            _time,
            TryShow,
            (change, previousSerial) =>
            {
                _found.Clear();
                _byPrefix.Find(change.Key.Span, _found);
                foreach (var listener in _found)
                {
                    if (previousSerial <= listener.CompleteAfter)
                    {
                        listener.Take(change);
                    }
                }
            },
            happened => _eventListeners.ForEach(listener => listener.Take(happened))
        );

    private async Task WorkAsync()
    {
        try
        {
            while (!IsStopped)
            {
                await _wanted.WaitAsync();
                for (var second = _time.GetTimestamp(); FollowMembers(); await Task.Delay(Tick, _time, _stopping.Token))
                {
                    var isSecond = _time.GetElapsedTime(second) >= Second;
                    if (isSecond)
                    {
                        second = _time.GetTimestamp();
                    }

                    Advance(isSecond).ForEach(static listener => listener.Tick());
                    BeginReads();
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }

        await Task.WhenAll(End(out var listeners));
        listeners.ForEach(static listener => listener.Tick());
    }

    private List<Task> End(out List<FeedListener> listeners)
    {
        lock (Lock)
        {
            _attaching.ForEach(static each => each.Done.Set());
            _attaching.Clear();
            listeners = [.. _listeners];
            return [.. _members.Values.Select(static member => member.Pulling)];
        }
    }

    // Returns the listeners whose tick is due.
    private List<FeedListener> Advance(bool isSecond)
    {
        lock (Lock)
        {
            Keys.Advance(Streams.Select(static stream => stream.PollingSince).Append(long.MaxValue).Min());
            if (isSecond)
            {
                RaiseFloors();
            }

            return isSecond ? [.. _listeners] : [];
        }
    }

    private void BeginReads()
    {
        while (NextRead() is var (keys, key, wanted))
        {
            _ = ReadAsync(keys, key, wanted);
        }
    }

    private (FeedKeys Keys, Key Key, Container Wanted)? NextRead()
    {
        lock (Lock)
        {
            if (_readsUnderWay >= ReadsMax || IsStopped || Keys.BeginRead() is not var (key, wanted))
            {
                return null;
            }

            _readsUnderWay++;
            return (Keys, key, wanted);
        }
    }

    private async Task ReadAsync(FeedKeys keys, Key key, Container wanted)
    {
        await Task.Yield(); // a read of this node's only copy ends at once, and would start the next one on the same stack
        var read = await ReadAsync(key);

        // Waiting for an owner to bring the log that version would delay the event.
        if (read is not null && !FeedKeys.Covers(read, wanted) && OutsideVersions.AreIn(wanted) && _current.Now.IsLogged(key))
        {
            var isSynced = await Ways.TrySyncAsync(_current.Now.For(key), key, Deadline.After(ReadTimeout, _time));
            read = (isSynced ? await ReadAsync(key) : null) ?? read;
        }

        lock (Lock)
        {
            _readsUnderWay--;
            if (keys == Keys)
            {
                keys.EndRead(key, wanted, read);
            }

            // The key may have expired, which only the log can confirm.
            if (read is null && _current.Now.IsLogged(key))
            {
                TakeUnconfirmed(key);
            }
        }

        BeginReads();
    }
}
