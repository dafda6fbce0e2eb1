using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Requests;

/// <summary>Describes why a forwarded request got no answer.</summary>
internal static class FailedCalls
{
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
