using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Storage;
using Toystore.Tests.Node.Peers;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Node.Changes;

/// <summary>A real node on the directory of an earlier build, which it cannot take over yet, or at all.</summary>
public sealed class EarlierDirectoryTests : IDisposable
{
    private const int LevelOfBallots = 7;
    private const int ProtocolOfBallots = 13;

    private static readonly StoreKey Value = StoreKey.Data("k");
    private static readonly StoreKey Vote = new(StoreArea.Votes, Slot.Of("k"), "promise");

    private readonly TemporaryDirectory _files = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Fact]
    [Integration]
    public async Task A_node_beside_the_last_release_says_that_all_must_be_stopped_and_leaves_its_data_as_they_were()
    {
        await using var old = await new Neighbours
        {
            AnswererOptions = new PeerOptions
            {
                Cluster = new ClusterId(new Guid(LocalNode.Cluster)),
                Self = Neighbours.Answerer,
                VersionMin = ProtocolOfBallots,
                VersionMax = ProtocolOfBallots,
            },
        }.ListenAsync();
        await using var node = await PrepareAsync(LevelOfBallots, LocalNode.FreeAddress(), $"{old.Listening}");
        var before = await ReadDirectoryAsync();

        await node.StartAsync();
        await node.UntilProblemAsync("n2 runs an older release. Stop all nodes");
        var write = await node.Node.PutAsync("k", new Value(new byte[1]), new() { Timeout = TimeSpan.FromMilliseconds(50) }, Cancel);
        Assert.IsType<WriteOutcome.NotDone>(write);
        await node.DisposeAsync();
        Assert.Equal(before, await ReadDirectoryAsync());
    }

    [Fact]
    [Integration]
    public async Task A_directory_of_the_newest_level_without_a_log_is_refused_with_the_reason()
    {
        await using var node = await PrepareAsync(ClusterLevel.Newest, LocalNode.FreeAddress());
        var before = await ReadDirectoryAsync();
        var refusal = await Assert.ThrowsAsync<StoreException>(node.StartAsync);
        Assert.Contains("never released", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(before, await ReadDirectoryAsync());
    }

    private RocksDbStore Open() => RocksDbStore.Open(new RocksDbStoreOptions { Directory = _files.Root }, TimeProvider.System);

    private async Task<LocalNode> PrepareAsync(int level, params string[] peers)
    {
        var node = LocalNode.Of(1, peers);
        node.Options.Store = StoreKind.RocksDb;
        node.Options.DataDirectory = _files.Root;
        var setup = OptionsReader.Read(node.Options, out _)!;
        var edition = Edition.First(setup.Topology, setup.Self, default, "The cluster was founded.", level);
        AcceptorName[] acceptors = [.. setup.Topology.Members.ToArray().Select(static each => new AcceptorName(each.Id, new DiskId(1)))];
        var decree = Decree.First(setup.Seeds!, setup.Topology.Epoch.Lineage, acceptors, edition.Encode());
        var version = new Sibling(new Dot(new ActorId(setup.Self, 1), new HybridTime(1)), new byte[1]);
        var batch = new StoreBatch()
            .Put(HostedAcceptor.Place, HostedAcceptor.RecordOf(AcceptorState.OfNewDisk(new DiskId(1)).Knowing(decree)))
            .Put(Value, RecordFormat.Encode(Value, Container.Empty.Put(version, default), RecordFlags.None))
            .Put(Vote, SystemRecord.Encode(Vote, [1, 0, 0]));

        await using var store = Open();
        Assert.True(await store.RaiseAsync(level, Cancel));
        Assert.Equal(StoreWrite.Done, await store.WriteAsync(batch, Durability.Fsync, Cancel));
        return node;
    }

    // Returns the level, the topology, and all keys and votes.
    private async Task<List<string>> ReadDirectoryAsync()
    {
        await using var store = Open();
        var decree = HostedAcceptor.NewestOf((await store.GetAsync(HostedAcceptor.Place, Cancel)).Bytes)!;
        List<string> content = [$"{store.Level}", Convert.ToHexString(decree.Value.Span)];
        foreach (var area in (StoreArea[])[StoreArea.Data, StoreArea.Votes])
        {
            var page = await store.ScanAsync(area, default, null, new Slot(Slot.Count - 1), 1000, 1 << 20, Cancel);
            content.AddRange(page.Records.Select(static record => $"{record.Key} {Convert.ToHexString(record.Bytes.Span)}"));
        }

        return content;
    }
}
