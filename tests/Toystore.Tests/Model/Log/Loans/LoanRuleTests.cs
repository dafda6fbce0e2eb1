namespace Toystore.Tests.Model.Log.Loans;

/// <summary>The rules of docs/protocols/loans.md.</summary>
public sealed class LoanRuleTests
{
    [Fact]
    public void Random_runs_violate_no_invariant() =>
        Seeds.AssertNoViolation(30, static (seed, trace) => LoanWorld.Run(seed, BrokenLoan.Nothing, trace));

    [Theory]
    [InlineData(BrokenLoan.LendsBeforeCommit, 49, "a number is given twice")]
    [InlineData(BrokenLoan.ReturnsBeforeCommit, 10, "a number is given twice")]
    [InlineData(BrokenLoan.LateLoanIsTaken, 0, "a number is given twice")]
    [InlineData(BrokenLoan.LoanWithoutNumber, 0, "a number is given twice")]
    [InlineData(BrokenLoan.LoanWithoutReceipts, 0, "a write runs twice")]
    [InlineData(BrokenLoan.OnlyReceiptsOfSlot, 56, "a write runs twice")]
    [InlineData(BrokenLoan.MemoryOutlivesLoan, 0, "an answered write is lost")]
    [InlineData(BrokenLoan.CheckpointWithoutLoans, 0, "a number is given twice")]
    [InlineData(BrokenLoan.LoanIsNotSentAgain, 11, "a write is never answered")]
    [InlineData(BrokenLoan.PauseHoldsNoWrites, 7, "a backup lacks an earlier write")]
    [InlineData(BrokenLoan.LendsDuringPause, 748, "a backup lacks an earlier write")]
    public void Leaving_out_a_rule_causes_a_violation(BrokenLoan broken, int pinned, string violation)
    {
        Seeds.AssertViolation(violation, (ulong)pinned, seed => LoanWorld.Run(seed, broken));
        Assert.Null(LoanWorld.Run((ulong)pinned, BrokenLoan.Nothing));
    }
}
