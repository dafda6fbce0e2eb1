using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Clients;

/// <summary>A cluster without regions has local keys too. They are Dynamo alone.</summary>
public sealed class LocalPrefixTests
{
    private static readonly ClusterShape WithCarts = LogWorld.Three with { Set = static options => options.LocalPrefixes.Add("carts/") };

    [Fact]
    public void Local_keys_do_not_wait_for_a_leader_that_hangs() => LogWorld.Run(WithCarts, static async cluster =>
        {
            cluster.Isolate(0, Passage.LoseRequest);
            cluster.Fabric.Sent.Clear();
            var (read, milliseconds) = await cluster.TimeAsync(async () =>
            {
                await cluster.PutAsync(1, "carts/1", "apple");
                return await cluster.ReadAsync(2, "carts/1");
            });
            Assert.Equal("apple", read);
            Assert.InRange(milliseconds, 0, 100);
            Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.RunBatch);
        });

    [Fact]
    public void An_atomic_operation_on_a_local_key_is_refused() =>
        LogWorld.Run(WithCarts, static async cluster => Assert.Equal("ERR", await cluster.AskAsync(1, "incr carts/1")));

    [Fact]
    public void The_log_gets_the_writes_of_a_prefix_that_becomes_global_even_if_its_leader_has_missed_them() =>
        LogWorld.Run(WithCarts, static async cluster =>
        {
            cluster.Refuse(static (request, to) => to == 0 && request is not (PeerRequest.ToVoter or PeerRequest.RunBatch));
            await cluster.PutAsync(1, "carts/1", "41");
            cluster.Link(0, 1).Rule = cluster.Link(0, 2).Rule = static request =>
                request is PeerRequest.ToVoter or PeerRequest.ToOwner ? Passage.Deliver : Passage.Overload;
            var topology = cluster.Nodes[0].Engine.Snapshot.Topology;
            var global = topology.Change([new TopologyChange.SetLocal("carts/", false)], ChangeConsent.None);
            cluster.Nodes.ForEach(node => node.Engine.Follow(Assert.IsType<ChangeOutcome.Made>(global).Next));
            await cluster.PassAsync(60_000);
            Assert.Equal("42", await cluster.AskAsync(1, "incr carts/1"));
        });

    [Fact]
    public void A_topology_with_local_prefixes_and_no_regions_is_read_back() => LogWorld.Run(WithCarts, static cluster =>
        {
            Assert.True(TopologyCodec.TryDecode(TopologyCodec.Encode(cluster.Nodes[0].Engine.Snapshot.Topology), out var read));
            Assert.Equal(["carts/"], read!.Regions.LocalPrefixes);
            Assert.True(read.Regions.IsEmpty);
            return Task.CompletedTask;
        });
}
