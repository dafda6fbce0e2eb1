using System.Text.Json;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Dev;

/// <summary>What tests of <c>toystore dev</c> share: five nodes at ports of their own.</summary>
public abstract class LocalClusterTests : RealProcessTests
{
    /// <summary>What is added to the usual ports.</summary>
    protected int Offset { get; } =
        FreePorts.TakeFirst(from door in (int[])[6100, 7100, 8100, 9100] from node in Enumerable.Range(1, 7) select door - 6100 + node)
        - 6100;

    /// <summary>The cluster's directory.</summary>
    protected string Data => Path.Combine(Root, "data");

    /// <inheritdoc/>
    protected override IEnumerable<string> LogFiles =>
        Directory.Exists(Data) ? Directory.GetDirectories(Data).Select(static node => Path.Combine(node, "log")).Where(File.Exists) : [];

    /// <summary>Starts the cluster, or starts it again.</summary>
    internal Task<RunningProcess> StartAsync(params KeyValuePair<string, string>[] environment) => StartWithAsync([], environment);

    /// <summary>Starts the cluster with further options, which may ask for up to seven nodes.</summary>
    internal async Task<RunningProcess> StartWithAsync(string[] options, params KeyValuePair<string, string>[] environment)
    {
        var dev = Keep(
            RunningProcess.Start(
                Dotnet.Host,
                [Dotnet.ToystoreDll, "dev", "--data", Data, "--port-offset", $"{Offset}", .. options],
                environment: HasManyProcessors ? [RealNode.ManyProcessors, .. environment] : environment
            )
        );
        await Polling.UntilAsync(
            "dev has started its nodes",
            () => dev.Text.Contains("Ctrl-C stops", StringComparison.Ordinal) || !dev.IsRunning,
            Cancel
        );
        Assert.True(dev.IsRunning, "dev has ended");
        return dev;
    }

    /// <summary>Its founders, and where each listens for HTTP.</summary>
    protected List<(string Id, string Http)> Members() =>
        [
            .. JsonElement
                .Parse(File.ReadAllText(Path.Combine(Data, "cluster.json")))
                .GetProperty("members")
                .EnumerateArray()
                .Select(member => (member.GetProperty("id").GetString()!, member.GetProperty("http").GetString()!)),
        ];
}
