using Toystore.Commands;
using Toystore.Node.Collections;
using Toystore.Node.Jobs;
using Toystore.Node.Peers;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Collections.ThreeOwners;

namespace Toystore.Tests.Node.Routing;

/// <summary>Which owner runs a command, which quorum it needs, and commands with keys of several slots.</summary>
public sealed class RoutingTests
{
    [Fact]
    public void A_scan_shows_each_element_that_stays_once() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, $"sadd {{t}} {Members(300)}");
                var cursor = "0";
                var shown = new List<string>();
                for (var page = 0; page == 0 || cursor != "0"; page++)
                {
                    if (page == 3)
                    {
                        cluster.Part(owners[0]); // the cursor holds at the next owner, too
                    }

                    var words = (await cluster.AskAsync(owners[1], $"sscan {{t}} {cursor} count 20")).Split(
                        ['[', ']', ' '],
                        StringSplitOptions.RemoveEmptyEntries
                    );
                    cursor = words[0];
                    shown.AddRange(words[1..].Where(static member => member[0] != 'x'));
                    await cluster.ExecAsync(owners[1], $"sadd {{t}} x{page} xx{page}", $"srem {{t}} x{page - 1}");
                }

                Assert.Equal(Enumerable.Range(0, 300), shown.Select(int.Parse).Order());
            }
        );

    [Fact]
    public void A_wait_for_an_empty_list_outlasts_the_silence_of_its_leader() =>
        Run(
            async (cluster, owners) =>
            {
                var link = cluster.Link(owners[1], owners[0]);
                var waiting = WaitBehindSilenceAsync(cluster, owners);
                await cluster.PassAsync(16_500);
                link.Rule = static _ => Passage.Deliver;
                link.Believed = null;
                Assert.Equal("1", await cluster.AskAsync(owners[2], "rpush {t} item"));
                Assert.Equal("[{t} item]", Asking.Text(await waiting));
            }
        );

    [Fact]
    public void Nothing_is_popped_for_a_reply_that_does_not_pass_between_nodes() =>
        TestCluster.Run(new ClusterShape(Members: 2, N: 1, R: 1, W: 1), async cluster =>
        {
            var other = cluster.Nodes[1 - cluster.OwnersOf("{t}")[0]].Engine.Commands;
            var item = new byte[15 << 20];
            for (var count = 1; count <= 7; count++)
            {
                Assert.Equal(Reply.Of(count), await other.RunAsync(Words.Of("rpush", "{t}", item)));
            }

            Assert.Equal(JobCodec.TooLarge, await other.RunAsync(Words.Of("lpop", "{t}", 7)));
            var first = other.RunAsync(Words.Of("llen", "{t}")); // the pops wait for it, and are one batch
            var pops = await Task.WhenAll(Enumerable.Range(0, 7).Select(_ => other.RunAsync(Words.Of("lpop", "{t}")).AsTask()).ToList());
            Assert.Equal(Reply.Of(7), await first);
            Assert.All(pops, pop => Assert.IsType<Reply.Bulk>(pop));
        });

    [Fact]
    public void Of_two_moves_of_a_member_to_other_slots_one_gets_it() =>
        Run(
            async (cluster, _) =>
            {
                await cluster.AskAsync(0, "sadd a m");
                var moves = await Task.WhenAll(cluster.AskAsync(0, "smove a b m"), cluster.AskAsync(1, "smove a c m"));
                Assert.Equal(["0", "1"], moves.Order(StringComparer.Ordinal));
                Assert.Equal(moves, (string[])[await cluster.AskAsync(2, "scard b"), await cluster.AskAsync(2, "scard c")]);
            }
        );

    [Fact]
    public void A_move_to_a_key_of_another_type_and_slot_leaves_its_source_alone() =>
        Run(
            async (cluster, _) =>
            {
                await cluster.ExecAsync(0, "rpush a 1", "pexpireat a 4102444800000");
                await cluster.AskAsync(0, "sadd b 1");
                Assert.Equal("WRONGTYPE", await cluster.AskAsync(0, "lmove a b left left"));
                Assert.Equal("4102444800000", await cluster.AskAsync(0, "pexpiretime a"));
            }
        );

    [Theory]
    [InlineData("sort {t}")]
    [InlineData("bitfield {t}s get u8 0")]
    [InlineData("georadius {t}g 0 0 1 km")]
    public void A_command_that_could_write_and_only_reads_needs_the_quorum_of_a_read(string request) =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, "rpush {t} 1");
                cluster.Part(owners[0]);
                Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(owners[0], request));
            }
        );

    [Fact]
    public void The_next_owner_runs_the_commands_while_the_disk_of_the_first_is_full() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(0, "rpush {t} a b");
                cluster.Nodes[owners[0]].Store.Writable = StoreWrite.Full;
                cluster.Nodes[owners[0]].Store.Rule = static _ => StoreWrite.Full;
                Assert.Equal(
                    ["a", "[b]"],
                    [await cluster.AskAsync(owners[0], "lpop {t}"), await cluster.AskAsync(owners[0], "lrange {t} 0 -1")]
                );
            }
        );

    [Fact]
    public void No_client_reads_or_writes_the_record_of_an_element() =>
        Run(
            async (cluster, _) =>
            {
                await cluster.AskAsync(0, "sadd {t} a");
                var record = new ElementRecords("{t}").KeyOf(Element.Of("a"u8, default));
                Assert.IsType<ReadOutcome.Invalid>(await cluster[0].GetAsync(record));
                Assert.IsType<WriteOutcome.Invalid>(await cluster[0].DeleteAsync(record));
                Assert.Equal(Errors.ReservedKey, await cluster.Nodes[0].Engine.Commands.RunAsync(Words.Of("del", record)));
                Assert.Equal("[a]", await cluster.AskAsync(0, "smembers {t}"));
            }
        );

    // Waits for an item at the second owner. The first one falls silent after 1.5 s.
    private static async Task<Reply> WaitBehindSilenceAsync(TestCluster cluster, int[] owners)
    {
        var link = cluster.Link(owners[1], owners[0]);
        var never = new TaskCompletionSource().Task;
        var waiting = cluster.Nodes[owners[1]].Engine.Commands.WaitAsync(Asking.WordsOf("blpop {t} 0"), never).AsTask();
        await cluster.PassAsync(1500);
        link.Rule = static _ => Passage.LoseRequest;
        link.Believed = PeerState.Suspect;
        return await waiting;
    }
}
