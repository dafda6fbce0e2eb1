using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Caching;

/// <summary>
/// A distributed cache for .NET that stores its entries in a cluster. Entries survive restarts and the loss of nodes, and the last write
/// wins. Safe to call from any thread. Throws <see cref="ToystoreCacheException"/> if a request to the cluster fails; <c>HybridCache</c>
/// treats that as a miss.
/// </summary>
/// <remarks>An entry without any expiration stays until it is removed, unless an operator has marked its prefix as a cache.</remarks>
internal sealed class ToystoreDistributedCache(IToystore store, IOptions<ToystoreCacheOptions> options, TimeProvider time)
    : IBufferDistributedCache
{
    // While this is set, HybridCache only changes its own memory: the cluster is up to date already.
    private static readonly AsyncLocal<bool> LocalOnly = new();

    private readonly string _prefix = options.Value.Prefix;
    private readonly ReadOptions _read = new() { Policy = ConflictPolicy.LastWriteWins, Timeout = options.Value.Timeout };
    private readonly WriteOptions _write = new()
    {
        Policy = ConflictPolicy.LastWriteWins,
        Timeout = options.Value.Timeout,
        Durability = options.Value.Durability,
    };

    private long _nextWarningTicks;

    /// <summary>The logger for renewals that fail during a read; null for none.</summary>
    internal ILogger? Logger { get; init; }

    /// <inheritdoc/>
    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        await ReadAsync(key, mustRenew: false, token) is { } bytes ? bytes.ToArray() : null;

    /// <inheritdoc/>
    public async ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default)
    {
        if (await ReadAsync(key, mustRenew: false, token) is not { } bytes)
        {
            return false;
        }

        destination.Write(bytes.Span);
        return true;
    }

    /// <inheritdoc/>
    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(key, new ReadOnlySequence<byte>(value), options, token).AsTask();
    }

    /// <inheritdoc/>
    public async ValueTask SetAsync(
        string key,
        ReadOnlySequence<byte> value,
        DistributedCacheEntryOptions options,
        CancellationToken token = default
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        if (LocalOnly.Value)
        {
            return;
        }

        var now = time.GetUtcNow();
        Demand(await store.PutAsync(PlaceOf(key), CacheEntry.Of(options, now).Store(value, now), _write, token));
    }

    /// <inheritdoc/>
    /// <exception cref="ToystoreCacheException">The entry could not be read, or its expiration could not be renewed.</exception>
    public Task RefreshAsync(string key, CancellationToken token = default) => ReadAsync(key, mustRenew: true, token);

    /// <inheritdoc/>
    public async Task RemoveAsync(string key, CancellationToken token = default)
    {
        if (!LocalOnly.Value)
        {
            Demand(await store.DeleteAsync(PlaceOf(key), _write, token));
        }
    }

    /// <inheritdoc/>
    public byte[]? Get(string key) => Blocking.Run(() => GetAsync(key));

    /// <inheritdoc/>
    public bool TryGet(string key, IBufferWriter<byte> destination) => Blocking.Run(() => TryGetAsync(key, destination).AsTask());

    /// <inheritdoc/>
    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => Blocking.Wait(() => SetAsync(key, value, options));

    /// <inheritdoc/>
    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        Blocking.Wait(() => SetAsync(key, value, options).AsTask());

    /// <inheritdoc/>
    public void Refresh(string key) => Blocking.Wait(() => RefreshAsync(key));

    /// <inheritdoc/>
    public void Remove(string key) => Blocking.Wait(() => RemoveAsync(key));

    /// <summary>Runs an action that removes entries from the memory of <c>HybridCache</c>, and leaves the cluster unchanged.</summary>
    internal static async Task ForgetLocallyAsync(Func<ValueTask> forget)
    {
        LocalOnly.Value = true; // seen by calls from this method, not by its caller
        await forget();
    }

    private static void Demand(WriteOutcome outcome)
    {
        if (outcome is not WriteOutcome.Done)
        {
            throw ToystoreCacheException.Of(outcome);
        }
    }

    private async Task<ReadOnlyMemory<byte>?> ReadAsync(string key, bool mustRenew, CancellationToken cancellationToken)
    {
        var place = PlaceOf(key);
        var outcome = await store.GetAsync(place, _read, cancellationToken);
        if (outcome is not ReadOutcome.Found found)
        {
            return outcome is ReadOutcome.NotFound ? null : throw ToystoreCacheException.Of(outcome);
        }

        var value = found.Values[^1];
        var now = time.GetUtcNow();
        if (!CacheEntry.TryRead(value.Bytes, out var entry, out var bytes) || entry.Absolute <= now)
        {
            return null; // written by another program or version, until the next write replaces it; or expired, but kept longer in the store because it was used while it was being replaced
        }

        if (entry.Renews(value.ExpiresAt, now) is { } end)
        {
            // The renewal is atomic, so it needs a majority. A plain write would not, but could bring back a session after its logout.
            var later = new Update.Expire(end) { Rule = ExpireRule.IfLater, OmitsValue = true };
            var renewal = await store.UpdateAsync(place, later, _write, cancellationToken);
            if (mustRenew)
            {
                Demand(renewal);
            }
            else if (renewal is not WriteOutcome.Done)
            {
                WarnOnceAMinute(renewal, now);
            }
        }

        return bytes;
    }

    private void WarnOnceAMinute(WriteOutcome renewal, DateTimeOffset now)
    {
        if (now.UtcTicks >= Volatile.Read(ref _nextWarningTicks))
        {
            Volatile.Write(ref _nextWarningTicks, now.UtcTicks + TimeSpan.TicksPerMinute);
            Logger?.CannotRenew(ToystoreCacheException.Of(renewal));
        }
    }

    private Key PlaceOf(string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        return Key.From(_prefix + key);
    }
}
