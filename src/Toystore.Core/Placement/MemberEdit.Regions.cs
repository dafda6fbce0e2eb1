namespace Toystore.Core.Placement;

/// <content>Applies changes of regions, voters and local prefixes.</content>
internal sealed partial class MemberEdit
{
    public RegionLayout Regions { get; private set; }

    /// <summary>The regions that were removed as lost, with all their members.</summary>
    public HashSet<string> LostRegions { get; } = [];

    private void AddRegion(Region region)
    {
        if (Regions.IsEmpty)
        {
            NameFirstRegion(region);
        }
        else if (HasOnlyLostOwners(region.Name))
        {
            Reasons.Add($"The region {region.Name} is being removed. Add it again when `toystore cluster moves --watch` has ended.");
        }
        else if (Regions.Find(region.Name) is not { } existing)
        {
            Adopt(new RegionLayout([.. Regions.All, region], Regions.Voting, Regions.LocalPrefixes));
        }
        else if (existing.IsWitness != region.IsWitness)
        {
            Reasons.Add($"The region {region.Name} exists, and is {(existing.IsWitness ? "a" : "no")} witness. Choose another name.");
        }
        else if (existing.IsLeaving)
        {
            CancelRemoval(existing);
        }
    }

    private void CancelRemoval(Region region)
    {
        foreach (var member in Members.Where(member => member.Region == region.Name))
        {
            Stay(member.Id);
        }

        Adopt(
            new RegionLayout([.. Regions.All.Except([region]), region with { IsLeaving = false }], Regions.Voting, Regions.LocalPrefixes)
        );
    }

    // They would form the group of a new region with that name, and its move would wait for them for ever (moves.md, rule 8).
    private bool HasOnlyLostOwners(string name) =>
        Regions.Find(name) is null && _last.Owners.Nodes.ToArray().Any(id => _last.RegionOf(id) == name);

    private void NameFirstRegion(Region region)
    {
        if (region.IsWitness)
        {
            Reasons.Add("The first region consists of the present members, so it cannot be a witness.");
            return;
        }

        foreach (var member in _last.Members.ToArray().Where(member => _members.ContainsKey(member.Id)))
        {
            Put(member.Id, found => found with { Region = region.Name }, movesSlots: false);
        }

        foreach (var former in _former.Values.ToArray())
        {
            _former[former.Id] = former with { Region = region.Name };
        }

        Adopt(new RegionLayout([region], [region.Name], Regions.LocalPrefixes));
    }

    private void RemoveRegion(string name, bool isLost)
    {
        if (Regions.Find(name) is not { } region)
        {
            return;
        }

        var voting = VotingWithout(name);
        if (voting.Length == 0)
        {
            Reasons.Add($"The region {name} cannot be removed: no other region that serves clients has members.");
            return;
        }

        Action<NodeId> dismiss = isLost ? Remove : Leave;
        foreach (var member in Members.Where(member => member.Region == name))
        {
            dismiss(member.Id);
        }

        if (isLost)
        {
            LostRegions.Add(name);
        }

        Adopt(new RegionLayout([.. Regions.All.Except([region]), region with { IsLeaving = true }], voting, Regions.LocalPrefixes));
    }

    // A witness needs two other voting regions. If none is left, the largest region takes over.
    private string[] VotingWithout(string name)
    {
        if (!Regions.Voting.Contains(name))
        {
            return [.. Regions.Voting];
        }

        var members = Members;
        string[] serving =
        [
            .. from region in Regions.All
            let count = RegionProblems.PresentIn(region.Name, members)
            where region.Name != name && !region.IsWitness && count > 0
            orderby count descending
            select region.Name,
        ];
        string[] left = [.. Regions.Voting.Intersect(serving)];
        return left.Length > 0 ? left : [.. serving.Take(1)];
    }

    private void SetVoters(IReadOnlyList<string> voting)
    {
        if (HasRegions() && !voting.SequenceEqual(Regions.Voting))
        {
            Adopt(new RegionLayout(Regions.All, voting, Regions.LocalPrefixes));
            Reasons.AddRange(RegionProblems.OfNewVoting(Regions, Members));
            MovesSlots = true;
        }
    }

    private void SetLocal(string prefix, bool isLocal)
    {
        if (isLocal && _last.Settings.Caches.ConflictWith([prefix]) is { } conflict)
        {
            Reasons.Add(conflict);
        }

        var prefixes = isLocal ? Regions.LocalPrefixes.Append(prefix) : Regions.LocalPrefixes.Except([prefix]);
        Adopt(new RegionLayout(Regions.All, Regions.Voting, prefixes));
    }

    private bool HasRegions()
    {
        if (Regions.IsEmpty)
        {
            Reasons.Add("The cluster has no regions. Name its first one with `toystore region add`.");
        }

        return !Regions.IsEmpty;
    }

    private void Adopt(RegionLayout layout)
    {
        IsTouched |= !layout.IsSameAs(Regions);
        Regions = layout;
    }
}
