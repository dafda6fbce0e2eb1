using Toystore.Core;
using Toystore.Core.Logs;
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

    [Theory]
    [InlineData(6)]
    [InlineData(9)]
    [InlineData(27)]
    public void A_new_cluster_has_one_log_for_each_owner_set(int members)
    {
        var ring = new Ring(WithWantedLogs(Grown(members).After(new TopologyChange.Relayout()).Finish()));
        var homes = SetLogChoice.HomesOf(ring)!;
        Assert.Equal(members / 3, ring.Topology.Settings.SetLogs.Length);
        Assert.All(SlotSet.All().Slots(), slot =>
            Assert.Equal(ring.Owners(slot).ToArray().Order(), homes[slot.Index]!.Electorate.Voters.Members)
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

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void All_set_logs_end_if_the_main_log_may_have_lost_entries(int removed, bool areEnding)
    {
        var topology = WithWantedLogs(Grown(15).After(new TopologyChange.Relayout()).Finish());
        var voters = VoterGroup.MajorityOf([.. topology.Settings.SetLogs.Select(static log => log.Leader).Order()]);
        topology = topology.With(topology.Settings with { Electorate = new Electorate(1, voters) });
        var next = topology.After(
            ChangeConsent.LostWrites | ChangeConsent.StoppedForGood,
            [.. voters.Members.Take(removed).Select(static voter => new TopologyChange.Remove(voter))]
        );
        Assert.All(VoterChoice.WithoutRemoved(next).Settings.SetLogs, log => Assert.Equal(areEnding, log.IsEnding));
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
