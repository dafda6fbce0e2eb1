using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Caching.Hybrid;

/// <summary>
/// The invalidations that instances of a cache send each other, stored in the cluster itself. Each half minute has one value: all instances
/// append to it, and all of them poll it. The value expires by itself.
/// </summary>
/// <remarks>
/// Chosen over messages between instances: the log needs no connections between them, works for instances with and without a node of their
/// own, and an instance that was away for a moment can still read what it missed. Clocks of instances may differ by <see cref="Span"/>.
/// During a network partition each side learns only of its own changes. Afterwards those of one side may be lost, and an instance's memory
/// is then as stale as <c>LocalCacheExpiration</c> allows.
/// </remarks>
internal sealed class InvalidationLog(IToystore store, string prefix, TimeProvider time)
{
    /// <summary>The time for which instances append to one value.</summary>
    public static readonly TimeSpan Span = TimeSpan.FromSeconds(30);

    private const int BytesMax = 256 << 10; // above this size, instances only report that there are more changes
    private const int Attempts = 5;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly ReadOptions Read = new() { Policy = ConflictPolicy.LastWriteWins };
    private static readonly WriteOptions Write = new() { Policy = ConflictPolicy.LastWriteWins, Durability = WriteDurability.Os };

    private readonly ulong _self = BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(ulong)));
    private readonly Lock _lock = new(); // guards the batch that is gathered, and the number
    private readonly Dictionary<long, Page> _pages = []; // used by the reader alone
    private Batch? _gathering;
    private Task _sending = Task.CompletedTask;
    private uint _number;
    private long _fullPage = -1;

    /// <summary>
    /// Sends an invalidation to the other instances. Invalidations that arrive while a batch is on its way go with the next one.
    /// </summary>
    /// <exception cref="ToystoreCacheException">The cluster did not store the invalidation.</exception>
    public Task TellAsync(InvalidationKind kind, string name)
    {
        lock (_lock)
        {
            var what = new Invalidation(_self, ++_number, kind, name);
            if (_gathering is null)
            {
                _gathering = new Batch();
                _sending = _gathering.Sent = SendAsync(_sending, _gathering);
            }

            _gathering.All.Add(what);
            return _gathering.Sent;
        }
    }

    /// <summary>Returns the invalidations of other instances that this one has not read yet; null if the cluster did not answer.</summary>
    public async Task<IReadOnlyList<Invalidation>?> ReadAsync(CancellationToken cancellationToken)
    {
        var now = PageAt(time.GetUtcNow());
        foreach (var old in _pages.Keys.Where(page => page < now - 1).ToList())
        {
            _pages.Remove(old);
        }

        // Read all values first: an invalidation that is noted as read is never returned again, so a failure halfway would lose it.
        var found = new List<(long Number, ReadOutcome.Found Value)>();
        for (var number = now - 1; number <= now + 1; number++) // another instance's clock may be ahead
        {
            switch (await store.GetAsync(KeyOf(number), Read, cancellationToken))
            {
                case ReadOutcome.Found { MayBeStale: false } value: // a stale page may lack invalidations
                    found.Add((number, value));
                    break;
                case ReadOutcome.NotFound { MayBeStale: false }:
                    break;
                default:
                    return null;
            }
        }

        var news = new List<Invalidation>();
        foreach (var (number, value) in found)
        {
            if (!_pages.TryGetValue(number, out var page))
            {
                _pages.Add(number, page = new Page());
            }

            if (page.Context != value.Context)
            {
                page.Context = value.Context;
                news.AddRange(
                    Invalidation.ReadAll(value.Values[^1].Bytes).Where(each => each.By != _self && page.Read.Add((each.By, each.Number)))
                );
            }
        }

        return news;
    }

    private static long PageAt(DateTimeOffset moment) => moment.UtcTicks / Span.Ticks;

    private Key KeyOf(long page) => Key.From(string.Create(CultureInfo.InvariantCulture, $"{prefix}~forget:{page}"));

    private async Task SendAsync(Task before, Batch batch)
    {
        await Task.Yield();
        await Task.WhenAny(before); // whatever its result
        lock (_lock)
        {
            _gathering = null;
        }

        var outcome = await WriteAsync(batch);
        for (var attempt = 1; attempt < Attempts && outcome is not WriteOutcome.Done; attempt++)
        {
            await Task.Delay(Pause * attempt, time);
            outcome = await WriteAsync(batch); // sending it twice does no harm
        }

        if (outcome is not WriteOutcome.Done)
        {
            throw ToystoreCacheException.Of(outcome);
        }
    }

    private async Task<WriteOutcome> WriteAsync(Batch batch)
    {
        var now = time.GetUtcNow();
        var page = PageAt(now);
        var bytes = new ArrayBufferWriter<byte>();
        foreach (var each in page == _fullPage ? [batch.All[^1] with { Kind = InvalidationKind.All, Name = "" }] : batch.All)
        {
            each.Write(bytes);
        }

        var written = bytes.WrittenMemory.ToArray();
        var outcome = await store.UpdateAsync(
            KeyOf(page),
            new Update.Append(written),
            Write with
            {
                Precondition = new Precondition.Present(),
            }
        );
        if (outcome is WriteOutcome.PreconditionFailed)
        {
            outcome = await store.PutAsync(
                KeyOf(page),
                new Value(written, ExpiresAt: now + (3 * Span)),
                Write with
                {
                    Precondition = new Precondition.Absent(),
                }
            );
        }

        if (outcome is WriteOutcome.Done done && (done.Update?.Length ?? written.Length) > BytesMax)
        {
            _fullPage = page;
        }

        return outcome;
    }

    private sealed class Batch
    {
        public List<Invalidation> All { get; } = [];

        public Task Sent { get; set; } = Task.CompletedTask;
    }

    private sealed class Page
    {
        public ContextToken Context { get; set; }

        public HashSet<(ulong By, uint Number)> Read { get; } = [];
    }
}
