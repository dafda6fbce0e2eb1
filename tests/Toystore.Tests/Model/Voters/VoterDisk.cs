using Toystore.Core.Logs;

namespace Toystore.Tests.Model.Voters;

/// <summary>What a write does to a disk.</summary>
internal static class VoterDisk
{
    /// <summary>Returns the disk after a write.</summary>
    public static LogWrite With(this LogWrite disk, LogWrite write)
    {
        var (cut, previous, added) = write.Piece;
        var kept = new List<LogEntry>();
        for (var index = cut.Index + 1; index <= previous.Index; index++)
        {
            kept.Add(disk.Piece.Entries[(int)(index - disk.Piece.Cut.Index - 1)]);
        }

        var result = write with { Piece = new LogPiece(cut, cut, [.. kept, .. added]) };
        Assert.Equal(previous, result.Piece.PositionAt(previous.Index));
        return result;
    }
}
