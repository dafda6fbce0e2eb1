using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>Pipelines at nodes 1 and 2 while node 0, which is a leader and the hub, goes silent with proposals under way.</summary>
public sealed class SharedFailoverTests
{
    [Theory]
    [InlineData(CommandOrder.Slot, false)]
    [InlineData(CommandOrder.Slot, true)]
    [InlineData(CommandOrder.All, false)]
    [InlineData(CommandOrder.All, true)]
    public void Every_increment_gets_its_true_reply_within_two_seconds(CommandOrder order, bool areChosen) =>
        TestCluster.Run(
            VotingWorld.Five with
            {
                Members = 3,
                Settings = new ClusterSettings(order, WithoutMajority.Merge),
            },
            async cluster =>
            {
                await IncrementAllAsync(from: 1, to: 2);
                cluster.Lose(0, areChosen ? VoteKind.Store : VoteKind.Propose, 1, 2);
                var began = cluster.Time.GetTimestamp();
                var running = IncrementAllAsync(from: 3, to: 8);
                await cluster.PassAsync(5);
                Assert.False(running.IsCompleted);
                cluster.Isolate(0, Passage.LoseRequest);
                await running;
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 2000);

                Task IncrementAllAsync(int from, int to) =>
                    Task.WhenAll(Enumerable.Range(0, 6).Select(client => IncrementAsync(client, from, to)));

                async Task IncrementAsync(int number, int from, int to)
                {
                    var commands = cluster.Nodes[1 + (number % 2)].Engine.Commands;
                    var client = new ClientState { OrdersAllSlots = order == CommandOrder.All };
                    for (var expected = from; expected <= to; expected++)
                    {
                        var jobs = Enumerable
                            .Range(0, 16)
                            .Select(key => new Job([Asking.WordsOf($"incr {number}:{key}")]) { Client = client });
                        var replies = await Task.WhenAll(jobs.Select(job => commands.RunAsync(job).AsTask()));
                        Assert.Equal([$"{expected}"], replies.Select(Asking.Text).Distinct());
                    }
                }
            }
        );
}
