using Toystore.Client;

namespace Toystore.Tests.Server.Access;

/// <summary>A user is told only of keys that it may read, and of none once it is removed.</summary>
public sealed class WatchRightsTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("CLIENT TRACKING ON BCAST", "[invalidate [mine:1]]")]
    [InlineData("SUBSCRIBE __keyevent@0__:set", "[message __keyevent@0__:set mine:1]")]
    public async Task A_Redis_watcher_sees_only_readable_keys_and_none_after_its_user_is_removed(string request, string message)
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("ann", "~mine:* &* +@all");
        await using var client = await server.ConnectAsync("ann");
        await client.AskAsync("HELLO 3");
        await client.AskAsync(request);
        await PutAsync(server, "other", "mine:1");
        Assert.Equal(message, await client.ReplyAsync());
        await server.ChangeAsync("ann", null);
        await PutAsync(server, "mine:2");
        Assert.Equal("", await client.ReplyAsync());
    }

    [Fact]
    public async Task An_HTTP_watcher_sees_only_readable_keys_and_none_after_its_user_is_removed()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("ann", "~mine:* +@all");
        using var client = new ToystoreHttpClient(
            new ToystoreHttpOptions
            {
                Nodes = [server.Address],
                User = "ann",
                Secret = GuardedServer.Secret,
                RingInterval = null,
            }
        );
        await using var events = client.WatchAsync("", null, Cancel).GetAsyncEnumerator(Cancel);
        Assert.True(await events.MoveNextAsync());
        await PutAsync(server, "other", "mine:1");
        Assert.Equal("mine:1", await NextKeyAsync());
        await server.ChangeAsync("ann", null);
        await PutAsync(server, "mine:2");
        await Assert.ThrowsAnyAsync<ToystoreException>(NextKeyAsync);

        async Task<string> NextKeyAsync()
        {
            while (await events.MoveNextAsync() && events.Current is not WatchEvent.OfKey) { }

            return $"{((WatchEvent.OfKey)events.Current).Key}";
        }
    }

    private static async Task PutAsync(GuardedServer server, params string[] keys)
    {
        foreach (var key in keys)
        {
            Assert.IsType<WriteOutcome.Done>(await server.Node.PutAsync(key, new Value(default), null, Cancel));
        }
    }
}
