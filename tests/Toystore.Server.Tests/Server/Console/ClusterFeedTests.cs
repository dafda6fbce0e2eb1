using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

public sealed class ClusterFeedTests
{
    private static readonly NodeStatus Says = new(
        "1",
        1,
        10,
        1,
        100,
        100,
        0,
        0,
        0,
        0,
        0,
        0,
        BytesUsed: 100,
        BytesFree: 1L << 30,
        "fsync",
        null
    );
    private readonly ScriptedCluster _cluster = new() { Node = Says with { Reads = 1000 } };
    private readonly ManualTime _time = new();

    [Fact]
    public async Task Rates_come_first_from_the_history_of_the_node_and_then_from_the_last_two_polls()
    {
        using var feed = new ClusterFeed(_cluster, _time, _cluster, _cluster);
        using var watching = feed.Watch(static () => Task.CompletedTask);
        await UntilItRestsAsync();
        Assert.Equal(new Rate(1.5, 2, 0), feed.Now!.Rates["n1"]);

        _cluster.Node = Says with { Reads = 1600, Writes = 20 };
        _time.FireNext();
        await UntilItRestsAsync();
        Assert.Equal(new Rate(300, 10, 0), feed.Now.Rates["n1"]);
    }

    [Fact]
    public async Task Polling_stops_when_no_page_is_open()
    {
        using var feed = new ClusterFeed(_cluster, _time, _cluster, _cluster);
        var watching = feed.Watch(static () => Task.CompletedTask);
        await UntilItRestsAsync();
        watching.Dispose();
        Assert.Equal(0, _time.Armed);
    }

    private async Task UntilItRestsAsync()
    {
        while (_time.Armed == 0)
        {
            await Task.Delay(1, TestContext.Current.CancellationToken);
        }
    }
}
