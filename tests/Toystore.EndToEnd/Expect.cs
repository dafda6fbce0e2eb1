using Xunit.Sdk;

namespace Toystore.EndToEnd;

/// <summary>Assertions that print the reason of an outcome: a run with real processes cannot be replayed to find it.</summary>
internal static class Expect
{
    /// <summary>Returns the outcome of a write that must be done.</summary>
    public static WriteOutcome.Done Done(WriteOutcome? outcome) =>
        outcome as WriteOutcome.Done ?? throw FailException.ForFailure($"The write is not done: {outcome}");
}
