using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Requests;
using Toystore.Tasks;

namespace Toystore.Node.Jobs;

/// <content>Opens the keys that the jobs name, and those that they turn out to use.</content>
internal sealed partial class CommandWork
{
    private const int KeysOfWaveMax = 1000; // that are read with one question to each peer
    private const int ReadsAtOnce = 64; // of keys that need the disk, or a quorum read
    private const int BytesOfOpenKey = 400;

    private readonly List<(Key Key, DigestRead Read)> _begun = new(1);
    private HashSet<Key>? _begunKeys; // the same keys, once there are several
    private HashSet<Key>? _unopened; // they are still being loaded, or their slot has changed
    private Certainty _certainty = Certainty.Strict; // the lowest of any key: a script may use those of other jobs
    private WriteOutcome.NotDone? _transient; // the reason of a failed read, if enough owners could be reached
    private long _openedBytes;
    private long _snapshotsBegun; // 0 unless the jobs write, and this node has snapshots
    private bool _hasLoaded; // true if a collection had to be read into memory

    private long OpenedBytesMax => parts.OpenBytesMax;

    private static bool HasReserved(ReadOnlySpan<Key> keys)
    {
        foreach (var key in keys)
        {
            if (ElementKeys.Has(key.Span))
            {
                return true;
            }
        }

        return false;
    }

    // Returns the error for a job that needs more keys than fit into memory; null if they may.
    private Reply.Error? ExcessOf(IReadOnlyList<Key> missing) =>
        _keys.Keys.Count + missing.Count > Keyspace.KeysMax
            ? new Reply.Error($"ERR A command, a transaction or a script may use at most {Keyspace.KeysMax} keys.")
        : _openedBytes > OpenedBytesMax
            ? Errors.Of(
                ErrorCause.TooLarge,
                $"A transaction or a script may use at most {OpenedBytesMax >> 20} MiB of keys; nothing was done. Split it."
            )
        : null;

    // A short request, such as an APPEND, may have a large string written. That is known of those that were read here lately.
    private bool MayWriteLargeString()
    {
        foreach (var (key, read) in _begun)
        {
            if (read.Record is null && parts.Coordination.Replica.Large.BytesOf(key) > 0)
            {
                return Jobs().Any(static job => job.IsWrite);
            }
        }

        return false;
    }

    // The keys beyond the first wave are opened when their job misses them.
    private void BeginNamedKeys(DigestReads reads)
    {
        for (var request = _first; request is not null; request = request.Next)
        {
            if (ReceiptOf(request) is { } receipt && Authority.TryEnter(receipt.Slot))
            {
                Begin(receipt.Key, reads);
            }

            foreach (var job in request.Jobs)
            {
                foreach (var key in job.Keys)
                {
                    var slot = job.OnlySlot ?? Slot.Of(key);
                    if (_begun.Count < KeysOfWaveMax && (slot == request.Slot || Authority.LetsSpanSlots(job)) && Authority.TryEnter(slot))
                    {
                        Begin(key, reads);
                    }
                }
            }
        }
    }

    private void Begin(Key key, DigestReads reads)
    {
        if (_begun is [var only] && _begunKeys is null && only.Key != key)
        {
            _begunKeys = [only.Key];
        }

        if ((_begunKeys?.Add(key) ?? _begun.Count == 0) && (!ElementKeys.Has(key.Span) || Receipt.IsKey(key)))
        {
            _begun.Add((key, Authority.BeginRead(reads, key, _deadline)));
        }
    }

    // Returns false if the keys need several waves, and the time for them is up.
    private async Task<bool> TryOpenAsync(IEnumerable<Key> keys, Deadline until)
    {
        var closed = keys.Where(key => Authority.Covers(key) && _keys.IfOpen(key) is null && _unopened?.Contains(key) != true);
        var waves = 0;
        foreach (var wave in closed.Chunk(KeysOfWaveMax).TakeWhile(_ => _openedBytes <= OpenedBytesMax))
        {
            if (waves++ > 0)
            {
                if (until.HasPassed(Time))
                {
                    return false;
                }

                await Task.Yield(); // this thread serves sockets too
            }

            await Authority.EnterAsync(wave.Select(Authority.SlotOf));
            var reads = new DigestReads(parts.Coordination, _cluster);
            foreach (var key in wave.Where(key => Authority.TryEnter(Authority.SlotOf(key))))
            {
                Begin(key, reads);
            }

            await reads.AskAsync();
            await OpenBegunAsync(OpenedBytesMax);
        }

        return true;
    }

    // Opens the keys whose digests have arrived, until those that are open take more memory than `bytesMax`.
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask OpenBegunAsync(long bytesMax)
    {
        Queue<(Key Key, Task<StoredKey?> Opened)>? waiting = null;
        for (var index = 0; index < _begun.Count && _openedBytes <= bytesMax; index++)
        {
            var (key, read) = _begun[index];
            var opening = parts.Opener.OpenAsync(_cluster, key, Authority.SlotOf(key), read.Record, _keys.Now, _deadline);
            if (opening.IsCompletedSuccessfully)
            {
                Add(key, opening.Result);
                continue;
            }

            (waiting ??= []).Enqueue((key, opening.AsTask()));
            if (waiting.Count == ReadsAtOnce)
            {
                var earliest = waiting.Dequeue();
                Add(earliest.Key, await earliest.Opened);
            }
        }

        while (waiting is { Count: > 0 })
        {
            var next = waiting.Dequeue();
            Add(next.Key, await next.Opened);
        }

        _begun.Clear();
        _begunKeys = null;
    }

    private void Add(Key key, StoredKey? stored)
    {
        if (stored is null)
        {
            (_unopened ??= []).Add(key);
            return;
        }

        if (!Authority.TryAccept(stored))
        {
            return;
        }

        _certainty = stored.Certainty < _certainty ? stored.Certainty : _certainty;
        _transient ??= stored.Transient;
        if (Receipt.IsKey(key))
        {
            _receipts.TryAdd(key, new OpenReceipt(stored.Record));
            return;
        }

        if (_snapshotsBegun > 0)
        {
            parts.Snapshots.Preserve(Authority.SlotOf(key), stored, _snapshotsBegun);
        }

        _keys.Open(stored);
        _hasLoaded |= stored.IsNewlyLoaded;
        _openedBytes += BytesOfOpenKey + (stored.Found.String?.Bytes.Length ?? stored.Found.Collection?.Memory ?? 0);
    }

    // True if a merging write that has run without a read quorum may be answered. Its changes begin at this index of the journal.
    private async ValueTask<bool> MayMergeAsync(JobRequest request, Job job, int firstChange)
    {
        if (UnconfirmedReads.HasSource(job, _keys))
        {
            return false;
        }

        // A write needs W nodes even if it changes nothing. Otherwise a node that is cut off would acknowledge every removal.
        var hasChanged = _keys.Journal.Count > firstChange;
        if (hasChanged || UnconfirmedReads.FirstOf(job.Keys.ToArray(), _keys) is not { } unread)
        {
            return true;
        }

        unread.IsOnWritableSide ??= await parts.Opener.IsOnWritableSideAsync(_cluster, Slot.Of(unread.Key), request.Deadline);
        return unread.IsOnWritableSide.Value;
    }
}
