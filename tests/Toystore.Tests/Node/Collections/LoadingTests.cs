using Toystore.Commands;
using Toystore.Node.Collections;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Collections.ThreeOwners;

namespace Toystore.Tests.Node.Collections;

/// <summary>How a leader brings a collection into memory whole, after it has missed or lost records.</summary>
public sealed class LoadingTests
{
    [Fact]
    public void A_leader_that_was_away_fetches_what_it_missed_before_it_answers() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, "rpush {t} a b c");
                await cluster.PassAsync(10);
                cluster.Part(owners[0]);
                Assert.Equal(["a", "3"], [await cluster.AskAsync(owners[1], "lpop {t}"), await cluster.AskAsync(owners[2], "rpush {t} d")]);
                cluster.Heal();
                Assert.Equal("[b c d]", await cluster.AskAsync(owners[0], "lpop {t} 5"));
            }
        );

    [Fact]
    public void An_element_that_all_disks_list_is_shown_before_its_arrival_is_noted() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await MissAsync(cluster, owners);
                var batch = new StoreBatch().Put(Added, await RecordAsync(cluster, owners[1]));
                await cluster.Nodes[owners[0]].Store.Kept.WriteAsync(batch, Durability.Fsync, CancellationToken.None);
                Assert.Equal("[a b]", await cluster.AskAsync(owners[0], "smembers {t}"));
            }
        );

    [Theory]
    [InlineData("scard {t}", "2")]
    [InlineData("sadd {t} b", "0")]
    public void A_load_that_runs_out_of_memory_asks_for_a_retry_and_does_not_fall_back(string request, string afterwards) =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "sadd {t} a b");
                await cluster.PassAsync(10);
                cluster.Part(owners[0]);
                await cluster.PassAsync(3000);
                Assert.Equal(owners[1], cluster.Leader());
                cluster.Nodes[owners[1]].Store.Naming = static () => throw new InsufficientMemoryException();
                Assert.Equal("TRYAGAIN", await cluster.AskAsync(owners[1], request));
                cluster.Nodes[owners[1]].Store.Naming = null;
                Assert.Equal(afterwards, await cluster.AskAsync(owners[1], request));
            }
        );

    [Fact]
    public void Owners_whose_disks_list_more_slowly_than_a_request_may_take_are_waited_for() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await MissAsync(cluster, owners);
                cluster.Link(owners[1], owners[0]).Rule = cluster.Link(owners[2], owners[0]).Rule = static _ => Passage.Refuse; // no hints
                cluster.Link(owners[0], owners[1]).Rule = cluster.Link(owners[0], owners[2]).Rule = static request =>
                    request is PeerRequest.Rounds ? Passage.Refuse : Passage.Deliver; // and no exchanges
                cluster.Nodes[owners[1]].Store.Naming = cluster.Nodes[owners[2]].Store.Naming = () => cluster.PassAsync(3000);
                Assert.Equal("2", await cluster.AskAsync(owners[0], "scard {t}"));
            }
        );

    [Theory]
    [InlineData("set k new", "OK", "new")]
    [InlineData("del k", "0", "nil")]
    public void The_only_copy_of_a_key_can_be_replaced_when_it_is_damaged(string write, string reply, string value) =>
        TestCluster.Run(new ClusterShape(Members: 2, N: 1, R: 1, W: 1), async cluster =>
        {
            await cluster.AskAsync(1, "set k old");
            await cluster.PassAsync(2 * LogWorld.Settling);
            cluster.Nodes[cluster.OwnersOf("k")[0]].Store.SpoilBlockOf("k");
            var other = 1 - cluster.OwnersOf("k")[0];
            Assert.Equal("TRYAGAIN", await cluster.AskAsync(other, "append k more"));
            Assert.Equal(reply, await cluster.AskAsync(other, write));
            Assert.Equal(value, await cluster.AskAsync(other, "get k"));
        });

    [Fact]
    public void A_damaged_element_is_read_from_the_other_owners() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, "hset {t} a 1 b 2");
                await cluster.StopAsync(owners[0]);
                await cluster.StartAsync(owners[0]);
                await cluster.Nodes[owners[0]].Store.CorruptAsync(new ElementRecords("{t}").KeyOf(Element.Of("a"u8, default)));
                await cluster.PassAsync(10);
                Assert.Equal("[a=1 b=2]", await cluster.AskAsync(owners[0], "hgetall {t}"));
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_large_collection_is_loaded_whole_even_if_a_block_is_damaged(bool isDamaged) =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, $"sadd {{t}} b {Members(7000)}");
                await cluster.AskAsync(0, "sadd {t}other x y");
                await cluster.PassAsync(100);
                await cluster.StopAsync(owners[0]);
                await cluster.StartAsync(owners[0]);
                await cluster.PassAsync(3000);
                var store = cluster.Nodes[cluster.Leader()].Store;
                if (isDamaged)
                {
                    store.SpoilBlockOf(Added.Key);
                }

                Assert.Equal("7001", await cluster.AskAsync(owners[0], "scard {t}"));
            }
        );

    // The leader has the set in memory, and misses its second member.
    private static async Task MissAsync(TestCluster cluster, int[] owners)
    {
        await cluster.AskAsync(0, "sadd {t} a");
        await cluster.PassAsync(10);
        cluster.Part(owners[0]);
        Assert.Equal("1", await cluster.AskAsync(owners[1], "sadd {t} b"));
        cluster.Heal();
    }
}
