namespace Toystore.Core.Logs;

/// <summary>A change of a voter's disk, to be written whole or not at all. Read back from the cut on, it is the whole disk.</summary>
/// <param name="Term">The highest term that the voter has seen.</param>
/// <param name="IsLost">True until a voter that has lost its log has caught up, so that a restart does not forget the loss.</param>
/// <param name="Piece">New entries, which replace all stored ones after its previous position. Those up to its cut are deleted.</param>
internal sealed record LogWrite(Term Term, bool IsLost, LogPiece Piece)
{
    /// <summary>A disk that is known never to have held a log of the present generation or its former ones.</summary>
    public static LogWrite New { get; } = new(default, IsLost: false, new LogPiece(default, default, []));

    /// <summary>A disk that has no log, but may have had one.</summary>
    public static LogWrite Missing { get; } = New with { IsLost = true };
}

/// <summary>
/// Tracks how much of a voter's memory its disk has. One write is under way at a time, and the next takes all that has changed meanwhile.
/// So entries share their syncs, and a failing disk builds no queue.
/// </summary>
internal sealed class LogDisk(LogWrite stored)
{
    // Null after a failed write, which may have changed it, and after a loss, which the host may have only just found.
    private Header? _synced = stored.IsLost ? null : Header.Of(stored);
    private (Header Header, long End)? _underWay;

    /// <summary>The highest term that is on the disk.</summary>
    public Term SyncedTerm { get; private set; } = stored.Term;

    /// <summary>The index up to which the disk has the log that is in memory.</summary>
    public long SyncedIndex { get; private set; } = stored.Piece.End;

    /// <summary>Notes that the entries after an index have been removed from memory.</summary>
    public void NoteTruncation(long index)
    {
        SyncedIndex = Math.Min(SyncedIndex, index);
        if (_underWay is var (header, end))
        {
            _underWay = (header, Math.Min(end, index));
        }
    }

    /// <summary>Returns the write that brings the disk up to date; null if it is, or if a write is under way.</summary>
    public LogWrite? Begin(Term term, bool isLost, LogEntries entries)
    {
        var header = new Header(term, isLost, entries.Cut, entries.Last);
        if (_underWay is not null || (header == _synced && SyncedIndex == entries.Last.Index))
        {
            return null;
        }

        _underWay = (header, entries.Last.Index);
        return new LogWrite(term, isLost, entries.After(SyncedIndex, long.MaxValue));
    }

    /// <summary>Notes the end of the write that is under way.</summary>
    public void End(bool isSynced)
    {
        Invariant.Require(_underWay is not null, "a write ends after it has begun");
        var (header, end) = _underWay.Value;
        _underWay = null;
        _synced = isSynced ? header : null;
        if (isSynced)
        {
            SyncedTerm = header.Term;
            SyncedIndex = end;
        }
    }

    private readonly record struct Header(Term Term, bool IsLost, LogPosition Cut, LogPosition Last)
    {
        public static Header Of(LogWrite disk) => new(disk.Term, disk.IsLost, disk.Piece.Cut, disk.Piece.PositionAt(disk.Piece.End));
    }
}
