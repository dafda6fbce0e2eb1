using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Quorum;

/// <summary>Describes why a forwarded request got no answer.</summary>
internal static class FailedCalls
{
    /// <summary>True if a reply proves that the node has not begun the request, so that another one may run it.</summary>
    public static bool IsNotTaken(PeerReply reply) =>
        reply is PeerReply.Refused or PeerReply.StaleEpoch or PeerReply.Overloaded or PeerReply.Unreachable;

    /// <summary>Returns the reason, to follow the node's name.</summary>
    public static string Describe(PeerReply reply) =>
        reply switch
        {
            PeerReply.Unreachable unreachable => unreachable.Detail,
            PeerReply.Lost lost => lost.Detail,
            PeerReply.Failed failed => failed.Detail,
            PeerReply.StaleEpoch stale => $"is at topology {stale.Mine}",
            _ => "is overloaded",
        };
}
