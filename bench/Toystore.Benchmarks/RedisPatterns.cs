using System.Diagnostics;
using StackExchange.Redis;

namespace Toystore.Benchmarks;

/// <summary>What libraries send for their callers over one connection, at three nodes and at one <c>redis-server</c> in turn.</summary>
internal static class RedisPatterns
{
    private const int FirstPort = 20_700;
    private const int Callers = 50;
    private const int Keys = 1000;
    private const int KeysFlushed = 200_000;
    private const string Enqueue = "local id = redis.call('incr', KEYS[1]) return redis.call('hset', KEYS[1] .. id, 'data', ARGV[1])";
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private static readonly RedisLoad[] Loads =
    [
        Of(
            "SET, GET with 200 callers",
            100_000,
            static async (database, key) =>
            {
                await database.StringSetAsync($"s{key}", "value");
                await database.StringGetAsync($"s{key}");
            },
            callers: 200
        ),
        Of("INCR of one key", 20_000, static (database, _) => database.StringIncrementAsync("hot")),
        Of("INCR, EXPIRE", 5000, static (database, key) =>
            Task.WhenAll(database.StringIncrementAsync($"n{key}"), database.KeyExpireAsync($"n{key}", Hour))
        ),
        Of("MULTI, HINCRBY, EXPIRE, EXEC", 5000, static (database, key) =>
        {
            var transaction = database.CreateTransaction();
            _ = transaction.HashIncrementAsync($"h{key}", "count");
            _ = transaction.KeyExpireAsync($"h{key}", Hour);
            return transaction.ExecuteAsync();
        }),
        Of("a script with an unnamed key", 5000, static (database, key) => database.ScriptEvaluateAsync(Enqueue, ["{jobs}"], [key])),
        Of("LockTake, LockRelease", 1000, static async (database, key) =>
        {
            await database.LockTakeAsync($"lock{key}", "mine", Hour);
            await database.LockReleaseAsync($"lock{key}", "mine");
        }),
    ];

    /// <summary>Returns a load of 80 % <c>GET</c>, 10 % <c>SET</c> and 10 % <c>INCR</c>, from 200 callers.</summary>
    public static RedisLoad Mixed(int calls) =>
        Of(
            "mixed",
            calls,
            static (database, key) =>
                (key % 10) switch
                {
                    0 => database.StringSetAsync($"mixed{key / 10}", "value"),
                    5 => database.StringIncrementAsync($"count{key}"),
                    _ => database.StringGetAsync($"mixed{key * 7 % Keys}"),
                },
            callers: 200
        );

    public static async Task<int> RunAsync(TextWriter output, int rounds)
    {
        await using var cluster = new BenchCluster(3, FirstPort, "os") { IsStandalone = true };
        await cluster.StartAsync();
        await using var rivals = new RedisRivals(FirstPort - 10, "no", false);
        await rivals.StartAsync(output);
        Contender[] contenders = [new("Toystore", cluster.RedisPortOf(1), () => cluster.Processor), .. rivals.Contenders];
        foreach (var load in Loads)
        {
            output.WriteLine(await RedisComparison.CompareAsync(rounds, load, contenders, Keys));
        }

        await FlushAsync(output, cluster.RedisPortOf(1));
        return 0;
    }

    private static async Task FlushAsync(TextWriter output, int port)
    {
        using var connection = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port},allowAdmin=true,asyncTimeout=100000");
        var database = connection.GetDatabase(1);
        await Parallel.ForAsync(0, KeysFlushed, new ParallelOptions { MaxDegreeOfParallelism = 200 }, async (number, _) =>
            await database.StringSetAsync($"k{number}", "value")
        );
        var began = Stopwatch.GetTimestamp();
        await connection.GetServers()[0].FlushDatabaseAsync(1);
        output.WriteLine(
            FormattableString.Invariant($"FLUSHDB: {KeysFlushed / Stopwatch.GetElapsedTime(began).TotalSeconds:N0} keys a second")
        );
    }

    private static RedisLoad Of(string name, int calls, Func<IDatabase, int, Task> call, int callers = Callers) =>
        new(name, calls, async (port, keys) =>
        {
            using var connection = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port}");
            var database = connection.GetDatabase();
            var began = Stopwatch.GetTimestamp();
            await Parallel.ForAsync(0, calls, new ParallelOptions { MaxDegreeOfParallelism = callers }, async (number, _) =>
                await call(database, number % keys)
            );
            return calls / Stopwatch.GetElapsedTime(began).TotalSeconds;
        });
}
