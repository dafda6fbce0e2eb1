using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Toystore.Node;
using Toystore.Server;
using Toystore.Tests.Storage.Redis;
using Endpoint = Toystore.Core.Placement.Endpoint;

namespace Toystore.Tests.Server.Access;

/// <summary>A real node in this process, with a token, that listens for HTTP and Redis clients under TLS.</summary>
internal sealed class TlsServer : IAsyncDisposable
{
    private readonly WebApplication _app;

    private TlsServer(string? certificate, string? clientAuthority) =>
        _app = ToystoreServer.Build(
            node =>
            {
                node.ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10";
                node.NodeId = "n1";
                node.Store = StoreKind.Memory;
                node.DataDirectory = Files.Root;
                node.Timeout = TimeSpan.FromSeconds(30);
                node.Members.Add(new MemberOptions { Id = "n1", Peer = Peer });
            },
            new ToystoreServerOptions
            {
                Http = new Endpoint("127.0.0.1", Ports[0]),
                Redis = new Endpoint("127.0.0.1", Ports[1]),
                Tokens = [GuardedServer.Token],
                Certificate = certificate,
                ClientAuthority = clientAuthority,
            },
            logging => logging.ClearProviders().AddProvider(new FakeLoggerProvider(Log))
        );

    public string Http => $"127.0.0.1:{Ports[0]}";

    public int RedisPort => Ports[1];

    public FakeLogCollector Log { get; } = new();

    private int[] Ports { get; } = FreePorts.Take(3);

    private string Peer => $"127.0.0.1:{Ports[2]}";

    private Storage.TemporaryDirectory Files { get; } = new();

    /// <summary>Starts a node; without a certificate it speaks no TLS.</summary>
    public static async Task<TlsServer> StartAsync(string? certificate, string? clientAuthority = null)
    {
        var server = new TlsServer(certificate, clientAuthority);
        var cancel = TestContext.Current.CancellationToken;
        await server._app.StartAsync(cancel);
        var node = server._app.Services.GetRequiredService<ToystoreNode>();
        await RedisServer.UntilAsync("the node has started", async () =>
            await node.DeleteAsync("n", cancellationToken: cancel) is WriteOutcome.Done
        );
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync(CancellationToken.None);
        await _app.DisposeAsync();
        Files.Dispose();
    }
}
