namespace Toystore.Tests.Abstractions;

/// <summary>The clock and the injected faults of <see cref="InMemoryToystore"/> apply to commands, scripts and transactions.</summary>
public sealed class InMemoryCommandTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Scripts_and_expiries_follow_the_clock_of_the_store()
    {
        var time = new FakeTimeProvider(DateTimeOffset.FromUnixTimeSeconds(2_000_000_000));
        var store = new InMemoryToystore(time);
        await store
            .CreateTransaction()
            .Set("k", "v", TimeSpan.FromSeconds(10))
            .Call("HSET", "h", "brief", 1, "lasting", 2)
            .Call("HEXPIRE", "h", 10, "FIELDS", 1, "brief")
            .CommitAsync(Cancel);
        const string Look = "return redis.call('TIME')[1] .. ' ' .. redis.call('TTL', 'k') .. ' ' .. redis.call('HLEN', 'h')";
        time.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal("2000000009 1 2", $"{await store.EvaluateAsync(Look, [], cancellationToken: Cancel)}");
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("2000000010 -2 1", $"{await store.EvaluateAsync(Look, [], cancellationToken: Cancel)}");
    }

    [Fact]
    public async Task A_blocked_read_of_a_stream_gets_only_the_entries_after_its_start()
    {
        var store = new InMemoryToystore(new FakeTimeProvider());
        await store.CallAsync("XADD", ["s", "1-1", "f", "old"], Cancel);
        var waiting = store.CallAsync("XREAD", ["BLOCK", 0, "STREAMS", "s", "$"], Cancel).AsTask();
        await store.CallAsync("XADD", ["s", "2-1", "f", "new"], Cancel);
        Assert.Equal("[[s, [[2-1, [f, new]]]]]", $"{await waiting}");
    }

    [Fact]
    public async Task A_transaction_counts_as_one_write_for_injected_faults()
    {
        var store = new InMemoryToystore { IsAvailable = false };
        var transaction = store.CreateTransaction().IfAbsent("order").Set("order", "v").Increment("n");
        Assert.Equal(ToystoreError.Unavailable, (await FailureAsync()).Reason);

        store.IsAvailable = true;
        store.AnswerUnknown(2);
        Assert.True((await FailureAsync()).MayBeDone);
        Assert.Equal((0, 1), ((await transaction.CommitAsync(Cancel)).FailedCondition, await store.GetAsync<int>("n", Cancel)));
        Assert.IsType<WriteOutcome.Unknown>(await store.DeleteAsync("n", cancellationToken: Cancel));

        Task<ToystoreException> FailureAsync() => Assert.ThrowsAsync<ToystoreException>(() => transaction.CommitAsync(Cancel).AsTask());
    }
}
