using Toystore.Cli.Status;

namespace Toystore.Tests.Cli.Status;

public sealed class StatusTablesTests
{
    [Fact]
    public void The_upgrade_of_a_release_that_reports_no_problems_is_shown()
    {
        const string Summary = "The upgrade to level 6 is not finished.";
        var status = new ClusterStatus("", "a.1", "n1", true, "", 3, 3, 2, 2, [])
        {
            Upgrade = new UpgradeStatus(Summary, 6, "", [], [], []),
        };
        using var terminal = new TestTerminal();

        terminal.Open().Tables.Write(StatusTables.Of(status));

        Assert.Contains(Summary, terminal.Output, StringComparison.Ordinal);
    }
}
