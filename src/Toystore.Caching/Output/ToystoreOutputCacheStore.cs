using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Caching.Output;

/// <summary>Stores the responses of ASP.NET Core's output cache in a cluster.</summary>
/// <remarks>
/// An entry records the versions of its tags, and is served only while they are current. Evicting a tag deletes its version. An index from
/// tags to entries would save those reads, but it would need pruning, and a marked cache could evict the index and keep the entries.
/// <para>
/// A tag may be evicted while a response is being rendered from the old data. So a miss notes the versions in its request, and the response
/// is dropped if they have changed. Tags that the endpoint adds later are covered by <see cref="AnyTag"/>.
/// </para>
/// </remarks>
internal sealed class ToystoreOutputCacheStore(IToystore store, ToystoreCacheOptions options, IHttpContextAccessor requests)
    : IOutputCacheStore
{
    // Every eviction deletes the version of this tag, before that of its own.
    private static readonly Guid AnyTag = Guid.Empty;

    private static readonly TimeSpan RenderTimeMax = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LifetimeMax = TimeSpan.FromDays(36_500);

    private readonly TagVersions _tags = new(store, options);
    private readonly RunningRenders _renders = new();
    private readonly TimeProvider _time = IHasClock.Of(store);
    private readonly OutageProbe _outage = new(IHasClock.Of(store));
    private readonly ReadOptions _read = new() { Policy = ConflictPolicy.LastWriteWins, Timeout = options.Timeout };
    private readonly WriteOptions _write = new()
    {
        Policy = ConflictPolicy.LastWriteWins,
        Timeout = options.Timeout,
        Durability = options.Durability,
    };

    // Null if the call does not come from the middleware.
    private OutputCacheContext? Request => requests.HttpContext?.Features.Get<IOutputCacheFeature>()?.Context;

    /// <inheritdoc/>
    public async ValueTask<byte[]?> GetAsync(string key, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(key);
        var began = BeginCall();
        try
        {
            return await FindAsync(key, cancellationToken);
        }
        catch (ToystoreCacheException)
        {
            _outage.NoteFailure(began, () => ReadAsync(key, CancellationToken.None));
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask SetAsync(string key, byte[] value, string[]? tags, TimeSpan validFor, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(value);
        ArgumentOutOfRangeException.ThrowIfLessThan(validFor, TimeSpan.Zero);
        var began = BeginCall();
        try
        {
            await StoreAsync(key, value, tags, validFor, cancellationToken);
        }
        catch (ToystoreCacheException)
        {
            _outage.NoteFailure(began, () => ReadAsync(key, CancellationToken.None));
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask EvictByTagAsync(string tag, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(tag);
        await _tags.DeleteAsync(AnyTag, cancellationToken);
        await _tags.DeleteAsync(IdOf(tag), cancellationToken);
    }

    // Names are hashed, because they can be longer than a key, and can contain a request's headers.
    private static Guid IdOf(string name) => new(SHA256.HashData(MemoryMarshal.AsBytes(name.AsSpan())).AsSpan(0, 16));

    private Key KeyOf(string key) => $"{options.Prefix}output:{IdOf(key):N}";

    // The middleware renders the response if a call throws. Evictions are always tried, since nothing makes up for them.
    private long BeginCall()
    {
        FailFast.Begin();
        return _outage.IsHung() ? throw new ToystoreCacheException("The cluster does not answer.") : _time.GetTimestamp();
    }

    private async Task<OutputEntry?> ReadAsync(string key, CancellationToken cancellationToken) =>
        await store.GetAsync(KeyOf(key), _read, cancellationToken) switch
        {
            ReadOutcome.Found found => OutputEntry.Parse(found.Values[^1].Bytes),
            ReadOutcome.NotFound => null,
            var failure => throw ToystoreCacheException.Of(failure),
        };

    private async Task<byte[]?> FindAsync(string key, CancellationToken cancellationToken)
    {
        var entry = await ReadAsync(key, cancellationToken);
        if (entry is not null && await _tags.AreCurrentAsync(entry.Tags, cancellationToken))
        {
            // A policy may still reject the entry, and have the response rendered again.
            Request?.HttpContext.Items.TryAdd(this, entry.Tags);
            return entry.Response.ToArray();
        }

        if (Request is { AllowCacheStorage: true } request)
        {
            var versions = await _tags.KeepAsync([AnyTag, .. request.Tags.Select(IdOf)], RenderTimeMax, cancellationToken);
            request.HttpContext.Items.TryAdd(this, versions);
            _renders.Add(request, key, versions.Where(static each => each.Tag != AnyTag));
        }

        return null;
    }

    private async Task StoreAsync(string key, byte[] value, string[]? tags, TimeSpan validFor, CancellationToken cancellationToken)
    {
        var lifetime = validFor < LifetimeMax ? validFor : LifetimeMax;
        var versions = await _tags.KeepAsync((tags ?? []).Select(IdOf), lifetime, cancellationToken);
        if (await MayBeEvictedAsync(versions, cancellationToken))
        {
            return;
        }

        var entry = new Value(new OutputEntry(versions, value).ToBytes()) { ExpiresAt = TimeToLive.EndOf(store, lifetime) };
        var outcome = await store.PutAsync(KeyOf(key), entry, _write, cancellationToken);
        if (outcome is not WriteOutcome.Done)
        {
            throw ToystoreCacheException.Of(outcome);
        }
    }

    // True if one of a response's tags may have been evicted since its request looked in the cache.
    private async Task<bool> MayBeEvictedAsync(List<TagVersion> versions, CancellationToken cancellationToken)
    {
        if (Request is not { AllowCacheLookup: true } request)
        {
            return false;
        }

        // Nothing is noted if the lookup failed, or if the request shared the lookup of another.
        var noted = request.HttpContext.Items[this] as IReadOnlyList<TagVersion> ?? [];
        if (!versions.Except(noted).Any())
        {
            return false;
        }

        var anyTag = noted.Where(static each => each.Tag == AnyTag).ToList();
        return anyTag.Count == 0 || !await _tags.AreCurrentAsync(anyTag, cancellationToken);
    }
}
