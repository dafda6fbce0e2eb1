namespace Toystore.Core.Placement;

/// <summary>
/// Makes the next topology from work that has been done. Every slot is checked, and takes its next step if it can. All steps go into one
/// topology, because agreeing on one costs the same for one slot as for thousands. A slot may end one move and begin the next in it: to the
/// members, that looks as if they had missed the topology between the two.
/// </summary>
internal sealed class Progress
{
    private readonly Topology _last;
    private readonly MoveFacts _facts;
    private readonly MoveLimits _limits;
    private readonly ulong _number;
    private readonly bool _isOfThisLineage;
    private readonly PlacementDraft _draft;
    private readonly Dictionary<NodeId, int> _moves = [];
    private int _movesInAll;

    public Progress(Topology last, MoveFacts facts, MoveLimits limits)
    {
        _last = last;
        _facts = facts;
        _limits = limits;
        _number = last.Epoch.Number + 1;
        _isOfThisLineage = facts.AsOf.Lineage == last.Epoch.Lineage;
        _draft = new PlacementDraft(last.Placements);
    }

    public Topology? Make()
    {
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            switch (_last.Placements.Stages[slot])
            {
                case MoveStage.ReadNew when InEachChangingGroup(slot, IsFenced):
                    _draft.Write(slot).Settle(_number);
                    break;
                case MoveStage.ReadOld when LeadsElsewhere(slot) && !IsFailingOver(slot):
                    _draft.Write(slot).CallOff(_number);
                    break;
                case MoveStage.ReadOld when IsFilled(slot):
                    _draft.Write(slot).ReadNew(_number);
                    break;
            }
        }

        BeginMoves();
        var gone = Gone();
        if (!_draft.IsTouched && gone.Count == 0)
        {
            return null;
        }

        Member[] members = [.. _last.Members.ToArray().Where(member => !gone.Contains(member.Id))];
        ulong[] since = [.. members.Select(member => _last.SinceOf(member.Id))];
        var left = gone.Select(id => new FormerMember(id, _number, MemberExit.Left) { Region = _last.RegionOf(id) });
        return _last.With(members, since, _last.Former.ToArray().Concat(left), _last.Policies, _draft, _last.Regions);
    }

    /// <summary>True if a condition holds in every group that the slot's move changes (regions.md, rule 10).</summary>
    private bool InEachChangingGroup(int slot, Func<OwnerGroup, int, bool> holds) =>
        Array.TrueForAll(_last.Groups, group => group.Gaining.Owners(slot).IsEmpty || holds(group, slot));

    /// <summary>
    /// True if so many old owners have acknowledged stage 2 that no read by the old ones can succeed any more (rule 8). A former member
    /// that is certain not to run any more counts.
    /// </summary>
    private bool IsFenced(OwnerGroup group, int slot)
    {
        var owners = group.Owners.Owners(slot);
        var since = _last.Placements.Tenures.Since[slot];
        var aware = 0;
        foreach (var owner in owners)
        {
            var id = _last.Owners.Nodes[owner];
            var hasHeard = _isOfThisLineage && _facts.Acknowledged.TryGetValue(id, out var number) && number >= since;
            aware += hasHeard || _last.FormerMember(id) is { Exit: MemberExit.Stopped } ? 1 : 0;
        }

        return aware >= _last.Quorums.ForOwners(owners.Length).Fencing;
    }

    /// <summary>True if all gaining owners know the slot and, where that is not enough, the staying ones have merged it (rule 7).</summary>
    private bool IsFilled(int slot)
    {
        if (!_isOfThisLineage || _last.Placements.Tenures.Since[slot] > _facts.AsOf.Number)
        {
            return false;
        }

        foreach (var gainer in _last.Gaining.Owners(slot))
        {
            if (!_last.Owners.Owners(slot).Contains(gainer) && !HasReported(_facts.Knowing, gainer, slot))
            {
                return false;
            }
        }

        return InEachChangingGroup(slot, HaveStayersMerged);
    }

    // An owner that stays, but is new in the group, merges in any case: its copy may lack any of the group's writes.
    private bool HaveStayersMerged(OwnerGroup group, int slot)
    {
        var owners = group.Owners.Owners(slot);
        var gaining = group.Gaining.Owners(slot);
        var stayersMerge = MoveRules.StayersMerge<ushort>(owners, gaining, _last.Quorums);
        foreach (var gainer in gaining)
        {
            var mustMerge = owners.Contains(gainer) ? stayersMerge : _last.Owners.Owners(slot).Contains(gainer);
            if (mustMerge && !HasReported(_facts.Merged, gainer, slot))
            {
                return false;
            }
        }

        return true;
    }

    private bool HasReported(IReadOnlyDictionary<NodeId, SlotSet> reports, ushort owner, int slot) =>
        reports.TryGetValue(_last.Owners.Nodes[owner], out var slots) && slots.Contains(new Slot((ushort)slot));

    /// <summary>
    /// True if a move under way brings a copy to a node that should not have one, or takes a copy from a node that should keep it. The
    /// same goes for a vote. Such a move is better called off than undone. Any other move leads towards the goal.
    /// </summary>
    private bool LeadsElsewhere(int slot) =>
        LeadsElsewhere(_last.Owners.Owners(slot), _last.Gaining.Owners(slot), _last.Goal.Owners(slot))
        || LeadsElsewhere(_last.Owners.Voters(slot), _last.Gaining.Voters(slot), _last.Goal.Voters(slot));

    private static bool LeadsElsewhere(ReadOnlySpan<ushort> owners, ReadOnlySpan<ushort> gaining, ReadOnlySpan<ushort> goal)
    {
        if (goal.IsEmpty)
        {
            return false;
        }

        foreach (var gainer in gaining)
        {
            if (!owners.Contains(gainer) && !goal.Contains(gainer))
            {
                return true;
            }
        }

        foreach (var owner in owners)
        {
            if (goal.Contains(owner) && !gaining.Contains(owner))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Begins moves. Slots that have lost copies come first; the others follow in the order of the slots, whose runs keep the document
    /// small.
    /// </summary>
    private void BeginMoves()
    {
        var byLosses = new List<int>?[Quorums.CopiesMax + 1];
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            if (_draft.StageOf(slot) == MoveStage.ReadOld)
            {
                Count(_draft.Owners(slot).All, _draft.Gaining(slot).All);
            }
            else if (_draft.StageOf(slot) == MoveStage.Settled && _draft.Goal(slot) is { IsEmpty: false } goal)
            {
                var owners = _draft.Owners(slot);
                if (owners.HasSameRoles(goal))
                {
                    _draft.Write(slot).Reorder(_number);
                }
                else
                {
                    (byLosses[owners.All.Count(id => _last.Member(id) is null)] ??= []).Add(slot);
                }
            }
        }

        foreach (var slot in byLosses.Reverse().SelectMany(slots => slots ?? []))
        {
            var owners = _draft.Owners(slot);
            var target = TargetOf(slot);
            var isAnyAway = IsNewcomerAway(owners.All, target.All) || IsNewcomerAway(owners.Voters, target.Voters);
            if (_movesInAll < _limits.InAll && Parties(owners.All, target.All).All(HasRoom) && !isAnyAway)
            {
                Count(owners.All, target.All);
                _draft.Write(slot).Begin(target, _number);
            }
        }
    }

    private OwnerList TargetOf(int slot)
    {
        var survivors = Failover.Survivors(_last, _draft.Owners(slot));
        var goal = _draft.Goal(slot);
        return survivors.IsEmpty || survivors.HasSameRoles(goal) ? goal : survivors;
    }

    private bool IsFailingOver(int slot) => Failover.Survivors(_last, _draft.Owners(slot)).HasSameRoles(_draft.Gaining(slot));

    private bool IsNewcomerAway(ReadOnlySpan<NodeId> from, ReadOnlySpan<NodeId> to)
    {
        foreach (var id in to)
        {
            if (!from.Contains(id) && _facts.Away.Contains(id))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the members that gain or lose a copy.</summary>
    private IEnumerable<NodeId> Parties(NodeId[] from, NodeId[] to) =>
        to.Where(id => !from.Contains(id)).Concat(from.Where(id => !to.Contains(id) && _last.Member(id) is not null));

    private bool HasRoom(NodeId member) => _moves.GetValueOrDefault(member) < _limits.PerMember;

    private void Count(NodeId[] from, NodeId[] to)
    {
        _movesInAll++;
        foreach (var member in Parties(from, to))
        {
            _moves[member] = _moves.GetValueOrDefault(member) + 1;
        }
    }

    /// <summary>
    /// Returns the leaving members that nobody needs any more. One that still takes part in the log's elections may have the only copies of
    /// committed entries.
    /// </summary>
    private HashSet<NodeId> Gone()
    {
        var gone = new HashSet<NodeId>();
        if (_isOfThisLineage && _facts.Emptied.Count > 0)
        {
            var holders = _draft.Holders();
            foreach (var member in _last.Members)
            {
                if (
                    member.Phase == MemberPhase.Leaving
                    && !holders.Contains(member.Id)
                    && _last.Settings.Electorate?.Electors.Contains(member.Id) != true
                    && !_last.Settings.SetLogs.Any(log => log.Electorate.Electors.Contains(member.Id))
                    && _facts.Emptied.Contains(member.Id)
                    && _facts.AsOf.Number >= _last.SinceOf(member.Id)
                )
                {
                    gone.Add(member.Id);
                }
            }
        }

        return gone;
    }
}
