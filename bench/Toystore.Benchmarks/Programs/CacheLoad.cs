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

    private const int Callers = 50;
    private const int CallsPerWrite = 10;

    private static readonly byte[] Entry = RandomNumberGenerator.GetBytes(1024);
    private static readonly DistributedCacheEntryOptions Sliding = new() { SlidingExpiration = TimeSpan.FromMinutes(20) };

    /// <summary>Returns a load. <paramref name="storeAt"/> returns the client for a Redis port, or null to use ASP.NET's cache.</summary>
    public static RedisLoad Of(string name, int calls, int keys, Func<int, IToystore?> storeAt) =>
        new(name, calls, (port, _) => RunAsync(port, storeAt(port), calls, (cache, number) => CallAsync(cache, number, keys)))
        {
            PrepareAsync = port => RunAsync(port, storeAt(port), keys, static (cache, key) => cache.SetAsync(NameOf(key), Entry, Sliding)),
        };

    private static string NameOf(int key) => $"session:{key}";

    private static async Task CallAsync(IDistributedCache cache, int number, int keys)
    {
        var name = NameOf(RandomNumberGenerator.GetInt32(keys));
        if (number % CallsPerWrite == 0)
        {
            await cache.SetAsync(name, Entry, Sliding);
        }
        else if (await cache.GetAsync(name) is null)
        {
            throw new InvalidOperationException($"The cache has lost {name}.");
        }
    }

    private static async Task<double> RunAsync(int port, IToystore? store, int calls, Func<IDistributedCache, int, Task> call)
    {
        using var redis = new RedisCache(new RedisCacheOptions { Configuration = $"127.0.0.1:{port}" });
        IDistributedCache cache = store is null
            ? redis
            : new ToystoreDistributedCache(store, Options.Create(new ToystoreCacheOptions()), TimeProvider.System);
        await cache.GetAsync(NameOf(0)); // connects
        var clock = Stopwatch.StartNew();
        await Parallel.ForAsync(0, calls, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (number, _) =>
            await call(cache, number)
        );
        return calls / clock.Elapsed.TotalSeconds;
    }
}
