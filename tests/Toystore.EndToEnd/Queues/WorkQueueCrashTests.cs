using System.Globalization;
using Toystore.Client;
using Toystore.EndToEnd.Processes;
using Toystore.Queues;

namespace Toystore.EndToEnd.Queues;

/// <summary>A work queue on three nodes with three worker processes (<c>tests/QueueHost</c>), while both are killed.</summary>
[ManyProcessors]
public sealed class WorkQueueCrashTests : RealProcessTests
{
    private const int Jobs = 10_000;
    private const int MaxAttempts = 4;

    // Three jobs crash once. The one that always does gets further attempts while slow jobs keep it from running alone.
    private const int CrashesMax = 3 + MaxAttempts + 3;
    private const int KilledExitCode = 128 + 9;

    [Fact]
    public async Task No_job_is_lost_or_leased_twice_while_workers_and_nodes_are_killed()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os" });
        var connection = string.Join(',', cluster.Nodes.Select(static node => node.HttpAddress));
        using var client = new ToystoreHttpClient(ToystoreHttpOptions.Parse(connection));
        var queue = client.GetWorkQueue<string>("jobs");

        var records = await SuperviseWorkersAsync(connection, ProduceAndDrainAsync(cluster, queue));

        var dead = await queue.DeadLettersAsync(Cancel).ToDictionaryAsync(static letter => Number(letter.Id), cancellationToken: Cancel);
        var done = records.Where(static record => record.What == "done").Select(static record => record.Job).ToHashSet();
        Assert.DoesNotContain(Enumerable.Range(0, Jobs), job => !done.Contains(job) && !dead.ContainsKey(job));
        Assert.Equal(Enumerable.Range(0, Jobs).Where(static job => KindOf(job) is "fail" or "crash"), dead.Keys.Order());
        Assert.All(dead.Values, static letter => Assert.InRange(letter.Attempts, MaxAttempts, MaxAttempts + CrashesMax));
        Assert.Contains(done, static job => KindOf(job) == "slow");
        Assert.Contains(done, static job => KindOf(job) == "crash once");
        Assert.InRange(records.Count(static record => record.What == "crashed"), 3, CrashesMax);

        foreach (var job in records.GroupBy(static record => record.Job))
        {
            var runs = job.GroupBy(static record => record.Began).OrderBy(static run => run.Key).Select(Enumerable.Last).ToList();
            foreach (var (earlier, later) in runs.Zip(runs.Skip(1)))
            {
                Assert.True(earlier.HeldAt < later.Began, $"Two leases overlap: {earlier} and {later}.");
                Assert.True(earlier.Attempt < later.Attempt, $"The job was duplicated: {earlier} and {later}.");
            }
        }
    }

    private static string KindOf(int job) =>
        job switch
        {
            100 => "crash",
            2000 or 5000 or 8000 => "crash once",
            _ when job % 1000 == 1 => "fail",
            _ when job % 1000 == 2 => "slow",
            _ => "plain",
        };

    private static async Task ProduceAndDrainAsync(RealCluster cluster, WorkQueue<string> queue)
    {
        var producers = new ParallelOptions { MaxDegreeOfParallelism = 50, CancellationToken = Cancel };
        foreach (var (node, jobs) in cluster.Nodes.Zip(Enumerable.Range(0, Jobs).Chunk((Jobs / 3) + 1)))
        {
            await Parallel.ForEachAsync(jobs, producers, async (job, cancellationToken) =>
            {
                await RetryAsync($"job {job} is enqueued", async () =>
                    await queue.EnqueueAsync(KindOf(job), new() { Id = $"{job}" }, cancellationToken) is not null
                );
                if (job == jobs[jobs.Length / 3])
                {
                    await node.KillAsync();
                }
            });
            await node.StartAsync(Cancel);
        }

        await RetryAsync("the queue is drained", async () => await queue.GetCountsAsync(Cancel) is (0, 0, 0, _));
    }

    private static Task RetryAsync(string what, Func<Task<bool>> attempt) =>
        Polling.UntilAsync(
            what,
            async () =>
            {
                try
                {
                    return await attempt();
                }
                catch (ToystoreException failure)
                    when (failure.Reason is ToystoreError.Unavailable or ToystoreError.Overloaded or ToystoreError.OutcomeUnknown)
                {
                    return false;
                }
            },
            Cancel
        );

    // Keeps three workers running until the work ends. A worker may only exit because a job has killed it.
    private async Task<List<WorkerRecord>> SuperviseWorkersAsync(string connection, Task work)
    {
        string[] words = [Dotnet.QueueHostDll, $"ConnectionStrings:store={connection}", "Lease=00:00:05", $"MaxAttempts={MaxAttempts}"];
        Dictionary<Task<CommandResult>, RunningProcess> workers = [];
        List<WorkerRecord> records = [];
        while (!work.IsCompleted)
        {
            while (workers.Count < 3)
            {
                var worker = Keep(
                    RunningProcess.Start(Dotnet.Host, [.. words, "Concurrency=30", "RetryDelay=00:00:00.2"], directory: Root)
                );
                workers.Add(worker.EndAsync(Cancel, 4 * Polling.Limit), worker);
            }

            if (await Task.WhenAny([work, .. workers.Keys]) is Task<CommandResult> ended)
            {
                workers.Remove(ended);
                var own = RecordsOf((await ended).Expect(KilledExitCode));
                Assert.Contains(own, static record => record.What == "crashed");
                records.AddRange(own);
            }
        }

        await work;
        foreach (var (ended, worker) in workers)
        {
            await Polling.UntilAsync("the host is up", () => worker.Text.Contains("Application started", StringComparison.Ordinal), Cancel);
            Assert.True(worker.IsRunning, "A worker's host has stopped.");
            worker.Terminate();
            records.AddRange(RecordsOf((await ended).Expect(0)));
        }

        return records;
    }

    private static List<WorkerRecord> RecordsOf(CommandResult worker) =>
        [
            .. from line in worker.Output.Split('\n').SkipLast(1)
            let words = line.Split(' ')
            select new WorkerRecord(words[0], Number(words[1]), Number(words[2]), Timestamp(words[3]), Timestamp(words[4])),
        ];

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static long Timestamp(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    // A handler that started at Began was not yet cancelled at HeldAt.
    private sealed record WorkerRecord(string What, int Job, int Attempt, long Began, long HeldAt);
}
