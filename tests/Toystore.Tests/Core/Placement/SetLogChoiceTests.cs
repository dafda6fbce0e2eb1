using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Tests.Core.Placement;

public sealed class SetLogChoiceTests
{
    [Theory]
    [InlineData(3, 0)]
    [InlineData(4, 4)]
    [InlineData(27, 27)]
    public void A_cluster_that_has_grown_has_one_log_for_each_member_with_an_even_share(int members, int logs)
    {
        var ring = new Ring(WithWantedLogs(Grown(members)));
        Assert.Equal(logs, ring.Topology.Settings.SetLogs.Length);
        Assert.All(ring.Topology.Settings.SetLogs, static log => Assert.Contains(log.Leader, log.Electorate.Voters.Members));
        Assert.All((SetLogChoice.HomesOf(ring) ?? []).CountBy(static home => home!.Id), share =>
            Assert.InRange(share.Value, 0.9 * Slot.Count / members, 1.1 * Slot.Count / members)
        );
    }

    [Fact]
    public void Logs_that_suit_the_topology_stay()
    {
        var topology = WithWantedLogs(Grown(7));
        Assert.Equal(topology.Settings.SetLogs, SetLogChoice.Next(new Ring(topology)));
    }

    [Fact]
    public void A_member_that_leaves_stays_until_its_logs_have_been_replaced()
    {
        var leaver = Moving.Id(2);
        var moved = WithWantedLogs(Grown(6)).After(new TopologyChange.Leave(leaver)).Finish();
        Assert.NotNull(moved.Member(leaver));

        var logs = SetLogChoice.Next(new Ring(moved)).RemoveAll(static log => log.IsEnding);
        Assert.Equal(5, logs.Length);
        Assert.Null(moved.With(moved.Settings with { SetLogs = logs }).Finish().Member(leaver));
    }

    [Fact]
    public void A_topology_with_set_logs_decodes_to_the_same()
    {
        var topology = WithWantedLogs(Grown(5));
        Assert.True(TopologyCodec.TryDecode(TopologyCodec.Encode(topology), out var read));
        Assert.Equal(topology.Settings.SetLogs.Select(Describe), read!.Settings.SetLogs.Select(Describe));

        static string Describe(SetLog log) => $"{log.Id} {log.Leader} {string.Join(' ', log.Electorate.Voters.Members)} {log.IsEnding}";
    }

    private static Topology Grown(int members)
    {
        var founded = Clusters.Topology(Clusters.Of(3)).FoundedAt(ClusterLevel.Newest);
        var topology = founded.With(new ClusterSettings(CommandOrder.Slot, WithoutMajority.Merge));
        for (var id = 4; id <= members; id++)
        {
            topology = topology.After(new TopologyChange.Join(Moving.Newcomer(id))).Finish();
        }

        return topology;
    }

    private static Topology WithWantedLogs(Topology topology) =>
        topology.Next().With(topology.Settings with { SetLogs = SetLogChoice.Next(new Ring(topology)) });
}
