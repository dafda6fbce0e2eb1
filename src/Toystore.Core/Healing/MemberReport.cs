using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// The report of a member (docs/protocols/floors.md, rules 5, 6 and 10). It is read after the member's mark was on disk and in force, and
/// after its store was synced.
/// </summary>
/// <param name="Process">The process that reports: the same one before the mark was raised and after all the rest was read.</param>
/// <param name="Mark">The mark of the member, which takes no new write with a dot at or below it.</param>
/// <param name="Clock">The reading of the member's clock.</param>
/// <param name="Held">The slots of which the member holds undelivered copies.</param>
/// <param name="Drops">The number of copies that this process has dropped undelivered.</param>
internal sealed record MemberReport(ActorId Process, HybridTime Mark, HybridTime Clock, SlotSet Held, ulong Drops)
{
    /// <summary>
    /// The number of the topology that the member followed (docs/protocols/moves.md, rule 16). The report says nothing about slots that
    /// have changed since.
    /// </summary>
    public ulong Document { get; init; }
}
