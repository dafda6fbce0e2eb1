using Toystore.Core;
using Toystore.Node.Peers;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>Node 0 can reach no other node, while all can reach it. It is the hub, and the usual leader of both keys.</summary>
public sealed class OneWayTests
{
    [Fact]
    public void The_next_owner_replaces_a_leader_that_cannot_send() =>
        Run(
            async (cluster, a, _) =>
            {
                Assert.Equal("1", await cluster.AskAsync(3, $"incr {a}"));
                CutOff(cluster);
                Assert.Equal("2", await cluster.AskAsync(3, $"incr {a}"));
                Assert.IsType<WriteOutcome.Done>(await cluster[4].UpdateAsync(a, new Update.Add(1)));
                Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(0, $"incr {a}"));
                cluster.Heal();
                Assert.Equal("4", await cluster.AskAsync(3, $"incr {a}"));
            }
        );

    [Fact]
    public void The_next_hub_takes_the_slots_that_it_has_borrowed() =>
        Run(
            async (cluster, a, b) =>
            {
                Assert.Equal("[1 1]", await cluster.ExecAsync(3, $"incr {a}", $"incr {b}"));
                CutOff(cluster);
                Assert.Equal("2", await cluster.AskAsync(2, $"incr {a}"));
                Assert.Equal("[3 2]", await cluster.ExecAsync(3, $"incr {a}", $"incr {b}"));
                Assert.Equal("3", await cluster.AskAsync(4, $"incr {b}"));
                cluster.Heal();
                Assert.Equal("[4 4]", await cluster.ExecAsync(3, $"incr {a}", $"incr {b}"));
            }
        );

    [Fact]
    public void Writes_that_merge_go_to_the_next_owner() =>
        Run(
            async (cluster, a, _) =>
            {
                CutOff(cluster);
                Assert.Equal("1", await cluster.AskAsync(3, $"sadd {a} x"));
            }
        );

    private static void CutOff(TestCluster cluster)
    {
        for (var other = 1; other < cluster.Nodes.Count; other++)
        {
            cluster.Link(0, other).Rule = static _ => Passage.Refuse;
            cluster.Link(0, other).Believed = PeerState.Refusing;
        }
    }

    private static void Run(Func<TestCluster, Key, Key, Task> scenario) =>
        TestCluster.Run(VotingWorld.Five, cluster => scenario(cluster, cluster.KeyOf(0, 1, 2), cluster.KeyOf(0, 3, 4)));
}
