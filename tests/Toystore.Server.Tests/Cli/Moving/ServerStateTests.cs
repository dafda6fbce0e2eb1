using Toystore.Cli.Moving.Redis;

namespace Toystore.Tests.Cli.Moving;

/// <summary>Replies to <c>INFO</c> and <c>CLUSTER</c>, with a space for each line end. An end-to-end test asks real servers.</summary>
public sealed class ServerStateTests
{
    private const string Replica = "role:slave master_host:10.0.0.9 master_port:6379";
    private const string Cluster = "role:master cluster_state:ok cluster_slots_ok:16384";

    [Theory]
    [InlineData("", "", null, null)]
    [InlineData("role:master loading:0", "", null, null)]
    [InlineData($"{Replica} master_link_status:up", "", null, "Use its master, 10.0.0.9:6379")]
    [InlineData($"{Replica} master_link_status:down", "", "without a link to its master 10.0.0.9:6379", "is a replica")]
    [InlineData($"{Replica} master_link_status:down master_sync_in_progress:1", "", "still copying", "is a replica")]
    [InlineData("role:master loading:1", "", "still loading", "still loading")]
    [InlineData(Cluster, "0-5460", null, null)]
    [InlineData(Cluster, "0-5460 [77->-other]", "is moving slots", null)]
    [InlineData("cluster_state:fail cluster_slots_ok:16384", "0-5460", "is down", "is down")]
    [InlineData("cluster_state:ok cluster_slots_ok:10923", "0-5460", "10923 of 16384", "10923 of 16384")]
    public void A_server_that_cannot_give_or_keep_all_keys_is_refused(string fields, string slots, string? asSource, string? asTarget)
    {
        var state = StateOf(fields, slots);
        AssertProblem(asSource, state.ProblemAsSource());
        AssertProblem(asTarget, state.ProblemAsTarget());
    }

    [Theory]
    [InlineData("run_id:a", "run_id:b", "has restarted")]
    [InlineData("run_id:a", "", null)]
    [InlineData("role:slave master_replid:a", "role:slave master_replid:b", "has changed its role or its master")]
    [InlineData("role:slave master_replid:a", "role:master master_replid:b", "has changed its role or its master")]
    [InlineData("role:master master_replid:a", "role:master master_replid:b", null)] // its first replica has connected
    public void A_change_during_a_move_is_noticed(string before, string after, string? problem) =>
        AssertProblem(problem, StateOf(after).ProblemSince(StateOf(before), isSource: true));

    [Fact]
    public void Slots_that_moved_spoil_an_import_and_not_an_export()
    {
        var before = StateOf(Cluster, "0-5460");
        var after = StateOf(Cluster, "1-5460");
        AssertProblem("gained or lost slots", after.ProblemSince(before, isSource: true));
        Assert.Null(after.ProblemSince(before, isSource: false));
    }

    [Fact]
    public void Only_evictions_during_a_move_count() => Assert.Equal(3, StateOf("evicted_keys:10").EvictedSince(StateOf("evicted_keys:7")));

    private static ServerState StateOf(string fields, string slots = "") =>
        new(
            "cache:6379",
            fields.Replace(" ", "\r\n", StringComparison.Ordinal),
            $"other [::1]:7001@17001 master - 0 0 2 connected 5461-16383\nown [::1]:7000@17000 myself,master - 0 0 1 connected {slots}\n"
        );

    private static void AssertProblem(string? expected, Exception? problem)
    {
        Assert.Equal(expected is null, problem is null);
        Assert.Contains(expected ?? "", problem?.Message ?? "", StringComparison.Ordinal);
    }
}
