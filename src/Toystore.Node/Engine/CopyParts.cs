using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;

namespace Toystore.Node;

/// <summary>
/// The parts that hold a node's data, wired together: its copies, its hints, the source of its dots, and the records about its disk.
/// </summary>
internal sealed class CopyParts
{
    // Siblings travel together, and a frame between nodes has room for 128 MiB.
    private const long SiblingsBytesMax = 96L << 20;

    private readonly NodeSeams _seams;
    private readonly CurrentCluster _cluster;
    private readonly ShardCounters _shardCounters;

    public CopyParts(NodeBasis basis)
    {
        var seams = basis.Seams;
        var options = basis.Options;
        var setup = basis.Setup;
        _seams = seams;
        _cluster = basis.Cluster;
        var siblings = new SiblingLimits(options.SiblingsWarn, options.SiblingsMax, Math.Min(4 * options.ValueBytesMax, SiblingsBytesMax));
        Mint = new DotMint(basis.Self, seams.Time, basis.Random, options.ClockSkewMax, seams.Log);
        Marks = new Marks(seams.Store, Mint, basis.Random, setup.Topology.Members.Length, seams.Healing.Margin, seams.Time, seams.Log)
        {
            FarMembers = [.. setup.Topology.Members.ToArray().Select(static member => member.Id).Where(id => !_cluster.Now.IsNear(id))],
            ReadingMax = () => HybridTime.At(UnixTime.From(basis.Clock.Read().SystemTime + options.ClockSkewMax)),
        };
        Untidy = new UntidySlots(basis.IsLastWriteWins, basis.Seams.RecentKeyBytes);
        _shardCounters = new ShardCounters(seams.Store, seams.Time);
        Floors = new SlotFloors(seams.Store, Mint, seams.Time, seams.Log) { Counters = _shardCounters };
        Check = new DiskCheck(_cluster.Now.Whole.Ring, basis.Self, basis.Limits.Timeout, seams.Time);
        Known = new KnownSlots(seams.Store, setup.Ring, basis.Self, seams.Time, seams.Log) { Marks = Marks };
        Life = new DiskLife(seams.Store, Mint, DiskLife.NumberOf(seams.Disk, basis.Random.Next()), seams.Boot, seams.Time, seams.Log);
        Met = new MetMembers(seams.Store, seams.Time);
        Votes = new VoteLog(seams.Store, basis.Cluster, Marks, Life, basis.Random, seams.Time);
        Known.VoteOf = Votes.VoteOf;
        Trees = new TreeBuilder(seams.Store, Untidy, seams.Time, seams.Log);
        var rules = new CopyRules(Mint, siblings, seams.Log) { Marks = Marks, Cluster = basis.Cluster };
        Replica = new Replica(seams.Store, Mint, rules, Floors, Untidy, basis.Counters, seams.Log)
        {
            Known = Known,
            Life = Life,
            Holds = new HeldKeys(Votes, Known, basis.Random, basis.Wheel, seams.Time),
        };
        HintLimits = new HintLimits(options.HintBytesMax, options.HintAgeMax, options.HintBytesPerSecond);
        Hints = new HintStore(seams.Store, Mint, rules, HintLimits, basis.Counters, seams.Time, seams.Log);
        HintPace = new HintPace(HintLimits.BytesPerSecond, seams.Time, basis.Foreground);

        Trees.FoundDamaged += (key, isLost) =>
        {
            Known.FindDamaged(key, isLost);
            if (isLost)
            {
                Replica.NoteLeftOut(key);
            }
        };
        Replica.FoundGarbled += key =>
        {
            if (Known.LoseRecord(key))
            {
                seams.Store.Trees.Suspect(Slot.Of(key)); // the slot's tree still has the record
                Mint.Abandon(Mint.Actor, "a record is lost, so earlier comparisons with other owners no longer hold");
            }
        };
        Replica.Holds.IsBeingWritten = Replica.IsBeingWritten;
        Replica.HintStore = Hints;
        Hints.Former = async key =>
            basis.Cluster.Now.Whole.PositionOfSelf(Slot.Of(key)) < 0
            && (!seams.Store.Trees.IsReady(Slot.Of(key)) || seams.Store.Trees.KeysOf(Slot.Of(key)) > 0)
                ? (await Replica.ReadRecordAsync(key, CancellationToken.None)).Container
                : Container.Empty;
    }

    public DotMint Mint { get; }

    public Marks Marks { get; }

    public UntidySlots Untidy { get; }

    public SlotFloors Floors { get; }

    public KnownSlots Known { get; }

    public DiskCheck Check { get; }

    public DiskLife Life { get; }

    public MetMembers Met { get; }

    public VoteLog Votes { get; }

    public TreeBuilder Trees { get; }

    public Replica Replica { get; }

    public HintLimits HintLimits { get; }

    public HintStore Hints { get; }

    public HintPace HintPace { get; }

    /// <summary>Reads the disk's records about itself. The floors come last: no key is read before they are there.</summary>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        var lost = await Life.LoadAsync(cancellationToken);
        await Known.LoadAsync(cancellationToken);
        await Met.LoadAsync(cancellationToken);
        if (Known.IsNew)
        {
            Check.EndAll();
        }

        if (Known.IsNew && Met.HadMetAnyone)
        {
            // A founder takes writes once it has met another, which is before it notes the founding. It may have been killed in between.
            await Life.LookForKeysAsync();
        }

        var hasOlderShard = await _shardCounters.FindOlderShardAsync(cancellationToken);
        if (hasOlderShard)
        {
            Copies.Log.OlderShard(_seams.Log);
        }

        var lostRecords = _seams.Loss?.Why ?? (hasOlderShard ? "the log of a shard has lost its end" : null);
        var isLossKnown = lostRecords is not null && await Known.LoseAllAsync(lostRecords);

        if (lost is not null && await Known.LoseAllAsync(lost))
        {
            // Only once the loss is on the disk: otherwise the next process would not notice it.
            await Life.ForgetUnsyncedAsync();
        }

        await Votes.LoadAsync(() => Known.LoseAllAsync("a promise or a vote is damaged"), cancellationToken);
        Replica.Holds.Load(_cluster.Now);
        if (lostRecords is null)
        {
            await Floors.LoadAsync(cancellationToken);
        }
        else if (await Floors.DiscardAsync(isLossKnown))
        {
            _seams.Loss?.Noted();
        }

        if (Floors.Lost is { Count: > 0 } slots && !cancellationToken.IsCancellationRequested)
        {
            await Known.LoseAsync(slots, "their floors are lost");
        }

        await Floors.CountLoadedAsync();
    }
}
