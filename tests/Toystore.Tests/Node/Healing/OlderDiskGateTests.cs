using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Healing;

/// <summary>Owners that restart while they reach no member that could tell them of a rollback.</summary>
public sealed class OlderDiskGateTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_rolled_back_owner_that_starts_alone_gives_out_no_number_twice(int asked) =>
        ThreeOwners.Run(
            async (cluster, owners) =>
            {
                await RollBackAloneAsync(cluster, owners, () => cluster.StopAsync(owners[2]));
                await cluster.StartAsync(owners[2]);
                Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(owners[asked], "incr {t}"));
                await cluster.StartAsync(owners[1]);
                await cluster.PassAsync(20_000);
                Assert.Equal("3", await cluster.AskAsync(owners[asked], "incr {t}"));
            }
        );

    // No node starts, so the request is the first contact between the two.
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_rolled_back_owner_gives_out_no_number_twice_when_a_partition_ends(int asked) =>
        ThreeOwners.Run(
            async (cluster, owners) =>
            {
                await RollBackInPartitionAsync(cluster, owners);
                Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(owners[asked], "incr {t}"));
            }
        );

    [Theory]
    [InlineData(0, Passage.Deliver)]
    [InlineData(2, Passage.Deliver)]
    [InlineData(0, Passage.LoseReply)]
    [InlineData(2, Passage.Refuse)]
    public void A_strict_read_does_not_count_a_rolled_back_owner_when_a_partition_ends(int asked, Passage greetings) =>
        ThreeOwners.Run(
            async (cluster, owners) =>
            {
                await RollBackInPartitionAsync(cluster, owners);
                cluster.Link(owners[0], owners[2]).Rule = request => request is PeerRequest.Rounds ? greetings : Passage.Deliver;
                Assert.IsType<ReadOutcome.Unavailable>(await cluster[owners[asked]].GetAsync("{t}", new ReadOptions { Sloppy = false }));
            }
        );

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void An_intact_owner_that_starts_alone_counts_for_the_first_read_after_a_partition(int asked) =>
        ThreeOwners.Run(
            async (cluster, owners) =>
            {
                await cluster.PutAsync(owners[0], "{t}", "v", w: 3);
                await cluster.PassAsync(3000);
                cluster.Crash(owners[0]);
                cluster.Crash(owners[1]);
                cluster.Isolate(owners[0]);
                await cluster.StartAsync(owners[0]);
                Assert.Equal("v", await cluster.ReadAsync(owners[0], "{t}", r: 1));
                cluster.Heal();
                var read = await cluster[owners[asked]].GetAsync("{t}", new ReadOptions { Sloppy = false });
                Assert.Equal("v", TestCluster.Text(read));
            }
        );

    [Theory]
    [InlineData(Passage.Refuse)]
    [InlineData(Passage.LoseRequest)]
    public void A_restarted_owner_answers_a_member_that_it_cannot_call_once_another_has_checked_its_disk(Passage passage) =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "key", "v", w: 3);
            await cluster.PassAsync(3000);
            cluster.Crash(0);
            cluster.Link(0, 2).Rule = _ => passage;
            await cluster.StartAsync(0);
            Assert.Equal("v", await cluster.ReadAsync(2, "key", r: 3));
        });

    // The second owner's reply reveals the rollback. The read must not go on to the third, which lacks the increment too.
    [Fact]
    public void A_read_with_a_long_timeout_does_not_count_the_older_disk_after_the_rollback_is_found() =>
        ThreeOwners.Run(
            async (cluster, owners) =>
            {
                await RollBackInPartitionAsync(cluster, owners);
                cluster.Isolate(owners[0]);
                cluster.Isolate(owners[1]);
                await cluster.StartAsync(owners[1]);
                cluster.Heal();
                cluster.Link(owners[0], owners[2]).Believed = PeerState.Suspect;
                var read = await cluster[owners[0]].GetAsync("{t}", new ReadOptions { Sloppy = false, Timeout = TimeSpan.FromSeconds(10) });
                Assert.True(cluster.Nodes[owners[0]].Engine.Introductions.HasFoundOlderDisk);
                Assert.NotEqual("1", TestCluster.Text(read));
            }
        );

    private static async Task RollBackInPartitionAsync(TestCluster cluster, int[] owners)
    {
        await RollBackAloneAsync(cluster, owners, () =>
        {
            cluster.Isolate(owners[2]);
            return Task.CompletedTask;
        });
        cluster.Heal();
    }

    // Afterwards only the second owner has the second increment, and it is down. The third remembers more of the first one's disk.
    private static async Task RollBackAloneAsync(TestCluster cluster, int[] owners, Func<Task> loseThird)
    {
        await cluster.AskAsync(owners[0], "incr {t}");
        await cluster.PassAsync(1000);
        var older = await cluster.Nodes[owners[0]].Store.CopyAsync();
        await cluster.PutAsync(owners[0], "other", "v");
        await cluster.PassAsync(30_000);
        await loseThird();
        Assert.Equal("2", await cluster.AskAsync(owners[0], "incr {t}"));
        cluster.Crash(owners[0]);
        cluster.Crash(owners[1]);
        await cluster.StartWithAsync(owners[0], older);
        await cluster.PassAsync(2300);
    }
}
