namespace Toystore.Commands.Rdb;

/// <summary>
/// Unpacks Marc Lehmann's LZF, with which Redis compresses strings.
/// <code>
/// 000nnnnn                     n + 1 bytes follow as they are
/// nnnddddd dddddddd            n + 2 bytes are repeated from d + 1 bytes back
/// 111ddddd nnnnnnnn dddddddd   n + 9 bytes are
/// </code>
/// </summary>
internal static class Lzf
{
    /// <summary>The largest number of bytes that one packed byte stands for: 264 for 3.</summary>
    public const int RatioMax = 88;

    /// <summary>Unpacks bytes. Returns false unless they are well-formed and fill <paramref name="plain"/> exactly.</summary>
    public static bool TryUnpack(ReadOnlySpan<byte> packed, Span<byte> plain)
    {
        var from = 0;
        var to = 0;
        while (from < packed.Length)
        {
            var control = packed[from++];
            var count = control >> 5;
            if (count == 0)
            {
                if (control >= packed.Length - from || !packed.Slice(from, control + 1).TryCopyTo(plain[to..]))
                {
                    return false;
                }

                from += control + 1;
                to += control + 1;
                continue;
            }

            if (packed.Length - from < (count == 7 ? 2 : 1))
            {
                return false;
            }

            count += 2 + (count == 7 ? packed[from++] : 0);
            var distance = ((control & 31) << 8) + packed[from++] + 1;
            if (distance > to || count > plain.Length - to)
            {
                return false;
            }

            // Byte by byte, since a repeat may overlap itself.
            for (var end = to + count; to < end; to++)
            {
                plain[to] = plain[to - distance];
            }
        }

        return to == plain.Length;
    }
}
