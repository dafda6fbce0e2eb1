using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>
/// A node whose disk turns out to be an older copy of itself may have forgotten who owns what (docs/protocols/moves.md, rule 3).
/// </summary>
public sealed class OlderDiskTests
{
    [Fact]
    public void A_rolled_back_node_answers_nobody_until_it_has_read_the_newest_topology() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "key", "a", w: 3);
            var mustRead = true;
            cluster.Nodes[2].Engine.Introductions.MustRead = () => mustRead;

            Assert.IsType<ReadOutcome.Unavailable>(await cluster[2].GetAsync("key"));
            Assert.IsType<ListOutcome.Unavailable>(await cluster[2].ListAsync());
            Assert.Equal(
                NotDoneReason.Unavailable,
                Assert.IsType<WriteOutcome.NotDone>(await cluster[2].PutAsync("key", TestCluster.Value("b"))).Reason
            );
            Assert.IsType<ReadOutcome.Unavailable>(await cluster[1].GetAsync("key", new ReadOptions { R = 3 }));
            Assert.Equal("a", await cluster.ReadAsync(1, "key"));

            mustRead = false;
            Assert.Equal("a", await cluster.ReadAsync(2, "key"));
            Assert.Equal("a", await cluster.ReadAsync(1, "key", r: 3));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void An_owner_that_waits_for_its_refill_counts_as_down_and_not_as_overloaded(int leader) =>
        TestCluster.Run(async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners[0] == leader);
            await cluster.AskAsync(2, $"incr {key}");
            cluster.Crash(1);
            cluster.Nodes[0].Engine.Introductions.MustRead = static () => true;

            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(2, $"incr {key}"));
            Assert.False(Assert.IsType<ReadOutcome.Unavailable>(await cluster[2].GetAsync("other")).IsTransient);
        });
}
