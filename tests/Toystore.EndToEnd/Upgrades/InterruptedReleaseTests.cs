using Toystore.Core;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>
/// All nodes of a release were killed in the middle of their work, and this build is started on their directories. Nobody does anything
/// else. During the recording, a stopped node keeps the move or the refill from ending before the kill, however fast the machine is.
/// </summary>
public sealed class InterruptedReleaseTests : KilledClusterTests
{
    private const int KeysBefore = 300;
    private const int AttemptsMax = 10;

    private static readonly (StepKind, bool)[] Clients =
    [
        (StepKind.Increments, false),
        (StepKind.PushesAndPops, false),
        .. Enumerable.Repeat((StepKind.Transfers, false), 3),
    ];

    /// <summary>The releases, and the level at which each founds a cluster.</summary>
    public static TheoryData<string, int> Releases =>
        [
            new("5999143", 1),
            new TheoryDataRow<string, int>("056d2e3", 5).WithTrait("Category", "FullCheck"),
            new("f0b1760", 6),
            new TheoryDataRow<string, int>("cecd115", 7).WithTrait("Category", "FullCheck"),
            new("0.9.0", 7),
            new("0.10.0", 8),
        ];

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Transactions_are_whole_hints_arrive_and_the_move_ends(string release, int level)
    {
        var archive = new ReleasedArchive(release, "move.tar.br");
        if (archive.AwaitsRecording)
        {
            await RecordMoveAsync(archive);
        }

        var cluster = await UnpackAsync(archive, level);
        var acknowledged = Acknowledgements.Read(cluster);
        RealNode[] staying = [cluster[1], cluster[2], cluster[4]];
        await StartThisBuildAsync(cluster, staying);
        using var client = cluster[1].Connect();
        await Polling.UntilAsync(
            "n3 has left, and nothing moves",
            async () =>
                await client.MovesAsync(Cancel) is { Settled: true } moves
                && moves.Members.Select(static member => member.Id).SequenceEqual(staying.Select(static node => node.Id)),
            Cancel
        );
        await ExpectWholeAsync(staying, acknowledged);

        // This build has run no write so far, so a vote that it recovers is one of the release.
        if (level is >= ClusterLevel.OfBallots and < ClusterLevel.OfLog)
        {
            var printed = string.Concat(cluster.Nodes.Select(static node => node.Process.Text));
            Assert.Matches("with [1-9][0-9]* records of interrupted operations", printed);
        }

        await acknowledged.DeleteStepsAsync(cluster[4]);
    }

    [Theory]
    [MemberData(nameof(Releases))]
    [FullCheck]
    public async Task The_refill_of_a_wiped_node_ends(string release, int level)
    {
        var archive = new ReleasedArchive(release, "refill.tar.br");
        if (archive.AwaitsRecording)
        {
            await RecordRefillAsync(archive);
        }

        var cluster = await UnpackAsync(archive, level);
        var acknowledged = Acknowledgements.Read(cluster);
        await StartThisBuildAsync(cluster, cluster.Nodes);
        await RealCluster.UntilStatusAsync(
            cluster[1],
            "all nodes have all their slots",
            static status => status.Members.All(static member => member.Node is { SlotsUnknown: 0 }),
            Cancel
        );
        await ExpectWholeAsync(cluster.Nodes, acknowledged);
        await acknowledged.DeleteStepsAsync(cluster[4]);
    }

    private static async Task ExpectWholeAsync(IReadOnlyList<RealNode> nodes, Acknowledgements acknowledged)
    {
        await Copies.UntilNoHintsAsync(nodes[0]);
        await Copies.UntilEqualAsync(nodes[0]);
        foreach (var node in nodes)
        {
            await acknowledged.CheckValuesAsync(node, r: 1);
            await acknowledged.ReadStepsAsync(node);
        }
    }

    private async Task RecordMoveAsync(ReleasedArchive archive)
    {
        for (var attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            var history = new WriteHistory();
            var cluster = await StartRecordedAsync(new ClusterShape(4));
            var leaving = cluster[3];
            var stopped = cluster[4];
            using var client = cluster[1].Connect();
            await stopped.StopAsync(Cancel);
            await Copies.WriteAsync(cluster[1], history, KeysBefore, longest: 500);

            // n1 and n2 begin to copy their shares of n3's slots, and n4 cannot.
            (await cluster[1].RunAsync("cluster", "leave", leaving.Id, "--timeout", "60s")).Expect(0);
            var steps = new StepLoad([cluster[1], cluster[2], leaving], Clients);
            await Polling.UntilAsync(
                "slots move, and hints wait for n4",
                async () =>
                    await client.MovesAsync(Cancel) is { SlotsMoving: > 0 }
                    && (await client.HintsAsync(Cancel)).Kept.Any(kept => kept.Target == stopped.Id),
                Cancel
            );
            await UntilWrittenBehindAsync();
            await steps.UntilBusyAsync();
            await cluster.KillAllAsync();

            var acknowledged = new Acknowledgements(history.Remaining(), await steps.UntilEndedAsync());
            if ((await OpenTransaction.FindAsync(cluster, acknowledged.Steps)).Contains(Interruption.OnlyInLog))
            {
                acknowledged.Write(cluster);
                await archive.WriteAsync(cluster.Folder);
                return;
            }
        }

        Assert.Fail($"None of {AttemptsMax} kills left a transfer that only the log has.");
    }

    private async Task RecordRefillAsync(ReleasedArchive archive)
    {
        var history = new WriteHistory();
        var cluster = await StartRecordedAsync(new ClusterShape(4));
        var stopped = cluster[3];
        var wiped = cluster[4];
        await Copies.WriteAsync(cluster[1], history, KeysBefore, longest: 500);
        var steps = new StepLoad([wiped], Clients);
        await steps.UntilBusyAsync();
        await wiped.StopAsync(Cancel);
        var acknowledged = new Acknowledgements(history.Remaining(), await steps.UntilEndedAsync());
        await stopped.StopAsync(Cancel);
        Directory.Delete(wiped.DataDirectory, recursive: true);

        // A slot is refilled from both of its other owners, so those that n4 shares with n3 have to wait.
        wiped.Start();
        await RealCluster.UntilStatusAsync(
            cluster[1],
            "n4 has some of its slots again, but not all",
            status =>
                status.Members.Single(member => member.Id == wiped.Id) is { Node.SlotsUnknown: > 0 } own
                && own.Node.SlotsUnknown < own.Slots,
            Cancel
        );
        await cluster.KillAllAsync();
        acknowledged.Write(cluster);
        await archive.WriteAsync(cluster.Folder);
    }
}
