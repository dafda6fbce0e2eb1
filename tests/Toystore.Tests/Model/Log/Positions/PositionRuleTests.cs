namespace Toystore.Tests.Model.Log.Positions;

/// <summary>The rules for positions, loads and cuts in docs/protocols/writing-behind.md.</summary>
public sealed class PositionRuleTests
{
    [Fact]
    public void Random_runs_violate_no_invariant() =>
        Seeds.AssertNoViolation(60, static (seed, trace) => PositionWorld.Run(seed, BrokenPosition.Nothing, trace));

    [Theory]
    [InlineData(BrokenPosition.GapStopsStream, 30, "an owner never catches up")]
    public void Leaving_out_a_rule_causes_a_violation(BrokenPosition broken, int pinned, string violation)
    {
        Seeds.AssertViolation(violation, (ulong)pinned, seed => PositionWorld.Run(seed, broken));
        Assert.Null(PositionWorld.Run((ulong)pinned, BrokenPosition.Nothing));
    }
}
