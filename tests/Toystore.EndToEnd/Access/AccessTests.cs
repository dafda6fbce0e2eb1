using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using StackExchange.Redis;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Access;

/// <summary>Who is let in, by which door.</summary>
public sealed class AccessTests : RealProcessTests
{
    private const string Token = "a-token-that-nobody-guesses";

    [Theory]
    [InlineData("--http", "HTTP")]
    [InlineData("--redis", "Redis clients")]
    public async Task A_reachable_node_does_not_start_without_authentication(string door, string name)
    {
        var ports = FreePorts.Take(3);
        string[] words =
        [
            "serve",
            "--data",
            Path.Combine(Root, "n1"),
            "--peer",
            $"127.0.0.1:{ports[0]}",
            "--http",
            $"127.0.0.1:{ports[1]}",
            door,
            $"0.0.0.0:{ports[2]}",
        ];
        var refused = (await ToystoreAsync(words)).Expect(2);
        Assert.Contains($"listen for {name} at 0.0.0.0:{ports[2]}", refused.Error, StringComparison.Ordinal);
        Assert.Contains("TOYSTORE_TOKEN", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_endpoint_requires_the_token_and_it_is_never_disclosed()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { N = 1, Token = Token });
        var node = cluster[1];
        using var http = new HttpClient { BaseAddress = node.Http };
        foreach (
            var (method, target) in (IReadOnlyList<(string, string)>)
                [
                    ("GET", "/v1/keys/k"),
                    ("PUT", "/v1/keys/k"),
                    ("DELETE", "/v1/keys/k"),
                    ("GET", "/v1/keys"),
                    ("GET", "/v1/cluster/status"),
                    ("POST", "/v1/cluster/changes"),
                    ("POST", "/v1/node/drain"),
                    ("GET", "/metrics"),
                    ("GET", "/console/"),
                    ("GET", "/console/_blazor"),
                    ("GET", "/"),
                    ("POST", "/"),
                    ("GET", "/k"),
                    ("GET", "/health"),
                    ("GET", "/v1/keys/../../health/live"),
                    ("GET", "/health/../console/"),
                    ("GET", "/health/%2e%2e/console/"),
                    ("GET", "/health/../v1/keys"),
                    ("GET", "/v1/%2e%2e/health/live"),
                ]
        )
        {
            foreach (
                var wrong in (AuthenticationHeaderValue?[])
                    [null, new("Bearer", Token[1..]), new("Bearer", Token + "x"), Basic("default", "wrong"), new("Basic", "%")]
            )
            {
                using var request = new HttpRequestMessage(new HttpMethod(method), AsItIs(node, target))
                {
                    Headers = { Authorization = wrong },
                };
                using var response = await http.SendAsync(request, Cancel);
                Assert.True(response.StatusCode == HttpStatusCode.Unauthorized, $"{method} {target} with {wrong}: {response.StatusCode}");
                Assert.Equal(["Bearer", "Basic"], response.Headers.WwwAuthenticate.Select(way => way.Scheme));
            }
        }

        Assert.Equal(HttpStatusCode.OK, await StatusAsync(http, "/health/ready", null));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(http, "/console/", Basic("anybody", Token)));
        (await node.RunAsync("put", "k", "v")).Expect(0);
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(http, "/v1/keys/k", new("Bearer", Token)));

        // A browser that knows the token sends it for pages of other sites, too.
        using var foreign = new HttpRequestMessage(HttpMethod.Post, "/")
        {
            Headers = { Authorization = Basic("anybody", Token) },
            Content = new FormUrlEncodedContent([new("key", "k"), new("value", "evil")]),
        };
        foreign.Headers.Add("Origin", "http://elsewhere.example");
        using var refused = await http.SendAsync(foreign, Cancel);
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);

        var redis = await ConnectionMultiplexer.ConnectAsync($"{node.RedisAddress},password={Token}");
        Assert.Equal("v", await redis.GetDatabase().StringGetAsync("k"));
        await redis.CloseAsync();
        (await node.RunAsync("bench", "--duration", "1s", "--warmup", "100ms", "--keys", "10")).Expect(0);
        (await node.RunAsync("bench", "--redis", "--duration", "1s", "--warmup", "100ms", "--keys", "10")).Expect(0);

        using var metrics = new HttpRequestMessage(HttpMethod.Get, "/metrics") { Headers = { Authorization = new("Bearer", Token) } };
        using var page = await http.SendAsync(metrics, Cancel);
        Assert.DoesNotContain(Token, await page.Content.ReadAsStringAsync(Cancel), StringComparison.Ordinal);
        Assert.DoesNotContain(Token, node.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unauthenticated_clients_get_the_same_replies_as_from_Redis()
    {
        string[][] requests =
        [
            ["PING"],
            ["NOPE"],
            ["GET"],
            ["GET", "a"],
            ["AUTH"],
            ["AUTH", "wrong"],
            ["AUTH", "default", "wrong"],
            ["AUTH", "somebody", Token],
            ["AUTH", "a", "b", "c"],
            ["HELLO", "3"],
            ["HELLO", "4"],
            ["HELLO", "3", "AUTH", "default", "wrong"],
            ["HELLO", "3", "SETNAME", "x", "AUTH", "default"],
            ["CLIENT", "ID"],
            ["READONLY"],
            ["AUTH", Token],
            ["GET", "a"],
            ["AUTH", "wrong"],
            ["GET", "a"],
            ["RESET"],
            ["GET", "a"],
            ["AUTH", "default", Token],
            ["GET", "a"],
        ];
        var cluster = await StartClusterAsync(new ClusterShape(1) { N = 1, Token = Token });
        var port = FreePorts.Take(1)[0];
        Keep(await RealRedis.StartNewestAsync(port, Root, Cancel, "--requirepass", Token));
        using var redis = await RawRedis.ConnectAsync(port, Cancel);
        using var toystore = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        foreach (var request in requests)
        {
            Assert.Equal((string.Join(' ', request), redis.Ask(request)), (string.Join(' ', request), toystore.Ask(request)));
        }

        foreach (var sent in (string[])["*11\r\n", "*2\r\n$3\r\nGET\r\n$16385\r\n"])
        {
            using var stranger = await RawRedis.ConnectAsync(port, Cancel);
            using var ours = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
            stranger.Send(sent);
            ours.Send(sent);
            Assert.Equal((sent, stranger.Reply()), (sent, ours.Reply()));
        }
    }

    [Fact]
    public async Task All_endpoints_speak_TLS_and_a_client_certificate_replaces_the_token()
    {
        using var authority = new Authority(Root);
        var server = authority.Issue("server", DateTimeOffset.UtcNow.AddDays(2));
        var client = authority.Issue("client", DateTimeOffset.UtcNow.AddDays(2));
        var ports = FreePorts.Take(3);
        var link = File.CreateSymbolicLink(Path.Combine(Root, "live.pem"), server).FullName; // as certbot and Kubernetes leave them
        string[] words =
        [
            "serve",
            "--data",
            Path.Combine(Root, "n1"),
            "--n",
            "1",
            "--peer",
            $"127.0.0.1:{ports[0]}",
            "--http",
            $"127.0.0.1:{ports[1]}",
            "--redis",
            $"127.0.0.1:{ports[2]}",
            "--certificate",
            link,
            "--client-ca",
            authority.CertificateFile,
        ];
        var node = Keep(RunningProcess.Toystore([], words, Token));
        var address = $"https://127.0.0.1:{ports[1]}";
        using var stranger = Browser(authority, null);
        await Polling.UntilAsync(
            "the node is ready",
            async () =>
            {
                Assert.True(node.IsRunning, node.Text);
                try
                {
                    return await StatusAsync(stranger, address + "/health/ready", null) == HttpStatusCode.OK;
                }
                catch (HttpRequestException)
                {
                    return false; // it does not listen yet
                }
            },
            Cancel
        );
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(stranger, address + "/v1/keys", null));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(stranger, address + "/v1/keys", new("Bearer", Token)));
        using var known = Browser(authority, client);
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(known, address + "/v1/keys", null));

        (await ToystoreAsync("put", "k", "v", "--node", address, "--ca", authority.CertificateFile, "--client-certificate", client)).Expect(
            0
        );
        Assert.Contains("certificate", (await ToystoreAsync("get", "k", "--node", address)).Expect(4).Error, StringComparison.Ordinal);

        var options = ConfigurationOptions.Parse($"127.0.0.1:{ports[2]},ssl=true");
        options.TrustIssuer(authority.CertificateFile);
        options.SetUserPemCertificate(client);
        var redis = await ConnectionMultiplexer.ConnectAsync(options);
        Assert.Equal("v", await redis.GetDatabase().StringGetAsync("k"));
        await redis.CloseAsync();

        // With users, a certificate is the user of its name, and after that user's removal nobody.
        using var operators = new Toystore.Client.ToystoreHttpClient(
            new()
            {
                Nodes = [new Uri(address)],
                Token = Token,
                Tls = new() { CertificateChainPolicy = Trust(authority) },
                ListTimeout = Polling.Limit,
            }
        );
        using var other = Browser(authority, authority.Issue("other", DateTimeOffset.UtcNow.AddDays(2)));
        Assert.True((await operators.ChangeUsersAsync(new([new("certificate", ["on", "+%admin"])]), Cancel)).Done);
        Assert.True((await operators.ChangeUsersAsync(new([new("client", ["on", "+get", "~k"])]), Cancel)).Done);
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(known, address + "/v1/keys/k", null));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(known, address + "/v1/keys", null));
        Assert.True((await operators.ChangeUsersAsync(new([new("client", null)]), Cancel)).Done);
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(known, address + "/v1/keys/k", null));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(other, address + "/v1/keys", null));

        // Renewed while it runs.
        authority.Issue("server", DateTimeOffset.UtcNow.AddDays(5));
        await Polling.UntilAsync(
            "the new certificate is shown",
            async () => (await ShownUntilAsync(ports[1], authority)) > DateTime.Now.AddDays(4),
            Cancel
        );
    }

    // Not made simpler on its way, as what somebody sends who looks for a way in.
    private static Uri AsItIs(RealNode node, string target) =>
        new(
            node.Http.GetLeftPart(UriPartial.Authority) + target,
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
        );

    private static AuthenticationHeaderValue Basic(string name, string password) =>
        new("Basic", Convert.ToBase64String(Encoding.ASCII.GetBytes($"{name}:{password}")));

    private static async Task<HttpStatusCode> StatusAsync(HttpClient http, string target, AuthenticationHeaderValue? authorization)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, target) { Headers = { Authorization = authorization } };
        using var response = await http.SendAsync(request, Cancel);
        return response.StatusCode;
    }

    private static HttpClient Browser(Authority authority, string? certificate)
    {
        var tls = new SslClientAuthenticationOptions { TargetHost = "127.0.0.1", CertificateChainPolicy = Trust(authority) };
        if (certificate is not null)
        {
            tls.ClientCertificates = [X509Certificate2.CreateFromPemFile(certificate)];
        }

        return new HttpClient(new SocketsHttpHandler { SslOptions = tls, UseProxy = false });
    }

    private static X509ChainPolicy Trust(Authority authority)
    {
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(authority.CertificateFile);
        return trust;
    }

    private static async Task<DateTime> ShownUntilAsync(int port, Authority authority)
    {
        using var tcp = new System.Net.Sockets.TcpClient();
        await tcp.ConnectAsync("127.0.0.1", port, Cancel);
        await using var tls = new SslStream(tcp.GetStream());
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "127.0.0.1", CertificateChainPolicy = Trust(authority) },
            Cancel
        );
        return DateTime.Parse(tls.RemoteCertificate!.GetExpirationDateString(), CultureInfo.CurrentCulture);
    }
}
