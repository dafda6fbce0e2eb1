namespace Toystore.Core.Voting;

/// <summary>The name under which a round holds keys of one slot (docs/protocols/holds.md). The default stands for no hold.</summary>
/// <param name="Round">A random number that is the same in all slots of the round; never 0.</param>
/// <param name="Ballot">The round's ballot in the slot; the default at a sole owner that needs none.</param>
internal readonly record struct HoldName(ulong Round, SlotBallot Ballot);
