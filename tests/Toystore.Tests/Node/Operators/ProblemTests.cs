using System.Diagnostics.Metrics;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Backup;
using Toystore.Node.Logs;
using Toystore.Node.Operators;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Backup;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Operators;

/// <summary>The problems in the status. <see cref="ReloadTests"/> has collections that do not fit.</summary>
public sealed class ProblemTests
{
    private const int Minute = 60_000;

    private static readonly ClusterShape Three = new();

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(3, true)]
    public void A_new_or_idle_cluster_has_no_problem(int members, bool hasDeleted) =>
        TestCluster.Run(Three with { Members = members }, async cluster =>
        {
            if (hasDeleted)
            {
                await cluster[0].DeleteAsync("k", new WriteOptions { Context = await cluster.PutAsync(0, "k", "v") });
            }

            for (var minutes = 0; minutes < 90; minutes += 5)
            {
                await AssertNoneAsync(cluster);
                await cluster.PassAsync(5 * Minute);
            }
        });

    [Theory]
    [InlineData(60, "n3 is 1 min ahead")]
    [InlineData(-7200, "n3 is 2 h behind")]
    public void A_wrong_clock_makes_the_cluster_unhealthy(int seconds, string text) => TestCluster.Run(Three, async cluster =>
        {
            cluster.Nodes[2].Clock.Ahead = TimeSpan.FromSeconds(seconds);
            await cluster.PassAsync(11_000);
            Assert.False((await AssertOneAsync(cluster, ClusterProblem.ClockSkew, text, "NTP")).Healthy);
            cluster.Nodes[2].Clock.Ahead = TimeSpan.Zero;
            await cluster.PassAsync(2000);
            await AssertNoneAsync(cluster);
        });

    [Fact]
    public void Two_members_that_start_with_different_clocks_say_so_and_keep_serving() =>
        TestCluster.Run(Three with { Members = 2 }, async cluster =>
        {
            await Task.WhenAll(cluster.StopAsync(0), cluster.StopAsync(1));
            cluster.Nodes[1].Clock.Ahead = TimeSpan.FromSeconds(60);
            await Task.WhenAll(cluster.StartAsync(0), cluster.StartAsync(1));
            await cluster.PassAsync(5000);
            Assert.False((await AssertOneAsync(cluster, ClusterProblem.ClockSkew, "differ by 1 min", "every machine")).Healthy);
            Assert.Equal("1", await cluster.AskAsync(1, "incr k"));
        });

    [Fact]
    public void A_floor_stalls_while_a_member_is_away() => TestCluster.Run(Three, async cluster =>
        {
            await cluster.PassAsync(3 * Minute);
            await cluster.StopAsync(2);
            await cluster[0].DeleteAsync("k", new WriteOptions { Context = await cluster.PutAsync(0, "k", "v") });
            await cluster.PassAsync(75 * Minute);
            await AssertOneAsync(cluster, ClusterProblem.StalledFloor, "has not risen", "start or replace n3");
            await cluster.StartAsync(2);
            await cluster.PassAsync(15 * Minute);
            await AssertNoneAsync(cluster);
        });

    [Fact]
    public void A_disk_that_crawls_is_named_until_it_has_been_fast_for_a_while()
    {
        using var meter = new Meter(nameof(ProblemTests));
        TestCluster.Run(Three with { Meter = meter }, async cluster =>
        {
            var writeTime = TimeSpan.FromMilliseconds(700);
            cluster.Nodes[0].Store.MeasureWrites = () => writeTime;
            await cluster.PassAsync(500);
            await AssertNoneAsync(cluster);
            await cluster.PassAsync(1000);
            await AssertOneAsync(cluster, ClusterProblem.SlowDisk, "The disk of n1 is slow: a write takes 700 ms.", "latency");

            writeTime = TimeSpan.Zero;
            await cluster.PassAsync(3000);
            await AssertOneAsync(cluster, ClusterProblem.SlowDisk, "The disk of n1 was slow", "latency");
            Assert.Equal(1, MeterReading.Collect(meter).Heard["toystore.store.slow"]);
            await cluster.PassAsync(30_000);
            await AssertNoneAsync(cluster);
            Assert.Equal(0, MeterReading.Collect(meter).Heard["toystore.store.slow"]);
        });
    }

    [Fact]
    public void A_backup_that_takes_longer_than_the_interval_gives_the_next_one_as_long()
    {
        BackupSchedule? schedule = null;
        TestCluster.Run(Three with { Members = 1, Seams = seams => seams with { BackupAge = () => schedule?.Age } }, async cluster =>
        {
            var place = new MemoryPlace(cluster.Time);
            var archive = new Archive(place, $"{cluster.ClusterId}", BackupKey.None);
            var source = new RetryingCluster(cluster.Nodes[0].Engine.Backup, TimeSpan.FromSeconds(3), cluster.Time);
            var slow = await BackupRun.BeginAsync(source, archive, "", isFull: false, CancellationToken.None);
            await cluster.PassAsync(10 * Minute);
            await slow.FinishAsync(CancellationToken.None);

            place.ChangesLeft = 0;
            var options = new BackupOptions { Every = TimeSpan.FromMinutes(5) };
            await using var running = schedule = new BackupSchedule(options, archive, source, static () => 0, new FakeLogger());
            running.Start();
            await cluster.PassAsync(10 * Minute);
            await AssertNoneAsync(cluster);
            await cluster.PassAsync(8 * Minute);
            await AssertOneAsync(cluster, ClusterProblem.OverdueBackup, "no complete backup", "toystore backup");
        });
    }

    [Fact]
    public void A_backup_is_overdue_while_its_destination_is_full()
    {
        BackupSchedule? schedule = null;
        TestCluster.Run(Three with { Members = 1, Seams = seams => seams with { BackupAge = () => schedule?.Age } }, async cluster =>
        {
            var place = new MemoryPlace(cluster.Time) { ChangesLeft = 0 };
            await using var running = schedule = new BackupSchedule(
                new BackupOptions { Every = TimeSpan.FromMinutes(5) },
                new Archive(place, $"{cluster.ClusterId}", BackupKey.None),
                new RetryingCluster(cluster.Nodes[0].Engine.Backup, TimeSpan.FromSeconds(3), cluster.Time),
                static () => 0,
                new FakeLogger()
            );
            running.Start();
            await cluster.PassAsync(14 * Minute);
            await AssertNoneAsync(cluster);
            await cluster.PassAsync(2 * Minute);
            await AssertOneAsync(cluster, ClusterProblem.OverdueBackup, "for 16 min", "toystore backup");
            place.ChangesLeft = int.MaxValue;
            await cluster.PassAsync(2 * Minute);
            await AssertNoneAsync(cluster);
        });
    }

    [Theory]
    [InlineData("certificate", 365, 31, null, null)]
    [InlineData("certificate", 90, 29, null, null)]
    [InlineData("certificate", 365, 29, "--certificate of n1, n2, n3 expires in 29 d", "Renew it")]
    [InlineData("peer-ca", 3650, -1, "has expired", "new authority")]
    public void The_notice_for_a_certificate_depends_on_its_lifetime(string setting, int days, int daysLeft, string? text, string? remedy)
    {
        List<CertificateStatus> certificates = [];
        TestCluster.Run(Three with { Seams = seams => seams with { Certificates = () => certificates } }, async cluster =>
        {
            var end = cluster.Time.GetUtcNow().AddDays(daysLeft);
            certificates.Add(new CertificateStatus(setting, end.AddDays(-days), end));
            if (text is null)
            {
                await AssertNoneAsync(cluster);
            }
            else
            {
                await AssertOneAsync(cluster, ClusterProblem.ExpiringCertificate, text, remedy!);
            }
        });
    }

    [Theory]
    [InlineData(3, 60, null)]
    [InlineData(3, 61, ClusterProblem.LaggingRegion)]
    [InlineData(2, 61, null)]
    [InlineData(0, 61, ClusterProblem.UnreachableRegion)]
    public void A_region_lags_only_if_all_its_members_answer(int up, double lag, string? kind)
    {
        var status = new ClusterStatus("", "", "n1", true, "", 3, 3, 2, 2, [])
        {
            Layout = new LayoutStatus([new RegionStatus("west", "follower", 3, up, 0, lag, "")], [], [], 0),
        };
        var topology = Clusters.Topology(Clusters.Of(3));
        Assert.Equal(kind, ProblemRules.Find(status, topology, default).SingleOrDefault()?.Kind);
    }

    [Theory]
    [InlineData(6, "All", 0.3, null)]
    [InlineData(6, "All", 0.5, "run `toystore cluster set order slot`")]
    [InlineData(3, "All", 0.5, "Add nodes. If your programs")]
    [InlineData(3, "Slot", 0.5, "toystore serve --join")]
    [InlineData(6, "Slot", 0.5, "one hash tag")]
    public void A_busy_leader_is_reported_with_the_step_that_spreads_its_work(int members, string order, double load, string? remedy)
    {
        var leader = new NodeStatus("1", 1, 1, 1, 1, 1, 0, 0, 0, 0, 0, 0, 0, 0, "fsync", null) { LeaderLoad = load };
        var all = Enumerable
            .Range(1, members)
            .Select(number => new MemberStatus($"n{number}", "z", 1, "", null, null, 1, true, null, number == 1 ? leader : null));
        var status = new ClusterStatus("", "", "n1", true, "", 3, 3, 2, 2, [.. all]);
        var topology = Clusters.Topology(Clusters.Of(members)).FoundedAt(ClusterLevel.Newest);
        topology = topology.With(topology.Settings with { Order = Enum.Parse<CommandOrder>(order) });

        var problem = ProblemRules.Find(status, topology, default).SingleOrDefault(static each => each.Kind == ClusterProblem.BusyLeader);
        Assert.Equal(remedy is null, problem is null);
        Assert.Contains(remedy ?? "", problem?.Remedy ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void A_leaders_load_is_its_share_of_the_last_ten_seconds()
    {
        var time = new FakeTimeProvider();
        var load = new LoopLoad(time);
        foreach (var isLeading in (bool[])[true, false])
        {
            for (var turn = 0; turn < 10; turn++)
            {
                time.Advance(TimeSpan.FromMilliseconds(400));
                var beganAt = time.GetTimestamp();
                time.Advance(TimeSpan.FromMilliseconds(600));
                load.Add(beganAt, isLeading);
            }

            Assert.Equal(isLeading ? 0.6 : 0, load.Share, precision: 3);
        }
    }

    [Fact]
    public void Nine_members_with_mixed_owners_are_told_of_the_relayout_and_stay_healthy() => TestCluster.Run(new(9), async cluster =>
        {
            await AssertOneAsync(cluster, ClusterProblem.ManyOwnerSets, "84 different sets of owners", "toystore cluster relayout --plan");
            Assert.True((await cluster.Nodes[0].Engine.View.StatusAsync()).Healthy);
        });

    [Theory]
    [InlineData(5, false)]
    [InlineData(10, true)]
    public void Few_owner_sets_are_no_problem(int members, bool isLaidOut) =>
        TestCluster.Run(new(members) { IsLaidOut = isLaidOut }, AssertNoneAsync);

    internal static async Task AssertNoneAsync(TestCluster cluster) =>
        Assert.Null((await cluster.Nodes[0].Engine.View.StatusAsync()).Problems);

    internal static async Task<ClusterStatus> AssertOneAsync(TestCluster cluster, string kind, string summary, string remedy)
    {
        var status = await cluster.Nodes[0].Engine.View.StatusAsync();
        var problem = Assert.Single(status.Problems ?? []);
        Assert.Equal(kind, problem.Kind);
        Assert.Contains(summary, problem.Summary, StringComparison.Ordinal);
        Assert.Contains(remedy, problem.Remedy, StringComparison.Ordinal);
        return status;
    }
}
