namespace Toystore.Core.Bytes;

/// <summary>
/// Patterns of names as in Redis: <c>*</c> matches any bytes, <c>?</c> one byte, <c>[a-z]</c> and <c>[^a-z]</c> one byte in or outside a
/// set, and <c>\</c> makes the next character stand for itself.
/// </summary>
internal static class GlobPattern
{
    /// <summary>
    /// True if the pattern matches all of <paramref name="text"/>. The time is at most proportional to the product of both lengths.
    /// </summary>
    public static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text)
    {
        var stepsLeft = long.MaxValue;
        return Matches(pattern, text, ref stepsLeft) == true;
    }

    /// <summary>
    /// True if the pattern matches all of <paramref name="text"/>; null if <paramref name="stepsLeft"/> runs out before. A step is one look
    /// at a byte of the pattern.
    /// </summary>
    public static bool? Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text, ref long stepsLeft)
    {
        // Only the last star has to be tried again with one byte more: it can take whatever an earlier one could take instead.
        var afterStar = pattern;
        var retry = text;
        var hasStar = false;
        while (stepsLeft > 0)
        {
            var before = pattern.Length;
            if (pattern is [(byte)'*', ..])
            {
                pattern = pattern.TrimStart((byte)'*');
                stepsLeft -= before - pattern.Length;
                if (pattern.IsEmpty)
                {
                    return true;
                }

                afterStar = pattern;
                retry = text;
                hasStar = true;
                continue;
            }

            if (text.IsEmpty)
            {
                return pattern.IsEmpty;
            }

            var isTaken = !pattern.IsEmpty && TakesOne(ref pattern, text[0]);
            stepsLeft -= before - pattern.Length;
            if (isTaken)
            {
                text = text[1..];
                continue;
            }

            if (!hasStar || retry.IsEmpty)
            {
                return false;
            }

            retry = retry[1..];
            text = retry;
            pattern = afterStar;
        }

        return null;
    }

    /// <summary>
    /// Returns a bound on the steps that matching a text of some length takes. Only the bytes after the first star are looked at again.
    /// </summary>
    public static long StepsBound(ReadOnlySpan<byte> pattern, int textLength)
    {
        var star = pattern.IndexOf((byte)'*');
        return pattern.Length + (star < 0 ? 0 : (long)(pattern.Length - star - 1) * textLength);
    }

    /// <summary>Returns the bytes that every match begins with.</summary>
    public static ReadOnlySpan<byte> PrefixOf(ReadOnlySpan<byte> pattern) =>
        pattern.IndexOfAny("*?[\\"u8) is >= 0 and var end ? pattern[..end] : pattern;

    // Matches one byte with the next element of the pattern, and removes that element.
    private static bool TakesOne(ref ReadOnlySpan<byte> pattern, byte value)
    {
        switch (pattern[0])
        {
            case (byte)'?':
                pattern = pattern[1..];
                return true;
            case (byte)'[':
                return TakesOneOf(ref pattern, value);
            case (byte)'\\' when pattern.Length > 1:
                var escaped = pattern[1];
                pattern = pattern[2..];
                return escaped == value;
            default:
                var same = pattern[0];
                pattern = pattern[1..];
                return same == value;
        }
    }

    // A set without a closing bracket ends with the pattern.
    private static bool TakesOneOf(ref ReadOnlySpan<byte> pattern, byte value)
    {
        pattern = pattern[1..];
        var isOther = pattern is [(byte)'^', ..];
        if (isOther)
        {
            pattern = pattern[1..];
        }

        var isOne = false;
        while (!pattern.IsEmpty && pattern[0] != ']')
        {
            if (pattern is [(byte)'\\', var escaped, ..])
            {
                isOne |= escaped == value;
                pattern = pattern[2..];
            }
            else if (pattern is [var first, (byte)'-', var last, ..])
            {
                isOne |= value >= Math.Min(first, last) && value <= Math.Max(first, last);
                pattern = pattern[3..];
            }
            else
            {
                isOne |= pattern[0] == value;
                pattern = pattern[1..];
            }
        }

        if (!pattern.IsEmpty)
        {
            pattern = pattern[1..];
        }

        return isOne != isOther;
    }
}
