using Toystore.Core.Placement;

namespace Toystore.Tests.Abstractions;

public sealed class InMemoryToystoreTests
{
    private readonly InMemoryToystore _store = new(policy: ConflictPolicy.Siblings);

    [Fact]
    public async Task A_later_write_replaces_an_earlier_one_as_in_a_new_cluster()
    {
        var cancel = TestContext.Current.CancellationToken;
        var store = new InMemoryToystore();
        await store.PutAsync("key", new Value("a"u8.ToArray()), cancellationToken: cancel);
        await store.PutAsync("key", new Value("b"u8.ToArray()), cancellationToken: cancel);
        Assert.Single(Assert.IsType<ReadOutcome.Found>(await store.GetAsync("key", cancellationToken: cancel)).Values);
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Concurrent_writes_are_siblings_until_one_replaces_them()
    {
        await Put("a");
        await Put("b");
        var both = Assert.IsType<ReadOutcome.Found>(await _store.GetAsync("k", cancellationToken: Cancel));
        Assert.Equal(2, both.Values.Count);
        await Put("c", new WriteOptions { Context = both.Context });
        Assert.Single(Assert.IsType<ReadOutcome.Found>(await _store.GetAsync("k", cancellationToken: Cancel)).Values);
    }

    [Fact]
    public async Task The_context_of_a_write_replaces_nothing_that_its_writer_had_not_seen()
    {
        await Put("a");
        var second = Assert.IsType<WriteOutcome.Done>(await Put("b"));
        await Put("c", new WriteOptions { Context = second.Context });
        Assert.Contains(Assert.IsType<ReadOutcome.Found>(await _store.GetAsync("k", cancellationToken: Cancel)).Values, value =>
            value.Bytes.Span.SequenceEqual("a"u8)
        );
    }

    [Fact]
    public async Task A_precondition_holds_or_nothing_is_written()
    {
        Assert.IsType<WriteOutcome.PreconditionFailed>(await Put("a", new WriteOptions { Precondition = new Precondition.Present() }));
        Assert.IsType<WriteOutcome.Done>(await Put("a", new WriteOptions { Precondition = new Precondition.Absent() }));
        var read = Assert.IsType<ReadOutcome.Found>(await _store.GetAsync("k", cancellationToken: Cancel));
        Assert.IsType<WriteOutcome.Done>(await Put("b", new WriteOptions { Precondition = new Precondition.Unchanged(read.Context) }));
        Assert.IsType<WriteOutcome.PreconditionFailed>(
            await Put("c", new WriteOptions { Precondition = new Precondition.Unchanged(read.Context) })
        );
    }

    [Fact]
    public async Task The_same_write_sent_twice_is_there_once()
    {
        var options = new WriteOptions { RequestId = new Guid(1, 2, 3, new byte[8]) };
        await Put("a", options);
        await Put("a", options);
        Assert.Single(Assert.IsType<ReadOutcome.Found>(await _store.GetAsync("k", cancellationToken: Cancel)).Values);
    }

    [Fact]
    public async Task The_context_of_a_write_that_is_sent_again_replaces_nothing_that_its_writer_had_not_seen()
    {
        var options = new WriteOptions { RequestId = new Guid(1, 2, 3, new byte[8]) };
        await Put("a", options);
        await Put("b");
        var again = Assert.IsType<WriteOutcome.Done>(await Put("a", options));
        await Put("c", new WriteOptions { Context = again.Context });
        Assert.Contains(Assert.IsType<ReadOutcome.Found>(await _store.GetAsync("k", cancellationToken: Cancel)).Values, value =>
            value.Bytes.Span.SequenceEqual("b"u8)
        );
    }

    [Fact]
    public async Task A_last_write_that_is_sent_again_is_the_last_one()
    {
        var options = new WriteOptions { RequestId = new Guid(1, 2, 3, new byte[8]), Policy = ConflictPolicy.LastWriteWins };
        await Put("a", options);
        await Put("b");
        await Put("a", options);
        Assert.Equal(
            "a"u8.ToArray(),
            Assert.Single(Assert.IsType<ReadOutcome.Found>(await _store.GetAsync("k", cancellationToken: Cancel)).Values).Bytes.ToArray()
        );
    }

    [Fact]
    public async Task Updates_answer_as_a_cluster_does()
    {
        Assert.Equal(
            "5"u8.ToArray(),
            Assert
                .IsType<WriteOutcome.Done>(await _store.UpdateAsync("n", new Update.Add(5), cancellationToken: Cancel))
                .Update!.Value!.Value.Bytes.ToArray()
        );
        await Put("text");
        Assert.Equal(
            NotDoneReason.NotANumber,
            Assert.IsType<WriteOutcome.NotDone>(await _store.UpdateAsync("k", new Update.Add(1), cancellationToken: Cancel)).Reason
        );
        await Put("beside");
        Assert.Equal(
            NotDoneReason.TooManySiblings,
            Assert
                .IsType<WriteOutcome.NotDone>(await _store.UpdateAsync("k", new Update.Append("x"u8.ToArray()), cancellationToken: Cancel))
                .Reason
        );
    }

    [Fact]
    public async Task A_context_of_another_store_is_refused() =>
        Assert.IsType<WriteOutcome.Invalid>(await Put("a", new WriteOptions { Context = new ContextToken("from elsewhere") }));

    [Fact]
    public async Task The_last_write_wins_where_that_is_the_policy()
    {
        var store = new InMemoryToystore(policy: ConflictPolicy.LastWriteWins);
        await store.PutAsync("k", new Value("a"u8.ToArray()), cancellationToken: Cancel);
        await store.PutAsync("k", new Value("b"u8.ToArray()), cancellationToken: Cancel);
        Assert.Equal(
            "b"u8.ToArray(),
            Assert.Single(Assert.IsType<ReadOutcome.Found>(await store.GetAsync("k", cancellationToken: Cancel)).Values).Bytes.ToArray()
        );
    }

    private ValueTask<WriteOutcome> Put(string value, WriteOptions? options = null) =>
        _store.PutAsync("k", new Value(System.Text.Encoding.UTF8.GetBytes(value)), options, Cancel);
}
