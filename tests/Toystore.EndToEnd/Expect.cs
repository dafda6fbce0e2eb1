using Xunit.Sdk;

namespace Toystore.EndToEnd;

/// <summary>Assertions that print the reason of an outcome: a run with real processes cannot be replayed to find it.</summary>
internal static class Expect
{
    /// <summary>The options of a write that must be refused. The client retries it until its timeout, so this one is short.</summary>
    public static WriteOptions ForRefusal { get; } = new() { Timeout = TimeSpan.FromSeconds(5) };

    /// <summary>Returns the outcome of a write that must be done.</summary>
    public static WriteOutcome.Done Done(WriteOutcome? outcome) =>
        outcome as WriteOutcome.Done ?? throw FailException.ForFailure($"The write is not done: {outcome}");
}
