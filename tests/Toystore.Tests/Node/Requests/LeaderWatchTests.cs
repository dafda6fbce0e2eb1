using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Requests;

/// <summary>Node 0 is the leader and the hub. Node 4, which is no owner, sends the requests.</summary>
public sealed class LeaderWatchTests
{
    [Fact]
    public void Writes_outlast_a_leader_that_stalls_for_more_than_a_second() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Link(4, 0).Hold();
                cluster.Link(0, 4).Hold();
                var increment = cluster.AskAsync(4, $"incr {key}");
                var update = cluster[4].UpdateAsync((Key)$"{{{key}}}other", new Update.Add(1)).AsTask();
                await cluster.PassAsync(1400);
                cluster.Heal();
                Assert.Equal("2", await increment);
                Assert.IsType<WriteOutcome.Done>(await update);
            }
        );

    [Fact]
    public void A_leader_that_sends_requests_but_answers_none_is_given_up_later_and_within_two_seconds() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Link(4, 0).Hold();
                var began = cluster.Time.GetTimestamp();
                var increment = cluster.AskAsync(4, $"incr {key}");
                while (!increment.IsCompleted)
                {
                    await cluster.PassAsync(100);
                    await cluster.PutAsync(0, cluster.KeyOf(0, 3, 4), "v");
                }

                Assert.Equal(["2", "3"], [await increment, await cluster.AskAsync(4, $"incr {key}")]);
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalSeconds, 1.5, 2);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_hung_leader_or_hub_is_replaced_within_two_seconds(bool isHub) =>
        Run(
            async (cluster, key) =>
            {
                var other = cluster.KeyOf(0, 2, 3);
                Task<string> AskAsync() =>
                    isHub ? cluster.ExecAsync(4, $"incr {key}", $"incr {other}") : cluster.AskAsync(4, $"incr {key}");

                await AskAsync();
                cluster.Isolate(0, Passage.LoseRequest);
                var began = cluster.Time.GetTimestamp();
                Assert.Equal(isHub ? "[3 2]" : "3", await AskAsync());
                Assert.Equal(isHub ? "[4 3]" : "4", await AskAsync());
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalSeconds, 1, 1.8);
            }
        );

    [Theory]
    [InlineData(10, 100, false, true)]
    [InlineData(30, 100, true, false)] // the bytes of late or large answers arrive
    [InlineData(4, 5000, false, false)] // this process is paused again and again
    public void A_node_is_silent_only_if_nothing_arrives_while_this_one_runs(int ticks, int tickMs, bool isHeard, bool isSilent) =>
        Run(
            async (cluster, _) =>
            {
                var time = new FakeTimeProvider();
                var peers = new PeersWithoutAnswers();
                var current = cluster.Nodes[4].Engine.Current;
                var watch = new LeaderWatch(cluster.Nodes[0].Id, current, peers, time, static _ => { });
                var call = watch
                    .CallAsync(
                        current.Now.Epoch,
                        PeerRequest.Probe.Instance,
                        Deadline.After(TimeSpan.FromMinutes(1), time),
                        canBeRepeated: true
                    )
                    .AsTask();
                for (var tick = 0; tick < ticks; tick++)
                {
                    peers.LastHeard = isHeard ? time.GetTimestamp() + 1 : 0;
                    time.Advance(TimeSpan.FromMilliseconds(tickMs));
                    await cluster.PassAsync(1);
                }

                Assert.Equal((isSilent, isSilent), (watch.IsSilent, call.IsCompleted));
            }
        );

    private static void Run(Func<TestCluster, Key, Task> scenario) => TestCluster.Run(VotingWorld.Five, async cluster =>
        {
            var key = cluster.KeyOf(0, 1, 2);
            Assert.Equal("1", await cluster.AskAsync(4, $"incr {key}"));
            await scenario(cluster, key);
        });

    private sealed class PeersWithoutAnswers : IPeers
    {
        public long LastHeard { get; set; }

        public ValueTask<PeerReply> CallAsync(
            NodeId to,
            Epoch epoch,
            PeerRequest request,
            Deadline deadline,
            CancellationToken cancellationToken
        )
        {
            var reply = new TaskCompletionSource<PeerReply>();
            cancellationToken.Register(() => reply.SetResult(new PeerReply.Lost("Cancelled.")));
            return new(reply.Task);
        }

        public PeerHealth Health(NodeId node) => new(PeerState.Up, TimeSpan.Zero, 0, null) { LastHeard = LastHeard };
    }
}
