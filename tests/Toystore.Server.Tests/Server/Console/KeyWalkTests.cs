using Toystore.Core;
using Toystore.Node.Quorum;
using Toystore.Server.Console;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Server.Console;

public sealed class KeyWalkTests
{
    [Fact]
    public void Few_keys_are_seen_at_once_and_counted_exactly() =>
        TestCluster.Run(async cluster =>
        {
            for (var i = 0; i < 30; i++)
            {
                await cluster[0].PutAsync($"{(i < 20 ? "user" : "img")}:{i}", TestCluster.Value("v"));
            }

            var walk = new KeyWalk(cluster[1], "user:"u8.ToArray(), cluster.Time);
            var seen = new List<Key>();
            await walk.GoOnAsync(seen.AddRange, default);
            Assert.Equal((20, true, "20", 20), (walk.Seen, walk.IsComplete, walk.Estimate(walk.Seen), seen.Distinct().Count()));
            Assert.Equal(30, await KeyWalk.CountAllAsync(cluster[2], 0, default));
        });

    [Fact]
    public async Task Many_keys_are_seen_part_by_part_and_estimated_meanwhile()
    {
        var walk = new KeyWalk(new ManyKeys(100_000), default, new FakeTimeProvider());
        var seen = new HashSet<Key>();
        await walk.GoOnAsync(seen.UnionWith, TestContext.Current.CancellationToken);
        Assert.Equal((KeyWalk.PartKeys, false), (walk.Seen, walk.IsComplete));
        Assert.Equal(("about 100,000", "about 500", "at least 7"), (walk.Estimate(walk.Seen), walk.Estimate(100), walk.Estimate(7)));
        while (!walk.IsComplete)
        {
            await walk.GoOnAsync(seen.UnionWith, TestContext.Current.CancellationToken);
        }

        Assert.Equal(100_000, seen.Count);
    }

    [Fact]
    public void A_failed_listing_says_why_and_can_be_retried() =>
        TestCluster.Run(async cluster =>
        {
            await cluster[0].PutAsync("k", TestCluster.Value("v"));
            cluster.Crash(1);
            cluster.Crash(2);
            var walk = new KeyWalk(cluster[0], default, cluster.Time);
            var seen = new List<Key>();
            await walk.GoOnAsync(seen.AddRange, default);
            Assert.Contains("cannot be reached", walk.Problem, StringComparison.Ordinal);
            Assert.False(walk.IsComplete);
            await cluster.StartAsync(1);
            await cluster.PassAsync(5000);
            await walk.GoOnAsync(seen.AddRange, default);
            Assert.Equal((null, true, 1), (walk.Problem, walk.IsComplete, seen.Count));
        });

    // So many keys in the order of a cluster.
    private sealed class ManyKeys(int count) : IPartialStore
    {
        private readonly Key[] _keys =
        [
            .. Enumerable.Range(0, count).Select(i => Key.From($"key-{i}")).Order(Comparer<Key>.Create(StoreOrder.Compare)),
        ];

        public ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default)
        {
            var start = options!.After is { } after ? Array.BinarySearch(_keys, after, Comparer<Key>.Create(StoreOrder.Compare)) + 1 : 0;
            var end = Math.Min(start + options.Limit, _keys.Length);
            return new(new ListOutcome.Page(_keys[start..end], end < _keys.Length ? _keys[end - 1] : (Key?)null));
        }

        public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<WriteOutcome> PutAsync(
            Key key,
            Value value,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<WriteOutcome> UpdateAsync(
            Key key,
            Update update,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();
    }
}
