namespace Toystore.Tests.Model;

/// <content>How members care for what they hold for others.</content>
internal sealed partial class World
{
    private void Tend(Member member)
    {
        if (!IsServing(member))
        {
            Offer(member);
            return;
        }

        for (var slot = 0; slot < Slots && Is(Broken.DropAtOnce); slot++)
        {
            if (!IsOwner(member, slot) && HasOwnCopy(member, slot))
            {
                DropSlot(member, slot);
            }
        }

        for (var key = 0; key < Keys; key++)
        {
            if (member.Disk.Held[key].Copy.IsNothing)
            {
                continue;
            }

            if (!DropDelivered(member, key))
            {
                Deliver(member, key);
            }

            if (member.Disk.Held[key].Counted == 0 && _chance.In(10))
            {
                DropUndelivered(member, key);
            }
        }
    }

    private bool DropDelivered(Member member, int key)
    {
        var hint = member.Disk.Held[key];
        var placement = PlacementOf(member, SlotOf(key));
        var owed = hint.Owed & placement.Owners & DocumentOf(member).Members;
        var needsQuorum = owed == 0 ? !Is(Broken.HintsOfFormerOwnersDropped) : hint.Counted != 0 && !Is(Broken.CountedCopyDroppedEarly);
        var isConfirmed = Is(Broken.FormerOwnersConfirm)
            ? Bits(hint.Confirmed) >= _run.Quorums.Writes(placement.Old)
            : IsSafe(member, placement, hint.Confirmed);
        if ((owed & ~hint.Confirmed) != 0 || (needsQuorum && !isConfirmed))
        {
            return false;
        }

        _ledgers[key].HandOver(hint.Copy.Writes, member.Index, hint.Confirmed, owner => HeldFor(owner, key));
        Note($"m{member.Index} hands over k{key}, confirmed {hint.Confirmed:x}");
        Forget(member, key);
        _ledgers[key].Lose(member.Index, OwnedHeldBy(member, key));
        return true;
    }

    /// <summary>W of each set have confirmed, or as many as there are left of it.</summary>
    private bool IsSafe(Member member, Placement placement, int confirmed)
    {
        var (first, second) = WriteSets(placement);
        bool Has(int set) => Bits(confirmed & set) >= Math.Min(_run.Quorums.Writes(set), Bits(set & DocumentOf(member).Members));
        return Has(first) && Has(second);
    }

    private void Forget(Member member, int key)
    {
        if (!Is(Broken.StandInKeepsActor))
        {
            member.Minter = ++_actors;
        }

        member.Disk.Held[key] = default;
    }

    private void DropUndelivered(Member member, int key)
    {
        if (!member.Disk.Held[key].Copy.IsNothing)
        {
            Note($"m{member.Index} drops k{key}");
            Forget(member, key);
            member.Drops[SlotOf(key)]++;
        }
    }

    private void Deliver(Member member, int key)
    {
        var others = DocumentOf(member).Members & ~member.Bit;
        var to = OneOf(Is(Broken.HandedOnBetweenStandIns) ? others : PlacementOf(member, SlotOf(key)).Owners);
        if (to >= 0 && Reaches(member.Index, to))
        {
            var frame = CopyTo(member, to, key, FrameKind.Copy, member.Disk.Held[key].Copy);
            if (to == member.Index)
            {
                Deliver(frame);
            }
            else
            {
                Send(frame);
            }
        }
    }

    /// <summary>What a member holds is delivered and confirmed at once.</summary>
    private void Give(Member member, Member to, int key)
    {
        var frame = CopyTo(member, to.Index, key, FrameKind.Copy, member.Disk.Held[key].Copy);
        TakeCopy(to, frame);
        to.Sync();
        to.Unsynced.Clear();
        Confirm(member, Answer(FrameKind.Done, frame, to));
    }

    private Frame CopyTo(Member member, int to, int key, FrameKind kind, Copy content) =>
        new(kind, member.Index, to, key)
        {
            Since = PlacementOf(member, SlotOf(key)).Since,
            Epoch = member.Disk.Epoch,
            Content = content,
            Actor = member.Actor,
            Stamp = _members[to].Stamp,
        };

    private void Confirm(Member member, Frame frame)
    {
        if (member.Actor != frame.Actor || member.Disk.Held[frame.Key].Copy != frame.Content)
        {
            return;
        }

        var slot = SlotOf(frame.Key);
        var answered = DocumentWith(slot, frame.Since).Slots[slot].Begun[frame.From];
        if ((answered > 0 && answered == PlacementOf(member, slot).Begun[frame.From]) || Is(Broken.FormerOwnersConfirm))
        {
            member.Disk.Held[frame.Key].Confirmed |= 1 << frame.From;
        }
        else if (Is(Broken.HandedOnBetweenStandIns))
        {
            Forget(member, frame.Key);
        }
    }

    /// <summary>A member that was removed, and knows, offers what it has to the owners.</summary>
    private void Offer(Member member)
    {
        if (!member.IsUp || member.Disk.IsInDoubt || DocumentOf(member).Names(member.Index))
        {
            return;
        }

        var key = _chance.Below(_run.Keys);
        var to = OneOf(PlacementOf(member, SlotOf(key)).Owners);
        var content = BaseOf(member, key);
        if (!content.IsNothing && Reaches(member.Index, to))
        {
            Send(CopyTo(member, to, key, Is(Broken.RemovedCopiesTaken) ? FrameKind.Copy : FrameKind.Offer, content));
        }
    }
}
