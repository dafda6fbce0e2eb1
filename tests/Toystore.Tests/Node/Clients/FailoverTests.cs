using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Clients;

/// <summary>Operations whose leader, or whose way to it, fails. Node 0 leads at first, and node 4 sends unless noted.</summary>
public sealed class FailoverTests
{
    [Theory]
    [InlineData(Passage.BreakBefore)]
    [InlineData(Passage.BreakAfter)]
    [InlineData(Passage.LoseRequest)]
    [InlineData(Passage.LoseReply)]
    public void A_pop_whose_call_is_lost_takes_one_item_and_returns_it(Passage passage) => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            await cluster.AskAsync(4, "rpush list a b c");
            cluster.Link(4, 0).FailNextBatch(passage);

            Assert.Equal(["a", "[b c]"], [await cluster.AskAsync(4, "lpop list"), await cluster.AskAsync(4, "lrange list 0 -1")]);
        });

    [Fact]
    public void A_batch_with_an_open_try_goes_on_naming_the_length_of_the_log_before_it() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            await cluster.AskAsync(4, "incr n");
            var named = new List<long>();
            cluster.Link(4, 0).Rule = request =>
            {
                if (request is not PeerRequest.RunBatch(var bytes) || request.Operations() == 0)
                {
                    return Passage.Deliver;
                }

                var from = new ByteReader(bytes[1..]);
                named.Add(BatchTry.Read(ref from).Known);
                return named.Count == 1 ? Passage.BreakAfter : Passage.Deliver;
            };

            Assert.Equal("2", await cluster.AskAsync(4, "incr n"));
            Assert.Equal([named[0], named[0]], named);
        });

    [Fact]
    public void A_large_transaction_whose_reply_is_lost_runs_once() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            await cluster.AskAsync(4, "rpush list a b c");
            cluster.Link(4, 0).FailNextBatch(Passage.BreakAfter);

            Assert.Equal("[a 11002]", await cluster.ExecAsync(4, "lpop list", $"rpush list {ThreeOwners.Members(11_000)}"));
            Assert.Equal("11002", await cluster.AskAsync(4, "llen list"));
        });

    [Fact]
    public void A_write_of_elements_whose_reply_is_lost_gets_it_from_its_receipt() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            await cluster.CallAsync(4, "sadd set a b");
            cluster.Link(4, 0).FailNextBatch(Passage.BreakAfter);

            Assert.Equal(new ElementWriteOutcome.Done(1), await cluster[4].RemoveElementsAsync("set", ["a"u8.ToArray()]));
        });

    [Theory]
    [InlineData("set KEY v", "del KEY", "1", "exists KEY", "0")]
    [InlineData("set KEY 1", "incr KEY", "2", "get KEY", "2")]
    [InlineData("sadd KEY a", "sadd KEY b", "1", "smembers KEY", "[a b]")]
    [InlineData("zadd KEY 1 a 2 b", "zrem KEY a", "1", "zcard KEY", "1")]
    [InlineData("rpush KEY a", "rpush KEY b", "2", "lrange KEY 0 -1", "[a b]")]
    [InlineData("xadd KEY 9000000000000-1 f v", "xadd KEY * f v", "9000000000000-2", "xlen KEY", "2")]
    public void A_write_gets_its_true_reply_whichever_other_node_dies_at_whichever_step(
        string first,
        string write,
        string reply,
        string read,
        string left
    )
    {
        const int HopMs = 10;
        foreach (var (dying, hops) in Enumerable.Range(0, 2).SelectMany(static node => Enumerable.Range(0, 4).Select(hops => (node, hops))))
        {
            Run(
                async (cluster, key) =>
                {
                    await cluster.AskAsync(4, On(key, first));
                    foreach (var link in cluster.Fabric.Links)
                    {
                        link.Delay = static () => TimeSpan.FromMilliseconds(HopMs);
                    }

                    var writing = cluster.CallAsync(4, On(key, write));
                    await cluster.PassAsync((hops + 0.5) * HopMs);
                    cluster.Crash(dying);
                    Assert.Equal((reply, left), (await writing, await cluster.CallAsync(4, On(key, read))));
                }
            );
        }
    }

    [Theory]
    [InlineData("set KEY v", "del KEY")]
    [InlineData("zadd KEY 1 a", "zrem KEY a")]
    [InlineData("del KEY", "sadd KEY a")]
    public void Only_one_client_wins_a_claim_although_a_link_is_cut(string offer, string claim) =>
        Run(
            async (cluster, key) =>
            {
                await cluster.CallAsync(3, On(key, offer));
                cluster.Cut(0, 2);
                cluster.Link(1, 3).Delay = cluster.Link(2, 3).Delay = static () => TimeSpan.FromMilliseconds(5);
                var replies = await Task.WhenAll(cluster.CallAsync(1, On(key, claim)), cluster.CallAsync(2, On(key, claim)));
                Assert.Equal(["0", "1"], replies.Order());
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Pipelined_increments_get_their_true_replies_within_two_seconds_of_a_hang(bool areStored) =>
        LogWorld.Run(async cluster =>
        {
            await IncrementAllAsync(from: 1, to: 2);
            foreach (var follower in (int[])[1, 2])
            {
                var link = areStored ? cluster.Link(follower, 0) : cluster.Link(0, follower);
                link.Rule = static request => request is PeerRequest.ToVoter ? Passage.LoseRequest : Passage.Deliver;
            }

            var began = cluster.Time.GetTimestamp();
            var running = IncrementAllAsync(from: 3, to: 8);
            await cluster.PassAsync(5);
            Assert.False(running.IsCompleted);
            cluster.Isolate(0, Passage.LoseRequest);
            await running;

            Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 2000);

            Task IncrementAllAsync(int from, int to) =>
                Task.WhenAll(Enumerable.Range(0, 6).Select(client => IncrementAsync(client, from, to)));

            async Task IncrementAsync(int client, int from, int to)
            {
                var session = cluster.SessionAt(1 + (client % 2));
                for (var expected = from; expected <= to; expected++)
                {
                    var replies = await Task.WhenAll(Enumerable.Range(0, 16).Select(key => session.CallAsync($"incr {client}:{key}")));
                    Assert.Equal([$"{expected}"], replies.Distinct());
                }
            }
        });

    [Fact]
    public void A_leader_that_has_hung_overwrites_no_later_write() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            await cluster.CallAsync(4, "hset hash f 0");
            cluster.Isolate(0, Passage.LoseRequest);
            cluster.Fabric.Sent.Clear();
            Assert.Equal(["0", "0"], [await cluster.CallAsync(4, "hset hash f 1"), await cluster.CallAsync(4, "hset hash f 2")]);
            var late = cluster.Fabric.Sent.Find(static sent => sent.Request.Operations() > 0);

            cluster.Heal();
            var deadline = Deadline.After(TimeSpan.FromSeconds(2), cluster.Nodes[4].Clock);
            await cluster.Nodes[4].Network.CallAsync(late.To, late.Epoch, late.Request, deadline, CancellationToken.None);

            Assert.Equal("2", await cluster.CallAsync(4, "hget hash f"));
        });

    [Fact]
    public void A_leader_that_cannot_send_is_replaced() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            Assert.Equal("1", await cluster.AskAsync(3, "incr a"));
            for (var other = 1; other < cluster.Nodes.Count; other++)
            {
                cluster.Link(0, other).Rule = static _ => Passage.Refuse;
                cluster.Link(0, other).Believed = PeerState.Refusing;
            }

            Assert.Equal("[2 1]", await cluster.ExecAsync(3, "incr a", "sadd b x"));
            Assert.IsType<WriteOutcome.Done>(await cluster[4].UpdateAsync("a", new Update.Add(1)));
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(0, "incr a"));
            cluster.Heal();
            Assert.Equal("4", await cluster.AskAsync(3, "incr a"));
        });

    [Theory]
    [InlineData(3, Passage.Refuse, 2)]
    [InlineData(3, Passage.LoseRequest, 2)]
    [InlineData(5, Passage.Refuse, 1, 2)]
    [InlineData(5, Passage.LoseRequest, 1, 2)]
    public void Every_node_serves_everything_while_the_leader_reaches_only_a_majority(int members, Passage passage, params int[] cut) =>
        LogWorld.Run(new ClusterShape(members), async cluster =>
        {
            var work = new EveryRequest(cluster);
            await work.RunAsync();
            CutOff(cluster, passage, cut);
            await cluster.PassAsync(2500);

            await work.RunAsync();

            cluster.Heal();
            await work.RunAsync();
        });

    [Theory]
    [InlineData(3, Passage.Refuse)]
    [InlineData(5, Passage.Refuse)]
    [InlineData(5, Passage.LoseRequest)]
    public void Every_node_serves_everything_while_the_last_leader_has_a_new_disk_and_one_cut_link(int members, Passage passage) =>
        LogWorld.Run(new ClusterShape(members), async cluster =>
        {
            var work = new EveryRequest(cluster);
            await work.RunAsync();
            await cluster.StopAsync(0);
            cluster.Cut(0, 2);
            await cluster.StartWithAsync(0, disk: null);
            CutOff(cluster, passage, 2);
            await cluster.PassAsync(12_000);

            await work.RunAsync();
        });

    [Fact]
    public void Updates_go_on_through_a_quick_rolling_restart() =>
        LogWorld.Run(async cluster =>
        {
            for (var node = 0; node < 3; node++)
            {
                await cluster.StopAsync(node);
                await cluster.StartAsync(node);
                for (var step = 0; step < 20; step++)
                {
                    Assert.IsType<WriteOutcome.Done>(await cluster[step % 3].UpdateAsync("k", new Update.Add(1)));
                    await cluster.PassAsync(100);
                }
            }
        });

    [Fact]
    public void A_queue_goes_on_while_its_last_leader_returns_and_catches_up() =>
        LogWorld.Run(async cluster =>
        {
            Assert.Equal("400", await cluster.AskAsync(2, $"rpush queue {string.Join(' ', Enumerable.Repeat("item", 400))}"));
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Crash(0);
            await cluster.AskAsync(2, "lpop queue 200");
            await cluster.PassAsync(LogWorld.Settling);

            await cluster.StartAsync(0);
            for (var item = 0; item < 100; item++)
            {
                var (replies, milliseconds) = await cluster.TimeAsync(() => cluster.ExecAsync(item % 3, "rpush queue last", "lpop queue"));
                Assert.Equal("[201 item]", replies);
                Assert.InRange(milliseconds, 0, 2000);
                await cluster.PassAsync(100);
            }
        });

    [Fact]
    public void An_increment_needs_W_voters_where_that_is_more_than_a_majority() =>
        LogWorld.Run(new ClusterShape(Members: 5, N: 5, R: 2, W: 4), async cluster =>
        {
            await cluster.AskAsync(0, "incr k");
            cluster.Part(3, 4);

            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(0, "incr k"));
            cluster.Heal();
            await cluster.PassAsync(LogWorld.Settling);
            Assert.Equal("1", await cluster.ReadAsync(0, "k"));
        });

    [Fact]
    public void A_sender_whose_clock_is_far_behind_gets_its_replies() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            await cluster.AskAsync(4, "rpush list a b");
            cluster.Nodes[4].Engine.Clock.Judge(static trust => trust with { Limit = TimeSpan.FromHours(1) });
            cluster.Nodes[4].Clock.Ahead = TimeSpan.FromMinutes(-6);

            Assert.Equal(["a", "b"], [await cluster.AskAsync(4, "lpop list"), await cluster.AskAsync(4, "lpop list")]);
        });

    private static void CutOff(TestCluster cluster, Passage passage, params int[] others)
    {
        var state = passage == Passage.Refuse ? PeerState.Refusing : PeerState.Suspect;
        foreach (var other in others)
        {
            cluster.Cut(0, other, passage);
            cluster.Link(0, other).Believed = cluster.Link(other, 0).Believed = state;
        }
    }

    private static string On(Key key, string request) => request.Replace("KEY", $"{key}", StringComparison.Ordinal);

    private static void Run(Func<TestCluster, Key, Task> scenario) =>
        LogWorld.Run(LogWorld.Five, cluster => scenario(cluster, cluster.KeyWhere(static owners => owners is [1, 2, 3])));
}
