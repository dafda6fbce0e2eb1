using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Requests;

/// <content>Requests fall back only without a majority.</content>
public sealed partial class PlainOrderTests
{
    [Theory]
    [MemberData(nameof(Paths))]
    public void A_key_that_was_held_when_a_partition_began_is_written_and_read_at_once(int node, bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                cluster.Lose(0, VoteKind.Store, 2);
                cluster.Lose(0, VoteKind.Propose, 1);
                Assert.Equal("2", await cluster.AskAsync(0, $"incr {key}"));
                Assert.True(
                    await cluster[2].GetAsync(key, new ReadOptions { IsOrdered = true }) is ReadOutcome.Unavailable { IsHeld: true }
                );
                cluster.Part(2, 4);
                var began = cluster.Time.GetTimestamp();
                Assert.Equal("OK", await SetAsync(cluster, node, key, "50", isBatched));
                Assert.Equal(1, Fallbacks(cluster));
                Assert.Equal("50", await GetAsync(cluster, node, key, isBatched));
                Assert.IsType<WriteOutcome.Done>(await cluster[node].DeleteAsync(key));
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 10);
            },
            prefix: "lww:"
        );

    [Theory]
    [MemberData(nameof(Paths))]
    public void The_setting_refuse_ends_fallbacks_and_stale_reads_for_Redis_clients_only(int node, bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                Assert.Equal("OK", await SetAsync(cluster, node, key, "2", isBatched));
                await cluster.PassAsync(10);
                cluster.Part(2, 4);
                Assert.StartsWith("CLUSTERDOWN", await SetAsync(cluster, node, key, "50", isBatched), StringComparison.Ordinal);
                Assert.Equal("2", await cluster.ReadAsync(node, key));
                await cluster.PutAsync(node, key, "60");
                Assert.StartsWith("CLUSTERDOWN", await GetAsync(cluster, node, key, isBatched), StringComparison.Ordinal);
            },
            VotingWorld.Five with
            {
                Settings = new ClusterSettings(CommandOrder.Slot, WithoutMajority.Refuse),
                Set = static options => options.StaleReads = true,
            },
            "lww:"
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_owner_that_is_cut_off_does_not_fall_back_for_a_node_that_reaches_a_majority(bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                cluster.Cut(2, 0);
                cluster.Cut(2, 1);
                for (var value = 0; value < 20; value++)
                {
                    Assert.Equal("OK", await SetAsync(cluster, 4, key, $"{value}", isBatched));
                    Assert.Equal($"{value}", await GetAsync(cluster, 0, key));
                }

                Assert.Contains(cluster.Fabric.Sent, sent => sent.To == cluster.Nodes[2].Id && sent.Request is PeerRequest.CoordinateWrite);
                Assert.Equal(0, Fallbacks(cluster));
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_GET_that_a_majority_has_answered_goes_to_the_leader_rather_than_be_stale(bool losesWriteBack) =>
        Run(
            async (cluster, key) =>
            {
                cluster.Link(2, 1).Rule = request =>
                    IsStore(request) || (request is PeerRequest.ReadContainer && !losesWriteBack) ? Passage.LoseRequest : Passage.Deliver;
                Assert.Equal("OK", await SetAsync(cluster, 2, key, "50"));
                cluster.Link(2, 0).Rule = static request => request is PeerRequest.OfKey ? Passage.Overload : Passage.Deliver;
                Assert.Equal(("50", 0), (await GetAsync(cluster, 2, key), cluster.Nodes[2].Engine.Counters.StaleReads));
            },
            VotingWorld.Five with
            {
                Set = static options => options.StaleReads = true,
            }
        );

    [Fact]
    public void An_applications_write_does_not_fall_back_because_the_leader_is_cut_off() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Lose(0, VoteKind.Store, 2);
                cluster.Lose(0, VoteKind.Propose, 1);
                Assert.Equal("2", await cluster.AskAsync(0, $"incr {key}"));
                cluster.Link(0, 1).Rule = cluster.Link(0, 2).Rule = static _ => Passage.Refuse;
                var put = cluster.PutAsync(2, key, "50");
                await cluster.PassAsync(100);
                cluster.Heal();
                await put;
                Assert.Equal(("50", 0), (await GetAsync(cluster, 1, key), Fallbacks(cluster)));
            },
            prefix: "lww:"
        );

    [Fact]
    public void A_slow_owner_is_no_reason_to_ask_a_stand_in() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Crash(1);
                Assert.Equal("OK", await SetAsync(cluster, 2, key, "50"));
                Delay(cluster.Link(2, 0), static _ => 700);
                Assert.Equal("50", await GetAsync(cluster, 2, key));
                Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.ReadKept);
            }
        );
}
