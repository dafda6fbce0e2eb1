using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Core.Placement;

namespace Toystore.Node.Membership;

/// <summary>The log messages of membership.</summary>
internal static partial class Log
{
    [LoggerMessage(1100, LogLevel.Information, "{Node} is up (incarnation {Incarnation})")]
    public static partial void Joined(this ILogger logger, NodeId node, Incarnation incarnation);

    [LoggerMessage(1101, LogLevel.Information, "{Node} is suspected to be down: {By} could not reach it")]
    public static partial void Suspected(this ILogger logger, NodeId node, NodeId by);

    [LoggerMessage(1102, LogLevel.Information, "{Node} is up: it refuted the suspicion")]
    public static partial void Refuted(this ILogger logger, NodeId node);

    [LoggerMessage(
        1103,
        LogLevel.Warning,
        "{Node} was declared dead by {By}. Restart it, or check the network. It gets no requests until it is back"
    )]
    public static partial void Died(this ILogger logger, NodeId node, NodeId by);

    [LoggerMessage(1104, LogLevel.Information, "{Node} has shut down")]
    public static partial void Left(this ILogger logger, NodeId node);

    [LoggerMessage(
        1105,
        LogLevel.Warning,
        "Refused packets from {From}: they belong to cluster {Theirs}, and this is {Ours}. One of the two member lists has a wrong address"
    )]
    public static partial void ForeignCluster(this ILogger logger, Endpoint from, ClusterId theirs, ClusterId ours);

    [LoggerMessage(
        1106,
        LogLevel.Warning,
        "Packets from {From} cannot be read ({Verdict}). The sender has another cluster key or release, or is not a Toystore node"
    )]
    public static partial void Unreadable(this ILogger logger, Endpoint from, SealVerdict verdict);

    [LoggerMessage(
        1107,
        LogLevel.Warning,
        "Refused packets from {From}: {Node} is not a member of the cluster. List it on every node, or stop it"
    )]
    public static partial void UnknownMember(this ILogger logger, Endpoint from, NodeId node);

    [LoggerMessage(
        1108,
        LogLevel.Warning,
        "{By} reported this node as {State}, and this node refuted it. If this happens often, the node is overloaded or packets to it are being lost"
    )]
    public static partial void Accused(this ILogger logger, NodeId by, MemberState state);

    [LoggerMessage(
        1109,
        LogLevel.Warning,
        "{Node} answers over TCP but not over UDP. Check its address and the firewall: its peer port must be open for both"
    )]
    public static partial void PacketsLost(this ILogger logger, NodeId node);

    [LoggerMessage(
        1110,
        LogLevel.Warning,
        "Two processes claim to be {Node}: one runs on a copy of the other's disk, or the node lost its disk. If both are still running, stop one"
    )]
    public static partial void IdentityClash(this ILogger logger, NodeId node);

    [LoggerMessage(
        1111,
        LogLevel.Warning,
        "Refused an incarnation of {Node} that jumps from {Known} to {Said}: it is forged, or that node's clock is years off"
    )]
    public static partial void Implausible(this ILogger logger, NodeId node, Incarnation known, Incarnation said);

    [LoggerMessage(1112, LogLevel.Debug, "{Node} published new details about itself")]
    public static partial void FactsChanged(this ILogger logger, NodeId node);

    [LoggerMessage(1113, LogLevel.Information, "{Node} has topology {Epoch}, which this node does not have yet")]
    public static partial void TopologyAhead(this ILogger logger, NodeId node, Epoch epoch);

    [LoggerMessage(1114, LogLevel.Warning, "The record {Record} cannot be read. Continuing without it")]
    public static partial void RecordLost(this ILogger logger, string record);

    [LoggerMessage(1115, LogLevel.Warning, "This node's incarnation number could not be saved to disk. The next ones rely on the clock")]
    public static partial void NotReserved(this ILogger logger);

    [LoggerMessage(1116, LogLevel.Debug, "Listening for gossip on {Endpoint}")]
    public static partial void GossipListening(this ILogger logger, string endpoint);

    [LoggerMessage(
        1117,
        LogLevel.Debug,
        "Looking for other members (count: {Others}) as incarnation {Incarnation} (known from before: {Known})"
    )]
    public static partial void Begun(this ILogger logger, int others, Incarnation incarnation, int known);

    [LoggerMessage(
        1118,
        LogLevel.Warning,
        "Ignored gossip about {Node}, which is not a member of the cluster. The sender has another member list, or the message is forged"
    )]
    public static partial void Ghost(this ILogger logger, NodeId node);

    [LoggerMessage(1119, LogLevel.Error, "Membership failed")]
    public static partial void Failed(this ILogger logger, Exception exception);

    [LoggerMessage(1120, LogLevel.Information, "The cluster keys are now: {Keys}; {Seals}, and {Open}")]
    public static partial void KeysChanged(this ILogger logger, string keys, string seals, string open);

    [LoggerMessage(1121, LogLevel.Information, "This node had missed a change of cluster keys and got the new keys from {Node}")]
    public static partial void KeysCaughtUp(this ILogger logger, NodeId node);

    [LoggerMessage(
        1122,
        LogLevel.Error,
        "This node has missed a change of cluster keys and cannot get the new keys from {Node}: {Problem}"
    )]
    public static partial void KeysMissed(this ILogger logger, NodeId node, string problem);

    [LoggerMessage(
        1123,
        LogLevel.Warning,
        "The configured cluster keys have changed: {Configured} now replace {Kept}, which were set at run time"
    )]
    public static partial void KeysConfiguredAnew(this ILogger logger, string configured, string kept);

    [LoggerMessage(
        2800,
        LogLevel.Warning,
        "This node's clock is off by {Seconds} s. The node uses the time of the majority, and leaves leading to other nodes. Check NTP on this machine"
    )]
    public static partial void ClockIsWrong(this ILogger logger, double seconds);

    [LoggerMessage(2801, LogLevel.Information, "This node's clock agrees with the majority again")]
    public static partial void ClockIsRight(this ILogger logger);
}
