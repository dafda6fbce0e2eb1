using System.Collections.Immutable;

namespace Toystore.Core.Membership;

/// <summary>The state of a member as this node sees it.</summary>
/// <param name="Node">The member.</param>
/// <param name="State">The state that this node believes the member to be in.</param>
/// <param name="Incarnation">The incarnation that the state applies to.</param>
/// <param name="Facts">The facts that the member publishes about itself.</param>
/// <param name="FactsIncarnation">The incarnation under which the member published them.</param>
/// <param name="By">The member that reported this one as suspect or dead; none in other states.</param>
/// <param name="Since">The time from which on this node has believed the state.</param>
internal sealed record MemberView(
    NodeId Node,
    MemberState State,
    Incarnation Incarnation,
    MemberFacts Facts,
    Incarnation FactsIncarnation,
    NodeId By,
    Instant Since
);

/// <summary>All members at one moment, this node included. Immutable.</summary>
/// <param name="Version">A number that grows with every change: snapshots with the same version are the same.</param>
/// <param name="Members">All known members, dead ones too, ascending by id.</param>
internal sealed record MembershipSnapshot(long Version, ImmutableArray<MemberView> Members);
