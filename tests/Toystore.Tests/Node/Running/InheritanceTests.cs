using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Worlds.LogWorld;

namespace Toystore.Tests.Node.Running;

/// <summary>A cluster with ballots is killed, and comes back with a log (docs/protocols/levels.md).</summary>
public sealed class InheritanceTests
{
    private static readonly ClusterShape Sole = new(1, 1, 1, 1);
    private static readonly Key[] Four = ["a", "b", "c", "d"];

    [Fact]
    public void A_write_that_the_first_leader_lacks_is_read_at_once() => BallotDisks.Run(Three, static async (cluster, disks) =>
        {
            await disks.StoreAsync(0, ["n"], 1);
            await disks.StoreAsync(1, ["n"], 2);
            await disks.StoreAsync(2, ["n"], 2);

            // No repair brings it to the leader's copy.
            cluster.Refuse((request, _) => request is PeerRequest.Rounds && !cluster.Nodes[0].Engine.Snapshot.IsInheriting);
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
        foreach (var steps in Enumerable.Range(0, 3 * members))
        {
            BallotDisks.Run(Three with { Members = members }, async (cluster, disks) =>
                outcomes.Add(await InterruptAsync(cluster, disks, steps, started))
            );
        }

        Assert.Equal(["1", "2"], outcomes.Order());
    }

    // A later ballot has written one of its keys without meeting it, so it was never chosen.
    [Fact]
    public void A_proposal_that_is_not_the_latest_in_all_its_slots_is_dropped() => BallotDisks.Run(Three, static async (cluster, disks) =>
        {
            await StoreEverywhereAsync(cluster, disks, Four, 1);
            await disks.VoteAsync(0, Four, 2);
            foreach (var node in (int[])[1, 2])
            {
                await disks.StoreAsync(node, ["a"], 3);
                await disks.DropAsync(node, ["a"], 3);
            }

            await cluster.StartWithLogAsync(0, 1, 2);
            Assert.Equal(["3", "1", "1", "1"], await ReadAsync(cluster, 0));
        });

    [Fact]
    public void The_log_stays_closed_until_a_majority_of_each_slot_has_answered_and_says_who_is_missing() =>
        BallotDisks.Run(Five, static async (cluster, disks) =>
        {
            await StoreEverywhereAsync(cluster, disks, ["n"], 1);
            var starting = cluster.StartWithLogAsync(0, 1, 2);
            await cluster.PassAsync(20_000);
            Assert.False(starting.IsCompleted);
            var warning = Assert.Single(cluster.Nodes[0].Log.Records, static record => record.Id.Id == 3207);
            Assert.Contains("waits for n4, n5,", warning.Message, StringComparison.Ordinal);

            await cluster.StartAsync(3);
            await starting;
            Assert.Equal("2", await cluster.AskAsync(1, "incr n"));
        });

    [Fact]
    public void An_unreadable_block_of_a_sole_member_costs_only_its_own_keys() => BallotDisks.Run(Sole, static async (cluster, disks) =>
        {
            await disks.StoreAsync(0, ["damaged", "n"], 1);
            var starting = cluster.StartWithLogAsync(0);
            cluster.Nodes[0].Store.SpoilBlockOf("damaged");
            cluster.Nodes[0].Store.SpoilsVisits = true;
            await cluster.PassAsync(10_000);

            Assert.True(starting.IsCompletedSuccessfully);
            Assert.NotEqual(0, cluster.Nodes[0].Engine.Trees.Unreadable.Count);
            Assert.Equal("2", await cluster.AskAsync(0, "incr n"));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_record_that_is_listed_but_cannot_be_read_costs_only_its_own_key(int members) =>
        BallotDisks.Run(members == 1 ? Sole : Three, static async (cluster, disks) =>
        {
            await StoreEverywhereAsync(cluster, disks, ["damaged", "n"], 1);
            var starting = cluster.StartWithLogAsync([.. Enumerable.Range(0, cluster.Nodes.Count)]);
            cluster.Nodes.ForEach(static node => node.Store.MakeUnreadable("damaged"));
            await cluster.PassAsync(10_000);

            Assert.True(starting.IsCompletedSuccessfully);
            Assert.Equal("2", await cluster.AskAsync(0, "incr n"));
            cluster.Nodes.ForEach(static node => node.Store.MakeReadable("damaged"));
            Assert.Equal("2", await cluster.AskAsync(0, "incr damaged"));
        });

    [Fact]
    public void An_owner_that_cannot_read_a_record_does_not_answer_for_its_slot() => BallotDisks.Run(Three, static async (cluster, disks) =>
        {
            await disks.StoreAsync(1, ["n"], 1);
            await disks.StoreAsync(2, ["n"], 1);
            var starting = cluster.StartWithLogAsync(0, 1);
            cluster.Nodes[1].Store.MakeUnreadable("n");
            await cluster.PassAsync(10_000);
            Assert.False(starting.IsCompleted);

            var disk = await cluster.Nodes[2].Store.CopyAsync();
            disk.Trees.Suspect(Slot.Of("n")); // a real process scans all slots when it starts
            await cluster.StartWithAsync(2, disk);
            await starting;
            Assert.Equal("2", await cluster.AskAsync(0, "incr n"));
        });

    // The members vote, then store, and then drop their votes, one after the other. Returns the value that all keys have with the log.
    private static async Task<string> InterruptAsync(TestCluster cluster, BallotDisks disks, int steps, int started)
    {
        var members = cluster.Nodes.Count;
        await StoreEverywhereAsync(cluster, disks, Four, 1);
        Func<int, Key[], int, Task>[] phases = [disks.VoteAsync, disks.StoreAsync, disks.DropAsync];
        for (var step = 0; step < steps; step++)
        {
            await phases[step / members](step % members, Four, 2);
        }

        var nodes = Enumerable.Range(0, members).TakeLast(started).ToArray();
        await cluster.StartWithLogAsync(nodes);
        var values = await ReadAsync(cluster, nodes[0]);
        Assert.Single(values.Distinct());
        Assert.True(steps < members || values[0] == "2");

        // The votes of a member that comes late are never read.
        if (started < members)
        {
            await cluster.StartAsync(0);
        }

        await cluster.PassAsync(Settling);
        Assert.Equal(values, await ReadAsync(cluster, nodes[0]));
        return values[0];
    }

    private static Task StoreEverywhereAsync(TestCluster cluster, BallotDisks disks, Key[] keys, int value) =>
        Task.WhenAll(Enumerable.Range(0, cluster.Nodes.Count).Select(node => disks.StoreAsync(node, keys, value)));

    private static Task<string[]> ReadAsync(TestCluster cluster, int node) =>
        Task.WhenAll(Four.Select(key => cluster.AskAsync(node, $"incrby {key} 0")));
}
