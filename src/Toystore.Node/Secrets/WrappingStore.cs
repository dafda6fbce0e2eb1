using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Copies;
using Toystore.Node.Membership;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>
/// A store that wraps (encrypts) the records with secrets under a <see cref="DiskKey"/>, once its level is <see
/// cref="ClusterLevel.OfAccess"/>. These records are the acceptor's state, with every copy of the topology document, and the gossip keys.
/// Reads and writes see them plain; scans and checkpoints see them wrapped. Everything else passes through. A node without a key does not
/// use this class once it has started.
/// </summary>
internal sealed class WrappingStore : IStore
{
    private static readonly StoreKey[] Secrets = [HostedAcceptor.Place, MembershipRecords.KeysKey];

    // This record exists if the files contain no copy of the secrets from before the present key. If it is missing, the next start erases
    // such copies.
    private static readonly StoreKey Erased = StoreKey.System("secrets/erased");

    private readonly IStore _store;
    private readonly DiskKey? _key;
    private readonly DiskKey? _oldKey;
    private readonly ILogger _logger;
    private readonly SemaphoreSlim _writeLock = new(1); // held while secrets are written, so that rewrapping undoes no write
    private Task _erasing = Task.CompletedTask;

    private WrappingStore(IStore store, DiskKey? key, DiskKey? old, ILogger logger)
    {
        _store = store;
        _key = key;
        _oldKey = old;
        _logger = logger;
    }

    /// <summary>
    /// Returns the store that a node is to use, after it has brought the secrets into the form that the keys ask for. A disk that takes no
    /// writes keeps the form that it has.
    /// </summary>
    /// <param name="store">The store, just opened. The result disposes of it; after an exception the caller does.</param>
    /// <param name="key">The key to wrap under; null to keep the secrets plain.</param>
    /// <param name="old">A key that only opens records; null for none.</param>
    /// <param name="time">The clock, for retries on the disk.</param>
    /// <param name="logger">The log.</param>
    /// <param name="cancellationToken">Ends the wait for the disk.</param>
    /// <exception cref="StoreException">A secret is wrapped under neither key, or cannot be read. Nothing was written.</exception>
    public static async Task<IStore> OpenAsync(
        IStore store,
        DiskKey? key,
        DiskKey? old,
        TimeProvider time,
        ILogger logger,
        CancellationToken cancellationToken
    )
    {
        var wrapping = new WrappingStore(store, key, old, logger);
        if (store.Level >= ClusterLevel.OfAccess)
        {
            foreach (var place in Secrets)
            {
                // The key must be checked now. If this read failed and a later one succeeded without the right key, the node would take the
                // record for damaged, and replace it.
                var read = await SystemReads.ReadAsync(store, place, time, cancellationToken);
                if (wrapping.Unwrapped(place, read).Status == StoreReadStatus.Unreadable)
                {
                    throw new StoreException($"The record {place.Key} cannot be read: check the disk, and start again.");
                }
            }

            if ((key ?? old) is not null && await wrapping.RewrapAsync(cancellationToken) && key is not null)
            {
                await wrapping.EraseOnceAsync(cancellationToken);
            }
        }
        else if (key is not null)
        {
            Log.WrapsLater(logger, ClusterLevel.OfAccess);
        }

        return (key ?? old) is null ? store : wrapping;
    }

    /// <inheritdoc/>
    public StoreWrite Writable => _store.Writable;

    /// <inheritdoc/>
    public StoreState State => _store.State;

    /// <inheritdoc/>
    public TimeSpan WriteTime => _store.WriteTime;

    /// <inheritdoc/>
    public string? Loss => _store.Loss;

    /// <inheritdoc/>
    public SlotTrees Trees => _store.Trees;

    /// <inheritdoc/>
    public int Level => _store.Level;

    /// <inheritdoc/>
    public bool CopiesBatches => _store.CopiesBatches;

    /// <inheritdoc/>
    public ValueTask<StoreRead> GetAsync(StoreKey key, CancellationToken cancellationToken) =>
        IsSecret(key) ? GetSecretAsync(key, cancellationToken) : _store.GetAsync(key, cancellationToken);

    /// <inheritdoc/>
    public bool TryPeek(in StoreKey key, Span<byte> into, out int length)
    {
        length = 0;
        return !IsSecret(key) && _store.TryPeek(key, into, out length);
    }

    /// <inheritdoc/>
    public ValueTask<StoreWrite> WriteAsync(StoreBatch batch, Durability durability, CancellationToken cancellationToken)
    {
        foreach (ref readonly var change in batch.Changes)
        {
            if (IsSecret(change.Key))
            {
                return WriteSecretsAsync(batch, durability, cancellationToken);
            }
        }

        return _store.WriteAsync(batch, durability, cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<bool> RaiseAsync(int level, CancellationToken cancellationToken)
    {
        var beginsToWrap = _key is not null && Level < ClusterLevel.OfAccess && level >= ClusterLevel.OfAccess;
        if (!await _store.RaiseAsync(level, cancellationToken))
        {
            return false;
        }

        if (beginsToWrap && await RewrapAsync(cancellationToken))
        {
            // Erases in the background, so that the change of topology does not wait for a compaction. A snapshot may keep old bytes alive
            // now, so the next start erases again.
            _erasing = EraseAsync(CancellationToken.None);
        }

        return true;
    }

    /// <inheritdoc/>
    public void ForgetLoss() => _store.ForgetLoss();

    /// <inheritdoc/>
    public int PartOf(Slot slot) => _store.PartOf(slot);

    /// <inheritdoc/>
    public void Prefetch(ReadOnlySpan<Key> keys) => _store.Prefetch(keys);

    /// <inheritdoc/>
    public ValueTask<bool> EraseReplacedAsync(CancellationToken cancellationToken) => _store.EraseReplacedAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask<StorePage> ScanAsync(
        StorePlace first,
        ScanStart start,
        StorePlace last,
        int recordsMax,
        int bytesMax,
        CancellationToken cancellationToken
    ) => _store.ScanAsync(first, start, last, recordsMax, bytesMax, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<StoreKey?> ShowAsync(
        StorePlace first,
        ScanStart start,
        StorePlace last,
        int recordsMax,
        int bytesMax,
        RecordVisitor visitor,
        CancellationToken cancellationToken
    ) => _store.ShowAsync(first, start, last, recordsMax, bytesMax, visitor, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Key>?> NamesAsync(
        ReadOnlyMemory<byte> prefix,
        ReadOnlyMemory<byte> from,
        int max,
        CancellationToken cancellationToken
    ) => _store.NamesAsync(prefix, from, max, cancellationToken);

    /// <inheritdoc/>
    public ValueTask ShowKeysAsync(IEnumerable<Key> keys, RecordVisitor visitor, CancellationToken cancellationToken) =>
        _store.ShowKeysAsync(keys, visitor, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IStoreSnapshot> VisitAsync(IReadOnlyList<Slot> slots, Action<Slot> visit, CancellationToken cancellationToken) =>
        _store.VisitAsync(slots, visit, cancellationToken);

    /// <inheritdoc/>
    public IStoreSnapshot TakeSnapshot() => _store.TakeSnapshot();

    /// <inheritdoc/>
    public ValueTask<StoreWrite> DropSlotAsync(StorePlace place, CancellationToken cancellationToken) =>
        _store.DropSlotAsync(place, cancellationToken);

    /// <inheritdoc/>
    public ValueTask CheckpointAsync(string directory, CancellationToken cancellationToken) =>
        _store.CheckpointAsync(directory, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _erasing;
        await _store.DisposeAsync();
    }

    private static bool IsSecret(in StoreKey key) => key.Area == StoreArea.System && Secrets.Contains(key);

    private async ValueTask<StoreRead> GetSecretAsync(StoreKey place, CancellationToken cancellationToken) =>
        Unwrapped(place, await _store.GetAsync(place, cancellationToken));

    private async ValueTask<StoreWrite> WriteSecretsAsync(StoreBatch batch, Durability durability, CancellationToken cancellationToken)
    {
        await _writeLock.WaitAsync(cancellationToken);
        try
        {
            var wrapped = new StoreBatch { MakesRoom = batch.MakesRoom };
            foreach (var change in batch.Changes)
            {
                wrapped.Add(IsSecret(change.Key) && !change.Delete ? change with { Bytes = Wrapped(change.Key, change.Bytes) } : change);
            }

            return await _store.WriteAsync(wrapped, durability, cancellationToken);
        }
        finally
        {
            _writeLock.Release();
        }
    }

    private ReadOnlyMemory<byte> Wrapped(StoreKey place, ReadOnlyMemory<byte> plain) =>
        _key is not null && Level >= ClusterLevel.OfAccess ? _key.Wrap(place, plain.Span) : plain;

    // Damaged bytes are returned as they are: their reader knows what to do then.
    private StoreRead Unwrapped(StoreKey place, StoreRead read)
    {
        if (!DiskKey.IsWrapped(place, read.Bytes))
        {
            return read;
        }

        var plain = _key?.Unwrap(place, read.Bytes.Span)
            ?? _oldKey?.Unwrap(place, read.Bytes.Span)
            ?? throw new StoreException(
                $"The secrets in this node's store are wrapped under {((_key ?? _oldKey) is null ? "a key, but none was given" : "a different key from the one given")}. Nothing is damaged or lost: start the node with that key as --disk-key FILE (DiskKey), or as --old-disk-key FILE (OldDiskKey) to change or remove the key. If the key is gone for good, start the node with an empty data directory, and the other owners refill it."
            );
        return read with { Bytes = plain };
    }

    // Rewrites each secret that is not wrapped under the present key, or that is wrapped although there is no key. Returns false if the
    // disk failed.
    private async ValueTask<bool> RewrapAsync(CancellationToken cancellationToken)
    {
        await _writeLock.WaitAsync(cancellationToken);
        try
        {
            var batch = new StoreBatch { MakesRoom = true };
            var areAllReadable = true;
            foreach (var place in Secrets)
            {
                var read = await _store.GetAsync(place, cancellationToken);
                var hasWantedForm = DiskKey.IsWrapped(place, read.Bytes) ? _key?.Unwrap(place, read.Bytes.Span) is not null : _key is null;
                areAllReadable &= read.Status != StoreReadStatus.Unreadable;
                if (read.Status == StoreReadStatus.Found && !hasWantedForm)
                {
                    batch.Put(place, Wrapped(place, Unwrapped(place, read).Bytes));
                }
            }

            var hasChanges = !batch.Changes.IsEmpty;
            if (
                !areAllReadable
                || (hasChanges && await _store.WriteAsync(batch.Delete(Erased), Durability.Fsync, cancellationToken) != StoreWrite.Done)
            )
            {
                Log.WrapsNot(_logger, "the secrets stay as they were");
                return false;
            }

            if (hasChanges)
            {
                Log.Wrapped(_logger, _key is null ? "no longer wrapped" : "wrapped under the disk key");
            }

            return true;
        }
        finally
        {
            _writeLock.Release();
        }
    }

    private async Task EraseOnceAsync(CancellationToken cancellationToken)
    {
        if ((await _store.GetAsync(Erased, cancellationToken)).Status != StoreReadStatus.Found && await EraseAsync(cancellationToken))
        {
            await _store.WriteAsync(new StoreBatch().Put(Erased, SystemRecord.Encode(Erased, [])), Durability.Os, cancellationToken);
        }
    }

    private async Task<bool> EraseAsync(CancellationToken cancellationToken)
    {
        var isErased = await _store.EraseReplacedAsync(cancellationToken);
        if (!isErased)
        {
            Log.WrapsNot(_logger, "the files may still hold earlier forms of the secrets");
        }

        return isErased;
    }
}
