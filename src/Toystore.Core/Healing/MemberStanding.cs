using Toystore.Core.Placement;

namespace Toystore.Core.Healing;

/// <summary>A member's report on slots that move, made under the topology <paramref name="Epoch"/>.</summary>
/// <param name="Epoch">The topology that the member follows, and has on its disk (docs/protocols/moves.md, rules 2 and 8).</param>
/// <param name="Knowing">The slots that the member knows, for their present <em>since</em>: at least those that it gains (rule 12).</param>
/// <param name="Merged">The slots that the member continues to own, and has merged from as many old owners as cover every write, itself
/// counted (rule 7). Only where a move requires that.</param>
/// <param name="IsEmptied">True if the member holds nothing for others: neither former copies nor hints. Its clients' operations have
/// ended, too (rule 26).</param>
/// <param name="HasRoom">True if the member's disk takes writes, and has room for slots that it does not own yet.</param>
internal sealed record MoveStanding(Epoch Epoch, SlotSet Knowing, SlotSet Merged, bool IsEmptied, bool HasRoom)
{
    /// <summary>The average size of one of the member's slots, in bytes; 0 if it has none.</summary>
    public long BytesPerSlot { get; init; }
}

/// <summary>The time for which a node has held a member dead.</summary>
/// <param name="Member">The dead member.</param>
/// <param name="Seconds">The time in whole seconds. Only time in which the reporting node ran, and saw most members, counts.</param>
internal readonly record struct MemberAbsence(NodeId Member, uint Seconds);
