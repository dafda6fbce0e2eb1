using Microsoft.Extensions.Primitives;
using Toystore.Server.Http;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Server.Http;

/// <summary>Conditional writes by entity tags, against nodes that know contexts only.</summary>
public sealed class TaggedWritesTests
{
    private static readonly Guid Id = new(7, 7, 7, new byte[8]);

    [Fact]
    public void A_write_that_names_the_tag_of_what_is_there_is_done_and_one_of_an_earlier_value_is_not() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "a");
            Assert.IsType<WriteOutcome.Done>(await WriteAsync(cluster, 1, "b", IfMatch(Tag("other"), Tag("a"))));
            var failed = Assert.IsType<WriteOutcome.PreconditionFailed>(await WriteAsync(cluster, 2, "c", IfMatch(Tag("a"))));
            Assert.Equal("b", await cluster.ReadAsync(0, "k"));
            await cluster.PutAsync(0, "k", "d", failed.Context);
            Assert.Equal("d", await cluster.ReadAsync(0, "k"));
        });

    [Fact]
    public void A_write_with_If_None_Match_fails_only_if_the_current_tag_is_listed() =>
        TestCluster.Run(async cluster =>
        {
            Assert.IsType<WriteOutcome.Done>(await WriteAsync(cluster, 0, "a", IfNoneMatch(Tag("a"), Tag("b"))));
            Assert.IsType<WriteOutcome.PreconditionFailed>(await WriteAsync(cluster, 1, "c", IfNoneMatch(Tag("a"), Tag("b"))));
            Assert.IsType<WriteOutcome.PreconditionFailed>(await WriteAsync(cluster, 1, "c", IfNoneMatch("W/" + Tag("a"))));
            Assert.IsType<WriteOutcome.Done>(await WriteAsync(cluster, 2, "c", IfNoneMatch(Tag("b"))));
            Assert.Equal("c", await cluster.ReadAsync(0, "k"));
        });

    [Fact]
    public void A_weak_tag_never_matches_for_a_write() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "a");
            Assert.IsType<WriteOutcome.PreconditionFailed>(await WriteAsync(cluster, 0, "b", IfMatch("W/" + Tag("a"))));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_tag_of_several_values_stands_for_all_of_them(bool inParts) =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "a");
            await cluster.PutAsync(1, "k", "b");
            var both = Assert.IsType<ReadOutcome.Found>(await cluster[2].GetAsync("k"));
            Assert.Equal(2, both.Values.Count);
            Assert.IsType<WriteOutcome.PreconditionFailed>(await WriteAsync(cluster, 2, "c", IfMatch(Tag("a"), Tag("b"))));
            Assert.IsType<WriteOutcome.Done>(await WriteAsync(cluster, 2, "c", IfMatch(EntityTags.Of(both.Values, inParts))));
            Assert.Equal("c", await cluster.ReadAsync(0, "k"));
        });

    [Fact]
    public void A_delete_takes_tags_as_a_write_does() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "a");
            Assert.IsType<WriteOutcome.PreconditionFailed>(await WriteAsync(cluster, 1, null, IfMatch(Tag("b"))));
            Assert.IsType<WriteOutcome.Done>(await WriteAsync(cluster, 1, null, IfMatch(Tag("a"))));
            Assert.IsType<WriteOutcome.PreconditionFailed>(await WriteAsync(cluster, 1, null, IfMatch(Tag("a"))));
            Assert.Equal("-", await cluster.ReadAsync(0, "k"));
        });

    [Theory]
    [InlineData("b")]
    [InlineData(null)]
    public void A_write_whose_answer_was_lost_is_done_when_it_is_sent_again_and_another_one_is_not(string? text) =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "a");
            for (var again = 0; again < 2; again++)
            {
                Assert.IsType<WriteOutcome.Done>(await WriteAsync(cluster, again, text, IfMatch(Tag("a")), Id));
            }

            Assert.IsType<WriteOutcome.PreconditionFailed>(
                await WriteAsync(cluster, 2, "c", IfMatch(Tag("a")), new Guid(8, 8, 8, new byte[8]))
            );
            Assert.Equal(text ?? "-", await cluster.ReadAsync(2, "k"));
        });

    [Fact]
    public void Only_one_of_many_concurrent_writes_with_the_same_If_Match_succeeds() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "a");
            var outcomes = await Task.WhenAll(Enumerable.Range(0, 12).Select(i => WriteAsync(cluster, i % 3, $"v{i}", IfMatch(Tag("a")))));
            var winner = Assert.Single(Enumerable.Range(0, 12), i => outcomes[i] is WriteOutcome.Done);
            Assert.Equal($"v{winner}", await cluster.ReadAsync(0, "k"));
        });

    [Fact]
    public async Task The_read_and_the_write_share_the_time_of_one_request()
    {
        var store = new ScriptedToystore();
        Assert.IsType<WriteOutcome.Done>(
            await new TaggedWrites(store, new FakeTimeProvider(), TimeSpan.FromSeconds(2)).WriteAsync(
                "k",
                TestCluster.Value("a"),
                new WriteOptions(),
                IfNoneMatch(Tag("b"))
            )
        );
        Assert.Equal((TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(2)), (store.LastRead!.Timeout, store.LastWrite!.Timeout));
    }

    [Fact]
    public void Where_the_key_cannot_be_read_nothing_is_written() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "k", "a");
            cluster.Isolate(0, Passage.Refuse);
            Assert.Equal(
                NotDoneReason.Unavailable,
                Assert.IsType<WriteOutcome.NotDone>(await WriteAsync(cluster, 0, "b", IfMatch(Tag("a")))).Reason
            );
        });

    private static Task<WriteOutcome> WriteAsync(TestCluster cluster, int node, string? text, WriteCondition condition, Guid? id = null) =>
        new TaggedWrites(cluster[node], cluster.Time, TimeSpan.FromSeconds(2))
            .WriteAsync("k", text is null ? null : TestCluster.Value(text), new WriteOptions { RequestId = id }, condition)
            .AsTask();

    private static string Tag(string text) => EntityTags.Of(TestCluster.Value(text));

    private static WriteCondition IfMatch(params string[] tags) => Condition(string.Join(", ", tags), default);

    private static WriteCondition IfNoneMatch(params string[] tags) => Condition(default, string.Join(", ", tags));

    private static WriteCondition Condition(StringValues ifMatch, StringValues ifNoneMatch)
    {
        Assert.True(WriteCondition.TryRead(ifMatch, ifNoneMatch, out var condition, out var problem), problem);
        Assert.Null(condition!.Precondition);
        return condition;
    }
}
