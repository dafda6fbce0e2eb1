using Toystore.Node.Operators;

namespace Toystore.Tests.Server.Http;

/// <summary>What <c>/health/ready?settled=true</c> waits for at n1, ten seconds after its start.</summary>
public sealed class SettlingTests
{
    private static readonly NodeStatus Well = new("1", 1, 10, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, "fsync", null) { Leader = "n2" };

    [Fact]
    public void A_node_has_settled_when_all_live_members_count_on_it()
    {
        Assert.Null(Problem(Well, Well, Well));
        Assert.Null(Problem(Well, Well, null, "dead"));
    }

    [Fact]
    public void A_node_waits_for_a_quorum_and_for_every_live_member()
    {
        Assert.StartsWith("Only 1 of 3", Problem(Well, null, null, "dead"), StringComparison.Ordinal);
        Assert.StartsWith("n3 does not answer", Problem(Well, Well, null), StringComparison.Ordinal);
        Assert.StartsWith("n3 has not connected", Problem(Well, Well, Well, callers: "n2"), StringComparison.Ordinal);
        var doubting = Well with { Membership = new("1.0", 1, [new("n1", "left", null, 9, null)]) };
        Assert.StartsWith("n3 does not consider", Problem(Well, Well, doubting), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_waits_until_it_has_caught_up_and_takes_writes()
    {
        Assert.StartsWith("n2 still delivers", Problem(Well, Well with { Hints = [new("n1", 5, 500, 9)] }, Well), StringComparison.Ordinal);
        Assert.EndsWith("catch up with the log.", Problem(Well with { Leader = null }, Well, Well), StringComparison.Ordinal);
        Assert.EndsWith("catch up with the log.", Problem(Well with { CannotVote = true }, Well, Well), StringComparison.Ordinal);
        Assert.StartsWith("This node still refills", Problem(Well with { SlotsUnknown = 1 }, Well, Well), StringComparison.Ordinal);
        Assert.Equal("It refuses writes.", Problem(Well with { Problem = "It refuses writes." }, Well, Well));
    }

    [Fact]
    public void A_node_waits_no_longer_than_the_time_limit() =>
        Assert.Null(Problem(Well with { UptimeSeconds = Settling.TimeLimit.TotalSeconds }, null, null));

    // A member without a status does not answer, and gossip has it in the given state.
    private static string? Problem(NodeStatus n1, NodeStatus? n2, NodeStatus? n3, string silentState = "alive", string callers = "n2 n3")
    {
        var members = new[] { n1, n2, n3 }.Select(
            (node, index) =>
                new MemberStatus($"n{index + 1}", "default", 1, "", null, null, 0, node is not null, null, node)
                {
                    Membership = new(node is null ? silentState : "alive", 9, null),
                }
        );
        var status = new ClusterStatus("", "a.1", "n1", true, "", 3, 3, 2, 2, [.. members]) { Log = new("n2", ["n1", "n2", "n3"], 2) };
        return Settling.Problem(status, callers.Split(' '));
    }
}
