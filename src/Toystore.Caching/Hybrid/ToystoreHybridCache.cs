using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Logging;

namespace Toystore.Caching.Hybrid;

/// <summary>
/// .NET's <see cref="HybridCache"/>, extended so that each instance drops entries that another one has set or removed. Without this, an
/// instance returns the stale value in its own memory until that expires, and never learns of a tag that was removed elsewhere.
/// </summary>
internal sealed class ToystoreHybridCache : HybridCache, IDisposable, IAsyncDisposable
{
    private const string Everything = "*"; // HybridCache's tag for all entries

    // HybridCache adds these times to the clock, and silently caches nothing if the result is past the end of the calendar.
    private static readonly TimeSpan Longest = TimeSpan.FromDays(1000 * 365);

    private static readonly TimeSpan IntervalMax = TimeSpan.FromDays(1); // timers allow 49 days at most

    private readonly HybridCache _inner;
    private readonly InvalidationLog _log;
    private readonly TimeSpan _interval;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _listening;

    public ToystoreHybridCache(HybridCache inner, InvalidationLog log, TimeSpan interval, TimeProvider time, ILogger logger)
    {
        _inner = inner;
        _log = log;
        _interval = interval < IntervalMax ? interval : IntervalMax;
        _time = time;
        _logger = logger;
        _listening = ListenAsync();
    }

    /// <inheritdoc/>
    public override async ValueTask<T> GetOrCreateAsync<TState, T>(
        string key,
        TState state,
        Func<TState, CancellationToken, ValueTask<T>> factory,
        HybridCacheEntryOptions? options = null,
        IEnumerable<string>? tags = null,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            return await _inner.GetOrCreateAsync(key, state, factory, Bound(options), tags, cancellationToken);
        }
        catch (WholeObjects.RenamedMemberException)
        {
            await _inner.RemoveAsync(key, cancellationToken); // another version of the application has stored it, so it counts as a miss
            return await _inner.GetOrCreateAsync(key, state, factory, Bound(options), tags, cancellationToken);
        }
    }

    /// <inheritdoc/>
    public override async ValueTask SetAsync<T>(
        string key,
        T value,
        HybridCacheEntryOptions? options = null,
        IEnumerable<string>? tags = null,
        CancellationToken cancellationToken = default
    )
    {
        await _inner.SetAsync(key, value, Bound(options), tags, cancellationToken);
        await _log.TellAsync(InvalidationKind.Entry, key);
    }

    /// <inheritdoc/>
    public override async ValueTask RemoveAsync(string key, CancellationToken cancellationToken = default)
    {
        await _inner.RemoveAsync(key, cancellationToken);
        await _log.TellAsync(InvalidationKind.Entry, key);
    }

    /// <inheritdoc/>
    public override async ValueTask RemoveByTagAsync(string tag, CancellationToken cancellationToken = default)
    {
        await _inner.RemoveByTagAsync(tag, cancellationToken);
        await _log.TellAsync(InvalidationKind.Tag, tag);
    }

    /// <summary>Returns the options with longer times, such as <see cref="TimeSpan.MaxValue"/>, reduced to a thousand years.</summary>
    public static HybridCacheEntryOptions? Bound(HybridCacheEntryOptions? options) =>
        options?.Expiration > Longest || options?.LocalCacheExpiration > Longest
            ? new HybridCacheEntryOptions
            {
                Expiration = Least(options.Expiration),
                LocalCacheExpiration = Least(options.LocalCacheExpiration),
                Flags = options.Flags,
            }
            : options;

    /// <summary>Stops listening. A read in progress ends by itself.</summary>
    public void Dispose() => _stopping.Cancel();

    /// <summary>
    /// Stops listening, and waits until the last read has ended. May be called twice, as by containers that know the cache by two names.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        _stopping.Cancel();
        await _listening;
    }

    private static TimeSpan? Least(TimeSpan? span) => span > Longest ? Longest : span;

    private async Task ListenAsync()
    {
        Untraced.Begin();
        await Task.Yield();
        var heard = _time.GetTimestamp(); // the last time at which no change was missed
        IReadOnlyList<Invalidation> before = [];
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                var began = _time.GetTimestamp();
                if (await _log.ReadAsync(_stopping.Token) is { } news)
                {
                    if (_time.GetElapsedTime(heard, began) > InvalidationLog.Span)
                    {
                        _logger.HasMissedSome(_time.GetElapsedTime(heard, began).TotalSeconds);
                        await ForgetAsync(new Invalidation(0, 0, InvalidationKind.All, ""));
                    }

                    heard = began;

                    // Apply each invalidation again with the next batch: a stale value may have been on its way here from the cluster the
                    // first time.
                    foreach (var each in before.Concat(news))
                    {
                        await ForgetAsync(each);
                    }

                    before = news;
                }

                await Task.Delay(_interval, _time, _stopping.Token);
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception problem)
            {
                _logger.CannotListen(problem); // perhaps the node of this instance is stopping
                await Task.Delay(_interval, _time);
            }
        }
    }

    private Task ForgetAsync(Invalidation what) =>
        ToystoreDistributedCache.ForgetLocallyAsync(() =>
            what.Kind switch
            {
                InvalidationKind.Entry => _inner.RemoveAsync(what.Name),
                InvalidationKind.Tag => _inner.RemoveByTagAsync(what.Name),
                _ => _inner.RemoveByTagAsync(Everything),
            }
        );
}
