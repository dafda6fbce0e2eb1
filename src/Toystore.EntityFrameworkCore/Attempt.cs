using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Storage;

namespace Toystore.EntityFrameworkCore;

/// <summary>One run of the function that an execution strategy repeats after transient failures.</summary>
internal sealed record Attempt(ExecutionStrategy Strategy, int FailuresBefore)
{
    /// <summary>The attempt that the calling code is part of; null outside a strategy that retries.</summary>
    public static Attempt? Current => ExecutionStrategy.Current is { } strategy ? new(strategy, FailuresOf(strategy).Count) : null;

    /// <summary>True if this attempt has failed, and the strategy has gone on to another one.</summary>
    public bool WasRepeated => FailuresBefore < Math.Min(FailuresOf(Strategy).Count, Strategy.MaxRetryCount);

    /// <summary>Returns true if this attempt runs because another one has failed.</summary>
    public bool Repeats(Attempt? other) => other?.Strategy == Strategy && other.FailuresBefore < FailuresBefore;

    // The property is protected, and nothing else tells one attempt from the next.
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_ExceptionsEncountered")]
    private static extern List<Exception> FailuresOf(ExecutionStrategy strategy);
}
