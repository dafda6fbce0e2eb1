using Toystore.Core;
using Toystore.Core.Clocks;
using Toystore.Core.Logs;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Logs;

/// <summary>Decides which voter should lead the log, and whether enough of them are up. Safety depends on neither.</summary>
internal sealed class LeaderRank(CurrentCluster cluster, IStore store, KnownSlots known, Reach reach, ClusterClock clock)
{
    private ClusterSnapshot? _ranked;
    private NodeId[] _voters = [];

    /// <summary>True once this node has begun to stop.</summary>
    public bool IsStopping
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The number of voters that would make a better leader than this node. Only for the log's loop.</summary>
    public int Own => Array.IndexOf(Voters, cluster.Now.Self) + (IsFit ? 0 : Voters.Length);

    // A node without its copies can lead, but has to ask other owners for every key.
    private bool IsFit => CanLead && known.KnowsFrom(default);

    private bool CanLead => !IsStopping && store.Writable is StoreWrite.Done or StoreWrite.Full && clock.State != ClockState.Checking;

    // Those of the home region first, and witnesses last.
    private NodeId[] Voters
    {
        get
        {
            var now = cluster.Now;
            if (now != _ranked)
            {
                _ranked = now;
                _voters = [.. now.Electorate!.Voters.Members.OrderBy(voter => Leadership.RankAsHub(now, voter))];
            }

            return _voters;
        }
    }

    /// <summary>Returns the voters to which this node should hand the log over, best first. Only for the log's loop.</summary>
    public IEnumerable<NodeId> Successors()
    {
        var now = cluster.Now;
        var ownRegion = Leadership.RankOfRegion(now, now.Self);
        return Voters.Where(voter =>
            voter != now.Self && reach.IsConnected(voter) && (!CanLead || Leadership.RankOfRegion(now, voter) < ownRegion)
        );
    }

    /// <summary>True if a node refuses connections.</summary>
    public bool IsRefusing(NodeId node) => reach.IsRefusing(node);

    /// <summary>
    /// True if there is evidence that too few voters are within reach to commit anything. A timeout is no such evidence.
    /// <paramref name="isUnable"/>: true for a voter that has said that it cannot help.
    /// </summary>
    public bool LacksQuorum(Func<NodeId, bool>? isUnable = null)
    {
        var now = cluster.Now;
        var electorate = now.Electorate!;
        var lacksQuorum = CountAble(electorate.Voters, now, isUnable) < electorate.CommitQuorum;
        foreach (var group in electorate.Former)
        {
            lacksQuorum |= CountAble(group, now, isUnable) < group.Needed;
        }

        return lacksQuorum;
    }

    private int CountAble(VoterGroup group, ClusterSnapshot now, Func<NodeId, bool>? isUnable)
    {
        var able = 0;
        foreach (var voter in group.Members)
        {
            able += reach.IsOutOfReach(now, voter) || isUnable?.Invoke(voter) == true ? 0 : 1;
        }

        return able;
    }
}
