using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Requests;

/// <content>Slow requests, which a round waits for or overtakes.</content>
public sealed partial class PlainOrderTests
{
    [Theory]
    [InlineData(false, 100)]
    [InlineData(true, 100)]
    [InlineData(false, 750)]
    [InlineData(true, 750)]
    public void A_round_waits_for_a_SET_that_has_asked(bool isBatched, int delay) =>
        Run(
            async (cluster, key) =>
            {
                Delay(cluster, 2, request => IsStore(request) ? delay : 0);
                var set = SetAsync(cluster, 2, key, "50", isBatched);
                Assert.Equal(["51", "OK"], [await IncrementWithoutNode2Async(cluster, key), await set]);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_SET_that_a_round_has_stopped_waiting_for_is_unknown_and_is_not_minted_again(bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                Delay(cluster, 2, request => IsStore(request) ? 1200 : 0);
                var set = SetAsync(cluster, 2, key, "50", isBatched);
                Assert.Equal("2", await IncrementWithoutNode2Async(cluster, key));
                Assert.StartsWith("UNKNOWN", await set, StringComparison.Ordinal);
                Assert.Equal("2", await GetAsync(cluster, 1, key));
            }
        );

    [Fact]
    public void A_notice_does_not_count_if_its_answer_came_after_the_dot() =>
        Run(
            async (cluster, key) =>
            {
                // Node 0 is asked first. The question reaches it after the round, and before the write.
                cluster.Link(2, 1).Believed = PeerState.Suspect;
                Delay(cluster, 2, request => IsStore(request) ? 1400 : 0);
                Delay(cluster.Link(2, 0), request => request is PeerRequest.ReadLast ? 1300
                    : IsStore(request) ? 1400
                    : 1900);
                var set = SetAsync(cluster, 2, key, "50");
                Assert.Equal("2", await IncrementWithoutNode2Async(cluster, key));
                Assert.StartsWith("UNKNOWN", await set, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_GET_does_not_show_a_write_that_a_round_has_missed() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Part(2, 3);
                Assert.Equal("OK", await SetAsync(cluster, 2, key, "50"));
                cluster.Link(2, 0).Believed = cluster.Link(2, 1).Believed = cluster.Link(0, 2).Believed = null;
                Delay(cluster, 2, request => IsStore(request) ? 300 : 0);
                var get = GetAsync(cluster, 2, key);
                Assert.Equal(["2", "2"], [await IncrementWithoutNode2Async(cluster, key), await get]);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_SET_that_does_not_begin_keeps_no_round_waiting(bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                cluster.Nodes[2].Store.Rule = static _ => Toystore.Storage.StoreWrite.Overloaded;
                Assert.Equal("OK", await SetAsync(cluster, 2, key, "50", isBatched)); // through another owner
                await cluster.PassAsync(1);
                var began = cluster.Time.GetTimestamp();
                Assert.Equal("51", await cluster.AskAsync(0, $"incr {key}"));
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 50);
            }
        );

    [Fact]
    public void A_slow_GET_does_not_apply_an_expiry_that_was_removed_in_time() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Nodes[0].Clock.Ahead = default;
                Assert.Equal("OK", await SetAsync(cluster, 2, key, "50 px 150"));
                cluster.Link(2, 0).Delay = cluster.Link(2, 1).Delay = static () => TimeSpan.FromMilliseconds(100);
                var get = GetAsync(cluster, 2, key);
                await cluster.PassAsync(130);
                Assert.Equal(["1", "50"], [await cluster.AskAsync(0, $"persist {key}"), await get]);
            }
        );

    [Fact]
    public void A_round_that_passes_during_a_slow_question_does_not_make_the_SET_unknown() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Crash(1);
                Delay(cluster.Link(2, 0), static request => request is PeerRequest.ReadLast ? 600 : 0);
                var set = SetAsync(cluster, 2, key, "50");
                Assert.Equal(["2", "OK", "50"], [await cluster.AskAsync(0, $"incr {key}"), await set, await GetAsync(cluster, 0, key)]);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_SET_that_a_move_and_another_SET_overtake_is_done(bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                Delay(cluster, 2, request => IsStore(request) ? 50 : 0);
                var set = SetAsync(cluster, 2, key, "50", isBatched);
                await cluster.PassAsync(10);
                Assert.Equal("OK", await SetAsync(cluster, 0, key, "60"));
                cluster.FollowAll(cluster.Leaving(1));
                Assert.Equal(["OK", "60"], [await set, await GetAsync(cluster, 0, key)]);
            }
        );
}
