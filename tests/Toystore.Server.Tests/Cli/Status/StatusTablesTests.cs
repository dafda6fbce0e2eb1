using System.Text.Json;
using Toystore.Cli;
using Toystore.Cli.Status;
using Toystore.Tests.Client;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Cli.Status;

public sealed class StatusTablesTests
{
    private const string NoBackups = "No backups are scheduled.";

    private static readonly ClusterStatus Well = JsonSerializer.Deserialize<ClusterStatus>(Samples.StatusJson, JsonSerializerOptions.Web)!;

    [Fact]
    public void The_status_begins_with_its_sentence_and_its_problems()
    {
        var status = Well with
        {
            Warnings = ["Settings differ."],
            Problems = [new(ClusterProblem.LaggingOwners, [], "n1 is busy.", "Add nodes.")],
        };

        Assert.Equal(["All is well.", "Settings differ.", "n1 is busy.", "  Remedy: Add nodes."], LinesAboveTheTables(status));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void A_healthy_status_is_one_table_without_incarnations_and_epochs(bool isHealthy, int tables)
    {
        using var terminal = new TestTerminal();
        terminal.Open().Tables.Write(StatusTables.Of(Well with { Healthy = isHealthy }));

        Assert.Equal(tables, terminal.Output.Count('╭'));
        Assert.Equal(!isHealthy, terminal.Output.Contains("incarnation", StringComparison.Ordinal));
        Assert.Equal(!isHealthy, terminal.Output.Contains("epoch", StringComparison.Ordinal));
    }

    [Fact]
    public void A_cluster_that_awaits_its_upgrade_says_so_first_and_once()
    {
        var status = Well with
        {
            Summary = "The level is old. Start n3.",
            Warnings = ["Settings differ."],
            Problems = [new(ClusterProblem.UnfinishedUpgrade, ["n3"], "The level is old.", "Start n3.")],
        };

        Assert.Equal(["The level is old.", "  Remedy: Start n3.", "Settings differ."], LinesAboveTheTables(status));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cluster_without_a_backup_schedule_is_told_so_and_stays_healthy(bool hasSchedule)
    {
        await using var server = await GuardedServer.StartAsync(node =>
            node.Backup.To = hasSchedule ? Path.Combine(node.DataDirectory!, "backups") : null
        );
        using var terminal = new TestTerminal { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };

        Assert.Equal(ExitCode.Done, await terminal.RunAsync("status", "--node", server.Address.Authority));
        Assert.Contains("leader n1, voters n1", terminal.Output, StringComparison.Ordinal);

        Assert.StartsWith("The only node is up.", terminal.Output, StringComparison.Ordinal);
        Assert.Equal(!hasSchedule, terminal.Output.Split('╭')[0].Contains(NoBackups, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("0.8.0+a 0.8.0+a 0.8.0+a", null)]
    [InlineData("0.8.0+a 0.9.0+b 0.8.0+a", "0.8.0 (n1, n3), 0.9.0 (n2)")]
    [InlineData("0.8.0+a 0.8.0+a 0.8.0+b", "0.8.0+a (n1, n2), 0.8.0+b (n3)")]
    public void The_status_says_which_nodes_run_which_version_if_they_differ(string versions, string? said)
    {
        var member = Well.Members[0];
        var members = versions
            .Split(' ')
            .Select((version, index) => member with { Id = $"n{index + 1}", Node = member.Node! with { Version = version } });

        var lines = LinesAboveTheTables(Well with { Members = [.. members] });

        Assert.Equal(said is null ? ["All is well."] : ["All is well.", $"The nodes run different versions: {said}."], lines);
    }

    [Fact]
    public void Nodes_that_do_not_report_their_schedule_are_not_said_to_have_none() =>
        Assert.Equal(["All is well."], LinesAboveTheTables(Well));

    private static string[] LinesAboveTheTables(ClusterStatus status)
    {
        using var terminal = new TestTerminal();
        terminal.Open().Tables.Write(StatusTables.Of(status));
        return [.. terminal.Output.Split('╭')[0].TrimEnd().Split('\n').Select(static line => line.TrimEnd())];
    }
}
