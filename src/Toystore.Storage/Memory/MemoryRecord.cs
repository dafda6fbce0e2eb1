using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Storage.Memory;

/// <summary>A record with the fields that order it: area, target of a hint, slot, hash of the key, key.</summary>
internal readonly record struct MemoryRecord(uint Place, NodeId Target, ulong Hash, Key Key, ReadOnlyMemory<byte> Bytes)
{
    private const StoreArea Names = (StoreArea)StoreKeyBytes.Names;

    /// <summary>A bound after every name, and before nothing.</summary>
    public static readonly MemoryRecord AfterNames = After(Names);

    /// <summary>Returns the record of a key.</summary>
    public static MemoryRecord Of(in StoreKey key, ReadOnlyMemory<byte> bytes) =>
        new(PlaceOf(key.Area, key.Slot.Index), key.Target, StoreOrder.HashOf(key.Key).Value, key.Key, bytes);

    /// <summary>
    /// Returns the record that has nothing but the name of a key, among those of all other keys in order (<see
    /// cref="IStore.NamesAsync"/>).
    /// </summary>
    public static MemoryRecord Name(Key key) => new(PlaceOf(Names, 0), default, 0, key, default);

    /// <summary>
    /// Returns a bound before every record of a place. For the first place of an area, it is before every record of the area.
    /// </summary>
    public static MemoryRecord Before(in StorePlace place) => new(PlaceOf(place.Area, place.Slot.Index), place.Target, 0, default, default);

    /// <summary>Returns the bound at which a scan begins, which is not after the first record that the scan has to look at.</summary>
    public static MemoryRecord At(in StorePlace place, ScanStart start) =>
        start.After is { } after
            ? Of(place.KeyOf(after), default)
            : new MemoryRecord(PlaceOf(place.Area, place.Slot.Index), place.Target, start.At.Value, default, default);

    /// <summary>Returns a bound after every record of a place, and before those of the next.</summary>
    public static MemoryRecord After(in StorePlace place) =>
        new(PlaceOf(place.Area, place.Slot.Index + 1), place.Target, 0, default, default);

    /// <summary>Returns a bound after every record of an area.</summary>
    public static MemoryRecord After(StoreArea area) => new(PlaceOf(area, Slot.Count), new NodeId(ulong.MaxValue), 0, default, default);

    /// <summary>The area, slot and key under which the record is stored.</summary>
    public StoreKey StoreKey => new((StoreArea)(Place >> 16), new Slot((ushort)Place), Key) { Target = Target };

    /// <summary>Compares two records by the order of the store.</summary>
    public int CompareTo(in MemoryRecord other)
    {
        var order = (Place >> 16).CompareTo(other.Place >> 16);
        if (order == 0)
        {
            order = Target.CompareTo(other.Target);
        }

        if (order == 0)
        {
            order = Place.CompareTo(other.Place);
        }

        if (order == 0)
        {
            order = Hash.CompareTo(other.Hash);
        }

        return order != 0 ? order : Key.CompareTo(other.Key);
    }

    private static uint PlaceOf(StoreArea area, int slot) => ((uint)area << 16) | (uint)slot;
}
