namespace Toystore.Tests.Abstractions;

public sealed class InMemoryWatchTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Objects_are_reported_as_they_are_written_and_deleted_and_as_they_expire()
    {
        var time = new FakeTimeProvider();
        var store = new InMemoryToystore(time);
        await using var events = store.WatchAsync<int>("n", cancellationToken: Cancel).GetAsyncEnumerator(Cancel);
        await events.MoveNextAsync();
        await store.PutAsync("other", new Value("1"u8.ToArray()), null, Cancel);
        await store.PutAsync("n1", new Value("7"u8.ToArray(), null, time.GetUtcNow().AddSeconds(1)), null, Cancel);
        Assert.Equal(new WatchEvent.Written<int>("n1", 7) { ExpiresAt = time.GetUtcNow().AddSeconds(1) }, await NextAsync(events));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(new WatchEvent.Expired("n1"), await NextAsync(events));
        await store.DeleteAsync("n1", null, Cancel);
        Assert.Equal(new WatchEvent.Deleted("n1"), await NextAsync(events));
    }

    [Fact]
    public async Task A_watch_of_a_database_resumes_from_its_cursor()
    {
        var store = new InMemoryToystore().InDatabase(2);
        await store.PutAsync("a", new Value(default), null, Cancel);
        var first = await store.WatchAsync("", new() { IncludesPresentKeys = true }, Cancel).Take(3).ToListAsync(Cancel);
        Assert.Equal(["reset", "written", "progress"], first.Select(WatchJson.NameOf));
        await store.PutAsync("b", new Value(default), null, Cancel);
        var resumed = store.WatchAsync("", new() { Cursor = WatchJson.CursorOf(first[^1]) }, Cancel);
        Assert.Equal("b", Assert.IsType<WatchEvent.Written>(await resumed.FirstAsync(Cancel)).Key);
    }

    private static async Task<WatchEvent> NextAsync(IAsyncEnumerator<WatchEvent> events)
    {
        do
        {
            await events.MoveNextAsync();
        } while (events.Current is WatchEvent.Progress);
        return events.Current;
    }
}
