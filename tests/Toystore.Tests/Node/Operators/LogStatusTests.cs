using System.Diagnostics.Metrics;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Operators;

/// <summary>The log in the status and in the metrics.</summary>
public sealed class LogStatusTests
{
    [Fact]
    public void Every_member_names_the_leader_and_the_voters_even_if_it_does_not_vote() =>
        LogWorld.Run(new ClusterShape(Members: 4), static async cluster =>
        {
            foreach (var node in cluster.Nodes)
            {
                var log = (await node.Engine.View.StatusAsync()).Log!;
                Assert.Equal(("n1", 3, 2), (log.Leader, log.Voters.Count, log.Needed));
                Assert.Equal(cluster.Nodes[0].Id, await node.Engine.View.Log.FindLeaderAsync());
            }
        });

    [Fact]
    public void A_status_waits_for_the_first_election() =>
        TestCluster.Run(static async cluster =>
        {
            Assert.True((await StatusAsync(cluster, 2)).Healthy);
        });

    [Fact]
    public void After_a_takeover_only_the_side_without_a_majority_has_a_problem() =>
        LogWorld.Run(static async cluster =>
        {
            cluster.Isolate(0, Passage.LoseRequest);
            await cluster.PassAsync(3000);
            var status = await ProblemTests.AssertOneAsync(
                cluster,
                ClusterProblem.NoMajority,
                "2 of its 3 voters, and n1 finds 1",
                "n2, n3"
            );
            Assert.Null(status.Log!.Leader);
            status = await StatusAsync(cluster, 2);
            Assert.Equal(("n2", null), (status.Log!.Leader, status.Problems));

            cluster.Heal();
            await cluster.PassAsync(5000);
            status = await StatusAsync(cluster, 0);
            Assert.Equal(("n2", true), (status.Log!.Leader, status.Healthy));
        });

    [Fact]
    public void Voters_that_answer_but_elect_nobody_make_the_cluster_unhealthy() =>
        LogWorld.Run(static async cluster =>
        {
            cluster.Refuse(static (request, _) => request is PeerRequest.ToVoter);
            await cluster.PassAsync(3000);
            Assert.False((await ProblemTests.AssertOneAsync(cluster, ClusterProblem.NoLeader, "No voter leads", "links")).Healthy);
        });

    [Fact]
    public void Owners_for_which_writes_wait_are_named_until_they_have_caught_up()
    {
        using var meter = new Meter(nameof(LogStatusTests));
        LogWorld.Run(new ClusterShape { Meter = meter }, async cluster =>
        {
            cluster.Delay(0, static request => request is PeerRequest.ToOwner, 300, 1, 2);
            for (var key = 0; key < 24; key++)
            {
                await cluster.AskAsync(0, $"setrange k{key} 1000000 x");
            }

            await cluster.PassAsync(1100);
            var status = await ProblemTests.AssertOneAsync(cluster, ClusterProblem.LaggingOwners, "faster than n2, n3 can", "disks");
            Assert.True(status.Healthy);
            Assert.Equal(1, Read(meter, "stalled"));
            Assert.InRange(Read(meter, "backlog"), 16e6, 25e6);

            await cluster.PassAsync(20_000);
            await ProblemTests.AssertNoneAsync(cluster);
            Assert.Equal((0, 0), (Read(meter, "stalled"), Read(meter, "backlog")));
        });
    }

    [Fact]
    public void A_restarted_member_is_behind_until_it_has_the_records_that_the_log_has_cut() =>
        LogWorld.Run(static async cluster =>
        {
            Assert.Null(await BehindAsync());
            await cluster.StopAsync(2);
            await cluster.AskAsync(0, "incr n");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Refuse(static (request, _) => request is PeerRequest.Rounds);
            await cluster.StartAsync(2);
            await cluster.PassAsync(5000);
            Assert.True((await cluster.CopyAsync(2, "n")).IsEmpty);
            Assert.InRange((await BehindAsync())!["n3"], 13, 16);

            cluster.Refuse(static (_, _) => false);
            await cluster.PassAsync(30_000);
            Assert.False((await cluster.CopyAsync(2, "n")).IsEmpty);
            Assert.Null(await BehindAsync());

            async Task<IReadOnlyDictionary<string, double>?> BehindAsync() =>
                (await cluster.Nodes[1].Engine.View.HintsAsync()).SecondsBehind;
        });

    [Fact]
    public void A_member_is_behind_while_it_has_a_write_that_the_log_lacks() =>
        LogWorld.Run(static async cluster =>
        {
            cluster.Refuse(static (request, _) => request is PeerRequest.RunBatch or PeerRequest.Store);
            await cluster.PutAsync(2, "k", "v", w: 1);
            await cluster.PassAsync(3000);
            Assert.Equal(["n3"], (await cluster.Nodes[0].Engine.View.HintsAsync()).Behind);
        });

    [Fact]
    public void A_deposed_leader_reports_that_it_has_led_once()
    {
        using var meter = new Meter(nameof(LogStatusTests));
        LogWorld.Run(new ClusterShape { Meter = meter }, async cluster =>
        {
            Assert.Equal((1, 1), (Read(meter, "active"), Read(meter, "takeovers")));
            cluster.Isolate(0);
            await cluster.PassAsync(3000);
            Assert.Equal((0, 1), (Read(meter, "active"), Read(meter, "takeovers")));
        });
    }

    private static ValueTask<ClusterStatus> StatusAsync(TestCluster cluster, int node) => cluster.Nodes[node].Engine.View.StatusAsync();

    private static double Read(Meter meter, string name) => MeterReading.Collect(meter).Heard[$"toystore.leader.{name}"];
}
