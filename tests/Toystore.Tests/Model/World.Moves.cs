namespace Toystore.Tests.Model;

/// <content>Who may make the next document, and what is dropped after a move.</content>
internal sealed partial class World
{
    private const int DocumentsMax = 60;

    /// <summary>The owners that have merged what their slot's present stage asks for.</summary>
    private readonly int[] _synced = new int[Slots];

    private void Propose(Member by, int members, int slot = 0, Placement? placement = null)
    {
        var slots = (Placement[])Newest.Slots.Clone();
        if (placement is not null)
        {
            slots[slot] = placement;
            _synced[slot] = 0;
        }

        _documents.Add(new Document(_documents.Count, members, slots));
        Note($"document {Newest.Number}: members {members:x}, {slots[0]}; {slots[1]}");
        Learn(by, Newest.Number);
        RequireKnowingOwners();
    }

    private void Propose(Member by, int slot, int old, int @new, int stage) =>
        Propose(by, Newest.Members, slot, Newest.Slots[slot].Change(old, @new, stage, _documents.Count));

    /// <summary>As long as no disk was lost and nobody was removed, W owners that can be read from know the slot.</summary>
    private void RequireKnowingOwners()
    {
        for (var slot = 0; slot < Slots && !_hasLostDisks && _removed == 0; slot++)
        {
            var placement = Newest.Slots[slot];
            var knowing = 0;
            foreach (var owner in Each(placement.Readable))
            {
                knowing += _members[owner].Disk.KnownFor[slot] == placement.Begun[owner] ? 1 : 0;
            }

            var isEnough = knowing >= _run.Quorums.Writes(placement.Readable) || !Is(Broken.Nothing);
            Require(isEnough, $"slot {slot} has only {knowing} owners that know it");
        }
    }

    /// <summary>Somebody changes the topology by one step, if there is one that is allowed.</summary>
    private void Administer(Member member)
    {
        if (member.Disk.IsInDoubt)
        {
            ReadRegister(member);
            return;
        }

        if (!IsServing(member))
        {
            return;
        }

        Learn(member, Newest.Number);
        if (!IsServing(member) || Newest.Number >= DocumentsMax)
        {
            return;
        }

        var slot = _run.IsLean ? 0 : _chance.Below(Slots);
        if (Newest.Slots[slot].Stage > 0)
        {
            Advance(member, slot, _chance.In(8));
            return;
        }

        switch (_chance.Below(10))
        {
            case < 6:
                StartMove(member, slot);
                break;
            case < 8:
                Join(member);
                break;
            case < 9:
                Remove(member, Any());
                break;
            default:
                Leave(member, Any());
                break;
        }
    }

    private void Join(Member by)
    {
        var fresh = OneOf(((1 << MembersMax) - 1) & ~_started);
        if (fresh < 0 || Bits(Newest.Members) >= 7)
        {
            return;
        }

        var member = _members[fresh];
        Open(member);
        member.Disk.Used = member.Durable.Used = false;
        Propose(by, Newest.Members | member.Bit);
        Learn(member, Newest.Number);
        _outcome.Joined++;
    }

    /// <summary>Goes in peace: it owns nothing, and holds nothing for anybody.</summary>
    private void Leave(Member by, Member member)
    {
        if (
            by == member
            || !Newest.Names(member.Index)
            || !IsServing(member)
            || !Reaches(by.Index, member.Index)
            || Bits(Newest.Members) <= _run.Owners
        )
        {
            return;
        }

        Learn(member, Newest.Number);
        for (var slot = 0; slot < Slots; slot++)
        {
            if (Newest.Slots[slot].IsOwner(member.Index) || HasOwnCopy(member, slot) || IsHolding(member, slot))
            {
                return;
            }
        }

        Stop(member, false);
        Propose(by, Newest.Members & ~member.Bit);
        _removed |= member.Bit;
    }

    /// <summary>Given up: what it has counts as lost, whether it still runs or not.</summary>
    private void Remove(Member by, Member member)
    {
        var left = Newest.Members & ~member.Bit;
        if (by == member || !Newest.Names(member.Index) || Bits(left) < _run.Owners)
        {
            return;
        }

        var quorums = _run.Quorums;
        foreach (var set in Newest.Slots.SelectMany(placement => new[] { placement.Old, placement.New }))
        {
            var needed = quorums == Quorums.Majority ? Math.Max(quorums.Covering(set), quorums.Fencing(set)) : 1;
            if ((set & member.Bit) != 0 && Bits(set & left) < needed)
            {
                return;
            }
        }

        Note($"m{member.Index} is removed");
        _removed |= member.Bit;
        _outcome.Removed++;
        if (IsOff(member))
        {
            Stop(member, true);
        }

        for (var key = 0; key < Keys; key++)
        {
            LoseRemoved(key);
        }

        Propose(by, left);
    }

    private void StartMove(Member by, int slot)
    {
        var old = Newest.Slots[slot].Old;
        var members = Newest.Members;
        var size = Math.Min(_chance.In(10) ? 2 : _run.Owners, Bits(members));
        var target = old & members;
        for (var change = _chance.In(70) ? 1 : 2; change > 0 && target != 0 && (_isHealing || _chance.In(90)); change--)
        {
            target &= Bits(target) >= size ? ~(1 << OneOf(target)) : -1;
        }

        while (Bits(target) > size)
        {
            target &= ~(1 << OneOf(target));
        }

        while (Bits(target) < size)
        {
            target |= 1 << OneOf(members & ~target);
        }

        if (target != old)
        {
            Propose(by, slot, old, target, 1);
        }
    }

    /// <summary>The next stage, or the end, of a move; or its cancellation.</summary>
    private void Advance(Member by, int slot, bool cancel)
    {
        var placement = Newest.Slots[slot];
        var old = placement.Old;
        var @new = placement.New;
        var stage = placement.Stage;
        var isHopeless = (@new & _removed) != 0;
        if (stage == 1 && (cancel || isHopeless) && (old & Newest.Members) != 0)
        {
            _outcome.Cancelled++;
            Propose(by, slot, old, 0, 0);
        }
        else if (stage == 2 && cancel && Is(Broken.CancelInStageTwo))
        {
            Propose(by, slot, old, 0, 0);
        }
        else if (stage == 1 && (MustSync(placement) & ~_synced[slot]) == 0)
        {
            var skips = Is(Broken.SkipReadNew);
            Propose(by, slot, skips ? @new : old, skips ? 0 : @new, skips ? 0 : 2);
        }
        else if (stage == 2 && IsFenced(slot, placement))
        {
            _outcome.Moves++;
            Propose(by, slot, @new, 0, 0);
        }
    }

    /// <summary>The gaining owners; and those that stay, if what W of the old took would not be with W of the new.</summary>
    private int MustSync(Placement placement)
    {
        if (Is(Broken.GainerKnowsAtOnce))
        {
            return 0;
        }

        var quorums = _run.Quorums;
        var stay = Math.Max(0, quorums.Writes(placement.Old) - Bits(placement.Old & ~placement.New));
        var isCovered =
            Bits(placement.Gaining) + stay >= quorums.Writes(placement.New)
            || Is(Broken.StayersNeedNotMerge)
            || (Is(Broken.StayersMergeForReads) && quorums.Reads(placement.New) >= quorums.Covering(placement.Old));
        return isCovered ? placement.Gaining : placement.New;
    }

    /// <summary>No read by the old owners can come together any more.</summary>
    private bool IsFenced(int slot, Placement placement)
    {
        var aware = 0;
        foreach (var owner in Each(placement.Old))
        {
            aware |= _members[owner].Acknowledged[slot] >= placement.Since || IsOff(_members[owner]) ? 1 << owner : 0;
        }

        return Bits(aware) >= _run.Quorums.Fencing(placement.Old)
            || Is(Broken.NobodyAwareOfStageTwo)
            || (Is(Broken.RemovedWhileRunning) && (placement.Old & Newest.Members & ~aware) == 0);
    }

    /// <summary>A former owner drops what it had of a slot, and no longer mints as the one that had it.</summary>
    private void DropSlot(Member member, int slot)
    {
        Note($"m{member.Index} drops slot {slot}");
        _outcome.SlotsDropped++;
        foreach (var key in KeysOf[slot])
        {
            var ledger = _ledgers[key];
            ledger.HandOver(ledger.Effective(OwnedBy(member, key)), member.Index, member.GivenTo[slot], owner => HeldFor(owner, key));
            member.Disk.Owned[key] = default;
            member.Disk.Incomplete[key] = false;
            ledger.Lose(member.Index, member.Disk.Held[key].Copy.Writes);
        }

        member.GivenTo[slot] = 0;
        if (!Is(Broken.FloorKeptAfterDrop))
        {
            member.Disk.Floor[slot] = 0;
        }

        if (!Is(Broken.KnownForEver))
        {
            member.Disk.KnownFor[slot] = 0;
        }

        member.Drops[slot]++;
        if (!Is(Broken.ActorKeptAfterDrop))
        {
            member.Minter = ++_actors;
        }

        member.Sync();
    }
}
