using Toystore.Core;
using Toystore.Core.Placement;
using static Toystore.Core.Placement.TopologyChange;

namespace Toystore.Tests.Core.Placement;

/// <summary>East has n1 to n4, west n5 to n7, and the witness north n8.</summary>
public sealed class RegionTopologyTests
{
    private const ChangeConsent Everything = ChangeConsent.LostWrites | ChangeConsent.StoppedForGood;
    private static readonly Slot[] Some = [.. Clusters.Slots().Where(static slot => slot.Index % 331 == 0)];

    [Theory]
    [InlineData("east", "eee")]
    [InlineData("west east", "wwee")]
    [InlineData("east west north", "ewn")]
    public void Each_region_has_its_own_owners_and_the_home_leads(string voting, string voters)
    {
        var ring = new Ring(Found(voting));

        AssertOwners(voters, ring.Voters);
        AssertOwners("eee", ring.OfRegion("east"));
        AssertOwners("www", ring.OfRegion("west"));
        Assert.Same(ring.Voters, ring.OfRegion("north"));
        Assert.All(Some, slot => Assert.Equal(7, ring.AllOwners(slot).Length));
        Assert.Equal((voters.Length / 2) + 1, ring.Voters.QuorumsOf(default).Writes);
    }

    [Fact]
    public void A_relayout_gives_each_region_few_sets_of_its_own_members()
    {
        Member[] members = [.. Enumerable.Range(1, 15).Select(static id => In(id <= 9 ? "east" : "west", id))];
        var mixed = Topology.Found(Clusters.Id, members, Quorums.Default, [], new RegionLayout([new("east"), new("west")], ["east"], []));
        var laidOut = new Ring(mixed.After(new Relayout()).Finish());

        Assert.Equal((84, 3, 2), (SetsOf(new Ring(mixed), "east"), SetsOf(laidOut, "east"), SetsOf(laidOut, "west")));
        AssertOwners("eee", laidOut.Voters);
        AssertOwners("www", laidOut.OfRegion("west"));

        static int SetsOf(Ring ring, string region) =>
            Clusters.Slots().DistinctBy(slot => string.Join(' ', ring.OfRegion(region).Owners(slot).ToArray().Order())).Count();
    }

    [Fact]
    public void Without_regions_all_rings_are_one()
    {
        var ring = new Ring(Clusters.Topology(Clusters.Of(3)));

        Assert.All([ring.Whole, ring.Voters, ring.OfRegion(null), .. ring.Groups], other => Assert.Same(ring, other));
    }

    [Fact]
    public void A_stand_in_is_in_the_regions_of_its_group_and_has_no_copy()
    {
        var ring = new Ring(Found("east west"));

        Assert.All(Some, slot =>
        {
            var spare = Assert.Single(ring.OfRegion("east").PreferenceList(slot).StandIns);
            Assert.False(ring.IsOwner(slot, spare));
            Assert.Equal([spare], ring.Voters.PreferenceList(slot).StandIns);
            Assert.Empty(ring.OfRegion("west").PreferenceList(slot).StandIns);
        });
    }

    [Fact]
    public void A_cluster_becomes_the_first_region_without_a_move_and_a_new_region_starts_from_the_voters()
    {
        var named = Clusters.Topology(Clusters.Of(3)).FoundedAt(ClusterLevel.Newest).After(new AddRegion("east"));
        Assert.True(named.IsSettled);
        Assert.Equal(["east"], named.Regions.Voting);

        var planned = named.After([new AddRegion("west"), .. Enumerable.Range(4, 3).Select(static id => new Join(In("west", id)))]);
        var moving = new Ring(planned.Step(planned.Nothing())!);

        AssertOwners("eeewww", moving.OfRegion("west"));
        Assert.Equal(MoveStage.Settled, moving.Voters.StageOf(default));
        AssertOwners("www", new Ring(moving.Topology.Finish()).OfRegion("west"));
    }

    [Fact]
    public void A_join_in_one_region_changes_no_group_of_another_and_needs_no_word_from_there()
    {
        var topology = Found("east").After(new Join(In("west", 9)));
        var before = new Ring(topology);
        while (topology.Step(Only("west", topology)) is { } next)
        {
            topology = next;
        }

        var after = new Ring(topology);
        Assert.True(topology.IsSettled);
        Assert.NotEmpty(after.SlotsOf(Moving.Id(9)).ToArray());
        Assert.All(Clusters.Slots(), slot => Assert.True(before.Voters.Owners(slot).SequenceEqual(after.Voters.Owners(slot))));
    }

    [Fact]
    public void New_voters_merge_before_they_answer_and_the_old_ones_are_fenced()
    {
        var planned = Found("east").After(new SetVoters(["west"]));
        var begun = planned.Step(planned.Nothing())!;
        Assert.Null(begun.Step(begun.AllDone() with { Merged = new Dictionary<NodeId, SlotSet>() }));

        var readNew = begun.Step(Only("west", begun))!;
        AssertOwners("wwweee", new Ring(readNew).Voters);
        Assert.Null(readNew.Step(Only("west", readNew)));

        AssertOwners("www", new Ring(readNew.Step(Only("east", readNew))!).Voters);
    }

    [Fact]
    public void A_change_of_voters_is_called_off_when_the_operator_takes_it_back()
    {
        var planned = Found("east").After(new SetVoters(["east", "west"]));
        var reverted = planned.Step(planned.Nothing())!.After(new SetVoters(["east"]));

        Assert.True(reverted.Step(reverted.Nothing())!.IsSettled);
    }

    [Fact]
    public void No_vote_moves_to_a_member_that_is_away()
    {
        var planned = Found("east").After(new SetVoters(["west"]));

        Assert.Null(planned.Step(planned.Nothing() with { Away = new HashSet<NodeId> { Moving.Id(5) } }));
    }

    [Theory]
    [InlineData("east", Everything)]
    [InlineData("east west", ChangeConsent.None)]
    [InlineData("east west north", ChangeConsent.None)]
    internal void The_other_region_takes_over_from_a_lost_home(string voting, ChangeConsent consent)
    {
        var topology = Found(voting).After(consent, new RemoveRegion("east", IsLost: true)).Finish();

        Assert.Equal(["west"], topology.Regions.Voting);
        Assert.Null(topology.Regions.Find("east"));
        AssertOwners("www", new Ring(topology).Voters);
    }

    [Theory]
    [InlineData("east", false, "www")]
    [InlineData("east west", false, "www")]
    [InlineData("east", true, "ww")]
    public void A_failover_does_not_wait_for_new_copies(string voting, bool isLost, string voters)
    {
        var planned = Found(voting).After(new Replace(Moving.Id(5), In("west", 9), isLost));
        var topology = planned.Step(planned.Nothing())!.After(Everything, new RemoveRegion("east", IsLost: true));
        for (var step = 0; step < 3; step++)
        {
            topology = topology.Advance(topology.AllDone(), new MoveLimits(PerMember: 0, Slot.Count)) ?? topology;
        }

        AssertOwners(voters, new Ring(topology).Voters);
        Assert.Equal(Slot.Count, new Ring(topology.Finish()).Voters.SlotsOf(Moving.Id(9)).Length);
    }

    [Fact]
    public void A_lost_region_can_be_added_again_only_when_its_members_own_nothing()
    {
        var removed = Found("east").After(new RemoveRegion("west", IsLost: true));

        Assert.Contains("is being removed", removed.Refusal(new AddRegion("west")), StringComparison.Ordinal);
        Assert.NotNull(removed.Finish().After(new AddRegion("west")).Regions.Find("west"));
    }

    [Fact]
    public void A_region_that_leaves_hands_its_group_to_the_voters_and_goes_with_its_last_member()
    {
        var planned = Found("east").After(new RemoveRegion("west", IsLost: false));
        var begun = planned.Step(planned.Nothing())!;

        AssertOwners("wwweee", new Ring(begun).OfRegion("west"));
        Assert.Null(begun.Step(Only("west", begun)));
        Assert.Contains("is being removed", begun.Refusal(new Join(In("west", 9))), StringComparison.Ordinal);
        Assert.Null(begun.Finish().Regions.Find("west"));
    }

    [Fact]
    public void Adding_a_leaving_region_cancels_its_removal_so_that_it_can_take_over()
    {
        var planned = Found("east").After(new RemoveRegion("west", IsLost: false));
        var kept = planned.Step(planned.Nothing())!.After(new AddRegion("west"));

        Assert.Equal(0, kept.MovingCount);
        AssertOwners("www", new Ring(kept.After(Everything, new RemoveRegion("east", IsLost: true)).Finish()).Voters);
    }

    [Fact]
    public void A_change_of_local_prefixes_changes_every_slot_and_applies_to_all_databases()
    {
        var next = Assert.IsType<ChangeOutcome.Made>(Found("east").Change([new SetLocal("seen/", IsLocal: true)])).Next;

        Assert.All(Clusters.Slots(), slot => Assert.Equal(2UL, next.SinceOf(slot)));
        Assert.Equal("seen/", next.Regions.LocalPrefixOf(Databases.Join(3, "seen/1"u8.ToArray()).Span));
        Assert.Null(next.Regions.LocalPrefixOf("seen"u8));
        Assert.IsType<ChangeOutcome.InAlready>(next.Change([new SetLocal("seen/", IsLocal: true)]));
    }

    [Fact]
    public void A_document_in_the_middle_of_a_failover_survives_encoding()
    {
        var planned = Found("east west").After(new RemoveRegion("east", IsLost: true));
        var topology = planned.Step(planned.Nothing(), new MoveLimits(100, 100))!;

        Assert.True(TopologyCodec.TryDecode(TopologyCodec.Encode(topology), out var read));
        Assert.True(topology.Regions.IsSameAs(read!.Regions));
        Assert.Equal(topology.Members, read.Members);
        Assert.Equal(topology.Former, read.Former);
        Assert.Equal("eewww", RegionsOf(new Ring(read).Voters, default));
    }

    [Fact]
    public void Each_impossible_change_is_refused_with_its_reason()
    {
        var topology = Found("east");
        (TopologyChange[] Changes, string Reason)[] cases =
        [
            ([new Join(Clusters.Member(9))], "has no region"),
            ([new Join(In("south", 9))], "There is no region south"),
            ([new Leave(Moving.Id(5))], "2 members in west"),
            ([new Replace(Moving.Id(5), In("east", 9), IsLost: true)], "--region west"),
            ([new SetVoters(["east", "north"])], "last of three"),
            ([new SetVoters(["east", "east"])], "different regions"),
            ([new AddRegion("south"), new SetVoters(["south"])], "without members"),
            ([new AddRegion("south"), new Join(In("south", 9)), new SetVoters(["east", "south"])], "needs 3 members"),
            ([new AddRegion("a"), new AddRegion("b"), new AddRegion("c")], "at most 5"),
            ([new AddRegion("far away")], "letters, digits"),
            ([new AddRegion("north")], "is a witness"),
            ([new SetLocal("", IsLocal: true)], "printable text"),
            ([new RemoveRegion("east", IsLost: true)], "could be lost"),
            ([new RemoveRegion("west", IsLost: false), new RemoveRegion("east", IsLost: false)], "no other region"),
        ];

        Assert.All(cases, each => Assert.Contains(each.Reason, topology.Refusal(each.Changes), StringComparison.Ordinal));
        Assert.Contains("need level 7", Clusters.Topology(Clusters.Of(3)).Refusal(new AddRegion("east")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cart")]
    [InlineData("carts/hits/")]
    public void Counters_cannot_overlap_a_local_prefix(string prefix)
    {
        var topology = Found("east");
        PolicyRule[] rules = [new(prefix, ConflictPolicy.Counters)];
        var atFounding = Topology.Problems(Clusters.Id, topology.Members.ToArray(), Quorums.Default, rules, topology.Regions);

        Assert.Contains("policy counters", Assert.Single(atFounding), StringComparison.Ordinal);
        Assert.Equal(atFounding[0], topology.Refusal(new SetPolicies(rules)));
    }

    private static Member In(string region, int id) => Clusters.Member(id) with { Region = region };

    private static Topology Found(string voting) =>
        Topology.Found(
            Clusters.Id,
            [.. "east east east east west west west north".Split(' ').Select(static (region, index) => In(region, index + 1))],
            Quorums.Default,
            [],
            new RegionLayout([new("east"), new("west"), new("north", IsWitness: true)], voting.Split(' '), ["carts/"])
        );

    // Returns the reports of one region's members, which have done all their work.
    private static MoveFacts Only(string region, Topology topology)
    {
        var all = topology.AllDone();
        return all with { Knowing = Of(all.Knowing), Merged = Of(all.Merged), Acknowledged = Of(all.Acknowledged) };

        Dictionary<NodeId, T> Of<T>(IReadOnlyDictionary<NodeId, T> reports) =>
            reports.Where(report => topology.RegionOf(report.Key) == region).ToDictionary();
    }

    private static void AssertOwners(string initials, Ring ring) => Assert.All(Some, slot => Assert.Equal(initials, RegionsOf(ring, slot)));

    private static string RegionsOf(Ring ring, Slot slot) =>
        string.Concat(ring.AllOwners(slot).ToArray().Select(owner => ring.Topology.RegionOf(owner)![0]));
}
