using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>Every job is voted on (docs/protocols/fallback.md, rule 1). Node 1 leads the key, and nodes 2 and 3 own it too.</summary>
public sealed class VotedWriteTests
{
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
        foreach (var (dying, hops) in Enumerable.Range(1, 2).SelectMany(static node => Enumerable.Range(0, 4).Select(hops => (node, hops))))
        {
            Run(
                async (cluster, key) =>
                {
                    await cluster.AskAsync(4, On(key, first));
                    cluster.Link(4, 1).Delay =
                        cluster.Link(1, 2).Delay =
                        cluster.Link(1, 3).Delay =
                            static () => TimeSpan.FromMilliseconds(HopMs);
                    var writing = cluster.CallAsync(4, On(key, write));
                    await cluster.PassAsync((hops + 0.5) * HopMs);
                    cluster.Crash(dying);
                    Assert.Equal((reply, left), (await writing, await cluster.CallAsync(4, On(key, read))));
                }
            );
        }
    }

    [Fact]
    public void A_write_of_elements_whose_reply_is_lost_gets_it_from_its_receipt() =>
        Run(
            async (cluster, key) =>
            {
                await cluster.CallAsync(4, $"sadd {key} a b");
                var batches = 0;
                cluster.Link(4, 1).Rule = request =>
                    request is PeerRequest.RunJobs && batches++ == 0 ? Passage.BreakAfter : Passage.Deliver;
                Assert.Equal(new ElementWriteOutcome.Done(1), await cluster[4].RemoveElementsAsync(key, ["a"u8.ToArray()]));
            }
        );

    [Theory]
    [InlineData("set KEY v", "del KEY")]
    [InlineData("zadd KEY 1 a", "zrem KEY a")]
    [InlineData("del KEY", "sadd KEY a")]
    public void Only_one_client_wins_a_claim_although_a_link_is_cut(string offer, string claim) =>
        Run(
            async (cluster, key) =>
            {
                await cluster.CallAsync(3, On(key, offer));
                cluster.Cut(1, 2);
                cluster.Link(1, 3).Delay = cluster.Link(2, 3).Delay = static () => TimeSpan.FromMilliseconds(5);
                var replies = await Task.WhenAll(cluster.CallAsync(1, On(key, claim)), cluster.CallAsync(2, On(key, claim)));
                Assert.Equal(["0", "1"], replies.Order());
            }
        );

    [Fact]
    public void A_leader_that_has_hung_overwrites_no_later_write() =>
        Run(
            async (cluster, key) =>
            {
                await cluster.CallAsync(4, $"hset {key} f 0");
                cluster.Isolate(1, Passage.LoseRequest);
                cluster.Fabric.Sent.Clear();
                Assert.Equal(["0", "0"], [await cluster.CallAsync(4, $"hset {key} f 1"), await cluster.CallAsync(4, $"hset {key} f 2")]);
                var late = cluster.Fabric.Sent.Find(static sent => sent.Request is PeerRequest.RunJobs);
                cluster.Heal();
                for (var tries = 0; tries < 3; tries++) // the first ones only find the ballot and the copies stale
                {
                    var deadline = Deadline.After(TimeSpan.FromSeconds(2), cluster.Nodes[4].Clock);
                    await cluster.Nodes[4].Network.CallAsync(late.To, late.Epoch, late.Request, deadline, CancellationToken.None);
                }

                Assert.Equal("2", await cluster.CallAsync(4, $"hget {key} f"));
            }
        );

    [Fact]
    public void A_consumer_group_delivers_every_acknowledged_entry() =>
        Run(
            async (cluster, key) =>
            {
                await cluster.CallAsync(1, $"xgroup create {key} g 0 mkstream");
                var acknowledged = new List<string>();
                var delivered = "";
                Action[] faults = [() => cluster.Cut(1, 2), () => cluster.Part(0, 1), () => cluster.Part(2, 4), cluster.Heal];
                foreach (var (phase, fault) in faults.Index())
                {
                    fault();
                    await Task.WhenAll(ProduceAsync(1, phase), ProduceAsync(2, phase));
                    cluster.Heal();
                    await cluster.PassAsync(20_000);
                }

                Assert.Equal(30, acknowledged.Count); // all but those of the smaller sides
                Assert.All(acknowledged, entry => Assert.Contains(entry, delivered, StringComparison.Ordinal));

                async Task ProduceAsync(int node, int phase)
                {
                    foreach (var entry in Enumerable.Range(0, 5).Select(index => $"entry{node}{phase}{index}"))
                    {
                        if (await cluster.CallAsync(node, $"xadd {key} * f {entry}") != "CLUSTERDOWN")
                        {
                            acknowledged.Add(entry);
                        }

                        var read = await cluster.CallAsync(3, $"xreadgroup group g c streams {key} >");
                        delivered += read;
                        await cluster.PassAsync(2);
                    }
                }
            }
        );

    [Fact]
    public void A_side_without_a_copy_of_a_stream_refuses_entries_that_its_groups_would_miss() =>
        Run(
            async (cluster, key) =>
            {
                await cluster.CallAsync(1, $"xgroup create {key} g 0 mkstream");
                cluster.Part(0, 4);
                await cluster.PassAsync(10_000);
                Assert.Equal("CLUSTERDOWN", await cluster.CallAsync(0, $"xadd {key} * f v"));
                Assert.Equal("1", await cluster.CallAsync(0, $"sadd {{{key}}}set member"));
            }
        );

    [Fact]
    public void An_add_stores_two_records_and_a_read_none_whatever_the_size_of_the_set() =>
        Run(
            async (cluster, key) =>
            {
                await cluster.CallAsync(1, $"sadd {key} {ThreeOwners.Members(300)}");
                await cluster.PassAsync(1000);
                cluster.Fabric.Sent.Clear();
                var disk = cluster.Nodes[2].Store.Asked;
                var before = disk.Count;
                Assert.Equal("300", await cluster.CallAsync(1, $"scard {key}"));
                Assert.InRange(cluster.Fabric.Sent.Count, 1, 2);
                Assert.Equal(before, disk.Count);

                Assert.Equal("1", await cluster.CallAsync(1, $"sadd {key} new"));
                await cluster.PassAsync(10);
                var changes = disk.Skip(before).SelectMany(static write => write.Batch.Changes.ToArray());
                Assert.Equal(2, changes.Count(static change => change.Key.Area == StoreArea.Data));
            }
        );

    [Fact]
    public void A_write_that_disks_have_no_room_for_leaves_nothing_and_fails_no_removal() =>
        Run(
            async (cluster, key) =>
            {
                await cluster.CallAsync(4, $"sadd {key} a b");
                await cluster.PassAsync(1000);
                cluster.Nodes.ForEach(static node => node.Store.Rule = static batch => batch.MakesRoom ? StoreWrite.Done : StoreWrite.Full);
                Assert.Equal(["OOM", "1"], [await cluster.CallAsync(4, $"sadd {key} c d"), await cluster.CallAsync(4, $"srem {key} a")]);
                Assert.Equal(["[b]", "1"], [await cluster.CallAsync(4, $"smembers {key}"), await cluster.CallAsync(4, $"del {key}")]);
            }
        );

    private static string On(Key key, string request) => request.Replace("KEY", $"{key}", StringComparison.Ordinal);

    private static void Run(Func<TestCluster, Key, Task> scenario) =>
        TestCluster.Run(VotingWorld.Five, cluster => scenario(cluster, cluster.KeyWhere(static owners => owners is [1, 2, 3])));
}
