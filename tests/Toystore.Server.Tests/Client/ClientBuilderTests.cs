using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using OpenTelemetry;
using OpenTelemetry.Trace;
using Toystore.Client;
using Toystore.Node;
using Toystore.Server;
using Endpoint = Toystore.Core.Placement.Endpoint;

namespace Toystore.Tests.Client;

/// <summary>Connection strings, and clients that are registered by Aspire's conventions.</summary>
public sealed class ClientBuilderTests
{
    private const string Token = "a-token-that-nobody-guesses=";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("a:1, b:2 ,password=t=", "http://a:1/, http://b:2/", null, "t=", null)]
    [InlineData("Password=s,a:1,USER=u", "http://a:1/", "u", null, "s")]
    [InlineData("password=t,a.example,b.example", "http://a.example/, http://b.example/", null, "t", null)]
    [InlineData("a:1,ca=ca.pem,token=t", "https://a:1/", null, "t", null)]
    [InlineData("a:1,user=u,password= \" s,\"\"=t\" ,b:2", "http://a:1/, http://b:2/", "u", null, " s,\"=t")]
    [InlineData("password=\"t\"t,host", "http://host/", null, "\"t\"t", null)]
    public void A_password_is_a_secret_or_a_token_and_a_ca_means_tls(string text, string nodes, string? user, string? token, string? secret)
    {
        var options = ToystoreHttpOptions.Parse(text);
        Assert.Equal((nodes, user, token, secret), ($"{options}", options.User, options.Token, options.Secret));
    }

    [Fact]
    public void An_empty_value_turns_an_option_off_and_an_unknown_name_is_refused()
    {
        Assert.Null(ToystoreHttpOptions.Parse("a:1,ringInterval=").RingInterval);
        Assert.Contains(
            "Did you mean Timeout?",
            Assert.ThrowsAny<OptionsValidationException>(() => ToystoreHttpOptions.Parse("a:1,timout=1")).Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("a:1,password=x,hunter2")]
    [InlineData("a:1,password=x,hunter2=y")]
    [InlineData("a:1,user=u,secret=x,hunter2:!")]
    [InlineData("a:1,token=\"x,hunter2")]
    public void An_error_does_not_show_the_rest_of_a_password(string text)
    {
        var problem = Assert.ThrowsAny<OptionsValidationException>(() => ToystoreHttpOptions.Parse(text)).ToString();
        Assert.DoesNotContain("hunter2", problem, StringComparison.Ordinal);
        Assert.Contains("double quotes", problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_times_of_a_client_may_be_infinite_but_not_negative()
    {
        await using var node = await ToystoreTestNode.StartAsync(cancellationToken: Cancel);
        var options = ToystoreHttpOptions.Parse(node.ConnectionString);
        foreach (var time in new[] { Timeout.InfiniteTimeSpan, TimeSpan.MaxValue })
        {
            using var client = new ToystoreHttpClient(
                options with
                {
                    Timeout = time,
                    ListTimeout = time,
                    Grace = time,
                    ConnectTimeout = time,
                    AvoidFor = time,
                    IdleTimeout = time,
                    RingInterval = time,
                }
            );
            Assert.IsType<ReadOutcome.NotFound>(await client.GetAsync("k", new ReadOptions { Timeout = TimeSpan.FromMinutes(1) }, Cancel));
            Assert.IsType<CommandOutcome.Nothing>(await client.ExecuteAsync(KeyCommand.Of("BLPOP", "k", 0.01), Cancel));
            Assert.Empty(await client.KeysAsync("", Cancel).ToListAsync(Cancel));
        }

        Assert.Throws<ArgumentException>(() => new ToystoreHttpClient(options with { Timeout = TimeSpan.MinValue }));
    }

    [Fact]
    public async Task A_wrong_password_fails_the_health_check_and_is_the_reason_of_every_exception()
    {
        var address = BrokenNode.Nobody();
        await using var server = await StartWithTokenAsync(address, certificate: null);
        using var right = new ToystoreHttpClient(ToystoreHttpOptions.Parse($"{address.Authority},password={Token},timeout=00:01:00"));
        Assert.Null(await right.ProblemAsync(Cancel));
        foreach (var password in (string[])["", "password=wrong"])
        {
            using var client = new ToystoreHttpClient(ToystoreHttpOptions.Parse($"{address.Authority},{password},timeout=00:01:00"));
            Assert.Contains("token", await client.ProblemAsync(Cancel), StringComparison.Ordinal);
            Func<Task>[] calls =
            [
                async () => await client.GetStringAsync("k", Cancel),
                async () => await client.RemoveAsync("k", Cancel),
                async () => await client.KeysAsync("", Cancel).FirstAsync(Cancel),
                async () => await client.GetQueue<int>("k").DequeueAsync(Cancel),
                async () => await client.GetQueue<int>("k").AllAsync(Cancel).FirstAsync(Cancel),
                async () => await client.PublishAsync("channel", 1, Cancel),
                async () => await client.WatchAsync("k", null, Cancel).FirstAsync(Cancel),
            ];
            foreach (var call in calls)
            {
                Assert.Equal(ToystoreError.AccessDenied, (await Assert.ThrowsAsync<ToystoreException>(call)).Reason);
            }
        }

        await server.StopAsync(Cancel);
    }

    [Fact]
    public void Strings_as_json_is_set_through_the_options_of_the_application()
    {
        var services = new ServiceCollection().AddToystoreClient(new ToystoreHttpOptions { Nodes = [BrokenNode.Nobody()] });
        using var provider = services.Configure<ToystoreJsonOptions>(static json => json.StringsAsJson = true).BuildServiceProvider();
        Assert.True(provider.GetRequiredService<IToystore>().InDatabase(1).StringsAsJson);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_trusts_the_ca_of_its_connection_string_and_no_other(bool isIntermediate)
    {
        var folder = Directory.CreateTempSubdirectory("toystore-ca-");
        var until = DateTimeOffset.UtcNow.AddDays(2);
        using var root = new Authority(folder.FullName);
        using var authority = isIntermediate ? root.Intermediate("ours", until) : root;
        using var stranger = isIntermediate
            ? root.Intermediate("theirs", until)
            : new Authority(folder.CreateSubdirectory("other").FullName);
        var address = BrokenNode.Nobody();
        await using var server = await StartWithTokenAsync(address, authority.Issue("n1", DateTimeOffset.UtcNow.AddDays(1)));

        using var trusting = Connect(authority.CertificateFile);
        using var doubting = Connect(stranger.CertificateFile);
        Assert.Single((await trusting.StatusAsync(Cancel)).Members);
        Assert.Contains(
            "certificate",
            Assert.IsType<ReadOutcome.Unavailable>(await doubting.GetAsync("k", cancellationToken: Cancel)).Detail,
            StringComparison.Ordinal
        );
        Assert.Contains("cannot be read", Assert.Throws<ArgumentException>(() => Connect("missing.pem")).Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() =>
            new ToystoreHttpClient(ToystoreHttpOptions.Parse($"http://a:1,ca={authority.CertificateFile}"))
        );
        await server.StopAsync(Cancel);
        folder.Delete(recursive: true);

        ToystoreHttpClient Connect(string ca) =>
            new(ToystoreHttpOptions.Parse($"{address.Authority},password={Token},ca={ca},timeout=00:01:00"));
    }

    [Fact]
    public async Task Clients_are_found_by_name_or_key_and_have_health_checks_and_telemetry()
    {
        await using var node = await ToystoreTestNode.StartAsync(cancellationToken: Cancel);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([
            new("ConnectionStrings:my-store", node.RedisConnectionString),
            new("MY_STORE_TOYSTORE", $"{BrokenNode.Nobody().Authority},{node.ConnectionString},listTimeout=00:01:00"),
            new("ConnectionStrings:gone", BrokenNode.Nobody().Authority),
        ]);
        builder.AddToystoreClient("my-store");
        builder.AddKeyedToystoreClient("gone");
        builder.AddKeyedToystoreClient("my-store", static settings => settings.DisableHealthChecks = settings.DisableTracing = true);
        Assert.Throws<InvalidOperationException>(() => builder.AddToystoreClient("gone"));
        var spans = new Spans();
        builder.Services.AddOpenTelemetry().WithTracing(traces => traces.AddProcessor(spans));
        using var host = builder.Build();
        await host.StartAsync(Cancel);
        using var durations = new MetricCollector<double>(null, ToystoreClientSettings.TelemetryName, "db.client.operation.duration");

        Assert.Equal(1, await host.Services.GetRequiredService<IToystore>().IncrementAsync("n", 1, Cancel));
        Assert.Equal(2, await host.Services.GetRequiredKeyedService<IToystore>("my-store").IncrementAsync("n", 1, Cancel));
        await host.Services.GetRequiredKeyedService<IToystore>("gone").GetAsync("n", cancellationToken: Cancel);

        Assert.Equal(
            [("INCRBY", null), ("get", "Unavailable")],
            spans
                .Ended.Where(static span => span.Source.Name != ToystoreQueues.TelemetryName)
                .Select(static span => (span.DisplayName, (string?)span.GetTagItem("error.type")))
        );
        Assert.Equal(["INCRBY", "INCRBY", "get"], durations.GetMeasurementSnapshot().Select(static each => each.Tags["db.operation.name"]));
        var health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Cancel);
        Assert.Equal(
            [("toystore", HealthStatus.Healthy), ("toystore_gone", HealthStatus.Unhealthy)],
            health.Entries.Select(static entry => (entry.Key, entry.Value.Status)).Order()
        );
    }

    [Fact]
    public void A_keyed_client_takes_nothing_from_the_section_of_the_main_one()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([new("Toystore:Nodes:0", "a:1"), new("Toystore:NodeId", "n1")]);
        builder.AddKeyedToystoreClient("other");
        using var host = builder.Build();
        var problem = Assert.ThrowsAny<OptionsValidationException>(() => host.Services.GetRequiredKeyedService<IToystore>("other"));
        Assert.StartsWith("ConnectionStrings:other must name the nodes", problem.Message, StringComparison.Ordinal);
    }

    private static async Task<WebApplication> StartWithTokenAsync(Uri address, string? certificate)
    {
        var server = ToystoreServer.Build(
            static node =>
            {
                node.ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10";
                node.NodeId = "n1";
                node.Store = StoreKind.Memory;
                node.Members.Add(new MemberOptions { Id = "n1", Peer = BrokenNode.Nobody().Authority });
            },
            new ToystoreServerOptions
            {
                Http = new Endpoint(address.Host, address.Port),
                Tokens = [Token],
                Certificate = certificate,
            },
            static logging => logging.ClearProviders()
        );
        await server.StartAsync(Cancel);
        await server.Services.GetRequiredService<ToystoreNode>().Settled.WaitAsync(Cancel);
        return server;
    }

    private sealed class Spans : BaseProcessor<Activity>
    {
        public ConcurrentQueue<Activity> Ended { get; } = [];

        public override void OnEnd(Activity data) => Ended.Enqueue(data);
    }
}
