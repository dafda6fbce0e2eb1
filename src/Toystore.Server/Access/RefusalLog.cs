namespace Toystore.Server.Access;

/// <summary>
/// The last 128 refusals at a node's endpoints, for <c>ACL LOG</c>. Equal ones within a minute are one entry. Safe to call from any thread.
/// </summary>
internal sealed class RefusalLog(TimeProvider time)
{
    private const int EntriesMax = 128;
    private const int MergedAmong = 10;
    private static readonly TimeSpan MergedWithin = TimeSpan.FromMinutes(1);

    private readonly List<Entry> _entries = []; // newest first; guards itself and the next field
    private long _nextId;

    /// <summary>Adds a refusal of the client at an address.</summary>
    public void Add(Refusal refusal, string address)
    {
        var now = time.GetUtcNow();
        lock (_entries)
        {
            var same = _entries.Take(MergedAmong).FirstOrDefault(entry => entry.Refusal == refusal && now - entry.At < MergedWithin);
            _entries.RemoveAll(entry => ReferenceEquals(entry, same));
            _entries.Insert(0, new Entry(same?.Id ?? _nextId++, refusal, (same?.Count ?? 0) + 1, same?.FirstAt ?? now, now, address));
            _entries.RemoveRange(Math.Min(_entries.Count, EntriesMax), Math.Max(0, _entries.Count - EntriesMax));
        }
    }

    /// <summary>Returns the newest entries, at most <paramref name="count"/>.</summary>
    public List<Entry> Newest(long count)
    {
        lock (_entries)
        {
            return [.. _entries.Take((int)Math.Clamp(count, 0, EntriesMax))];
        }
    }

    /// <summary>Removes all entries.</summary>
    public void Clear()
    {
        lock (_entries)
        {
            _entries.Clear();
        }
    }

    /// <summary>A refusal with its count, its first and last times, and the last client address.</summary>
    public sealed record Entry(long Id, Refusal Refusal, long Count, DateTimeOffset FirstAt, DateTimeOffset At, string Address);
}

/// <summary>A refusal, in the words of <c>ACL LOG</c> (see <see cref="EndpointAccess.Refuse"/>).</summary>
internal sealed record Refusal(string Reason, string Context, string What, string User);
