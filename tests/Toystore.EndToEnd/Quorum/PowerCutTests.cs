using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;
using Toystore.EndToEnd.Workloads;
using Toystore.Tests.Storage;

namespace Toystore.EndToEnd.Quorum;

/// <summary>
/// Promise 1: an acknowledged write is never lost. Each of five nodes has a file system of its own, which drops all that was not synced
/// when the power is cut. Quorum writes and operations of the log are under way at that moment.
/// </summary>
[ManyProcessors]
public sealed class PowerCutTests : RealProcessTests
{
    private const int WritersPerNode = 2;
    private const int SharedKeys = 6;

    private static readonly (StepKind, bool)[] Clients =
    [
        (StepKind.BookedTransfers, false),
        (StepKind.ScriptedTransfers, false),
        (StepKind.BookedTransfers, true),
        (StepKind.PushesAndPops, false),
        (StepKind.Increments, false),
    ];

    private readonly Dictionary<RealNode, PowerCutDisk> _disks = [];
    private readonly WriteHistory _history = new();
    private readonly Random _random = new(20260727);

    [Theory]
    [InlineData(2)]
    [InlineData(5, Traits = ["Category", "FullCheck"])]
    public async Task Power_cuts_of_the_leader_and_of_all_nodes_lose_no_write_and_undo_no_delete(int rounds)
    {
        var cluster = await StartOnDisksAsync();
        Assert.Equal(4, Directory.GetDirectories(cluster[1].DataDirectory, "shard-*").Length);
        IReadOnlyList<StepSequence> earlier = [];
        for (var round = 1; round <= rounds; round++)
        {
            using var over = new CancellationTokenSource();
            var writers = WriteAsync(cluster, round, over.Token);
            var steps = new StepLoad(cluster.Nodes, Clients, $"steps{round}.");
            await steps.UntilBusyAsync();
            if (round % 2 == 0)
            {
                var leader = await cluster.LeaderAsync(Cancel);
                await CutPowerAsync([leader]);
                await steps.UntilMoreAsync(20);
                await leader.StartAsync(Cancel);
            }

            var until = _history.Acknowledged + _random.Next(20, 300);
            await Polling.UntilAsync("writes are acknowledged", () => _history.Acknowledged >= until || writers.IsCompleted, Cancel);
            await DeleteAsync(cluster, earlier, isLast: round == rounds);
            await CutPowerAsync(cluster.Nodes);
            await over.CancelAsync();
            var sequences = await steps.UntilEndedAsync();

            await cluster.StartAsync(Cancel);
            await writers; // a call that found its node gone has waited for it
            await CheckStepsAsync(AnyOf(cluster), sequences, deleted: earlier);
            await Copies.CheckAsync(AnyOf(cluster), _history, r: 2);
            await Copies.CheckAsync(AnyOf(cluster), _history, r: 3);
            earlier = sequences;
        }
    }

    private static async Task CheckStepsAsync(RealNode node, IReadOnlyList<StepSequence> kept, IReadOnlyList<StepSequence> deleted)
    {
        using var redis = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
        foreach (var sequence in kept)
        {
            Assert.Equal(await sequence.ReadAtomicallyAsync(redis, node), await sequence.ReadAsync(redis, node));
        }

        foreach (var sequence in deleted)
        {
            Assert.Equal(0, await (sequence with { Acknowledged = 0 }).ReadAsync(redis, node));
        }
    }

    private async Task<RealCluster> StartOnDisksAsync()
    {
        var cluster = NewCluster(new ClusterShape(5));
        foreach (var node in cluster.Nodes)
        {
            _disks[node] = KeepLongest(new Disk(new PowerCutDisk(mebibytes: 1024))).Mounted;
            Directory.CreateSymbolicLink(node.DataDirectory, Directory.CreateDirectory(_disks[node]["data"]).FullName);
            _disks[node].Freeze(); // syncs the directory
            _disks[node].Thaw();
        }

        await cluster.StartAsync(Cancel);
        return cluster;
    }

    private Task WriteAsync(RealCluster cluster, int round, CancellationToken ending) =>
        Task.WhenAll(
            from node in cluster.Nodes
            from number in Enumerable.Range(0, WritersPerNode)
            let writer = new Writer(node, $"r{round}/{node.Id}/{number}", new Random(_random.Next()), SharedKeys, _history)
            select writer.RunAsync(ending)
        );

    // The power is cut right afterwards, so only the log has the deletes of the sequences.
    private async Task DeleteAsync(RealCluster cluster, IReadOnlyList<StepSequence> sequences, bool isLast)
    {
        if (isLast)
        {
            await Copies.WriteAsync(AnyOf(cluster), _history, keys: 60, longest: 100);
        }

        using var redis = await RawRedis.ConnectAsync(AnyOf(cluster).RedisPort, Cancel);
        foreach (var sequence in sequences)
        {
            Assert.Empty(await sequence.DeleteAsync(redis));
        }
    }

    // All nodes stand still first, so that none notices the end of another.
    private async Task CutPowerAsync(IReadOnlyList<RealNode> nodes)
    {
        foreach (var node in nodes)
        {
            node.Process.Pause();
        }

        await Task.WhenAll(nodes.Select(static node => node.KillAsync()));
        foreach (var node in nodes)
        {
            _disks[node].CutPower();
        }
    }

    private RealNode AnyOf(RealCluster cluster) => cluster.Nodes[_random.Next(cluster.Nodes.Count)];

    private sealed record Disk(PowerCutDisk Mounted) : IAsyncDisposable
    {
        public ValueTask DisposeAsync()
        {
            Mounted.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
