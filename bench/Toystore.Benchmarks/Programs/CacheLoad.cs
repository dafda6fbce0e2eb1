using System.Diagnostics;
using System.Security.Cryptography;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.StackExchangeRedis;

namespace Toystore.Benchmarks.Programs;

/// <summary>ASP.NET's Redis cache as sessions use it: each read also extends a sliding expiry, and every tenth call is a write.</summary>
internal static class CacheLoad
{
    private const int Callers = 50;
    private const int CallsPerWrite = 10;

    private static readonly byte[] Entry = RandomNumberGenerator.GetBytes(1024);
    private static readonly DistributedCacheEntryOptions Sliding = new() { SlidingExpiration = TimeSpan.FromMinutes(20) };

    /// <summary>Returns the load.</summary>
    public static RedisLoad Of(int calls, int keys) =>
        new("ASP.NET cache", calls, (port, _) => RunAsync(port, calls, (cache, number) => CallAsync(cache, number, keys)))
        {
            PrepareAsync = port => RunAsync(port, keys, static (cache, key) => cache.SetAsync(NameOf(key), Entry, Sliding)),
        };

    private static string NameOf(int key) => $"session:{key}";

    private static async Task CallAsync(RedisCache cache, int number, int keys)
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

    private static async Task<double> RunAsync(int port, int calls, Func<RedisCache, int, Task> call)
    {
        using var cache = new RedisCache(new RedisCacheOptions { Configuration = $"127.0.0.1:{port}" });
        await cache.GetAsync(NameOf(0)); // connects
        var clock = Stopwatch.StartNew();
        await Parallel.ForAsync(0, calls, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (number, _) =>
            await call(cache, number)
        );
        return calls / clock.Elapsed.TotalSeconds;
    }
}
