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
/// <para>
/// The topology lives in the <em>register</em>, a value that a few members (the <em>acceptors</em>) change by majority. A <em>decree</em>
/// is one decision of the register. Its value is an <em>edition</em>: a topology with its history. A <em>word</em> is a node's brief report
/// of its newest epoch and its disk id.
/// </para>
/// If its disk is in order, a node starts from the disk alone: a restart waits for no other node. A disk that is new, or may have forgotten
/// what it knew, must read the register first (<see cref="RegisterReading"/>). This file wires the parts together, and passes calls to
/// them; TopologyAgreement.Loop.cs decides which part runs when.
/// </remarks>
internal sealed partial class TopologyAgreement : BackgroundLoop
{
    private readonly NodeSetup _setup;
    private readonly SeedList? _seeds;
    private readonly IPeerNetwork _network;
    private readonly TopologyTiming _timing;
    private readonly NodeRandom _random;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly StoreLoss? _loss;
    private readonly KnownTopology _known;
    private readonly TopologyWait _wait;
    private readonly RegisterCalls _calls;
    private readonly RegisterSurvey _survey;
    private readonly AmendmentQueue _amendments;
    private readonly SoleFounderCheck _founder;
    private readonly IdCheck _idCheck;
    private readonly DecreeFetcher _fetcher;
    private readonly DecreeSpreader _spreader;
    private readonly TopologyProposer _proposer;
    private readonly TopologyForcing _forcing;
    private readonly ClusterFounding _founding;
    private readonly ClusterEntry _entry;
    private readonly ClusterAdmission _admission;
    private readonly RegisterReading _reading;
    private readonly OptionsAdoption _options;
    private readonly RegionRemovalCheck _removal;
    private readonly AcceptorClaim _claim;
    private readonly OwnProposal _proposal = new();
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);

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
        _known = new KnownTopology(setup);
        _wait = new TopologyWait(logger);
        Acceptor = new HostedAcceptor(setup.Self, _seeds, store, random, time, logger)
        {
            LevelOf = decree => _known.EditionOf(decree)?.Topology.Level.Number,
            IsOfOwnCluster = decree => _known.EditionOf(decree) is { } edition && setup.Describes(edition.Topology),
        };
        Acceptor.Learned += ApplyDecree;
        _calls = new RegisterCalls(setup.Self, Acceptor, network.Peers, () => Epoch, time);
        _survey = new RegisterSurvey(setup, _known, Acceptor, _calls);
        _amendments = new AmendmentQueue(_calls, time, logger);
        _founder = new SoleFounderCheck(setup, _known, store, time, logger);
        _idCheck = new IdCheck(setup, _known, Acceptor, _wait, _founder, network, time, Stopping);
        _fetcher = new DecreeFetcher(setup, _known, Acceptor, _calls, _wait, logger, Stopping);
        _spreader = new DecreeSpreader(Self, _known, _calls, random, time, Stopping);

        var picker = new AcceptorPicker(Self, Acceptor, _calls, random);
        _proposer = new TopologyProposer(Self, _known, Acceptor, _amendments, picker, _idCheck, _wait, random, time, Stopping);
        _forcing = new TopologyForcing(Self, _known, Acceptor, _calls, picker, random, time, logger);
        _founding = new ClusterFounding(setup, Acceptor, _proposer, picker, _proposal, _wait, network, timing, time, Stopping);
        _entry = new ClusterEntry(setup, _known, Acceptor, _calls, _fetcher, _wait, network, timing, random, time, Stopping);
        _admission = new ClusterAdmission(_proposer, time);
        _reading = new RegisterReading(Self, _known, Acceptor, _proposer, _proposal, _wait, Wakeup, timing, Stopping);
        _options = new OptionsAdoption(setup, _known, _survey, _proposer, _proposal, logger, Stopping);
        _removal = new RegionRemovalCheck(Self, _known, Acceptor, _calls, _fetcher, random, Stopping);
        _claim = new AcceptorClaim(Self, _known, picker, new OperatorDecisions(this, time), _proposal, Stopping);

        // Connections name no epoch before there is a topology, so that nodes with other options can still be heard.
        network.Follow(PeerDirectory.Of(setup.Topology) with { Epoch = default, Fingerprint = 0 });
    }

    /// <inheritdoc cref="KnownTopology.Reads"/>
    public Func<Decree, Func<Edition?>, Edition?> Reads
    {
        get => _known.Reads;
        init => _known.Reads = value;
    }

    /// <summary>The id of this node.</summary>
    public NodeId Self => _setup.Self;

    /// <summary>This node's acceptor.</summary>
    public HostedAcceptor Acceptor { get; }

    /// <summary>The newest decree that this node knows; null if none.</summary>
    public Decree? Newest => _known.Newest?.Decree;

    /// <summary>The topology in the newest decree, with its history; null if there is none.</summary>
    public Edition? Edition => _known.Newest?.Edition;

    /// <summary>The epoch of the newest decree; 0 of lineage 0 for none.</summary>
    public Epoch Epoch => _known.Epoch;

    /// <summary>Completes with the first topology that this node may use.</summary>
    public Task<Topology> First => _wait.First;

    /// <summary>The reason why this node has no topology yet, in a sentence; null if it has one.</summary>
    public string? Problem => _wait.Problem;

    /// <summary>
    /// The reason why this node is no longer a member, and what can be done, in sentences; null if it is a member, or never was one.
    /// </summary>
    public string? Departure => _idCheck.Displacement ?? (Edition is { } edition ? _entry.DepartureOf(edition) : null);

    /// <inheritdoc cref="RegisterReading.HasLostDisk"/>
    public bool HasLostDisk => _reading.HasLostDisk;

    /// <inheritdoc cref="TopologyProposer.RefusalBeforeRaise"/>
    public string? RefusalBeforeRaise => _proposer.RefusalBeforeRaise;

    /// <inheritdoc cref="IdCheck.IdTaken"/>
    public Task<NodeId> IdTaken => _idCheck.IdTaken;

    /// <inheritdoc cref="SoleFounderCheck.Disowned"/>
    public Task Disowned => _founder.Disowned;

    /// <summary>Raised when a running node finds that another process is the member with its id. See <see cref="Departure"/>.</summary>
    public event Action? Displaced
    {
        add => _idCheck.Displaced += value;
        remove => _idCheck.Displaced -= value;
    }

    /// <summary>Raised when there is a newer topology, which is on the disk already. Raised in order.</summary>
    public event Action<Topology>? Changed;

    /// <summary>Raised for each topology that this node learns, the first one too, before anything is done under it.</summary>
    public event Action<Topology>? Learned;

    /// <summary>Completes when the disk has been read, so that <see cref="Edition"/> is null only if there is none on it.</summary>
    public Task Loaded => _loaded.Task;

    /// <inheritdoc cref="TopologyProposer.ChangeAsync"/>
    public Task<TopologyOutcome> ChangeAsync(string what, Func<Edition, TopologyVerdict> change, CancellationToken cancellationToken) =>
        _proposer.ChangeAsync(what, change, cancellationToken);

    /// <inheritdoc cref="TopologyProposer.ChangeAtAnyLevelAsync"/>
    public Task<TopologyOutcome> ChangeAtAnyLevelAsync(
        string what,
        Func<Edition, TopologyVerdict> change,
        CancellationToken cancellationToken
    ) => _proposer.ChangeAtAnyLevelAsync(what, change, cancellationToken);

    /// <inheritdoc cref="TopologyForcing.ForceAsync(Epoch, IReadOnlyCollection{NodeId}, CancellationToken)"/>
    public Task<ForceOutcome> ForceAsync(Epoch expected, IReadOnlyCollection<NodeId> lost, CancellationToken cancellationToken) =>
        _forcing.ForceAsync(expected, lost, cancellationToken);

    /// <inheritdoc cref="TopologyForcing.ForceRemovalAsync"/>
    public Task<ForceOutcome> ForceRemovalAsync(Topology last, Topology next, string what, CancellationToken cancellationToken) =>
        _forcing.ForceRemovalAsync(last, next, what, cancellationToken);

    /// <inheritdoc cref="DecreeFetcher.HeardOf"/>
    public void HeardOf(NodeId node, Epoch epoch) => _fetcher.HeardOf(node, epoch);

    /// <inheritdoc cref="IPeerHandler.NoteGreeting"/>
    public void NoteGreeting(PeerGreeting greeting)
    {
        if (_founder.Note(greeting))
        {
            Wakeup.Set();
        }
    }

    /// <inheritdoc cref="RegisterSurvey.HearAsync"/>
    public Task<Dictionary<NodeId, RegisterWord>> HearAsync(CancellationToken cancellationToken) => _survey.HearAsync(cancellationToken);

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
        await _proposal.Ended;
        _wait.Cancel(Stopping);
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
                _idCheck.NoteCalled();
                HeardOf(call.From, mine);
                var own = _survey.Own;
                reply = new(new PeerReply.Topology(own.Newest, own.Disk, own.Options));
                return true;
            case PeerRequest.Enter(var member):
                reply = _admission.LetInAsync(call, member);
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

    // Puts in force a decree that the acceptor has learned.
    private void ApplyDecree(Decree decree)
    {
        if (_known.EditionOf(decree) is not { } edition)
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

        var isNews = _known.Newest is not null;
        _known.LearnedAt = _time.GetTimestamp();
        Learned?.Invoke(edition.Topology);
        _known.Newest = new KnownDecree(decree, edition);
        _network.Follow(PeerDirectory.Of(edition.Topology, _setup.Topology));
        _amendments.Learned(decree);
        if (isNews || _wait.IsOver)
        {
            _logger.Learned(decree.Epoch, edition.Notes.Count > 0 ? edition.Notes[^1].What : "");
        }

        if (_wait.IsOver)
        {
            Changed?.Invoke(edition.Topology);
        }

        Wakeup.Set();
        if (Acceptor.State is not null)
        {
            _ = _spreader.SpreadAsync(decree); // not for the decree that was on the disk at the start
        }
    }
}
