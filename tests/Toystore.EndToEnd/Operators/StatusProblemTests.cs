using System.Globalization;
using System.Text.Json;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Operators;

/// <summary>Real nodes with a wrong clock or an old certificate, and what <c>toystore status</c> says about them.</summary>
public sealed class StatusProblemTests : RealProcessTests
{
    private const int Locks = 30;

    private string ClockFile => Path.Combine(Root, "clock");

    [Fact]
    [FullCheck]
    public async Task A_node_that_is_an_hour_ahead_grants_no_held_lock_and_is_reported()
    {
        var library = await Keep(RunningProcess.Start(Machine.RequireProgram("faketime"), ["-m", "-f", "+0", "printenv", "LD_PRELOAD"]))
            .EndAsync(Cancel);
        var cluster = NewCluster(new ClusterShape(3) { Durability = "os" });
        SetClock("+0");
        cluster[1].Variables =
        [
            $"LD_PRELOAD={library.Output.Trim()}",
            $"FAKETIME_TIMESTAMP_FILE={ClockFile}",
            "FAKETIME_CACHE_DURATION=1",
            "FAKETIME_DONT_FAKE_MONOTONIC=1",
            "FAKETIME_FORCE_MONOTONIC_FIX=0",
        ];
        await cluster.StartAsync(Cancel);
        using var right = await RawRedis.ConnectAsync(cluster[2].RedisPort, Cancel);
        await Polling.UntilAsync("all locks are held", () => TakeLocks(right).All(IsNull), Cancel);

        SetClock("+1h");
        await AssertHeldUntilReportedAsync(cluster, right);
        await cluster[1].StopAsync(Cancel);
        await cluster[1].StartAsync(Cancel);
        await AssertHeldUntilReportedAsync(cluster, right);

        var status = await cluster[2].RunAsync("status");
        status.Expect(1);
        Assert.Contains("The clock of n1 is 1 h ahead.", status.Output, StringComparison.Ordinal);
        Assert.Contains("Remedy: Fix NTP", status.Output, StringComparison.Ordinal);

        await using var browser = await Console.Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[2], "");
        await visit.SeesAsync("The clock of n1 is 1 h ahead.");
        await visit.SeesAsync("Fix NTP");
        await visit.FitsATelephoneAsync("problems");

        SetClock("+0");
        await RealCluster.UntilStatusAsync(cluster[2], "all is well", static now => now is { Healthy: true, Problems: null }, Cancel);
    }

    [Fact]
    public async Task Certificates_near_their_end_are_reported_with_exit_code_0()
    {
        using var authority = new Authority(Root);
        var certificate = authority.Issue("node", DateTimeOffset.UtcNow.AddHours(3));
        var node = NewCluster(new ClusterShape(1))[1];
        node.Flags =
        [
            .. (string[])["--certificate", certificate, "--backup-to", Path.Combine(Root, "backups")],
            .. (string[])
                ["--peer-certificate", certificate, "--peer-ca", authority.CertificateFile, "--peer-tls", "prefer", "--peer-names", "any"],
        ];
        node.Start();
        CommandResult? status = null;
        await Polling.UntilAsync(
            "the node is healthy, and reports its backup schedule",
            async () =>
            {
                status = await ToystoreAsync(
                    "status",
                    "--json",
                    "--node",
                    $"https://{node.HttpAddress}",
                    "--ca",
                    authority.CertificateFile
                );
                return status.ExitCode == 0 && status.Output.Contains("intervalSeconds", StringComparison.Ordinal);
            },
            Cancel
        );
        Assert.Collection(
            JsonSerializer.Deserialize<ClusterStatus>(status!.Output, JsonSerializerOptions.Web)!.Problems!,
            static problem => Assert.Matches("--certificate of n1 expires in (3 h|2 h 5. min)", problem.Summary),
            static problem => Assert.Matches("--peer-certificate of n1 expires in (3 h|2 h 5. min)", problem.Summary)
        );
    }

    private static async Task AssertHeldUntilReportedAsync(RealCluster cluster, RawRedis right)
    {
        using var client = cluster[2].Connect();
        using var wrong = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        await Polling.UntilAsync(
            "the clock is reported, and both nodes serve",
            async () =>
            {
                var isReported = (await client.StatusAsync(Cancel)).Problems is [{ Kind: ClusterProblem.ClockSkew, Nodes: ["n1"] }];
                string[] replies = [.. TakeLocks(wrong), .. TakeLocks(right)];
                Assert.DoesNotContain(replies, IsOk);
                return isReported && replies.All(IsNull) && IsOk(wrong.Ask("set", "session", "v", "ex", "600"));
            },
            Cancel
        );
        Assert.Contains("mine", wrong.Ask("get", "lock0"), StringComparison.Ordinal);
        Assert.InRange(int.Parse(right.Ask("ttl", "session")[1..], CultureInfo.InvariantCulture), 1, 610);
    }

    private static string[] TakeLocks(RawRedis redis) =>
        [.. Enumerable.Range(0, Locks).Select(number => redis.Ask("set", $"lock{number}", "mine", "nx", "ex", "1800"))];

    private static bool IsOk(string reply) => reply.StartsWith("+OK", StringComparison.Ordinal);

    private static bool IsNull(string reply) => reply.StartsWith("$-1", StringComparison.Ordinal);

    // The node must never read a file that is half written.
    private void SetClock(string offset)
    {
        File.WriteAllText(ClockFile + ".new", offset);
        File.Move(ClockFile + ".new", ClockFile, overwrite: true);
    }
}
