namespace Toystore.Tests.Model.Log.Receipts;

/// <summary>The rules for receipts in docs/protocols/writing-behind.md.</summary>
public sealed class ReceiptRuleTests
{
    [Fact]
    public void Random_runs_violate_no_invariant() =>
        Seeds.AssertNoViolation(50, static (seed, trace) => ReceiptWorld.Run(seed, BrokenReceipt.Nothing, trace));

    [Theory]
    [InlineData(BrokenReceipt.ReceiptsAreNotReplayed, 0, "a push runs twice")]
    [InlineData(BrokenReceipt.ParkedWithoutReceipt, 0, "a push runs twice")]
    [InlineData(BrokenReceipt.ReceiptIsAnsweredAtOnce, 4, "an answered push is lost")]
    [InlineData(BrokenReceipt.LowestIsIgnored, 5, "a push runs twice")]
    [InlineData(BrokenReceipt.LowestIsNotLogged, 240, "pushes are out of order")]
    [InlineData(BrokenReceipt.PredecessorIsIgnored, 0, "replies are out of order")]
    [InlineData(BrokenReceipt.EarlierReadsAreNotLogged, 5, "replies are out of order")]
    [InlineData(BrokenReceipt.RepliesAreTakenInAnyOrder, 89, "replies are out of order")]
    [InlineData(BrokenReceipt.ReplyOfOlderTermIsTaken, 170, "replies are out of order")]
    [InlineData(BrokenReceipt.CheckpointWithoutReceipts, 0, "a push runs twice")]
    [InlineData(BrokenReceipt.CheckpointWithoutHorizon, 26, "a push runs twice")]
    [InlineData(BrokenReceipt.HorizonIsIgnored, 4, "a push runs twice")]
    [InlineData(BrokenReceipt.ReadsDoNotRaiseHorizon, 5098, "replies are out of order")]
    [InlineData(BrokenReceipt.RetryNamesNewIndex, 5, "a push runs twice")]
    [InlineData(BrokenReceipt.FirstTryIsUnknown, 0, "a batch is not answered without any fault")]
    [InlineData(BrokenReceipt.MergesWithOpenTry, 0, "a push runs twice")]
    [InlineData(BrokenReceipt.SendersAreKept, 0, "receipts stay")]
    public void Leaving_out_a_rule_causes_a_violation(BrokenReceipt broken, int pinned, string violation)
    {
        Seeds.AssertViolation(violation, (ulong)pinned, seed => ReceiptWorld.Run(seed, broken));
        Assert.Null(ReceiptWorld.Run((ulong)pinned, BrokenReceipt.Nothing));
    }
}
