using System.IO.Hashing;
using Toystore.Core;

namespace Toystore.Node.Watching;

/// <summary>
/// The expiries that a feed has announced, so that it announces none twice. The same expired copy can be detected at any later time: by a
/// slow owner, or by one that gets it from a hint, a repair or a move. Not thread-safe.
/// </summary>
/// <remarks>
/// An expiry is a key and a moment. Those before the <em>horizon</em> count as announced. The horizon rises when the earliest entry is
/// evicted, so a full table loses late expiries instead of repeating old ones.
/// </remarks>
/// <param name="capacity">The number of expiries that are remembered, in about 60 bytes each.</param>
internal sealed class AnnouncedExpiries(int capacity = 250_000)
{
    private readonly Dictionary<ulong, (ulong Digest, long Serial)> _reports = []; // default until the expired state is reported too
    private readonly PriorityQueue<ulong, UnixTime> _byEnd = new();
    private UnixTime _horizon;

    /// <summary>Counts all expiries before a moment as announced.</summary>
    public void SkipBefore(UnixTime moment) => _horizon = moment;

    /// <summary>Lowers the horizon if the clock was set back, since no expiry would be announced until it caught up.</summary>
    public void FollowClock(UnixTime now)
    {
        if (now < _horizon)
        {
            _horizon = now;
        }
    }

    /// <summary>True if an expiry counts as announced.</summary>
    public bool Contains(Key key, UnixTime end) => end < _horizon || _reports.ContainsKey(IdOf(key, end));

    /// <summary>Adds an expiry. Returns false if it counts as announced already.</summary>
    public bool TryAdd(Key key, UnixTime end)
    {
        if (Contains(key, end))
        {
            return false;
        }

        if (_reports.Count == capacity && _byEnd.TryDequeue(out var evicted, out var evictedEnd))
        {
            _reports.Remove(evicted);
            if (evictedEnd > _horizon)
            {
                _horizon = evictedEnd;
            }
        }

        _reports.Add(IdOf(key, end), default);
        _byEnd.Enqueue(IdOf(key, end), end);
        return true;
    }

    /// <summary>Notes the report of an expired state. Returns the serial of its previous report; 0 if none is known.</summary>
    public long NoteReport(Key key, UnixTime end, ulong digest, long serial)
    {
        var id = IdOf(key, end);
        if (!_reports.TryGetValue(id, out var previous))
        {
            return 0;
        }

        _reports[id] = (digest, serial);
        return previous.Digest == digest ? previous.Serial : 0;
    }

    /// <summary>Forgets the report of an expired state, because the key is shown again by a clock that was set back.</summary>
    public void ForgetReport(Key key, UnixTime end) => NoteReport(key, end, digest: 0, serial: 0);

    private static ulong IdOf(Key key, UnixTime end) =>
        XxHash3.HashToUInt64(key.Span, seed: (long)XxHash3.HashToUInt64([], end.Milliseconds));
}
