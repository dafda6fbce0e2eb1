namespace Toystore.Core.Placement;

/// <summary>Finds reasons against a change of the members: sentences for the operator that also say what to do about them.</summary>
internal static class ChangeGuards
{
    /// <param name="last">The present topology.</param>
    /// <param name="edit">The members and regions after the change.</param>
    /// <param name="consent">The risks that the operator has accepted.</param>
    public static IEnumerable<string> Of(Topology last, MemberEdit edit, ChangeConsent consent)
    {
        var next = edit.Members;
        var problems = TopologyProblems.Of(last.ClusterId, next, last.Quorums, last.Policies.Rules.ToArray());
        problems.AddRange(RegionProblems.Of(edit.Regions, next, last.Quorums, last.Level.Number));
        if (problems.Count > 0)
        {
            return problems;
        }

        var sites = SitesOf(last, edit);
        return Present(next).Length == 0
            ? ["That would leave no member to own the data. To shut down a cluster, just stop its nodes."]
            :
            [
                .. sites.SelectMany(TooFew),
                .. TooMany(last, edit),
                .. sites.SelectMany(site => Crowded(site, edit.Removed, consent)),
                .. Lost(last, edit, consent),
            ];
    }

    private static Site[] SitesOf(Topology last, MemberEdit edit)
    {
        var before = Present(last.Members.ToArray());
        var after = Present(edit.Members);
        return edit.Regions.IsEmpty
            ? [new Site("", last.Quorums.Copies, before, after)]
            :
            [
                .. edit
                    .Regions.All.Where(static region => !region.IsLeaving)
                    .Select(region => new Site($" in {region.Name}", region.Copies, In(region, before), In(region, after))),
            ];

        static Member[] In(Region region, Member[] members) => Array.FindAll(members, member => member.Region == region.Name);
    }

    private static Member[] Present(Member[] members) => [.. members.Where(member => member.Phase == MemberPhase.Present)];

    private static IEnumerable<string> TooFew(Site site)
    {
        var (where, wanted, before, after) = site;
        if (after.Length < wanted && after.Length < before.Length && before.Length >= wanted)
        {
            yield return FormattableString.Invariant(
                $"That would leave {Counted(after.Length, "member")}{where} for {wanted} copies of each key. Add a member first, or replace one with another in the same change."
            );
        }
    }

    private static IEnumerable<string> TooMany(Topology last, MemberEdit edit)
    {
        var removed = edit.Removed.Where(id => !edit.LostRegions.Contains(last.RegionOf(id) ?? "")).ToList();
        var members = last.Members.Length;
        if (removed.Count * 2 > members)
        {
            yield return FormattableString.Invariant(
                $"That would remove {removed.Count} of {members} members at once, a majority. It is more likely that the rest are partitioned from them."
            );
        }
    }

    /// <summary>
    /// Finds copies that would share a zone although they need not now. Members that the change removes do not count as present now.
    /// </summary>
    private static IEnumerable<string> Crowded(Site site, HashSet<NodeId> removed, ChangeConsent consent)
    {
        var (where, wanted, before, after) = site;
        Member[] left = [.. before.Where(member => !removed.Contains(member.Id))];
        var copies = Math.Min(wanted, after.Length);
        if (consent.HasFlag(ChangeConsent.CrowdedZones) || copies == 0 || left.Length < copies)
        {
            yield break;
        }

        var was = MostInOneZone(left, copies);
        var will = MostInOneZone(after, copies);
        if (will > was)
        {
            yield return FormattableString.Invariant(
                $"Up to {will} of {copies} copies of a slot{where} would be in one zone (now: {was}): {Counted(Zones(after), "zone")} would be left of {Zones(left)}. Add a member in another zone first, or pass --allow-crowded-zones."
            );
        }
    }

    private static int MostInOneZone(Member[] members, int copies) =>
        ZoneMap.Create([.. members.OrderBy(member => member.Id)], copies).Most.Max();

    private static int Zones(Member[] members) => members.Select(member => member.Zone).Distinct(StringComparer.Ordinal).Count();

    /// <summary>
    /// Finds slots that would lose too much. In each set of owners that includes a removed member, enough others must be left to have every
    /// acknowledged write, and to stop every read by nodes that have not heard of the change (docs/protocols/moves.md, rule 25).
    /// </summary>
    private static IEnumerable<string> Lost(Topology last, MemberEdit edit, ChangeConsent consent)
    {
        var removed = edit.Removed;
        if (removed.Count == 0)
        {
            yield break;
        }

        var placements = last.Placements;
        var groups = Array.FindAll(last.Groups, group => !edit.LostRegions.Contains(group.Region ?? ""));
        var nodes = last.Owners.Nodes.ToArray();
        var isGone = new bool[nodes.Length];
        var isRemoved = new bool[nodes.Length];
        for (var i = 0; i < isGone.Length; i++)
        {
            isRemoved[i] = removed.Contains(nodes[i]);
            isGone[i] = isRemoved[i] || last.Member(nodes[i]) is null;
        }

        int alone = 0,
            uncovered = 0,
            unfenced = 0;
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            // A move in stage 1 to a removed member is called off, and then its new owners have promised nothing.
            var isReadNew = placements.Stages[slot] == MoveStage.ReadNew;
            var isAlone = LosesAll(placements.Owners.Owners(slot)) || (isReadNew && LosesAll(placements.Gaining.Owners(slot)));
            var isUncovered = false;
            var isUnfenced = false;
            foreach (var group in groups)
            {
                Look(group.Owners.Owners(slot));
                Look(isReadNew ? group.Gaining.Owners(slot) : []);
            }

            alone += isAlone ? 1 : 0;
            uncovered += isUncovered ? 1 : 0;
            unfenced += isUnfenced ? 1 : 0;

            bool LosesAll(ReadOnlySpan<ushort> owners) => CountAmong(owners, isRemoved) > 0 && CountAmong(owners, isGone) == owners.Length;

            void Look(ReadOnlySpan<ushort> owners)
            {
                if (CountAmong(owners, isRemoved) > 0)
                {
                    var left = owners.Length - CountAmong(owners, isGone);
                    var quorums = last.Quorums.ForOwners(owners.Length);
                    isUncovered |= left < quorums.Covering && !consent.HasFlag(ChangeConsent.LostWrites);
                    isUnfenced |= left < quorums.Fencing && !consent.HasFlag(ChangeConsent.StoppedForGood);
                }
            }
        }

        if (alone > 0)
        {
            yield return FormattableString.Invariant(
                $"No other member has a copy of {Counted(alone, "slot")} that they own. Start one of them again, at least until the others have copied its data."
            );
        }
        else if (uncovered > 0)
        {
            yield return FormattableString.Invariant(
                $"Too few other members have a copy of {Counted(uncovered, "slot")} that they own, so acknowledged writes could be lost. Wait until earlier losses are repaired, or pass --accept-lost-writes."
            );
        }
        else if (unfenced > 0)
        {
            yield return FormattableString.Invariant(
                $"The removed members could keep answering reads of {Counted(unfenced, "slot")} for clients that have not heard of the change. Make sure that they are stopped, then pass --stopped."
            );
        }
    }

    private static int CountAmong(ReadOnlySpan<ushort> owners, bool[] isCounted)
    {
        var count = 0;
        foreach (var owner in owners)
        {
            count += isCounted[owner] ? 1 : 0;
        }

        return count;
    }

    private static string Counted(int count, string what) => FormattableString.Invariant($"{count} {what}{(count == 1 ? "" : "s")}");

    /// <summary>The members among which a number of copies is placed: a region, or a whole cluster without regions.</summary>
    private sealed record Site(string Where, int Copies, Member[] Before, Member[] After);
}
