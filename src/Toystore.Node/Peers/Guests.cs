using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Peers;

/// <summary>
/// Limits the requests of guests: nodes that have passed the handshake but are not members. A guest may ask for the topology, and to be
/// let in. A new node begins in this way, and a member that was removed while it was away learns of that. Other requests are refused.
/// </summary>
internal static class Guests
{
    /// <summary>
    /// Returns true if a node with this directory may answer the request. A node that has no topology yet also accepts one from a guest,
    /// because all members that it was told of may have left.
    /// </summary>
    public static bool MayAsk(PeerDirectory directory, PeerRequest request) =>
        request switch
        {
            PeerRequest.AskTopology or PeerRequest.Enter => true,
            PeerRequest.Register(var message) => RegisterCodec.ReadRequest(message.Span) switch
            {
                RegisterRequest.Ask => true,
                RegisterRequest.Learn => directory.Epoch == default,
                _ => false,
            },
            _ => false,
        };

    /// <summary>
    /// Returns the reply to any other request. A former member gets the epoch of the topology that it has to learn. Any other node is told
    /// to try again later: it may be a member already, in a topology that this node has not heard of yet.
    /// </summary>
    public static PeerReply Refusal(PeerDirectory directory, NodeId guest) =>
        directory.Former.Contains(guest) ? new PeerReply.StaleEpoch(directory.Epoch) : PeerReply.Overloaded.Instance;
}
