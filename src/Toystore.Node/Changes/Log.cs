using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>The log messages of this folder.</summary>
internal static partial class Log
{
    [LoggerMessage(13, LogLevel.Warning, "This node serves no requests yet. {Problem}")]
    public static partial void WaitsForRaise(this ILogger logger, string problem);

    [LoggerMessage(14, LogLevel.Information, "The cluster was raised from level {From} to {To}. It cannot go back to an earlier release")]
    public static partial void Raised(this ILogger logger, int from, int to);

    [LoggerMessage(
        15,
        LogLevel.Warning,
        "The forced topology {Epoch} was refused, because its level is lower. Finish the upgrade at the other members, and repeat the command"
    )]
    public static partial void RefusesLowerLevel(this ILogger logger, Epoch epoch);

    [LoggerMessage(1500, LogLevel.Information, "The topology is now {Epoch}: {What}")]
    public static partial void Learned(this ILogger logger, Epoch epoch, string what);

    [LoggerMessage(1501, LogLevel.Warning, "This node has no topology yet and serves no requests. {Problem}")]
    public static partial void Waits(this ILogger logger, string problem);

    [LoggerMessage(1502, LogLevel.Warning, "This disk is now topology acceptor {Disk}, with no earlier promises: {Why}")]
    public static partial void DiskInDoubt(this ILogger logger, DiskId disk, string why);

    [LoggerMessage(
        1503,
        LogLevel.Warning,
        "{Node} has topology {Epoch}, of another lineage than this node's {Mine}: one was forced or founded without the other. Choose one and force it on the other side: `toystore topology force --help`"
    )]
    public static partial void OtherLineage(this ILogger logger, NodeId node, Epoch epoch, Epoch mine);

    [LoggerMessage(
        1504,
        LogLevel.Error,
        "{Node} and this node have different topologies with the same number. This is a bug: please report it, with the logs of both nodes"
    )]
    public static partial void Conflicts(this ILogger logger, NodeId node);

    [LoggerMessage(1505, LogLevel.Information, "{Node} does not take part in this decision: {Reason}")]
    public static partial void Refuses(this ILogger logger, NodeId node, Refusal reason);

    [LoggerMessage(1506, LogLevel.Warning, "This release cannot read topology {Epoch} and keeps using the previous one. Upgrade this node")]
    public static partial void NotUnderstood(this ILogger logger, Epoch epoch);

    [LoggerMessage(1507, LogLevel.Warning, "This node's options differ from topology {Epoch}, which takes precedence. {Differences}")]
    public static partial void OptionsDiffer(this ILogger logger, Epoch epoch, string differences);

    [LoggerMessage(
        1508,
        LogLevel.Warning,
        "Too many acceptors have lost their disks, so the topology cannot change after {Epoch}. All members keep using that one. If those disks are lost for good, see `toystore topology force --help`"
    )]
    public static partial void ReadsWithoutRegister(this ILogger logger, Epoch epoch);

    [LoggerMessage(
        1510,
        LogLevel.Warning,
        "An operator forced topology {Epoch} to replace {Before}. Members that still have the old one are excluded until they are told"
    )]
    public static partial void Forced(this ILogger logger, Epoch epoch, Epoch before);

    [LoggerMessage(
        1511,
        LogLevel.Error,
        "This node's disk belongs to cluster {Cluster}, but the node was started for cluster {Wanted}. Set its cluster id (--cluster-id, Toystore:ClusterId) to {Cluster}, or use another data directory"
    )]
    public static partial void OfOtherCluster(this ILogger logger, ClusterId cluster, ClusterId wanted);

    [LoggerMessage(1512, LogLevel.Error, "Another cluster knows this node. {Problem}")]
    public static partial void Disowned(this ILogger logger, string problem);

    [LoggerMessage(
        1513,
        LogLevel.Warning,
        "{Node} (from {Remote}) takes this node for a member of cluster {Cluster}. This node has data of its own, and goes on. If it is that member and has lost its disk, export what it has, {HowToRejoin}"
    )]
    public static partial void ClaimIgnored(this ILogger logger, NodeId node, string remote, ClusterId cluster, string howToRejoin);

    [LoggerMessage(1600, LogLevel.Information, "This node now drives the slot moves ({Moving} moving, {Pending} pending)")]
    public static partial void Drives(this ILogger logger, int moving, int pending);

    [LoggerMessage(1601, LogLevel.Warning, "The next step of the slot moves cannot be decided: {Problem}")]
    public static partial void NotDecided(this ILogger logger, string problem);

    [LoggerMessage(
        1602,
        LogLevel.Warning,
        "{Member} was removed as lost for good: {Agreeing} of {Members} members have considered it dead for {Hours:0.##} h. The other members restore its copies. If it comes back, let it join as a new node with an empty disk"
    )]
    public static partial void Removed(this ILogger logger, NodeId member, int agreeing, int members, double hours);

    [LoggerMessage(1603, LogLevel.Warning, "{Member} has been dead for {Hours:0.##} h, and cannot be removed: {Reason}")]
    public static partial void NotRemoved(this ILogger logger, NodeId member, double hours, string reason);

    [LoggerMessage(
        1700,
        LogLevel.Information,
        "This machine was once another member, which left or was removed. Its data in {Store} is being offered to the current owners"
    )]
    public static partial void Offers(this ILogger logger, string store);

    [LoggerMessage(
        1701,
        LogLevel.Information,
        "{Slots} of 16384 slots in {Store} have been offered (records accepted: {Taken}, refused and left there: {SetAside})"
    )]
    public static partial void HasOffered(this ILogger logger, int slots, string store, long taken, long setAside);

    [LoggerMessage(1702, LogLevel.Warning, "A former member's data in {Store} cannot be offered now: {Problem} This node will retry")]
    public static partial void CannotOffer(this ILogger logger, string store, string problem);

    [LoggerMessage(1703, LogLevel.Information, "{Outcome} {Store} can be deleted")]
    public static partial void Offered(this ILogger logger, string outcome, string store);

    [LoggerMessage(1704, LogLevel.Warning, "{Outcome} Keep {Store} until you are sure that no data is missing, then delete it")]
    public static partial void OfferedInPart(this ILogger logger, string outcome, string store);
}
