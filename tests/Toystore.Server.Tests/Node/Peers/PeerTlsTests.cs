using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Toystore.Cli.Certificates;
using Toystore.Core;
using Toystore.Node;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Node.Peers;

/// <summary>n1 asks n2 over real sockets, with TLS. Time stands still until a test moves it.</summary>
public sealed class PeerTlsTests : IDisposable
{
    private const PeerTlsMode Accept = PeerTlsMode.Accept;
    private const PeerTlsMode Prefer = PeerTlsMode.Prefer;
    private const PeerTlsMode Require = PeerTlsMode.Require;

    private static readonly TimeSpan Day = TimeSpan.FromHours(24);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(100);

    private readonly TemporaryDirectory _files = new();
    private readonly ManualTime _time = new();
    private readonly FakeLogger _filesLog = new();

    public PeerTlsTests()
    {
        _time.Skip(TimeSpan.FromDays(20_000));
        foreach (var authority in (string[])["ours", "theirs"])
        {
            Folder(authority, _time.GetUtcNow().AddYears(-2))
                .Make([.. Enumerable.Range(1, 3).Select(n => (new NodeId((ulong)n), (string[])[]))]);
            Folder(authority, _time.GetUtcNow()).Renew();
        }
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(null, Accept, false)]
    [InlineData(null, Prefer, false)]
    [InlineData(Accept, null, false)]
    [InlineData(Accept, Prefer, false)]
    [InlineData(Prefer, null, false)]
    [InlineData(Prefer, Accept, true)]
    [InlineData(Prefer, Require, true)]
    [InlineData(Require, Accept, true)]
    [InlineData(Require, Prefer, true)]
    [InlineData(Require, Require, true)]
    public async Task The_first_request_is_answered_and_is_encrypted_if_both_modes_allow_it(
        PeerTlsMode? asker,
        PeerTlsMode? answerer,
        bool isHidden
    )
    {
        await using var nodes = await StartAsync(Tls("ours/n1", asker), Tls("ours/n2", answerer));
        using var tap = new Tap(nodes.Listening);
        nodes.Address = tap.Endpoint;
        Assert.Equal(Neighbours.DigestOf('a'), await nodes.AskAsync(new PeerRequest.ReadDigest(Key.From("a key that is secret"))));
        Assert.Equal(isHidden, tap.Sent.AsSpan().IndexOf("a key that is secret"u8) < 0);
        await UntilAsync(() => Count(nodes.AskerLog, "is unencrypted") == (asker == Prefer && !isHidden ? 1 : 0));
    }

    [Theory]
    [InlineData(null, Require, "n2 refuses: This node requires TLS, and n1 connected without")]
    [InlineData(Accept, Require, "n2 refuses: This node requires TLS, and n1 connected without")]
    [InlineData(Require, null, "did not complete the TLS handshake")]
    public async Task A_node_that_requires_TLS_refuses_plain_connections(PeerTlsMode? asker, PeerTlsMode? answerer, string problem)
    {
        await using var nodes = await StartAsync(Tls("ours/n1", asker), Tls("ours/n2", answerer));
        await RefusedAsync(nodes, problem);
    }

    [Theory]
    [InlineData("theirs/n1", "ours/n2", "n2 refuses: The certificate of n1 was not issued by an authority")]
    [InlineData("ours/n1", "theirs/n2", "The certificate of n2 was not issued by an authority")]
    [InlineData("ours/n3", "ours/n2", "n2 refuses: The certificate of n1 does not name n1")]
    [InlineData("ours/n1", "ours/n3", "The certificate of n2 does not name n2")]
    public async Task Each_side_shows_a_certificate_of_the_authority_with_its_own_name(string asker, string answerer, string problem)
    {
        await using var nodes = await StartAsync(Tls(asker), Tls(answerer));
        await RefusedAsync(nodes, problem);
    }

    [Fact]
    public async Task Without_name_checks_nodes_can_share_one_certificate()
    {
        var tls = Tls("ours/n3")! with { ChecksNames = false };
        await using var nodes = await StartAsync(tls, tls);
        await AnsweredAsync(nodes);
    }

    [Fact]
    public async Task Without_name_checks_a_certificate_of_another_authority_is_still_refused()
    {
        await using var nodes = await StartAsync(Tls("theirs/n1"), Tls("ours/n2")! with { ChecksNames = false });
        await RefusedAsync(nodes, "The certificate of n1 was not issued by an authority");
    }

    [Theory]
    [InlineData("toystore://11111111-2222-3333-4444-555555555555/n1", true)]
    [InlineData("toystore://99999999-2222-3333-4444-555555555555/n1", false)]
    [InlineData("toystore://11111111-2222-3333-4444-555555555555/n11", false)]
    [InlineData("N1", true)]
    [InlineData("n1.example.com", false)]
    [InlineData("*", false)]
    public void A_node_is_named_by_its_id_or_by_a_URI_with_its_cluster_and_not_by_the_subject(string name, bool counts)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        if (name.Contains("://", StringComparison.Ordinal))
        {
            names.AddUri(new Uri(name));
        }
        else
        {
            names.AddDnsName(name);
        }

        using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(Issue("named", names.Build())));
        Assert.Equal(counts, Tls("ours/n2")!.NameProblem(certificate, Neighbours.Cluster, Neighbours.Asker) is null);
    }

    [Fact]
    public async Task A_server_only_certificate_is_refused_with_that_reason()
    {
        Issue("server", new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1")], critical: false));
        await using var nodes = await StartAsync(Tls("ours/server"), Tls("ours/n2")! with { ChecksNames = false });
        await RefusedAsync(nodes, "needs the extended key usage serverAuth and clientAuth");
    }

    [Fact]
    public async Task An_expired_certificate_is_refused_with_that_reason()
    {
        var answerer = Tls("ours/n2");
        Folder("ours", _time.GetUtcNow().AddYears(-1).AddSeconds(-1)).Renew();
        await using var nodes = await StartAsync(Tls("ours/n1"), answerer);
        await RefusedAsync(nodes, "The certificate of n1 has expired");
    }

    [Fact]
    public async Task Nodes_can_trust_an_intermediate_authority()
    {
        _time.Skip(DateTimeOffset.UtcNow - _time.GetUtcNow());
        using var root = new Authority(_files.Root);
        using var intermediate = root.Intermediate("nodes", _time.GetUtcNow() + Day);
        var own = intermediate.Issue("node", _time.GetUtcNow() + Day);
        var tls = new PeerTls(new WatchedCertificate(own, null, intermediate.CertificateFile, _time, _filesLog)) { ChecksNames = false };
        await using var nodes = await StartAsync(tls, tls);
        Assert.Equal(Neighbours.DigestOf('a'), await nodes.AskAsync(new PeerRequest.ReadDigest(Key.From("a"))));
    }

    [Fact]
    public async Task A_peer_without_a_certificate_gets_a_farewell_and_no_hello()
    {
        await using var nodes = await StartAsync(null, Tls("ours/n2", Accept));
        await using var stream = new SslStream(await nodes.ConnectAsync());
        var trust = Tls("ours/n1")!.Certificate.Current().Trusted!.Policy();
        await stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "n2", CertificateChainPolicy = trust },
            Cancel
        );
        await stream.WriteAsync(Frames.Of(RawPeer.Hello with { Node = Neighbours.Asker, Expected = Neighbours.Answerer }), Cancel);
        Assert.True((await RawPeer.ReadFrameAsync(stream)).AsSpan().IndexOf("The certificate of n1 is missing"u8) > 0);
        await RawPeer.EndsAsync(stream);
    }

    [Fact]
    public async Task Bytes_that_only_begin_like_TLS_end_their_connection_and_nothing_else()
    {
        await using var nodes = await StartAsync(Tls("ours/n1"), Tls("ours/n2"));
        await using var stream = await nodes.ConnectAsync();
        await RawPeer.SendAsync(stream, [0x16, 3, 1, 0, 8, 1, 0, 0, 4, 1, 2, 3, 4]);
        await UntilAsync(() => Count(nodes.Log, "its TLS handshake failed") == 1);
        await AnsweredAsync(nodes);
        Assert.DoesNotContain(nodes.Log.Records, entry => entry.Level == LogLevel.Error);
    }

    [Fact]
    public async Task Large_frames_arrive_whole()
    {
        await using var nodes = await StartAsync(Tls("ours/n1"), Tls("ours/n2"));
        nodes.Handler = static (call, _) => new(new PeerReply.KeyLetter(((PeerRequest.KeyLetter)call.Request).Message.ToArray()));
        var bytes = RandomNumberGenerator.GetBytes(3 << 20);
        var reply = Assert.IsType<PeerReply.KeyLetter>(await nodes.AskAsync(new PeerRequest.KeyLetter(bytes)));
        Assert.True(reply.Message.Span.SequenceEqual(bytes));
    }

    [Fact]
    public async Task Prefer_logs_why_it_falls_back_and_returns_to_TLS_once_that_is_fixed()
    {
        await using var nodes = await StartAsync(Tls("theirs/n1", Prefer), Tls("ours/n2", Prefer));
        await AnsweredAsync(nodes);
        await UntilAsync(() =>
            Count(nodes.AskerLog, "is unencrypted, because TLS failed: n2 refuses: The certificate of n1 was not issued") == 1
        );

        Replace("theirs/n1.pem", "ours/n1.pem");
        Replace("theirs/n1.key", "ours/n1.key");
        await PassAsync(TimeSpan.FromMinutes(10));
        await PassAsync(Look);
        await UntilAsync(() => _time.IsArmedFor(Day - Look));
        Assert.Equal((2, 1), (Count(nodes.AskerLog, "Connected"), Count(nodes.AskerLog, "is unencrypted")));
    }

    [Fact]
    public async Task Prefer_names_both_reasons_where_neither_way_is_open()
    {
        await using var nodes = await StartAsync(Tls("theirs/n1", Prefer), Tls("ours/n2"));
        await RefusedAsync(nodes, "The certificate of n1 was not issued by an authority");
        await RefusedAsync(nodes, "Without TLS: n2 refuses: This node requires TLS");
    }

    [Fact]
    public async Task A_connection_is_replaced_after_a_day_and_stays_until_its_requests_are_answered()
    {
        await using var nodes = await StartAsync(Tls("ours/n1"), Tls("ours/n2"));
        var (slow, answer) = await HoldAsync(nodes, Neighbours.Digest('s'));
        await PassAsync(Day);
        await PassAsync(Look);
        await PassAsync(Look);
        await AnsweredAsync(nodes);
        Assert.Equal((2, 0), (Count(nodes.Log, "has connected"), Count(nodes.Log, "has disconnected")));

        answer.SetResult(Neighbours.DigestOf('s'));
        Assert.Equal(Neighbours.DigestOf('s'), await slow);
        await PassAsync(Look);
        await UntilAsync(() => Count(nodes.Log, "has disconnected") == 1);
        await AnsweredAsync(nodes);
        Assert.Equal(PeerState.Up, nodes.Peers.Health(Neighbours.Answerer).State);
        Assert.DoesNotContain(nodes.AskerLog.Records.Concat(nodes.Log.Records), entry => entry.Level >= LogLevel.Warning);
    }

    [Fact]
    public async Task Messages_do_not_overtake_those_on_a_connection_that_is_being_replaced()
    {
        await using var nodes = await StartAsync(Tls("ours/n1"), Tls("ours/n2"));
        var message = new PeerRequest.Publish(default, new byte[1], new byte[1]);
        var (first, answer) = await HoldAsync(nodes, message);
        await PassAsync(Day);
        await PassAsync(Look);
        var cameSecond = false;
        nodes.Handler = (_, _) =>
        {
            cameSecond = answer.Task.IsCompleted;
            return new(new PeerReply.Published(2));
        };
        var second = nodes.AskAsync(message).AsTask();
        await PassAsync(Look);
        await UntilAsync(() => _time.IsArmedFor(Look)); // it has looked, and found the first message unanswered
        Assert.Equal(1, Count(nodes.AskerLog, "Connected"));

        answer.SetResult(new PeerReply.Published(1));
        Assert.Equal(new PeerReply.Published(1), await first);
        await PassAsync(Look);
        Assert.Equal((new PeerReply.Published(2), true), (await second, cameSecond));
    }

    [Fact]
    public async Task A_connection_is_replaced_an_hour_before_a_certificate_ends_and_the_renewed_one_is_shown()
    {
        var asker = Tls("ours/n1");
        Folder("ours", _time.GetUtcNow().AddYears(-1) + (3 * Hour)).Renew();
        await using var nodes = await StartAsync(asker, Tls("ours/n2"));
        await AnsweredAsync(nodes);

        Folder("ours", _time.GetUtcNow()).Renew();
        Replace("ours/n2.pem", "ours/n2.pem");
        await PassAsync(2 * Hour);
        await PassAsync(Look);
        await UntilAsync(() => _time.IsArmedFor(Day - Look));
        _time.Advance(2 * Hour);
        await AnsweredAsync(nodes);
        Assert.Equal((2, 0), (Count(nodes.AskerLog, "Connected"), Count(nodes.AskerLog, "Lost")));
    }

    [Fact]
    public async Task A_connection_whose_authority_was_removed_is_not_replaced_and_ends_an_hour_later()
    {
        File.Copy(_files["ours/ca.pem"], _files["trusted.pem"]);
        await using var nodes = await StartAsync(Tls("ours/n1"), Tls("ours/n2", authority: "trusted.pem"));
        await AnsweredAsync(nodes);

        Replace("trusted.pem", "theirs/ca.pem");
        await PassAsync(Day);
        await UntilAsync(() => Count(nodes.AskerLog, "a new one cannot be opened: n2 refuses: The certificate of n1 was not issued") == 1);
        await AnsweredAsync(nodes);

        _time.Advance(Hour);
        await UntilAsync(() => Count(nodes.Log, "has disconnected") == 1 && Count(nodes.AskerLog, "Lost") == 1);
        await RefusedAsync(nodes, "The certificate of n1 was not issued by an authority");
    }

    [Fact]
    public async Task The_side_that_answers_ends_a_connection_whose_time_is_up_even_if_the_other_does_not()
    {
        await using var nodes = await StartAsync(null, Tls("ours/n2"));
        await using var stream = new SslStream(await nodes.ConnectAsync());
        var (own, trusted) = Tls("ours/n1")!.Certificate.Current();
        await stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "n2",
                CertificateChainPolicy = trusted!.Policy(),
                ClientCertificateContext = own,
            },
            Cancel
        );
        await stream.WriteAsync(Frames.Of(RawPeer.Hello with { Node = Neighbours.Asker, Expected = Neighbours.Answerer }), Cancel);
        await RawPeer.ReadFrameAsync(stream);
        await PassAsync(Day + Hour);
        await UntilAsync(() => Count(nodes.Log, "has disconnected") == 1);
    }

    [Fact]
    public async Task A_node_that_stops_while_a_connection_is_replaced_ends_its_requests()
    {
        await using var nodes = await StartAsync(Tls("ours/n1"), Tls("ours/n2"));
        var (slow, answer) = await HoldAsync(nodes, Neighbours.Digest('s'));
        await PassAsync(Day);
        await PassAsync(Look);
        await nodes.Peers.DisposeAsync();
        Assert.IsType<PeerReply.Lost>(await slow);
        answer.SetResult(PeerReply.Here.Instance);
    }

    [Theory]
    [InlineData("ours/n2.key", "ours/n3.key")]
    [InlineData("ours/n2.pem", "ours/n3.key")]
    [InlineData("ours/ca.pem", "ours/n3.key")]
    public async Task Files_that_cannot_be_used_leave_the_old_ones_in_use(string file, string with)
    {
        await using var nodes = await StartAsync(Tls("ours/n1"), Tls("ours/n2"));
        Replace(file, with);
        _time.Advance(TimeSpan.FromSeconds(10));
        await AnsweredAsync(nodes);
        Assert.NotEqual(0, Count(_filesLog, "has changed and cannot be used"));
    }

    private static int Count(FakeLogger log, string words) =>
        log.Records.Count(entry => entry.Message.Contains(words, StringComparison.Ordinal));

    private static async Task AnsweredAsync(Neighbours nodes) =>
        Assert.Equal(Neighbours.DigestOf('a'), await nodes.AskAsync(Neighbours.Digest('a')));

    private static async Task RefusedAsync(Neighbours nodes, string problem) =>
        Assert.Contains(
            problem,
            Assert.IsType<PeerReply.Unreachable>(await nodes.AskAsync(Neighbours.Digest('a'))).Detail,
            StringComparison.Ordinal
        );

    // Sends a request that n2 answers when the test says so. Later ones are answered at once.
    private static async Task<(Task<PeerReply> Reply, TaskCompletionSource<PeerReply> Answer)> HoldAsync(
        Neighbours nodes,
        PeerRequest request
    )
    {
        var usual = nodes.Handler;
        var answer = new TaskCompletionSource<PeerReply>();
        nodes.Handler = (_, _) =>
        {
            nodes.Handler = usual;
            return new(answer.Task);
        };
        var reply = nodes.AskAsync(request, within: Day + Hour).AsTask();
        await UntilAsync(() => nodes.Handler == usual);
        return (reply, answer);
    }

    private static async Task UntilAsync(Func<bool> holds)
    {
        var time = TimeProvider.System;
        for (var start = time.GetTimestamp(); !holds(); await Task.Delay(1, Cancel))
        {
            Assert.True(time.GetElapsedTime(start) < TimeSpan.FromSeconds(30), "It never came to that.");
        }
    }

    // Lets time pass once somebody waits for exactly that long.
    private async Task PassAsync(TimeSpan span)
    {
        await UntilAsync(() => _time.IsArmedFor(span));
        _time.Advance(span);
    }

    private Task<Neighbours> StartAsync(PeerTls? asker, PeerTls? answerer) =>
        new Neighbours
        {
            Time = _time,
            AskerOptions = new PeerOptions
            {
                Cluster = Neighbours.Cluster,
                Self = Neighbours.Asker,
                Tls = asker,
            },
            AnswererOptions = new PeerOptions
            {
                Cluster = Neighbours.Cluster,
                Self = Neighbours.Answerer,
                Tls = answerer,
            },
        }.ListenAsync();

    private PeerTls? Tls(string name, PeerTlsMode? mode = Require, string authority = "ours/ca.pem") =>
        mode is null
            ? null
            : new PeerTls(new WatchedCertificate(_files[name + ".pem"], _files[name + ".key"], _files[authority], _time, _filesLog))
            {
                Connects = mode != Accept,
                AllowsPlain = mode != Require,
            };

    private CertificateFolder Folder(string name, DateTimeOffset now) => new CertificateFolder(_files[name], now);

    // The file gets another time, however coarse the clock of its file system is.
    private void Replace(string file, string with) => File.WriteAllText(_files[file], File.ReadAllText(_files[with]));

    // A certificate of our authority with the subject n1, and this extension alone.
    private string Issue(string name, X509Extension extension)
    {
        using var authority = X509Certificate2.CreateFromPemFile(_files["ours/ca.pem"], _files["ours/ca.key"]);
        using var key = Authority.NewKey();
        var request = new CertificateRequest("CN=n1", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(extension);
        using var issued = request.Create(authority, _time.GetUtcNow() - Day, _time.GetUtcNow() + Day, [1]);
        File.WriteAllText(_files[$"ours/{name}.key"], key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(_files[$"ours/{name}.pem"], issued.ExportCertificatePem());
        return _files[$"ours/{name}.pem"];
    }

    /// <summary>Passes connections on to n2, and keeps what n1 sends.</summary>
    private sealed class Tap : IDisposable
    {
        private readonly RawPeer _listener = new();
        private readonly ConcurrentQueue<byte[]> _sent = new();

        public Tap(IPEndPoint to) => _ = AcceptAsync(to);

        public IPEndPoint Endpoint => _listener.Endpoint;

        public byte[] Sent => [.. _sent.SelectMany(piece => piece)];

        public void Dispose() => _listener.Dispose();

        private async Task AcceptAsync(IPEndPoint to)
        {
            while (true)
            {
                _ = PassAsync(await _listener.AcceptAsync(), to);
            }
        }

        private async Task PassAsync(Socket accepted, IPEndPoint to)
        {
            await using var asker = new NetworkStream(accepted, ownsSocket: true);
            using var answerer = new TcpClient();
            await answerer.ConnectAsync(to);
            await Task.WhenAny(answerer.GetStream().CopyToAsync(asker), KeepAsync(asker, answerer.GetStream()));
        }

        private async Task KeepAsync(Stream from, Stream to)
        {
            for (var buffer = new byte[4096]; await from.ReadAsync(buffer) is > 0 and var length; )
            {
                _sent.Enqueue(buffer[..length]);
                await to.WriteAsync(buffer.AsMemory(0, length));
            }
        }
    }
}
