using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Serve;

/// <summary>What a supervisor sees of a node that it stops.</summary>
public sealed class StopTests : RealProcessTests
{
    [Fact]
    public async Task A_node_that_is_stopped_during_startup_exits_cleanly()
    {
        var node = NewCluster(new ClusterShape(1) { LogLevel = "Debug" })[1];
        node.Start();
        await Polling.UntilAsync(
            "it has begun to start",
            () => node.Text.Contains("Listening for peers", StringComparison.Ordinal),
            Cancel
        );
        await node.StopAsync(Cancel);
    }

    [Fact]
    public async Task A_node_that_has_shown_its_console_leaves_no_warning_and_nothing_in_the_home_directory()
    {
        var home = Directory.CreateDirectory(Path.Combine(Root, "home"));
        var node = NewCluster(new ClusterShape(1))[1];
        node.Variables = [$"HOME={home.FullName}"];
        await node.StartAsync(Cancel);
        using var http = new HttpClient();
        Assert.Contains("<html", await http.GetStringAsync(new Uri(node.Http, "/console/"), Cancel), StringComparison.Ordinal);
        await node.StopAsync(Cancel);

        Assert.Empty(home.EnumerateFileSystemInfos());
        Assert.DoesNotContain("warn: Microsoft", node.Text, StringComparison.Ordinal);
    }
}
