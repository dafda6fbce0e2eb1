using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>
/// Describes the effects of a new topology to operators: the plan in numbers, the risks, and whether the disks have room.
/// </summary>
internal static class PlanReport
{
    /// <summary>Returns the plan for the change from <paramref name="last"/> to <paramref name="next"/>.</summary>
    public static ChangePlan Of(Topology last, Topology next, DiskFigures disks, double? copiesPerSecond)
    {
        var plan = MovePlan.Of(last, next, disks.SlotBytes);
        var seconds = copiesPerSecond is { } pace
            ? plan.Moved / pace
            : plan.Members.Select(member => member.BytesGained).DefaultIfEmpty().Max() / MovePace.BytesPerSecondAssumed;
        var members = plan.Members.Select(member => new PlannedMember(
            member.Id.ToString(),
            member.CopiesNow,
            member.CopiesThen,
            member.Gained,
            member.Lost,
            member.BytesGained,
            member.BytesLost,
            disks.Free(member.Id)
        ));
        return new ChangePlan(
            plan.Slots,
            plan.Moved,
            plan.LeastPossible,
            plan.Bytes,
            Math.Round(seconds, 1),
            plan.UnderWay,
            plan.CalledOff,
            plan.FewerThanN,
            plan.FewerThanW,
            plan.CrowdedNow,
            plan.CrowdedThen,
            [.. members],
            [.. Risks(last, next, plan, disks)]
        );
    }

    /// <summary>
    /// Returns why the disks have no room for the plan, and what to do; null if they have, as far as is known. A member that would get as
    /// much without this change does not count.
    /// </summary>
    public static string? NoRoom(Topology last, ChangePlan plan, DiskFigures disks)
    {
        var before = MovePlan
            .Of(last, last, disks.SlotBytes)
            .Members.ToDictionary(member => member.Id.ToString(), member => member.BytesGained);
        var full = plan
            .Members.Where(member =>
                member.BytesFree is { } free && member.BytesGained > free && member.BytesGained > before.GetValueOrDefault(member.Id)
            )
            .ToArray();
        return full.Length == 0
            ? null
            : string.Join(
                " ",
                full.Select(member =>
                    $"{member.Id} would get about {Figures.Bytes(member.BytesGained)} and has only {Figures.Bytes(member.BytesFree!.Value)} free."
                )
            ) + " Give it more disk space or less weight, or add another member in the same change.";
    }

    private static IEnumerable<string> Risks(Topology last, Topology next, MovePlan plan, DiskFigures disks)
    {
        if (plan.FewerThanN > 0 && !last.Regions.Voting.SequenceEqual(next.Regions.Voting))
        {
            yield return "Atomic operations may be refused until the new voters have caught up.";
        }
        else if (plan.FewerThanN > 0)
        {
            yield return FormattableString.Invariant(
                $"{plan.FewerThanN} slot{(plan.FewerThanN == 1 ? "" : "s")} will be one copy short until the other members have restored the data."
            )
                + (
                    plan.FewerThanW == 0
                        ? ""
                        : FormattableString.Invariant($" Meanwhile, writes to {plan.FewerThanW} of them need stand-ins.")
                );
        }

        if (plan.CrowdedThen > plan.CrowdedNow)
        {
            yield return FormattableString.Invariant(
                $"{plan.CrowdedThen} slot{(plan.CrowdedThen == 1 ? "" : "s")} will have two copies in one zone (now: {plan.CrowdedNow})."
            );
        }

        foreach (var member in plan.Members)
        {
            if (next.Member(member.Id) is { Phase: MemberPhase.Leaving } && disks.IsAway(member.Id))
            {
                yield return $"{member.Id} does not answer, and a member cannot leave until it has handed over its data. Start it, or remove it if it will never come back.";
            }
            else if (last.Member(member.Id) is not null && next.Member(member.Id) is null && disks.Free(member.Id) is not null)
            {
                yield return $"{member.Id} is up, and removing it discards its data. If possible, let it leave instead.";
            }
            else if (member.Gained > 0 && last.Member(member.Id) is null)
            {
                yield return $"No data moves to {member.Id} until it is running. It is not known whether its disk has {Figures.Bytes(member.BytesGained)} free.";
            }
            else if (member.Gained > 0 && disks.IsAway(member.Id))
            {
                yield return $"{member.Id} does not answer: no data moves to it until it does.";
            }
        }
    }
}
