namespace Toystore.Tests.Model.Log.Positions;

/// <summary>A rule for positions, loads or cuts in docs/protocols/writing-behind.md that is left out.</summary>
public enum BrokenPosition
{
    Nothing,

    /// <summary>Any owner answers a load, whatever its position.</summary>
    LoadNamesNoNumber,

    /// <summary>A load names the last committed number, not the last appended one.</summary>
    LoadNamesCommittedNumber,

    /// <summary>The leader takes the answer to a load that it has given up.</summary>
    LateLoadIsTaken,

    /// <summary>A key with unwritten effects leaves memory.</summary>
    DirtyKeyIsEvicted,

    /// <summary>A voter stores records that it does not know to be committed.</summary>
    VoterStoresUncommitted,

    /// <summary>The position is the last number that was stored, also after a gap.</summary>
    PositionSkipsGap,

    /// <summary>The position reaches the disk before its records do.</summary>
    PositionInOwnBatch,

    /// <summary>An owner ignores the stream after a gap.</summary>
    GapStopsStream,

    /// <summary>An exchange gives the position that the source has at its end.</summary>
    PositionFromEndOfExchange,

    /// <summary>An exchange gives a position although one side has lost something meanwhile.</summary>
    ExchangeOutlivesLoss,

    /// <summary>A damaged record leaves the position as it is.</summary>
    DamageKeepsPosition,

    /// <summary>A former owner drops the slot's data, and keeps its position.</summary>
    DropKeepsPosition,

    /// <summary>An owner still counts the records that it stored after a gap, when it has lost something since.</summary>
    RunOutlivesLoss,

    /// <summary>No owner ever gives up records that all have lost.</summary>
    LossIsNeverAccepted,

    /// <summary>An owner gives up records although it has not merged from every other owner.</summary>
    LossWithoutAllOwners,

    /// <summary>An owner gives up records that were cut after its exchanges began.</summary>
    LossOfLaterCut,

    /// <summary>One owner's position is enough for a cut.</summary>
    CutAfterOneOwner,

    /// <summary>An owner reports a position that is not synced.</summary>
    ReportIsUnsynced,

    /// <summary>A cut counts the reports for earlier cuts.</summary>
    ReportsAreKept,

    /// <summary>An owner reports to a leader that has another placement of the slot.</summary>
    ReportIgnoresSince,

    /// <summary>A cut during a move counts only the old owners.</summary>
    CutByOldOwners,

    /// <summary>A cut during a move counts only the new owners.</summary>
    CutByNewOwners,

    /// <summary>A cut passes effects whose records are not in the log.</summary>
    CutPassesEffects,

    /// <summary>The log is cut before the checkpoint is committed.</summary>
    CutBeforeCommit,

    /// <summary>A checkpoint lacks the last numbers.</summary>
    CheckpointWithoutNumbers,

    /// <summary>A checkpoint lacks the records that too few owners have.</summary>
    CheckpointWithoutRecords,

    /// <summary>The log is not cut while too few owners have some records.</summary>
    CutWaitsForEverySlot,
}
