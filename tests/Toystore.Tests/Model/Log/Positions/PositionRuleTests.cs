namespace Toystore.Tests.Model.Log.Positions;

/// <summary>The rules for positions, loads and cuts in docs/protocols/writing-behind.md.</summary>
public sealed class PositionRuleTests
{
    [Fact]
    public void Random_runs_violate_no_invariant() =>
        Seeds.AssertNoViolation(30, static (seed, trace) => PositionWorld.Run(seed, BrokenPosition.Nothing, trace));

    [Theory]
    [InlineData(BrokenPosition.LoadNamesNoNumber, 0, "a stale value")]
    [InlineData(BrokenPosition.LoadNamesCommittedNumber, 0, "a stale value")]
    [InlineData(BrokenPosition.LateLoadIsTaken, 5, "a stale value")]
    [InlineData(BrokenPosition.DirtyKeyIsEvicted, 0, "a stale value")]
    [InlineData(BrokenPosition.VoterStoresUncommitted, 9, "a stale value")]
    [InlineData(BrokenPosition.PositionSkipsGap, 4, "a stale value")]
    [InlineData(BrokenPosition.PositionInOwnBatch, 7, "a stale value")]
    [InlineData(BrokenPosition.GapStopsStream, 30, "an owner never catches up")]
    [InlineData(BrokenPosition.PositionFromEndOfExchange, 2, "a stale value")]
    [InlineData(BrokenPosition.ExchangeOutlivesLoss, 221, "a stale value")]
    [InlineData(BrokenPosition.DamageKeepsPosition, 13, "a stale value")]
    [InlineData(BrokenPosition.DropKeepsPosition, 52, "a stale value")]
    [InlineData(BrokenPosition.RunOutlivesLoss, 381, "a stale value")]
    [InlineData(BrokenPosition.LossIsNeverAccepted, 35, "an owner never catches up")]
    [InlineData(BrokenPosition.LossWithoutAllOwners, 5, "a loss is reported")]
    [InlineData(BrokenPosition.LossOfLaterCut, 30, "a loss is reported")]
    [InlineData(BrokenPosition.CutAfterOneOwner, 0, "fewer than W owners have cut records")]
    [InlineData(BrokenPosition.ReportIsUnsynced, 0, "fewer than W owners have cut records")]
    [InlineData(BrokenPosition.CutByNewOwners, 2, "fewer than W owners have cut records")]
    [InlineData(BrokenPosition.CutPassesEffects, 18, "a stale value")]
    [InlineData(BrokenPosition.CutBeforeCommit, 1, "fewer than W owners have cut records")]
    [InlineData(BrokenPosition.CheckpointWithoutNumbers, 0, "a stale value")]
    [InlineData(BrokenPosition.CheckpointWithoutRecords, 0, "a stale value")]
    [InlineData(BrokenPosition.CutWaitsForEverySlot, 0, "the log is not cut")]
    public void Leaving_out_a_rule_causes_a_violation(BrokenPosition broken, int pinned, string violation)
    {
        Seeds.AssertViolation(violation, (ulong)pinned, seed => PositionWorld.Run(seed, broken));
        Assert.Null(PositionWorld.Run((ulong)pinned, BrokenPosition.Nothing));
    }
}
