using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Operators;
using Toystore.Node.Runtime;

namespace Toystore.Node;

/// <summary>
/// One process of a node: it takes part in the agreement on the topology from the start, and runs the engine as soon as there is a
/// topology. To be started once and stopped once; disposing of it disposes of its seams, too.
/// </summary>
internal sealed class NodeLifetime : IAsyncDisposable
{
    private readonly NodeSetup _setup;
    private readonly ToystoreOptions _options;
    private readonly NodeSeams _seams;
    private readonly NodeGate _gate;
    private readonly AutomaticRaise _raise;
    private readonly long _started;
    private readonly CancellationTokenSource _stopping = new();
    private volatile NodeEngine? _engine;
    private volatile string? _departure;
    private volatile bool _hasReachedRaiseWait;
    private Task _up = Task.CompletedTask;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _isClosing; // 1 once closing has begun

    public NodeLifetime(NodeSetup setup, ToystoreOptions options, NodeSeams seams)
    {
        _setup = setup;
        _options = options;
        _seams = seams;
        Agreement = new TopologyAgreement(
            setup,
            seams.Store,
            seams.Network,
            seams.Topology,
            seams.Loss,
            new NodeRandom(new Random(seams.Random.Next())),
            seams.Time,
            seams.Log
        )
        {
            Reads = seams.Reads,
        };
        Memory = new NodeMemory(setup.Self, seams.Events, null, seams.Time);
        Access = seams.Access is { } access ? new AccessParts(Agreement, access, options, seams) : null;
        _gate = new NodeGate(seams.Network, Agreement, WaitingStatus, Memory) { Access = Access?.Calls };
        _started = seams.Time.GetTimestamp();
        var level = new LevelChange(Agreement, () => View, seams.Time);
        _raise = new AutomaticRaise(level, [.. options.UpgradeWithout], seams.Time, seams.Log);
        Changes = new ClusterChanges(Agreement, ClusterTopology, () => View, options.FreeBytesReserve, seams.Time)
        {
            FindObjectionToLocal = (prefix, cancellationToken) =>
                _up.IsCompletedSuccessfully ? _engine?.FindObjectionToLocalAsync(prefix, cancellationToken) : null,
        };
    }

    /// <summary>The id of this node.</summary>
    public NodeId Self => _setup.Self;

    /// <summary>The setup of this node: the seeds, and the topology that they are to found.</summary>
    public NodeSetup Setup => _setup;

    /// <summary>The events that this node has reported; the engine remembers more.</summary>
    public NodeMemory Memory { get; }

    /// <summary>The topology and its register.</summary>
    public TopologyAgreement Agreement { get; }

    /// <summary>The operators' interface to the topology.</summary>
    public IClusterTopology ClusterTopology => new ClusterTopology(Agreement, _setup);

    /// <summary>The operators' interface to changes of the cluster.</summary>
    public IClusterChanges Changes { get; }

    /// <summary>The parts that keep and change users; null for a node that has no endpoints.</summary>
    public AccessParts? Access { get; }

    /// <summary>The engine; null before there is a topology.</summary>
    public NodeEngine? Engine => _engine;

    /// <summary>The status of the cluster; null until the engine takes requests, or waits for the cluster to be raised.</summary>
    public IClusterView? View => _up.IsCompletedSuccessfully || _hasReachedRaiseWait ? _engine?.View : null;

    /// <summary>The reason why the node waits for a topology, or for the raise of its level; null if it does not.</summary>
    public string? Problem =>
        Agreement.Problem ?? _raise.Problem ?? (_engine?.Snapshot.IsInheriting == true ? PendingRaise.Inheriting : null);

    /// <summary>
    /// The reason why the node no longer serves requests: it was removed, has left, or another process is the member with its id. Null if
    /// it is a member, or may become one.
    /// </summary>
    public string? Departure => _departure ?? (_engine is null ? Agreement.Departure : null);

    /// <summary>
    /// Completes when the engine takes requests. Fails if the engine cannot start; cancelled if the node is stopped first.
    /// </summary>
    public Task Up => _up;

    /// <summary>Listens for the other nodes, and starts to look for a topology.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await _gate.OpenAsync(cancellationToken);
        Access?.Watch.Start();
        Agreement.Start();
        _up = RunAsync();
    }

    /// <summary>Ends the requests under way, and closes everything.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isClosing, 1) == 0)
        {
            await CloseAsync();
        }

        await _closed.Task;
        _stopping.Dispose();
    }

    private async Task CloseAsync()
    {
        try
        {
            await EndAllAsync();
            _closed.SetResult();
        }
        catch (Exception problem)
        {
            _closed.SetException(problem); // each caller of DisposeAsync gets it
        }
    }

    private async Task EndAllAsync()
    {
        _stopping.Cancel();
        await Agreement.DisposeAsync();
        await (Access?.Watch.DisposeAsync() ?? default);
        try
        {
            await _up;
        }
        catch (Exception)
        {
            // callers that await Up get this exception
        }

        await _raise.Ended;
        if (Interlocked.Exchange(ref _engine, null) is { } engine)
        {
            await engine.DisposeAsync();
        }
        else
        {
            await _gate.DisposeAsync();
            await _seams.Store.DisposeAsync();
        }
    }

    private void Follow(Topology topology)
    {
        if (Agreement.Departure is not { } departure)
        {
            _engine?.Follow(topology);
            if (_engine is { Snapshot.AwaitsRaise: false })
            {
                _raise.NoteRaised();
            }
        }
        else if (Interlocked.Exchange(ref _isClosing, 1) == 0)
        {
            _departure = departure;
            Log.Departed(_seams.Log, departure);
            _ = StandDownAsync();
        }
    }

    // A node that is no longer a member can only do harm: it ends all its work, and keeps its data. Its interfaces for clients and
    // operators stay open, and say why.
    private async Task StandDownAsync()
    {
        await Task.Yield(); // avoids a deadlock: closing the network waits for the caller's reply, which waits for this method
        _seams.Departed?.Invoke();
        await CloseAsync();
    }

    private async Task RunAsync()
    {
        await Agreement.First;
        var topology = Agreement.Edition!.Topology;
        var setup = topology == _setup.Topology ? _setup : _setup with { Topology = topology, Ring = new(topology) };
        var engine = _engine = new NodeEngine(setup, _options, _seams with { Network = _gate, Disk = Agreement.Acceptor.Name.Disk });
        engine.Introductions.FoundOlder = Agreement.DoubtAsync;
        engine.Introductions.MustRead = () => Agreement.Acceptor.MustRead;
        Agreement.Changed += Follow;
        Agreement.Displaced += () => Follow(Agreement.Edition!.Topology);
        Follow(Agreement.Edition!.Topology);
        engine.HeardOf = Agreement.HeardOf;
        engine.Drive(Agreement.ChangeAsync, _options.RemoveAfter);
        engine.DriveVoters(Agreement.ChangeAtAnyLevelAsync);
        var mayVote = AllowVotingAfterGreetingsAsync(engine);
        await engine.StartAsync(AwaitRaiseAsync, _stopping.Token);

        Task AwaitRaiseAsync()
        {
            _hasReachedRaiseWait = true;
            var level = topology.Level.Number;
            return level < ClusterLevel.Newest ? _raise.WaitAsync(level, mayVote, _stopping.Token) : Task.CompletedTask;
        }
    }

    // The counts of requests are 0: the node has not served any.
    private NodeStatus WaitingStatus() =>
        OperatorParts.BaseStatus(_seams, _options, _started, new NodeCounters(), () => Agreement.Problem ?? "The node is starting.") with
        {
            IsStarting = true,
            CannotWrite = true,
            Settings = _options.SharedValues(Agreement.Edition?.Topology),
        };

    // Keeps the acceptor from voting until the members have been greeted. A disk that was rolled back has forgotten its promises, and only
    // other members can detect that.
    private async Task AllowVotingAfterGreetingsAsync(NodeEngine engine)
    {
        await engine.Introductions.Greeted;
        Agreement.Acceptor.MayVote = true;
    }
}
