using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>The log messages of this folder.</summary>
internal static partial class Log
{
    [LoggerMessage(100, LogLevel.Debug, "This node writes as actor {Actor}")]
    public static partial void ActorTaken(ILogger logger, ActorId actor);

    [LoggerMessage(101, LogLevel.Warning, "This node now writes as actor {Actor}: {Reason}")]
    public static partial void ActorAbandoned(ILogger logger, string reason, ActorId actor);

    [LoggerMessage(
        102,
        LogLevel.Warning,
        "{Dot} is ahead of this node's clock by more than the allowed skew. The write is kept, but the clock is not advanced. Check the clocks of both nodes"
    )]
    public static partial void ReadingFarAhead(ILogger logger, Dot dot);

    [LoggerMessage(
        200,
        LogLevel.Warning,
        "A record in slot {Slot} could not be read ({Status}). This node does not count towards the key's quorum until the other owners have restored it"
    )]
    public static partial void RecordUnreadable(ILogger logger, Slot slot, StoreReadStatus status);

    [LoggerMessage(
        201,
        LogLevel.Warning,
        "A key has {Siblings} siblings (concurrent values), because its writers do not send the context of a read"
    )]
    public static partial void ManySiblings(ILogger logger, int siblings);

    [LoggerMessage(1200, LogLevel.Information, "Found hints from before this start (count: {Count}, bytes: {Bytes}) for {Target}")]
    public static partial void Found(this ILogger logger, NodeId target, long count, long bytes);

    [LoggerMessage(1201, LogLevel.Warning, "The hints on the disk cannot be counted yet: {Problem} No new hints are accepted until then")]
    public static partial void NotCounted(this ILogger logger, string problem);

    [LoggerMessage(1202, LogLevel.Information, "This node now keeps hints for the writes that {Target} misses")]
    public static partial void Keeps(this ILogger logger, NodeId target);

    [LoggerMessage(
        1203,
        LogLevel.Warning,
        "A hint for {Target} in slot {Slot} is lost ({Status}). Anti-entropy will repair the missed write"
    )]
    public static partial void Lost(this ILogger logger, NodeId target, Slot slot, StoreReadStatus status);

    [LoggerMessage(
        1205,
        LogLevel.Warning,
        "The hints for {Target} in slot {Slot} cannot be read and were dropped. Anti-entropy will repair the missed writes"
    )]
    public static partial void Unreadable(this ILogger logger, NodeId target, Slot slot);

    [LoggerMessage(
        1300,
        LogLevel.Warning,
        "The floors of slots {First} to {Last} are lost ({Status}). This node cannot confirm that a key in them is absent until the other owners have restored the floors"
    )]
    public static partial void FloorsLost(ILogger logger, int first, int last, StoreReadStatus status);

    [LoggerMessage(1302, LogLevel.Warning, "Slot {Slot} cannot be scanned ({Problem}), so anti-entropy skips it for now")]
    public static partial void NotScanned(ILogger logger, Slot slot, string problem);

    [LoggerMessage(
        1303,
        LogLevel.Debug,
        "The scan is complete and anti-entropy can run (slots: {Slots}, keys: {Keys}, time: {Seconds:0.0} s)"
    )]
    public static partial void Scanned(ILogger logger, int slots, long keys, double seconds);

    [LoggerMessage(1310, LogLevel.Debug, "This process now accepts writes, with mark {Mark}")]
    public static partial void TakesWrites(ILogger logger, HybridTime mark);

    [LoggerMessage(
        1320,
        LogLevel.Warning,
        "Data may have been lost (slots: {Slots}): {Why}. This node does not answer reads of these slots until other owners have refilled them"
    )]
    public static partial void SlotsLost(ILogger logger, int slots, string why);

    [LoggerMessage(
        1321,
        LogLevel.Warning,
        "The record of which slots are complete is lost ({Status}). This node treats all slots as incomplete until other owners have refilled them"
    )]
    public static partial void KnownLost(ILogger logger, StoreReadStatus status);

    [LoggerMessage(1322, LogLevel.Information, "All slots of this node are complete")]
    public static partial void AllKnown(ILogger logger);

    [LoggerMessage(
        1324,
        LogLevel.Warning,
        "The disk could not record that all writes are synced. If power is lost before the next start, this node refills all its slots from the other owners"
    )]
    public static partial void UnsyncedStay(ILogger logger);

    [LoggerMessage(1327, LogLevel.Warning, "The log of a shard has lost its end. Writes that no other owner has are lost. Check the disk")]
    public static partial void OlderShard(ILogger logger);

    [LoggerMessage(
        1328,
        LogLevel.Warning,
        "No owner has the last records of {Slots} slots, and the log no longer has them. They go on with what is left."
    )]
    public static partial void RecordsLost(ILogger logger, int slots);
}
