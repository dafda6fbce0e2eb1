using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Runtime;

namespace Toystore.Node.Insight;

/// <summary>
/// The log of requests that took 10 ms or more. It keeps the newest 128, as Redis does, and for an hour the slowest 32 of each minute,
/// which a burst of slightly slow requests would otherwise push out. Safe to use from any thread.
/// </summary>
internal sealed class SlowLog(RecentWaits waits, TimeProvider time)
{
    private const int EntriesMax = 128;
    private const int SlowestPerMinute = 32;
    private const int WordsMax = 32;
    private const int WordBytesMax = 128;
    private static readonly TimeSpan Threshold = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(InsightLimits.SecondsMax);

    private readonly Lock _lock = new(); // guards the fields below
    private readonly Queue<Entry> _newest = []; // oldest first
    private readonly List<(long Minute, PriorityQueue<Entry, TimeSpan> Entries)> _slowest = []; // oldest first
    private long _last = -1;

    /// <summary>The number of requests that <see cref="Newest"/> can return.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _newest.Count;
            }
        }
    }

    /// <summary>True if a request that has taken this long is logged.</summary>
    public static bool IsSlow(TimeSpan took) => took >= Threshold;

    /// <summary>Logs a request that has just ended, if it was slow.</summary>
    /// <param name="request">The request; null for one that only <c>SLOWLOG</c> lists.</param>
    /// <param name="words">The words for <c>SLOWLOG</c>.</param>
    /// <param name="client">The sender.</param>
    /// <param name="began">The timestamp at which it began.</param>
    /// <param name="took">The duration, without the time behind earlier requests of its connection.</param>
    public void Add(RequestSummary? request, Words words, RequestClient client, long began, TimeSpan took)
    {
        var key = request is { Keys: [var first, ..] } ? first : default;
        var isBlocking = request is { IsBlocking: true };
        var spent = key.Length > 0 || request is { Script.IsEmpty: false } ? waits.Take(key, began, isBlocking) : default;

        // A blocking command counts only for its attempt to pop. In a pipeline, a command may have run before the previous reply came.
        took = TimeSpan.FromSeconds(isBlocking ? spent.Sum() : Math.Max(took.TotalSeconds, spent.Run));
        if (IsSlow(took))
        {
            Add(
                new Entry(time.GetUtcNow(), took, Shorten(words), client)
                {
                    Command = request?.Command,
                    Key = key.Span.ToArray(),
                    Script = request?.DigestOfScript(),
                    Spent = spent.Within(took.TotalSeconds),
                }
            );
        }
    }

    /// <summary>Returns the newest requests, at most <paramref name="count"/>: those of a user, or of all.</summary>
    public IReadOnlyList<Entry> Newest(long count, string? user)
    {
        lock (_lock)
        {
            return [.. _newest.Reverse().Where(entry => user is null || entry.Client.User == user).Take((int)Math.Min(count, EntriesMax))];
        }
    }

    /// <summary>Returns the requests of a recent period that have a <see cref="Entry.Command"/>, slowest first.</summary>
    public IReadOnlyList<Entry> Slowest(TimeSpan last)
    {
        var since = time.GetUtcNow() - last;
        lock (_lock)
        {
            return
            [
                .. _slowest
                    .SelectMany(static minute => minute.Entries.UnorderedItems.Select(static each => each.Element))
                    .UnionBy(_newest, static entry => entry.Number)
                    .Where(entry => entry.Command is not null && entry.At >= since)
                    .OrderByDescending(static entry => entry.Took),
            ];
        }
    }

    /// <summary>Removes all requests from the log.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            _newest.Clear();
            _slowest.Clear();
        }
    }

    private void Add(Entry entry)
    {
        lock (_lock)
        {
            entry.Number = ++_last;
            _newest.Enqueue(entry);
            if (_newest.Count > EntriesMax)
            {
                _newest.Dequeue();
            }

            if (entry.Command is not null)
            {
                KeepIfAmongSlowest(entry);
            }
        }
    }

    private void KeepIfAmongSlowest(Entry entry)
    {
        var minute = entry.At.UtcTicks / TimeSpan.TicksPerMinute;
        if (_slowest.Count == 0 || _slowest[^1].Minute < minute)
        {
            _slowest.RemoveAll(each => minute - each.Minute > AgeMax.TotalMinutes);
            _slowest.Add((minute, new()));
        }

        var kept = _slowest[^1].Entries;
        kept.Enqueue(entry with { Words = [] }, entry.Took);
        if (kept.Count > SlowestPerMinute)
        {
            kept.Dequeue();
        }
    }

    private static byte[][] Shorten(Words request)
    {
        var words = Enumerable.Range(0, Math.Min(request.Count, WordsMax)).Select(index => Shorten(request.Word(index))).ToArray();
        if (request.Count > WordsMax)
        {
            words[^1] = Encoding.ASCII.GetBytes($"... ({request.Count - WordsMax + 1} more arguments)");
        }

        return words;
    }

    private static byte[] Shorten(ReadOnlySpan<byte> word) =>
        word.Length <= WordBytesMax
            ? word.ToArray()
            : [.. word[..WordBytesMax], .. Encoding.ASCII.GetBytes($"... ({word.Length - WordBytesMax} more bytes)")];

    /// <summary>A slow request. Its <paramref name="Words"/> contain values, so only <c>SLOWLOG</c> shows them.</summary>
    public sealed record Entry(DateTimeOffset At, TimeSpan Took, IReadOnlyList<byte[]> Words, RequestClient Client)
    {
        /// <summary>The id in <c>SLOWLOG</c>.</summary>
        public long Number { get; set; }

        /// <summary>The name of the command; null if only <c>SLOWLOG</c> lists the request.</summary>
        public string? Command { get; init; }

        /// <summary>The first key, with the prefix of its database (<see cref="Databases"/>); empty if there is none.</summary>
        public byte[] Key { get; init; } = [];

        /// <summary>The SHA-1 of its script; null if it has none.</summary>
        public string? Script { get; init; }

        /// <summary>The measured parts of its duration.</summary>
        public TimeSpent Spent { get; init; }
    }
}
