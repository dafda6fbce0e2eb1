using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Healing;

/// <summary>The log messages of this folder.</summary>
internal static partial class Log
{
    [LoggerMessage(
        1204,
        LogLevel.Warning,
        "Dropped expired hints (count: {Count}) for {Target} in slot {Slot}. Anti-entropy will repair the missed writes"
    )]
    public static partial void TooOld(this ILogger logger, long count, NodeId target, Slot slot);

    [LoggerMessage(1206, LogLevel.Information, "{Target} is back, and its hints are being delivered (count: {Count})")]
    public static partial void Begins(this ILogger logger, NodeId target, long count);

    [LoggerMessage(1207, LogLevel.Information, "All hints for {Target} are delivered (count: {Count})")]
    public static partial void Delivered(this ILogger logger, NodeId target, long count);

    [LoggerMessage(
        1208,
        LogLevel.Information,
        "{Target} is no longer a member. Its hints (count: {Count}) go to the new owners of its slots"
    )]
    public static partial void Reroutes(this ILogger logger, NodeId target, long count);

    [LoggerMessage(1301, LogLevel.Warning, "Slot {Slot} could not be swept ({Problem}), so its tombstones stay for now")]
    public static partial void NotSwept(ILogger logger, Slot slot, string problem);

    [LoggerMessage(1304, LogLevel.Warning, "Slot {Slot} cannot be verified ({Problem}) and may be damaged. Check the disk")]
    public static partial void NotScrubbed(ILogger logger, Slot slot, string problem);

    [LoggerMessage(1311, LogLevel.Information, "Repaired with {Other} (keys sent: {Sent}, received: {Received}, slots: {Slots})")]
    public static partial void Repaired(ILogger logger, NodeId other, int sent, int received, int slots);

    [LoggerMessage(1312, LogLevel.Information, "Anti-entropy with {Other} ended early: {Problem}")]
    public static partial void EndedEarly(ILogger logger, NodeId other, string problem);

    [LoggerMessage(
        1323,
        LogLevel.Warning,
        "{Other} remembers a later state of this node's disk: the disk was emptied, or is an older copy"
    )]
    public static partial void DiskIsOlder(ILogger logger, NodeId other);

    [LoggerMessage(
        1325,
        LogLevel.Information,
        "Dropped slots that this node no longer owns (count: {Slots}). Their new owners have all their data"
    )]
    public static partial void Dropped(ILogger logger, int slots);

    [LoggerMessage(
        1326,
        LogLevel.Error,
        "The record of {Key} is damaged, and there is no other copy. Reads fail until the key is overwritten or deleted. Check the disk"
    )]
    public static partial void OnlyCopyLost(ILogger logger, Key key);
}
