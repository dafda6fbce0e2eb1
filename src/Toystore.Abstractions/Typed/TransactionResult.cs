namespace Toystore;

/// <summary>The result of <see cref="ToystoreTransaction.CommitAsync"/>.</summary>
public sealed record TransactionResult
{
    /// <summary>True if all commands were applied; false if none was.</summary>
    public bool IsCommitted => !IsConflict && FailedCondition is null;

    /// <summary>True if a value that was read through the transaction has changed since.</summary>
    public bool IsConflict { get; init; }

    /// <summary>The index of the first condition that did not hold, counting the <c>If</c> calls from 0; null if there is none.</summary>
    public int? FailedCondition { get; init; }

    /// <summary>The replies to the writes, commands and scripts, in the order in which they were added; empty unless committed.</summary>
    public IReadOnlyList<CommandOutcome> Replies { get; init; } = [];
}
