namespace Toystore.Node.Rounds;

/// <summary>The size of the largest write set, which is also the largest change that is stored atomically.</summary>
internal static class WriteSetLimits
{
    /// <summary>The most records of a set.</summary>
    public const int RecordsMax = 10_000;

    /// <summary>The size at which a set takes no more records.</summary>
    public const int BytesMax = 32 << 20;

    private const int SpareRecords = 1500; // for the expired fields and leftovers that a plan adds
    private const int SpareBytesPerRecord = 2200; // for its header and packed elements

    /// <summary>Returns the number of writes from an index on that fit into one set.</summary>
    public static int CountFitting(List<PlannedWrite> all, int first, out long bytes)
    {
        var count = 0;
        for (bytes = 0; first + count < all.Count && count < RecordsMax && bytes < BytesMax; count++)
        {
            var (key, write) = all[first + count];
            bytes += key.Length + (write.Value?.Bytes.Length ?? 0) + (write.Packed?.Size ?? 0);
        }

        return count;
    }

    /// <summary>True if changes of a size still fit into one set after their plan has added its own records.</summary>
    public static bool SurelyFit(long records, long bytes)
    {
        var planned = records + SpareRecords;
        return planned <= RecordsMax && bytes + (planned * SpareBytesPerRecord) <= BytesMax;
    }
}
