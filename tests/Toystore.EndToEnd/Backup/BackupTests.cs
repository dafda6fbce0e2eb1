using System.Collections.Concurrent;
using System.Text;
using StackExchange.Redis;
using Toystore.Client;
using Toystore.Core.Placement;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Backup;

/// <summary>A backup of real nodes while they fail, and its restore.</summary>
public sealed class BackupTests : RealProcessTests
{
    private static readonly DateTimeOffset Expiry = new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private string Place => Path.Combine(Root, "backups");

    [Fact]
    public async Task A_restore_revives_a_cancelled_job_only_if_it_is_told_to()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { N = 1 });
        using var client = cluster[1].Connect();
        var queue = client.GetWorkQueue<string>("mail");
        await client.SetAsync("order", "tea", cancellationToken: Cancel);
        var id = await queue.EnqueueAsync("ann", cancellationToken: Cancel);
        (await ToystoreAsync("backup", Place, "--node", cluster[1].HttpAddress)).Expect(0);
        await queue.CancelAsync(id, Cancel);

        string[] restore = ["restore", Place, "--replace", "--node", cluster[1].HttpAddress];
        (await ToystoreAsync([.. restore, "--prefix", "order"])).Expect(0);
        Assert.Contains("--queues merge", (await ToystoreAsync(restore)).Expect(1).Error, StringComparison.Ordinal);
        Assert.Equal(0, (await queue.GetCountsAsync(Cancel)).Ready);
        (await ToystoreAsync([.. restore, "--queues", "replace"])).Expect(0);
        Assert.Equal(1, (await queue.GetCountsAsync(Cancel)).Ready);
    }

    [Fact]
    public async Task Writes_before_a_backup_are_restored_elsewhere_whatever_is_killed_or_joins_meanwhile()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os" });
        using var client = cluster[1].Connect();
        await client.PutAsync("both", new Value("one"u8.ToArray(), "text/one"), new() { Policy = ConflictPolicy.Siblings }, Cancel);
        await client.PutAsync("both", new Value("two"u8.ToArray(), "text/two", Expiry), new() { Policy = ConflictPolicy.Siblings }, Cancel);
        await using (var redis = await ConnectionMultiplexer.ConnectAsync($"{cluster[1].RedisAddress},asyncTimeout=60000"))
        {
            await redis.GetDatabase().ListRightPushAsync("list", [.. Enumerable.Range(0, 3000).Select(static item => (RedisValue)item)]);
        }

        var done = new ConcurrentQueue<int>();
        using var loading = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        var load = LoadAsync(client, done, loading.Token);
        await Polling.UntilAsync("there are keys", () => done.Count > 300, Cancel);
        var before = done.ToList();

        // Its first node is the one that is killed.
        string[] backup = ["backup", Place, "--node", cluster[3].HttpAddress, "--node", cluster[1].HttpAddress];
        var first = Keep(RunningProcess.Toystore(backup));
        await UntilFileAsync(first, "*.010.json");
        first.Pause();
        var joiner = cluster.NewNode(cluster[1], isNamed: true);
        await joiner.StartAsync(Cancel);
        await cluster[3].KillAsync();
        first.Continue();
        await UntilFileAsync(first, "*.040.json");
        await first.KillAsync();
        (await ToystoreAsync([.. backup, "--resume"])).Expect(0);
        await loading.CancelAsync();
        await load;
        await cluster.KillAllAsync();

        var other = await StartClusterAsync(new ClusterShape(1) { N = 1 });
        string[] restore = ["restore", Place, "--node", other[1].HttpAddress];
        var restoring = Keep(RunningProcess.Toystore(restore));
        await UntilFileAsync(restoring, $"{other.Id}.*.json");
        await restoring.KillAsync();
        var resumed = await ToystoreAsync([.. restore, "--resume"]);
        resumed.Expect(resumed.ExitCode == 3 ? 3 : 0); // 3 if it had ended before the signal came

        using var restored = other[1].Connect();
        foreach (var key in before)
        {
            Assert.Equal([$"{key} text/x {Expiry}"], await ValuesAsync(restored, $"k{key}"));
        }

        Assert.Equal(["one text/one ", $"two text/two {Expiry}"], await ValuesAsync(restored, "both"));
        var list = Assert.IsType<ElementReadOutcome.Page>(await restored.GetElementsAsync("list", new() { Limit = 5000 }, Cancel));
        Assert.Equal(
            Enumerable.Range(0, 3000).Select(static item => $"{item}"),
            list.Elements.Select(static item => Encoding.ASCII.GetString(item.Value.Span))
        );
    }

    private static async Task LoadAsync(ToystoreHttpClient store, ConcurrentQueue<int> done, CancellationToken ending)
    {
        for (var key = 0; !ending.IsCancellationRequested; key++)
        {
            if (
                await store.PutAsync($"k{key}", new Value(Encoding.ASCII.GetBytes($"{key}"), "text/x", Expiry), null, Cancel)
                is WriteOutcome.Done
            )
            {
                done.Enqueue(key);
            }

            await Task.Delay(key < 300 ? 0 : 10, Cancel);
        }
    }

    private static async Task<List<string>> ValuesAsync(ToystoreHttpClient store, string key) =>
        [
            .. Assert
                .IsType<ReadOutcome.Found>(await store.GetAsync(key, new() { Policy = ConflictPolicy.Siblings }, Cancel))
                .Values.Select(static value => $"{Encoding.ASCII.GetString(value.Bytes.Span)} {value.ContentType} {value.ExpiresAt}"),
        ];

    // A fast machine may be through before it is looked at again.
    private async Task UntilFileAsync(RunningProcess command, string pattern)
    {
        while (
            command.IsRunning && !(Directory.Exists(Place) && Directory.EnumerateFiles(Place, pattern, SearchOption.AllDirectories).Any())
        )
        {
            await Task.Delay(5, Cancel);
        }
    }
}
