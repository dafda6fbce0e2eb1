using Toystore.Commands;
using Toystore.Core;
using Toystore.Node;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>Jobs whose leader is lost on their way (docs/protocols/atomic.md, rule 14). Node 1 leads the list, and node 4 sends.</summary>
public sealed class ReceiptTests
{
    [Theory]
    [InlineData(Passage.BreakBefore)]
    [InlineData(Passage.BreakAfter)]
    [InlineData(Passage.LoseRequest)]
    [InlineData(Passage.LoseReply)]
    public void A_pop_takes_one_item_and_returns_it(Passage passage) =>
        Run(
            async (cluster, list) =>
            {
                FailOnce(cluster.Link(4, 1), passage);
                Assert.Equal(["a", "[b c]"], [await cluster.AskAsync(4, $"lpop {list}"), await cluster.AskAsync(4, $"lrange {list} 0 -1")]);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_pop_outlives_its_leader(bool isChosen) =>
        Run(
            async (cluster, list) =>
            {
                cluster.Lose(1, isChosen ? VoteKind.Store : VoteKind.Propose, 2, 3);
                var pop = cluster.AskAsync(4, $"lpop {list}");
                await cluster.PassAsync(50);
                cluster.Crash(1);
                Assert.Equal(["a", "[b c]"], [await pop, await cluster.AskAsync(4, $"lrange {list} 0 -1")]);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_transaction_across_slots_and_a_push_outlive_the_hub(bool isChosen) =>
        Run(
            async (cluster, list) =>
            {
                await cluster.ExecAsync(4, "incr count", $"lpop {list}");
                await cluster.AskAsync(3, $"rpush {list} d");
                cluster.Lose(0, isChosen ? VoteKind.Store : VoteKind.Propose, 1, 2, 3, 4);
                var asked = Task.WhenAll(cluster.ExecAsync(4, "incr count", $"lpop {list}"), cluster.AskAsync(3, $"rpush {list} e"));
                await cluster.PassAsync(50);
                cluster.Crash(0);
                Assert.Equal(("[2 b]", "[c d e]"), ((await asked)[0], await cluster.AskAsync(4, $"lrange {list} 0 -1")));
            }
        );

    [Theory]
    [InlineData(0)]
    [InlineData(20)] // its receipt has expired
    public void A_batch_that_arrives_after_it_was_sent_again_does_not_run(int minutes) =>
        Run(
            async (cluster, list) =>
            {
                FailOnce(cluster.Link(4, 1), Passage.BreakBefore);
                cluster.Fabric.Sent.Clear();
                Assert.Equal("a", await cluster.AskAsync(4, $"lpop {list}"));
                var late = cluster.Fabric.Sent.Find(static sent => sent.Request is PeerRequest.RunJobs);
                await cluster.PassAsync(minutes * 60_000);
                var deadline = Deadline.After(TimeSpan.FromSeconds(2), cluster.Nodes[4].Clock);
                Assert.IsType<PeerReply.Ran>(
                    await cluster.Nodes[4].Network.CallAsync(late.To, late.Epoch, late.Request, deadline, CancellationToken.None)
                );
                Assert.Equal("[b c]", await cluster.AskAsync(4, $"lrange {list} 0 -1"));
            }
        );

    [Fact]
    public void A_change_that_is_too_large_for_one_proposal_is_not_run_again() =>
        Run(
            async (cluster, list) =>
            {
                FailOnce(cluster.Link(4, 1), Passage.BreakAfter);
                Assert.Equal("UNKNOWN", await cluster.ExecAsync(4, $"lpop {list}", $"rpush {list} {ThreeOwners.Members(11_000)}"));
                Assert.Equal("11002", await cluster.AskAsync(4, $"llen {list}"));
            }
        );

    [Fact]
    public void A_sender_whose_clock_is_far_behind_does_without_receipts() =>
        Run(
            async (cluster, list) =>
            {
                cluster.Nodes[4].Engine.Clock.Judge(static trust => trust with { Limit = TimeSpan.FromHours(1) });
                cluster.Nodes[4].Clock.Ahead = TimeSpan.FromMinutes(-6);
                Assert.Equal(["a", "b"], [await cluster.AskAsync(4, $"lpop {list}"), await cluster.AskAsync(4, $"lpop {list}")]);
            }
        );

    [Fact]
    public void No_client_sees_a_receipt() =>
        Run(
            async (cluster, list) =>
            {
                await cluster.AskAsync(4, $"lpop {list}");
                var names = await cluster.Nodes[1].Store.Kept.NamesAsync(default, default, int.MaxValue, CancellationToken.None);
                var receipt = Assert.Single(names!.Select(static name => Key.From(name.Span.ToArray())), Receipt.IsKey);
                var script = Words.Of("eval", "return redis.call('get', ARGV[1])", 1, list, receipt);
                Assert.Equal(Errors.ReservedKey, await cluster.Nodes[4].Engine.Commands.RunAsync(script));
                Assert.Equal([list], Assert.IsType<ListOutcome.Page>(await cluster[4].ListAsync(new ListOptions())).Keys);
            }
        );

    // The first batch that writes fails.
    private static void FailOnce(Link link, Passage passage)
    {
        var batches = 0;
        link.Rule = request =>
            request is PeerRequest.RunJobs jobs && JobCodec.DecodeJobs(jobs.Jobs)!.IsWrite && batches++ == 0 ? passage : Passage.Deliver;
    }

    private static void Run(Func<TestCluster, Key, Task> scenario) => TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var list = cluster.KeyOf(1, 2, 3);
            await cluster.AskAsync(1, $"rpush {list} first a b c");
            await cluster.AskAsync(1, $"lpop {list}");
            await scenario(cluster, list);
        });
}
