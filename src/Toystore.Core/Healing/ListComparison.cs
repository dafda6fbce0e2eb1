namespace Toystore.Core.Healing;

/// <summary>
/// Compares two lists of the records of a leaf, one of them shortened, and finds the records that are in only one of them.
/// </summary>
internal static class ListComparison
{
    /// <summary>
    /// Returns the records of <paramref name="theirs"/> that are missing here, and those of <paramref name="mine"/> that are missing there.
    /// XORs the whole hashes of records in both lists into <paramref name="sum"/>. Each record pairs with at most one of the other list.
    /// </summary>
    public static LeafAnswer Compare(IReadOnlyList<uint> theirs, IReadOnlyList<ListedRecord> mine, ulong salt, ref ulong sum)
    {
        var left = Sorted(theirs);
        var right = Sorted(Shorten(mine, salt));
        var lacking = new List<ushort>();
        var others = new List<Headline>();
        int l = 0,
            r = 0;
        while (l < left.Length || r < right.Length)
        {
            var order =
                l == left.Length ? 1
                : r == right.Length ? -1
                : left[l].Hash.CompareTo(right[r].Hash);
            if (order < 0)
            {
                lacking.Add((ushort)left[l].Index);
            }
            else if (order > 0)
            {
                others.Add(new Headline(mine[right[r].Index].Key.Prefix, mine[right[r].Index].Highest));
            }
            else
            {
                sum ^= mine[right[r].Index].Versions.Value;
            }

            l += order <= 0 ? 1 : 0;
            r += order >= 0 ? 1 : 0;
        }

        lacking.Sort();
        return new LeafAnswer(lacking, others);
    }

    /// <summary>Returns the hashes of a list, shortened for the wire.</summary>
    public static uint[] Shorten(IReadOnlyList<ListedRecord> records, ulong salt) =>
        [.. records.Select(record => Scramble.Shorten(record.Versions.Value, salt, Scramble.WideBits))];

    private static (uint Hash, int Index)[] Sorted(IReadOnlyList<uint> hashes) =>
        [.. hashes.Select(static (hash, index) => (hash, index)).Order()];
}
