using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Node.Runtime;

namespace Toystore.Node.Watching;

/// <summary>
/// Adds values to the events of a watch. Each written key is read when its watcher takes it, so no value waits in a queue. The read may
/// show a later state, which is then the event. A key that cannot be read waits for the next call, and the others go on.
/// </summary>
/// <remarks>
/// Small values are read several at a time. A value that turns out to be large is dropped, and read again alone when the watcher has taken
/// the events before it and there is memory for it. So a stalled watcher holds at most one large value.
/// </remarks>
/// <param name="store">The store.</param>
/// <param name="timeout">The time limit of a read.</param>
/// <param name="reads">The limit for the reads of values of unknown size, which all watches of the node share.</param>
/// <param name="retries">A separate limit for keys whose last read has failed, so that their timeouts delay no others.</param>
/// <param name="knownBytesOf">Returns the size of a key's record; 0 if it is small or unknown.</param>
/// <param name="memory">The watcher's memory account, if it has one.</param>
internal sealed class WatchedValues(
    IToystore store,
    TimeSpan timeout,
    Turnstile reads,
    Turnstile retries,
    Func<Key, int> knownBytesOf,
    IWatcherMemory? memory
)
{
    private const int SmallBytesMax = 64 << 10;
    private const int ReadsAtOnce = 8;
    private const int UnreadMax = 10_000;

    private readonly ReadOptions _strictRead = new()
    {
        Sloppy = false,
        OmitsContext = true,
        Timeout = timeout,
    };
    private readonly Dictionary<Key, long> _unread = []; // with the serial of the last failure
    private long _failures;

    /// <summary>True if some keys have yet to be read, so that no cursor may be reported.</summary>
    public bool IsBehind => _unread.Count > 0;

    /// <summary>True if no more events should be taken.</summary>
    public bool IsFull => _unread.Count >= UnreadMax;

    /// <summary>Returns the events for some changes, and for the keys that could not be read before.</summary>
    public async IAsyncEnumerable<WatchEvent.OfKey> ReadAsync(
        IEnumerable<WatchEvent.OfKey> changes,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        // Deletes are read too, since an earlier event may have shown a later state than the feed knew.
        var fresh = changes.ToList();
        for (var left = new Queue<WatchEvent.OfKey>([.. fresh, .. NextUnread(fresh)]); left.Count > 0; )
        {
            var some = Enumerable.Range(0, Math.Min(ReadsAtOnce, left.Count)).Select(_ => left.Dequeue()).ToList();
            var readings = await Task.WhenAll(some.Select(change => ReadIfSmallAsync(change, cancellationToken)));
            using var smallValues = new CountedBytes(memory, readings.Sum(static reading => BytesOf(reading.State)));
            foreach (var (change, reading) in some.Zip(readings))
            {
                var isLarge = reading.LargeBytes > 0;
                using var turn = isLarge && memory is not null ? await memory.ReserveAsync(reading.LargeBytes, cancellationToken) : null;
                var state = isLarge ? await StateOfAsync(change, cancellationToken) : reading.State;
                using var largeValue = new CountedBytes(memory, isLarge ? BytesOf(state) : 0);
                if (state is null)
                {
                    _unread[change.Key] = ++_failures;
                    continue;
                }

                // Reads work again, so the next of the waiting keys is tried.
                if (_unread.Remove(change.Key) && left.Count == 0)
                {
                    left = new(NextUnread(some));
                }

                yield return state;
            }
        }
    }

    private static long BytesOf(WatchEvent.OfKey? state) =>
        (state as WatchEvent.Written)?.Values.Sum(static value => (long)value.Bytes.Length) ?? 0;

    // The keys take turns, so that those whose owners are out of reach do not hold up the others.
    private IEnumerable<WatchEvent.OfKey> NextUnread(List<WatchEvent.OfKey> besides) =>
        _unread
            .ExceptBy(besides.Select(static change => change.Key), static each => each.Key)
            .OrderBy(static each => each.Value)
            .Take(ReadsAtOnce)
            .Select(static each => new WatchEvent.Deleted(each.Key));

    // Returns the size of a large value instead of its state, and neither if the key cannot be read.
    private async Task<(WatchEvent.OfKey? State, long LargeBytes)> ReadIfSmallAsync(
        WatchEvent.OfKey change,
        CancellationToken cancellationToken
    )
    {
        var limit = _unread.ContainsKey(change.Key) ? retries : reads;
        await limit.TryEnterAsync(deadline: null);
        try
        {
            var knownBytes = knownBytesOf(change.Key);
            if (knownBytes > SmallBytesMax)
            {
                return (null, knownBytes);
            }

            var state = await StateOfAsync(change, cancellationToken);
            return BytesOf(state) > SmallBytesMax ? (null, BytesOf(state)) : (state, 0);
        }
        finally
        {
            limit.Leave();
        }
    }

    private async Task<WatchEvent.OfKey?> StateOfAsync(WatchEvent.OfKey change, CancellationToken cancellationToken) =>
        await store.GetAsync(change.Key, _strictRead, cancellationToken) switch
        {
            { MayBeStale: true } => null,
            ReadOutcome.Found(var values, _) => new WatchEvent.Written(change.Key)
            {
                Values = values,
                ExpiresAt = values.All(static value => value.ExpiresAt is not null) ? values.Max(static value => value.ExpiresAt) : null,
            },
            ReadOutcome.NotFound => change is WatchEvent.Written ? new WatchEvent.Deleted(change.Key) : change,
            ReadOutcome.Invalid { IsCollection: true } => change is WatchEvent.Written { IsCollection: true }
                ? change
                : new WatchEvent.Written(change.Key) { IsCollection = true },
            _ => null,
        };

    // Bytes that count in the watcher's account until this is disposed of.
    private readonly struct CountedBytes : IDisposable
    {
        private readonly IWatcherMemory? _memory;
        private readonly long _bytes;

        public CountedBytes(IWatcherMemory? memory, long bytes)
        {
            _memory = memory;
            _bytes = bytes;
            memory?.Add(bytes);
        }

        public void Dispose() => _memory?.Add(-_bytes);
    }
}
