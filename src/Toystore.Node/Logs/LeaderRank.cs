using Toystore.Core;
using Toystore.Core.Clocks;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Logs;

/// <summary>Decides which voter should lead a log, and whether enough of them are up. Safety depends on neither.</summary>
/// <param name="set">The log as it was first seen; null for the main log.</param>
/// <param name="cluster">The topology.</param>
/// <param name="store">This node's store.</param>
/// <param name="known">The slots of which it has all data.</param>
/// <param name="reach">The state of the other nodes.</param>
/// <param name="clock">The clock.</param>
internal sealed class LeaderRank(SetLog? set, CurrentCluster cluster, IStore store, KnownSlots known, Reach reach, ClusterClock clock)
{
    private ClusterSnapshot? _ranked;
    private NodeId[] _voters = [];

    /// <summary>The log.</summary>
    public LogId Log { get; } = set?.Id ?? LogId.Main;

    /// <summary>Its voters, also after it has ended.</summary>
    public Electorate Electorate => cluster.Now.ElectorateOf(Log) ?? set!.Electorate;

    /// <summary>True once this node has begun to stop.</summary>
    public bool IsStopping
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>False while this node stops, checks its clock, or has a disk that hangs or is read-only.</summary>
    public bool CanLead => !IsStopping && store.Writable is StoreWrite.Done or StoreWrite.Full && clock.State != ClockState.Checking;

    /// <summary>The number of voters that would make a better leader than this node. Only for the log's loop.</summary>
    public int Own => Array.IndexOf(Voters, cluster.Now.Self) + (IsFit ? 0 : Voters.Length);

    // A node without its copies can lead, but has to ask other owners for every key.
    private bool IsFit => CanLead && known.KnowsFrom(default);

    // Those of the home region first, and witnesses last.
    private NodeId[] Voters
    {
        get
        {
            var now = cluster.Now;
            if (now != _ranked)
            {
                _ranked = now;
                _voters = [.. Electorate.Voters.Members.OrderBy(voter => RankOf(now, voter))];
            }

            return _voters;
        }
    }

    /// <summary>Returns the voters to which this node should hand the log over, best first. Only for the log's loop.</summary>
    public IEnumerable<NodeId> Successors()
    {
        var now = cluster.Now;
        var ownRegion = RankOfRegion(now, now.Self);
        return Voters.Where(voter => voter != now.Self && reach.IsConnected(voter) && (!CanLead || IsBetter(voter)));

        bool IsBetter(NodeId voter) =>
            RankOfRegion(now, voter) < ownRegion || (RankOfRegion(now, voter) == ownRegion && voter == set?.Leader);
    }

    /// <summary>True unless there is evidence that a node cannot be reached.</summary>
    public bool MayBeUp(NodeId node) => !reach.IsOutOfReach(cluster.Now, node);

    /// <summary>True for a voter in another region that may be within reach.</summary>
    public bool IsFar(NodeId voter) => !cluster.Now.IsNear(voter) && !reach.IsOutOfReach(cluster.Now, voter);

    /// <summary>True if a node refuses connections.</summary>
    public bool IsRefusing(NodeId node) => reach.IsRefusing(node);

    /// <summary>
    /// True if there is evidence that too few voters are within reach to commit anything. A timeout is no such evidence.
    /// <paramref name="readinessOf"/>: what each voter has said of itself.
    /// </summary>
    public bool LacksQuorum(Func<NodeId, Readiness>? readinessOf = null)
    {
        var now = cluster.Now;
        var electorate = Electorate;
        var lacksQuorum = CountAble(electorate.Voters, now, readinessOf) < electorate.CommitQuorum;
        foreach (var group in electorate.Former)
        {
            lacksQuorum |= CountAble(group, now, readinessOf) < group.Needed;
        }

        return lacksQuorum;
    }

    // A voter that is leaving comes last, since its removal would cost another election.
    private (bool IsLeaving, int Region, bool IsDeputy, ulong Id) RankOf(ClusterSnapshot now, NodeId voter) =>
        (now.Ring.Member(voter) is null or { Phase: MemberPhase.Leaving }, RankOfRegion(now, voter), voter != set?.Leader, voter.Value);

    // The voting regions in their order, then the others, and witnesses last.
    private static int RankOfRegion(ClusterSnapshot now, NodeId node)
    {
        var layout = now.Topology.Regions;
        if (layout.IsEmpty)
        {
            return 0;
        }

        var region = now.Topology.RegionOf(node);
        return layout.Find(region) is { IsWitness: false }
            ? layout.Voting.TakeWhile(each => each != region).Count()
            : RegionLayout.RegionsMax;
    }

    private int CountAble(VoterGroup group, ClusterSnapshot now, Func<NodeId, Readiness>? readinessOf)
    {
        var ready = 0;
        var lost = 0;
        foreach (var voter in group.Members)
        {
            var readiness = reach.IsOutOfReach(now, voter) ? Readiness.Unable : readinessOf?.Invoke(voter) ?? Readiness.Ready;
            ready += readiness == Readiness.Ready ? 1 : 0;
            lost += readiness == Readiness.LacksLog ? 1 : 0;
        }

        return ready + lost == group.Members.Length ? ready + lost : ready;
    }
}

/// <summary>The help that a voter can give in electing a leader.</summary>
internal enum Readiness : byte
{
    /// <summary>The voter has its log or is about to, and can add to it.</summary>
    Ready,

    /// <summary>The voter has lost its log, so it helps only if all other voters do.</summary>
    LacksLog,

    /// <summary>The voter cannot add to its log, or reaches too few voters itself.</summary>
    Unable,
}
