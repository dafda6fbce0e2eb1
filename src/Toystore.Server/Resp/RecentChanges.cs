using Toystore.Core;
using Toystore.Storage;

namespace Toystore.Server.Resp;

/// <summary>
/// Says whether a key has changed since a moment, in a fixed 1.5 MiB. Keys share entries by their hash, so a key may seem changed when it
/// is not, but never the reverse. Moments are values of <see cref="Now"/>. Guarded by the lock of the <see cref="Tracker"/>.
/// </summary>
internal sealed class RecentChanges
{
    private const int EntryCount = 1 << 16;

    private Entry[]? _entries; // most nodes never have a tracking client
    private long _now;
    private long _gapAt;
    private long _caughtUpTo;
    private long _localCaughtUpTo;

    /// <summary>The number of changes so far. Any thread may read it.</summary>
    public long Now => Volatile.Read(ref _now);

    /// <summary>Notes that the feed has reported a state of a key. An expiry has no digest.</summary>
    public void NoteReport(Key key, ulong? digest)
    {
        ref var entry = ref EntryOf(key);
        entry.ReportedAt = ++_now;
        entry.Digest = digest ?? 0;
    }

    /// <summary>Notes that a write at this node is answered, and that its report may still be on its way.</summary>
    public void NoteWrite(Key key) => EntryOf(key).WrittenAt = ++_now;

    /// <summary>Notes that any key may have changed.</summary>
    public void NoteGap() => _gapAt = ++_now;

    /// <summary>Notes that the feed has caught up with the writes up to a moment, or only with those of local keys.</summary>
    public void NoteCaughtUp(long moment, bool onlyLocal)
    {
        _localCaughtUpTo = Math.Max(_localCaughtUpTo, moment);
        if (!onlyLocal)
        {
            _caughtUpTo = Math.Max(_caughtUpTo, moment);
        }
    }

    /// <summary>True if the report of a write at this node may still be on its way.</summary>
    public bool AwaitsReport(Key key, bool isLocal) => EntryOf(key).WrittenAt > (isLocal ? _localCaughtUpTo : _caughtUpTo);

    /// <summary>True if a key has changed since a moment, unless its latest state has the digest <paramref name="except"/>.</summary>
    public bool HasChanged(Key key, long since, ulong? except)
    {
        var entry = EntryOf(key);
        return _gapAt > since || entry.WrittenAt > since || (entry.ReportedAt > since && entry.Digest != except);
    }

    private ref Entry EntryOf(Key key)
    {
        _entries ??= new Entry[EntryCount];
        return ref _entries[SecretHash.Of(key.Span) & (EntryCount - 1)];
    }

    private record struct Entry(long ReportedAt, ulong Digest, long WrittenAt);
}
