using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Tests.Storage;

/// <summary>What every store does with records whose values are large, however it keeps them.</summary>
public abstract partial class StoreConformance
{
    [Fact]
    public async Task Large_and_small_records_take_each_others_place_and_are_read_whole()
    {
        var store = Open();
        Assert.True(await store.RaiseAsync(2, Cancel));
        var all = new Dictionary<StoreKey, Container>();
        var random = new Random(1);
        for (var round = 0; round < 300; round++)
        {
            var batch = new StoreBatch();
            for (var i = random.Next(1, 5); i > 0; i--)
            {
                var key = KeyIn(random.Next(3), random.Next(8));
                all.Remove(key);
                if (random.Next(4) == 0)
                {
                    batch.Delete(key);
                    continue;
                }

                var container = ContainerOf((ulong)((10 * round) + i), random.Next(3) == 0 ? 100 : random.Next(16 << 10, 40 << 10));
                batch.Put(key, RecordFormat.Encode(key, container, RecordFlags.None));
                all.Add(key, container);
            }

            Assert.Equal(StoreWrite.Done, await store.WriteAsync(batch, (Durability)(round % 2), Cancel));
            if (round % 60 == 59)
            {
                var slot = KeyIn(random.Next(3), 0).Slot;
                Assert.Equal(StoreWrite.Done, await store.DropSlotAsync(StoreArea.Data, slot, Cancel));
                all = all.Where(entry => entry.Key.Slot != slot).ToDictionary();
            }

            if (round % 20 == 0 || round % 60 == 59)
            {
                await ExpectAsync(store, all);
            }
        }

        using var snapshot = store.TakeSnapshot();
        await store.CheckpointAsync(_temporary["large"], Cancel);
        foreach (var slot in Slots())
        {
            await store.DropSlotAsync(StoreArea.Data, slot, Cancel);
        }

        await ExpectAsync(store, []);
        Expect((await snapshot.ScanAsync(StoreArea.Data, S, null, KeyIn(2, 0).Slot, int.MaxValue, int.MaxValue, Cancel)).Records, all);
        await ExpectAsync(Opened(OpenCheckpoint(_temporary["large"])), all);
    }

    [Fact]
    public async Task A_page_ends_before_the_large_record_that_would_pass_its_bytes()
    {
        var store = Open();
        Assert.True(await store.RaiseAsync(2, Cancel));
        for (var i = 0; i < 5; i++)
        {
            var key = KeyIn(0, i);
            await store.WriteAsync(
                new StoreBatch().Put(key, RecordFormat.Encode(key, ContainerOf((ulong)i + 1, 100_000), RecordFlags.None)),
                Durability.Os,
                Cancel
            );
        }

        Assert.Equal(2, (await ScanAsync(store, S.Index, S.Index, bytesMax: 250_000)).Records.Count);
    }

    private static Container ContainerOf(ulong time, int length)
    {
        var value = new byte[length];
        new Random((int)time).NextBytes(value);
        return Container.Empty.Put(new Sibling(new Dot(new ActorId(new NodeId(1), 2), new HybridTime(time)), value, "text/plain"), default);
    }

    private static async Task ExpectAsync(IStore store, Dictionary<StoreKey, Container> all)
    {
        Expect((await ScanAsync(store, S.Index, S.Index + 2)).Records, all);
        foreach (var key in Enumerable.Range(0, 24).Select(i => KeyIn(i % 3, i / 3)))
        {
            var read = await store.GetAsync(key, Cancel);
            Assert.Equal(all.ContainsKey(key) ? StoreReadStatus.Found : StoreReadStatus.Absent, read.Status);
            Expect(
                read.Status == StoreReadStatus.Found ? [new StoreRecord(key, read.Bytes)] : [],
                all.Where(entry => entry.Key == key).ToDictionary()
            );
        }

        var shown = new Dictionary<StoreKey, ulong>();
        await store.ShowAsync(
            new StorePlace(StoreArea.Data, S),
            default,
            new StorePlace(StoreArea.Data, KeyIn(2, 0).Slot),
            int.MaxValue,
            int.MaxValue,
            Show,
            Cancel
        );
        Assert.Equal(
            all.OrderBy(entry => entry.Key.ToString()).Select(entry => (entry.Key, entry.Value.Digest)),
            shown.OrderBy(entry => entry.Key.ToString()).Select(entry => (entry.Key, entry.Value))
        );

        void Show(in StorePlace place, ReadOnlySpan<byte> name, ReadOnlySpan<byte> bytes)
        {
            var key = new StoreKey(place.Area, place.Slot, Key.From(name.ToArray()));
            Assert.True(RecordFormat.TryDecodeWithoutValues(key, bytes, out var container, out _));
            Assert.True(RecordFormat.TryReadLast(key, bytes, out _, out var digest, out _));
            Assert.Equal(container.Digest, digest);
            shown.Add(key, digest);
        }
    }

    private static void Expect(IReadOnlyList<StoreRecord> records, Dictionary<StoreKey, Container> all)
    {
        Assert.Equal(all.Count, records.Count);
        foreach (var record in records)
        {
            Assert.True(RecordFormat.TryDecode(record.Key, record.Bytes, out var container, out _));
            var expected = all[record.Key].Siblings[0];
            var found = container.Siblings[0];
            Assert.Equal((expected.Dot, expected.ContentType), (found.Dot, found.ContentType));
            Assert.True(expected.Value.Span.SequenceEqual(found.Value.Span));
        }
    }
}
