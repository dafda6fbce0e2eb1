using Toystore.Core;
using Toystore.Storage;

namespace Toystore.Tests.Storage;

public abstract partial class StoreConformance
{
    [Fact]
    public async Task Keys_are_in_order_whatever_is_written_and_removed()
    {
        var store = Open();
        var held = new SortedSet<Key>();
        var random = new Random(7);
        for (var number = 0; number < 200; number++)
        {
            var name = random.Next(40);
            Key key = $"{(name % 3 == 0 ? "a/" : "b")}{name}";
            switch (random.Next(10))
            {
                case 0:
                    await store.DropSlotAsync(StoreKey.Data(key).Place, Cancel);
                    held.RemoveWhere(other => StoreKey.Data(other).Slot == StoreKey.Data(key).Slot);
                    break;
                case < 4:
                    await store.WriteAsync(new StoreBatch().Delete(StoreKey.Data(key)), Durability.Os, Cancel);
                    held.Remove(key);
                    break;
                default:
                    await PutAsync(store, StoreKey.Data(key), (byte)number);
                    held.Add(key);
                    break;
            }
        }

        await PutAsync(store, StoreKey.System("a/ of the node itself"), 1);
        Assert.True(held.Count > 5);
        Assert.Equal(held, await NamesAsync(store, ""));
        Assert.Equal(held.Where(key => key.Span.StartsWith("a/"u8)), await NamesAsync(store, "a/"));
        Assert.Equal(held.Skip(1).Take(2), await store.NamesAsync(default, KeyGroups.After(held.First()), 2, Cancel));
        Assert.Empty(await NamesAsync(store, "c"));
        await ExpectShownAsync(store, [.. held]);
    }

    [Fact]
    public async Task A_prefix_of_FF_bytes_finds_its_keys()
    {
        var store = Open();
        Key[] keys = [Key.From(new byte[] { 0xFE }), Key.From(new byte[] { 0xFF }), Key.From(new byte[] { 0xFF, 0xFF, 0 })];
        foreach (var key in keys)
        {
            await PutAsync(store, StoreKey.Data(key), 1);
        }

        Assert.Equal(keys[1..], await store.NamesAsync(new byte[] { 0xFF }, default, 10, Cancel));
        Assert.Equal(keys[2..], await store.NamesAsync(new byte[] { 0xFF, 0xFF }, default, 10, Cancel));
    }

    private static async Task<IReadOnlyList<Key>> NamesAsync(IStore store, string prefix) =>
        Assert.IsAssignableFrom<IReadOnlyList<Key>>(
            await store.NamesAsync(System.Text.Encoding.UTF8.GetBytes(prefix), default, int.MaxValue, Cancel)
        );

    private static async Task ExpectShownAsync(IStore store, Key[] keys)
    {
        var shown = new List<Key>();
        await store.ShowKeysAsync(
            keys.Append("nothing"),
            (in place, name, bytes) =>
            {
                Assert.Equal(1, bytes.Length);
                shown.Add(Key.From(name.ToArray()));
            },
            Cancel
        );
        Assert.Equal(keys, shown);
    }
}
