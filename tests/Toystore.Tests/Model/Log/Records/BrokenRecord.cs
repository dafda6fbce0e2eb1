namespace Toystore.Tests.Model.Log.Records;

/// <summary>A rule for records, floors or versions from outside the log in docs/protocols/writing-behind.md that is left out.</summary>
public enum BrokenRecord
{
    Nothing,

    /// <summary>The leader sends records to the owners before they are committed.</summary>
    RecordsSentUncommitted,

    /// <summary>An owner without the log's majority writes the effects in its own log behind.</summary>
    SmallerSideWritesBehind,

    /// <summary>A new leader builds records on an owner's copy, not on the container in the effect.</summary>
    ReplayReadsCopy,

    /// <summary>A new leader gives the unwritten effects new dots.</summary>
    ReplayMintsDots,

    /// <summary>The leader mints dots by its clock and the context alone.</summary>
    DotIgnoresMark,

    /// <summary>A key that comes and goes within an interval gets no tombstone.</summary>
    KeyLeavesNoTrace,

    /// <summary>A stored element that is overwritten and removed within an interval gets no tombstone.</summary>
    OverwrittenElementLeavesNoTrace,

    /// <summary>The last removal deletes the head, although a fallback's element may still be on its way.</summary>
    NothingIsAwaited,

    /// <summary>Any owner answers a load, whatever its position.</summary>
    LoadNamesNoNumber,

    /// <summary>A ticket has no barrier.</summary>
    NoBarrier,

    /// <summary>A ticket has no barrier. Each voter holds the floor below the dots in its uncut entries instead.</summary>
    VotersHoldFloors,

    /// <summary>A barrier does not count unwritten effects.</summary>
    BarrierOmitsEffects,

    /// <summary>A leader answers for a barrier without confirming its term.</summary>
    BarrierIsUnconfirmed,

    /// <summary>The barrier is taken before the second survey.</summary>
    BarrierBeforeSurvey,

    /// <summary>A ticket counts only the marks and undelivered copies of the second survey.</summary>
    TicketOfSecondSurvey,

    /// <summary>A report ignores the hints for the log.</summary>
    HintsDoNotHoldFloors,

    /// <summary>A copy keeps no hints for the log.</summary>
    NoHints,

    /// <summary>An exchange leaves no hints for the log.</summary>
    ExchangeLeavesNoHint,

    /// <summary>A delivery removes all hints of its key, also those of versions that it did not carry.</summary>
    DeliveryDropsLaterHints,

    /// <summary>The leader shows a loaded version that has a hint, without logging it.</summary>
    LoadIgnoresHint,

    /// <summary>The answer to a load lacks what was logged while it was on its way.</summary>
    LoadMissesSync,

    /// <summary>The leader logs a loaded container although it has answered for a barrier since it asked.</summary>
    LoadOutlivesBarrier,

    /// <summary>The leader takes a container with any stamp.</summary>
    SyncWithoutStamp,

    /// <summary>The leader logs a container, and keeps what it had in memory.</summary>
    SyncKeepsMemory,

    /// <summary>The leader merges a container into its memory, which lacks the tombstones of elements.</summary>
    SyncMergesInMemory,

    /// <summary>The leader answers a sync before it is committed.</summary>
    SyncIsAnsweredAtOnce,

    /// <summary>A quorum read asks only the owners.</summary>
    ReadSkipsLog,

    /// <summary>A quorum read does not give the log what it lacks.</summary>
    ReadDoesNotGive,

    /// <summary>A strict quorum write waits only for its owners.</summary>
    WriteSkipsLog,
}
