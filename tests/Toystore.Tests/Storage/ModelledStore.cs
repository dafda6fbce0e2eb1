using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Tests.Storage;

/// <summary>Writes values, tombstones and votes to a store as a node would, and remembers what the store has to hold.</summary>
internal sealed class ModelledStore(RocksDbStore store)
{
    private const byte OfTombstone = 0xEE;

    private readonly Random _random = new(1);
    private StoreBatch _batch = new();

    /// <summary>The records that the store has to hold.</summary>
    public Dictionary<StoreKey, byte[]> Records { get; } = [];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static StoreKey Vote(int number) => new(StoreArea.Votes, default, $"v{number}");

    /// <summary>Returns all records and votes of a store, and checks that scans, reads and names agree on them.</summary>
    public static async Task<Dictionary<StoreKey, byte[]>> ReadAllAsync(RocksDbStore store)
    {
        var names = await store.NamesAsync(default, default, int.MaxValue, Cancel);
        var found = new Dictionary<StoreKey, byte[]>();
        foreach (var area in new[] { StoreArea.Data, StoreArea.Votes })
        {
            var page = await store.ScanAsync(area, default, null, new Slot(Slot.Count - 1), int.MaxValue, int.MaxValue, Cancel);
            foreach (var (key, bytes) in page.Records)
            {
                found[key] = bytes.ToArray();
                Assert.Equal(found[key], (await store.GetAsync(key, Cancel)).Bytes.ToArray());
            }
        }

        Assert.Equal(KeysOf(found).Order(), names!);
        return found;
    }

    public static IEnumerable<Key> KeysOf(Dictionary<StoreKey, byte[]> records) =>
        records.Keys.Where(static key => key.Area == StoreArea.Data).Select(static key => key.Key);

    /// <summary>Returns records in a form that can be compared, and read in a failure.</summary>
    public static IEnumerable<string> Describe(Dictionary<StoreKey, byte[]> records) =>
        records
            .Select(static each => $"{each.Key.Key}: {each.Value.Length} bytes, {Convert.ToHexString(each.Value, 0, 8)}")
            .Order(StringComparer.Ordinal);

    public ModelledStore Put(StoreKey key, int length = 40) => Add(key, length, first: 0);

    public ModelledStore Bury(StoreKey key, int length = 40) => Add(key, length, OfTombstone);

    public ModelledStore Remove(StoreKey key)
    {
        _batch.Delete(key);
        Records.Remove(key);
        return this;
    }

    /// <summary>Writes the changes since the last call, as one batch.</summary>
    public async Task WriteAsync(Durability durability = Durability.Os)
    {
        Assert.Equal(StoreWrite.Done, await store.WriteAsync(_batch, durability, Cancel));
        _batch = new StoreBatch();
    }

    private ModelledStore Add(StoreKey key, int length, byte first)
    {
        var record = new byte[length];
        _random.NextBytes(record);
        record[0] = first;
        var wasTombstone = Records.GetValueOrDefault(key) is [OfTombstone, ..];
        var tombstones = (first == OfTombstone ? 1 : 0) - (wasTombstone ? 1 : 0);
        _batch.Put(key, record, default(TreeChange) with { Slot = key.Slot, Tombstones = tombstones });
        Records[key] = record;
        return this;
    }
}
