using System.Security.Cryptography;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Cli.Certificates;
using Toystore.Core;
using Toystore.Node;
using Toystore.Node.Changes;
using Toystore.Storage;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Node;

/// <summary>A node on a real disk, and the certificates and keys with which it starts or does not.</summary>
public sealed class NodeSecretsTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly byte[] _gossipKey = RandomNumberGenerator.GetBytes(32);
    private readonly int _port = FreePorts.Take(1)[0];

    public NodeSecretsTests()
    {
        new CertificateFolder(_files.Root, DateTimeOffset.UtcNow).Make([(new NodeId(1), []), (new NodeId(2), [])]);
        File.WriteAllText(_files["disk.key"], Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        File.WriteAllText(_files["short.key"], Convert.ToBase64String(RandomNumberGenerator.GetBytes(16)));
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task TLS_is_required_only_once_the_gossip_has_a_key_in_use_which_may_be_on_the_disk_alone()
    {
        await RefusedAsync(options => UseTls(options), "gossip would be unencrypted");
        string fingerprint;
        await using (var node = await StartAsync(options => UseTls(options, PeerTlsMode.Prefer)))
        {
            Assert.Equal("prefer", (await node.StatusAsync(Cancel)).Members[0].Node!.PeerTls);
            fingerprint = await AddGossipKeyAsync(node);
        }

        await RefusedAsync(options => UseTls(options), "gossip would be unencrypted");
        await using (var node = await StartAsync(_ => { }))
        {
            Assert.Null((await node.StatusAsync(Cancel)).Members[0].Node!.PeerTls);
            Assert.True((await node.ChangeKeysAsync(new KeyChange("use", fingerprint), Cancel)).Done);
        }

        await using var strict = await StartAsync(options => UseTls(options));
        Assert.Equal("require", (await strict.StatusAsync(Cancel)).Members[0].Node!.PeerTls);
    }

    [Theory]
    [InlineData("n2.pem", "n2.key", "ca.pem", "does not name n1")]
    [InlineData("n1.pem", "n2.key", "ca.pem", "The peer certificate cannot be used")]
    [InlineData("n1.pem", "n1.key", "n1.key", "has no PEM certificate")]
    [InlineData("n9.pem", "n1.key", "ca.pem", "n9.pem")]
    public async Task A_certificate_that_cannot_be_used_stops_the_start(string certificate, string key, string authority, string problem) =>
        await RefusedAsync(
            options =>
            {
                options.PeerCertificate = _files[certificate];
                options.PeerKey = _files[key];
                options.PeerAuthority = _files[authority];
            },
            problem
        );

    [Theory]
    [InlineData("short.key")]
    [InlineData("n1.pem")]
    [InlineData("missing.key")]
    public async Task A_file_that_is_no_disk_key_stops_the_start(string file) =>
        await RefusedAsync(options => options.DiskKey = _files[file], "DiskKey (--disk-key) cannot be used");

    [Fact]
    public async Task A_start_without_the_disk_key_is_refused_and_the_node_keeps_its_disk_keys_and_data()
    {
        string fingerprint;
        await using (var node = await StartAsync(options => options.DiskKey = _files["disk.key"]))
        {
            fingerprint = await AddGossipKeyAsync(node);
            Assert.IsType<WriteOutcome.Done>(await node.PutAsync("key", new Value("value"u8.ToArray()), null, Cancel));
        }

        var before = await AcceptorAsync();
        Assert.True(DiskKey.IsWrapped(HostedAcceptor.Place, before));
        Assert.DoesNotContain(Directory.EnumerateFiles(_files["data"], "*", SearchOption.AllDirectories), path =>
            File.ReadAllBytes(path).AsSpan().IndexOf(_gossipKey) >= 0
        );

        var refused = await Assert.ThrowsAsync<StoreException>(() => StartAsync(options => options.DamagedStore = DamagedStoreKind.Cut));
        Assert.Contains("--disk-key FILE", refused.Message, StringComparison.Ordinal);
        Assert.Equal(before, await AcceptorAsync());

        await using var again = await StartAsync(options => options.DiskKey = _files["disk.key"]);
        Assert.Equal([fingerprint], (await again.KeysAsync(Cancel)).Members[0].Keys!);
        Assert.IsType<ReadOutcome.Found>(await again.GetAsync("key", null, Cancel));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_hashes_of_users_and_the_key_of_sessions_are_in_a_file_only_without_a_disk_key(bool hasKey)
    {
        var hash = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));
        byte[][] secrets;
        await using (var node = await StartAsync(options => options.DiskKey = hasKey ? _files["disk.key"] : null))
        {
            Assert.True((await node.ChangeUsersAsync(new([new("ada", ["on", $"#{hash}", "+%admin"])]), Cancel)).Done);
            Assert.True((await node.ChangeUsersAsync(new([new("bob", ["on"])]), Cancel)).Done);
            secrets = [System.Text.Encoding.ASCII.GetBytes(hash), node.Access.Now.Section.Key!.Bytes.ToArray()];
        }

        var files = Directory.EnumerateFiles(_files["data"], "*", SearchOption.AllDirectories).Select(File.ReadAllBytes).ToList();
        Assert.All(secrets, secret => Assert.Equal(!hasKey, files.Exists(file => file.AsSpan().IndexOf(secret) >= 0)));
    }

    private async Task<byte[]> AcceptorAsync()
    {
        await using var store = RocksDbStore.Open(new RocksDbStoreOptions { Directory = _files["data"] }, TimeProvider.System);
        return (await store.GetAsync(HostedAcceptor.Place, Cancel)).Bytes.ToArray();
    }

    private async Task<string> AddGossipKeyAsync(ToystoreNode node) =>
        (await node.ChangeKeysAsync(new KeyChange("add", Convert.ToBase64String(_gossipKey)), Cancel)).Members[0].Keys![0];

    private void UseTls(ToystoreOptions options, PeerTlsMode? mode = null)
    {
        options.PeerCertificate = _files["n1.pem"];
        options.PeerKey = _files["n1.key"];
        options.PeerAuthority = _files["ca.pem"];
        options.PeerTls = mode;
    }

    private async Task RefusedAsync(Action<ToystoreOptions> configure, string problem) =>
        Assert.Contains(
            problem,
            (await Assert.ThrowsAnyAsync<OptionsValidationException>(() => StartAsync(configure))).Message,
            StringComparison.Ordinal
        );

    private async Task<ToystoreNode> StartAsync(Action<ToystoreOptions> configure)
    {
        var options = new ToystoreOptions
        {
            ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10",
            NodeId = "n1",
            DataDirectory = _files["data"],
            Timeout = TimeSpan.FromSeconds(30),
            Members = [new MemberOptions { Id = "n1", Peer = $"127.0.0.1:{_port}" }],
        };
        configure(options);
        var node = new ToystoreNode(Options.Create(options), TimeProvider.System, NullLoggerFactory.Instance);
        await node.StartAsync(Cancel);
        await node.Settled;
        await Task.Yield();
        return node;
    }
}
