using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;

namespace Toystore.Node;

/// <summary>
/// The parts that hold a node's data, wired together: its copies, its hints, the source of its dots (the identities of writes), and the
/// records by which it detects that its disk has lost data.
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
        Positions = new Positions(seams.Store, _shardCounters, _cluster, seams.Time, seams.Log);
        Outside = new OutsideVersions(seams.Store, Floors, Mint, _cluster);
        Known = new KnownSlots(seams.Store, setup.Ring, basis.Self, seams.Time, seams.Log) { Marks = Marks, Positions = Positions };
        Life = new DiskLife(seams.Store, Mint, DiskLife.NumberOf(seams.Disk, basis.Random.Next()), seams.Boot, seams.Time, seams.Log);
        Met = new MetMembers(seams.Store, seams.Time);
        Trees = new TreeBuilder(seams.Store, Untidy, seams.Time, seams.Log) { Outside = Outside };
        var rules = new CopyRules(Mint, siblings, seams.Log) { Marks = Marks, Cluster = basis.Cluster };
        Replica = new Replica(seams.Store, Mint, rules, Floors, Untidy, basis.Counters, seams.Log)
        {
            Known = Known,
            Life = Life,
            Outside = Outside,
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
        Replica.HintStore = Hints;

        // A stand-in that used to own a slot may still have a copy of the key, and its writes must build on that copy.
        Hints.Former = async key =>
            basis.Cluster.Now.Whole.PositionOfSelf(Slot.Of(key)) < 0
            && (!seams.Store.Trees.IsReady(Slot.Of(key)) || seams.Store.Trees.KeysOf(Slot.Of(key)) > 0)
                ? (await Replica.ReadRecordAsync(key, CancellationToken.None)).Container
                : Container.Empty;
    }

    public DotMint Mint { get; }

    /// <summary>The clock reading up to which this node refuses new writes, so that floors can rise.</summary>
    public Marks Marks { get; }

    /// <summary>The slots that have tombstones or expiring values to sweep.</summary>
    public UntidySlots Untidy { get; }

    /// <summary>The floor of each slot: the clock reading up to which every owner has all of its writes.</summary>
    public SlotFloors Floors { get; }

    /// <summary>The slots that this node knows, meaning that it has lost none of their data.</summary>
    public KnownSlots Known { get; }

    /// <summary>The members with which this node has yet to compare its disk after a restart.</summary>
    public DiskCheck Check { get; }

    /// <summary>The disk's record of the processes that used it, which reveals lost writes and rollbacks.</summary>
    public DiskLife Life { get; }

    /// <summary>This node's memory of the other members' disks.</summary>
    public MetMembers Met { get; }

    /// <summary>The copies' positions in the cluster's log.</summary>
    public Positions Positions { get; }

    /// <summary>The versions that the cluster's log may lack.</summary>
    public OutsideVersions Outside { get; }

    public TreeBuilder Trees { get; }

    public Replica Replica { get; }

    public HintLimits HintLimits { get; }

    public HintStore Hints { get; }

    public HintPace HintPace { get; }

    /// <summary>
    /// Loads the node's metadata from the disk, and records any loss of data that it reveals. The floors come last, because reads of keys
    /// wait for them.
    /// </summary>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        try
        {
            await LoadRecordsAsync(cancellationToken);
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            Floors.AbandonLoading(); // the node stops, and what it has not read yet is not lost
        }
    }

    private async Task LoadRecordsAsync(CancellationToken cancellationToken)
    {
        var diskLossReason = await Life.LoadAsync(cancellationToken);
        await Known.LoadAsync(cancellationToken);
        await Met.LoadAsync(cancellationToken);
        if (Known.IsNew)
        {
            Check.EndAll();
        }

        if (Known.IsNew && Met.HadMetAnyone)
        {
            // A founder accepts writes once it has met another member, which is before it records the founding. If it was killed in
            // between, its disk looks new but may have keys.
            await Life.LookForKeysAsync();
        }

        var hasOlderShard = await _shardCounters.FindOlderShardAsync(cancellationToken);
        if (hasOlderShard)
        {
            Copies.Log.OlderShard(_seams.Log);
        }

        var recordLossReason = _seams.Loss?.Why ?? (hasOlderShard ? "the log of a shard has lost its end" : null);
        var isLossRecorded = recordLossReason is not null && await Known.LoseAllAsync(recordLossReason);

        if (diskLossReason is not null && await Known.LoseAllAsync(diskLossReason))
        {
            // Forget the unsynced writes only after the loss is recorded on the disk, or the next process would not notice the loss.
            await Life.ForgetUnsyncedAsync();
        }

        if (!Known.HasLostAll)
        {
            await Positions.LoadAsync(Known.KnownOf(SlotSet.OwnedBy(_cluster.Now.Whole.Ring, _cluster.Now.Self)), cancellationToken);
        }

        if (recordLossReason is null)
        {
            await Floors.LoadAsync(cancellationToken);
        }
        else if (await Floors.DiscardAsync(isLossRecorded))
        {
            _seams.Loss?.Noted();
        }

        if (Floors.Lost is { Count: > 0 } slots)
        {
            await Known.LoseAsync(slots, "their floors are lost");
        }

        await Floors.CountLoadedAsync();
    }
}
