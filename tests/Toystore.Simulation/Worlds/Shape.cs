using System.Globalization;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Changes;
using Toystore.Node.Collections;
using Toystore.Node.Healing;
using Toystore.Node.Running;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Worlds;

/// <summary>
/// What a seed chose for its run: how large the cluster is, how it is set up, what clients do and what may go wrong. Each seed leaves much
/// out, so that what is left is seen often (swarm testing, Groce et al. 2012).
/// </summary>
internal sealed record Shape
{
    private static readonly int[] MembersWeighted = [1, 2, 3, 3, 3, 3, 4, 5, 5, 5, 6, 7, 9];
    private static readonly (int N, int R, int W)[] QuorumsWeighted =
    [
        (3, 2, 2),
        (3, 2, 2),
        (3, 2, 2),
        (3, 2, 2),
        (3, 2, 2),
        (3, 2, 2),
        (3, 3, 1),
        (3, 1, 3),
        (3, 1, 1),
        (3, 3, 3),
        (5, 3, 3),
        (5, 3, 3),
        (5, 2, 4),
        (2, 1, 2),
        (2, 2, 2),
        (4, 2, 3),
        (1, 1, 1),
    ];

    /// <summary>
    /// The minimum repair rate under load, in bytes per second. It is an eighth of the usual rate, so that repairing a small world takes a
    /// while.
    /// </summary>
    public const double HoweverBusy = 256 << 10;

    /// <summary>From this seed on all are of clusters that change while they run.</summary>
    public const ulong FirstElastic = 1_000_000;

    /// <summary>
    /// From this seed on changes themselves are in trouble: acceptors are lost, members change their zones, and slots take long to move, or
    /// are back at once.
    /// </summary>
    public const ulong FirstContested = 3_000_000;

    /// <summary>From this seed on clusters are founded at an old level, and must raise it before they serve.</summary>
    public const ulong FirstRaised = 5_000_000;

    /// <summary>From this seed on a write without a context replaces what was there before, except where the last one wins.</summary>
    public const ulong FirstReplacing = 7_000_000;

    /// <summary>From this seed on owners lose writes that others missed, and retries meet newer siblings.</summary>
    public const ulong FirstForgetting = 9_000_000;

    /// <summary>From this seed on clients send plain requests together.</summary>
    public const ulong FirstTogether = 11_000_000;

    /// <summary>From this seed on the plain writes that clients send together replace what was there before.</summary>
    public const ulong FirstReplacingTogether = 13_000_000;

    /// <summary>From this seed on clients work on collections.</summary>
    public const ulong FirstCollecting = 15_000_000;

    /// <summary>From this seed on collections cross the packing limits all the time.</summary>
    public const ulong FirstPacking = 16_000_000;

    /// <summary>From this seed on clients work on counters that merge.</summary>
    public const ulong FirstCounting = 17_000_000;

    /// <summary>From this seed on the cluster is backed up and restored while clients work.</summary>
    public const ulong FirstBackedUp = 19_000_000;

    /// <summary>From this seed on the disks of most nodes are full most of the time.</summary>
    public const ulong FirstFilling = 21_000_000;

    /// <summary>From this seed on both sides of a partition go on, with stale reads and with updates that merge.</summary>
    public const ulong FirstPartitioned = 23_000_000;

    /// <summary>From this seed on clients move amounts between slots.</summary>
    public const ulong FirstBanking = 25_000_000;

    /// <summary>From this seed on one of the bank's disks is rolled back, corrupted, or lost during a move.</summary>
    public const ulong FirstDamagedBank = 26_000_000;

    /// <summary>From this seed on watchers keep copies of the store.</summary>
    public const ulong FirstWatching = 27_000_000;

    /// <summary>From this seed on histories of atomic operations must be linearizable.</summary>
    public const ulong FirstOrdered = 29_000_000;

    /// <summary>From this seed on these histories mix all kinds of command, and a pipeline must keep its order within each slot.</summary>
    public const ulong FirstOrderedBySlot = 30_000_000;

    /// <summary>From this seed on commands must be whole, and pipelines in order, across slots too.</summary>
    public const ulong FirstOrderedWholly = 31_000_000;

    /// <summary>From this seed on faults hit single races between atomic operations and plain requests.</summary>
    public const ulong FirstRacing = 32_000_000;

    /// <summary>From this seed on one node's clock jumps far beyond the allowed skew.</summary>
    public const ulong FirstWithWrongClock = 33_000_000;

    /// <summary>From this seed on the elements of a set reach its owners late, and out of order.</summary>
    public const ulong FirstLateElements = 34_000_000;

    /// <summary>From this seed on the cluster spans regions, and clients use plain global and local keys.</summary>
    public const ulong FirstInRegions = 35_000_000;

    /// <summary>From this seed on the clients of all regions must see one order.</summary>
    public const ulong FirstOrderedInRegions = 36_000_000;

    /// <summary>From this seed on regions, voters and local prefixes change, and regions are lost.</summary>
    public const ulong FirstChangingRegions = 37_000_000;

    /// <summary>From this seed on nodes are slow or one link is cut, and nothing may fall back.</summary>
    public const ulong FirstStalling = 38_000_000;

    /// <summary>From this seed on the logs of one disk lose their ends, while another owner of each write stays up.</summary>
    public const ulong FirstCuttingLogs = 39_000_000;

    /// <summary>Seeds that differ by a multiple of this have the same shape, but for their intervals, and other faults.</summary>
    public const ulong Period = 100_000_000;

    /// <summary>The intervals at which the log writes behind.</summary>
    public BehindIntervals Intervals { get; private init; } = BehindIntervals.Default;

    /// <summary>The first seed of each million in which nodes pack and cache collections, and clients seldom set options.</summary>
    public const ulong FirstUsual = 500_000;

    /// <summary>True if the nodes cache the collections of workloads that do not choose a cache.</summary>
    public bool CachesCollections { get; init; }

    /// <summary>The first seed of each million in which missed writes wait to become hints, and deletes have no request id.</summary>
    public const ulong FirstWaiting = 750_000;

    /// <inheritdoc cref="NodeSeams.PromptHintsMax"/>
    public int PromptHintsMax { get; init; } = NodeSeams.DefaultPromptHintsMax;

    /// <summary>A node's memory for collections, in bytes. With 0, each operation loads its collections again.</summary>
    public long CollectionCacheBytes => Collections?.CacheBytes ?? (CachesCollections ? CollectionPlan.AmpleCacheBytes : 0);

    /// <summary>The limits up to which nodes pack elements into the record of their key.</summary>
    public PackingLimits Packing { get; init; } = PackingLimits.Default;

    /// <summary>True if no switch forces the nodes onto a path that they seldom take for users.</summary>
    public bool RunsAsShipped =>
        PromptHintsMax == NodeSeams.DefaultPromptHintsMax
        && CollectionCacheBytes == CollectionPlan.AmpleCacheBytes
        && Packing == PackingLimits.Default;

    /// <summary>How the cluster is backed up and restored; null if it is not.</summary>
    public BackupPlan? Backups { get; init; }

    /// <inheritdoc cref="ToystoreOptions.StaleReads"/>
    public bool AllowsStaleReads { get; init; }

    /// <summary>What clients do to shopping carts; null if there are none.</summary>
    public CartPlan? Carts { get; init; }

    /// <summary>What clients do to the accounts of a bank; null if there is none.</summary>
    public BankPlan? Bank { get; init; }

    /// <summary>The work of the clients whose histories must be linearizable; null if there are none.</summary>
    public OrderPlan? Order { get; init; }

    /// <summary>The cluster's settings. One that is founded below their level has the defaults until they are changed.</summary>
    public ClusterSettings Settings { get; init; }

    /// <summary>True if the run begins with a <see cref="TroubledLeader"/>.</summary>
    public bool TroublesLeader { get; init; }

    /// <summary>True if watchers keep copies of the store.</summary>
    public bool HasWatchers { get; init; }

    /// <summary>What clients do to counters that merge; null if there are none.</summary>
    public CounterPlan? Counters { get; init; }

    /// <summary>What clients do to collections; null if there are none.</summary>
    public CollectionPlan? Collections { get; init; }

    /// <summary>True if writes without a context replace what was there before.</summary>
    public bool Replaces { get; init; }

    /// <summary>True if all keys of <see cref="Work"/> are local, in a cluster without regions.</summary>
    public bool HasLocalKeys { get; private init; }

    /// <summary>Nodes that found the cluster: 1..9.</summary>
    public int Members { get; init; } = 3;

    /// <summary>Nodes beyond these, which found nothing: they join later, if at all.</summary>
    public int Joiners { get; init; }

    /// <summary>The regions that the members and joiners are in; null if there are none.</summary>
    public RegionPlan? Regions { get; private init; }

    /// <summary>Zones that nodes are in: 1 and more.</summary>
    public int Zones { get; init; } = 1;

    /// <summary>What operators do to the cluster, and how often; nothing where it stays as it is.</summary>
    public IReadOnlyList<(ReshapeKind Kind, int Weight)> Reshaping { get; init; } = [];

    /// <summary>The mean pause between two of these.</summary>
    public TimeSpan ReshapePause { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>When members look after slots that move.</summary>
    public MoveTiming Moves { get; init; } = new();

    /// <summary>True if owners change in this run.</summary>
    public bool IsElastic => Reshaping.Count > 0;

    /// <summary>How the cluster is raised; null if it is founded at the newest level.</summary>
    public UpgradePlan? Upgrade { get; init; }

    /// <summary>Copies of a key, as configured: 1..5. A smaller cluster keeps fewer.</summary>
    public int N { get; init; } = 3;

    /// <summary>Answers that a read needs, as configured.</summary>
    public int R { get; init; } = 2;

    /// <summary>Answers that a write needs, as configured.</summary>
    public int W { get; init; } = 2;

    /// <summary>What clients do.</summary>
    public WorkloadPlan Work { get; init; } = new();

    /// <summary>How long they do it, in the world's time.</summary>
    public TimeSpan Duration => Work.Duration;

    /// <summary>When a write counts as stored, unless its client says otherwise.</summary>
    public WriteDurability Durability { get; init; } = WriteDurability.Fsync;

    /// <summary>True if one node may lose its disk, or get an earlier state of it back.</summary>
    public bool LosesDisk { get; init; }

    /// <summary>
    /// The node whose disk may be damaged, an index: never more than one in a run, since what two lose may have been all copies.
    /// </summary>
    public int Victim { get; init; }

    /// <summary>True if <see cref="FaultKind.CutLogs"/> waits until floors have passed the writes that are going to be lost.</summary>
    public bool CutsLogsBelowFloors { get; init; }

    /// <summary>When a disk may be lost at the earliest.</summary>
    public TimeSpan LossFrom { get; init; }

    /// <summary>Kinds of faults of this run.</summary>
    public IReadOnlyList<FaultKind> FaultKinds { get; init; } = [];

    /// <summary>The nodes and links that faults may hit.</summary>
    public FaultReach FaultReach { get; init; }

    /// <summary>True if an oracle of this run takes no damaged disk as an excuse.</summary>
    public bool ExcusesNoDamage => Bank is not null || Order is not null;

    /// <summary>The mean pause between two faults.</summary>
    public TimeSpan FaultPause { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The mean span of a fault.</summary>
    public TimeSpan FaultLasts { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>The mean delay of a frame.</summary>
    public TimeSpan WireDelay { get; init; } = TimeSpan.FromMilliseconds(1);

    /// <summary>The mean time that bringing writes to the disk takes.</summary>
    public TimeSpan SyncDelay { get; init; } = TimeSpan.FromMilliseconds(1);

    /// <summary>How many reads need the disk: 0..1.</summary>
    public double ColdReads { get; init; }

    /// <summary>Logs of a disk.</summary>
    public int Shards { get; init; } = 1;

    /// <summary>How far wall clocks may be off.</summary>
    public TimeSpan SkewMax { get; init; }

    /// <summary>The largest jump of a wall clock, in either direction.</summary>
    public TimeSpan JumpMax { get; init; } = TimeSpan.FromSeconds(6);

    /// <summary>True if clients take locks, and nodes compare their clocks regularly.</summary>
    public bool HasWrongClock { get; init; }

    /// <summary>True if clients take locks although no clock is wrong.</summary>
    public bool TakesLocks { get; init; }

    /// <summary>How wrong the rate of a clock may be: 0.01 is a second in 100.</summary>
    public double DriftMax { get; init; }

    /// <summary>Requests under way at a node.</summary>
    public int RequestsMax { get; init; } = 10_000;

    /// <summary>Requests that wait for a peer's answer, and requests of a peer that are worked on.</summary>
    public int CallsMax { get; init; } = 4096;

    /// <summary>Bytes that wait to be sent.</summary>
    public int QueuedBytesMax { get; init; } = 64 << 20;

    /// <summary>Bytes that a node keeps for an owner that is away; 1 for none at all. Without bound by default.</summary>
    public long HintBytesMax { get; init; } = 1L << 30;

    /// <summary>Values that a key may have side by side.</summary>
    public int SiblingsMax { get; init; } = 100;

    /// <summary>When nodes report and compare: seldom, compared with a run, unless the theme is about that.</summary>
    public HealingTiming Healing { get; init; } = new() { HoweverBusy = HoweverBusy };

    /// <summary>The mean of how much later than the others frames come that are overtaken or doubled.</summary>
    public TimeSpan StragglerMean { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>True if ready work runs in random order.</summary>
    public bool Shuffles { get; init; }

    /// <summary>The course of the set logs.</summary>
    public LoanPlan Loans { get; private init; }

    /// <summary>Copies that there really are.</summary>
    public int Copies => Math.Min(N, Members);

    /// <summary>What a seed chooses.</summary>
    public static Shape Draw(ulong seed)
    {
        var shape = DrawThemed(seed % Period).Fitted(Chance.For(seed % SimulationRun.VariantStep, "intervals"));

        if (seed % SimulationRun.FirstWithKey is >= SimulationRun.FirstBySlot and < SimulationRun.FirstLocal)
        {
            return shape.BySlot(Chance.For(seed % SimulationRun.VariantStep, "loans"));
        }

        // An old level has no local keys, and a plan of regions has its own.
        var isLocal = seed % SimulationRun.FirstWithKey >= SimulationRun.FirstLocal && shape is { Upgrade: null, Regions: null };
        return isLocal ? shape with { HasLocalKeys = true } : shape;
    }

    /// <summary>Returns the shape with the nodes of some regions, and with the quorums that regions require.</summary>
    public Shape In(RegionPlan regions) =>
        this with
        {
            Regions = regions,
            Members = regions.Founders,
            Joiners = regions.Joiners.Count,
            N = 3,
            R = 2,
            W = 2,
        };

    /// <summary>Describes the shape in one line.</summary>
    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Members} nodes{(Zones > 1 ? $" in {Zones} zones" : "")}{(IsElastic ? $" and {Joiners} more ({string.Join(" ", Reshaping.Select(each => each.Kind))} every {ReshapePause.TotalSeconds:0.0} s)" : "")}, N={N} R={R} W={W}, a log that is {Intervals.OfKeys.TotalMilliseconds:0} ms ahead, {(Loans == LoanPlan.None ? "" : $"set logs ({Loans}, stays of {Intervals.Stay.TotalMilliseconds:0} ms), ")}{Settings.WithoutMajority} without a majority, {Work.Clients} clients on {Work.Keys}+{Work.LastWriteKeys}{(HasLocalKeys ? " local" : "")} keys{(Replaces ? " (replaced)" : "")} for {Duration.TotalSeconds:0.0} s, timeout {Work.WaitTimeout.TotalMilliseconds:0} ms, wire {WireDelay.TotalMilliseconds:0.00} ms, sync {SyncDelay.TotalMilliseconds:0.00} ms, {Durability.ToString().ToLowerInvariant()}, skew {SkewMax.TotalSeconds:0.0} s, drift {DriftMax:0.000}, {(Shuffles ? "any order" : "in order")}{(LosesDisk ? ", loses a disk" : "")}{(Upgrade is null ? "" : $", {Upgrade}")}{(HintBytesMax == 1 ? ", no hints" : "")}{(Healing.Margin < TimeSpan.FromSeconds(10) ? $", marks {Healing.Margin.TotalSeconds:0.00} s behind" : "")}{(Regions is null ? "" : $"; {Regions}")}{(Collections is null ? "" : $"; {Collections}")}{(Counters is null ? "" : $"; {Counters}")}{(Bank is null ? "" : $"; {Bank}")}{(Order is null ? "" : $"; {Order}")}{(Carts is null ? "" : $"; {Carts}")}{(AllowsStaleReads ? "; stale reads" : "")}{(Backups is null ? "" : $"; {Backups}")}; faults{(FaultReach == FaultReach.Anywhere ? "" : $" at n{Victim + 1}")}: {string.Join(" ", FaultKinds)}"
        );

    private static Shape DrawThemed(ulong seed)
    {
        var chance = Chance.For(seed, "shape");
        var members = chance.Pick(MembersWeighted);
        var (n, r, w) = chance.Pick(QuorumsWeighted);
        var losesDisk = n > 1 && members > 1 && chance.Hits(0.25);
        var isLan = chance.Hits(0.7);
        var shape = new Shape
        {
            Members = members,
            N = n,
            R = r,
            W = w,
            Work = WorkloadPlan.Draw(Chance.For(seed, "work")) with
            {
                Clients = chance.Next(1, 7),
                Keys = chance.Next(1, 6),
                Duration = chance.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(6)),
                Pause = chance.Between(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(80)),
                WaitTimeout = chance.Between(TimeSpan.FromMilliseconds(60), TimeSpan.FromMilliseconds(800)),
            },
            Durability = chance.Hits(0.8) ? WriteDurability.Fsync : WriteDurability.Os,
            LosesDisk = losesDisk,
            Victim = chance.Next(members),
            FaultKinds = FaultKindsOf(chance, losesDisk),
            FaultPause = chance.Between(TimeSpan.FromMilliseconds(30), TimeSpan.FromMilliseconds(600)),
            FaultLasts = chance.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(1200)),
            WireDelay = isLan
                ? chance.Between(TimeSpan.FromMicroseconds(50), TimeSpan.FromMilliseconds(2))
                : chance.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(20)),
            SyncDelay = chance.Hits(0.2) ? TimeSpan.Zero : chance.Between(TimeSpan.FromMicroseconds(50), TimeSpan.FromMilliseconds(8)),
            ColdReads = chance.Hits(0.5) ? 0 : chance.NextDouble(),
            Shards = chance.Next(1, 5),
            SkewMax = chance.Hits(0.3) ? TimeSpan.Zero : chance.Between(TimeSpan.Zero, TimeSpan.FromSeconds(4)),
            DriftMax = chance.Hits(0.5) ? 0 : 0.02 * chance.NextDouble(),
            RequestsMax = chance.Hits(0.15) ? chance.Next(1, 5) : 10_000,
            CallsMax = chance.Hits(0.15) ? chance.Next(2, 9) : 4096,
            QueuedBytesMax = chance.Hits(0.15) ? chance.Next(4 << 10, 128 << 10) : 64 << 20,
            SiblingsMax = chance.Hits(0.15) ? chance.Next(3, 8) : 100,
            Packing = Themes.PackingOf(seed),
            Shuffles = chance.Hits(0.7),
            Settings = new(CommandOrder.All, WithoutMajority.Merge),
            CachesCollections = seed % 1_000_000 >= FirstUsual,
            PromptHintsMax = seed % 1_000_000 >= FirstWaiting ? (int)(seed % 3) : NodeSeams.DefaultPromptHintsMax,
        };
        if (seed % 1_000_000 >= FirstUsual)
        {
            shape = shape with { Work = shape.Work.MostlyPlain() with { DeletesUnnamed = seed % 1_000_000 >= FirstWaiting } };
        }

        if (seed >= FirstCuttingLogs)
        {
            return Themes.CutLogs(shape, Chance.For(seed, "cut logs"), seed);
        }

        if (seed >= FirstStalling)
        {
            return Themes.Stalls(shape, Chance.For(seed, "stalls"), seed);
        }

        if (seed >= FirstInRegions)
        {
            return Themes.Regions(shape, Chance.For(seed, "regions"), seed);
        }

        if (seed >= FirstLateElements)
        {
            return Themes.WithLateElements(shape, Chance.For(seed, "staged races"));
        }

        if (seed >= FirstWithWrongClock)
        {
            return Themes.WrongClock(shape, Chance.For(seed, "wrong clock"), seed);
        }

        if (seed >= FirstRacing)
        {
            return Themes.Races(shape, Chance.For(seed, "races"), seed);
        }

        if (seed >= FirstOrdered)
        {
            return Themes.Order(shape, Chance.For(seed, "one order"), seed);
        }

        if (seed >= FirstWatching)
        {
            return Themes.Watch(shape, seed);
        }

        if (seed >= FirstBanking)
        {
            return Themes.Bank(shape, Chance.For(seed, "bank"), seed);
        }

        if (seed >= FirstPartitioned)
        {
            return Themes.Partition(shape, Chance.For(seed, "partitions"), seed);
        }

        if (seed >= FirstFilling)
        {
            return Themes.Fill(shape, Chance.For(seed, "full disks"), seed);
        }

        if (seed >= FirstBackedUp)
        {
            return Themes.BackUp(shape, Chance.For(seed, "theme of backups"));
        }

        if (seed >= FirstCounting)
        {
            return Themes.Count(shape, Chance.For(seed, "counters"));
        }

        if (seed >= FirstPacking)
        {
            return Themes.Pack(shape, Chance.For(seed, "packing"), seed);
        }

        if (seed >= FirstCollecting)
        {
            return Themes.Collect(shape, Chance.For(seed, "collections"));
        }

        if (seed >= FirstReplacingTogether)
        {
            return Themes.ReplaceTogether(shape, Chance.For(seed, "together"));
        }

        if (seed >= FirstTogether)
        {
            return Themes.SendTogether(shape, Chance.For(seed, "together"));
        }

        if (seed >= FirstForgetting)
        {
            return Themes.Forget(shape, Chance.For(seed, "forgetting"));
        }

        if (seed >= FirstReplacing)
        {
            var policies = Chance.For(seed, "policies");
            shape = shape with { Replaces = true, Work = shape.Work with { AsLastWrites = policies.Pick([0.0, 0.0, 0.3]) } };
            return policies.Hits(0.2)
                ? Themes.Move(shape, Chance.For(seed, "moves"), Chance.For(seed, "handovers"))
                : Themes.Apply(shape, Chance.For(seed, "theme"), Chance.For(seed, "rare theme"));
        }

        if (seed >= FirstRaised)
        {
            var themed = Themes.Apply(shape, Chance.For(seed, "theme"), Chance.For(seed, "rare theme"));
            return Themes.Raise(themed, Chance.For(seed, "raise"), seed);
        }

        shape =
            seed >= FirstContested ? Themes.Contest(shape, Chance.For(seed, "contests"))
            : seed >= FirstElastic ? Themes.Move(shape, Chance.For(seed, "moves"), Chance.For(seed, "handovers"))
            : Themes.Apply(shape, Chance.For(seed, "theme"), Chance.For(seed, "rare theme"));
        return seed < FirstElastic && seed % 11 == 10 ? shape with { Work = shape.Work with { Encoded = 0.5 } } : shape;
    }

    // Short intervals bring many seals and cuts into the few seconds of faults. A long one shows who reads copies without asking the log.
    private Shape Fitted(Chance chance)
    {
        var interval = TimeSpan.FromMilliseconds(chance.Pick([5, 20, 20, 100, 100, 1000, 1000, 12_000]));
        return this with
        {
            Intervals = new BehindIntervals(interval, 5 * interval, BetweenCuts: 2 * interval),
            Upgrade =
                Upgrade is { Holdup: Holdup.LeftOutByOperator or Holdup.LeftOutByOption } && !CanSpareMember
                    ? Upgrade with
                    {
                        Holdup = Holdup.Late,
                    }
                    : Upgrade,
        };
    }

    // Only a cluster with several owner sets has set logs. Short stays bring many loans into the time of the faults.
    private Shape BySlot(Chance chance) =>
        this with
        {
            Settings = Settings with { Order = CommandOrder.Slot },
            Members =
                Members <= N && this is { Regions: null, Upgrade: null, Carts: null, IsElastic: false, TroublesLeader: false }
                    ? N + 1
                    : Members,

            // Among four nodes, a bridge cuts two links, and may take a node's majority.
            FaultKinds = FaultKinds is [FaultKind.Bridge] && Order?.WaitMax is not null ? [FaultKind.CutOneWay] : FaultKinds,
            Intervals = Intervals with { Stay = TimeSpan.FromMilliseconds(chance.Pick([10, 50, 50, 250, 1000])) },
            Order = Order is null ? null : Order with { Mix = Order.Mix with { KeepsToSlots = true } },
            Loans = chance.Pick([LoanPlan.Settled, LoanPlan.Settled, LoanPlan.Beginning, LoanPlan.Switching]),
        };

    // A log is opened only by a majority of its voters and of each slot's owners, on intact disks.
    private bool CanSpareMember => Copies > Math.Max(2, Math.Max(R, W)) && !LosesDisk && Durability == WriteDurability.Fsync;

    private static List<FaultKind> FaultKindsOf(Chance chance, bool losesDisk)
    {
        var share = chance.Pick([0.0, 0.15, 0.3, 0.5, 0.8]);
        var kinds = Enum.GetValues<FaultKind>().Where(kind => kind < FaultKind.Wipe && chance.Hits(share)).ToList();
        if (losesDisk)
        {
            // A record garbled at one owner while another has lost its disk may have been the last copy.
            kinds.Remove(FaultKind.BitFlip);
            kinds.Add(chance.Pick([FaultKind.Wipe, FaultKind.RollBack, FaultKind.RollBackToCleanStop]));
        }

        return kinds;
    }
}
