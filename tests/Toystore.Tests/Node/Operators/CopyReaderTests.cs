using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Operators;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Operators;

public sealed class CopyReaderTests
{
    [Fact]
    public void Owners_that_hold_the_same_agree() => TestCluster.Run(new ClusterShape(5), async cluster =>
        {
            await cluster.PutAsync(0, "k", "value");
            await cluster.PassAsync(100);
            var report = await cluster.Nodes[0].Engine.Inspection.CopiesAsync("k");
            Assert.Equal((Slot.Of("k").Index, true), (report.Slot, report.Agree));
            Assert.Equal((await cluster.Nodes[0].Engine.View.PlacementAsync("k")).Owners, report.Copies.Select(copy => copy.Id));
            Assert.All(report.Copies, copy =>
                Assert.True(copy is { Problem: null, Hash: not null, Versions: [{ Deleted: false, Bytes: 5 }] })
            );
        });

    [Fact]
    public void A_head_shows_the_bytes_of_its_packed_elements_and_no_content_type() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.AskAsync(0, "hset k a 12 gone 3");
            await cluster.AskAsync(0, "hset k b 456");
            await cluster.AskAsync(0, "hdel k gone");
            await cluster.PassAsync(100);
            var report = await cluster.Nodes[0].Engine.Inspection.CopiesAsync("k");
            Assert.True(report.Agree);
            var head = Assert.Single(report.Copies[0].Versions);
            Assert.Equal(("hash", 7, null), (head.Collection, head.Bytes, head.ContentType));
        });

    [Fact]
    public void An_owner_that_missed_a_write_shows_the_older_one_and_nothing_is_mended() =>
        TestCluster.Run(async cluster =>
        {
            var context = await cluster.PutAsync(0, "k", "old");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Link(0, 2).Rule = static request =>
                request is PeerRequest.Store or PeerRequest.ToOwner ? Passage.Refuse : Passage.Deliver;
            cluster.Link(1, 2).Rule = cluster.Link(0, 2).Rule;
            await cluster.PutAsync(0, "k", "newer", context);
            for (var i = 0; i < 2; i++)
            {
                var report = await cluster.Nodes[0].Engine.Inspection.CopiesAsync("k");
                Assert.False(report.Agree);
                Assert.Equal([3L, 5L, 5L], report.Copies.Select(copy => Assert.Single(copy.Versions).Bytes).Order());
            }
        });

    [Fact]
    public void An_owner_that_does_not_answer_is_named_with_its_reason() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "value");
            cluster.Cut(0, 1, Passage.LoseRequest);
            var began = cluster.Time.GetTimestamp();
            var report = await cluster.Nodes[0].Engine.Inspection.CopiesAsync("k");
            Assert.InRange(cluster.Time.GetElapsedTime(began), TimeSpan.Zero, TimeSpan.FromSeconds(1.01));
            Assert.False(report.Agree);
            Assert.Equal("n2", Assert.Single(report.Copies, copy => copy.Problem is not null).Id);
        });

    [Fact]
    public void Deleted_and_never_written_keys_are_told_apart() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "value");
            await cluster[0].DeleteAsync("k");
            await cluster.PassAsync(100);
            var deleted = await cluster.Nodes[0].Engine.Inspection.CopiesAsync("k");
            var never = await cluster.Nodes[0].Engine.Inspection.CopiesAsync("never");
            Assert.All(deleted.Copies, copy => Assert.Contains(copy.Versions, version => version.Deleted));
            Assert.True(never.Agree);
            Assert.All(never.Copies, copy => Assert.True(copy is { Hash: null, Versions: [] }));
        });

    [Theory]
    [InlineData("its disk did not answer", "Its disk did not answer.")]
    [InlineData("n3 is held dead.", "n3 is held dead.")]
    [InlineData("", "")]
    public void A_reason_is_a_sentence_and_a_node_keeps_its_name(string reason, string sentence) =>
        Assert.Equal(sentence, CopyText.Sentence(reason));

    [Fact]
    public void A_context_is_described_by_its_nodes_and_times()
    {
        var dot = new Dot(new ActorId(new(1), 7), HybridTime.At(new(1_000)));
        Assert.Equal("no write", CopyText.Of(default));
        Assert.Equal("every write of n1 up to 1970-01-01 00:00:01.000", CopyText.Of(VersionVector.Of(dot)));
        Assert.Equal(
            "every write up to 1970-01-01 00:00:00.500, of n1 up to 1970-01-01 00:00:01.000",
            CopyText.Of(VersionVector.UpTo(HybridTime.At(new(500))).With(dot))
        );
    }
}
