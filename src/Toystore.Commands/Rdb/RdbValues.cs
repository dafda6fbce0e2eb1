namespace Toystore.Commands.Rdb;

/// <summary>Writes the elements of collections in the plain encodings, which Redis packs as it loads them.</summary>
internal static class RdbValues
{
    /// <summary>The version that Redis reads from 7.0 on.</summary>
    public const int Version = 10;

    /// <summary>The version that has <see cref="RdbCode.ExpiringHash"/>, which Redis reads from 7.4 on.</summary>
    public const int VersionOfFieldExpiry = 12;

    /// <summary>The version that has <see cref="RdbCode.ValkeyExpiringHash"/>, which Valkey reads from 9.0 on.</summary>
    public const int VersionOfValkey = 80;

    /// <summary>Returns the code of a collection. <paramref name="hasExpiring"/>: true for a hash with fields that expire.</summary>
    public static RdbCode CodeOf(CollectionType type, bool hasExpiring) =>
        type switch
        {
            CollectionType.Hash => hasExpiring ? RdbCode.ExpiringHash : RdbCode.Hash,
            CollectionType.Set => RdbCode.Set,
            CollectionType.SortedSet => RdbCode.SortedSet,
            CollectionType.List => RdbCode.List,
            CollectionType.Stream => RdbCode.StreamWithFigures,
            _ => throw new ArgumentOutOfRangeException(nameof(type)),
        };

    /// <summary>Writes what comes before the size of a collection.</summary>
    public static void WriteStart(RdbOutput output, RdbCode code)
    {
        // Expiries are counted from one millisecond before this moment. The earliest one is not known yet, so they stand as they are.
        if (code == RdbCode.ExpiringHash)
        {
            output.Integer(1);
        }
    }

    /// <summary>Returns what some elements add to the size of their collection, which for a stream is the number of nodes.</summary>
    public static int SizeOf(RdbCode code, int elements) =>
        code == RdbCode.StreamWithFigures ? (elements + RdbStreams.NodeEntriesMax - 1) / RdbStreams.NodeEntriesMax : elements;

    /// <summary>Writes elements.</summary>
    public static void Write(RdbOutput output, RdbCode code, IEnumerable<CollectionElement> elements)
    {
        if (code == RdbCode.StreamWithFigures)
        {
            foreach (var node in elements.Chunk(RdbStreams.NodeEntriesMax))
            {
                RdbStreams.WriteNode(output, node);
            }

            return;
        }

        foreach (var element in elements)
        {
            if (code == RdbCode.ExpiringHash)
            {
                output.Length(
                    element.ExpiresAt is { } moment ? Math.Clamp(moment.ToUnixTimeMilliseconds(), 1, FieldOptions.MillisecondsMax) : 0
                );
            }

            output.String((code == RdbCode.List ? element.Value : element.Name).Span);
            if (code is RdbCode.Hash or RdbCode.ExpiringHash)
            {
                output.String(element.Value.Span);
            }
            else if (code == RdbCode.ValkeyExpiringHash)
            {
                output.String(element.Value.Span);
                output.Integer(element.ExpiresAt?.ToUnixTimeMilliseconds() ?? -1);
            }
            else if (code == RdbCode.SortedSet)
            {
                output.Integer(BitConverter.DoubleToInt64Bits(element.Score));
            }
        }
    }
}
