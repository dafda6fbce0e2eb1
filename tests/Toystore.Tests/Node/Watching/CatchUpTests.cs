using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Watching;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Watching;

/// <summary>The feed of node 4, which does not lead, catches up with writes at other nodes.</summary>
public sealed class CatchUpTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(5000)]
    public void A_catch_up_ends_when_all_earlier_writes_are_reported(int count) =>
        Run(
            async (cluster, feed, reported) =>
            {
                var tag = cluster.KeyOf(1, 2, 3);
                Array.ForEach([1, 2, 3], owner => cluster.Link(4, owner).Delay = static () => TimeSpan.FromMilliseconds(5));
                await cluster.AskAsync(1, $"set {tag} ends-the-waiting-polls");
                await cluster.AskAsync(1, "mset" + string.Concat(Enumerable.Range(0, count).Select(index => $" {{{tag}}}{index} v")));
                Assert.True(reported.Count <= count);
                Assert.Equal(CatchUp.Complete, await feed.CatchUpAsync());
                Assert.Equal(count + 1, reported.Count);
            }
        );

    [Fact]
    public void A_write_whose_last_observations_are_late_counts_as_reported_before_its_read_has_ended() =>
        Run(
            async (cluster, feed, reported) =>
            {
                var key = cluster.KeyOf(1, 2, 3);
                int[] late = [2, 3];
                Array.ForEach([0, 1], other =>
                    cluster.Link(4, other).Rule = static request => request is PeerRequest.RunBatch ? Passage.LoseRequest : Passage.Deliver
                );
                foreach (var owner in late)
                {
                    cluster.Link(4, owner).Rule = static request => request is PeerRequest.Watch ? Passage.Deliver : Passage.LoseRequest;
                    cluster.Link(4, owner).Hold();
                }

                await cluster.AskAsync(1, $"set {{{key}}}first ends-the-waiting-polls");
                await cluster.PassAsync(50);
                await cluster.AskAsync(1, $"set {key} v");
                await cluster.PassAsync(600);
                Assert.True(feed.Keys.HasUnreported(key));

                Array.ForEach(late, owner => cluster.Link(4, owner).Release());
                await cluster.PassAsync(10);
                Assert.Equal(2, reported.Count);
                Assert.False(feed.Keys.HasUnreported(key));
            }
        );

    [Fact]
    public void Callers_share_the_polls_of_a_catch_up() =>
        Run(
            async (cluster, feed, _) =>
            {
                var messages = 0;
                cluster.Link(4, 1).Rule = request =>
                {
                    messages += request is PeerRequest.Watch ? 1 : 0;
                    return Passage.Deliver;
                };
                await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => feed.CatchUpAsync()));
                Assert.InRange(messages, 1, 4);
            }
        );

    [Fact]
    public void A_silent_member_delays_only_the_first_catch_up() =>
        Run(
            async (cluster, feed, _) =>
            {
                cluster.Link(4, 1).Hold();
                Assert.Equal(CatchUp.Lagging, await feed.CatchUpAsync());
                var next = feed.CatchUpAsync();
                await cluster.PassAsync(1);
                Assert.True(next.IsCompleted);
                Assert.Equal(CatchUp.Lagging, await next);
                cluster.Link(4, 1).Release();
                await cluster.PassAsync(10);
                Assert.Equal(CatchUp.Complete, await feed.CatchUpAsync());
            }
        );

    [Fact]
    public void A_catch_up_says_that_a_member_is_missing() =>
        Run(
            async (cluster, feed, _) =>
            {
                cluster.Isolate(1);
                await cluster.PassAsync(2000);
                Assert.Equal(CatchUp.WithoutSomeMembers, await feed.CatchUpAsync());
            }
        );

    private static void Run(Func<TestCluster, Feed, List<Key>, Task> scenario) => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var feed = cluster.Nodes[4].Engine.Feed;
            var listener = new Listener();
            await feed.AddAsync(listener);
            await cluster.PassAsync(10);
            await scenario(cluster, feed, listener.Reported);
        });

    private sealed class Listener() : FeedListener(prefix: default)
    {
        public List<Key> Reported { get; } = [];

        public override void Take(WatchEvent.OfKey change) => Reported.Add(change.Key);
    }
}
