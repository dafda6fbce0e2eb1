using System.Security.Cryptography;
using StackExchange.Redis;

namespace Toystore.Benchmarks.Programs;

/// <summary>Callers that write or read random strings through one StackExchange.Redis connection.</summary>
/// <param name="Callers">The number of calls under way.</param>
/// <param name="Keys">The number of keys.</param>
/// <param name="ValueBytes">The length of each value.</param>
internal sealed record StringLoad(int Callers, int Keys, int ValueBytes)
{
    private const int TimeoutMilliseconds = 60_000;

    private readonly byte[] _value = RandomNumberGenerator.GetBytes(ValueBytes);

    /// <summary>Writes until it is cancelled.</summary>
    public async Task WriteAsync(int port, Action<int> count, CancellationToken cancellationToken)
    {
        await using var connection = await ConnectAsync(port);
        var redis = connection.GetDatabase();
        await SteadyRun.CallAsync(Callers, (_, _) => redis.StringSetAsync(RandomKey(), _value), count, cancellationToken);
    }

    /// <summary>Writes each key once, and then reads until it is cancelled.</summary>
    public async Task ReadAsync(int port, Action<int> count, CancellationToken cancellationToken)
    {
        await using var connection = await ConnectAsync(port);
        var redis = connection.GetDatabase();
        await Parallel.ForAsync(0, Keys, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (key, _) =>
            await redis.StringSetAsync(KeyOf(key), _value)
        );
        await SteadyRun.CallAsync(Callers, ReadOneAsync, count, cancellationToken);

        async Task ReadOneAsync(int caller, int number)
        {
            var key = RandomKey();
            using var value = await redis.StringGetLeaseAsync(key);
            if (value?.Length != ValueBytes)
            {
                throw new InvalidOperationException($"The server has lost {key}.");
            }
        }
    }

    private static Task<ConnectionMultiplexer> ConnectAsync(int port) =>
        ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port},asyncTimeout={TimeoutMilliseconds}");

    private static RedisKey KeyOf(int number) => $"string:{number}";

    private RedisKey RandomKey() => KeyOf(Random.Shared.Next(Keys));
}
