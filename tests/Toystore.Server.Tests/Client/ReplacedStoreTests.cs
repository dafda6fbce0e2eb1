using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Toystore.Client;
using Toystore.Node;
using Toystore.Server;

namespace Toystore.Tests.Client;

/// <summary>An application's test replaces its store with one call, after the application has registered its own.</summary>
public sealed class ReplacedStoreTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("client")]
    [InlineData("keyed client")]
    [InlineData("plain client")]
    [InlineData("node")]
    public async Task The_application_needs_no_settings_and_its_health_check_asks_the_replacement(string kind)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = "Testing" });
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.Configure<ToystoreJsonOptions>(static json =>
            json.SerializerOptions = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseUpper }
        );
        Action register = kind switch
        {
            "client" => () => builder.AddToystoreClient("store"),
            "keyed client" => () => builder.AddKeyedToystoreClient("store"),
            "plain client" => () => builder.Services.AddToystoreClient().AddHealthChecks(),
            _ => () => builder.Services.AddToystore().AddToystoreRedis().AddToystoreHttp().AddHealthChecks().AddToystore(),
        };
        register();
        var name = kind == "keyed client" ? "store" : null;
        var store = new InMemoryToystore();
        builder.Services.ReplaceToystore(store, name);

        await using var app = builder.Build();
        await app.OpenToystorePortsAsync(Cancel);
        await app.StartAsync(Cancel);
        await app.Services.GetRequiredKeyedService<IToystore>(name).SetAsync("k", new { ItemCount = 1 }, cancellationToken: Cancel);
        Assert.Equal("""{"ITEM_COUNT":1}""", await store.GetStringAsync("k", Cancel));
        Assert.Null(app.Services.GetService<ToystoreNode>());
        Assert.Null(app.Services.GetKeyedService<IClusterView>(name));

        var health = app.Services.GetRequiredService<HealthCheckService>();
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync(Cancel)).Status);
        store.IsAvailable = false;
        Assert.Equal(
            kind == "plain client" ? HealthStatus.Healthy : HealthStatus.Unhealthy,
            (await health.CheckHealthAsync(Cancel)).Status
        );
        await app.StopAsync(Cancel);
    }

    [Fact]
    public async Task A_replacement_outlives_the_application()
    {
        await using var node = await ToystoreTestNode.StartAsync(cancellationToken: Cancel);
        using var client = new ToystoreHttpClient(ToystoreHttpOptions.Parse($"{node.ConnectionString},timeout=1m"));
        await using (var services = new ServiceCollection().AddToystoreClient().ReplaceToystore(client).BuildServiceProvider())
        {
            await services.GetRequiredService<IToystore>().SetAsync("k", "v", cancellationToken: Cancel);
            Assert.Same(client, services.GetRequiredService<IClusterView>());
        }

        Assert.Equal("v", await client.GetStringAsync("k", Cancel));
    }

    [Fact]
    public void Replacing_a_store_that_is_not_registered_yet_throws() =>
        Assert.Throws<InvalidOperationException>(static () => new ServiceCollection().ReplaceToystore(new InMemoryToystore()));
}
