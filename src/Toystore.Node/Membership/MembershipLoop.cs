using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Membership;

/// <summary>
/// Finds out which members are alive, by carrying out what the <see cref="Swim"/> state machine decides. Packets go through the gossip
/// transport; the TCP ping and the exchange of tables are requests to peers. One timer serves all deadlines, and the incarnation and the
/// members are kept on the disk. Each event (a packet, a timer, an answer) is handled in a turn: one step of the state machine under the
/// lock. A turn sends its packets at once, and leaves logging, TCP calls and disk writes until the lock is released.
/// <para>
/// The topology says who may be a member (<see cref="Swim.Admit"/>), and at which address: its addresses are the seeds. Any other node is a
/// guest, whose requests to membership are not answered.
/// </para>
/// </summary>
internal sealed partial class MembershipLoop : IAsyncDisposable
{
    private static readonly TimeSpan ExchangeTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AheadIfRecordLost = TimeSpan.FromHours(1);

    private readonly MembershipSetup _setup;
    private readonly MembershipRecords _records;
    private readonly IPeers _links;
    private readonly IGossipTransport _gossip;
    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _farewell = new();
    private readonly long _origin;

    private readonly Lock _gate = new(); // guards all fields below
    private readonly SwimEffects _effects = new();
    private readonly List<Task> _underWay = [];
    private readonly Dictionary<NodeId, int> _calls = [];
    private Swim? _swim;
    private Epoch _epoch;
    private Member _member; // this node's entry in the topology
    private ulong _generation;
    private ITimer? _timer;
    private Instant _armed = Instant.Never;
    private Instant _nextSaveAt = new(long.MinValue);
    private Incarnation _reservedEnd; // incarnations below this one are reserved on the disk
    private long _publishedVersion;
    private long _savedVersion;
    private bool _isWriting;
    private bool _hasComplainedOfDisk;
    private bool _hasLeft;

    // True if a packet has arrived that no key opens. Read and set without the lock: one request for keys more or less does not matter.
    private volatile bool _mayLackKey;

    // Both are read without the lock, and replaced as a whole.
    private volatile Places _places;
    private Dictionary<NodeId, MemberVerdict> _verdicts = [];

    public MembershipLoop(
        MembershipSetup setup,
        IStore store,
        IPeers links,
        IGossipTransport gossip,
        TimeProvider time,
        Random random,
        ILogger logger
    )
    {
        _setup = setup;
        _links = links;
        _gossip = gossip;
        _time = time;
        _random = random;
        _logger = logger;
        _epoch = setup.Topology.Epoch;
        _origin = time.GetTimestamp();
        _records = new MembershipRecords(store, setup.Topology.ClusterId, logger);
        Keys = new KeyDistribution(setup, _records, links, time, logger) { Changed = Use };
        _places = Places.Of(setup.Topology);
        _member = setup.Topology.Member(setup.Self)!;
        _metrics = setup.Meter is { } meter ? new MembershipMetrics(meter, this) : null;
    }

    /// <summary>The keys that seal the gossip.</summary>
    public KeyDistribution Keys { get; }

    /// <summary>All members as this node sees them; null before the loop has begun.</summary>
    public MembershipSnapshot? View
    {
        get
        {
            lock (_gate)
            {
                return _swim?.View;
            }
        }
    }

    /// <summary>The incarnation of this node, and true if it is reserved on the disk; null before the loop has begun.</summary>
    public (Incarnation Incarnation, bool IsReserved)? Own
    {
        get
        {
            lock (_gate)
            {
                return _swim is { } swim ? (swim.Incarnation, swim.Incarnation < _reservedEnd) : null;
            }
        }
    }

    /// <summary>Returns the verdict on a node; null if nothing is known of the node. Cheap, because every request asks for it.</summary>
    public MemberVerdict? VerdictOf(NodeId node) => Volatile.Read(ref _verdicts).GetValueOrDefault(node);

    /// <summary>Returns the number of membership's own requests that wait for an answer from a node.</summary>
    public int CallsTo(NodeId node)
    {
        lock (_gate)
        {
            return _calls.GetValueOrDefault(node);
        }
    }

    /// <summary>
    /// A task that ends when the first seeds have answered or cannot be reached. After that, the running members know this node.
    /// </summary>
    public Task Joined { get; private set; } = Task.CompletedTask;

    /// <summary>
    /// Binds the port of the gossip, and starts the loop. Does not wait for the disk: the node serves requests while its membership reads
    /// its records.
    /// </summary>
    /// <exception cref="IOException">The port cannot be bound.</exception>
    public async ValueTask StartAsync(CancellationToken cancellationToken)
    {
        await _gossip.StartAsync(Received, cancellationToken);
        lock (_gate)
        {
            _timer = _time.CreateTimer(
                static loop => ((MembershipLoop)loop!).Woken(),
                this,
                Timeout.InfiniteTimeSpan,
                Timeout.InfiniteTimeSpan
            );
            Joined = Detached.Start(() => GuardedAsync(BeginAsync()), _gossip.Home);
            _underWay.Add(Joined);
        }
    }

    /// <summary>Tells the other members that this node stops. Until then, it still answers them.</summary>
    /// <returns>A task that ends when all members that are alive have been told. Limit the wait for it.</returns>
    public Task LeaveAsync()
    {
        Aftermath after;
        lock (_gate)
        {
            if (_swim is null || _stopping.IsCancellationRequested)
            {
                return Task.CompletedTask;
            }

            _hasLeft = true;
            _swim.Leave(Now);
            after = EndTurn();
        }

        Finish(after);
        return _farewell.Task;
    }

    /// <summary>Merges the table of a peer into this node's, and answers with this node's own.</summary>
    public PeerReply Exchange(NodeId from, ReadOnlySpan<byte> table)
    {
        Aftermath after;
        PeerReply reply;
        lock (_gate)
        {
            if (_swim is null || _stopping.IsCancellationRequested || !_places.Endpoints.TryGetValue(from, out var endpoint))
            {
                return new PeerReply.Failed($"{_setup.Self} is starting or stopping.");
            }

            reply = _swim.MergeTable(Now, endpoint, table, _effects)
                ? new PeerReply.Members(_swim.TableAnswer())
                : new PeerReply.Failed($"{_setup.Self} cannot read that member table: the sender has another cluster key or release.");
            after = EndTurn();
        }

        Finish(after);
        _links.HeardFrom(from);
        return reply;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _stopping.Cancel();
        await _gossip.DisposeAsync();
        Task[] underWay;
        byte[]? members;
        lock (_gate)
        {
            _timer?.Dispose();
            underWay = [.. _underWay];
            members = _swim?.Save();
        }

        await Task.WhenAll(underWay);
        if (members is not null)
        {
            await _records.WriteMembersAsync(members, CancellationToken.None);
        }
    }

    private Instant Now => new(_time.GetElapsedTime(_origin).Ticks);

    private void Use(PacketSeal seal)
    {
        lock (_gate)
        {
            _swim?.Seal = seal;
        }

        _setup.KeysChanged(seal.Keys);
    }

    private void Received(Endpoint from, ReadOnlySpan<byte> packet)
    {
        Aftermath after;
        lock (_gate)
        {
            _tally.PacketsReceived++;
            _tally.BytesReceived += packet.Length;
            if (_swim is null)
            {
                return;
            }

            _swim.Receive(Now, from, packet, _effects);
            after = EndTurn();
        }

        Finish(after);
    }

    private void Woken()
    {
        Aftermath after;
        lock (_gate)
        {
            if (_swim is null || _stopping.IsCancellationRequested)
            {
                return;
            }

            _armed = Instant.Never;
            if (_swim.NextDeadline <= Now)
            {
                _swim.Advance(Now, _effects);
            }

            after = EndTurn();
        }

        Finish(after);
    }

    // Sends the packets of a turn, collects what is to be done after it, and sets the timer for the next one.
    private Aftermath EndTurn()
    {
        var swim = _swim!;
        List<SwimEffect>? calls = null;
        foreach (var effect in _effects.All)
        {
            if (effect.Kind == SwimEffectKind.SendPacket)
            {
                var packet = _effects.Packet(effect).Span;
                _tally.PacketsSent++;
                _tally.BytesSent += packet.Length;
                _gossip.Send(effect.To, packet);
            }
            else
            {
                (calls ??= []).Add(effect);
            }
        }

        SwimEvent[] events = _effects.Events.Count == 0 ? [] : [.. _effects.Events];
        _effects.Clear();
        if (swim.Version != _publishedVersion)
        {
            _publishedVersion = swim.Version;
            Volatile.Write(ref _verdicts, swim.View.Members.ToDictionary(member => member.Node, VerdictOn));
        }

        var (writes, next) = DueWrites(swim);
        Arm(Instant.Min(swim.NextDeadline, next));
        return new Aftermath(calls, events, writes, _hasLeft && swim.IsFarewellTold);
    }

    private MemberVerdict VerdictOn(MemberView member) =>
        new(
            member.State,
            member.Incarnation,
            member.By,
            _origin + (long)(member.Since.Ticks / (double)TimeSpan.TicksPerSecond * _time.TimestampFrequency),
            MemberVerdict.ProblemOf(member.Node, member.State, member.By)
        );

    // The timer is only ever set to an earlier time: firing too soon costs less than setting it again with every packet.
    private void Arm(Instant next)
    {
        if (next >= _armed)
        {
            return;
        }

        _armed = next;
        var wait = next - Now;
        _timer!.Change(
            wait <= TimeSpan.Zero ? TimeSpan.Zero : TimeSpan.FromMilliseconds(Math.Ceiling(wait.TotalMilliseconds)),
            Timeout.InfiniteTimeSpan
        );
    }

    private void Finish(in Aftermath after)
    {
        foreach (var what in after.Events)
        {
            Report(what);
        }

        foreach (var call in after.Calls ?? [])
        {
            _ = StartCall(call);
        }

        if (after.Write is { } write)
        {
            Track(Detached.Start(() => GuardedAsync(WriteAsync(write)), _gossip.Home));
        }

        if (after.IsFarewellTold)
        {
            _farewell.TrySetResult();
        }
    }

    private void Track(Task task)
    {
        lock (_gate)
        {
            _underWay.RemoveAll(static each => each.IsCompleted);
            _underWay.Add(task);
        }
    }

    private async Task GuardedAsync(Task task)
    {
        try
        {
            await task;
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested) { }
        catch (Exception e)
        {
            _logger.Failed(e);
        }
    }

    /// <summary>The work that a turn leaves to be done without the lock.</summary>
    private readonly record struct Aftermath(List<SwimEffect>? Calls, SwimEvent[] Events, DueWrite? Write, bool IsFarewellTold);
}
