using System.Text;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>Buffering of missed writes that arrive too fast to store a hint for each.</summary>
public sealed class MissedCopiesTests
{
    private const int Prompt = 1000;

    private static readonly WriteOptions ByQuorum = new() { W = 2 };

    [Fact]
    public void Many_writes_of_a_key_cost_one_hint_which_has_the_last_value() =>
        RunAfterPromptOnes(async cluster =>
        {
            await WriteAsync(cluster, 200, static _ => "lww:hot");
            Assert.Empty(Hints(cluster.Nodes[0].Store));
            await cluster.PassAsync(600);
            Assert.EndsWith("value 199", Assert.Single(Hints(cluster.Nodes[0].Store)), StringComparison.Ordinal);
        });

    [Fact]
    public void A_write_after_an_idle_period_becomes_a_hint_at_once() =>
        RunAfterPromptOnes(async cluster =>
        {
            await cluster.PassAsync(600);
            await WriteAsync(cluster, 1, static _ => "lww:k");
            Assert.Single(Hints(cluster.Nodes[0].Store));
        });

    [Fact]
    public void A_stopping_node_stores_its_buffered_writes_as_hints() =>
        RunAfterPromptOnes(async cluster =>
        {
            var store = cluster.Nodes[0].Store;
            await WriteAsync(cluster, 3, static number => $"lww:k{number}");
            await cluster.StopAsync(0);
            Assert.Equal(3, Hints(store).Count);
        });

    [Fact]
    public void Writes_beyond_16_MiB_are_not_buffered_and_none_is_dropped() =>
        RunAfterPromptOnes(async cluster =>
        {
            await WriteAsync(cluster, 1200, static number => $"lww:k{number}", bytes: 15_000);
            Assert.InRange(Hints(cluster.Nodes[0].Store).Count, 90, 110);
            await cluster.PassAsync(2000);
            Assert.Equal(1200, Hints(cluster.Nodes[0].Store).Count);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_buffered_write_is_replaced_only_by_one_that_has_seen_it(bool hasSeen)
    {
        var first = Container.Empty.Put(new Sibling(DotOf(1), "1"u8.ToArray()), default);
        var second = Container.Empty.Put(new Sibling(DotOf(2), "2"u8.ToArray()), hasSeen ? first.Context : default);
        var waiting = new BufferedHints();
        Assert.True(waiting.TryAdd(Store(first), new NodeId(7)));
        Assert.Equal(hasSeen, waiting.TryAdd(Store(second), new NodeId(7)));
        Assert.Equal(!hasSeen, waiting.TryAdd(Store(first), new NodeId(7)));
        Assert.True(waiting.TryAdd(Store(first), new NodeId(8)));
        Assert.Equal([DotOf(hasSeen ? 2u : 1), DotOf(1)], waiting.InOrder().Select(static share => share.Newest));

        static Dot DotOf(uint node) => new(new ActorId(new NodeId(node), 1), HybridTime.At(new UnixTime(node)));

        static PeerRequest.Store Store(Container container) =>
            new("k", container, Durability.Os, TellHigher: false, Completes: false) { Newest = container.LastWrite!.Dot };
    }

    private static void RunAfterPromptOnes(Func<TestCluster, Task> scenario) =>
        TestCluster.Run(async cluster =>
        {
            await cluster.StopAsync(2);
            await WriteAsync(cluster, Prompt, static number => $"lww:prompt{number}");
            Assert.Equal(Prompt, Hints(cluster.Nodes[0].Store).Count);
            cluster.Nodes[0].Store.Asked.Clear();
            await scenario(cluster);
        });

    private static async Task WriteAsync(TestCluster cluster, int count, Func<int, string> keyOf, int bytes = 0)
    {
        foreach (var numbers in Enumerable.Range(0, count).Chunk(200))
        {
            var writes = numbers.Select(number =>
                cluster[0].PutAsync(keyOf(number), TestCluster.Value($"value {number}".PadLeft(bytes)), ByQuorum).AsTask()
            );
            Assert.All(await Task.WhenAll(writes), static outcome => Assert.IsType<WriteOutcome.Done>(outcome));
        }

        await cluster.PassAsync(10);
    }

    private static List<string> Hints(FaultyStore store) =>
        [
            .. store
                .Asked.ToArray()
                .SelectMany(static asked => asked.Batch.Changes.ToArray())
                .Where(static change => change.Key.Area == StoreArea.Hints)
                .Select(static change => Encoding.Latin1.GetString(change.Bytes.Span)),
        ];
}
