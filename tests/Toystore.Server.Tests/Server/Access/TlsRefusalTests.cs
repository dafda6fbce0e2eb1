using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Toystore.Cli;
using Toystore.Client;
using Toystore.Tests.Cli;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Server.Access;

/// <summary>Chains of certificates from end to end, and what a client is told if it connects in the wrong way.</summary>
public sealed class TlsRefusalTests : IDisposable
{
    private static readonly DateTimeOffset Later = DateTimeOffset.UtcNow.AddDays(2);

    private readonly TemporaryDirectory _files = new();
    private readonly TestTerminal _terminal = new();
    private readonly Authority _root;
    private readonly Authority _servers;
    private readonly Authority _clients;

    public TlsRefusalTests()
    {
        _root = new Authority(_files.Root);
        _servers = _root.Intermediate("servers", Later);
        _clients = _root.Intermediate("clients", Later);
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Array.ForEach<IDisposable>([_root, _servers, _clients, _terminal, _files], static each => each.Dispose());

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Both_sides_send_their_chain_and_trust_a_root_or_an_intermediate(bool trustsRoot)
    {
        await using var server = await TlsServer.StartAsync(
            _servers.Issue("server", Later),
            (trustsRoot ? _root : _clients).CertificateFile
        );
        var exitCode = await PutAsync(server, trustsRoot ? _root : _servers, _clients.Issue("client", Later));
        Assert.Equal((ExitCode.Done, ""), (exitCode, exitCode == 0 ? "" : _terminal.Error));
    }

    [Fact]
    public async Task The_first_user_is_refused_until_certificates_are_given_their_rights()
    {
        await using var server = await StartAsync();
        var certificate = _clients.Issue("client", Later);
        Assert.NotEqual(ExitCode.Done, await AsAdminAsync(server, "user add shop --role writer --keys shop:*"));
        Assert.Contains("user set certificate", _terminal.Error + _terminal.Output, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Done, await PutAsync(server, _root, certificate));

        Assert.Equal(ExitCode.Done, await AsAdminAsync(server, "user set certificate on +%writer ~k"));
        Assert.Equal(ExitCode.Done, await AsAdminAsync(server, "user add shop --role writer --keys shop:*"));
        Assert.Equal(ExitCode.Done, await PutAsync(server, _root, certificate));
    }

    [Fact]
    public async Task Certificates_have_only_the_rights_that_the_first_user_gives_them()
    {
        await using var server = await StartAsync();
        Assert.Equal(ExitCode.Done, await AsAdminAsync(server, "user set certificate on +%reader ~*"));
        Assert.Equal(ExitCode.Usage, await PutAsync(server, _root, _clients.Issue("client", Later)));
    }

    [Fact]
    public async Task A_refused_certificate_is_named_to_the_client_and_in_the_log_even_with_a_token()
    {
        await using var server = await StartAsync();
        var sibling = _servers.Issue("sibling", Later);
        _terminal.Environment["TOYSTORE_TOKEN"] = GuardedServer.Token;
        Assert.Equal(ExitCode.Usage, await PutAsync(server, _root, sibling));
        const string Reason = "it was not issued by an authority in --client-ca";
        Assert.StartsWith($"Not done: The node refuses the client certificate: {Reason}", _terminal.Error, StringComparison.Ordinal);

        using var redis = new TcpClient("127.0.0.1", server.RedisPort);
        await using var tls = new SslStream(redis.GetStream());
        await tls.AuthenticateAsClientAsync(Options(sibling), Cancel);
        Assert.Matches($"^-WRONGPASS [^\n]*{Reason}[^\n]*\r\n$", await AskAsync(tls));

        var warning = server.Log.GetSnapshot().First(entry => entry.Id.Id == 523);
        Assert.Matches($"'CN=sibling' from 127.0.0.1:[0-9]+: {Reason}", warning.Message);
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task A_refused_certificate_reaches_neither_the_api_nor_the_console(string version)
    {
        await using var server = await StartAsync();
        var certificate = _servers.Issue("sibling", Later);
        foreach (var path in (string[])["/v1/keys", "/console/", "/"])
        {
            // The node closes the connection after its answer, and a client may try to use it again before it notices.
            using var handler = new SocketsHttpHandler { SslOptions = Options(certificate) };
            using var http = new HttpClient(handler) { DefaultRequestVersion = Version.Parse(version) };
            using var answer = await http.GetAsync(new Uri($"https://{server.Http}{path}"), Cancel);
            Assert.Equal((version, HttpStatusCode.Unauthorized), (answer.Version.ToString(), answer.StatusCode));
            Assert.Contains("refuses the client certificate", await answer.Content.ReadAsStringAsync(Cancel), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Without_TLS_only_the_health_checks_are_served()
    {
        await using var server = await StartAsync();
        using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", GuardedServer.Token) } };
        foreach (
            var path in (string[])["/health/live", "/health/startup", "/health/ready", "/v1/keys", "/console/", "/", "/health/../v1/keys"]
        )
        {
            var uri = new Uri(
                $"http://{server.Http}{path}",
                new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
            );
            using var answer = await http.GetAsync(uri, Cancel);
            var isHealth = path is "/health/live" or "/health/startup" or "/health/ready";
            Assert.Equal((path, isHealth ? HttpStatusCode.OK : HttpStatusCode.BadRequest), (path, answer.StatusCode));
        }

        using var redis = new TcpClient("127.0.0.1", server.RedisPort);
        Assert.Matches("^-ERR This node requires TLS[^\n]*\r\n$", await AskAsync(redis.GetStream()));
    }

    [Theory]
    [InlineData("put k v --node NODE", ExitCode.Usage, "put https:// before its address")]
    [InlineData("status --node NODE", ExitCode.Usage, "put https:// before its address")]
    [InlineData("get k --node https://NODE", ExitCode.Unavailable, "--ca FILE")]
    [InlineData("get k --node https://NODE --ca CLIENTS", ExitCode.Unavailable, "was not issued by an authority in --ca")]
    [InlineData("get k --node https://localhost:PORT --ca ROOT", ExitCode.Unavailable, "that the node's certificate lists")]
    public async Task The_command_line_names_the_remedy(string words, int exitCode, string remedy)
    {
        await using var server = await StartAsync();
        var line = words
            .Split(' ')
            .Select(word =>
                word switch
                {
                    "ROOT" => _root.CertificateFile,
                    "CLIENTS" => _clients.CertificateFile,
                    _ => word.Replace("NODE", server.Http, StringComparison.Ordinal)
                        .Replace("PORT", server.Http.Split(':')[1], StringComparison.Ordinal),
                }
            );
        Assert.Equal(exitCode, await _terminal.RunAsync([.. line, "--timeout", "30s"]));
        Assert.Contains(remedy, _terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_client_names_the_remedy_at_the_Redis_port_with_needless_TLS_and_without_a_secret()
    {
        await using var server = await TlsServer.StartAsync(null);
        foreach (
            var (node, remedy, seconds) in ((string, string, int)[])
                [
                    ($"http://127.0.0.1:{server.RedisPort}", "Use the node's HTTP port", 30),
                    ($"https://{server.Http}", "use http:// instead of https://", 8), // a handshake is tried again until the timeout
                    ($"http://{server.Http}", "set User and Secret, or Token", 30),
                ]
        )
        {
            using var client = new ToystoreHttpClient(new() { Nodes = [new Uri(node)], Timeout = TimeSpan.FromSeconds(seconds) });
            var write = await Assert.ThrowsAsync<ToystoreException>(async () => await client.SetAsync("k", "v", cancellationToken: Cancel));
            var read = await Assert.ThrowsAsync<ToystoreException>(async () => await client.GetStringAsync("k", cancellationToken: Cancel));
            Assert.All([write, read], problem => Assert.Contains(remedy, problem.Message, StringComparison.Ordinal));
            Assert.False(write.MayBeDone);
        }
    }

    private static async Task<string> AskAsync(Stream redis)
    {
        await redis.WriteAsync("PING\r\n"u8.ToArray(), Cancel);
        using var reader = new StreamReader(redis, leaveOpen: true);
        return await reader.ReadToEndAsync(Cancel);
    }

    private Task<TlsServer> StartAsync() => TlsServer.StartAsync(_servers.Issue("server", Later), _clients.CertificateFile);

    private async Task<int> AsAdminAsync(TlsServer server, string words)
    {
        _terminal.Environment["TOYSTORE_TOKEN"] = GuardedServer.Token;
        var exitCode = await _terminal.RunAsync([
            .. words.Split(' '),
            "--timeout",
            "30s",
            "--node",
            $"https://{server.Http}",
            "--ca",
            _root.CertificateFile,
        ]);
        _terminal.Environment.Remove("TOYSTORE_TOKEN");
        return exitCode;
    }

    private Task<int> PutAsync(TlsServer server, Authority trusted, string certificate) =>
        _terminal.RunAsync([
            "put",
            "k",
            "v",
            "--timeout",
            "30s",
            "--node",
            $"https://{server.Http}",
            "--ca",
            trusted.CertificateFile,
            "--client-certificate",
            certificate,
        ]);

    private SslClientAuthenticationOptions Options(string certificate) =>
        new()
        {
            TargetHost = "127.0.0.1",
            CertificateChainPolicy = TrustedAuthorities.Read(_root.CertificateFile, TimeProvider.System).Policy(),
            ClientCertificateContext = PemFile.ReadWithKey(certificate, certificate),
        };
}
