using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Requests;

/// <summary>
/// Plain requests beside rounds (docs/protocols/holds.md). Nodes 0 to 2 own the key, whose value is 1. Node 0 leads, and its clock is
/// ahead, so that a round which misses a write undoes it.
/// </summary>
public sealed partial class PlainOrderTests
{
    /// <summary>The client's node, an owner or not, and whether the request tries a batch first.</summary>
    public static TheoryData<int, bool> Paths =>
        new()
        {
            { 2, false },
            { 2, true },
            { 4, false },
            { 4, true },
        };

    [Theory]
    [MemberData(nameof(Paths))]
    public void A_free_key_needs_no_leader_and_one_disk_write_at_each_owner(int node, bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                cluster.Nodes.ForEach(static each => each.Store.Asked.Clear());
                Assert.Equal("OK", await SetAsync(cluster, node, key, "5", isBatched));
                await cluster.PassAsync(10);
                Assert.Equal("5", await GetAsync(cluster, node, key, isBatched));
                Assert.DoesNotContain(cluster.Fabric.Sent, static sent => IsOfRound(sent.Request));
                var messages = node == 2 ? 4 : 6; // two for each owner that is another node
                Assert.Equal((messages, 3), (cluster.Fabric.Sent.Count, cluster.Nodes.Sum(static each => each.Store.Asked.Count)));
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_coordinator_whose_clock_is_below_the_marks_mints_above_them_at_once(bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                foreach (var node in cluster.Nodes[..2])
                {
                    await node.Engine.Marks.RaiseAsync(HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow().AddHours(1))));
                }

                Assert.Equal("OK", await SetAsync(cluster, 2, key, "50", isBatched));
                Assert.Equal(2, cluster.Fabric.Sent.Count(static sent => IsStore(sent.Request)));
            }
        );

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 1)]
    [InlineData(3, 3)]
    [InlineData(5, 3)]
    [InlineData(5, 5)]
    public void A_healthy_cluster_refuses_nothing_because_clients_contend_for_a_key(int members, int copies) =>
        TestCluster.Run(new ClusterShape(members, copies, (copies / 2) + 1, (copies / 2) + 1), async cluster =>
        {
            var random = new Random(1);
            for (var link = 0; link < members * members; link++)
            {
                cluster.Link(link / members, link % members).Delay = () => TimeSpan.FromMilliseconds(random.NextDouble() * 3);
            }

            await Task.WhenAll(Enumerable.Range(0, 12).Select(client => ContendAsync(cluster, client % members, random)));
            Assert.Equal(0, Fallbacks(cluster));
        });

    private static async Task ContendAsync(TestCluster cluster, int node, Random random)
    {
        const string Hot = "lww:hot";
        for (var request = 0; request < 60; request++)
        {
            await cluster.PassAsync(random.Next(4 * request)); // from a key that is always held to one that is mostly free
            var reply = random.Next(8) switch
            {
                0 => await cluster.CallAsync(node, $"incr {Hot}"),
                1 => await cluster.CallAsync(node, $"del {Hot}"),
                2 => TextOf(await cluster[node].PutAsync(Hot, TestCluster.Value("7"))),
                3 or 4 => await GetAsync(cluster, node, Hot, isBatched: request % 2 == 0),
                _ => await SetAsync(cluster, node, Hot, "100", isBatched: request % 2 == 0),
            };
            Assert.Matches(@"^(OK|nil|\d+)$", reply);
        }
    }

    private static void Run(Func<TestCluster, Key, Task> scenario, ClusterShape? shape = null, string prefix = "key") =>
        TestCluster.Run(shape ?? VotingWorld.Five, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners[0] == 0 && owners.Max() == 2, prefix);
            Assert.Equal("1", await cluster.AskAsync(0, $"incr {key}"));
            await cluster.PassAsync(250);
            cluster.Nodes[0].Clock.Ahead = TimeSpan.FromMilliseconds(400);
            cluster.Fabric.Sent.Clear();
            await scenario(cluster, key);
        });

    // Begins an INCR that is chosen, and whose records reach the other owners after 100 ms.
    private static async Task<Task<string>> BeginSlowRoundAsync(TestCluster cluster, Key key)
    {
        Delay(cluster, 0, static request => request is PeerRequest.Votes { Kind: VoteKind.Store } ? 100 : 0);
        var increment = cluster.AskAsync(0, $"incr {key}");
        await cluster.PassAsync(10);
        return increment;
    }

    private static async Task<string> IncrementWithoutNode2Async(TestCluster cluster, Key key)
    {
        cluster.Link(0, 2).Rule = static _ => Passage.Refuse;
        await cluster.PassAsync(30);
        return await cluster.AskAsync(0, $"incr {key}");
    }

    // Delays a node's requests to the owners by so many milliseconds.
    private static void Delay(TestCluster cluster, int from, Func<PeerRequest, int> delayOf)
    {
        foreach (var to in Enumerable.Range(0, 3).Where(to => to != from))
        {
            Delay(cluster.Link(from, to), delayOf);
        }
    }

    // A link asks for the delay of a request right after its rule. Answers take no time.
    private static void Delay(Link link, Func<PeerRequest, int> delayOf)
    {
        var next = 0;
        link.Delay = () => TimeSpan.FromMilliseconds(Interlocked.Exchange(ref next, 0));
        link.Rule = request =>
        {
            next = delayOf(request);
            return Passage.Deliver;
        };
    }

    private static bool IsStore(PeerRequest request) => request is PeerRequest.Store or PeerRequest.StorePlain;

    private static bool IsOfRound(PeerRequest request) => request is PeerRequest.RunJobs or PeerRequest.Votes or PeerRequest.ToLeader;

    private static long Fallbacks(TestCluster cluster) => cluster.Nodes.Sum(static node => node.Engine.Counters.Fallbacks);

    private static string TextOf(WriteOutcome outcome) => outcome is WriteOutcome.Done ? "OK" : Asking.Text(Errors.Of(outcome));

    private static async Task<string> SetAsync(TestCluster cluster, int node, Key key, string value, bool isBatched = false)
    {
        var batch = cluster.Nodes[node].Engine.BatchAfter(null);
        if (isBatched && batch.TryWrite(key, Encoding.UTF8.GetBytes(value)))
        {
            await batch.EndAsync();
            if (batch.AttemptOf(0).Outcome is { } outcome)
            {
                return TextOf(outcome);
            }
        }

        return await cluster.CallAsync(node, $"set {key} {value}");
    }

    private static async Task<string> GetAsync(TestCluster cluster, int node, Key key, bool isBatched = false)
    {
        var batch = cluster.Nodes[node].Engine.BatchAfter(null);
        var buffer = new byte[1000];
        if (isBatched && batch.TryRead(key, buffer, out var range) is not BatchRead.NotTaken and var read)
        {
            await batch.EndAsync();
            if (batch.IsConfirmed(0))
            {
                return batch.TryValueOf(0, out var sent) ? Asking.Text(Reply.OrNull(sent))
                    : read == BatchRead.Found ? Encoding.UTF8.GetString(buffer[range])
                    : "nil";
            }
        }

        return await cluster.CallAsync(node, $"get {key}");
    }
}
