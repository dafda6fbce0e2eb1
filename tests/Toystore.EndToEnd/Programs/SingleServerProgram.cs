using StackExchange.Redis;

namespace Toystore.EndToEnd.Programs;

/// <summary>
/// A program that was written for one Redis server. It uses StackExchange.Redis alone, so that it can be built with each version of that.
/// </summary>
internal static class SingleServerProgram
{
    /// <summary>Runs the program on keys with a prefix, and throws at the first wrong result.</summary>
    public static async Task RunAsync(string configuration, string prefix)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync(configuration);
        var first = redis.GetDatabase();
        var second = redis.GetDatabase(1);
        RedisKey[] keys = [.. Enumerable.Range(0, 100).Select(number => $"{prefix}:{number}")];
        await first.StringSetAsync([.. keys.Select(static key => KeyValuePair.Create(key, (RedisValue)1))]);
        Require((await first.StringGetAsync(keys)).All(static value => value == 1), "many keys are read in one call");
        var servers = configuration.Contains(',') && !configuration.Contains("serviceName") ? redis.GetServers()[..1] : redis.GetServers();
        Require(servers.Sum(server => server.Keys(pattern: $"{prefix}:*").Count()) == keys.Length, "each key is found once");

        var transaction = first.CreateTransaction();
        transaction.AddCondition(Condition.StringEqual(keys[0], 1));
        var moved = Task.WhenAll(transaction.StringDecrementAsync(keys[0]), transaction.StringIncrementAsync(keys[1]));
        Require(await transaction.ExecuteAsync() && await moved is [0, 2], "a transaction spans slots");

        Require(await second.StringIncrementAsync(keys[1]) == 1 && await first.StringGetAsync(keys[1]) == 2, "database 1 has its own keys");
        Require(await second.LockTakeAsync(keys[2], "me", TimeSpan.FromHours(1)), "a lock is taken");
        Require(await second.LockExtendAsync(keys[2], "me", TimeSpan.FromHours(2)), "its holder extends it");
        Require(
            !await second.LockReleaseAsync(keys[2], "you") && await second.LockReleaseAsync(keys[2], "me"),
            "only its holder releases it"
        );

        var pushes = await Task.WhenAll(Enumerable.Range(1, 200).Select(number => second.ListRightPushAsync(keys[3], number)));
        Require(pushes.SequenceEqual(Enumerable.Range(1, 200).Select(static number => (long)number)), "requests keep their order");
        Require(await first.KeyDeleteAsync(keys) == keys.Length, "many keys are deleted in one call");
    }

    private static void Require(bool isTrue, string claim)
    {
        if (!isTrue)
        {
            throw new InvalidOperationException($"It is not true that {claim}.");
        }
    }
}
