namespace Toystore.Tests.Model.Collections;

/// <summary>The rules of docs/protocols/collections.md in random runs, and in the scenes that decision 0019 refers to.</summary>
public sealed class CollectionRuleTests
{
    [Fact]
    public void Random_runs_violate_no_invariant() => Assert.Empty(Violations(BrokenCollection.Nothing, 2_000));

    [Theory]
    [InlineData(BrokenCollection.Rule1AddLeavesTheHead)]
    [InlineData(BrokenCollection.Rule2RemovalCoversWhatIsHeld)]
    [InlineData(BrokenCollection.Rule2DeleteLeavesTheElements)]
    [InlineData(BrokenCollection.Rule2TombstoneHidesAValue)]
    [InlineData(BrokenCollection.Rule3PartHasADigest)]
    [InlineData(BrokenCollection.Rule3EmptyPartDeletesTheHead)]
    [InlineData(BrokenCollection.Rule4ArrivalsAreNotRead)]
    [InlineData(BrokenCollection.Rule5NothingIsAwaited)]
    [InlineData(BrokenCollection.Rule6LastHeadWins)]
    [InlineData(BrokenCollection.Rule7PurgesAboveTheFloor)]
    [InlineData(BrokenCollection.Rule7NeverPurges)]
    public void Leaving_out_a_rule_causes_a_violation(BrokenCollection broken) =>
        Assert.NotNull(Violations(broken, 2_000).FirstOrDefault());

    [Theory]
    [InlineData("read after a delete", "0 add x, part 2, 0 del, heal, 2 read", "")]
    [InlineData("swept head", "0 add x, 0 expire, wait, drain, floor, 0 sweep, 1 add y", "y")]
    [InlineData("missed expiry", "0 add x, 0 expire, part 2, 0 expire late, wait, heal, 2 add y", "x y")]
    [InlineData("missed string", "0 add x, part 2, 0 set, heal, 2 add y", "text")]
    [InlineData("later tombstone", "0 add x1, part 24, 2 add x2, 0 remove x", "x2")]
    [InlineData("slow clock", "2 skew -8, part 2, 0 add x1, heal, 2 add x2", "x2")]
    [InlineData("later delete", "0 add x, part 24, 2 add y, 0 del", "y")]
    [InlineData("head that leaves", "0 add x, part 24, 0 del, 2 add y, wait, drain, floor, 0 sweep, 0 repair x 2", "y")]
    [InlineData("stale deleter", "0 add x, part 2, 0 add y, heal, 2 del", "")]
    [InlineData("stale remover", "part 2, 0 add x, heal, 2 remove x", "")]
    [InlineData("two versions", "part 24, 0 add x1, 2 add x2, drain, part 24, 0 del, 2 add y", "y")]
    [InlineData("late copy", "0 add x, part 2, 0 drop, 0 add y, heal, 1 repair x 2, 1 repair k 2", "y")]
    [InlineData("extended expiry", "0 add x, 0 expire, part 24, 0 expire late, wait, 2 add y", "x y")]
    [InlineData("dropped expiry", "0 add x, part 2, 0 expire, part 34, 3 add y", "")]
    [InlineData("early sweep", "0 add x, part 24, 0 expire, 2 add y, wait, drain, floor, 0 sweep", "")]
    [InlineData("delivered add", "part 34, 3 add x, drain, part 03, 0 add y, part 34, 3 remove x", "y")]
    public void A_scripted_scene_ends_with_the_expected_contents(string scene, string steps, string shown) =>
        Assert.Equal((scene, shown), (scene, CollectionWorld.Play(steps)));

    private static IEnumerable<string> Violations(BrokenCollection broken, int runs) =>
        from seed in Enumerable.Range(0, runs)
        let result = CollectionWorld.Play(RandomSchedule.Of(seed), broken)
        where result.StartsWith('!')
        select $"seed {seed}: {result}";
}
