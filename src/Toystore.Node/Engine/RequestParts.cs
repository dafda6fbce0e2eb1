using Toystore.Node.Peers;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;

namespace Toystore.Node;

/// <summary>The parts that serve clients' requests, wired together.</summary>
internal sealed class RequestParts
{
    private RequestBatch? _spare; // of another node's clients

    public RequestParts(NodeBasis basis, CopyParts copies, IPeers peers, Func<bool> isInDoubt)
    {
        var seams = basis.Seams;
        var hints = copies.Hints;
        var metrics = seams.Meter is null
            ? null
            : new RequestMetrics(seams.Meter, () => Router?.Underway ?? 0, basis.Options.RequestsMax, basis.Counters);
        var leaders = new LeaderCalls(basis.Cluster, peers, seams.Time);
        var missed = new MissedShares(basis.Cluster, peers, copies.Replica, hints, basis.Limits, seams.PromptHintsMax, seams.Time);
        Coordination = new CoordinationParts(
            basis.Cluster,
            peers,
            copies.Replica,
            hints,
            missed,
            basis.Wheel,
            new Hedging(seams.Time),
            new PeerChoice(peers, leaders, new Laggards(hints, seams.Time), basis.Random),
            seams.Store,
            basis.Counters,
            basis.Limits,
            seams.Time
        )
        {
            Leaders = leaders,
            Followers = new Followers(basis.Cluster, peers, copies.Replica, hints, missed, basis.Limits, seams.Time),
            Clock = basis.Clock,
            Fitness = new LeaderFitness(seams.Store, leaders, basis.Cluster, basis.Clock),
            Foreground = basis.Foreground,
            Observer = new RequestObserver(basis.Self, basis.Counters, basis.Foreground, metrics, seams.Time),
            Waits = seams.Activity?.Waits,
            Random = basis.Random,
            ShareTime = seams.ShareTime,
            BatchesSingleWrites = seams.BatchesSingleWrites,
            IsInDoubt = isInDoubt,
            Check = copies.Check,
        };
        Detours = new DetourSurvey(Coordination, copies.Known, copies.Votes, seams.Log);
        Fitness = new FitnessSurvey(Coordination, copies.Known, seams.Log);
        Coordinator = new Coordinator(Coordination);
        Scanner = new KeyScanner(basis.Cluster, seams.Store, copies.Replica, seams.Time);
        Counter = new KeyCounter(Coordination, copies.Known);
        Router = new Router(Coordination, Coordinator, new KeyLister(Coordination, Scanner, Coordinator, Counter));
    }

    public CoordinationParts Coordination { get; }

    public Coordinator Coordinator { get; }

    /// <summary>This node's part of a listing.</summary>
    public KeyScanner Scanner { get; }

    public DetourSurvey Detours { get; }

    public FitnessSurvey Fitness { get; }

    public KeyCounter Counter { get; }

    public Router Router { get; }

    /// <summary>Returns a batch for requests that a client sends together: <paramref name="last"/>, if it belongs to this node.</summary>
    public RequestBatch BatchAfter(RequestBatch? last) =>
        last?.IsOf(Coordination) == true ? last : new RequestBatch(Coordination, Coordinator);

    /// <summary>
    /// Returns a batch for writes that another node has sent together for its clients. To be returned when they have ended.
    /// </summary>
    public RequestBatch RentBatch() =>
        Interlocked.Exchange(ref _spare, null) ?? new RequestBatch(Coordination, Coordinator) { IsRouted = true };

    /// <summary>Takes a batch back.</summary>
    public void Return(RequestBatch batch)
    {
        batch.Clear();
        _spare = batch;
    }
}
