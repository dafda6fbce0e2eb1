using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Toystore.Node;
using Toystore.Server;
using Toystore.Server.Http;
using Toystore.Server.Resp;
using Toystore.Tests.Server.Resp;
using Toystore.Tests.Storage.Redis;
using Endpoint = Toystore.Core.Placement.Endpoint;

namespace Toystore.Tests.Server.Access;

/// <summary>The endpoints that an application adds to its own web server.</summary>
public sealed class HostedAccessTests : IDisposable
{
    private const string Token = GuardedServer.Token;

    private static readonly string[] Paths = ["/v1/keys", "/v1/keys/cart", "/cart", "/console/"];

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("toystore-test-");
    private readonly HttpClient _http = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _http.Dispose();
        _directory.Delete(recursive: true);
    }

    [Theory]
    [InlineData("UseToystoreHttp", "HttpDoorOptions")]
    [InlineData("UseToystoreConsole", "HttpDoorOptions")]
    [InlineData("ListenForRedis", "RespDoorOptions")]
    public async Task An_application_does_not_start_with_an_endpoint_that_nothing_guards(string call, string options)
    {
        var builder = Builder();
        if (call == "ListenForRedis")
        {
            builder.WebHost.ConfigureKestrel(static server => server.ListenForRedis(new Endpoint("0.0.0.0", 0)));
        }

        await using var app = builder.Build();
        _ = call switch
        {
            "UseToystoreHttp" => app.UseToystoreHttp(),
            "UseToystoreConsole" => app.UseToystoreConsole(),
            _ => app,
        };
        var problem = await Assert.ThrowsAnyAsync<OptionsValidationException>(() => app.StartAsync(Cancel));
        Assert.Matches($@"^{call}\(\) .* Toystore:Access:Tokens:0 .* {options} with TrustsClients = true", problem.Message);
    }

    [Fact]
    public async Task An_application_without_a_node_does_not_start_unguarded()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton<IToystore>(new InMemoryToystore()).AddSingleton<IClusterView>(new RingOfMembers());
        await using var app = builder.Build();
        app.UseToystoreHttp();
        await Assert.ThrowsAnyAsync<OptionsValidationException>(() => app.StartAsync(Cancel));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_token_from_the_configuration_or_from_code_guards_the_store_and_the_console(bool isConfigured)
    {
        var builder = Builder(isConfigured ? Token : null);
        if (!isConfigured)
        {
            builder.Services.Configure<ToystoreAccessOptions>(static access => access.Tokens.Add(Token));
        }

        await using var app = await ServeAsync(builder);
        Assert.Equal([401, 401, 401, 401], await AskAsync(app, null));
        Assert.Equal([401, 401, 401, 401], await AskAsync(app, "another-token-of-some-length"));
        Assert.Equal([200, 200, 200, 200], await AskAsync(app, Token));
        Assert.Equal("the application", await _http.GetStringAsync(new Uri($"{app.Urls.Single()}/own"), Cancel));
        Assert.Equal(["n1"], (await app.Services.GetRequiredService<IClusterAccess>().UsersAsync(Cancel)).TakeTokens);
    }

    [Fact]
    public async Task A_token_that_could_be_guessed_is_refused()
    {
        await using var app = Builder("short").Build();
        var problem = Assert.ThrowsAny<OptionsValidationException>(app.UseToystoreHttp);
        Assert.StartsWith("A token (Toystore:Access:Tokens:0) must have 16", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Integration]
    public async Task The_users_on_the_disk_guard_an_application_that_has_no_token()
    {
        await using (var first = await ServeAsync(Builder(Token, StoreKind.RocksDb)))
        {
            await AddUserAsync(first);
            await first.StopAsync(Cancel);
        }

        await using var app = await ServeAsync(Builder(store: StoreKind.RocksDb));
        Assert.Equal([401, 401, 401, 401], await AskAsync(app, null));
        Assert.Equal([200, 200, 200, 200], await AskAsync(app, $"ada:{GuardedServer.Secret}"));
        await app.StopAsync(Cancel);
    }

    [Fact]
    public async Task An_application_that_trusts_its_clients_asks_nobody_even_if_there_are_users()
    {
        var builder = Builder();
        builder.Services.AddSingleton(new HttpDoorOptions { TrustsClients = true });
        await using var app = await ServeAsync(builder);
        await AddUserAsync(app);
        Assert.Equal([200, 200, 200, 200], await AskAsync(app, null));
    }

    [Theory]
    [InlineData(null, "PING", "+PONG")]
    [InlineData(Token, "PING", "-NOAUTH")]
    [InlineData(Token, $"AUTH {Token}", "+OK")]
    public async Task Redis_clients_on_loopback_need_the_token_if_there_is_one(string? token, string request, string reply)
    {
        var builder = Builder(token);
        builder.WebHost.ConfigureKestrel(static server => server.ListenForRedis(new Endpoint("127.0.0.1", 0)));
        await using var app = builder.Build();
        await app.StartAsync(Cancel);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, new Uri(app.Urls.Single()).Port, Cancel);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{request}\r\n"), Cancel);
        using var replies = new StreamReader(client.GetStream());
        Assert.StartsWith(reply, await replies.ReadLineAsync(Cancel), StringComparison.Ordinal);
    }

    private static async Task<WebApplication> ServeAsync(WebApplicationBuilder builder)
    {
        var app = builder.Build();
        app.MapGet("/own", static () => "the application");
        app.UseToystoreConsole();
        app.UseToystoreHttp();
        await app.StartAsync(Cancel);
        var store = app.Services.GetRequiredService<IToystore>();
        await RedisServer.UntilAsync("the node has started", async () =>
            await store.PutAsync(
                "cart",
                new Value("eggs"u8.ToArray()),
                new() { Policy = Toystore.Core.Placement.ConflictPolicy.LastWriteWins },
                Cancel
            ) is WriteOutcome.Done
        );
        return app;
    }

    private static async Task AddUserAsync(WebApplication app)
    {
        var order = new UserOrder([new UserChange("ada", ["on", $">{GuardedServer.Secret}", "+%admin"])]);
        var report = await app.Services.GetRequiredService<IClusterAccess>().ChangeUsersAsync(order, Cancel);
        Assert.True(report.Done, report.Summary);
    }

    private WebApplicationBuilder Builder(string? token = null, StoreKind store = StoreKind.Memory)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Configuration["Toystore:Store"] = $"{store}";
        builder.Configuration["Toystore:DataDirectory"] = _directory.FullName;
        if (token is not null)
        {
            builder.Configuration["Toystore:Access:Tokens:0"] = token;
        }

        builder.Services.AddToystore().AddToystoreConsole();
        return builder;
    }

    // Returns the status of each of the paths.
    private async Task<List<int>> AskAsync(WebApplication app, string? credential)
    {
        var statuses = new List<int>();
        foreach (var path in Paths)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, app.Urls.Single() + path);
            request.Headers.Authorization = credential is null ? null : new("Bearer", credential);
            using var response = await _http.SendAsync(request, Cancel);
            statuses.Add((int)response.StatusCode);
        }

        return statuses;
    }
}
