using Microsoft.Extensions.Logging;
using Toystore.Core;

namespace Toystore.Node.Voting;

internal static partial class Log
{
    [LoggerMessage(2100, LogLevel.Information, "{Leader} takes over slot {Slot} under a new ballot (takeovers since startup: {Count})")]
    public static partial void TookOver(this ILogger logger, NodeId leader, int slot, long count);

    [LoggerMessage(
        2101,
        LogLevel.Information,
        "Recovering an interrupted atomic operation in slot {Slot} (recoveries since startup: {Count})"
    )]
    public static partial void Recovering(this ILogger logger, int slot, long count);

    [LoggerMessage(
        2102,
        LogLevel.Information,
        "This node may have lost votes, so the owners now refuse ballots up to {Fence} (fences since startup: {Count})"
    )]
    public static partial void Fenced(this ILogger logger, ulong fence, long count);

    [LoggerMessage(2103, LogLevel.Information, "This node borrowed slot {Slot} as the hub (slots borrowed since startup: {Count})")]
    public static partial void BorrowedSlot(this ILogger logger, int slot, long count);

    [LoggerMessage(2104, LogLevel.Information, "This node gave up the borrowed slot {Slot} (slots given up since startup: {Count})")]
    public static partial void ReturnedSlot(this ILogger logger, int slot, long count);

    [LoggerMessage(
        2110,
        LogLevel.Warning,
        "This node cannot reach {Members}, although others can. It leaves the hub's role and {Slots} slots to other nodes. Check the network."
    )]
    public static partial void CutOffFromOwners(this ILogger logger, IEnumerable<NodeId> members, int slots);

    [LoggerMessage(
        2111,
        LogLevel.Warning,
        "A write to this node's disk has taken {Seconds:0.##} s. Other nodes lead its slots until the disk has been fast for a while. Check the disk."
    )]
    public static partial void LeavesForSlowDisk(this ILogger logger, double seconds);

    [LoggerMessage(2112, LogLevel.Information, "This node has taken back all slots that it leads")]
    public static partial void LeadsAgain(this ILogger logger);
}
