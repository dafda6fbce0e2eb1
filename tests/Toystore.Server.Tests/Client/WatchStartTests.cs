using Toystore.Client;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Client;

/// <summary>A watch of a text prefix waits for a cluster that is down at its start.</summary>
public sealed class WatchStartTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_watch_warns_once_and_begins_when_the_store_is_back()
    {
        var time = new FakeTimeProvider();
        var logger = new FakeLogger();
        var store = new InMemoryToystore(time) { IsAvailable = false };
        IHasOrigin.Of(store)!.Logger = logger;
        var first = store.WatchAsync<int>("k", cancellationToken: Cancel).FirstAsync(Cancel).AsTask();
        time.Advance(TimeSpan.FromSeconds(5));
        Assert.False(first.IsCompleted);

        store.IsAvailable = true;
        await RedisServer.UntilAsync("the watch has begun", () =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return Task.FromResult(first.IsCompleted);
        });
        Assert.Equal((true, 2521), (first.IsCompletedSuccessfully, Assert.Single(logger.Collector.GetSnapshot()).Id.Id));
    }

    [Fact]
    public async Task A_client_without_a_node_waits_until_it_is_cancelled()
    {
        var logger = new FakeLogger();
        using var client = new ToystoreHttpClient(new() { Nodes = [BrokenNode.Nobody()] });
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        IHasOrigin.Of(client)!.Logger = logger;
        var first = client.WatchAsync("k", cancellationToken: stop.Token).FirstAsync(Cancel).AsTask();
        await RedisServer.UntilAsync("the watch waits", () => Task.FromResult(logger.Collector.Count > 0));
        stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
    }
}
