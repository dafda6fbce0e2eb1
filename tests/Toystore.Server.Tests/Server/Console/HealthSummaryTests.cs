using Toystore.Queues;
using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

public sealed class HealthSummaryTests
{
    private static readonly MovesReport Settled = new("1.1", true, "Everything is where it belongs.", 0, 0, 0, 0, null, [], [], []);

    [Theory]
    [InlineData("dead", "The queue mail of database 2 has 1 dead letter.", "queues/dead?name=mail&db=2")]
    [InlineData("stranded", "The queue mail of database 2 has 3 jobs of Refund that no host can run.", "queues/queue?name=mail&db=2")]
    [InlineData("unattended", "The queue mail of database 2 has no host, and a job has waited for 2 min.", "queues/queue?name=mail&db=2")]
    [InlineData("behind", "The queue mail of database 2 is behind: a job has waited for 10 min.", "queues/queue?name=mail&db=2")]
    [InlineData("paused", "The queue mail of database 2 is paused.", "queues/queue?name=mail&db=2")]
    public void All_is_not_well_beside_a_queue_that_needs_attention(string trouble, string text, string page)
    {
        var sound = new QueueReport(default, new(3, 0, 0, 0), IsPaused: false, 0, TimeSpan.FromSeconds(5), [], [], []);
        var troubled = trouble switch
        {
            "dead" => sound with { Counts = new(0, 0, 0, 1) },
            "stranded" => sound with { Stranded = [new("Refund", 3)] },
            "unattended" => sound with { LongestWait = TimeSpan.FromMinutes(2) },
            "behind" => sound with { LongestWait = TimeSpan.FromMinutes(10), Hosts = [new("host", default, ["Mail"])] },
            _ => sound with { IsPaused = true },
        };
        SurveyedQueue[] queues = [new(new(0, "other"), sound, null), new(new(2, "mail"), troubled, null)];
        var summary = HealthSummary.Of(Cluster(Up("n1"), Up("n2"), Up("n3")), Settled, queues.SelectMany(static queue => queue.Findings()));
        Assert.Equal(Weight.Warning, summary.Weight);
        Assert.Equal([new(Weight.Warning, text, page)], summary.Findings);
    }

    [Fact]
    public void An_earlier_search_of_a_long_backlog_hides_no_stranded_jobs_at_its_front()
    {
        var whole = new QueueReport(default, new(5000, 0, 0, 0), IsPaused: false, 0, default, [], [], [new("Refund", 7)]);
        var front = whole with { Stranded = [new("Refund", 2), new("Sms", 1)], SearchedTo = new("1", "a") };
        Assert.Equal([new("Refund", 7), new("Sms", 1)], new SurveyedQueue(new(0, "q"), whole, null).Complete(front).Stranded);
    }

    [Fact]
    public void A_problem_is_shown_with_its_remedy_and_its_page()
    {
        ClusterProblem[] problems =
        [
            new(ClusterProblem.ClockSkew, ["n2"], "Ahead.", "Fix NTP."),
            new(ClusterProblem.OverdueBackup, [], "Old.", "Back up."),
        ];
        var summary = HealthSummary.Of(Cluster(Up("n1"), Up("n2"), Up("n3")) with { Problems = problems }, Settled);
        Assert.Equal(Weight.Warning, summary.Weight);
        Assert.Equal(
            [new(Weight.Warning, "Ahead. Fix NTP.", "nodes/n2"), new(Weight.Warning, "Old. Back up.", "backups")],
            summary.Findings
        );
    }

    [Fact]
    public void A_healthy_cluster_has_no_findings()
    {
        var summary = HealthSummary.Of(Cluster(Up("n1"), Up("n2"), Up("n3")), Settled);
        Assert.Equal((Weight.Good, "All is well: all 3 nodes are up, and every key has 3 copies."), (summary.Weight, summary.Sentence));
        Assert.Empty(summary.Findings);
    }

    [Theory]
    [InlineData("east", 3, nameof(Weight.Warning))]
    [InlineData("east", 2, nameof(Weight.Bad))] // for the local keys of west
    [InlineData("west", 3, nameof(Weight.Bad))]
    [InlineData("east west", 1, nameof(Weight.Warning))]
    [InlineData("east west", 3, nameof(Weight.Bad))]
    [InlineData("west east north", 3, nameof(Weight.Warning))]
    public void With_regions_the_severity_depends_on_which_of_them_vote(string voting, int downInWest, string weight)
    {
        var down = Enumerable.Range(4, downInWest).Select(i => Up($"n{i}") with { Reachable = false, Node = null });
        var layout = new LayoutStatus(
            [Region("east", 3), Region("north", 3), Region("west", 3 - downInWest)],
            voting.Split(' '),
            ["carts/"],
            0
        );
        Assert.Equal(weight, HealthSummary.Of(Cluster([Up("n1"), .. down]) with { Layout = layout }, Settled).Weight.ToString());

        static RegionStatus Region(string name, int up) => new(name, "voter", 3, up, 0, null, "");
    }

    [Theory]
    [InlineData(1, nameof(Weight.Warning))] // two copies left, and two are enough
    [InlineData(2, nameof(Weight.Bad))]
    public void The_severity_depends_on_how_many_nodes_are_down(int away, string weight)
    {
        var summary = HealthSummary.Of(
            Cluster([.. Enumerable.Range(1, 5).Select(i => i <= away ? Up($"n{i}") with { Reachable = false, Node = null } : Up($"n{i}"))]),
            Settled
        );
        Assert.Equal(weight, summary.Weight.ToString());
        Assert.Equal(summary.Findings.OrderByDescending(finding => finding.Weight), summary.Findings);
        for (var i = 1; i <= away; i++)
        {
            Assert.Contains(summary.Findings, finding =>
                finding.Page == $"nodes/n{i}" && finding.Text.StartsWith($"n{i} does not answer", StringComparison.Ordinal)
            );
        }
    }

    [Theory]
    [InlineData(5, 1, "n1 reaches no other node. Writes with W = 2 are refused. Reads with R = 2 are refused.")]
    [InlineData(3, 1, "n1 reaches no other node. Writes with W = 2 are refused. Reads with R = 2 are refused.")]
    [InlineData(5, 3, "Some keys may have only 1 of 3 copies within reach. Stand-ins accept writes. Reads with R = 2 may be refused.")]
    public void Stand_ins_are_said_to_accept_writes_only_if_enough_nodes_are_within_reach(int members, int up, string text)
    {
        var nodes = Enumerable.Range(1, members).Select(i => i <= up ? Up($"n{i}") : Up($"n{i}") with { Reachable = false, Node = null });
        Assert.Equal(new(Weight.Bad, text, "ring"), HealthSummary.Of(Cluster([.. nodes]), Settled).Findings[0]);
    }

    [Theory]
    [InlineData(ClusterProblem.NoMajority)]
    [InlineData(ClusterProblem.NoLeader)]
    public void Clients_are_not_said_to_be_served_while_the_log_has_no_leader(string kind)
    {
        var status = Cluster(Up("n1"), Up("n2"), Up("n3")) with { Problems = [new(kind, [], "None leads.", "Wait.")] };
        Assert.Equal("Some requests may fail.", HealthSummary.Of(status, Settled).Sentence);
    }

    [Fact]
    public void A_drained_node_needs_attention()
    {
        var summary = HealthSummary.Of(Cluster(Up("n1"), Up("n2") with { Node = Says with { IsDraining = true } }, Up("n3")), Settled);
        Assert.Equal((Weight.Warning, "nodes/n2"), (summary.Weight, Assert.Single(summary.Findings).Page));
    }

    [Fact]
    public void Many_owner_sets_are_advice_that_leads_to_the_manual()
    {
        ClusterProblem[] problems = [new(ClusterProblem.ManyOwnerSets, [], "Many sets.", "Lay them out.")];
        var summary = HealthSummary.Of(Cluster(Up("n1"), Up("n2"), Up("n3")) with { Problems = problems }, Settled);
        Assert.Equal((Weight.Good, "docs/scaling#few-owner-sets"), (summary.Weight, Assert.Single(summary.Findings).Page));
        Assert.Contains("id=\"few-owner-sets\"", Documentation.Read("scaling"), StringComparison.Ordinal);
    }

    [Fact]
    public void Moving_slots_count_as_busy_and_not_as_trouble()
    {
        var moving = Settled with { Settled = false, Summary = "300 slots move." };
        var summary = HealthSummary.Of(Cluster(Up("n1"), Up("n2"), Up("n3")), moving);
        Assert.Equal((Weight.Busy, "healing"), (summary.Weight, summary.Findings[0].Page));
        Assert.Equal("300 slots move.", Assert.Single(summary.Findings).Text);
    }

    [Theory]
    [InlineData("n2", "Writes that n2 missed: 1,700. They are being delivered.")]
    [InlineData("n3", "Writes that n3 missed: 1,700. The other nodes keep them as hints until it is back.")]
    [InlineData("n4", "Writes that n4 missed: 1,700. They go to the owners that replaced it.")]
    public void Hints_for_one_node_at_several_members_make_a_single_finding(string target, string text)
    {
        var one = Up("n1") with { Node = Says with { Hints = [new HintStatus(target, 1200, 5000, 3)] } };
        var other = Up("n2") with { Node = Says with { Hints = [new HintStatus(target, 500, 5000, 3)] } };
        var summary = HealthSummary.Of(Cluster(one, other, Up("n3") with { Reachable = false, Node = null }), Settled);
        Assert.Equal(text, Assert.Single(summary.Findings, finding => finding.Weight == Weight.Busy).Text);
    }

    [Fact]
    public void Disks_problems_and_moves_that_wait_are_named()
    {
        var full = Up("n1") with { Node = Says with { BytesFree = 1 << 20, BytesUsed = 1 << 30, CorruptRecords = 2 } };
        var odd = Up("n2") with { Problem = "It has other options." };
        var summary = HealthSummary.Of(Cluster(full, odd, Up("n3")), Settled with { Settled = false, WaitsFor = ["n9 is away."] });
        Assert.Equal(Weight.Warning, summary.Weight);
        Assert.All(
            ["The disk of n1 is nearly full: 1 MiB free.", "n1 has read 2 damaged records", "n2: It has other options.", "n9 is away."],
            text => Assert.Contains(summary.Findings, finding => finding.Text.StartsWith(text, StringComparison.Ordinal))
        );
    }

    [Fact]
    public void A_node_that_belongs_to_no_cluster_says_so_and_blames_nobody()
    {
        var others = Cluster([.. Enumerable.Range(1, 3).Select(i => Up($"n{i}") with { Reachable = i == 3, Node = null })]) with
        {
            Summary = "n3 has left the cluster.",
        };
        var summary = HealthSummary.Of(others, null);
        Assert.Equal((Weight.Bad, "n3 has left the cluster."), (summary.Weight, summary.Sentence));
        Assert.Empty(summary.Findings);
    }

    [Fact]
    public void A_node_that_waits_for_an_upgrade_says_once_what_it_waits_for()
    {
        const string Problem = "The cluster is at level 6, and this release serves only at level 7. It waits for n3.";
        var status = Cluster(
            Up("n1") with
            {
                Problem = Problem,
            },
            Up("n2") with
            {
                Problem = Problem,
            },
            Up("n3") with
            {
                Reachable = false,
                Node = null,
            }
        );
        var summary = HealthSummary.Of(
            status with
            {
                Level = 6,
                Upgrade = new UpgradeStatus(Problem, 7, "", ["n1", "n2"], [], ["n3"]),
            },
            null
        );
        Assert.Equal(
            (Weight.Bad, "n1 serves no clients until the upgrade of the cluster is finished."),
            (summary.Weight, summary.Sentence)
        );
        Assert.Equal(Problem, Assert.Single(summary.Findings).Text);
    }

    [Fact]
    public void A_cluster_with_too_few_members_reports_its_missing_copies()
    {
        var summary = HealthSummary.Of(Cluster(Up("n1")) with { Copies = 1, R = 1, W = 1 }, Settled);
        Assert.Equal("Each key has 1 of 3 copies, because the cluster has 1 member. Add more nodes.", Assert.Single(summary.Findings).Text);
    }

    private static NodeStatus Says { get; } =
        new("1", 1, 10, 1, 100, 100, 0, 0, 0, 0, 0, 0, BytesUsed: 100, BytesFree: 1L << 30, "fsync", null);

    private static MemberStatus Up(string id) => new(id, "default", 1, "127.0.0.1:1", null, null, 100, true, null, Says);

    private static ClusterStatus Cluster(params IReadOnlyList<MemberStatus> members) =>
        new("id", "1.1", "n1", true, "", 3, 3, 2, 2, members);
}
