using System.Net.Http.Headers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Toystore.Node;
using Toystore.Server;
using Toystore.Server.Access;
using Toystore.Tests.Server.Resp;
using Toystore.Tests.Storage.Redis;
using Endpoint = Toystore.Core.Placement.Endpoint;

namespace Toystore.Tests.Server.Access;

/// <summary>A real node in this process, the only member of its cluster, with a token and both endpoints.</summary>
internal sealed class GuardedServer : IAsyncDisposable
{
    public const string Token = "a-token-that-nobody-guesses";

    /// <summary>The secret of every user.</summary>
    public static readonly string Secret = new('5', 64);

    private readonly WebApplication _app;
    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false });
    private RespServer? _resp;

    private GuardedServer(Action<ToystoreOptions>? more, string[] tokens)
    {
        var peer = BrokenNode.Nobody().Authority;
        _app = ToystoreServer.Build(
            node =>
            {
                node.ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10";
                node.NodeId = "n1";
                node.Store = StoreKind.Memory;
                node.DataDirectory = Folder;
                node.Timeout = TimeSpan.FromSeconds(30);
                node.Members.Add(new MemberOptions { Id = "n1", Peer = peer });
                more?.Invoke(node);
            },
            new ToystoreServerOptions
            {
                Http = new Endpoint(Address.Host, Address.Port),
                Tokens = tokens,
                Metrics = static context => context.Response.WriteAsync("toystore_request_active 0\n"),
            },
            static logging => logging.ClearProviders()
        );
    }

    public Uri Address { get; } = BrokenNode.Nobody();

    public string Folder { get; } = Directory.CreateTempSubdirectory("toystore-access-").FullName;

    public IServiceProvider Services => _app.Services;

    public ToystoreNode Node => _app.Services.GetRequiredService<ToystoreNode>();

    /// <summary>The mode of the Redis port. Set it before the first connection.</summary>
    public RedisMode Mode { get; set; } = RedisMode.Cluster;

    public RespServer Resp =>
        _resp ??= new RespServer(
            store: Node,
            node: Node,
            time: TimeProvider.System,
            mode: Mode,
            access: _app.Services.GetRequiredService<EndpointAccess>()
        );

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static async Task<GuardedServer> StartAsync(Action<ToystoreOptions>? more = null, bool hasToken = true)
    {
        var server = new GuardedServer(more, hasToken ? [Token] : []);
        await server._app.StartAsync(Cancel);
        await RedisServer.UntilAsync("the node has started", async () =>
            await server.Node.DeleteAsync("n", cancellationToken: Cancel) is WriteOutcome.Done
        );
        return server;
    }

    /// <summary>Resets a user to be enabled, with <see cref="Secret"/> and these rules.</summary>
    public Task SetAsync(string name, string rules) => ChangeAsync(name, ["reset", "on", $">{Secret}", .. rules.Split(' ')]);

    public async Task ChangeAsync(string name, string[]? rules)
    {
        var report = await Node.ChangeUsersAsync(new UserOrder([new UserChange(name, rules)]), Cancel);
        Assert.True(report.Done, report.Summary);
    }

    /// <summary>Connects to the Redis endpoint as a user, or with the token.</summary>
    public async Task<RespClient> ConnectAsync(string? user = null, string from = "127.0.0.1")
    {
        var client = Resp.Connect(from);
        Assert.Equal("+OK", await client.AskAsync(user is null ? $"AUTH {Token}" : $"AUTH {user} {Secret}"));
        return client;
    }

    /// <summary>Sends a request as a user, or without a credential.</summary>
    public async Task<(int Status, string Text, HttpResponseHeaders Headers)> SendAsync(
        string? user,
        string request,
        HttpContent? body = null,
        params (string Name, string Value)[] headers
    )
    {
        using var message = new HttpRequestMessage(new HttpMethod(request.Split(' ')[0]), new Uri(Address, request.Split(' ')[1]));
        message.Content = body;
        message.Headers.Authorization = user is null ? null : new("Bearer", user == "token" ? Token : $"{user}:{Secret}");
        Array.ForEach(headers, header => message.Headers.TryAddWithoutValidation(header.Name, header.Value));
        using var response = await _http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, Cancel);
        var isEndless = response.IsSuccessStatusCode && request.StartsWith("GET /v1/channels/", StringComparison.Ordinal);
        return ((int)response.StatusCode, isEndless ? "" : await response.Content.ReadAsStringAsync(Cancel), response.Headers);
    }

    /// <summary>Returns the lines of the audit log, without time and address.</summary>
    public async Task<List<string>> AuditAsync() =>
        [
            .. (await Node.AuditAsync(new AuditQuery(), Cancel)).Entries.Select(static entry =>
                string.Join(' ', new[] { entry.User, entry.Door, entry.Command, entry.Outcome, entry.Key, entry.Detail }.OfType<string>())
            ),
        ];

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _app.StopAsync(CancellationToken.None);
        await _app.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }
}
