using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Storage;
using Toystore.Storage.Rocks;

namespace Toystore.Tests.Storage.Rocks;

public sealed class ReclaimPolicyTests
{
    private readonly FakeTimeProvider _time = new();
    private long _written;

    [Theory]
    [InlineData(0, 0, false)]
    [InlineData(99, 100, false)]
    [InlineData(100, 100, true)]
    [InlineData(1, 0, true)]
    public void A_merge_is_due_when_as_many_records_were_removed_as_are_left(int removed, int left, bool isDue)
    {
        var policy = PolicyWith(left);
        policy.NoteRemoved(removed);
        Assert.Equal(isDue, policy.IsDue(1000));
    }

    [Fact]
    public void No_merge_is_due_before_the_records_have_been_counted()
    {
        var policy = new ReclaimPolicy(new SlotTrees(isStoreEmpty: false), new ShardSlots(0, 1), static () => 0, _time);
        policy.NoteRemoved(1000);
        Assert.False(policy.IsDue(1000));
    }

    [Fact]
    public void Large_values_that_stay_are_merged_again_only_after_as_many_bytes_were_written()
    {
        var policy = PolicyWith(left: 10);
        var merges = 0;
        for (var sweep = 0; sweep < 100; sweep++)
        {
            _written += 100;
            policy.NoteRemoved(10);
            if (policy.IsDue(1000))
            {
                policy.NoteMerging();
                policy.NoteMerged(1000);
                merges++;
            }
        }

        Assert.Equal(12, merges); // ten for 10,000 bytes written, one for the size of the shard, and the last one on credit
    }

    [Fact]
    public void Removals_count_as_over_after_five_seconds_without_one()
    {
        var policy = PolicyWith(left: 0);
        policy.NoteRemoved(1);
        _time.Advance(TimeSpan.FromSeconds(4));
        Assert.True(policy.IsRemoving);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(policy.IsRemoving);
    }

    [Theory]
    [Integration]
    [InlineData(4000, 1000)]
    [InlineData(40, 100_000)]
    public async Task The_files_of_a_store_shrink_without_further_writes_when_most_of_its_records_are_removed(int records, int bytes)
    {
        using var temporary = new TemporaryDirectory();
        var options = new RocksDbStoreOptions
        {
            Directory = temporary["store"],
            Shards = 1,
            WriteBufferBytes = 2 << 20,
        };
        await using var store = RocksDbStore.Open(options, _time);
        var random = new Random(1);
        var cancel = TestContext.Current.CancellationToken;
        var keys = Enumerable.Range(0, records).Select(static number => StoreKey.Data($"key {number}")).ToArray();
        foreach (var key in keys)
        {
            var value = new byte[bytes];
            random.NextBytes(value);
            Assert.Equal(StoreWrite.Done, await store.WriteAsync(new StoreBatch().Put(key, value, Added(key.Slot)), Durability.Os, cancel));
        }

        var removal = new StoreBatch();
        Array.ForEach(keys[1..], key => removal.Delete(key, Added(key.Slot) with { Before = new VersionsHash(1), After = default }));
        Assert.Equal(StoreWrite.Done, await store.WriteAsync(removal, Durability.Os, cancel));
        _time.Advance(TimeSpan.FromSeconds(5));

        // The store merges in the background, which a slow machine takes its time for.
        for (var looks = 0; BytesIn(temporary["store"]) > records * bytes / 10; looks++)
        {
            Assert.True(looks < 3000, $"{BytesIn(temporary["store"])} bytes are still used");
            await Task.Delay(20, cancel);
        }

        Assert.Equal(bytes, (await store.GetAsync(keys[0], cancel)).Bytes.Length);
    }

    private static TreeChange Added(Slot slot) => new(slot, default, default, new VersionsHash(1));

    private static long BytesIn(string directory) =>
        new DirectoryInfo(directory).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Exists ? file.Length : 0);

    private ReclaimPolicy PolicyWith(int left)
    {
        var trees = new SlotTrees(isStoreEmpty: true);
        for (var slot = 0; slot < left; slot++)
        {
            trees.Apply(Added(new Slot((ushort)slot)));
        }

        return new ReclaimPolicy(trees, new ShardSlots(0, 1), () => _written, _time);
    }
}
