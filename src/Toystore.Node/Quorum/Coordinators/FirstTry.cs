using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Quorum;

/// <summary>The first try of a write that was stored and sent together with others.</summary>
/// <param name="Local">The write to this node's copy.</param>
/// <param name="Answers">The answers of the owners, by their positions; null where there is none.</param>
internal sealed record FirstTry(LocalWrite Local, PeerReply?[] Answers);
