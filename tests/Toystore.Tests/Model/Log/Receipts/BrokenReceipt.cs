namespace Toystore.Tests.Model.Log.Receipts;

/// <summary>A rule for receipts in docs/protocols/writing-behind.md that is left out.</summary>
public enum BrokenReceipt
{
    Nothing,

    /// <summary>A new leader does not read the receipts in the log.</summary>
    ReceiptsAreNotReplayed,

    /// <summary>The finished part of a parked batch is logged without a receipt.</summary>
    ParkedWithoutReceipt,

    /// <summary>A repeated batch is answered from its receipt before that is committed.</summary>
    ReceiptIsAnsweredAtOnce,

    /// <summary>A batch below its sender's lowest unanswered number runs.</summary>
    LowestIsIgnored,

    /// <summary>Entries do not have the sender's lowest unanswered number.</summary>
    LowestIsNotLogged,

    /// <summary>A batch runs without waiting for its predecessor.</summary>
    PredecessorIsIgnored,

    /// <summary>A batch that writes does not log the receipts of the reads before it.</summary>
    EarlierReadsAreNotLogged,

    /// <summary>A sender takes replies in the order in which they arrive.</summary>
    RepliesAreTakenInAnyOrder,

    /// <summary>A sender takes a reply of an older term than one that it has taken.</summary>
    ReplyOfOlderTermIsTaken,

    /// <summary>A checkpoint lacks the open receipts.</summary>
    CheckpointWithoutReceipts,

    /// <summary>A checkpoint lacks the horizon.</summary>
    CheckpointWithoutHorizon,

    /// <summary>A batch runs although its receipt may have been forgotten.</summary>
    HorizonIsIgnored,

    /// <summary>A sender whose last batches only read is forgotten without a trace.</summary>
    ReadsDoNotRaiseHorizon,

    /// <summary>Each try of a batch names the latest index that its sender knows.</summary>
    RetryNamesNewIndex,

    /// <summary>A batch names an index that may not be committed.</summary>
    IndexIsUncommitted,

    /// <summary>A batch behind the horizon is unknown, even if no try of it can have run.</summary>
    FirstTryIsUnknown,

    /// <summary>A sender merges after one refusal, although another try may be in the log.</summary>
    MergesWithOpenTry,

    /// <summary>The leader never forgets a sender.</summary>
    SendersAreKept,
}
