using System.Net;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Node;
using Toystore.Node.Peers;
using Toystore.Server;
using Toystore.Server.Access;

namespace Toystore.Tests.Server.Access;

/// <summary>Client certificates in the TLS handshake, against a real server on loopback.</summary>
public sealed class EndpointTlsTests : IDisposable
{
    private const string NotIssued = "was not issued by an authority in --client-ca";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("toystore-");
    private readonly Authority _trusted;
    private readonly Authority _stranger;

    public EndpointTlsTests()
    {
        _trusted = new Authority(_root.CreateSubdirectory("trusted").FullName);
        _stranger = new Authority(_root.CreateSubdirectory("stranger").FullName);
    }

    [Fact]
    public async Task A_certificate_of_the_trusted_authority_is_let_in_and_one_of_any_other_is_not()
    {
        await using var server = await OpenAsync(_trusted.CertificateFile);
        Assert.Equal("CN=client", await AskAsync(server, _trusted.Issue("client", DateTimeOffset.UtcNow.AddDays(2))));
        await RefusedAsync(server, _stranger.Issue("client", DateTimeOffset.UtcNow.AddDays(2)), NotIssued);
    }

    [Fact]
    public async Task An_expired_certificate_is_refused()
    {
        await using var server = await OpenAsync(_trusted.CertificateFile);
        await RefusedAsync(server, _trusted.Issue("client", DateTimeOffset.UtcNow.AddHours(-1)), "has expired");
    }

    [Fact]
    public async Task An_intermediate_authority_admits_what_it_has_issued_and_nothing_else()
    {
        var later = DateTimeOffset.UtcNow.AddDays(2);
        using var team = _trusted.Intermediate("team", later);
        using var below = team.Intermediate("below", later);
        using var sibling = _trusted.Intermediate("sibling", later);
        using var namesake = _stranger.Intermediate("team", later);
        using var pretender = team.Intermediate("pretender", later, isAuthority: false);
        await using var server = await OpenAsync(team.CertificateFile);
        Assert.Equal("CN=a", await AskAsync(server, team.Issue("a", later)));
        Assert.Equal("CN=b", await AskAsync(server, below.Issue("b", later)));
        await RefusedAsync(server, team.Issue("c", DateTimeOffset.UtcNow.AddHours(-1)), "has expired");
        foreach (var issuer in (Authority[])[_trusted, sibling, namesake, pretender])
        {
            await RefusedAsync(server, issuer.Issue("d", later), NotIssued);
        }
    }

    [Fact]
    public async Task An_intermediate_authority_that_has_expired_admits_nobody()
    {
        using var team = _trusted.Intermediate("team", DateTimeOffset.UtcNow.AddHours(-1));
        await using var server = await OpenAsync(team.CertificateFile);
        await RefusedAsync(server, team.Issue("client", DateTimeOffset.UtcNow.AddDays(2)), "has expired");
    }

    [Fact]
    public async Task A_client_without_a_certificate_completes_the_handshake_anonymously()
    {
        await using var server = await OpenAsync(_trusted.CertificateFile);
        Assert.Equal("nobody", await AskAsync(server, null));
    }

    [Fact]
    public async Task A_client_certificate_is_ignored_if_no_authority_is_trusted()
    {
        await using var server = await OpenAsync(null);
        Assert.Equal("nobody", await AskAsync(server, _stranger.Issue("client", DateTimeOffset.UtcNow.AddDays(2))));
    }

    [Fact]
    public async Task A_replaced_client_authority_takes_effect_without_a_restart()
    {
        var time = new ManualTime();
        time.Skip(DateTimeOffset.UtcNow - time.GetUtcNow());
        var clients = Path.Combine(_root.FullName, "clients.pem");
        File.Copy(_trusted.CertificateFile, clients);
        await using var server = await OpenAsync(clients, time);
        var first = _trusted.Issue("first", DateTimeOffset.UtcNow.AddDays(2));
        var second = _stranger.Issue("second", DateTimeOffset.UtcNow.AddDays(2));
        Assert.Equal("CN=first", await AskAsync(server, first));

        File.Copy(_stranger.CertificateFile, clients, overwrite: true);
        time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal("CN=second", await AskAsync(server, second));
        await RefusedAsync(server, first, NotIssued);
    }

    [Theory]
    [InlineData(PeerNamesKind.Any, true, true)]
    [InlineData(PeerNamesKind.Any, true, true, true)]
    [InlineData(PeerNamesKind.Any, false, false, true)]
    [InlineData(PeerNamesKind.Any, false, false)]
    [InlineData(PeerNamesKind.Node, true, false)]
    public async Task A_node_does_not_start_where_a_client_would_count_as_a_member(
        PeerNamesKind names,
        bool isShared,
        bool isRefused,
        bool isIntermediate = false
    )
    {
        using var intermediate = _trusted.Intermediate("clients", DateTimeOffset.UtcNow.AddDays(2));
        var peers = Path.Combine(_root.FullName, "peers.pem");
        File.WriteAllText(
            peers,
            File.ReadAllText(_stranger.CertificateFile) + "\n" + (isShared ? File.ReadAllText(_trusted.CertificateFile) : "")
        );
        var own = _trusted.Issue("server", DateTimeOffset.UtcNow.AddDays(2));
        var problem = await Record.ExceptionAsync(async () =>
        {
            await using var server = ToystoreServer.Build(
                node =>
                {
                    node.ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10";
                    node.NodeId = "n1";
                    node.Store = StoreKind.Memory;
                    node.PeerCertificate = own;
                    node.PeerAuthority = peers;
                    node.PeerNames = names;
                    node.Members.Add(new MemberOptions { Id = "n1", Peer = "127.0.0.1:9101" });
                },
                new ToystoreServerOptions
                {
                    Http = new Toystore.Core.Placement.Endpoint("127.0.0.1", 8101),
                    Certificate = own,
                    ClientAuthority = (isIntermediate ? intermediate : _trusted).CertificateFile,
                }
            );
        });
        Assert.Equal(isRefused ? true : null, problem?.Message.Contains("could be a member", StringComparison.Ordinal));
    }

    public void Dispose()
    {
        _trusted.Dispose();
        _stranger.Dispose();
        _root.Delete(recursive: true);
    }

    private async Task<WebApplication> OpenAsync(string? authority, TimeProvider? time = null)
    {
        var certificate = new WatchedCertificate(
            _trusted.Issue("server", DateTimeOffset.UtcNow.AddDays(2)),
            null,
            authority,
            time ?? TimeProvider.System,
            NullLogger.Instance
        );
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(server =>
            server.Listen(
                IPAddress.Loopback,
                0,
                new EndpointTls(certificate, "--client-ca", TimeProvider.System, NullLogger.Instance).Protect
            )
        );
        var app = builder.Build();
        app.UseTlsRefusals();
        app.Run(static context => context.Response.WriteAsync(context.Connection.ClientCertificate?.Subject ?? "nobody"));
        await app.StartAsync(TestContext.Current.CancellationToken);
        return app;
    }

    private async Task RefusedAsync(WebApplication server, string certificate, string reason) =>
        Assert.Contains($"refuses the client certificate: it {reason}", await AskAsync(server, certificate), StringComparison.Ordinal);

    // Returns the certificate subject that the server sees, or "nobody".
    private async Task<string> AskAsync(WebApplication server, string? clientCertificate)
    {
        using var handler = new SocketsHttpHandler();
        handler.SslOptions.EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13;
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        handler.SslOptions.CertificateChainPolicy.CustomTrustStore.ImportFromPemFile(_trusted.CertificateFile);
        handler.SslOptions.ClientCertificateContext = clientCertificate is null
            ? null
            : PemFile.ReadWithKey(clientCertificate, clientCertificate);
        using var client = new HttpClient(handler);
        var port = new Uri(server.Urls.Single()).Port;
        using var answer = await client.GetAsync(new Uri($"https://127.0.0.1:{port}/"), TestContext.Current.CancellationToken);
        return await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }
}
