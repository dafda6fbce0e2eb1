using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Toystore.Node;
using Toystore.Server;
using Toystore.Server.Access;
using Toystore.Tests.Server.Resp;
using Toystore.Tests.Storage.Redis;
using Endpoint = Toystore.Core.Placement.Endpoint;

namespace Toystore.Tests.Server.Access;

/// <summary>
/// Founding members on empty disks, which have yet to learn the users. Requests go straight to the HTTP pipeline, without a socket.
/// </summary>
public sealed class UnknownUsersTests
{
    private static readonly string Shop = $"shop:{GuardedServer.Secret}";

    private readonly int[] _peers = FreePorts.Take(2);
    private readonly FakeLogCollector _log = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_starting_node_tells_users_to_retry_and_refuses_a_wrong_token()
    {
        await using var server = Server("n1", members: 2, GuardedServer.Token);
        Assert.Equal((503, 401), ((await AskAsync(server, Shop)).Status, (await AskAsync(server, "a-wrong-token")).Status));
        await using var client = new RespServer(access: server.Services.GetRequiredService<EndpointAccess>()).Connect();
        Assert.StartsWith("-TRYAGAIN The node is starting", await client.AskAsync("AUTH shop secret"), StringComparison.Ordinal);
        Assert.StartsWith("-WRONGPASS", await client.AskAsync("AUTH token wrong"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_sole_founder_on_a_public_address_does_not_start_without_a_token() =>
        Assert.ThrowsAny<OptionsValidationException>(() => Server("n1", members: 1));

    [Fact]
    public async Task One_of_several_founders_starts_without_a_token_and_lets_nobody_in_until_the_cluster_has_users()
    {
        await using var server = Server("n1", members: 2);
        await using var other = Server("n2", members: 2, GuardedServer.Token);
        await StartAsync(server);
        Assert.Equal((503, 503), ((await AskAsync(server, null)).Status, (await AskAsync(server, Shop)).Status));

        await StartAsync(other);
        var node = server.Services.GetRequiredService<ToystoreNode>();
        await RedisServer.UntilAsync("the node says why it is closed", () =>
            Task.FromResult(_log.GetSnapshot().Any(record => record.Id == 531))
        );
        var (status, text) = await AskAsync(server, null);
        Assert.Equal((503, true), (status, text.Contains("TOYSTORE_TOKEN", StringComparison.Ordinal)));

        var order = new UserOrder([new UserChange("shop", ["on", $">{GuardedServer.Secret}", "+%admin"])]);
        await RedisServer.UntilAsync("there is a user", async () => (await node.ChangeUsersAsync(order, Cancel)).Done);
        Assert.Equal((401, 200), ((await AskAsync(server, null)).Status, (await AskAsync(server, Shop)).Status));
    }

    // Starts all hosted services except the web server.
    private static async Task StartAsync(WebApplication server)
    {
        foreach (
            var part in server
                .Services.GetServices<IHostedService>()
                .Where(static part => part.GetType().Namespace!.Split('.')[0] == "Toystore")
        )
        {
            await part.StartAsync(Cancel);
        }
    }

    private static async Task<(int Status, string Text)> AskAsync(WebApplication server, string? credential)
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { RequestServices = server.Services, Response = { Body = body } };
        context.Request.Method = "GET";
        context.Request.Path = "/v1/access/me";
        context.Features.Get<IHttpRequestFeature>()!.RawTarget = "/v1/access/me";
        context.Request.Headers.Authorization = credential is null ? null : $"Bearer {credential}";
        await ((IApplicationBuilder)server).Build()(context);
        await context.Response.CompleteAsync();
        return (context.Response.StatusCode, System.Text.Encoding.UTF8.GetString(body.ToArray()));
    }

    private WebApplication Server(string id, int members, params string[] tokens) =>
        ToystoreServer.Build(
            node =>
            {
                node.ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10";
                node.NodeId = id;
                node.Store = StoreKind.Memory;
                node.Members =
                [
                    .. _peers[..members]
                        .Select(static (port, index) => new MemberOptions { Id = $"n{index + 1}", Peer = $"127.0.0.1:{port}" }),
                ];
            },
            new ToystoreServerOptions { Http = new Endpoint("0.0.0.0", 8101), Tokens = tokens },
            logging => logging.ClearProviders().AddProvider(new FakeLoggerProvider(_log))
        );
}
