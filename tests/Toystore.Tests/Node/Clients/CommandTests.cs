using Toystore.Commands;
using Toystore.Node.Collections;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Clients;

/// <summary>Commands with keys of several slots, and the quorums and limits that commands have.</summary>
public sealed class CommandTests
{
    [Fact]
    public void A_scan_shows_each_element_that_stays_once() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(0, $"sadd {{t}} {ThreeOwners.Members(300)}");
            var cursor = "0";
            var shown = new List<string>();
            for (var page = 0; page == 0 || cursor != "0"; page++)
            {
                if (page == 3)
                {
                    cluster.Part(0); // the cursor holds at the next leader, too
                }

                var words = (await cluster.AskAsync(1, $"sscan {{t}} {cursor} count 20")).Split(
                    ['[', ']', ' '],
                    StringSplitOptions.RemoveEmptyEntries
                );
                cursor = words[0];
                shown.AddRange(words[1..].Where(static member => member[0] != 'x'));
                await cluster.ExecAsync(1, $"sadd {{t}} x{page} xx{page}", $"srem {{t}} x{page - 1}");
            }

            Assert.Equal(Enumerable.Range(0, 300), shown.Select(int.Parse).Order());
        });

    [Fact]
    public void Nothing_is_popped_for_a_reply_that_does_not_pass_between_nodes() =>
        LogWorld.Run(new ClusterShape(Members: 2, N: 1, R: 1, W: 1), async cluster =>
        {
            var other = cluster.Nodes[1].Engine.Commands;
            var item = new byte[15 << 20];
            for (var count = 1; count <= 7; count++)
            {
                Assert.Equal(Reply.Of(count), await other.RunAsync(Words.Of("rpush", "{t}", item)));
            }

            Assert.Equal(OperationCodec.TooLarge, await other.RunAsync(Words.Of("lpop", "{t}", 7)));
            var first = other.RunAsync(Words.Of("llen", "{t}")); // the pops wait for it, and are one batch
            var pops = await Task.WhenAll(Enumerable.Range(0, 7).Select(_ => other.RunAsync(Words.Of("lpop", "{t}")).AsTask()).ToList());
            Assert.Equal(Reply.Of(7), await first);
            Assert.All(pops, pop => Assert.IsType<Reply.Bulk>(pop));
        });

    [Fact]
    public void Of_two_moves_of_a_member_to_other_slots_one_gets_it() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(0, "sadd a m");
            var moves = await Task.WhenAll(cluster.AskAsync(0, "smove a b m"), cluster.AskAsync(1, "smove a c m"));
            Assert.Equal(["0", "1"], moves.Order(StringComparer.Ordinal));
            Assert.Equal(moves, (string[])[await cluster.AskAsync(2, "scard b"), await cluster.AskAsync(2, "scard c")]);
        });

    [Fact]
    public void A_move_to_a_key_of_another_type_and_slot_leaves_its_source_alone() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.ExecAsync(0, "rpush a 1", "pexpireat a 4102444800000");
            await cluster.AskAsync(0, "sadd b 1");
            Assert.Equal("WRONGTYPE", await cluster.AskAsync(0, "lmove a b left left"));
            Assert.Equal("4102444800000", await cluster.AskAsync(0, "pexpiretime a"));
        });

    [Theory]
    [InlineData("sort {t}")]
    [InlineData("bitfield {t}s get u8 0")]
    [InlineData("georadius {t}g 0 0 1 km")]
    public void A_command_that_could_write_and_only_reads_needs_the_quorum_of_a_read(string request) =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(0, "rpush {t} 1");
            cluster.Part(0);
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(0, request));
        });

    [Fact]
    public void Commands_go_on_while_the_disk_of_the_leader_takes_nothing() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(0, "rpush {t} a b");
            cluster.Nodes[0].Store.Writable = StoreWrite.Full;
            cluster.Nodes[0].Store.Rule = static _ => StoreWrite.Full;
            Assert.Equal(["a", "[b]"], [await cluster.AskAsync(0, "lpop {t}"), await cluster.AskAsync(0, "lrange {t} 0 -1")]);
        });

    [Fact]
    public void A_script_that_returns_the_error_of_a_changing_leader_runs_once() =>
        LogWorld.Run(async cluster =>
        {
            foreach (
                var error in (Reply.Error[])[(Reply.Error)Errors.Of(Refusals.NoLeader), Errors.Of(ErrorCause.Busy, "The owners are slow.")]
            )
            {
                var script = Words.Of("eval", "redis.call('incr', KEYS[1]) return redis.error_reply(ARGV[1])", 2, "a", "b", error.Text);
                Assert.Equal("TRYAGAIN", Asking.Text(await cluster.Nodes[2].Engine.Commands.RunAsync(script)));
            }

            Assert.Equal("2", await cluster.AskAsync(2, "get a"));
        });

    [Fact]
    public void A_command_whose_owners_hang_names_them() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            cluster.Delay(0, static request => request is PeerRequest.ToOwner, 60_000, 1, 2, 3);

            var reply = await cluster.Nodes[4].Engine.Commands.RunAsync(Words.Of("smembers", cluster.KeyOf(1, 2, 3)));

            Assert.StartsWith("TRYAGAIN The owners of the key are slow", Assert.IsType<Reply.Error>(reply).Text, StringComparison.Ordinal);
        });

    [Fact]
    public void No_client_reads_or_writes_the_record_of_an_element() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(0, "sadd {t} a");
            var record = new ElementRecords("{t}").KeyOf(Element.Of("a"u8, default));
            Assert.IsType<ReadOutcome.Invalid>(await cluster[0].GetAsync(record));
            Assert.IsType<WriteOutcome.Invalid>(await cluster[0].DeleteAsync(record));
            Assert.Equal(Errors.ReservedKey, await cluster.Nodes[0].Engine.Commands.RunAsync(Words.Of("del", record)));
            Assert.Equal("[a]", await cluster.AskAsync(0, "smembers {t}"));
        });
}
