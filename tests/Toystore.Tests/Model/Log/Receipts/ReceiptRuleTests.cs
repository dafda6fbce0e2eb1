namespace Toystore.Tests.Model.Log.Receipts;

/// <summary>The rules for receipts in docs/protocols/writing-behind.md.</summary>
public sealed class ReceiptRuleTests
{
    [Fact]
    public void Random_runs_violate_no_invariant() =>
        Seeds.AssertNoViolation(100, static (seed, trace) => ReceiptWorld.Run(seed, BrokenReceipt.Nothing, trace));

    [Theory]
    public void Leaving_out_a_rule_causes_a_violation(BrokenReceipt broken, int pinned, string violation)
    {
        Seeds.AssertViolation(violation, (ulong)pinned, seed => ReceiptWorld.Run(seed, broken));
        Assert.Null(ReceiptWorld.Run((ulong)pinned, BrokenReceipt.Nothing));
    }
}
