using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Watching;

/// <content>
/// Polls each member for changes of the watched keys. A <em>stream</em> is an unbroken series of polls of one member; when it breaks, a new
/// one is opened. Polls and replies are ordered by a counter, the <em>serial</em>, and not by time.
/// </content>
internal sealed partial class Feed
{
    private const int PrefixBytesMax = 256 << 10; // beyond that, owners are asked for all keys

    private static readonly TimeSpan ReopenPause = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<NodeId, Source> _members = [];

    // Requires the lock.
    private IEnumerable<FeedStream> Streams => _members.Values.Select(static member => member.Stream).OfType<FeedStream>();

    /// <summary>Returns the open streams that carry the prefix of a listener, this node's own first. Requires the lock.</summary>
    public IEnumerable<FeedStream> StreamsFor(FeedListener listener) =>
        Streams.Where(stream => stream.Version >= listener.Version).OrderBy(stream => stream.Owner != _current.Now.Self);

    // Starts to poll new members. Returns false once there are neither listeners nor streams.
    private bool FollowMembers()
    {
        lock (Lock)
        {
            foreach (var member in _listeners.Count > 0 && !IsStopped ? _current.Now.Topology.Members : [])
            {
                if (!_members.ContainsKey(member.Id))
                {
                    var source = _members[member.Id] = new Source();
                    source.Pulling = PullAsync(member.Id, source);
                }
            }

            CompleteAttached();
            if (_members.Count == 0)
            {
                _owners = new WatchedOwners(_owners.Cluster, silent: [], _owners.PrefixChanges);
                Keys = NewKeys();
            }

            return _members.Count > 0 || _listeners.Count > 0;
        }
    }

    // Has the waiting polls answered, so that the next ones carry the new interests.
    private void WakePolls()
    {
        List<FeedStream> waiting;
        lock (Lock)
        {
            waiting = [.. Streams.Where(static stream => !stream.IsWoken)];
            waiting.ForEach(static stream => stream.IsWoken = true);
        }

        waiting.ForEach(stream => _ = CallAsync(stream.Owner, new WatchRequest.Wake(stream.Id, Closes: false)).AsTask());
    }

    private async Task PullAsync(NodeId owner, Source source)
    {
        await Task.Yield(); // out of the lock
        while (Open(owner, source) is { } stream)
        {
            for (var number = 0UL; await HasRoomAsync(); number++)
            {
                var begun = BeginPoll(stream, number);
                if (begun is null)
                {
                    break; // the member is no longer wanted
                }

                var (poll, version) = begun.Value;
                if (!EndPoll(source, stream, version, await PollWithoutLossAsync(source, stream, poll) as WatchReply.Polled))
                {
                    await PauseAsync(ReopenPause);
                    break;
                }

                BeginReads();
            }

            if (Close(source, stream) && !IsStopped)
            {
                await CallAsync(owner, new WatchRequest.Wake(stream.Id, Closes: true));
            }
        }
    }

    // The reply to a poll that has failed may have had events. So that poll is repeated before the next stream opens (watch.md, rule 11).
    private async ValueTask<WatchReply?> PollWithoutLossAsync(Source source, FeedStream stream, WatchRequest.Poll poll)
    {
        if (source.Unanswered is { } unanswered && poll.Interests is { WantsEvents: true } interests)
        {
            var repeated = await CallAsync(stream.Owner, unanswered with { Interests = interests });
            if (repeated is null)
            {
                return null;
            }

            if (repeated is WatchReply.Polled missed)
            {
                lock (Lock)
                {
                    Keys.Serial++;
                    TakeChanges(stream, missed, Owners);
                }
            }
        }

        var reply = await PollAsync(stream, poll);
        source.Unanswered = reply is null ? poll : null;
        return reply;
    }

    private FeedStream? Open(NodeId owner, Source source)
    {
        lock (Lock)
        {
            if (IsWanted(owner))
            {
                return source.Stream = new FeedStream(owner, _random.Next(), Owners);
            }

            _members.Remove(owner);
            return null;
        }
    }

    private bool IsWanted(NodeId owner) => _listeners.Count > 0 && !IsStopped && _current.Now.Ring.Member(owner) is not null;

    // Returns true if the stream was open.
    private bool Close(Source source, FeedStream stream)
    {
        lock (Lock)
        {
            var wasOpen = source.Stream is not null && stream.Version > 0;
            source.Stream = null;
            stream.Known = new SlotSet();
            if (wasOpen)
            {
                NotifyListeners(stream);
            }

            return wasOpen;
        }
    }

    // Tells the listeners that a stream has opened or ended, or covers other slots now.
    private void NotifyListeners(FeedStream stream) => ListenersOf(stream).ForEach(listener => listener.Follow(stream));

    private List<FeedListener> ListenersOf(FeedStream stream) =>
        _listeners.FindAll(listener => stream.Owners.Serves(stream.Owner, listener));

    // Waits while the feed is full. Changes queue up at their owners meanwhile, which break the stream if too many wait.
    private async ValueTask<bool> HasRoomAsync()
    {
        while (Keys.IsFull && !IsStopped && _listeners.Count > 0)
        {
            await PauseAsync(Tick);
        }

        return !IsStopped;
    }

    private async Task PauseAsync(TimeSpan pause)
    {
        try
        {
            await Task.Delay(pause, _time, _stopping.Token);
        }
        catch (OperationCanceledException)
        {
            // The node stops, which the caller sees.
        }
    }

    private (WatchRequest.Poll Poll, long Version)? BeginPoll(FeedStream stream, ulong number)
    {
        lock (Lock)
        {
            stream.PollingSince = ++Keys.Serial; // a serial, not a time
            stream.IsWoken = false;
            return IsWanted(stream.Owner)
                ? (new(stream.Id, number, stream.Version == _interestsVersion ? null : InterestsFor(stream)), _interestsVersion)
                : null;
        }
    }

    private Interests InterestsFor(FeedStream stream)
    {
        var prefixes = ListenersOf(stream).ConvertAll(static listener => listener.Prefix);
        var areTooLong = prefixes.Sum(static prefix => prefix.Length + 1) > PrefixBytesMax;
        return new Interests(areTooLong ? [default] : prefixes, _eventListeners.Count > 0);
    }

    // Returns false if the stream has broken.
    private bool EndPoll(Source source, FeedStream stream, long version, WatchReply.Polled? reply)
    {
        lock (Lock)
        {
            stream.PollingSince = long.MaxValue;
            source.Tried = version;
            Keys.Serial++;
            _owners = Owners.AfterPoll(stream.Owner, hasFailed: reply is null);

            // A member that serves other keys now needs other interests, and its stream has missed changes of those keys.
            if (!_owners.ServesAsIn(stream.Owners, stream.Owner))
            {
                reply = null;
            }

            if (reply is null)
            {
                Close(source, stream);
            }
            else
            {
                Take(stream, reply);
                stream.Version = version;
            }

            if (reply is null || !OwnerStream.MayHaveMore(reply.Observations))
            {
                NoteDrained(stream, isBroken: reply is null);
            }

            CompleteAttached();
            return reply is not null;
        }
    }

    private void Take(FeedStream stream, WatchReply.Polled reply)
    {
        var owners = _owners;
        TakeChanges(stream, reply, owners);
        if (reply.Report is { Floors: var floors } && stream.Rising is null && floors.Above(stream.Floors).Count > 0)
        {
            // The owner has higher floors (clock readings up to which every owner has all writes of a slot). They wait in Rising until
            // RaiseFloors passes them on.
            stream.Rising = (floors, Keys.Serial);
        }

        if (reply.Report is not null || owners != stream.Owners)
        {
            TakeKnown(stream, reply.Report?.Known ?? stream.Known, owners);
        }
    }

    private void TakeChanges(FeedStream stream, WatchReply.Polled reply, WatchedOwners owners)
    {
        // An expiry comes before the event of the write that has replaced the expired copy. A timer proves nothing while all copies may
        // lag behind the log.
        foreach (var observation in reply.Observations.Where(static observation => observation.IsOfExpiry))
        {
            var mayLag = observation.Kind == ObservationKind.Expired && owners.Cluster.IsLogged(observation.Key);
            if (!mayLag && owners.Counts(stream.Owner, observation.Key))
            {
                Keys.TakeExpired(stream.Owner, observation, ObservationsNeeded(stream, observation.Key).ForExpiry);
            }
        }

        foreach (var happened in reply.Events)
        {
            Keys.Take(happened);
        }

        foreach (var observation in reply.Observations)
        {
            if (owners.Counts(stream.Owner, observation.Key))
            {
                Keys.Take(stream.Owner, observation, ObservationsNeeded(stream, observation.Key).ForState);
            }
            else if (owners.IsCutOff(observation.Key))
            {
                TakeUnconfirmed(observation.Key);
            }
        }
    }

    // A stream must stop covering a slot with the same reply in which its observations stop counting.
    private void TakeKnown(FeedStream stream, SlotSet known, WatchedOwners owners)
    {
        var global = stream.KnownIn(OwnerView.Voters);
        var local = stream.KnownIn(OwnerView.Local);
        stream.Known = known;
        stream.Owners = owners;
        var isFirst = stream.Version == 0;
        if (isFirst || Differ(global, stream.KnownIn(OwnerView.Voters)) || Differ(local, stream.KnownIn(OwnerView.Local)))
        {
            NotifyListeners(stream);
        }

        if (isFirst)
        {
            RaiseFloors();
        }

        static bool Differ(SlotSet before, SlotSet now) =>
            Enumerable.Range(0, Slot.Count / SlotSet.RowLength).Any(row => before[row] != now[row]);
    }

    // Returns the number of owners that must agree on a state, and on an expiry. While a slot moves no number is enough, which forces a
    // read.
    private (int ForState, int ForExpiry) ObservationsNeeded(FeedStream stream, Key key)
    {
        var cluster = _current.Now.For(key);
        var slot = Slot.Of(key);
        var owners = cluster.Ring.Owners(slot);
        var writes = cluster.Ring.QuorumsOf(slot).Writes;
        return cluster.Ring.StageOf(slot) == MoveStage.Settled && owners.Contains(stream.Owner)
            ? (writes, owners.Length - writes + 1)
            : (int.MaxValue, int.MaxValue);
    }

    // Passes an owner's floors on to the listeners once the observations that came before them have been reported (watch.md, rule 4).
    private void RaiseFloors()
    {
        foreach (var stream in Streams)
        {
            if (stream.Rising is var (floors, serial) && serial < Keys.OldestOpen)
            {
                stream.Floors = floors;
                stream.Rising = null;
                _listeners.ForEach(listener => listener.Pass(stream)); // tells each that the stream's floors have risen
            }
        }
    }

    private void CompleteAttached()
    {
        if (_attaching.Count > 0 && (_members.Count > 0 || _listeners.Count == 0))
        {
            _attaching.FindAll(IsAttached).ForEach(static each => each.Done.Set());
            _attaching.RemoveAll(IsAttached);
        }
    }

    private bool IsAttached((FeedListener Listener, long Version, Signal Done) attaching) =>
        _members.All(member => attaching.Version <= member.Value.Tried || !_owners.Serves(member.Key, attaching.Listener));

    private sealed class Source
    {
        public FeedStream? Stream { get; set; }

        public long Tried { get; set; } // the version of the interests in the last poll that has ended

        public WatchRequest.Poll? Unanswered { get; set; } // the last poll, if it has got no reply

        public Task Pulling { get; set; } = Task.CompletedTask;
    }
}
