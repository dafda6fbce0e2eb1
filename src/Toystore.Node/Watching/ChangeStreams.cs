using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Watching;

/// <summary>
/// An owner's side of watches: one stream of observations for each node that has watchers (docs/protocols/watch.md). A write only marks its
/// key as changed, and the copy is read when that node polls. Without streams, nothing here takes part in a write.
/// </summary>
/// <remarks>
/// An <em>observation</em> is this owner's copy of a changed key, without its values. The <see cref="Feed"/> of the polling node compares
/// the observations of several owners before it tells its watchers.
/// </remarks>
/// <param name="current">The cluster as this node sees it.</param>
/// <param name="store">The store.</param>
/// <param name="replica">This node's records.</param>
/// <param name="limits">The timeouts and limits.</param>
/// <param name="wheel">The timers.</param>
/// <param name="time">The clock.</param>
/// <param name="floors">The floors of its slots.</param>
/// <param name="mayServe">Returns false while the node may know less than it once did.</param>
/// <param name="commands">Returns the runner of commands, which removes expired fields.</param>
internal sealed class ChangeStreams(
    CurrentCluster current,
    IStore store,
    Replica replica,
    NodeLimits limits,
    TimerWheel wheel,
    TimeProvider time,
    SlotFloors floors,
    Func<bool> mayServe,
    Func<ICommandRunner> commands
) : IBackgroundJob
{
    /// <summary>The longest time for which a poll waits, and the time between two reports.</summary>
    public static readonly TimeSpan PollTime = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan SilenceLeast = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new(); // guards the streams, and what is in them
    private readonly Dictionary<NodeId, OwnerStream> _streams = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Signal _opened = new();
    private volatile bool _areEventsWanted;
    private Task _loop = Task.CompletedTask;

    /// <summary>True while any node has subscribers of keyspace notifications.</summary>
    public bool AreEventsWanted => _areEventsWanted;

    /// <summary>The number of open streams.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _streams.Count;
            }
        }
    }

    /// <summary>False while a stream that is being polled is far behind. Many expiries at once would otherwise break it.</summary>
    public bool HaveRoom
    {
        get
        {
            lock (_lock)
            {
                return !_streams.Values.Any(stream => stream.IsCrowded && time.GetElapsedTime(stream.PolledAt) < 2 * PollTime);
            }
        }
    }

    /// <summary>The reader of this node's copies.</summary>
    public LocalChanges Local { get; } = new(current, store, replica, time, floors);

    // A stream has to outlast a poll that times out, since that poll is repeated.
    private TimeSpan SilenceMax => TimeSpan.FromTicks(Math.Max(SilenceLeast.Ticks, 2 * (PollTime + limits.Timeout).Ticks));

    private Expiries Expiries => LazyInitializer.EnsureInitialized(ref field, () => new Expiries(store, replica, Local, this, commands));

    /// <inheritdoc/>
    public void Start() => _loop = WorkAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _stopping.Cancel();
            _streams.Keys.ToList().ForEach(Close);
        }

        _opened.Set();
        await _loop;
    }

    /// <summary>Passes on the event of a command whose write was acknowledged.</summary>
    public void Announce(Key key, string name) => Announce(new KeyEvent(key, name, default));

    /// <summary>Passes on an event of the log's leader, once it is committed.</summary>
    public void Announce(KeyEvent happened)
    {
        if (AreEventsWanted)
        {
            var kept = happened with { Key = Key.From(happened.Key.Span.ToArray()) };
            lock (_lock)
            {
                foreach (var stream in _streams.Values)
                {
                    stream.Add(kept);
                }
            }
        }
    }

    /// <summary>Passes on the observation of an expired copy.</summary>
    public void AddExpired(Observation observation)
    {
        lock (_lock)
        {
            foreach (var stream in _streams.Values.Where(stream => stream.Watches(observation.Key.Span)))
            {
                stream.Add(observation);
            }
        }
    }

    /// <summary>True if any stream watches a key, or every key with this prefix.</summary>
    public bool Watches(ReadOnlySpan<byte> key)
    {
        if (!replica.IsWatched)
        {
            return false;
        }

        lock (_lock)
        {
            foreach (var stream in _streams.Values)
            {
                if (stream.Watches(key))
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>Returns the watched prefixes, without those that another one includes.</summary>
    public List<ReadOnlyMemory<byte>> Prefixes()
    {
        lock (_lock)
        {
            return OutermostPrefixes(_streams.Values.SelectMany(static stream => stream.Prefixes));
        }
    }

    /// <summary>Answers another node.</summary>
    public async ValueTask<PeerReply> AnswerAsync(NodeId from, PeerRequest.Watch asked) =>
        WatchCodec.ReadRequest(asked.Message) is { } request
            ? new PeerReply.Watch(WatchCodec.Encode(await AnswerAsync(from, request)))
            : new PeerReply.Failed("the request of a watch cannot be read");

    /// <summary>Answers a node, which may be this one.</summary>
    public async ValueTask<WatchReply> AnswerAsync(NodeId from, WatchRequest request) =>
        request switch
        {
            _ when !mayServe() => new WatchReply.Broken(),
            WatchRequest.Poll poll => await PollAsync(from, poll),
            WatchRequest.Wake wake => Wake(from, wake),
            WatchRequest.Scan scan => StreamOf(from) is { } stream ? await Local.AnswerAsync(scan, stream) : new WatchReply.Broken(),
            _ => throw new InvalidOperationException($"an unknown request: {request}"),
        };

    private List<ReadOnlyMemory<byte>> OutermostPrefixes(IEnumerable<ReadOnlyMemory<byte>> prefixes)
    {
        var outermost = new List<ReadOnlyMemory<byte>>();
        var table = new PrefixTable<ChangeStreams>();
        foreach (var prefix in prefixes.OrderBy(static prefix => prefix.Length))
        {
            if (!table.Find(prefix.Span))
            {
                table.Add(prefix, this);
                outermost.Add(prefix);
            }
        }

        return outermost;
    }

    private OwnerStream? StreamOf(NodeId from)
    {
        lock (_lock)
        {
            return _streams.GetValueOrDefault(from);
        }
    }

    private async ValueTask<WatchReply> PollAsync(NodeId from, WatchRequest.Poll poll)
    {
        if (Begin(from, poll) is not var (stream, ready, polls))
        {
            return new WatchReply.Broken();
        }

        await Alarm.EndsBeforeAsync(ready, Deadline.After(PollTime, time), wheel);

        // A floor tells the feed that it has all changes up to that time. So the floors are read before the keys are taken, and never
        // arrive before an observation that they cover (watch.md, rule 4).
        var reports = poll.Interests is not null || time.GetElapsedTime(stream.ReportedAt) >= PollTime;
        var report = reports ? new OwnerReport(Local.Known(), floors.All) : null;
        List<Observation> keys;
        List<KeyEvent> events;
        lock (_lock)
        {
            if (stream.IsBroken || stream.Polls != polls)
            {
                return new WatchReply.Broken();
            }

            (keys, events) = stream.Take();
            keys.RemoveAll(each => stream.Skips(Slot.Of(each.Key), Local));
            if (report is not null)
            {
                report.Known.ExceptWith(stream.Skipped);
                report = report with { Floors = stream.IsDrained ? report.Floors.Within(report.Known) : new SlotReadings() };
                stream.Skipped = new SlotSet();
                stream.ReportedAt = time.GetTimestamp();
            }
        }

        var observations = new List<Observation>(keys.Count);
        foreach (var waiting in keys)
        {
            observations.Add(waiting.IsOfExpiry ? waiting : await Local.ReadAsync(waiting.Key));
        }

        return new WatchReply.Polled(observations, events, report);
    }

    // Returns null unless the poll opens a stream, or is the next or the last one of the stream that is open.
    private (OwnerStream Stream, Task Ready, long Polls)? Begin(NodeId from, WatchRequest.Poll poll)
    {
        lock (_lock)
        {
            // This comes before a broken stream is replaced, because the timers of its prefixes are still set.
            var unwatched = poll.Interests?.Prefixes.Where(prefix => !Watches(prefix.Span)).ToList();
            if (poll.Number == 0 && !_stopping.IsCancellationRequested && _streams.GetValueOrDefault(from)?.Id != poll.Stream)
            {
                if (_streams.Count == 0)
                {
                    replica.IsWatched = true;
                    replica.Applied += OnApplied;
                    _opened.Set();
                }

                Open(from, poll);
            }

            if (!_streams.TryGetValue(from, out var stream) || stream.Id != poll.Stream || !stream.TryBeginPoll(poll.Number))
            {
                return null;
            }

            stream.PolledAt = time.GetTimestamp();
            if (poll.Interests is { } interests)
            {
                stream.Follow(interests);
                stream.Wake();
                OutermostPrefixes(unwatched!).ForEach(Expiries.Schedule);
                _areEventsWanted = _streams.Values.Any(static each => each.WantsEvents);
            }

            return (stream, stream.WaitAsync(), stream.Polls);
        }
    }

    // A scan finds the changes in the gap between two streams, but not the events (rule 11). Requires the lock.
    private void Open(NodeId from, WatchRequest.Poll poll)
    {
        var opened = new OwnerStream(poll.Stream);
        if (_streams.TryGetValue(from, out var replaced))
        {
            if (poll.Interests is { WantsEvents: true } interests)
            {
                opened.Follow(interests);
                opened.TakeOver(replaced);
            }

            replaced.Break();
        }

        _streams[from] = opened;
    }

    private WatchReply.Polled Wake(NodeId from, WatchRequest.Wake wake)
    {
        lock (_lock)
        {
            if (_streams.TryGetValue(from, out var stream) && stream.Id == wake.Stream)
            {
                stream.Wake();
                if (wake.Closes)
                {
                    Close(from);
                }
            }
        }

        return new WatchReply.Polled([], [], null);
    }

    // Requires the lock.
    private void Close(NodeId from)
    {
        if (_streams.Remove(from, out var stream))
        {
            stream.Break();
            _areEventsWanted = _streams.Values.Any(static each => each.WantsEvents);
            if (_streams.Count == 0)
            {
                replica.Applied -= OnApplied;
                replica.IsWatched = false;
                Expiries.Clear();
            }
        }
    }

    // Every write of a collection writes its head, so its elements need no observations.
    private void OnApplied(in AppliedChange change)
    {
        // A repair can bring the result of another owner's sweep, before this node has swept the key itself.
        var removesOnlyHidden = change.Dot == default && change.Showed <= Local.Now;
        if (change.Origin is ChangeOrigin.Swept or ChangeOrigin.Purged || removesOnlyHidden)
        {
            return;
        }

        if (ElementKeys.Has(change.Key.Span))
        {
            if (change.FieldExpiresAt != default && ElementKeys.TryGetCollection(change.Key, out var hash) && Watches(hash.Span))
            {
                Expiries.Note(change);
            }

            return;
        }

        if (Expiries.OvertakenBy(change) is { } expired)
        {
            AddExpired(expired);
        }

        var isPlain = change is { Origin: ChangeOrigin.Minted, IsOfSet: false, Kind: ValueKind.Bytes or ValueKind.Tombstone };
        Key? copy = null;
        lock (_lock)
        {
            foreach (var stream in _streams.Values)
            {
                if (stream.Watches(change.Key.Span))
                {
                    copy ??= Key.From(change.Key.Span.ToArray());
                    stream.Add(copy.Value);
                    if (isPlain && stream.WantsEvents)
                    {
                        AddEvents(stream, copy.Value, change);
                    }
                }
            }
        }

        if (copy is not null)
        {
            Expiries.Note(change);
        }
    }

    private void AddEvents(OwnerStream stream, Key key, in AppliedChange change)
    {
        var now = Local.Now;

        // Shows and Showed are the times until which the key is visible after the change, and was visible before it.
        var isWritten = change.Kind == ValueKind.Bytes && change.Shows > Local.Now;
        if (isWritten || change.Showed > now)
        {
            foreach (var name in KeyEvents.OfWrite(update: null, isWritten, expires: change.Shows != ShownKeys.Never))
            {
                stream.Add(new KeyEvent(key, name, change.Dot));
            }
        }
    }

    private async Task WorkAsync()
    {
        await Local.FollowPurgesAsync();
        while (!_stopping.IsCancellationRequested)
        {
            await _opened.WaitAsync();
            await RunTimersAsync();
        }
    }

    // Loads and removals can take long, so they run beside the timer of the keys. One that fails must not stop the timers.
    private async Task RunTimersAsync()
    {
        var loading = Task.CompletedTask;
        var removing = Task.CompletedTask;
        try
        {
            while (Count > 0)
            {
                await Task.Delay(Tick, time, _stopping.Token);
                if (loading.IsCompleted)
                {
                    loading = Expiries.LoadAsync();
                }

                if (removing.IsCompleted)
                {
                    removing = Expiries.RemoveExpiredFieldsAsync();
                }

                await Expiries.FindExpiredKeysAsync();
                CloseSilentStreams();
            }
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }

        await Task.WhenAny(Task.WhenAll(loading, removing));
    }

    private void CloseSilentStreams()
    {
        lock (_lock)
        {
            _streams.Keys.Where(from => time.GetElapsedTime(_streams[from].PolledAt) > SilenceMax).ToList().ForEach(Close);
        }
    }
}
