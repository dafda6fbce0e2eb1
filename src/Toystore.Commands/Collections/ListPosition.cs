using System.Buffers.Binary;

namespace Toystore.Commands;

/// <summary>
/// The positions of a list's items, which are their names: bytes that sort as the items stand. A push takes a number beyond the last item
/// and beyond the clock, so that pushes on both sides of a partition stand in the order of their times. Random bytes at the end keep two
/// nodes from choosing the same position.
/// </summary>
internal static class ListPosition
{
    /// <summary>
    /// The length from which on the items of a place get new positions, in bytes. Inserting at one place again and again makes them longer.
    /// </summary>
    public const int BytesMax = 256;

    private const int CrowdedBytes = 32;
    private const ulong Middle = 1UL << 63;
    private const int NumberBytes = sizeof(ulong);
    private const int ChanceBytes = 6;

    /// <summary>Returns a position after all items of a list, or before them.</summary>
    public static byte[] AtEnd(Keyspace keys, Collection list, bool isLeft)
    {
        var clock = (ulong)keys.Now.UtcTicks;
        var number = isLeft ? Middle - clock : Middle + clock;
        if (list.Count > 0)
        {
            var outer = NumberOf(list.ByName[isLeft ? 0 : list.Count - 1].Name.Span);
            number = isLeft ? Math.Min(number, outer - 1) : Math.Max(number, outer + 1);
        }

        Span<byte> bytes = stackalloc byte[NumberBytes];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        return Unique(keys, bytes);
    }

    /// <summary>Returns a position between two others, the first of which is the lower.</summary>
    public static byte[] Between(Keyspace keys, ReadOnlySpan<byte> low, ReadOnlySpan<byte> high)
    {
        // Both are read as fractions with digits from 0 to 255. The first digit that has room between them ends the new position.
        var digits = new List<byte>();
        for (var isBelowHigh = false; ; )
        {
            var at = digits.Count;
            var least = at < low.Length ? low[at] : 0;
            var most = isBelowHigh || at >= high.Length ? 256 : high[at];
            digits.Add((byte)((least + most) / 2));
            if (most - least > 1)
            {
                return Unique(keys, [.. digits]);
            }

            isBelowHigh |= most > least;
        }
    }

    /// <summary>Gives short positions to the item at a rank, and to its neighbours with long ones. All others keep theirs.</summary>
    public static void Spread(Keyspace keys, Collection list, int rank)
    {
        var order = list.ByName;
        var first = rank;
        var end = rank + 1;
        while (first > 0 && order[first - 1].Name.Length > CrowdedBytes)
        {
            first--;
        }

        while (end < list.Count && order[end].Name.Length > CrowdedBytes)
        {
            end++;
        }

        var items = order.Range(first, end);
        var before = Bound(first - 1);
        var after = Bound(end);
        items.ForEach(item => list.Remove(item.Name.Span));
        Place(0, items.Count, before, after);

        byte[] Bound(int at) => at >= 0 && at < list.Count ? order[at].Name.ToArray() : AtEnd(keys, list, isLeft: at < 0);

        void Place(int from, int to, byte[] low, byte[] high)
        {
            if (from < to)
            {
                var middle = (from + to) / 2;
                var position = Between(keys, low, high);
                list.Put(position, items[middle].Value.Span);
                Place(from, middle, low, position);
                Place(middle + 1, to, position, high);
            }
        }
    }

    private static ulong NumberOf(ReadOnlySpan<byte> position)
    {
        Span<byte> bytes = stackalloc byte[NumberBytes];
        position[..Math.Min(position.Length, NumberBytes)].CopyTo(bytes);
        return BinaryPrimitives.ReadUInt64BigEndian(bytes);
    }

    // The last byte is never 0, so that there is always room before a position.
    private static byte[] Unique(Keyspace keys, ReadOnlySpan<byte> beginning)
    {
        Span<byte> chance = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(chance, keys.Random.Next() | 1);
        return [.. beginning, .. chance[^ChanceBytes..]];
    }
}
