using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Programs;

/// <summary>Job queues in Python and Node, whose transactions and scripts span slots. The programs check their jobs themselves.</summary>
public sealed class QueueProgramTests : RealProcessTests
{
    private const string Python = "/usr/bin/python3";

    [Fact]
    public async Task Celery_RQ_BullMQ_and_a_pipeline_run_with_default_settings_while_the_leader_is_killed()
    {
        var folder = await CopyProgramsAsync();
        (await Start("npm", "install", "--no-audit", "--no-fund", "--omit=optional").EndAsync(Cancel)).Expect(0);
        var cluster = await StartClusterAsync(new ClusterShape(5) { Durability = "os" });
        var leader = await cluster.LeaderAsync(Cancel);
        var port = $"{cluster.OtherThan(leader).RedisPort}";
        RunningProcess[] programs =
        [
            Start(Python, "jobs.py", "celery", port),
            Start(Python, "jobs.py", "rq", port),
            Start(Python, "jobs.py", "pipeline", port),
            Start("node", "bullmq.js", port),
        ];
        await UntilProgressAsync(programs);
        await leader.KillAsync();
        await UntilProgressAsync(programs);
        await leader.StartAsync(Cancel);
        await UntilProgressAsync(programs);
        Array.ForEach(programs, static program => program.Terminate());
        foreach (var program in programs)
        {
            (await program.EndAsync(Cancel)).Expect(0);
        }

        RunningProcess Start(string program, params string[] words) => Keep(RunningProcess.Start(program, words, directory: folder));
    }

    [Fact]
    [FullCheck]
    public async Task Celery_goes_on_through_Sentinel_when_its_own_node_is_killed()
    {
        var folder = await CopyProgramsAsync();
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os", IsStandalone = true });
        var celery = Keep(
            RunningProcess.Start(Python, ["failover.py", .. cluster.Nodes.Select(static node => $"{node.SentinelPort}")], directory: folder)
        );

        // Whichever node a client was given, it is one of these.
        foreach (var node in cluster.Nodes)
        {
            await UntilProgressAsync([celery]);
            await node.KillAsync();
            await UntilProgressAsync([celery]);
            await node.StartAsync(Cancel);
        }

        celery.Terminate();
        (await celery.EndAsync(Cancel)).Expect(0);
    }

    /// <summary>Waits for two lines <c>done</c> of each program, since the first batch may have begun before.</summary>
    internal static async Task UntilProgressAsync(RunningProcess[] programs)
    {
        foreach (var (program, before) in programs.Zip(Array.ConvertAll(programs, BatchesOf)))
        {
            await Polling.UntilAsync("the program goes on", () => BatchesOf(program) >= before + 2 || !program.IsRunning, Cancel);
            Assert.True(program.IsRunning, program.Text);
        }
    }

    private async Task<string> CopyProgramsAsync()
    {
        var python = await Keep(RunningProcess.Start(Machine.RequireProgram(Python), ["-c", "import celery, rq"])).EndAsync(Cancel);
        Machine.Require(
            python.ExitCode == 0,
            "This test needs Celery and RQ. ./check rest installs them, or prints the command that does."
        );
        var folder = Directory.CreateDirectory(Path.Combine(Root, "queues")).FullName;
        foreach (var file in Directory.EnumerateFiles(Path.Combine(AppContext.BaseDirectory, "Programs", "queues")))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        }

        return folder;
    }

    private static int BatchesOf(RunningProcess program) => program.Text.Split('\n').Count(static line => line == "done");
}
