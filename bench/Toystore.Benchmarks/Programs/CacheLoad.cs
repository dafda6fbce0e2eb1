using System.Diagnostics;
using System.Security.Cryptography;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.StackExchangeRedis;
using Microsoft.Extensions.Options;
using Toystore.Caching;

namespace Toystore.Benchmarks.Programs;

/// <summary>A distributed cache as sessions use it: each read also extends a sliding expiry, and every tenth call is a write.</summary>
internal static class CacheLoad
{
    /// <summary>The name of the load with ASP.NET's Redis cache.</summary>
    public const string RedisName = "ASP.NET cache";

    /// <summary>The name of the load with <c>Toystore.Caching</c>. Redis runs ASP.NET's cache in its place.</summary>
    public const string OwnName = "Toystore.Caching";

    /// <summary>The name of the load with ASP.NET's Redis cache, whose keys are in a marked cache.</summary>
    public const string MarkedName = "ASP.NET cache, marked";

    /// <summary>The prefix of the keys of that load.</summary>
    public const string MarkedPrefix = "marked:";

    private const int Callers = 50;
    private const int CallsPerWrite = 10;
    private const int ReadsOfBriefEntry = 4;

    private static readonly byte[] Entry = RandomNumberGenerator.GetBytes(1024);
    private static readonly DistributedCacheEntryOptions Sliding = new() { SlidingExpiration = TimeSpan.FromMinutes(20) };
    private static readonly DistributedCacheEntryOptions Brief = new() { SlidingExpiration = TimeSpan.FromSeconds(30) };

    /// <summary>Returns a load. <paramref name="storeAt"/> returns the client for a Redis port, or null to use ASP.NET's cache.</summary>
    public static RedisLoad Of(string name, int calls, int keys, Func<int, IToystore?> storeAt)
    {
        var prefix = name == MarkedName ? MarkedPrefix : "session:";
        return new(name, calls, (port, _) => RunAsync(port, storeAt(port), calls, CallAsync))
        {
            PrepareAsync = port => RunAsync(port, storeAt(port), keys, (cache, key) => cache.SetAsync($"{prefix}{key}", Entry, Sliding)),
        };

        async Task CallAsync(IDistributedCache cache, int number)
        {
            var key = $"{prefix}{RandomNumberGenerator.GetInt32(keys)}";
            if (number % CallsPerWrite == 0)
            {
                await cache.SetAsync(key, Entry, Sliding);
            }
            else if (await cache.GetAsync(key) is null)
            {
                throw new InvalidOperationException($"The cache has lost {key}.");
            }
        }
    }

    /// <summary>Writes new entries that expire after half a minute, and reads each four times, until it is cancelled.</summary>
    public static async Task SustainAsync(int port, Action<int> count, CancellationToken cancellationToken)
    {
        using var cache = new RedisCache(new RedisCacheOptions { Configuration = $"127.0.0.1:{port}" });
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(CallAsync));

        async Task CallAsync(int caller)
        {
            for (var number = 0; !cancellationToken.IsCancellationRequested; number++)
            {
                var key = $"brief:{caller}:{number}";
                await cache.SetAsync(key, Entry, Brief, CancellationToken.None);
                for (var read = 0; read < ReadsOfBriefEntry; read++)
                {
                    _ = await cache.GetAsync(key, CancellationToken.None)
                        ?? throw new InvalidOperationException($"The cache has lost {key}.");
                }

                count(1 + ReadsOfBriefEntry);
            }
        }
    }

    private static async Task<double> RunAsync(int port, IToystore? store, int calls, Func<IDistributedCache, int, Task> call)
    {
        using var redis = new RedisCache(new RedisCacheOptions { Configuration = $"127.0.0.1:{port}" });
        IDistributedCache cache = store is null
            ? redis
            : new ToystoreDistributedCache(store, Options.Create(new ToystoreCacheOptions()), TimeProvider.System);
        await cache.GetAsync("none"); // connects
        var clock = Stopwatch.StartNew();
        await Parallel.ForAsync(0, calls, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (number, _) =>
            await call(cache, number)
        );
        return calls / clock.Elapsed.TotalSeconds;
    }
}
