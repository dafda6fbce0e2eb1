using Toystore.Node;
using Toystore.Server.Access;
using Toystore.Tests.Server.Resp;

namespace Toystore.Tests.Server.Access;

/// <summary>The numbers of keys that a user is shown, and how many keys are listed to find them.</summary>
public sealed class KeyCountRightsTests
{
    [Theory]
    [InlineData("~a*", "INFO", "", 0)]
    [InlineData("~a*", "INFO all", "", 0)]
    [InlineData("~a*", "INFO keyspace", "db0:keys=2 db1:keys=1", 3)]
    [InlineData("~*", "INFO", "db0:keys=3 db1:keys=2", 0)]
    [InlineData("~* db=1", "INFO", "db1:keys=2", 0)]
    [InlineData("~* db=1", "INFO keyspace", "db1:keys=2", 0)]
    [InlineData("~* db=0 (~a* db=1 +get)", "INFO keyspace", "db0:keys=3 db1:keys=1", 4)]
    public async Task Keys_are_scanned_only_for_a_user_with_a_pattern_who_asks_for_the_keyspace(
        string rules,
        string request,
        string counts,
        int listed
    )
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", $"+@all {rules}");
        var store = new CountingStore(server.Node);
        var access = new EndpointAccess([GuardedServer.Token], server.Node.Access, TimeProvider.System);
        await using var client = new RespServer(
            store: store,
            node: server.Node,
            time: TimeProvider.System,
            access: access,
            mode: RedisMode.Standalone
        ).Connect();
        foreach (var step in (string[])[$"AUTH {GuardedServer.Token}", "MSET a1 1 a2 1 b 1", "SELECT 1", "MSET a1 1 b 1"])
        {
            Assert.Equal("+OK", await client.AskAsync(step));
        }

        await Storage.Redis.RedisServer.UntilAsync("the node has counted its keys", async () =>
            (await client.AskAsync("INFO")).Contains("db1:", StringComparison.Ordinal)
        );
        await client.AskAsync($"AUTH u {GuardedServer.Secret}");
        var lines = (await client.AskAsync(request)).Split("# Keyspace")[1].Split("\r\n", StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal((counts, listed), (string.Join(' ', lines.Select(static line => line.Split(',')[0])), store.Listed));
    }

    private sealed class CountingStore(IToystore store) : DelegatingToystore(store)
    {
        public int Listed { get; private set; }

        public override async ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default)
        {
            var outcome = await base.ListAsync(options, cancellationToken);
            Listed += outcome is ListOutcome.Page page ? page.Keys.Count : 0;
            return outcome;
        }
    }
}
