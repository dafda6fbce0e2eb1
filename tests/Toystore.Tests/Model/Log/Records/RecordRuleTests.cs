namespace Toystore.Tests.Model.Log.Records;

/// <summary>The rules for records, floors and versions from outside the log in docs/protocols/writing-behind.md.</summary>
public sealed class RecordRuleTests
{
    [Fact]
    public void Random_runs_violate_no_invariant() =>
        Seeds.AssertNoViolation(50, static (seed, trace) => RecordWorld.Run(seed, BrokenRecord.Nothing, trace));

    [Theory]
    [InlineData(BrokenRecord.RecordsSentUncommitted, 9, "a value is missing")]
    [InlineData(BrokenRecord.SmallerSideWritesBehind, 221, "the copies differ from each other or from the leader")]
    [InlineData(BrokenRecord.ReplayReadsCopy, 125, "a value is missing")]
    [InlineData(BrokenRecord.ReplayMintsDots, 71, "an older write wins")]
    [InlineData(BrokenRecord.DotIgnoresMark, 187, "a value is missing")]
    [InlineData(BrokenRecord.KeyLeavesNoTrace, 530, "an older write wins")]
    [InlineData(BrokenRecord.OverwrittenElementLeavesNoTrace, 4, "a value is back")]
    [InlineData(BrokenRecord.NothingIsAwaited, 162, "a value is missing")]
    [InlineData(BrokenRecord.LoadNamesNoNumber, 0, "a value is missing")]
    [InlineData(BrokenRecord.NoBarrier, 19, "a value is missing")]
    [InlineData(BrokenRecord.BarrierOmitsEffects, 89, "a value is missing")]
    [InlineData(BrokenRecord.HintsDoNotHoldFloors, 592, "a value is missing")]
    [InlineData(BrokenRecord.NoHints, 2, "a value is missing")]
    [InlineData(BrokenRecord.ExchangeLeavesNoHint, 731, "the copies differ from each other or from the leader")]
    [InlineData(BrokenRecord.LoadIgnoresHint, 0, "a value is missing")]
    [InlineData(BrokenRecord.LoadMissesSync, 67, "a value is missing")]
    [InlineData(BrokenRecord.LoadOutlivesBarrier, 965, "a value is missing")]
    [InlineData(BrokenRecord.SyncKeepsMemory, 16, "a value is missing")]
    [InlineData(BrokenRecord.SyncMergesInMemory, 71, "a value is back")]
    [InlineData(BrokenRecord.SyncIsAnsweredAtOnce, 402, "a value is missing")]
    [InlineData(BrokenRecord.ReadSkipsLog, 7, "a value is back")]
    [InlineData(BrokenRecord.ReadDoesNotGive, 8, "a value is missing")]
    [InlineData(BrokenRecord.WriteSkipsLog, 7, "a value is missing")]
    public void Leaving_out_a_rule_causes_a_violation(BrokenRecord broken, int pinned, string violation)
    {
        Seeds.AssertViolation(violation, (ulong)pinned, seed => RecordWorld.Run(seed, broken));
        Assert.Null(RecordWorld.Run((ulong)pinned, BrokenRecord.Nothing));
    }
}
