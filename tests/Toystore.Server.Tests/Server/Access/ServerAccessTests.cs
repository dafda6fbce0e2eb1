using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Toystore.Server;
using Endpoint = Toystore.Core.Placement.Endpoint;

namespace Toystore.Tests.Server.Access;

/// <summary>Requests every page through the server's whole HTTP pipeline, without a socket.</summary>
public sealed class ServerAccessTests
{
    private const string Token = "0123456789abcdef";

    public static TheoryData<string, string> Pages =>
        new()
        {
            { "GET", "/metrics" },
            { "HEAD", "/metrics" },
            { "GET", "/" },
            { "POST", "/" },
            { "GET", "/k" },
            { "GET", "/health" },
            { "GET", "/v1/keys" },
            { "GET", "/v1/keys/k" },
            { "PUT", "/v1/keys/k" },
            { "DELETE", "/v1/keys/k" },
            { "GET", "/v1/cluster/status" },
            { "POST", "/v1/cluster/changes" },
            { "GET", "/v1/cluster/keys" },
            { "POST", "/v1/node/drain" },
            { "GET", "/v1/openapi.json" },
            { "GET", "/console" },
            { "GET", "/console/" },
            { "GET", "/console/_blazor" },
            { "GET", "/console/icon.svg" },
        };

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task No_page_is_shown_without_the_token(string method, string path)
    {
        await using var server = Server(Token);
        Assert.Equal(401, await AskAsync(server, method, path));
        Assert.Equal(401, await AskAsync(server, method, path, ("Authorization", "Bearer " + Token[1..])));
    }

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task Without_a_token_a_foreign_host_name_is_refused(string method, string path)
    {
        await using var server = Server();
        Assert.Equal(421, await AskAsync(server, method, path, ("Host", "elsewhere.example")));
    }

    [Fact]
    public async Task Monitoring_needs_the_token_for_metrics_and_none_for_health()
    {
        await using var server = Server(Token);
        Assert.Equal(200, await AskAsync(server, "GET", "/metrics", ("Authorization", "Bearer " + Token)));
        Assert.Equal(200, await AskAsync(server, "HEAD", "/metrics", ("Authorization", "Bearer " + Token)));
        Assert.Equal(200, await AskAsync(server, "GET", "/health/live"));
    }

    private static WebApplication Server(params string[] tokens) =>
        ToystoreServer.Build(
            static node =>
            {
                node.ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10";
                node.NodeId = "n1";
                node.Store = Toystore.Node.StoreKind.Memory;
                node.Members.Add(new Toystore.Node.MemberOptions { Id = "n1", Peer = "127.0.0.1:9101" });
            },
            new ToystoreServerOptions
            {
                Http = new Endpoint("127.0.0.1", 8101),
                Tokens = tokens,
                Metrics = static context => context.Response.WriteAsync("toystore_request_active 0\n"),
            }
        );

    private static async Task<int> AskAsync(WebApplication server, string method, string path, params (string Name, string Value)[] headers)
    {
        var context = new DefaultHttpContext { RequestServices = server.Services };
        context.Request.Method = method;
        context.Request.Path = path;
        context.Features.Get<IHttpRequestFeature>()!.RawTarget = path;
        foreach (var (name, value) in headers)
        {
            context.Request.Headers[name] = value;
        }

        await ((IApplicationBuilder)server).Build()(context);
        return context.Response.StatusCode;
    }
}
