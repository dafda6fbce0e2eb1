using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Requests;

/// <summary>Relay routes around the broken links that cost this node the quorum of some slots. Immutable.</summary>
/// <param name="Relays">For each member that this node cannot reach, a member that can.</param>
/// <param name="CutOff">The slots of which this node reaches enough owners only through relays. Never empty.</param>
/// <param name="FullMembers">The members within reach that do not count towards a quorum, because their disks are full.</param>
internal sealed record Detours(IReadOnlyDictionary<NodeId, NodeId> Relays, SlotSet CutOff, NodeId[] FullMembers);
