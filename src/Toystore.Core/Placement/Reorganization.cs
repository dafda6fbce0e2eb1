namespace Toystore.Core.Placement;

/// <summary>
/// Makes the next topology from changes that are wanted: first its members, then the reasons against it, then the goals of all slots. New
/// owners are allocated from those that slots have or move to. So moves under way go on, and moves that have not begun are planned anew.
/// </summary>
internal sealed class Reorganization(Topology last, ChangeConsent consent)
{
    private readonly ulong _number = last.Epoch.Number + 1;
    private readonly MemberEdit _edit = new(last, consent.HasFlag(ChangeConsent.StoppedForGood) ? MemberExit.Stopped : MemberExit.Removed);
    private readonly PlacementDraft _draft = new(last.Placements);

    public ChangeOutcome Make(IReadOnlyCollection<TopologyChange> changes)
    {
        foreach (var change in changes)
        {
            _edit.Apply(change);
        }

        var members = _edit.Members;
        List<string> reasons = [.. _edit.Reasons, .. TopologyProblems.OfPolicies(_edit.Policies.Rules.ToArray())];
        reasons.AddRange(_edit.Policies.ConflictsWith(_edit.Regions));
        if (reasons.Count == 0 && _edit.IsTouched)
        {
            reasons.AddRange(ChangeGuards.Of(last, _edit, consent));
        }

        if (reasons.Count > 0)
        {
            return new ChangeOutcome.Refused(string.Join(" ", reasons));
        }

        var wanted = WantedOwners(members);
        if (!_edit.IsTouched && wanted is null)
        {
            return ChangeOutcome.InAlready.Instance;
        }

        if (wanted is not null)
        {
            Plan(wanted);
        }

        if (!_edit.Regions.LocalPrefixes.SequenceEqual(last.Regions.LocalPrefixes))
        {
            MarkAllSlotsChanged();
        }

        return new ChangeOutcome.Made(last.With(members, _edit.Since, _edit.Former, _edit.Policies, _draft, _edit.Regions));
    }

    // Makes owners refuse requests that chose their group by the old prefixes (regions.md, rule 13).
    private void MarkAllSlotsChanged()
    {
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            _draft.Write(slot).Since = _number;
        }
    }

    // Returns null if the slots keep their goals.
    private OwnerTable? WantedOwners(Member[] members)
    {
        if (!_edit.MovesSlots && !_edit.LaysOut)
        {
            return null;
        }

        var present = Array.FindAll(members, static member => member.Phase == MemberPhase.Present);
        Allocation allocation = _edit.LaysOut ? Allocator.LayOut : Allocator.Allocate;
        var wanted = RegionAllocator.Allocate(present, last.Quorums.Copies, _edit.Regions, Basis(), allocation);
        return _edit.MovesSlots || OwnerSets.Of(wanted).Count < OwnerSets.Of(FinalOwners()).Count ? wanted : null;
    }

    // A relayout is compared with the owners that the slots will have in the end, so that it changes nothing if it is repeated.
    private OwnerTable FinalOwners()
    {
        var final = new OwnerTable.Builder([.. last.Owners.Nodes]);
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            var next = last.Gaining.Owners(slot).IsEmpty ? last.Owners : last.Gaining;
            final.Add((last.Goal.Owners(slot).IsEmpty ? next : last.Goal).Owners(slot));
        }

        return final.Finish();
    }

    private void Plan(OwnerTable wanted)
    {
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            var goal = wanted.ListOf(slot);
            var heading = _draft.StageOf(slot) == MoveStage.Settled ? _draft.Owners(slot) : _draft.Gaining(slot);
            if (!_draft.Goal(slot).IsSameAs(goal.IsSameAs(heading) ? OwnerList.Empty : goal))
            {
                _draft.Write(slot).Want(goal);
            }
        }
    }

    /// <summary>
    /// Returns the owners to start from, after moves that lead nowhere were called off. A successor has the places of the member that it
    /// replaces.
    /// </summary>
    private OwnerTable Basis()
    {
        var rows = new NodeId[Slot.Count][];
        for (var slot = 0; slot < rows.Length; slot++)
        {
            rows[slot] = Array.ConvertAll(Basis(slot), id => _edit.Successors.GetValueOrDefault(id, id));
        }

        NodeId[] nodes = [.. rows.SelectMany(row => row).Distinct().Order()];
        var places = nodes.Index().ToDictionary(pair => pair.Item, pair => (ushort)pair.Index);
        _ = OwnerTable.TryCreate(
            nodes,
            [.. rows.Select(row => (byte)row.Length)],
            [.. rows.SelectMany(row => row).Select(id => places[id])],
            out var table
        );
        return table ?? throw new InvariantException("every slot has different owners");
    }

    private NodeId[] Basis(int slot)
    {
        var owners = _draft.Owners(slot).All;
        var gaining = _draft.Gaining(slot).All;
        if (_draft.StageOf(slot) != MoveStage.ReadOld)
        {
            return gaining.Length > 0 ? gaining : owners;
        }

        var leadsNowhere =
            gaining.Any(id => !owners.Contains(id) && !_edit.IsPresent(id))
            || owners.Any(id => !gaining.Contains(id) && _edit.Stayed.Contains(id));
        if (leadsNowhere || gaining.Any(_edit.Removed.Contains))
        {
            _draft.Write(slot).CallOff(_number);
        }

        // If an owner that was to stay is lost, the ones that gain the slot remain wanted: they have part of it already.
        return leadsNowhere ? owners : gaining;
    }
}
