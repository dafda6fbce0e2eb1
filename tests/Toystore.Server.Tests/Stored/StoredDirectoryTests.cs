using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Cli.Dev;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Server.Resp;
using Toystore.Storage;
using Toystore.Tests.Storage.Redis;
using Toystore.Tests.Tidy;

namespace Toystore.Tests.Stored;

/// <summary>
/// What users have on their disks: <c>tests/Stored</c> has the directory of a cluster for each level, and none is ever changed.
/// </summary>
public sealed class StoredDirectoryTests : IDisposable
{
    private const int NewestReleased = 8;

    private static readonly JsonSerializerOptions Web = new(JsonSerializerDefaults.Web);
    private static readonly string Folder = Path.Combine(Sources.Root, "tests", "Stored");

    private readonly string _copy = Directory.CreateTempSubdirectory("stored-").FullName;

    public static TheoryData<int> Levels => [.. Enumerable.Range(ClusterLevel.First, NewestReleased)];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_copy, recursive: true);

    [Fact]
    public void No_stored_directory_was_changed()
    {
        const string List = "SHA256SUMS";
        var there = Directory
            .EnumerateFiles(Folder, "*", SearchOption.AllDirectories)
            .Where(file => Path.GetFileName(file) != List)
            .Select(static file => (Hash: SHA256.HashData(File.ReadAllBytes(file)), Name: Path.GetRelativePath(Folder, file)))
            .Select(static file => $"{Convert.ToHexStringLower(file.Hash)}  ./{file.Name.Replace(Path.DirectorySeparatorChar, '/')}")
            .Order(StringComparer.Ordinal);
        Assert.True(
            there.SequenceEqual(File.ReadAllLines(Path.Combine(Folder, List)).Order(StringComparer.Ordinal)),
            $"Files under tests/Stored differ from {List}. A directory that is there stays as it is: git checkout tests/Stored. For a new one: cd tests/Stored && find . -type f ! -name {List} | xargs sha256sum >{List}"
        );
    }

    [Theory]
    [MemberData(nameof(Levels))]
    public async Task A_directory_opens_whole_and_is_raised_to_the_newest_level(int level)
    {
        await using var cluster = await OpenAsync(level);
        var expected = JsonSerializer.Deserialize<List<StoredKey>>(
            await File.ReadAllBytesAsync(Path.Combine(_copy, StoredCluster.Expected), Cancel),
            Web
        )!;
        Assert.True(expected.Count > 200);
        await cluster.ShowAllAsync(expected, new ReadOptions { Timeout = TimeSpan.FromSeconds(30) });
        if (level >= ClusterLevel.OfCollections)
        {
            var replies = await File.ReadAllBytesAsync(Path.Combine(_copy, StoredCollections.Expected), Cancel);
            await cluster.ReplyAsync(JsonSerializer.Deserialize<Dictionary<string, string>>(replies)!);
        }

        if (level >= ClusterLevel.OfAccess)
        {
            var access = cluster.Nodes[0].Access;
            var now = cluster.Nodes[0].Access.Now;
            Assert.NotNull((await access.Secrets.CheckAsync(now.Section, now.Cluster, "ada", "a long password"u8.ToArray(), "")).User);
            Assert.True((await cluster.Nodes[0].MayAsync("ada", "get", "tickets/1", Cancel)).Allowed);
            Assert.False((await cluster.Nodes[0].MayAsync("ada", "get", "notes/1", Cancel)).Allowed);
            Assert.Null(now.Section.FindCertified("gone"));
        }

        if (level >= ClusterLevel.OfRegions)
        {
            var status = await cluster.Nodes[0].StatusAsync(Cancel);
            Assert.Equal(["east"], status.Layout!.Voting);
            Assert.Equal(["local/"], status.Layout.LocalPrefixes);
            Assert.Equal(2, Assert.Single(status.Caches!).Database);
            Assert.Contains("db=1,2", (await cluster.Nodes[0].UsersAsync(Cancel)).Users.Single(static user => user.Name == "tenant").Rules);
        }

        // The other nodes have kept hints for n3. From level 8 on, the log has what it lacks.
        await RedisServer.UntilAsync("all hints have been passed on, and no owner is behind", async () =>
            await cluster.Nodes[0].HintsAsync(Cancel) is { Kept.Count: 0, Unknown.Count: 0, SecondsBehind: null }
        );
        await cluster.ShowAllAsync(
            expected,
            new ReadOptions
            {
                R = 1,
                Sloppy = false,
                Timeout = TimeSpan.FromSeconds(30),
            }
        );
        foreach (var node in cluster.Nodes)
        {
            await RedisServer.UntilAsync("all nodes are well", async () => (await node.StatusAsync(Cancel)).Healthy);
            Assert.Equal(ClusterLevel.Newest, (await node.StatusAsync(Cancel)).Level);
        }

        var byName = new ListOptions { Order = ListOrder.Name, Limit = ListOptions.LimitMax };
        await cluster.WriteAsync("of the newest level", "gzip");
        await cluster.ShowAllAsync(expected, new ReadOptions { Timeout = TimeSpan.FromSeconds(30) });
        var inStoreOrder = Assert.IsType<ListOutcome.Page>(
            await cluster.Nodes[0].ListAsync(new ListOptions { Limit = ListOptions.LimitMax }, Cancel)
        );
        await RedisServer.UntilAsync("the names of all keys are in order", async () =>
            await cluster.Nodes[0].ListAsync(byName, Cancel) is ListOutcome.Page page && page.Keys.SequenceEqual(inStoreOrder.Keys.Order())
        );
        Assert.All(["n1", "n2", "n3"], id =>
            Assert.StartsWith(
                $"toystore store {ClusterLevel.Newest}\n",
                File.ReadAllText(Path.Combine(_copy, id, "STORE")),
                StringComparison.Ordinal
            )
        );
    }

    // Or members would take what they were started with before for news, and put it in force over what was changed since.
    [Fact]
    public async Task The_options_of_the_first_level_have_the_fingerprint_that_they_had()
    {
        Copy(Path.Combine(Folder, "1"), _copy);
        await using var store = RocksDbStore.Open(new RocksDbStoreOptions { Directory = Path.Combine(_copy, "n1") }, TimeProvider.System);
        var decree = HostedAcceptor.NewestOf((await store.GetAsync(HostedAcceptor.Place, Cancel)).Bytes)!;
        var setup = OptionsReader.Read(OptionsOf(DevCluster.Read(Path.Combine(_copy, "cluster.json")), "n1", null), out var problems)!;
        Assert.Empty(problems);
        var edition = Edition.Of(decree, setup.Topology, setup.Document.Value)!;
        Assert.Equal(ClusterLevel.Unraised, edition.Topology.Level);
        Assert.Equal(edition.Options, setup.Topology.Fingerprint);
    }

    private async Task<StoredNodes> OpenAsync(int level)
    {
        var stored = Path.Combine(Folder, $"{level}");
        Assert.True(
            Directory.Exists(stored),
            $"There is no stored directory of level {level}. Make it before the level is released: ./toystore dev fixture tests/Stored/{level}"
        );
        Copy(stored, _copy);
        var file = DevCluster.Read(Path.Combine(_copy, "cluster.json"));
        var peers = file.Members.Select(_ => BrokenNode.Nobody().Authority).ToList();
        var nodes = new StoredNodes(file.Members.Select(member => OptionsOf(file, member.Id, peers)));
        await nodes.StartAsync();
        return nodes;
    }

    private ToystoreOptions OptionsOf(DevCluster file, string id, List<string>? peers)
    {
        var options = new ToystoreOptions
        {
            ClusterId = file.ClusterId,
            NodeId = id,
            N = file.N,
            R = file.R ?? 2,
            W = file.W ?? 2,
            DataDirectory = Path.Combine(_copy, id),
        };
        foreach (var (index, member) in file.Members.Index())
        {
            options.Members.Add(
                new MemberOptions
                {
                    Id = member.Id,
                    Peer = peers?[index] ?? member.Peer,
                    Http = member.Http,
                    Redis = member.Redis,
                    Zone = member.Zone,
                    Weight = member.Weight,
                }
            );
        }

        using var settings = JsonDocument.Parse(File.ReadAllText(Path.Combine(_copy, "cluster.json")));
        if (settings.RootElement.TryGetProperty("policies", out var policies))
        {
            options.Policies = policies.Deserialize<PolicyOptions[]>(JsonSerializerOptions.Web)!;
        }

        return options;
    }

    private static void Copy(string from, string to)
    {
        foreach (var file in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    /// <summary>The nodes of a stored directory, in this process and at new addresses.</summary>
    private sealed class StoredNodes(IEnumerable<ToystoreOptions> options) : IAsyncDisposable
    {
        public List<ToystoreNode> Nodes { get; } =
        [.. options.Select(each => new ToystoreNode(Options.Create(each), TimeProvider.System, NullLoggerFactory.Instance))];

        // A start returns after a second, also if the node is not up by then.
        public async Task StartAsync()
        {
            await Task.WhenAll(Nodes.Select(node => node.StartAsync(Cancel)));
            try
            {
                await RedisServer.UntilAsync("all nodes are up", () => Task.FromResult(Nodes.TrueForAll(node => node.Problem is null)));
            }
            finally
            {
                Nodes.ForEach(static node => TestContext.Current.TestOutputHelper?.WriteLine(node.Problem ?? "up"));
            }
        }

        public async Task ShowAllAsync(List<StoredKey> expected, ReadOptions options)
        {
            foreach (var node in Nodes)
            {
                foreach (var key in expected)
                {
                    var read = await node.GetAsync(Key.From(key.Key), options, Cancel);
                    var shown = read switch
                    {
                        ReadOutcome.Found found => found.Values,
                        ReadOutcome.NotFound => [],
                        _ => null,
                    };
                    Assert.True(shown is not null && key.IsShownBy(shown, DateTimeOffset.UtcNow), $"{Key.From(key.Key)}: {read}");
                }
            }
        }

        public async Task ReplyAsync(Dictionary<string, string> expected)
        {
            Assert.NotEmpty(expected);
            foreach (var (request, reply) in expected)
            {
                var found = new ArrayBufferWriter<byte>();
                ReplyWriter.Write(
                    found,
                    await Nodes[2].CommandsFor(writes: true, out _)!.RunAsync(Words.Of(request.Split(' '))),
                    version: 2
                );
                Assert.Equal(reply, Encoding.ASCII.GetString(found.WrittenSpan));
            }
        }

        public async Task WriteAsync(Key key, string? encoding)
        {
            var value = new Value("new"u8.ToArray()) { ContentEncoding = encoding };

            // A machine that stood still for a while fails writes for a moment. A retry without the id would leave a sibling.
            var options = new WriteOptions { Timeout = TimeSpan.FromSeconds(30), RequestId = Guid.NewGuid() };
            await RedisServer.UntilAsync($"'{key}' is written", async () =>
                await Nodes[2].PutAsync(key, value, options, Cancel) is WriteOutcome.Done
            );
            foreach (var node in Nodes)
            {
                var found = Assert.IsType<ReadOutcome.Found>(
                    await node.GetAsync(key, new ReadOptions { Timeout = TimeSpan.FromSeconds(30) }, Cancel)
                );
                Assert.Equal((encoding, 3), (Assert.Single(found.Values).ContentEncoding, found.Values[0].Bytes.Length));
            }
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var node in Nodes)
            {
                await node.DisposeAsync();
            }
        }
    }
}
