using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Node.Running;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>
/// Five nodes with stale reads. All calls from one owner of the slot <c>{t}</c> and one other node to the rest time out. Nothing falls
/// back until there is evidence that those are out of reach (fallback.md).
/// </summary>
public sealed class SlowOwnerTests
{
    private static readonly ClusterShape Five = new(Members: 5) { Set = static options => options.StaleReads = true };

    public static TheoryData<Passage, bool> Failures =>
        new()
        {
            { Passage.LoseRequest, true },
            { Passage.LoseRequest, false },
            { Passage.BreakBefore, true },
            { Passage.BreakBefore, false },
        };

    [Theory]
    [MemberData(nameof(Failures))]
    public void A_read_is_stale_only_with_evidence(Passage failure, bool isAtOwner) =>
        Run(failure, isAtOwner, static async (cluster, node) =>
        {
            var ordered = new ReadOptions { IsOfRedis = true };
            Assert.True(await cluster[node].GetAsync("{t}string", ordered) is ReadOutcome.Unavailable { IsTransient: true });
            Assert.Equal("TRYAGAIN", await AskAsync(cluster, node, "smembers {t}set"));
            Assert.Equal(0, cluster.Nodes.Sum(static each => each.Engine.Counters.StaleReads));

            AddEvidence(cluster);
            Assert.Equal("v", TestCluster.Text(await cluster[node].GetAsync("{t}string", ordered)));
            Assert.Equal("[x]", await AskAsync(cluster, node, "smembers {t}set"));
        });

    [Theory]
    [MemberData(nameof(Failures))]
    public void A_write_falls_back_only_with_evidence(Passage failure, bool isAtOwner) =>
        Run(failure, isAtOwner, static async (cluster, node) =>
        {
            var last = new WriteOptions { Policy = ConflictPolicy.LastWriteWins };
            Assert.IsNotType<WriteOutcome.Done>(await cluster[node].PutAsync("{t}string", TestCluster.Value("w"), last));
            Assert.NotEqual("1", await AskAsync(cluster, node, "sadd {t}set y"));
            Assert.Equal(0, cluster.Nodes.Sum(static each => each.Engine.Counters.Fallbacks));

            AddEvidence(cluster);
            Assert.IsType<WriteOutcome.Done>(await cluster[node].PutAsync("{t}string", TestCluster.Value("w"), last));
            Assert.Equal("1", await AskAsync(cluster, node, "sadd {t}set z"));
        });

    [Fact]
    public void A_node_whose_calls_all_time_out_does_not_serve_a_key_that_was_deleted_without_it() =>
        TestCluster.Run(Five with { Members = 3 }, static async cluster =>
        {
            await cluster.PutAsync(0, "login", "alive", w: 3);
            cluster.Isolate(2, Passage.LoseRequest);
            Assert.Equal("1", await AskAsync(cluster, 0, "del login"));
            Assert.IsType<ReadOutcome.Unavailable>(await cluster[2].GetAsync("login"));
            Assert.IsType<ReadOutcome.Unavailable>(await cluster[2].GetAsync("login", new ReadOptions { IsOfRedis = true }));
            Assert.Equal("TRYAGAIN", await AskAsync(cluster, 2, "get login"));
        });

    private static void Run(Passage failure, bool isAtOwner, Func<TestCluster, int, Task> scenario) =>
        TestCluster.Run(Five, async cluster =>
        {
            await cluster.PutAsync(0, "{t}string", "v", w: 3);
            await cluster.AskAsync(0, "sadd {t}set x");
            await cluster.PassAsync(LogWorld.Settling);
            foreach (var link in LinksToSlowNodes(cluster))
            {
                link.Rule = _ => failure;
                link.Believed = PeerState.Suspect;
            }

            await scenario(cluster, SideOf(cluster)[isAtOwner ? 0 : 1]);
        });

    // A link whose peer ignores pings sends no more requests of clients.
    private static void AddEvidence(TestCluster cluster)
    {
        foreach (var link in LinksToSlowNodes(cluster))
        {
            link.Rule = static _ => Passage.Refuse;
            link.IsSilent = true;
        }
    }

    // An owner and another node, neither of which leads.
    private static int[] SideOf(TestCluster cluster) =>
        [cluster.OwnersOf("{t}").Max(), Enumerable.Range(0, 5).Except(cluster.OwnersOf("{t}")).Max()];

    private static List<Link> LinksToSlowNodes(TestCluster cluster) =>
        [.. Enumerable.Range(0, 5).Except(SideOf(cluster)).SelectMany(slow => SideOf(cluster).Select(from => cluster.Link(from, slow)))];

    // As a client sends it: the node's own commands are never stale.
    private static async Task<string> AskAsync(TestCluster cluster, int node, string request) =>
        Asking.Text(await cluster.Nodes[node].Engine.Commands.RunAsync(new Operation([Asking.WordsOf(request)])));
}
