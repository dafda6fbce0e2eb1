using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Changes;

/// <summary>
/// Keeps this node's topology up to date: founds the cluster with the other seeds, writes the newest decree to the disk before anything is
/// done under it, learns later decrees from other nodes, and spreads them.
/// </summary>
/// <remarks>
/// If its disk is in order, a node starts from the disk alone: a restart waits for no other node. A disk that is new, or may have forgotten
/// what it knew, must read the register first (docs/protocols/moves.md, 3). The node does so by a decree that names the disk with which it
/// goes on: once that decree is chosen, there can be no earlier one that this node does not know. If the node was an acceptor, the same
/// decree names it with its new disk.
/// <para>
/// There is a way out if so many acceptors have lost their disks that nothing can be decided any more: all other members have reported
/// their newest decree, and no majority is left that could have decided on a later one. Then the newest of these decrees holds; in any
/// other case an operator has to force the register.
/// </para>
/// </remarks>
internal sealed partial class TopologyAgreement : BackgroundLoop
{
    private const int WaitsInSilence = 5;

    private readonly NodeSetup _setup;
    private readonly SeedList? _seeds;
    private readonly IPeerNetwork _network;
    private readonly TopologyTiming _timing;
    private readonly NodeRandom _random;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly StoreLoss? _loss;
    private readonly RegisterCalls _calls;
    private readonly AmendmentQueue _run;
    private readonly TaskCompletionSource<Topology> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Current? _current;
    private volatile Current? _read;
    private volatile string? _problem = "The node is starting.";
    private long _learned;
    private int _waits;
    private string? _said;

    public TopologyAgreement(
        NodeSetup setup,
        IStore store,
        IPeerNetwork network,
        TopologyTiming timing,
        StoreLoss? loss,
        NodeRandom random,
        TimeProvider time,
        ILogger logger
    )
    {
        _setup = setup;
        _seeds = setup.Seeds;
        _network = network;
        _timing = timing;
        _loss = loss;
        _random = random;
        _time = time;
        _logger = logger;
        Acceptor = new HostedAcceptor(setup.Self, _seeds, store, random, time, logger)
        {
            LevelOf = decree => EditionOf(decree)?.Topology.Level.Number,
        };
        Acceptor.Learned += Take;
        _calls = new RegisterCalls(setup.Self, Acceptor, network.Peers, () => Epoch, time);
        _run = new AmendmentQueue(_calls, time, logger);

        // Connections name no epoch before there is a topology, so that nodes with other options can still be heard.
        network.Follow(PeerDirectory.Of(setup.Topology) with { Epoch = default, Fingerprint = 0 });
    }

    /// <summary>Reads the edition in a decree, with a function that takes some milliseconds.</summary>
    public Func<Decree, Func<Edition?>, Edition?> Reads { get; init; } = static (_, read) => read();

    /// <summary>The id of this node.</summary>
    public NodeId Self => _setup.Self;

    /// <summary>This node's acceptor.</summary>
    public HostedAcceptor Acceptor { get; }

    /// <summary>The newest decree that this node knows; null if none.</summary>
    public Decree? Newest => _current?.Decree;

    /// <summary>The topology in the newest decree, with its history; null if there is none.</summary>
    public Edition? Edition => _current?.Edition;

    /// <summary>The epoch of the newest decree; 0 of lineage 0 for none.</summary>
    public Epoch Epoch => _current?.Decree.Epoch ?? default;

    /// <summary>Completes with the first topology that this node may use.</summary>
    public Task<Topology> First => _first.Task;

    /// <summary>The reason why this node has no topology yet, in a sentence; null if it has one.</summary>
    public string? Problem => _problem;

    /// <summary>Raised when there is a newer topology, which is on the disk already. Raised in order.</summary>
    public event Action<Topology>? Changed;

    /// <summary>Raised for each topology that this node learns, the first one too, before anything is done under it.</summary>
    public event Action<Topology>? Learned;

    /// <summary>Completes when the disk has been read, so that <see cref="Edition"/> is null only if there is none on it.</summary>
    public Task Loaded => _loaded.Task;

    /// <summary>
    /// Notes that this node's disk may be an older copy of itself, or an empty one in the place of another. False if the disk did not take
    /// the write.
    /// </summary>
    public async ValueTask<bool> DoubtAsync(string why)
    {
        var isNoted = await Acceptor.DoubtAsync(why);
        Wakeup.Set();
        return isNoted;
    }

    /// <summary>Stops, and ends what is under way.</summary>
    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await _underway;
        _first.TrySetCanceled(Stopping);
    }

    /// <summary>Answers another node's call about the topology; false if the call is for another part of this node.</summary>
    public bool TryAnswer(in PeerCall call, out ValueTask<PeerReply> reply)
    {
        switch (call.Request)
        {
            case PeerRequest.Register(var message):
                reply = AnswerAsync(message);
                return true;
            case PeerRequest.AskTopology(var mine):
                _wasCalled = true;
                HeardOf(call.From, mine);
                reply = new(new PeerReply.Topology(Epoch, Acceptor.Name.Disk, Options));
                return true;
            case PeerRequest.Enter(var member):
                reply = LetInAsync(call, member);
                return true;
            case PeerRequest.ExchangeMembers or PeerRequest.Probe or PeerRequest.KeyLetter:
                break; // membership tells elsewhere which topology a node has
            default:
                if (call.Epoch != Epoch)
                {
                    HeardOf(call.From, call.Epoch);
                }

                break;
        }

        reply = default;
        return false;
    }

    // A node that joins has no say in the options that all members were started with.
    private ulong Options => _setup.Joins ? 0 : _setup.Topology.Fingerprint;

    private async ValueTask<PeerReply> AnswerAsync(ReadOnlyMemory<byte> message)
    {
        if (RegisterCodec.ReadRequest(message.Span) is not { } request)
        {
            return new PeerReply.Failed("The request is not valid for the topology register.");
        }

        if (await Acceptor.AnswerAsync(request) is not { } reply)
        {
            return new PeerReply.Failed($"The acceptor of {_setup.Self} cannot answer now.");
        }

        var answer = new System.Buffers.ArrayBufferWriter<byte>(256);
        RegisterCodec.Write(reply, answer);
        return new PeerReply.Register(answer.WrittenMemory);
    }

    /// <summary>Looks for a topology, and then for newer ones. The network must pass its calls to <see cref="TryAnswer"/>.</summary>
    protected override async Task WorkAsync()
    {
        await Task.Yield();
        await Acceptor.LoadAsync(_loss?.Why, Stopping);
        _loaded.SetResult();
        var isFirstStart = _current is null;
        if (!isFirstStart)
        {
            Compare();
            await LookForRemovalAsync();
        }

        while (true)
        {
            var isReady = _current is not null && !Acceptor.MustRead && await HoldsIdAsync();
            if (isReady && !_first.Task.IsCompleted)
            {
                Begin(isFirstStart);
            }

            await RestAsync(isReady ? await GossipAsync() : await FindAsync());
            Stopping.ThrowIfCancellationRequested();
        }
    }

    private void Begin(bool isFirstStart)
    {
        var topology = _current!.Edition.Topology;
        if (!IsIn(topology))
        {
            Say(
                Departure
                    ?? $"{_setup.Self} is not a member of the cluster (topology {topology.Epoch}), and its data belongs to a former member. Give it an empty directory, and let it join with `toystore serve --join HOST:PORT`."
            );
            return;
        }

        if (isFirstStart && !_setup.Joins)
        {
            CompareInitialSettings(topology);
        }

        _problem = null;
        _first.TrySetResult(topology);
    }

    private async ValueTask RestAsync(TimeSpan pause)
    {
        if (pause > TimeSpan.Zero)
        {
            using var timer = _time.CreateTimer(static wake => ((Signal)wake!).Set(), Wakeup, pause, Timeout.InfiniteTimeSpan);
            await Wakeup.WaitAsync();
        }
    }

    private void Take(Decree decree)
    {
        if (EditionOf(decree) is not { } edition)
        {
            if (
                Edition.Of(decree, _setup.Topology, _setup.Document.Value) is { Topology.ClusterId: var other }
                && other != _setup.Topology.ClusterId
            )
            {
                _logger.OfOtherCluster(other, _setup.Topology.ClusterId);
                return;
            }

            _logger.NotUnderstood(decree.Epoch);
            return;
        }

        var isNews = _current is not null;
        _learned = _time.GetTimestamp();
        Learned?.Invoke(edition.Topology);
        _current = new Current(decree, edition);
        _network.Follow(PeerDirectory.Of(edition.Topology, _setup.Topology));
        _run.Learned(decree);
        if (isNews || _first.Task.IsCompleted)
        {
            _logger.Learned(decree.Epoch, edition.Notes.Count > 0 ? edition.Notes[^1].What : "");
        }

        if (_first.Task.IsCompleted)
        {
            Changed?.Invoke(edition.Topology);
        }

        Wakeup.Set();
        if (Acceptor.State is not null)
        {
            _ = SpreadAsync(decree); // not for the decree that was on the disk at the start
        }
    }

    // Remembers the last edition that was read, since each decree is looked at several times.
    private Edition? EditionOf(Decree decree)
    {
        if (_current is { } current && current.Decree.Equals(decree))
        {
            return current.Edition;
        }

        if (_read is { } read && read.Decree.Equals(decree))
        {
            return read.Edition;
        }

        if (
            Reads(decree, () => Edition.Of(decree, _setup.Topology, _setup.Document.Value)) is not { } edition
            || edition.Topology.ClusterId != _setup.Topology.ClusterId
        )
        {
            return null;
        }

        _read = new Current(decree, edition);
        return edition;
    }

    private void Say(string problem)
    {
        // A problem that is over in a moment, as when all members start together, needs no warning.
        _problem = problem;
        if (++_waits > WaitsInSilence && _said != problem)
        {
            _said = problem;
            _logger.Waits(problem);
        }
    }

    // Warns operators who have changed options that these are not in force yet.
    private void Compare()
    {
        var options = _setup.Topology;
        var edition = _current!.Edition;
        var differences =
            _setup.Joins ? OptionsDifference.Of(_setup.Member, edition.Topology)
            : options.Fingerprint == edition.Options ? []
            : OptionsDifference.Of(options, edition.Topology);
        if (differences.Count > 0)
        {
            _logger.OptionsDiffer(_current.Decree.Epoch, string.Join(" ", differences));
        }
    }

    // The founder whose proposal wins decides these. They are not in the founders' fingerprint, which earlier releases have to match.
    private void CompareInitialSettings(Topology topology)
    {
        var actual = ClusterSetting.Describe(topology.Settings);
        foreach (var (name, wanted) in ClusterSetting.Describe(_setup.SettingsToFound).Where(each => each.Value != actual[each.Key]))
        {
            _logger.OptionsDiffer(
                topology.Epoch,
                $"The cluster has {name} {actual[name]}, but this node's initial value is {wanted}. To change it, run `toystore cluster set {name} {wanted}`."
            );
        }
    }

    private sealed record Current(Decree Decree, Edition Edition);
}
