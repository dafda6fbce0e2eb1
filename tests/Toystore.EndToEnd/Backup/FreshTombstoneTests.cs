using StackExchange.Redis;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Backup;

/// <summary>Fresh tombstones are only in a node's memory and in its log. Backups get them all the same.</summary>
public sealed class FreshTombstoneTests : RealProcessTests
{
    private const int Jobs = 2000;
    private const int KeptEvery = 100;

    private const string RunJob = """
        redis.call('set', KEYS[1], ARGV[1])
        return redis.call('rpush', KEYS[2], ARGV[1])
        """;

    [Fact]
    public async Task Deleted_keys_stay_deleted_in_a_backup_and_after_a_crash()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3));
        await using (var redis = await ConnectAsync(cluster[1]))
        {
            var database = redis.GetDatabase();
            await Task.WhenAll(
                Enumerable.Range(0, Jobs).Select(job => database.ScriptEvaluateAsync(RunJob, [KeyOf(job), "{q}list"], [job]))
            );
            await Task.WhenAll(
                Enumerable.Range(0, Jobs).Where(job => job % KeptEvery != 0).Select(job => database.KeyDeleteAsync(KeyOf(job)))
            );
            await database.ListTrimAsync("{q}list", 0, 9);
        }

        // The third node crashes before the backup makes it save anything.
        await cluster[3].KillAsync();
        var place = Path.Combine(Root, "backups");
        (await ToystoreAsync("backup", place, "--node", cluster[1].HttpAddress)).Expect(0);
        await cluster.KillAllAsync();
        await cluster.StartAsync(Cancel);
        await ExpectKeptJobsAsync(cluster[3]);
        await cluster.KillAllAsync();

        var other = await StartClusterAsync(new ClusterShape(1) { N = 1 });
        (await ToystoreAsync("restore", place, "--node", other[1].HttpAddress)).Expect(0);
        await ExpectKeptJobsAsync(other[1]);
    }

    private static RedisKey KeyOf(int job) => $"{{q}}job:{job}";

    private static Task<ConnectionMultiplexer> ConnectAsync(RealNode node) =>
        ConnectionMultiplexer.ConnectAsync($"{node.RedisAddress},asyncTimeout=180000");

    private static async Task ExpectKeptJobsAsync(RealNode node)
    {
        await using var redis = await ConnectAsync(node);
        var database = redis.GetDatabase();
        var values = await database.StringGetAsync([.. Enumerable.Range(0, Jobs).Select(KeyOf)]);
        Assert.Equal(
            Enumerable.Range(0, Jobs).Where(static job => job % KeptEvery == 0),
            values.Where(static value => value.HasValue).Select(static value => (int)value)
        );
        Assert.Equal(10, (await database.ListRangeAsync("{q}list")).Length);
    }
}
