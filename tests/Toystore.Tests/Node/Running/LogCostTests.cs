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
    private const int Unread = -1; // in the place of a value's length

    [Theory]
    [InlineData("incr n")]
    [InlineData("set k v")]
    [InlineData("mset a 1 b 2 c 3")]
    [InlineData("eval return(redis.call('incr',ARGV[1])) 1 a b")]
    public void A_write_costs_five_messages_and_one_sync_at_each_voter(string request) =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(1, request);
            Assert.Equal((MessagesOfTurn, 3), await CostAsync(cluster, () => cluster.AskAsync(1, request)));
        });

    [Theory]
    [InlineData(3, 1, 1)] // the sender and the leader are a majority
    [InlineData(3, 0, 4)]
    [InlineData(4, 3, 5)] // the sender does not vote
    [InlineData(5, 1, 9)]
    public void A_read_costs_no_sync_and_a_round_of_messages_only_if_its_sender_cannot_confirm_it(int members, int through, int messages) =>
        LogWorld.Run(LogWorld.Three with { Members = members }, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners.Contains(0));
            await cluster.AskAsync(through, $"hgetall {key}");
            Assert.Equal((messages, 0), await CostAsync(cluster, () => cluster.AskAsync(through, $"hgetall {key}")));
        });

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 0)]
    [InlineData(3, 1)]
    [InlineData(5, 1)]
    public void A_plain_read_waits_for_the_disks_only_if_its_own_key_has_a_write_under_way(int members, int through) =>
        LogWorld.Run(LogWorld.Three with { Members = members }, async cluster =>
        {
            await cluster.AskAsync(through, "mset new:quiet old new:busy old");
            cluster.Nodes.ForEach(static node => node.Store.HoldWrites());
            var writing = cluster.AskAsync(through, "set new:busy new");
            await cluster.PassAsync(10);
            Assert.Equal(("old", 0), await cluster.TimeAsync(() => cluster.ReadAsync(through, "new:quiet")));

            var reading = cluster.ReadAsync(through, "new:busy");
            var gets = cluster.Nodes[through].Engine.OpenGets()!;
            gets.Add("new:busy");
            var getting = gets.RunAsync();
            await cluster.PassAsync(100);
            Assert.All<Task>([writing, reading, getting], static task => Assert.False(task.IsCompleted));
            cluster.Nodes.ForEach(static node => node.Store.ReleaseWrites());
            Assert.Equal("new", await reading);
        });

    [Fact]
    public void An_owner_takes_a_large_value_from_its_own_copy_if_that_has_the_version_of_the_leader() =>
        LogWorld.Run(async cluster =>
        {
            var first = new string('1', 100_000);
            var second = new string('2', 100_000);
            await cluster.PutAsync(0, "new:k", first);
            await cluster.PassAsync(LogWorld.Settling);
            Assert.Equal((1, 0), await CostAsync(cluster, async () => Assert.Equal(first, await cluster.ReadAsync(1, "new:k"))));

            cluster.Refuse(static (request, to) => to == 1 && request is not (PeerRequest.ToVoter or PeerRequest.RunBatch));
            await cluster.PutAsync(0, "new:k", second);
            await cluster.PassAsync(1500);
            Assert.Equal((2, 0), await CostAsync(cluster, async () => Assert.Equal(second, await cluster.ReadAsync(1, "new:k"))));
        });

    [Fact]
    public void An_owner_whose_reads_hang_waits_for_its_own_copy_only_once() =>
        LogWorld.Run(async cluster =>
        {
            var value = new string('x', 100_000);
            await cluster.PutAsync(0, "new:k", value);
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Nodes[1].Store.HoldReads();

            Assert.Equal(value, await cluster.ReadAsync(1, "new:k"));
            Assert.Equal((value, 0), await cluster.TimeAsync(() => cluster.ReadAsync(1, "new:k")));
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
    public void The_gets_of_a_batch_cost_one_call_and_leave_the_largest_values_and_collections_to_operations_of_their_own() =>
        LogWorld.Run(async cluster =>
        {
            var large = new string('x', GatheredGets.ValueBytesMax + 1);
            await cluster.AskAsync(1, $"mset stored 1 large {large} largest {new string('x', GatheredGets.NamedBytesMax + 1)}");
            await cluster.AskAsync(1, "sadd set member");
            await cluster.PassAsync(LogWorld.Settling);
            await cluster.AskAsync(1, "set logged 22");
            var gets = Gather(cluster, "stored", "logged", "absent", "large", "largest", "set");
            Assert.Equal((1, 0), await CostAsync(cluster, gets.RunAsync));
            Assert.Equal([1, 2, null, large.Length, Unread, Unread], LengthsIn(gets));
        });

    [Fact]
    public void Gathered_gets_leave_a_large_value_unread_if_the_copy_of_their_node_has_another_version() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(0, $"set large {new string('1', 100_000)}");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Refuse(static (request, to) => to == 1 && request is not (PeerRequest.ToVoter or PeerRequest.RunBatch));
            await cluster.AskAsync(0, $"set large {new string('2', 100_000)}");
            await cluster.PassAsync(1500);

            var gets = Gather(cluster, "large");
            await gets.RunAsync();
            Assert.Equal([Unread], LengthsIn(gets));
        });

    [Fact]
    public void Gathered_gets_read_no_further_large_value_once_they_have_a_mebibyte() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(0, $"set large {new string('x', 200_000)}");
            await cluster.PassAsync(LogWorld.Settling);

            var gets = Gather(cluster, [.. Enumerable.Repeat("large", 8)]);
            await gets.RunAsync();
            Assert.Equal([.. Enumerable.Repeat<int?>(200_000, 6), Unread, Unread], LengthsIn(gets));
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

    private static GatheredGets Gather(TestCluster cluster, params string[] keys)
    {
        var gets = cluster.Nodes[1].Engine.OpenGets()!;
        Array.ForEach(keys, key => gets.Add(key));
        return gets;
    }

    private static IEnumerable<int?> LengthsIn(GatheredGets gets) =>
        Enumerable.Range(0, gets.Count).Select(place => gets.TryValueOf(place, out var value) ? value?.Length : Unread);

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
