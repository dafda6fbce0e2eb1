using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;
using Toystore.Node.Watching;
using Toystore.Storage;

namespace Toystore.Node.Eviction;

/// <summary>
/// The caches (databases or prefixes that the topology <em>marks</em> with a size limit), and the entry point that reports requests and
/// stored writes to them. Without caches, each call returns after one check. Writes pass the <see cref="PurgeGate"/> here too. Safe to call
/// from any thread.
/// </summary>
internal sealed class MarkedCaches(
    CurrentCluster current,
    IStore store,
    NodeLimits limits,
    TimeProvider time,
    CacheMemory memory,
    ExpiryQueue fieldTimers
)
{
    private const int RecordBytes = 64; // about what a record takes beside its key and value

    private volatile CacheSet? _now;

    /// <summary>The caches; null if there are none.</summary>
    public CacheSet? Now => _now;

    /// <summary>The gate for all writes while purging is behind.</summary>
    public PurgeGate Purges { get; } = new(store.Trees, time);

    /// <summary>False if requests need not be reported.</summary>
    public bool WantsRequests => _now is not null || Purges.IsEngaged;

    /// <summary>The signal that starts the next survey.</summary>
    public Signal SurveyDue { get; } = new();

    private UnixTime Time => UnixTime.From(time.GetUtcNow());

    /// <summary>Returns the figures of the last survey; null if there are no caches.</summary>
    public IReadOnlyList<CacheStatus>? Status() =>
        _now
            ?.All.Select(static cache => new CacheStatus(
                cache.Mark.Database,
                cache.Mark.Prefix,
                cache.Bytes,
                cache.Mark.BytesMax,
                cache.Evicted
            ))
            .ToList();

    /// <summary>Takes the marks of the present topology. A cache keeps its state if it has the same keys as before.</summary>
    public void Follow()
    {
        var (before, now) = current.While(cluster =>
        {
            var last = _now;
            _now = SetOf(cluster.Topology, last);
            return (last, _now);
        });
        var unmarkedCaches = before?.All.Except(now?.All ?? []) ?? [];
        foreach (var unmarked in unmarkedCaches)
        {
            unmarked.Gate.Open();
        }

        if (before != now)
        {
            SurveyDue.Set();
        }
    }

    /// <summary>Notes that a client uses a key.</summary>
    public void NoteUse(Key key)
    {
        if (_now is { } set && set.CacheOf(key) is not null)
        {
            set.Reads.NoteOwn(KeyId.Of(key), Time);
        }
    }

    /// <summary>Lines up a client's write of so many bytes and records. Returns null if it need pass no gate.</summary>
    public WriteGate.Ticket? BeginWrite(Key key, long bytes, int records = 1) =>
        Purges.Enter(records, _now?.CacheOf(key)?.Gate.Enter(bytes + ((long)records * (RecordBytes + key.Length))));

    /// <summary>Notes the keys that a client's request uses, and lines it up if it is a write that has to pass a gate.</summary>
    /// <param name="command">The command.</param>
    /// <param name="request">Its words.</param>
    /// <param name="isNoTouch">True if only <c>TOUCH</c> counts as a use, as after <c>CLIENT NO-TOUCH ON</c>.</param>
    /// <param name="isInTransaction">True if <see cref="BeginTransaction"/> passes the purge gate for it.</param>
    public WriteGate.Ticket? Begin(StoreCommand command, Words request, bool isNoTouch = false, bool isInTransaction = false)
    {
        if (!WantsRequests || !command.Takes(request.Count) || IsMetadataRead(command))
        {
            return null;
        }

        var ticket = _now is { } set ? BeginInCaches(set, command, request, isNoTouch) : null;
        var records = Purges.IsEngaged && !isInTransaction ? RecordsOf(command, request) : 0;
        return records > 0 ? Purges.Enter(records, ticket) : ticket;
    }

    /// <summary>Lines up all writes of a transaction at the purge gate, as one. Returns null if it need not pass that gate.</summary>
    public WriteGate.Ticket? BeginTransaction(IEnumerable<WordList> requests)
    {
        var records = Purges.IsEngaged
            ? requests.Sum(static request => request.Command is { } command ? RecordsOf(command, request) : 0)
            : 0;
        return records > 0 ? Purges.Enter(records) : null;
    }

    /// <summary>Takes a change of one of this node's copies.</summary>
    public void NoteApplied(in AppliedChange change)
    {
        if (_now is { } set && !change.HasFailed && CacheRecord.TryGetClientKey(change.Key, out var key) && set.CacheOf(key) is { } cache)
        {
            cache.Index.NoteWritten(key, CacheRecord.Of(change), Time);
            if (change.FieldExpiresAt != default)
            {
                fieldTimers.Add(change.Key, change.FieldExpiresAt);
            }

            if (cache.CountWritten(change.Bytes))
            {
                SurveyDue.Set();
            }
        }
    }

    // Notes the keys that a request uses, and lines it up if it may add to a cache. Otherwise returns null.
    private WriteGate.Ticket? BeginInCaches(CacheSet set, StoreCommand command, Words request, bool isNoTouch)
    {
        var used = 0UL; // a bit for each cache
        var keyBytes = 0;
        var isUse = isNoTouch ? command.Name == "touch" : !command.IsPlain(request); // a plain write leaves its time in the record
        foreach (var word in command.KeysOf(request))
        {
            var name = request.Word(word);
            var index = set.Marks.IndexOf(request.Database, name);
            keyBytes = Math.Max(keyBytes, name.Length);
            used |= index < 0 ? 0 : 1UL << index;
            if (index >= 0 && isUse)
            {
                set.Reads.NoteOwn(KeyId.Of(request.Database, name), Time);
            }
        }

        if (!(command.MayGrow || command.IsScript) || !command.Writes(request))
        {
            return null;
        }

        WriteGate.Ticket? ticket = null;
        for (var index = 0; index < set.All.Length; index++)
        {
            // A script that names no key may write to any cache of its database.
            var cache = set.All[index];
            if ((used & (1UL << index)) != 0 || (keyBytes == 0 && cache.Mark.Database == request.Database))
            {
                ticket = cache.Gate.Enter(BytesOf(command, request, keyBytes), ticket);
            }
        }

        return ticket;
    }

    // Estimates the records that a request writes. A blocking pop counts none: it would keep its ticket while it waits, and can take only
    // what others have pushed.
    private static int RecordsOf(StoreCommand command, Words request) =>
        command.Takes(request.Count) && command.WaitsFor is null && command.Writes(request) ? Math.Max(1, (request.Count - 1) / 2) : 0;

    // As in Redis, these commands do not count as a use.
    private static bool IsMetadataRead(StoreCommand command) =>
        command.Name is "exists" or "type" or "ttl" or "pttl" or "expiretime" or "pexpiretime" or "object" or "memory";

    // Estimates the bytes that a request adds, as if each argument became a record.
    private long BytesOf(StoreCommand command, Words request, int keyBytes)
    {
        var padded = Math.Clamp(command.PadsTo?.Invoke(request) ?? 0, 0, limits.ValueBytesMax);
        var bytes = padded + (Math.Max(1L, request.Count - 2) * (RecordBytes + keyBytes));
        for (var word = 2; word < request.Count; word++)
        {
            bytes += request.Word(word).Length;
        }

        return bytes;
    }

    private CacheSet? SetOf(Topology topology, CacheSet? before)
    {
        var marks = topology.Settings.Caches;
        if (marks.IsEmpty)
        {
            return null;
        }

        var reads = before?.Reads ?? new RecentReads();
        return marks.Equals(before?.Marks) ? before : new CacheSet(marks, [.. marks.All.Select(CacheOf)], reads);

        Cache CacheOf(CacheMark mark)
        {
            if (
                before?.All.FirstOrDefault(cache => cache.Mark.HasKeysOf(mark)) is { } kept
                && Inside(before.Marks, mark).SequenceEqual(Inside(marks, mark))
            )
            {
                kept.Mark = mark;
                return kept;
            }

            var gate = new WriteGate(Cache.AllowanceOf(mark, topology.Members.Length), SurveyDue, time);
            return new Cache(mark, new CacheIndex(memory, reads), gate);
        }

        static IEnumerable<string> Inside(CacheMarks all, CacheMark mark) =>
            all.All.Where(mark.Encloses).Select(static inner => inner.Prefix);
    }
}

/// <summary>The caches under one list of marks, in its order.</summary>
internal sealed record CacheSet(CacheMarks Marks, Cache[] All, RecentReads Reads)
{
    /// <summary>A hash of the databases and prefixes, by which members know that they mean the same caches.</summary>
    public ulong Fingerprint { get; } =
        Fnv1a.Hash(Encoding.UTF8.GetBytes(string.Concat(Marks.All.Select(static mark => $"{mark.Database} {mark.Prefix}\n"))));

    /// <summary>Returns the cache of a client's key; null if it is in none.</summary>
    public Cache? CacheOf(Key key) => Marks.IndexOf(key.Span) is >= 0 and var index ? All[index] : null;
}
