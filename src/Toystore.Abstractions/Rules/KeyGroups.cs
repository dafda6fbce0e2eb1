using Toystore.Core;

namespace Toystore;

/// <summary>
/// The groups that a listing by name shows instead of their keys: the keys that are the same up to the first delimiter after the prefix.
/// </summary>
/// <param name="Prefix">The prefix of the listing.</param>
/// <param name="Delimiter">The delimiter. If it is empty, there are no groups.</param>
internal readonly record struct KeyGroups(ReadOnlyMemory<byte> Prefix, ReadOnlyMemory<byte> Delimiter)
{
    /// <summary>Returns the first name after a key, whether such a key exists or not.</summary>
    public static byte[] After(Key key) => [.. key.Span, 0];

    /// <summary>Returns the first name after all that begin with a prefix; null if there is none.</summary>
    public static byte[]? Beyond(ReadOnlySpan<byte> prefix)
    {
        byte[] beyond = [.. prefix.TrimEnd(byte.MaxValue)];
        if (beyond.Length == 0)
        {
            return null;
        }

        beyond[^1]++;
        return beyond;
    }

    /// <summary>
    /// Returns the group of a key: the bytes with which all its keys begin, the delimiter included. Empty if the key is in none.
    /// </summary>
    public ReadOnlyMemory<byte> Of(Key key)
    {
        var at = Delimiter.IsEmpty || !key.Span.StartsWith(Prefix.Span) ? -1 : key.Span[Prefix.Length..].IndexOf(Delimiter.Span);
        return at < 0 ? default : key.Memory[..(Prefix.Length + at + Delimiter.Length)];
    }

    /// <summary>True if both keys are in one group.</summary>
    public bool Joins(Key one, Key other) => Of(one) is { IsEmpty: false } group && other.Span.StartsWith(group.Span);

    /// <summary>Returns where a page begins that follows this key, or this group; null if nothing can follow.</summary>
    public byte[]? Start(Key after) => Of(after).Length == after.Length ? Beyond(after.Span) : After(after);
}
