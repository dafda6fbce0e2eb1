using Toystore.Node.Copies;
using Toystore.Node.Healing;
using Toystore.Node.Peers;
using Toystore.Node.Quorum;

namespace Toystore.Node;

/// <summary>
/// The parts that keep a node's copies in sync with the other owners, wired together: anti-entropy ("exchanges"), hint delivery, disk
/// scrubbing, repair of damaged records, and the sweeping of tombstones.
/// </summary>
internal sealed class HealingParts
{
    private const int SweepsAfterTurns = 5; // in units of HealingTiming.Soon: by then the other owners have heard of a floor

    /// <param name="basis">The basis of all parts of the node.</param>
    /// <param name="copies">The data to keep in sync.</param>
    /// <param name="requests">The parts that serve requests, which also restore keys.</param>
    /// <param name="links">The other nodes, even if declared dead: no client waits for these calls.</param>
    /// <param name="peers">The other nodes, with membership's verdicts on them.</param>
    public HealingParts(NodeBasis basis, CopyParts copies, RequestParts requests, IPeers links, IPeers peers)
    {
        var seams = basis.Seams;
        var cluster = basis.Cluster;
        var replica = copies.Replica;
        var hints = copies.Hints;
        Introductions = new Introductions(copies.Marks, copies.Known, copies.Life, copies.Met, copies.Floors, copies.Mint, seams.Log);
        Sweeper = new Sweeper(
            seams.Store,
            replica,
            copies.Floors,
            copies.Untidy,
            basis.IsLastWriteWins,
            basis.Counters,
            seams.Time,
            seams.Log
        )
        {
            WaitTimeout = slot => cluster.Now.Whole.Ring.AllOwners(slot).Length > 1 ? SweepsAfterTurns * seams.Healing.Soon : TimeSpan.Zero,
            Announce = () => Exchanges!.Spread(),
        };
        Delivery = new HintDelivery(
            hints,
            replica,
            links,
            peers.Health,
            () => cluster.Now,
            copies.HintLimits,
            basis.Foreground,
            basis.Counters,
            basis.Random,
            seams.Time,
            seams.Log
        );

        Repairer = new RecordRepairer(
            () => cluster.Now.Whole,
            seams.Store,
            replica,
            links,
            new RecordHealing(
                requests.Coordination.Counters,
                requests.Coordination.Peers,
                requests.Coordination.Replica,
                requests.Coordination.QuorumReadCallServices,
                requests.Coordination.QuorumWriteCallServices,
                requests.Coordination.Limits,
                requests.Coordination.Time
            ),
            basis.Limits.Timeout,
            seams.Time,
            seams.Log
        );
        copies.Trees.FoundDamaged += (key, _) => Repairer.AddScanned(key);
        Repairer.Mended += copies.Trees.TryAgain;
        var scrubs = new ScrubLimits(basis.Options.ScrubBytesPerSecond, basis.Options.ScrubPause);
        Scrubber = new Scrubber(seams.Store, replica, Repairer, hints, basis.Foreground, scrubs, copies.Trees.Built, seams.Time, seams.Log);

        var reader = new SlotReader(seams.Store, replica, cluster);
        Service = new RepairService(
            cluster,
            seams.Store,
            hints,
            copies.Floors,
            copies.Marks,
            copies.Mint,
            basis.Counters,
            reader,
            copies.Known,
            Introductions
        )
        {
            Count = requests.Counter.Count,
            Positions = copies.Positions,
            Outside = copies.Outside,
            Check = copies.Check,
        };
        Pace = new HealingPace(seams.Time, basis.Foreground, seams.Healing.HoweverBusy);
        Results = new ExchangeResults(seams.Time, Service.Sharing());
        hints.Missed += Results.NoteMissed;
        Run = new ExchangeClient(
            () => cluster.Now.Whole,
            links,
            seams.Store,
            reader,
            Service,
            Results,
            Pace,
            seams.Healing,
            basis.Random,
            seams.Time
        );
        var stillness = new Stillness(seams.Store, copies.Floors, copies.Untidy, copies.Known, copies.Mint);
        Exchanges = new ExchangeLoop(
            () => cluster.Now.Whole,
            Run,
            Service,
            copies.Marks,
            Introductions,
            copies.Known,
            copies.Life,
            stillness,
            hints,
            Results,
            replica,
            peers.Health,
            other => Delivery.IsBringing(other) || Sweeper.IsPurging,
            seams.Healing,
            basis.Random,
            seams.Time,
            seams.Log
        )
        {
            Check = copies.Check,
        };
        Former = Service.Former = new FormerCopies(
            cluster,
            seams.Store,
            replica,
            copies.Floors,
            copies.Mint,
            Run,
            peers.Health,
            seams.Healing,
            basis.Random,
            seams.Time,
            seams.Log
        );
        Repairs = new RepairOrders(
            () => cluster.Now.Whole,
            seams.Store,
            copies.Floors,
            copies.Known,
            Results,
            new BackgroundWork(Pace, basis.Foreground, Repairer, Scrubber),
            basis.Counters,
            peers.Health,
            seams.Time
        );
    }

    public Introductions Introductions { get; }

    public Sweeper Sweeper { get; }

    public HintDelivery Delivery { get; }

    public RecordRepairer Repairer { get; }

    public Scrubber Scrubber { get; }

    public RepairService Service { get; }

    public HealingPace Pace { get; }

    /// <summary>The results of the exchanges.</summary>
    public ExchangeResults Results { get; }

    /// <summary>Runs one anti-entropy exchange with another owner.</summary>
    public ExchangeClient Run { get; }

    public ExchangeLoop Exchanges { get; }

    /// <summary>The data that this node still has of slots that it no longer owns.</summary>
    public FormerCopies Former { get; }

    /// <summary>The operators' interface to the repairs.</summary>
    public RepairOrders Repairs { get; }
}
