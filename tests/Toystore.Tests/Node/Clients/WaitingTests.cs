using Toystore.Commands;
using Toystore.Node.Clients;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Clients;

/// <summary>Blocking commands: who is woken, in which order, and at what cost. Node 0 leads.</summary>
public sealed class WaitingTests
{
    private const int Moment = 100; // in milliseconds; far less than a poll lasts

    [Theory]
    [InlineData("blpop {t} 0", "rpush {t} x")]
    [InlineData("brpop {t}a {t} 0", "rpush {t} x")]
    [InlineData("blpop elsewhere {t} 0", "rpush {t} x")]
    [InlineData("blmove {t} {t}to left left 0", "rpush {t} x")]
    [InlineData("brpoplpush {t} elsewhere 0", "rpush {t} x")]
    [InlineData("blmpop 0 2 {t}a {t} left", "rpush {t} x")]
    [InlineData("bzpopmin {t} 0", "zadd {t} 1 x")]
    [InlineData("bzmpop 0 1 {t} max", "zadd {t} 1 x")]
    [InlineData("xreadgroup group g c block 0 streams {t}s >", "xadd {t}s * a b", 11)]
    public void Each_item_goes_to_the_longest_waiting_client_at_a_cost_that_does_not_grow_with_their_number(
        string wait,
        string push,
        int operationsMax = 7
    ) =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(0, "xgroup create {t}s g $ mkstream");
            var clients = await BlockAsync(cluster, 1, wait, 100);
            var messages = CountBatches(cluster.Link(1, 0));
            foreach (var link in cluster.Fabric.Links)
            {
                link.Delay = static () => TimeSpan.FromMilliseconds(1); // or a pop's two round trips could end before a poll's one
            }

            for (var served = 1; served <= 3; served++)
            {
                messages.Clear();
                await PushAsync(cluster, 2, push);
                Assert.Equal(Enumerable.Range(0, served), Answered(clients));
                Assert.InRange(messages.Sum(), 1, operationsMax);
            }
        });

    [Fact]
    [Slow]
    public void Waits_for_thousands_of_keys_leave_half_of_the_link_to_other_operations_and_are_still_served() =>
        LogWorld.Run(async cluster =>
        {
            var keys = Enumerable.Range(0, 4500).Select(static number => $"reply:{number}").ToList();
            var popping = Block(cluster, 1, $"blpop {string.Join(' ', keys)} 0");
            await cluster.PassAsync(5000);
            var polls = CountBatches(cluster.Link(1, 0));
            await cluster.PassAsync(1000); // each poll is held for so long
            Assert.InRange(polls.Count, 1, 2048);
            await cluster.AskAsync(2, "rpush reply:4499 x");
            Assert.Equal("[reply:4499 x]", Asking.Text(await popping));
        });

    [Theory]
    [InlineData("blpop {t} 0")]
    [InlineData("xread block 0 streams {t} $")]
    public void Idle_clients_cost_one_poll_a_second_for_all_of_them(string wait) =>
        LogWorld.Run(async cluster =>
        {
            var clients = await BlockAsync(cluster, 1, wait, 100);
            var messages = CountBatches(cluster.Link(1, 0));
            await cluster.PassAsync(20_000);
            Assert.InRange(messages.Count, 1, 30);
            Assert.Empty(Answered(clients));
        });

    [Fact]
    public void Many_items_go_to_as_many_clients_in_order_and_in_few_round_trips() =>
        LogWorld.Run(async cluster =>
        {
            var clients = await BlockAsync(cluster, 1, "blpop {t} 0", 300);
            var messages = CountBatches(cluster.Link(1, 0));
            await PushAsync(cluster, 2, $"rpush {{t}} {ThreeOwners.Members(200)}");
            Assert.Equal(Enumerable.Range(0, 200), Answered(clients));
            Assert.Equal(Enumerable.Range(0, 200).Select(static item => $"[{{t}} {item}]"), await TextsAsync(clients[..200]));
            Assert.InRange(messages.Count, 1, 60);
        });

    [Fact]
    public void A_client_that_arrives_right_after_a_push_does_not_overtake_one_that_waits() =>
        LogWorld.Run(async cluster =>
        {
            var first = await BlockAsync(cluster, 1, "blpop {t} 0");
            cluster.Link(1, 0).Hold();
            await cluster.PassAsync(1000); // the next poll does not reach the leader
            await cluster.AskAsync(2, "rpush {t} x");
            var second = Block(cluster, 1, "blpop {t} 0");
            cluster.Heal();
            await cluster.PassAsync(Moment);
            Assert.Equal([0], Answered([first, second]));
        });

    [Theory]
    [InlineData("rpush {t} a b c", "blpop {t} 0.001", "[{t} c]")]
    [InlineData("rpush {t}other a", "blpop {t} {t}other 0.001", "[{t}other a]")]
    [InlineData("rpush {t}other a", "blpop {t} 0.001", "nil")]
    public void A_client_behind_others_gets_what_they_leave_however_short_its_timeout(string push, string wait, string reply) =>
        LogWorld.Run(async cluster =>
        {
            await BlockAsync(cluster, 1, "blpop {t} 0", 2);
            cluster.Link(1, 0).Delay = static () => TimeSpan.FromMilliseconds(10);
            await cluster.AskAsync(2, push);
            Assert.Equal(reply, Asking.Text(await Block(cluster, 1, wait)));
        });

    [Fact]
    public void An_item_passes_over_clients_that_have_left_timed_out_failed_or_taken_from_another_key() =>
        LogWorld.Run(async cluster =>
        {
            var left = new TaskCompletionSource();
            await cluster.AskAsync(0, "sadd {t}set a");
            List<Task<Reply>> clients =
            [
                Block(cluster, 1, "blpop {t} 0", left.Task),
                await BlockAsync(cluster, 1, "blpop {t} 0.3"),
                await BlockAsync(cluster, 1, "brpoplpush {t} {t}set 0"),
                await BlockAsync(cluster, 1, "blpop {t}first {t} 0"),
                await BlockAsync(cluster, 1, "blpop {t} 0"),
            ];
            left.SetResult();
            await cluster.ExecAsync(2, "rpush {t} x", "rpush {t}first y");
            await cluster.PassAsync(Moment);
            Assert.Equal(5, Answered(clients).Count);
            Assert.Equal(["nil", "nil", "WRONGTYPE", "[{t}first y]", "[{t} x]"], await TextsAsync(clients));
        });

    [Theory]
    [InlineData("blpop {t} 0", "rpush {t} x")]
    [InlineData("brpop elsewhere {t} 0", "rpush {t} x")]
    [InlineData("blmove {t} {t}to left left 0", "rpush {t} x")]
    [InlineData("brpoplpush {t} elsewhere 0", "rpush {t} x")]
    [InlineData("blmpop 0 2 {t}a {t} left", "rpush {t} x")]
    [InlineData("bzpopmin {t} 0", "zadd {t} 1 x")]
    [InlineData("bzmpop 0 1 {t} max", "zadd {t} 1 x")]
    [InlineData("xreadgroup group g c block 0 streams {t}s >", "xadd {t}s * a b")]
    public void A_command_that_is_held_up_takes_nothing_that_is_pushed_after_its_client_has_left(string wait, string push) =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(0, "xgroup create {t}s g $ mkstream");
            var left = new TaskCompletionSource();
            cluster.Link(1, 0).Hold();
            var client = cluster
                .Nodes[1]
                .Engine.Commands.WaitAsync(Asking.WordsOf(wait), left.Task, findClosed: () =>
                    left.Task.IsCompleted ? new ClosedClient(TimeSpan.Zero) : null
                );
            await cluster.PassAsync(Moment);
            left.SetResult();
            await PushAsync(cluster, 2, push);
            cluster.Heal();
            Assert.Equal("nil", Asking.Text(await client));
            Assert.Equal([0], Answered([await BlockAsync(cluster, 2, wait)]));
        });

    [Theory]
    [InlineData("blpop {t} 0")]
    [InlineData("blpop {t} elsewhere 0")]
    public void A_pop_that_waits_behind_other_commands_is_dropped_when_its_client_leaves(string wait) =>
        LogWorld.Run(async cluster =>
        {
            await PushAsync(cluster, 2, "rpush {t} x");
            var left = new TaskCompletionSource();
            cluster.Link(1, 0).Hold();
            var earlier = cluster.AskAsync(1, "incr {t}n");
            var client = cluster
                .Nodes[1]
                .Engine.Commands.WaitAsync(Asking.WordsOf(wait), left.Task, findClosed: () =>
                    left.Task.IsCompleted ? new ClosedClient(TimeSpan.Zero) : null
                );
            await cluster.PassAsync(4 * Moment);
            left.SetResult();
            cluster.Heal();
            Assert.Equal(("1", "nil", "1"), (await earlier, Asking.Text(await client), await cluster.AskAsync(0, "llen {t}")));
        });

    [Theory]
    [InlineData(0, "[{t} x]")]
    [InlineData(2 * Moment, "nil")]
    public void A_client_that_has_closed_its_sending_side_gets_only_what_was_pushed_before(int closedForMs, string expected) =>
        LogWorld.Run(async cluster =>
        {
            await cluster.PassAsync(20_000);
            await PushAsync(cluster, 2, "rpush {t} x");
            var reply = await cluster
                .Nodes[1]
                .Engine.Commands.WaitAsync(Asking.WordsOf("blpop {t} 0"), Task.CompletedTask, findClosed: () =>
                    new ClosedClient(TimeSpan.FromMilliseconds(closedForMs))
                );
            Assert.Equal(expected, Asking.Text(reply));
        });

    [Fact]
    public void No_pop_is_sent_for_an_empty_key_because_another_key_has_items() =>
        LogWorld.Run(async cluster =>
        {
            await PushAsync(cluster, 2, "rpush elsewhere x");
            var left = new TaskCompletionSource();
            cluster.Link(1, 0).Hold();
            var client = Block(cluster, 1, "brpop {t} elsewhere 0", left.Task);
            await cluster.PassAsync(Moment);
            left.SetResult();
            await PushAsync(cluster, 2, "rpush {t} y");
            cluster.Heal();
            Assert.Equal("nil", Asking.Text(await client));
        });

    [Fact]
    public void A_consumer_exists_while_it_waits_for_its_first_entry() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(0, "xgroup create {t} g $ mkstream");
            await BlockAsync(cluster, 1, "xreadgroup group g c block 0 streams {t} >");
            Assert.Equal("0", await cluster.AskAsync(0, "xgroup createconsumer {t} g c"));
        });

    [Fact]
    public void A_pop_that_is_in_progress_when_the_time_is_up_is_the_reply() =>
        LogWorld.Run(async cluster =>
        {
            var client = await BlockAsync(cluster, 1, "blpop {t} 0.5");
            cluster.Link(1, 0).Hold();
            await cluster.AskAsync(2, "rpush {t} x");
            await cluster.PassAsync(600);
            cluster.Heal();
            var reply = Asking.Text(await client);
            await cluster.PassAsync(Moment);
            Assert.Equal(("[{t} x]", "0"), (reply, await cluster.AskAsync(0, "llen {t}")));
        });

    [Fact]
    public void A_move_that_waits_does_not_hold_up_the_clients_of_its_target() =>
        LogWorld.Run(async cluster =>
        {
            var move = await BlockAsync(cluster, 1, "brpoplpush {t}from {t} 0");
            var pop = await BlockAsync(cluster, 1, "blpop {t} 0");
            await PushAsync(cluster, 2, "rpush {t} x");
            Assert.Equal([1], Answered([move, pop]));
        });

    [Fact]
    public void An_entry_goes_to_every_reader_and_to_one_consumer_of_each_group() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.ExecAsync(0, "xgroup create {t} g $ mkstream", "xgroup create {t} h $");
            List<Task<Reply>> clients =
            [
                .. await BlockAsync(cluster, 1, "xreadgroup group g c block 0 streams {t} >", 2),
                await BlockAsync(cluster, 1, "xread block 0 streams {t} 9-9"),
                .. await BlockAsync(cluster, 1, "xread block 0 streams {t} $", 3),
                .. await BlockAsync(cluster, 1, "xreadgroup group h c block 0 streams {t} >", 2),
                await BlockAsync(cluster, 1, "xreadgroup group g d block 0 streams {t} 0"), // pending entries: no wait
            ];
            await PushAsync(cluster, 2, "xadd {t} 1-1 a b");
            Assert.Equal([0, 3, 4, 5, 6, 8], Answered(clients));
        });

    [Fact]
    public void Clients_of_all_nodes_get_each_item_once() =>
        LogWorld.Run(async cluster =>
        {
            var clients = Enumerable.Range(0, 30).Select(client => Block(cluster, client % 3, "blpop {t} 0")).ToList();
            for (var item = 0; item < 30; item++)
            {
                await PushAsync(cluster, item % 3, $"rpush {{t}} {item:D2}");
                Assert.Equal(item + 1, Answered(clients).Count);
            }

            Assert.Equal(30, (await TextsAsync(clients)).Distinct().Count());
        });

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    [InlineData(0, 2)]
    [InlineData(2, 0)]
    public void A_client_that_waits_for_two_lists_leaves_the_first_to_one_that_has_waited_longer(int nodeOfA, int nodeOfB) =>
        LogWorld.Run(async cluster =>
        {
            Jitter(cluster);
            for (var trial = 0; trial < 20; trial++)
            {
                var a = await BlockAsync(cluster, nodeOfA, "blpop b 0");
                var b = await BlockAsync(cluster, nodeOfB, "blpop b c 0");

                await cluster.ExecAsync(trial % 3, trial % 2 == 0 ? ["rpush b x", "rpush c y"] : ["rpush c y", "rpush b x"]);
                await cluster.PassAsync(Moment);

                Assert.Equal([0, 1], Answered([a, b]));
                Assert.Equal(["[b x]", "[c y]"], await TextsAsync([a, b]));
            }
        });

    [Theory]
    [InlineData("blpop {t} 0", 1)]
    [InlineData("blpop {t} 0", 12)]
    [InlineData("blpop empty {t} 0", 4)]
    public void The_clients_of_all_nodes_get_the_items_in_the_order_in_which_they_came(string wait, int itemsAtOnce) =>
        LogWorld.Run(async cluster =>
        {
            Jitter(cluster);
            var clients = new List<Task<Reply>>();
            foreach (var node in (int[])[2, 1, 0, 0, 2, 2, 2, 1, 0, 1, 1, 2])
            {
                clients.Add(await BlockAsync(cluster, node, wait));
            }

            foreach (var items in Enumerable.Range(0, clients.Count).Chunk(itemsAtOnce))
            {
                await cluster.AskAsync(1, $"rpush {{t}} {string.Join(' ', items)}");
                await cluster.PassAsync(items.Length * 30);
                Assert.Equal(Enumerable.Range(0, items[^1] + 1), Answered(clients));
            }

            Assert.Equal(Enumerable.Range(0, clients.Count).Select(static item => $"[{{t}} {item}]"), await TextsAsync(clients));
        });

    [Theory]
    [InlineData(false, Moment)]
    [InlineData(true, 600)]
    public void An_item_passes_over_an_earlier_client_of_another_node_that_has_left_or_died(bool hasDied, int millisecondsMax) =>
        LogWorld.Run(async cluster =>
        {
            var left = new TaskCompletionSource();
            _ = Block(cluster, 2, "blpop {t} 0", left.Task);
            await cluster.PassAsync(Moment);
            var later = await BlockAsync(cluster, 1, "blpop {t} 0");
            if (hasDied)
            {
                cluster.Crash(2);
            }
            else
            {
                left.SetResult();
            }

            await cluster.AskAsync(0, "rpush {t} x");
            await cluster.PassAsync(millisecondsMax);

            Assert.True(later.IsCompleted);
            Assert.Equal("[{t} x]", Asking.Text(await later));
        });

    [Fact]
    public void A_pop_costs_a_read_and_itself_after_the_reply_to_the_poll() =>
        LogWorld.Run(async cluster =>
        {
            var client = await BlockAsync(cluster, 1, "bzpopmin {t} 0");
            cluster.Link(1, 0).DelayOf = static request => TimeSpan.FromMilliseconds(request is PeerRequest.RunBatch ? 10 : 0);

            await cluster.AskAsync(2, "zadd {t} 1 x");

            Assert.InRange((await cluster.TimeAsync(() => client)).Milliseconds, 20, 25);
        });

    [Fact]
    public void A_wait_for_an_empty_list_outlasts_the_silence_of_its_leader() =>
        LogWorld.Run(async cluster =>
        {
            var client = await BlockAsync(cluster, 1, "blpop {t} 0");
            cluster.Link(1, 0).Rule = static _ => Passage.LoseRequest;
            cluster.Link(1, 0).Believed = PeerState.Suspect;
            await cluster.PassAsync(15_000);
            cluster.Heal();

            Assert.Equal("1", await cluster.AskAsync(2, "rpush {t} item"));
            Assert.Equal("[{t} item]", Asking.Text(await client));
        });

    [Fact]
    public void Clients_keep_their_order_when_the_leader_dies() =>
        LogWorld.Run(async cluster =>
        {
            var clients = await BlockAsync(cluster, 1, "blpop {t} 0", 3);
            cluster.Crash(0);
            Assert.Equal("2", await cluster.AskAsync(2, "rpush {t} a b"));
            await cluster.PassAsync(4500); // the poll is lost, which shows only at its deadline
            Assert.Equal([0, 1], Answered(clients));
            Assert.Equal(["[{t} a]", "[{t} b]"], await TextsAsync(clients[..2]));
        });

    [Fact]
    public void An_item_that_is_pushed_while_the_leader_is_silent_is_popped_through_another_voter() =>
        LogWorld.Run(async cluster =>
        {
            var client = await BlockAsync(cluster, 1, "blpop {t} 0");
            var link = cluster.Link(1, 0);
            link.Rule = static _ => Passage.LoseRequest;
            link.Believed = PeerState.Suspect;
            await cluster.AskAsync(2, "rpush {t} x");
            await cluster.PassAsync(6000);
            Assert.True(client.IsCompleted);
            Assert.Equal("[{t} x]", Asking.Text(await client));
        });

    [Fact]
    public void All_clients_of_a_node_that_loses_its_quorum_are_told() =>
        LogWorld.Run(async cluster =>
        {
            var clients = await BlockAsync(cluster, 1, "blpop {t} 0", 20);
            cluster.Part(1);
            await cluster.PassAsync(7000);
            Assert.Equal(20, Answered(clients).Count);
            Assert.All(await TextsAsync(clients), static text => Assert.Equal("CLUSTERDOWN", text));
        });

    [Fact]
    public void Polling_ends_with_the_last_client_and_begins_again_with_the_next() =>
        LogWorld.Run(async cluster =>
        {
            Assert.Equal("nil", Asking.Text(await Block(cluster, 1, "blpop {t} 0.5")));
            await cluster.PassAsync(1000); // until the last poll has ended
            var messages = CountBatches(cluster.Link(1, 0));
            await cluster.PassAsync(5000);
            Assert.Empty(messages);
            var client = await BlockAsync(cluster, 1, "blpop {t} 2000000000");
            await PushAsync(cluster, 2, "rpush {t} x");
            Assert.True(client.IsCompleted);
        });

    [Theory]
    [InlineData("xreadgroup group g {0} block 50 streams {t} >")]
    [InlineData("xreadgroup group g {0} streams {t} >")]
    [InlineData("xautoclaim {t} g {0} 60000 0")]
    public void A_consumer_that_finds_nothing_is_not_idle_but_stays_inactive(string read) =>
        LogWorld.Run(async cluster =>
        {
            await DeliverOneAsync(cluster);
            await BlockAsync(cluster, 1, "xreadgroup group g first block 0 streams {t} >"); // the others queue behind it
            await cluster.PassAsync(10_000);
            await Block(cluster, 1, read.Replace("{0}", "c", StringComparison.Ordinal));
            await Block(cluster, 1, read.Replace("{0}", "new", StringComparison.Ordinal));

            var consumers = await cluster.AskAsync(0, "xinfo consumers {t} g");
            Assert.Matches(@"\[idle=1?\d?\d inactive=10\d{3} name=c ", consumers);
            Assert.Matches(@"\[idle=\d?\d inactive=-1 name=new ", consumers);
        });

    [Fact]
    public void A_consumer_that_finds_nothing_does_not_abort_a_WATCH() =>
        LogWorld.Run(async cluster =>
        {
            await DeliverOneAsync(cluster);
            await cluster.PassAsync(1000);
            var version = await cluster.AskAsync(0, "toy.version {t}");
            await Block(cluster, 1, "xreadgroup group g c block 50 streams {t} >");
            await cluster.AskAsync(0, "xreadgroup group g c streams {t} >");
            Assert.Equal(version, await cluster.AskAsync(0, "toy.version {t}"));
        });

    [Fact]
    public void A_consumer_claims_an_entry_as_soon_as_it_is_idle_for_long_enough() =>
        LogWorld.Run(async cluster =>
        {
            await DeliverOneAsync(cluster);
            var others = await BlockAsync(cluster, 1, "xreadgroup group g plain block 0 streams {t} >");
            var leaving = await BlockAsync(cluster, 1, "xreadgroup group g d block 500 claim 1500 streams {t} >");
            var staying = await BlockAsync(cluster, 1, "xreadgroup group g e block 0 claim 1500 streams {t} >");
            await cluster.PassAsync(1100);
            Assert.False(staying.IsCompleted);

            await cluster.PassAsync(200);
            Assert.True(staying.IsCompleted);
            Assert.StartsWith("[[{t} [[1-1 [f v] 15", Asking.Text(await staying), StringComparison.Ordinal);
            Assert.Equal("nil", Asking.Text(await leaving));
            Assert.False(others.IsCompleted);
        });

    [Fact]
    public void A_consumer_is_told_as_soon_as_its_stream_expires() =>
        LogWorld.Run(async cluster =>
        {
            await DeliverOneAsync(cluster);
            await cluster.AskAsync(0, "pexpire {t} 1300");
            var client = await BlockAsync(cluster, 1, "xreadgroup group g c block 0 streams {t} >");
            await cluster.PassAsync(1300);
            Assert.True(client.IsCompleted);
            Assert.Equal("NOGROUP", Asking.Text(await client));
        });

    private static void Jitter(TestCluster cluster)
    {
        var random = new Random(1);
        foreach (var link in cluster.Fabric.Links)
        {
            link.Delay = () => TimeSpan.FromMilliseconds(random.Next(3));
        }
    }

    private static async Task DeliverOneAsync(TestCluster cluster)
    {
        await cluster.AskAsync(0, "xadd {t} 1-1 f v");
        await cluster.AskAsync(0, "xgroup create {t} g 0");
        await cluster.AskAsync(0, "xreadgroup group g c streams {t} >");
    }

    private static Task<Reply> Block(TestCluster cluster, int node, string request, Task? left = null) =>
        cluster.Nodes[node].Engine.Commands.WaitAsync(Asking.WordsOf(request), left ?? new TaskCompletionSource().Task).AsTask();

    private static async Task<Task<Reply>> BlockAsync(TestCluster cluster, int node, string request) =>
        (await BlockAsync(cluster, node, request, 1))[0];

    private static async Task<List<Task<Reply>>> BlockAsync(TestCluster cluster, int node, string request, int count)
    {
        var clients = Enumerable.Range(0, count).Select(_ => Block(cluster, node, request)).ToList();
        await cluster.PassAsync(Moment);
        return clients;
    }

    private static async Task PushAsync(TestCluster cluster, int node, string request)
    {
        await cluster.AskAsync(node, request);
        await cluster.PassAsync(Moment);
    }

    private static List<int> Answered(List<Task<Reply>> clients) =>
        [.. Enumerable.Range(0, clients.Count).Where(at => clients[at].IsCompleted)];

    private static async Task<List<string>> TextsAsync(List<Task<Reply>> clients) => [.. (await Task.WhenAll(clients)).Select(Asking.Text)];

    // Returns the number of operations in each batch from now on.
    private static List<int> CountBatches(Link link)
    {
        var messages = new List<int>();
        link.Rule = request =>
        {
            var operations = request.Operations();
            if (operations > 0)
            {
                messages.Add(operations);
            }

            return Passage.Deliver;
        };
        return messages;
    }
}
