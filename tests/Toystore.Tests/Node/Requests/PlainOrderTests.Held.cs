using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Requests;

/// <content>Requests that meet a held key.</content>
public sealed partial class PlainOrderTests
{
    [Theory]
    [MemberData(nameof(Paths))]
    public void A_SET_of_a_held_key_follows_the_round(int node, bool isBatched)
    {
        foreach (var prefix in (string[])["key", "lww:", "new:"])
        {
            Run(
                async (cluster, key) =>
                {
                    var increment = await BeginSlowRoundAsync(cluster, key);
                    Assert.Equal(["OK", "2"], [await SetAsync(cluster, node, key, "50", isBatched), await increment]);
                    Assert.Equal("50", await GetAsync(cluster, 1, key));
                },
                prefix: prefix
            );
        }
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public void A_GET_of_a_held_key_follows_the_round(int node, bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                var increment = await BeginSlowRoundAsync(cluster, key);
                Assert.Equal(["2", "2"], [await GetAsync(cluster, node, key, isBatched), await increment]);
            }
        );

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void An_applications_writes_of_a_held_key_follow_the_round_and_keep_their_type_W_and_context(int node) =>
        Run(
            async (cluster, key) =>
            {
                var increment = await BeginSlowRoundAsync(cluster, key);
                var written = await cluster[node].PutAsync(key, new Value("50"u8.ToArray(), "text/plain"), new WriteOptions { W = 3 });
                var done = Assert.IsType<WriteOutcome.Done>(written);
                var found = Assert.IsType<ReadOutcome.Found>(await cluster[1].GetAsync(key));
                Assert.Equal(
                    ("2", "50", "text/plain", 3),
                    (await increment, TestCluster.Text(found), found.Values[0].ContentType, done.Copies)
                );
                var unchanged = new WriteOptions { Precondition = new Precondition.Unchanged(done.Context) };
                Assert.IsType<WriteOutcome.Done>(await cluster[node].PutAsync(key, TestCluster.Value("60"), unchanged));

                increment = await BeginSlowRoundAsync(cluster, key);
                Assert.IsType<WriteOutcome.Done>(await cluster[node].DeleteAsync(key));
                Assert.Equal("61", await increment);
                Assert.IsType<ReadOutcome.NotFound>(await cluster[1].GetAsync(key));
            },
            prefix: "lww:"
        );

    [Fact]
    public void A_write_that_keeps_siblings_does_not_wait_for_a_round() =>
        Run(
            async (cluster, key) =>
            {
                var increment = await BeginSlowRoundAsync(cluster, key);
                await cluster.PutAsync(2, key, "beside");
                Assert.False(increment.IsCompleted);
                await increment;
                Assert.Equal(2, Assert.IsType<ReadOutcome.Found>(await cluster[1].GetAsync(key)).Values.Count);
            }
        );

    [Theory]
    [MemberData(nameof(Paths))]
    public void Requests_ask_the_other_owners_while_one_has_just_restarted(int node, bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                cluster.Crash(2);
                await cluster.StartAsync(2);
                cluster.Lose(0, VoteKind.Propose, 1, 2); // no job could end
                Assert.Equal("OK", await SetAsync(cluster, node, key, "50", isBatched));
                Assert.Equal("50", await GetAsync(cluster, node, key, isBatched));
            }
        );
}
