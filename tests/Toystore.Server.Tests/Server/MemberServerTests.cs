using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using StackExchange.Redis;
using Toystore.Node;

namespace Toystore.Tests.Server;

/// <summary>The addresses of a member inside an application that has addresses of its own.</summary>
public sealed class MemberServerTests : IDisposable
{
    private readonly int[] _ports = FreePorts.Take(5);
    private readonly HttpClient _http = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _http.Dispose();

    [Theory]
    [InlineData("urls")]
    [InlineData("Kestrel:Endpoints:Web:Url")]
    [InlineData("code")]
    public async Task Redis_clients_and_browsers_find_the_member_beside_the_application(string source)
    {
        var own = $"http://127.0.0.1:{_ports[0]}";
        await using var app = Application(builder =>
        {
            builder.Configuration.AddInMemoryCollection(source == "code" ? [] : [new(source, own)]);
            if (source == "code")
            {
                builder.WebHost.ConfigureKestrel(server => server.ListenLocalhost(_ports[0]));
            }

            builder.Services.AddToystoreRedis().AddToystoreHttp();
        });
        await app.StartAsync(Cancel);

        Assert.Equal("the application", await _http.GetStringAsync(new Uri(own), Cancel));
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{_ports[2]}");
        Assert.True(await redis.GetDatabase().StringSetAsync("greeting", "hello"));
        Assert.Equal("hello", await app.Services.GetRequiredService<IToystore>().GetStringAsync("greeting", cancellationToken: Cancel));
        Assert.Equal("hello", await _http.GetStringAsync(new Uri($"http://127.0.0.1:{_ports[3]}/v1/keys/greeting"), Cancel));
        Assert.Contains(
            "<html",
            await _http.GetStringAsync(new Uri($"http://127.0.0.1:{_ports[3]}/console/"), Cancel),
            StringComparison.Ordinal
        );
        await app.StopAsync(Cancel);
        Assert.All(_ports, port => Assert.True(FreePorts.IsFree(port)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_Redis_library_of_the_application_is_served_from_its_creation_until_it_has_stopped(bool isCreatedBeforeRun)
    {
        await using var app = Application(builder =>
        {
            builder.Configuration.AddInMemoryCollection([new("urls", $"http://127.0.0.1:{_ports[0]}")]);
            builder.Services.AddSingleton(_ => new Library(ConnectionMultiplexer.Connect($"127.0.0.1:{_ports[2]}")));
            builder.Services.AddHostedService(static services => services.GetRequiredService<Library>()).AddToystoreRedis();
        });
        if (isCreatedBeforeRun)
        {
            await app.OpenToystorePortsAsync(Cancel);
            app.Services.GetRequiredService<Library>();
        }

        await app.StartAsync(Cancel);
        await app.StopAsync(Cancel);
        Assert.Equal(2, app.Services.GetRequiredService<Library>().Calls);
        Assert.All(_ports, port => Assert.True(FreePorts.IsFree(port)));
    }

    [Fact]
    public async Task Browsers_find_the_member_of_an_application_that_serves_no_pages_itself()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Configuration.AddInMemoryCollection([
            new("Toystore:Store", "Memory"),
            new("Toystore:Members:0:Peer", $"127.0.0.1:{_ports[1]}"),
            new("Toystore:Members:0:Http", $"127.0.0.1:{_ports[3]}"),
        ]);
        builder.Services.AddToystore().AddToystoreHttp();
        using var host = builder.Build();
        await host.StartAsync(Cancel);

        var member = new Uri($"http://127.0.0.1:{_ports[3]}");
        _http.DefaultRequestHeaders.Accept.ParseAdd("text/html");
        using var put = await _http.PutAsync(new Uri(member, "/v1/keys/greeting"), new StringContent("hello"), Cancel);
        Assert.Equal(HttpStatusCode.NoContent, put.StatusCode);
        Assert.Contains("data-self=\"n1\"", await _http.GetStringAsync(new Uri(member, "/console/keys"), Cancel), StringComparison.Ordinal);
        using var connection = await _http.PostAsync(new Uri(member, "/console/_blazor/negotiate?negotiateVersion=1"), null, Cancel);
        Assert.Equal(HttpStatusCode.OK, connection.StatusCode);
        await host.StopAsync(Cancel);
    }

    [Fact]
    public async Task Clients_speak_tls_and_show_a_token_where_the_configuration_wants_it()
    {
        var directory = Directory.CreateTempSubdirectory("toystore-test-");
        using var authority = new Authority(directory.FullName);
        var certificate = authority.Issue("node", DateTimeOffset.UtcNow.AddDays(1));
        await using var app = Application(builder =>
        {
            builder.Configuration.AddInMemoryCollection([
                new("urls", $"http://127.0.0.1:{_ports[0]}"),
                new("Toystore:Access:Tokens:0", "0123456789abcdef"),
                new("Toystore:Access:Certificate", certificate),
            ]);
            builder.Services.AddToystoreRedis();
        });
        await app.StartAsync(Cancel);
        directory.Delete(recursive: true);
        var options = ConfigurationOptions.Parse($"127.0.0.1:{_ports[2]},ssl=true");
        options.CertificateValidation += static (_, shown, _, _) => shown?.Subject == "CN=node";
        await Assert.ThrowsAsync<RedisConnectionException>(() => ConnectionMultiplexer.ConnectAsync(options));
        options.Password = "0123456789abcdef";
        await using var redis = await ConnectionMultiplexer.ConnectAsync(options);
        Assert.True(await redis.GetDatabase().StringSetAsync("greeting", "hello"));
    }

    [Theory]
    [InlineData(
        "certificate",
        "The certificate cannot be used: Could not find file '/nowhere.pem'. It must be a PEM file, with its key in the same file or a separate one (Toystore:Access:Certificate, "
    )]
    [InlineData("", "Toystore:Members:0:Redis must say where AddToystoreRedis() is to listen, like 127.0.0.1:6379; it is empty.")]
    [InlineData(
        "0.0.0.0:6379",
        "The node would listen for Redis clients at 0.0.0.0:6379, where anybody on another machine could read and change everything. Put a token into Toystore:Access:Tokens:0,"
    )]
    public async Task An_application_whose_member_cannot_serve_says_what_to_set(string redis, string problem)
    {
        await using var app = Application(builder =>
        {
            builder.Configuration.AddInMemoryCollection([
                new("urls", $"http://127.0.0.1:{_ports[0]}"),
                redis == "certificate" ? new("Toystore:Access:Certificate", "/nowhere.pem") : new("Toystore:Members:0:Redis", redis),
            ]);
            builder.Services.AddToystoreRedis();
        });
        var refused = await Assert.ThrowsAnyAsync<OptionsValidationException>(() => app.StartAsync(Cancel));
        var expected = problem.Replace("/nowhere.pem", Path.GetFullPath("/nowhere.pem"), StringComparison.Ordinal);
        Assert.StartsWith(expected, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_address_that_somebody_else_has_is_named_with_its_setting()
    {
        using var other = new TcpListener(IPAddress.Loopback, _ports[2]);
        other.Start();
        await using var app = Application(builder =>
        {
            builder.Configuration.AddInMemoryCollection([new("urls", $"http://127.0.0.1:{_ports[0]}")]);
            builder.Services.AddToystoreRedis();
        });
        var refused = await Assert.ThrowsAnyAsync<OptionsValidationException>(() => app.StartAsync(Cancel));
        Assert.StartsWith(
            $"Toystore:Members:0:Redis is 127.0.0.1:{_ports[2]}, where the node cannot listen: ",
            refused.Message,
            StringComparison.Ordinal
        );

        await using var second = Application(builder =>
            builder.Configuration.AddInMemoryCollection([
                new("urls", $"http://127.0.0.1:{_ports[0]}"),
                new("Toystore:Members:0:Redis", ""),
                new("Toystore:Members:0:Peer", $"127.0.0.1:{_ports[2]}"),
            ])
        );
        refused = await Assert.ThrowsAnyAsync<OptionsValidationException>(() => second.StartAsync(Cancel));
        Assert.StartsWith(
            $"Toystore:Members:0:Peer is 127.0.0.1:{_ports[2]}, where the node cannot listen: ",
            refused.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_new_application_says_in_two_lines_who_its_member_is_and_where_it_listens()
    {
        var log = new FakeLogCollector();
        await using var app = Application(builder =>
        {
            builder.Configuration.AddInMemoryCollection([new("urls", $"http://127.0.0.1:{_ports[0]}")]);
            builder.Logging.AddProvider(new FakeLoggerProvider(log));
            builder.Services.AddToystoreRedis();
        });
        await app.StartAsync(Cancel);
        var cluster = app.Services.GetRequiredService<IOptions<ToystoreOptions>>().Value.ClusterId;
        Assert.Collection(
            Messages(log).Where(line => !line.StartsWith("The topology is ", StringComparison.Ordinal)), // a cluster is founded once
            line =>
                Assert.StartsWith(
                    $"Node n1 of cluster {cluster} is up at 127.0.0.1:{_ports[1]}, with its data in memory: ",
                    line,
                    StringComparison.Ordinal
                ),
            line => Assert.Equal($"Node n1 serves Redis clients at 127.0.0.1:{_ports[2]}", line)
        );
    }

    [Fact]
    public async Task A_member_that_waits_for_others_says_for_whom()
    {
        var log = new FakeLogCollector();
        await using var app = Application(builder =>
        {
            builder.Configuration.AddInMemoryCollection([
                new("urls", $"http://127.0.0.1:{_ports[0]}"),
                new("Toystore:ClusterId", $"{Guid.NewGuid()}"),
                new("Toystore:NodeId", "n1"),
                new("Toystore:Members:0:Id", "n1"),
                new("Toystore:Members:1:Id", "n2"),
                new("Toystore:Members:1:Peer", $"127.0.0.1:{_ports[4]}"),
            ]);
            builder.Logging.AddProvider(new FakeLoggerProvider(log));
        });
        await app.StartAsync(Cancel);
        while (
            !Messages(log)
                .Any(static line =>
                    line.Contains(
                        "The cluster is not founded: a majority of its 2 members must run. n2 cannot be reached",
                        StringComparison.Ordinal
                    )
                )
        )
        {
            await Task.Delay(20, Cancel); // a slow machine finds out later
        }
    }

    private WebApplication Application(Action<WebApplicationBuilder> add)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Configuration.AddInMemoryCollection([
            new("Toystore:Store", "Memory"),
            new("Toystore:Members:0:Peer", $"127.0.0.1:{_ports[1]}"),
            new("Toystore:Members:0:Redis", $"127.0.0.1:{_ports[2]}"),
            new("Toystore:Members:0:Http", $"127.0.0.1:{_ports[3]}"),
        ]);
        builder.Services.AddToystore();
        add(builder);
        var app = builder.Build();
        app.MapGet("/", static () => "the application");
        return app;
    }

    // The messages that Toystore logs at the default level of an application.
    private static IEnumerable<string> Messages(FakeLogCollector log) =>
        from record in log.GetSnapshot()
        where record.Level >= LogLevel.Information && record.Category!.StartsWith("Toystore.", StringComparison.Ordinal)
        select record.Message;

    private sealed class Library(ConnectionMultiplexer redis) : IHostedService, IDisposable
    {
        public long Calls { get; private set; }

        public async Task StartAsync(CancellationToken cancellationToken) =>
            Calls = await redis.GetDatabase().StringIncrementAsync("calls");

        public Task StopAsync(CancellationToken cancellationToken) => StartAsync(cancellationToken);

        public void Dispose() => redis.Dispose();
    }
}
