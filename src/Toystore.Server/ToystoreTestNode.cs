using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Toystore.Node;
using Endpoint = Toystore.Core.Placement.Endpoint;

namespace Toystore.Server;

/// <summary>A real node for a test: in this process, on free ports of 127.0.0.1, with its data in memory.</summary>
public sealed class ToystoreTestNode : IAsyncDisposable
{
    private const string Host = "127.0.0.1";
    private const int Tries = 5;

    private readonly WebApplication _app;

    private ToystoreTestNode(Action<ToystoreOptions>? configure)
    {
        var (http, redis, peer) = FreeEndpoints();
        var cluster = new Guid(RandomNumberGenerator.GetBytes(16));
        ConnectionString = $"{http}";
        RedisConnectionString = $"{redis}";
        _app = ToystoreServer.Build(
            options =>
            {
                options.ClusterId = $"{cluster}";
                options.NodeId = "n1";
                options.Store = StoreKind.Memory;
                options.Members.Add(
                    new MemberOptions
                    {
                        Id = "n1",
                        Peer = $"{peer}",
                        Http = $"{http}",
                        Redis = $"{redis}",
                    }
                );
                configure?.Invoke(options);
            },
            new ToystoreServerOptions { Http = http, Redis = redis },
            static logging => logging.ClearProviders().Services.AddSingleton<IHostLifetime, NoSignals>()
        );
    }

    /// <summary>The store, without a network in between.</summary>
    public IToystore Store => _app.Services.GetRequiredService<IToystore>();

    /// <summary>The HTTP address as <c>host:port</c>, which is the connection string for <c>AddToystoreClient</c>.</summary>
    public string ConnectionString { get; }

    /// <summary>The address for Redis clients as <c>host:port</c>.</summary>
    public string RedisConnectionString { get; }

    /// <summary>Starts a node, and returns when it serves requests.</summary>
    /// <param name="configure">Changes the node's options; null for none.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    public static async Task<ToystoreTestNode> StartAsync(
        Action<ToystoreOptions>? configure = null,
        CancellationToken cancellationToken = default
    )
    {
        for (var tries = 1; ; tries++)
        {
            var node = new ToystoreTestNode(configure);
            try
            {
                await node._app.StartAsync(cancellationToken);
                while (node._app.Services.GetRequiredService<INodeHealth>().Problem is not null)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System, cancellationToken);
                }

                return node;
            }
            catch (Exception problem)
            {
                await node.DisposeAsync();

                // Another process may have taken a port since it was found free.
                if (problem is not IOException || tries == Tries)
                {
                    throw;
                }
            }
        }
    }

    /// <summary>Stops the node, which discards its data.</summary>
    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }

    // All three stay bound until the last is chosen, or the system might offer one port twice.
    private static (Endpoint Http, Endpoint Redis, Endpoint Peer) FreeEndpoints()
    {
        using var http = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var redis = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var peer = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        return (BindToFreePort(http), BindToFreePort(redis), BindToFreePort(peer));
    }

    private static Endpoint BindToFreePort(Socket socket)
    {
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return new Endpoint(Host, (ushort)((IPEndPoint)socket.LocalEndPoint!).Port);
    }

    // The default lifetime would keep Ctrl-C from ending the tests.
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
