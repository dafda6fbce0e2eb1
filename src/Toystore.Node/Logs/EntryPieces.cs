using System.Buffers;
using Toystore.Core.Logs;

namespace Toystore.Node.Logs;

/// <summary>
/// Cuts an entry into pieces that fit into messages, and joins them again. A byte before each piece says whether another follows, so an
/// entry whose leader was deposed in the middle of it is dropped whole.
/// </summary>
/// <remarks>
/// Each piece is one <see cref="LogEntry"/> of the voter, and has its own index. A <see cref="LogPiece"/> is a range of such entries.
/// </remarks>
internal static class EntryPieces
{
    private const int PieceBytesMax = 1 << 20;
    private const byte Last = 0;
    private const byte Continued = 1;

    /// <summary>Returns copies of an entry's bytes, as its pieces.</summary>
    public static IEnumerable<byte[]> Split(ReadOnlyMemory<byte> entry)
    {
        for (; entry.Length > PieceBytesMax; entry = entry[PieceBytesMax..])
        {
            yield return [Continued, .. entry.Span[..PieceBytesMax]];
        }

        yield return [Last, .. entry.Span];
    }

    /// <summary>Returns the whole entries of a log, each with the index of its first piece.</summary>
    public static IEnumerable<(long Index, ReadOnlyMemory<byte> Bytes)> Join(LogPiece log)
    {
        var begun = new ArrayBufferWriter<byte>();
        var first = log.Previous.Index + 1;
        foreach (var (offset, (_, piece)) in log.Entries.Index())
        {
            if (piece.Span is [Continued, ..])
            {
                begun.Write(piece.Span[1..]);
                continue;
            }

            // Each term begins with an empty entry, which discards the pieces of an unfinished one.
            if (!piece.IsEmpty)
            {
                yield return (first, begun.WrittenCount == 0 ? piece[1..] : (byte[])[.. begun.WrittenSpan, .. piece.Span[1..]]);
            }

            begun.ResetWrittenCount();
            first = log.Previous.Index + offset + 2;
        }
    }
}
