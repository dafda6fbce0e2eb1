using CsCheck;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Copies;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Copies;

public sealed class RangeReaderTests
{
    private const int Slots = 4;

    // The result must not depend on earlier reads or on the page size.
    [Fact]
    public void Ranges_read_in_any_order_match_separate_scans() =>
        Gen.Select(Gen.Int[0, Slots - 1], Gen.ULong, Gen.ULong, Gen.Int[0, Slots], Gen.Int[1, 3000])
            .Array[1, 30]
            .Select(Gen.Int[0, 200], Gen.Bool)
            .Sample(
                (ranges, keys, ascend) =>
                    Pump.Run(async _ =>
                    {
                        var store = new MemoryStore();
                        var held = new List<StoreKey>();
                        for (var i = 0; i < keys; i++)
                        {
                            var key = new StoreKey(StoreArea.Data, new Slot((ushort)(i % Slots)), $"key {i}");
                            held.Add(key);
                            await store.WriteAsync(new StoreBatch().Put(key, new byte[i % 70]), Durability.Os, default);
                        }

                        var reader = new RangeReader(store);
                        foreach (
                            var (slot, one, other, further, bytes) in ascend
                                ? ranges.OrderBy(range => (range.Item1, Math.Min(range.Item2, range.Item3))).ToArray()
                                : ranges
                        )
                        {
                            var first = new KeyHash(Math.Min(one, other));
                            var last = new KeyHash(Math.Max(one, other));
                            var found = await reader.ReadAsync(
                                new Slot((ushort)slot),
                                first,
                                last,
                                new Slot((ushort)Math.Min(slot + further, Slots - 1)),
                                bytes,
                                default
                            );
                            var expected = held.Where(key =>
                                    key.Slot.Index == slot
                                    && StoreOrder.HashOf(key.Key).CompareTo(first) >= 0
                                    && StoreOrder.HashOf(key.Key).CompareTo(last) <= 0
                                )
                                .OrderBy(key => StoreOrder.HashOf(key.Key));
                            Assert.Equal(expected.Select(key => key.Key), found.Select(record => record.Key.Key));
                        }
                    }),
                iter: 300
            );
}
