using System.Text;
using Toystore.Core.Bytes;

namespace Toystore.Core.Placement;

/// <summary>
/// The databases and prefixes that operators have marked as caches. A key belongs to the mark with its longest prefix, unless it
/// <see cref="IsExempt"/>. Immutable.
/// </summary>
internal sealed class CacheMarks : IEquatable<CacheMarks>
{
    /// <summary>The most marks of a cluster.</summary>
    public const int CountMax = 32;

    /// <summary>No marks.</summary>
    public static readonly CacheMarks None = new([]);

    private readonly CacheMark[] _marks;
    private readonly byte[][] _prefixes;

    private CacheMarks(IEnumerable<CacheMark> marks)
    {
        _marks = [.. marks.OrderBy(static mark => mark.Database).ThenBy(static mark => mark.Prefix, StringComparer.Ordinal)];
        _prefixes = Array.ConvertAll(_marks, static mark => Encoding.UTF8.GetBytes(mark.Prefix));
    }

    /// <summary>The marks, ascending by database and then by prefix.</summary>
    public IReadOnlyList<CacheMark> All => _marks;

    /// <summary>True if nothing is marked.</summary>
    public bool IsEmpty => _marks.Length == 0;

    /// <summary>Returns the index of the mark that a client's key belongs to; -1 if it is in no cache.</summary>
    public int IndexOf(ReadOnlySpan<byte> key) => IndexOf(Databases.Of(key), Databases.NameOf(key));

    /// <summary>Returns the index of the mark that a name in a database belongs to; -1 if it is in no cache.</summary>
    public int IndexOf(int database, ReadOnlySpan<byte> name)
    {
        // Of two prefixes that match, the longer one comes later.
        var index = _marks.Length - 1;
        while (index >= 0 && !(_marks[index].Database == database && name.StartsWith(_prefixes[index])))
        {
            index--;
        }

        return index < 0 || IsExempt(name) ? -1 : index;
    }

    /// <summary>True if a client's key would be in the cache if the first bytes of its name were marked in its database.</summary>
    public bool WouldJoin(ReadOnlySpan<byte> key, int prefixBytes) =>
        IndexOf(key) is >= 0 and var index ? _prefixes[index].Length <= prefixBytes : !IsExempt(Databases.NameOf(key));

    /// <summary>
    /// True for a name that is in no cache, whatever is marked: that of a work queue, or the default name of a lock or of ASP.NET Core's
    /// data protection keys, with our provider or that for Redis.
    /// </summary>
    public static bool IsExempt(ReadOnlySpan<byte> name) =>
        name.StartsWith("queue:{"u8)
        || name.StartsWith("lock:{"u8)
        || name.SequenceEqual("data-protection-keys"u8)
        || name.SequenceEqual("DataProtection-Keys"u8);

    /// <summary>Returns the problem if a cache has local keys, which no leader could evict; null if none has.</summary>
    public string? ConflictWith(IEnumerable<string> localPrefixes) =>
        (
            from mark in _marks
            from prefix in localPrefixes
            where prefix.StartsWith(mark.Prefix, StringComparison.Ordinal) || mark.Prefix.StartsWith(prefix, StringComparison.Ordinal)
            select $"The cache of {mark} and the local prefix \"{prefix}\" would share keys, and local keys cannot be evicted. "
                + "Choose prefixes that do not overlap, and give local keys an expiry."
        ).FirstOrDefault();

    /// <summary>Returns these marks with a new one, or with another size for an existing one.</summary>
    public CacheMarks With(CacheMark mark) => new([.. Without(mark)._marks, mark]);

    /// <summary>Returns these marks without the one that has a mark's database and prefix.</summary>
    public CacheMarks Without(CacheMark mark) => new(_marks.Where(other => !other.HasKeysOf(mark)));

    /// <summary>Writes the marks.</summary>
    public void Write(ByteWriter writer)
    {
        writer.Count(_marks.Length);
        foreach (var (mark, prefix) in _marks.Zip(_prefixes))
        {
            writer.U8((byte)mark.Database);
            writer.Count(prefix.Length);
            writer.Bytes(prefix);
            writer.U64((ulong)mark.BytesMax);
        }
    }

    /// <summary>Reads marks. The reader fails if one is invalid.</summary>
    public static CacheMarks Read(ref ByteReader reader)
    {
        var marks = None;
        for (var left = reader.Count(1, CountMax); left > 0; left--)
        {
            var mark = new CacheMark(reader.U8(), Encoding.UTF8.GetString(reader.Take(reader.Count(1))), (long)reader.U64());
            reader.Require(mark.Problem is null);
            marks = marks.With(mark);
        }

        return marks;
    }

    /// <inheritdoc/>
    public bool Equals(CacheMarks? other) => other is not null && _marks.SequenceEqual(other._marks);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as CacheMarks);

    /// <inheritdoc/>
    public override int GetHashCode() => _marks.Length;
}

/// <summary>The keys of one cache, and its size.</summary>
/// <param name="Database">The database of the keys.</param>
/// <param name="Prefix">The beginning of their names; empty for the whole database.</param>
/// <param name="BytesMax">The size beyond which keys are evicted. It counts one copy of each key.</param>
internal sealed record CacheMark(int Database, string Prefix, long BytesMax)
{
    /// <summary>The smallest size, so that a forgotten unit does not empty a cache.</summary>
    public const long BytesMin = 64 << 10;

    private const long BytesLimit = 1L << 50;
    private const int PrefixBytesMax = 256;

    /// <summary>The reason why the mark is invalid, as a sentence for the operator; null if it is valid.</summary>
    public string? Problem =>
        Database is < 0 or >= Databases.Count ? $"The database must be from 0 to {Databases.Count - 1}."
        : Encoding.UTF8.GetByteCount(Prefix) > PrefixBytesMax || Prefix.EnumerateRunes().Any(IsUnprintable)
            ? $"The prefix must be printable text of at most {PrefixBytesMax} bytes."
        : BytesMax is < BytesMin or > BytesLimit ? "The size of a cache must be from 64 KiB to 1 PiB."
        : null;

    /// <summary>True if another mark has the same database and prefix.</summary>
    public bool HasKeysOf(CacheMark other) => Database == other.Database && Prefix == other.Prefix;

    /// <summary>True if another mark takes some of this one's keys, with a longer prefix.</summary>
    public bool Encloses(CacheMark other) =>
        Database == other.Database && other.Prefix.Length > Prefix.Length && other.Prefix.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Names the keys: <c>database 1</c>, or <c>prefix "wp:" in database 0</c>.</summary>
    public override string ToString() => Prefix.Length == 0 ? $"database {Database}" : $"prefix \"{Prefix}\" in database {Database}";

    private static bool IsUnprintable(Rune rune) => Rune.IsControl(rune) || rune == Rune.ReplacementChar;
}
