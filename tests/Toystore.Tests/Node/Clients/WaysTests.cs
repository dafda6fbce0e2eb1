using Toystore.Commands;
using Toystore.Node.Clients;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Clients;

/// <summary>How quorum requests and the fallback work beside the log.</summary>
public sealed class WaysTests
{
    [Fact]
    public void A_quorum_read_shows_a_write_that_only_the_log_has() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(1, "set k logged");
            Assert.Equal("logged", await cluster.ReadAsync(2, "k", r: 2));
            Assert.Equal("-", await cluster.ReadAsync(2, "k", r: 1));
        });

    [Fact]
    public void A_command_sees_a_quorum_write_of_a_key_that_the_leader_has_in_memory() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(1, "set lww:n 1");
            await cluster.PutAsync(2, "lww:n", "41", w: 2);
            Assert.Equal("42", await cluster.AskAsync(1, "incr lww:n"));
        });

    [Fact]
    public void Requests_with_a_quorum_of_one_do_not_wait_for_a_hung_leader() =>
        LogWorld.Run(async cluster =>
        {
            cluster.Isolate(0, Passage.LoseRequest);
            Assert.InRange((await cluster.TimeAsync(() => cluster.PutAsync(1, "k", "v", w: 1))).Milliseconds, 0, 100);
            Assert.Equal(("v", 0), await cluster.TimeAsync(() => cluster.ReadAsync(1, "k", r: 1)));
        });

    [Fact]
    public void Of_two_conditional_writes_on_one_base_only_one_wins() =>
        LogWorld.Run(async cluster =>
        {
            var options = new WriteOptions { Precondition = new Precondition.Absent() };
            var outcomes = await Task.WhenAll(
                cluster[1].PutAsync("k", TestCluster.Value("one"), options).AsTask(),
                cluster[2].PutAsync("k", TestCluster.Value("two"), options).AsTask()
            );
            Assert.Single(outcomes.OfType<WriteOutcome.Done>());
            Assert.Single(outcomes.OfType<WriteOutcome.PreconditionFailed>());
        });

    [Fact]
    public void A_conditional_write_with_its_own_W_is_at_so_many_owners_when_it_is_answered() =>
        LogWorld.Run(async cluster =>
        {
            var options = new WriteOptions { Precondition = new Precondition.Absent(), W = 3 };
            Assert.Equal(3, Assert.IsType<WriteOutcome.Done>(await cluster[1].PutAsync("k", TestCluster.Value("v"), options)).Copies);
            Assert.Equal(["v", "v", "v"], await Task.WhenAll(Enumerable.Range(0, 3).Select(node => cluster.ReadAsync(node, "k", r: 1))));
        });

    [Theory]
    [InlineData(0, 1)]
    [InlineData(3, 4)]
    public void A_write_in_the_first_second_of_a_partition_can_be_read_on_the_smaller_side(int writer, int neighbour) =>
        LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners.Contains(writer) && owners.Contains(neighbour));
            var context = await cluster.PutAsync(writer, key, "before");
            await cluster.PassAsync(LogWorld.Settling);
            foreach (var other in Enumerable.Range(0, 5).Except([writer, neighbour]))
            {
                cluster.Cut(writer, other, Passage.LoseRequest);
                cluster.Cut(neighbour, other, Passage.LoseRequest);
            }

            await cluster.PassAsync(100);
            var writing = cluster.PutAsync(writer, key, "after", context);
            await cluster.PassAsync(1500);
            cluster.Part(writer, neighbour);
            await writing;
            Assert.Equal("after", await cluster.ReadAsync(writer, key));
            Assert.Equal("after", await cluster.ReadAsync(neighbour, key));
        });

    [Fact]
    public void Both_sides_of_a_partition_add_to_a_set_and_only_the_side_with_the_log_pops() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var cart = cluster.KeyWhere(static owners => owners.Contains(0) && owners.Contains(3));
            await cluster.CallAsync(0, $"sadd {cart} before");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Part(3, 4);
            await cluster.PassAsync(3000);
            Assert.Equal("1", await cluster.CallAsync(1, $"sadd {cart} larger"));
            Assert.Equal("1", await cluster.CallAsync(3, $"sadd {cart} smaller"));
            Assert.Equal("CLUSTERDOWN", await cluster.CallAsync(3, $"spop {cart}"));
            Assert.Equal("1", await cluster.CallAsync(1, $"smove {cart} other before"));
            cluster.Heal();
            await cluster.PassAsync(6 * LogWorld.Settling);
            Assert.Equal("[larger smaller]", await cluster.CallAsync(2, $"smembers {cart}"));
        });

    [Fact]
    public void Without_the_log_a_listing_is_refused_unless_it_asks_only_one_owner() =>
        LogWorld.Run(LogWorld.Three with { R = 1, W = 3 }, async cluster =>
        {
            await cluster.AskAsync(1, "set k v");
            cluster.Part(1);
            await cluster.PassAsync(3000);

            Assert.IsType<ListOutcome.Unavailable>(await cluster[1].ListAsync());
            Assert.IsType<ListOutcome.Page>(await cluster[1].ListAsync(new ListOptions { R = 1 }));
        });

    [Theory]
    [InlineData(0, "[q x]")]
    [InlineData(100, "nil")]
    public void A_client_that_has_closed_its_sending_side_pops_only_what_the_log_had_before(int closedForMs, string expected) =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(2, "rpush q x");
            await cluster.PassAsync(20);

            var closed = new ClosedClient(TimeSpan.FromMilliseconds(closedForMs));
            var commands = cluster.Nodes[1].Engine.Commands;
            var reply = await commands.WaitAsync(Asking.WordsOf("blpop q 0"), Task.CompletedTask, findClosed: () => closed);
            Assert.Equal(expected, Asking.Text(reply));
        });

    [Fact]
    public void The_node_of_the_client_counts_a_command_that_it_merges() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var cart = cluster.KeyWhere(static owners => owners.Contains(3) && !owners.Contains(4));
            cluster.Part(3, 4);
            await cluster.PassAsync(3000);

            Assert.Equal("1", await cluster.CallAsync(4, $"sadd {cart} item"));
            Assert.Equal(1, cluster.Nodes.Sum(static node => node.Engine.Counters.Fallbacks));
            Assert.Equal(1, cluster.Nodes[4].Engine.Counters.Fallbacks);
        });

    [Fact]
    public void A_client_with_many_large_replies_does_not_keep_another_waiting() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(1, $"hset h f {new string('x', 1 << 20)}");
            cluster.Link(1, 0).Distance = TimeSpan.FromMilliseconds(10);
            List<Task<string>> reading = [cluster.CallAsync(1, "hlen h"), cluster.CallAsync(1, "hlen h")]; // the rest shares a batch
            var reader = cluster.SessionAt(1);
            reading.AddRange(Enumerable.Range(0, 100).Select(_ => reader.CallAsync("hget h f")));

            var (reply, took) = await cluster.TimeAsync(() => cluster.CallAsync(1, "incr n"));
            await Task.WhenAll(reading);
            Assert.Equal("1", reply);
            Assert.InRange(took, 0, 100);
        });

    [Fact]
    public void A_command_that_fits_into_no_frame_is_refused_at_once() =>
        LogWorld.Run(async cluster =>
        {
            var item = new string('x', 1 << 20);
            var request = Words.Of((string[])["rpush", "q", .. Enumerable.Repeat(item, (OperationCodec.BytesMax >> 20) + 1)]).Kept();
            var (reply, took) = await cluster.TimeAsync(() => cluster.Nodes[1].Engine.Commands.RunAsync(request).AsTask());
            Assert.Contains("at most 100 MiB", Assert.IsType<Reply.Error>(reply).Text);
            Assert.Equal(0, took);
        });

    [Fact]
    public void The_commands_of_a_client_keep_their_order_while_one_of_them_waits_for_its_key() =>
        LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var far = cluster.KeyWhere(static owners => !owners.Contains(0));
            var near = cluster.KeyWhere(static owners => owners.Contains(0));
            for (var owner = 1; owner < 5; owner++)
            {
                cluster.Link(0, owner).DelayOf = static request => TimeSpan.FromMilliseconds(request is PeerRequest.ToOwner ? 100 : 0);
            }

            var client = cluster.SessionAt(1);
            var first = client.CallAsync($"incr {far}");
            var second = client.CallAsync($"incr {near}");
            await cluster.PassAsync(50);
            Assert.Equal(("nil", 0), await cluster.TimeAsync(() => cluster.CallAsync(2, $"get {near}")));
            Assert.Equal(["1", "1"], await Task.WhenAll(first, second));
        });
}
