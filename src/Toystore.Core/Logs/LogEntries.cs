namespace Toystore.Core.Logs;

/// <summary>An entry: bytes that the log does not read, and the term whose leader appended them.</summary>
internal readonly record struct LogEntry(Term Term, ReadOnlyMemory<byte> Bytes);

/// <summary>Consecutive entries of one log.</summary>
/// <param name="Cut">The last position that the log has cut.</param>
/// <param name="Previous">The position before the first entry.</param>
/// <param name="Entries">The entries; perhaps none.</param>
internal sealed record LogPiece(LogPosition Cut, LogPosition Previous, IReadOnlyList<LogEntry> Entries)
{
    /// <summary>The index of the last entry.</summary>
    public long End => Previous.Index + Entries.Count;

    /// <summary>Returns a position from <see cref="Previous"/> to <see cref="End"/>.</summary>
    public LogPosition PositionAt(long index) =>
        index == Previous.Index ? Previous : new(Entries[(int)(index - Previous.Index - 1)].Term, index);
}

/// <summary>A voter's description of its log, from which another can tell where to continue it.</summary>
/// <param name="Last">The end of the log.</param>
/// <param name="Shared">An index up to which the log is known to be that of the other voter.</param>
internal readonly record struct LogExtent(LogPosition Last, long Shared);

/// <summary>A voter's entries since the cut, all in memory.</summary>
internal sealed class LogEntries
{
    // Counts an empty entry too, so that limits in bytes also bound the number of entries.
    private const int OverheadBytes = 32;

    private readonly List<(LogEntry Entry, long EndOffset)> _entries = [];
    private long _cutOffset;

    /// <summary>The last position that was cut. It is committed, and so is all before it.</summary>
    public LogPosition Cut { get; private set; }

    /// <summary>The end of the log.</summary>
    public LogPosition Last => PositionAt(Cut.Index + _entries.Count);

    /// <summary>An entry after the cut.</summary>
    public LogEntry this[long index] => _entries[(int)(index - Cut.Index - 1)].Entry;

    /// <summary>Returns a position from the cut to the end.</summary>
    public LogPosition PositionAt(long index) => index == Cut.Index ? Cut : new(this[index].Term, index);

    /// <summary>True if the log has a position. Before the cut it only knows that terms never fall.</summary>
    public bool Has(LogPosition position) =>
        position.Index < Cut.Index ? position.Term <= Cut.Term : position.Index <= Last.Index && PositionAt(position.Index) == position;

    /// <summary>Returns the size of the uncut entries after one index, up to another.</summary>
    public long BytesBetween(long after, long through) => OffsetAt(through) - OffsetAt(after);

    /// <summary>Returns the index after which another voter needs this log's entries.</summary>
    public long ResumePoint(LogExtent other) => Math.Clamp(Has(other.Last) ? other.Last.Index : other.Shared, Cut.Index, Last.Index);

    /// <summary>Returns the entries after an index, or after the cut if that is later, until they have reached a size.</summary>
    public LogPiece After(long index, long bytesMax)
    {
        var previous = Math.Max(index, Cut.Index);
        var end = previous;
        while (end < Last.Index && BytesBetween(previous, end) < bytesMax)
        {
            end++;
        }

        var entries = new LogEntry[end - previous];
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = this[previous + 1 + i];
        }

        return new LogPiece(Cut, PositionAt(previous), entries);
    }

    /// <summary>Adds an entry at the end.</summary>
    public void Add(LogEntry entry)
    {
        Invariant.Require(entry.Term >= Last.Term, "the terms of a log never fall");
        _entries.Add((entry, OffsetAt(Last.Index) + OverheadBytes + entry.Bytes.Length));
    }

    /// <summary>Removes the entries after an index.</summary>
    public void TruncateAfter(long index) => _entries.RemoveRange((int)(index - Cut.Index), (int)(Last.Index - index));

    /// <summary>Removes the entries up to an index.</summary>
    public void CutThrough(long index)
    {
        var cut = PositionAt(index);
        _cutOffset = OffsetAt(index);
        _entries.RemoveRange(0, (int)(index - Cut.Index));
        Cut = cut;
    }

    /// <summary>Removes all entries, and goes on after a position.</summary>
    public void RestartAt(LogPosition cut)
    {
        _entries.Clear();
        Cut = cut;
    }

    private long OffsetAt(long index) => index <= Cut.Index ? _cutOffset : _entries[(int)(index - Cut.Index - 1)].EndOffset;
}
