using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>The messages, syncs and allocations of operations on the log. <c>WritingBehindTests</c> counts their records.</summary>
public sealed class LogCostTests
{
    // One batch to the leader, and to each of two followers an entry or a question, and its answer.
    private const int MessagesOfTurn = 5;

    [Theory]
    [InlineData("incr n", 3)]
    [InlineData("set k v", 3)]
    [InlineData("mset a 1 b 2 c 3", 3)]
    [InlineData("eval return(redis.call('incr',ARGV[1])) 1 a b", 3)]
    [InlineData("get k", 0)]
    [InlineData("hgetall h", 0)]
    public void An_operation_costs_five_messages_and_a_write_one_sync_at_each_voter(string request, int syncs) =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(1, request);
            Assert.Equal((MessagesOfTurn, syncs), await CostAsync(cluster, () => cluster.AskAsync(1, request)));
        });

    [Fact]
    public void A_pipeline_of_a_hundred_commands_costs_two_turns() =>
        LogWorld.Run(async cluster =>
        {
            var client = cluster.SessionAt(1);
            await client.CallAsync("incr n");
            var cost = await CostAsync(cluster, () =>
                Task.WhenAll(Enumerable.Range(0, 100).Select(key => client.CallAsync($"incr n{key}")))
            );
            Assert.Equal((2 * MessagesOfTurn, 6), cost);
        });

    [Fact]
    public void The_gets_of_a_batch_cost_one_turn_and_leave_large_values_and_collections_to_operations_of_their_own() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(1, $"mset stored 1 large {new string('x', GatheredGets.ValueBytesMax + 1)}");
            await cluster.AskAsync(1, "sadd set member");
            await cluster.PassAsync(LogWorld.Settling);
            await cluster.AskAsync(1, "set logged 22");
            var gets = cluster.Nodes[1].Engine.OpenGets()!;
            string[] keys = ["stored", "logged", "absent", "large", "set"];
            Array.ForEach(keys, key => gets.Add(key));
            Assert.Equal((MessagesOfTurn, 0), await CostAsync(cluster, gets.RunAsync));
            Assert.Equal(
                [1, 2, null, -1, -1],
                Enumerable.Range(0, keys.Length).Select(place => gets.TryValueOf(place, out var value) ? value?.Length : -1)
            );
        });

    // With the simulated network and disks of all three nodes. The limits are 10% above the highest measurement.
    [Theory]
    [Slow]
    [InlineData("get k", 18_500)]
    [InlineData("incr counter", 27_000)]
    [InlineData("hset hash absexp 1 sldexp 2 data 3", 27_500)]
    [InlineData("eval return(redis.call('incr',KEYS[1])) 1 counter", 27_000)]
    public void An_operation_with_a_turn_of_its_own_stays_within_its_budget_of_allocations(string request, int bytesMax) =>
        LogWorld.Run(async cluster =>
        {
            const int Requests = 1000;
            var each = long.MaxValue;
            for (var attempt = 0; attempt < 10 && each > bytesMax; attempt++)
            {
                var before = GC.GetAllocatedBytesForCurrentThread();
                for (var count = 0; count < Requests; count++)
                {
                    await cluster.AskAsync(1, request);
                }

                each = Math.Min(each, (GC.GetAllocatedBytesForCurrentThread() - before) / Requests);
            }

            Assert.InRange(each, 0, bytesMax);
        });

    private static async Task<(int Messages, int Syncs)> CostAsync(TestCluster cluster, Func<Task> work)
    {
        await Pump.SettleAsync();
        cluster.Fabric.Sent.Clear();
        cluster.Nodes.ForEach(static node => node.Store.Asked.Clear());
        await work();
        await Pump.SettleAsync();
        return (
            cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.RunBatch or PeerRequest.ToVoter or PeerRequest.ToOwner),
            cluster.Nodes.Sum(static node => node.Store.Asked.Count(static asked => asked.Durability == Durability.Fsync))
        );
    }
}
