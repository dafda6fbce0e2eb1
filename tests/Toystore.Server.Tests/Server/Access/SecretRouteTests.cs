using System.Text.Json;

namespace Toystore.Tests.Server.Access;

/// <summary>The clients that get the cluster keys, as a node does that joins.</summary>
public sealed class SecretRouteTests
{
    private const string Request = "POST /v1/cluster/secret";

    private static readonly string Key = Convert.ToBase64String([.. Enumerable.Repeat((byte)1, 32)]);

    [Theory]
    [InlineData("token", 200)]
    [InlineData("admin", 200)]
    [InlineData("operator", 403)]
    [InlineData("writer", 403)]
    [InlineData(null, 401)]
    public async Task Only_the_token_and_an_admin_get_the_keys_and_the_audit_log_says_so(string? user, int status)
    {
        await using var server = await GuardedServer.StartAsync(static node => node.ClusterKeys.Add(Key));
        foreach (var role in (string[])["admin", "operator", "writer"])
        {
            await server.SetAsync(role, $"+%{role}");
        }

        var reply = await server.SendAsync(user, Request);
        Assert.Equal((status, status == 200), (reply.Status, reply.Text.Contains(Key, StringComparison.Ordinal)));
        var audit = string.Join('\n', await server.AuditAsync());
        Assert.Equal(status == 200, audit.Contains("give the cluster keys", StringComparison.Ordinal));
        Assert.DoesNotContain(Key, audit, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_needs_no_login_gives_its_keys_to_nobody()
    {
        await using var server = await GuardedServer.StartAsync(static node => node.ClusterKeys.Add(Key), hasToken: false);
        Assert.Equal(403, (await server.SendAsync(null, Request)).Status);
        Assert.Equal(403, (await server.SendAsync("token", Request)).Status);
        await server.ChangeAsync("default", ["on", "nopass", "+%admin"]);
        Assert.Equal(403, (await server.SendAsync(null, Request)).Status);
        Assert.Equal(403, (await server.SendAsync("default", Request)).Status);
    }

    [Fact]
    public async Task A_cluster_without_a_key_says_so_without_a_login()
    {
        await using var server = await GuardedServer.StartAsync(hasToken: false);
        Assert.Empty(JsonSerializer.Deserialize<string[]>((await server.SendAsync(null, Request)).Text)!);
    }
}
