using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>A cluster with ballots is killed, and comes back with a log (docs/protocols/levels.md).</summary>
public sealed class InheritanceTests
{
    private static readonly ClusterShape Three = new() { HasLog = false };

    [Fact]
    public void A_write_that_the_first_leader_lacks_is_read_at_once() => TestCluster.Run(Three, static async cluster =>
        {
            await cluster.PassAsync(3000);
            Assert.Equal("1", await cluster.AskAsync(1, "incr n"));
            cluster.Crash(0);
            await cluster.PassAsync(3000);
            Assert.Equal("2", await cluster.AskAsync(1, "incr n"));
            await cluster.PassAsync(3000); // until its votes are deleted
            cluster.Crash(1);
            cluster.Crash(2);

            // Neither hints nor repairs bring it to the leader's copy.
            cluster.Refuse(
                (request, _) =>
                    request is PeerRequest.Store or PeerRequest.Many or PeerRequest.StoreTogether
                    || (request is PeerRequest.Rounds && !cluster.Nodes[0].Engine.Snapshot.IsInheriting)
            );
            await cluster.StartWithLogAsync(0, 1, 2);
            await cluster.PassAsync(1500);
            Assert.Equal(0, cluster.Leader());
            Assert.Equal("3", await cluster.AskAsync(0, "incr n"));
        });

    [Theory]
    [InlineData(3, 3)]
    [InlineData(3, 2)]
    [InlineData(5, 5)]
    [InlineData(5, 4)]
    public void A_transaction_is_whole_or_absent_wherever_it_was_interrupted(int members, int started)
    {
        var outcomes = new HashSet<string>();
        for (var messages = 0; messages < 16; messages++)
        {
            var delivered = messages;
            TestCluster.Run(Three with { Members = members }, async cluster =>
                outcomes.Add(await InterruptAsync(cluster, delivered, started))
            );
        }

        Assert.Equal(["1", "2"], outcomes.Order());
    }

    [Fact]
    public void The_log_stays_closed_until_a_majority_of_each_slot_has_answered() =>
        TestCluster.Run(Three with { Members = 5 }, static async cluster =>
        {
            await cluster.PassAsync(3000);
            Assert.Equal("1", await cluster.AskAsync(1, "incr n"));
            CrashAll(cluster);
            var starting = cluster.StartWithLogAsync(0, 1, 2);
            await cluster.PassAsync(20_000);
            Assert.False(starting.IsCompleted);

            await cluster.StartAsync(3);
            await starting;
            Assert.Equal("2", await cluster.AskAsync(1, "incr n"));
        });

    [Fact]
    public void An_unreadable_block_of_a_sole_member_costs_only_its_own_keys() =>
        TestCluster.Run(new ClusterShape(1, 1, 1, 1) { HasLog = false }, static async cluster =>
        {
            await cluster.AskAsync(0, "set damaged 1");
            await cluster.AskAsync(0, "set n 1");
            cluster.Crash(0);
            var starting = cluster.StartWithLogAsync(0);
            cluster.Nodes[0].Store.SpoilBlockOf("damaged");
            cluster.Nodes[0].Store.SpoilsVisits = true;
            await cluster.PassAsync(10_000);

            Assert.True(starting.IsCompletedSuccessfully);
            Assert.NotEqual(0, cluster.Nodes[0].Engine.Trees.Unreadable.Count);
            Assert.Equal("2", await cluster.AskAsync(0, "incr n"));
        });

    [Fact]
    [Slow]
    public void A_slot_with_more_recent_records_than_an_owner_lists_is_taken_over() =>
        TestCluster.Run(new ClusterShape(1, 1, 1, 1) { HasLog = false }, static async cluster =>
        {
            for (var part = 0; part < 21; part++)
            {
                var members = Enumerable.Range(part * 10_000, 10_000).Select(static member => $"{{t}}{member} 1");
                Assert.Equal("OK", await cluster.CallAsync(0, $"mset {string.Join(' ', members)}"));
            }

            cluster.Crash(0);
            var starting = cluster.StartWithLogAsync(0);
            await cluster.PassAsync(10_000);

            Assert.True(starting.IsCompletedSuccessfully);
            Assert.Equal("2", await cluster.AskAsync(0, "incr {t}209999"));
        });

    // Runs a transaction of several slots, of which only some messages arrive. Returns the value that all its keys have with the log.
    private static async Task<string> InterruptAsync(TestCluster cluster, int delivered, int started)
    {
        string[] keys = ["a", "b", "c", "d"];
        string[] increments = [.. keys.Select(static key => $"incr {key}")];
        await cluster.PassAsync(3000);
        await cluster.ExecAsync(0, increments);
        await cluster.PassAsync(200);
        foreach (var link in cluster.Fabric.Links)
        {
            link.Rule = request => request is PeerRequest.Votes && delivered-- <= 0 ? Passage.LoseRequest : Passage.Deliver;
        }

        var running = cluster.ExecAsync(0, increments);
        await cluster.PassAsync(20);
        var wasAnswered = running.IsCompleted;
        CrashAll(cluster);
        cluster.Heal();

        var nodes = Enumerable.Range(0, cluster.Nodes.Count).TakeLast(started).ToArray();
        await cluster.StartWithLogAsync(nodes);
        var values = await ReadAsync();
        Assert.Single(values.Distinct());
        Assert.True(!wasAnswered || values[0] == "2");

        // The votes of a member that comes late are never read.
        if (started < cluster.Nodes.Count)
        {
            await cluster.StartAsync(0);
        }

        await cluster.PassAsync(LogWorld.Settling);
        Assert.Equal(values, await ReadAsync());
        return values[0];

        Task<string[]> ReadAsync() => Task.WhenAll(keys.Select(key => cluster.AskAsync(nodes[0], $"incrby {key} 0")));
    }

    private static void CrashAll(TestCluster cluster) => Enumerable.Range(0, cluster.Nodes.Count).ToList().ForEach(cluster.Crash);
}
