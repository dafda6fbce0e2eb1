using Toystore.Core;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Workloads;
using static Toystore.EndToEnd.Upgrades.Interruption;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>
/// All nodes of a release were killed in the middle of transactions, and this build is started on their directories, with the cluster's
/// first key. Each row names the open transactions that its archive must have.
/// </summary>
public sealed class OpenVoteTests : KilledClusterTests
{
    private const int KeysBefore = 30;
    private const int ClientsOfKind = 6;
    private const int AttemptsMax = 100;

    [Theory]
    [InlineData("0.9.0", 7, "all", 3, OneVote, OneVoteAcross)]
    [InlineData("0.9.0", 7, "slot", 3, TwoVotes, TwoVotesAcross)]
    [InlineData("0.9.0", 7, "all", 5, OneCopy, HalfStored)]
    [InlineData("0.9.0", 7, "slot", 5, TwoVotes, HalfVoted)]
    [InlineData("0.10.0", 8, "all", 3, OnlyInLog)]
    [InlineData("0.10.0", 8, "slot", 5, OnlyInLog)]
    public async Task Acknowledged_transactions_are_there_and_none_is_half_applied(
        string release,
        int level,
        string order,
        int nodes,
        params Interruption[] interruptions
    )
    {
        var archive = new ReleasedArchive(release, $"{(level < ClusterLevel.OfLog ? "votes" : "log")}-{order}-{nodes}.tar.br");
        if (archive.AwaitsRecording)
        {
            await RecordAsync(archive, order, nodes, interruptions);
        }

        var cluster = await UnpackAsync(archive, level);
        var acknowledged = Acknowledgements.Read(cluster);
        Assert.Empty(interruptions.Except(await OpenTransaction.FindAsync(cluster, acknowledged.Steps)));

        foreach (var node in cluster.Nodes)
        {
            node.Variables = [$"TOYSTORE_CLUSTER_KEYS={Convert.ToBase64String(new byte[32])}"];
        }

        await StartThisBuildAsync(cluster, cluster.Nodes);
        var settled = await acknowledged.ReadStepsAtomicallyAsync(cluster.Nodes[^1]);
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(settled, await acknowledged.ReadStepsAsync(node));
            Assert.Equal(settled, await acknowledged.ReadStepsAtomicallyAsync(node));
            await acknowledged.CheckValuesAsync(node, r: null);
        }

        await acknowledged.DeleteStepsAsync(cluster[1]);
        await cluster.KillAllAsync();
        Assert.Equal(0, await OpenTransaction.CountVotesAsync(cluster));
    }

    // The nodes of a cluster never die at the same instant. Pausing them first keeps the others from noticing that one has.
    private static async Task KillOneAfterTheOtherAsync(RealCluster cluster)
    {
        foreach (var node in cluster.Nodes.Shuffle())
        {
            node.Process.Pause();
            Thread.Sleep(Random.Shared.GetItems([0, 0, 2, 10, 40], 1)[0]);
        }

        await cluster.KillAllAsync();
    }

    private async Task RecordAsync(ReleasedArchive archive, string order, int nodes, Interruption[] interruptions)
    {
        // With three nodes all slots have the same owners, so it takes several shards for a node to store them apart.
        var shape = new ClusterShape(nodes)
        {
            InitialOrder = order,
            Policy = order == "all" ? "replace" : "siblings",
            HasManyProcessors = nodes == 3,
        };
        (StepKind, bool)[] clients =
        [
            .. from kind in (StepKind[])[StepKind.BookedTransfers, StepKind.ScriptedTransfers]
            from isOneSlot in (bool[])[true, false]
            from _ in Enumerable.Range(0, ClientsOfKind)
            select (kind, isOneSlot),
        ];
        for (var attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            var history = new WriteHistory();
            var cluster = await StartRecordedAsync(shape);
            await Copies.WriteAsync(cluster[1], history, KeysBefore, longest: 500);
            var steps = new StepLoad(cluster.Nodes, clients);
            await UntilWrittenBehindAsync();
            await steps.UntilBusyAsync();
            await KillOneAfterTheOtherAsync(cluster);

            var acknowledged = new Acknowledgements(history.Remaining(), await steps.UntilEndedAsync());
            var found = await OpenTransaction.FindAsync(cluster, acknowledged.Steps);
            if (!interruptions.Except(found).Any())
            {
                acknowledged.Write(cluster);
                await archive.WriteAsync(cluster.Folder);
                return;
            }
        }

        Assert.Fail($"None of {AttemptsMax} kills left {string.Join(" and ", interruptions)}.");
    }
}
