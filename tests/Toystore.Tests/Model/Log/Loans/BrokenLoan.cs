namespace Toystore.Tests.Model.Log.Loans;

/// <summary>The rule of docs/protocols/loans.md that a run leaves out.</summary>
public enum BrokenLoan
{
    Nothing,

    /// <summary>The main log offers a slot before it has committed the loan.</summary>
    LendsBeforeCommit,

    /// <summary>A set log answers a recall before it has committed the return.</summary>
    ReturnsBeforeCommit,

    /// <summary>A set log takes any slot that it is offered, and does not hold.</summary>
    LateLoanIsTaken,

    /// <summary>The receiver goes on from its own number of the slot's records.</summary>
    LoanWithoutNumber,

    /// <summary>A transfer has no receipts.</summary>
    LoanWithoutReceipts,

    /// <summary>A transfer has only the receipts of its own slot.</summary>
    OnlyReceiptsOfSlot,

    /// <summary>A leader keeps the keys of a slot that it has given up.</summary>
    MemoryOutlivesLoan,

    /// <summary>A checkpoint lacks the table of loans.</summary>
    CheckpointWithoutLoans,

    /// <summary>An operation that comes to the main log for a lent slot does not have the loan sent again.</summary>
    LoanIsNotSentAgain,

    /// <summary>The logs go on writing during a backup's pause.</summary>
    PauseHoldsNoWrites,

    /// <summary>The main log goes on lending during a backup's pause.</summary>
    LendsDuringPause,
}
