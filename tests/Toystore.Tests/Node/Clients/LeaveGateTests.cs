using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Clients;
using Toystore.Node.Cluster;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Node.Clients;

public sealed class LeaveGateTests
{
    private static readonly Topology Staying = Clusters.Topology(Clusters.Of(4));
    private static readonly NodeId Self = Staying.Members[3].Id;
    private static readonly Topology Emptied = WithoutSlots();

    private readonly LeaveGate _gate;
    private Topology _now = Emptied;

    public LeaveGateTests() => _gate = new LeaveGate(() => new ClusterSnapshot(Self, _now, new Ring(_now)));

    [Fact]
    public void A_node_may_go_once_its_operations_have_ended_and_no_others_begin_meanwhile()
    {
        Assert.False(_gate.CloseIf(isEmptied: false));
        Assert.Null(_gate.BeginOperation());
        Assert.False(_gate.CloseIf(isEmptied: true));
        Assert.Contains("is leaving the cluster; nothing was done", _gate.BeginOperation()?.Text, StringComparison.Ordinal);
        _gate.EndOperation();
        Assert.True(_gate.CloseIf(isEmptied: true));
    }

    [Fact]
    public void A_node_whose_leave_is_cancelled_refuses_nothing()
    {
        Assert.True(_gate.CloseIf(isEmptied: true));
        _now = Staying;
        Assert.Null(_gate.BeginOperation());
    }

    private static Topology WithoutSlots()
    {
        var topology = Staying.After(new TopologyChange.Leave(Self));
        while (!new Ring(topology).SlotsOf(Self).IsEmpty)
        {
            topology = topology.Step(topology.AllDone() with { Emptied = new HashSet<NodeId>() })!;
        }

        return topology;
    }
}
