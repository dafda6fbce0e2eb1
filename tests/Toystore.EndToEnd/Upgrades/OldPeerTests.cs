using Toystore.Core;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>A cluster of a release before 0.7.0, in which one member is not upgraded with the others.</summary>
[Collection(nameof(EarlierBuild))]
public sealed class OldPeerTests : RealProcessTests
{
    private const int KeysBefore = 100;

    private readonly WriteHistory _history = new();

    [Theory]
    [InlineData("5999143", 1)]
    [InlineData("f0b1760", 6)]
    public async Task Nodes_that_meet_an_older_release_say_what_to_do_and_can_go_back(string release, int level)
    {
        var cluster = await StartEarlierAsync(release, new ClusterShape(3));
        var earlier = cluster[1].Program;
        var old = cluster[3];
        RealNode[] upgraded = [cluster[1], cluster[2]];
        await Copies.WriteAsync(old, _history, KeysBefore, longest: 500);

        await RestartAsync(upgraded, Dotnet.ToystoreDll);
        foreach (var node in upgraded)
        {
            await ExpectWaitingAsync(node, level, "n3 runs an older release");
        }

        await RestartAsync(upgraded, earlier);
        foreach (var node in upgraded)
        {
            await node.ReadyAsync(Cancel);
            Assert.Equal(level, node.Level);
        }

        await RealCluster.UntilStatusAsync(old, "all is well", static status => status.Healthy, Cancel);
        await old.KillAsync();
        await Copies.CheckAsync(cluster[1], _history, r: null);
    }

    [Theory]
    [InlineData("5999143", 1)]
    [InlineData("056d2e3", 5)]
    [InlineData("f0b1760", 6)]
    public async Task One_command_opens_the_data_without_a_member_and_then_only_the_old_release_is_refused(string release, int level)
    {
        var cluster = await StartEarlierAsync(release, new ClusterShape(3));
        var earlier = cluster[1].Program;
        var gone = cluster[3];
        RealNode[] upgraded = [cluster[1], cluster[2]];
        await Copies.WriteAsync(gone, _history, KeysBefore, longest: 500);
        var steps = new StepLoad([gone], level);
        await steps.UntilBusyAsync();
        await gone.KillAsync();
        await steps.UntilEndedAsync();

        await RestartAsync(upgraded, Dotnet.ToystoreDll);
        foreach (var node in upgraded)
        {
            await ExpectWaitingAsync(node, level, "--without n3");
        }

        await Polling.UntilAsync(
            "the level is raised without n3",
            async () => (await cluster[1].RunAsync("cluster", "upgrade", "--finish", "--without", gone.Id)).ExitCode == 0,
            Cancel
        );
        await Task.WhenAll(upgraded.Select(static node => node.ReadyAsync(Cancel))); // without n3, each read needs both
        foreach (var node in upgraded)
        {
            await Copies.CheckAsync(node, _history, r: null);
            await steps.CheckAsync(node);
        }

        await ExpectRefusedAsync(gone, by: upgraded);
        await steps.DeleteAsync(cluster[1]);

        await gone.KillAsync();
        gone.Program = Dotnet.ToystoreDll;
        await gone.StartAsync(Cancel);
        await Copies.CheckAsync(gone, _history, r: null);
        await ExpectNoWayBackAsync(gone, earlier);
    }

    private static async Task RestartAsync(RealNode[] nodes, string program)
    {
        await Task.WhenAll(nodes.Select(static node => node.StopAsync(Cancel)));
        foreach (var node in nodes)
        {
            node.Program = program;
            node.Start();
        }
    }

    private static async Task ExpectWaitingAsync(RealNode node, int level, string reason)
    {
        var waiting = $"The cluster is at level {level}, and this release serves only at level {ClusterLevel.Newest}.";
        var status = await RealCluster.UntilStatusAsync(
            node,
            $"it waits: {reason}",
            status => status.Summary.Contains(reason, StringComparison.Ordinal),
            Cancel
        );
        Assert.StartsWith(waiting, status.Summary, StringComparison.Ordinal);
        Assert.Contains("toystore cluster upgrade --finish --without", status.Summary, StringComparison.Ordinal);
        Assert.Contains("UpgradeWithout", status.Summary, StringComparison.Ordinal);
        Assert.False(await node.IsReadyAsync(Cancel));

        using var redis = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
        Assert.Contains(waiting, redis.Ask("SET", "before/1", "refused"), StringComparison.Ordinal);
        Assert.Equal(level, node.Level);
    }

    private static async Task ExpectRefusedAsync(RealNode old, RealNode[] by)
    {
        old.Start();
        foreach (var node in by)
        {
            await Polling.UntilAsync(
                $"{node.Id} refuses {old.Id}",
                () => old.Process.Text.Contains($"{node.Id} refuses: {old.Id} runs an older release", StringComparison.Ordinal),
                Cancel
            );
            await node.ReadyAsync(Cancel);
        }
    }

    private static async Task ExpectNoWayBackAsync(RealNode node, string earlier)
    {
        await node.StopAsync(Cancel);
        var before = FilesOf(node);
        node.Program = earlier;
        node.Start();
        Assert.Contains("was written by a newer Toystore", (await node.Process.EndAsync(Cancel)).Expect(1).Error, StringComparison.Ordinal);
        Assert.Equal(before, FilesOf(node));
    }

    private static IEnumerable<string> FilesOf(RealNode node) =>
        [
            .. new DirectoryInfo(node.DataDirectory)
                .EnumerateFiles("*", SearchOption.AllDirectories)
                .Select(static file => $"{file.FullName} {file.Length} {file.LastWriteTimeUtc:O}")
                .Order(),
        ];
}
