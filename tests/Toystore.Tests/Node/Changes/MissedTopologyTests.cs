using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Changes;

/// <summary>Nodes that have not learned of a topology which others already use.</summary>
public sealed class MissedTopologyTests
{
    [Fact]
    public void A_node_that_has_not_learned_of_the_raise_stores_no_write_of_its_peers() =>
        Dynamo.Run(new ClusterShape { Level = ClusterLevel.Newest - 1 }, async cluster =>
        {
            var raise = new TaskCompletionSource();
            await cluster.StopAsync(2);
            cluster.Nodes[2].Raised = raise.Task;
            var starting = cluster.StartAsync(2);
            var raised = cluster.Nodes[0].Engine.Snapshot.Topology.RaisedTo(ClusterLevel.Newest);
            cluster.Nodes[..2].ForEach(node => node.Engine.Follow(raised));
            await cluster.PassAsync(3000);

            await cluster.PutAsync(0, "k", "v");
            await cluster.PassAsync(3000);
            Assert.True((await cluster.CopyAsync(2, "k")).IsEmpty);

            cluster.Nodes[2].Engine.Follow(raised);
            raise.SetResult();
            await starting;
            await cluster.PassAsync(20_000);
            Assert.False((await cluster.CopyAsync(2, "k")).IsEmpty);
        });

    // Such owners still take writes under their older topology, which the copy would lack (docs/protocols/moves.md, rule 12).
    [Fact]
    public void A_gained_slot_does_not_count_as_copied_from_owners_that_missed_its_latest_move() =>
        Dynamo.Run(new ClusterShape(Members: 4), async cluster =>
        {
            await cluster.PassAsync(3000);
            var leaving = cluster.Nodes[3].Id;
            var first = cluster.Leaving(3);
            var cancelled = Step(first.After(new TopologyChange.Stay(leaving)));
            var second = Step(cancelled.After(new TopologyChange.Leave(leaving)));
            var gainer = cluster.Nodes[0].Engine;
            cluster.Nodes.ForEach(node => node.Engine.Follow(first));
            gainer.Follow(second);
            await cluster.PassAsync(10_000);
            Assert.Equal(0, gainer.Known.Standing.Gained.Count);

            cluster.Nodes.ForEach(node => node.Engine.Follow(second));
            await cluster.PassAsync(10_000);
            Assert.NotEqual(0, gainer.Known.Standing.Gained.Count);

            static Topology Step(Topology topology) => topology.Step(topology.Nothing()) ?? topology;
        });
}
