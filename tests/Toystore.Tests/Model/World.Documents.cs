namespace Toystore.Tests.Model;

/// <content>Who learns which document, and what that changes.</content>
internal sealed partial class World
{
    private Document DocumentOf(Member member) => _documents[member.Disk.Epoch];

    private Placement PlacementOf(Member member, int slot) => DocumentOf(member).Slots[slot];

    private bool IsOwner(Member member, int slot) => PlacementOf(member, slot).IsOwner(member.Index);

    /// <summary>It runs, its documents are in no doubt, and as far as it knows it is a member.</summary>
    private bool IsServing(Member member) => member.IsUp && !member.Disk.IsInDoubt && DocumentOf(member).Names(member.Index);

    private int SinceOf(Member member, int slot) =>
        Is(Broken.SinceByComparison) ? member.Disk.SinceCompared[slot] : PlacementOf(member, slot).Since;

    /// <summary>A document in which the slot is as it is since <paramref name="since"/>.</summary>
    private Document DocumentWith(int slot, int since)
    {
        var document = _documents[Math.Clamp(since, 0, _documents.Count - 1)];
        return document.Slots[slot].Since == since ? document : Newest;
    }

    /// <summary>A member has a document on its disk before it says or does anything by it.</summary>
    private void Learn(Member member, int number)
    {
        if (number <= member.Disk.Epoch)
        {
            return;
        }

        var was = DocumentOf(member);
        var now = _documents[number];
        member.Disk.Epoch = number;
        for (var slot = 0; slot < Slots; slot++)
        {
            var before = was.Slots[slot];
            var after = now.Slots[slot];
            var isSame = (before.Old, before.New, before.Stage) == (after.Old, after.New, after.Stage);
            if (!isSame || was.Number == 0)
            {
                member.Disk.SinceCompared[slot] = isSame ? after.Since : number;
            }

            member.Acknowledged[slot] = Math.Max(member.Acknowledged[slot], after.Since);
            if (!isSame || before.Since != after.Since)
            {
                Change(member, slot, before, after);
            }
        }

        if (!Is(Broken.DocumentNotDurable))
        {
            member.Durable.Epoch = number;
            member.Disk.SinceCompared.CopyTo(member.Durable.SinceCompared, 0);
            for (var key = 0; key < Keys; key++)
            {
                member.Durable.Held[key].Confirmed = member.Disk.Held[key].Confirmed;
            }
        }

        Note($"m{member.Index} learns document {number}");
    }

    /// <summary>What was settled or confirmed under another placement of the slot is void.</summary>
    private void Change(Member member, int slot, Placement before, Placement after)
    {
        member.GivenTo[slot] = 0;
        if (!Is(Broken.TicketsOutliveChange))
        {
            member.ForgetReadings(slot);
        }

        for (var owner = 0; owner < MembersMax && !Is(Broken.FormerOwnersConfirm); owner++)
        {
            foreach (var key in KeysOf[slot])
            {
                member.Disk.Held[key].Confirmed &= before.Begun[owner] == after.Begun[owner] ? -1 : ~(1 << owner);
            }
        }

        if (Is(Broken.GainerKnowsAtOnce) && after.IsOwner(member.Index))
        {
            member.Disk.KnownFor[slot] = after.Begun[member.Index];
        }
    }

    private void Gossip(Member one, Member other)
    {
        if (one == other || !Reaches(one.Index, other.Index))
        {
            return;
        }

        var (behind, ahead) = one.Disk.Epoch < other.Disk.Epoch ? (one, other) : (other, one);
        if (!ahead.Disk.IsInDoubt && (!behind.Disk.IsInDoubt || Is(Broken.DocumentFromAnybody)))
        {
            behind.Disk.IsInDoubt = false;
            Learn(behind, _chance.In(70) ? ahead.Disk.Epoch : Math.Min(behind.Disk.Epoch + 1, ahead.Disk.Epoch));
        }

        Meet(one, other);
    }

    /// <summary>A disk in doubt is believed again when it has the newest document there is, read from the acceptors.</summary>
    private void ReadRegister(Member member)
    {
        if (member.IsUp && member.Disk.IsInDoubt)
        {
            member.Disk.IsInDoubt = false;
            Learn(member, Newest.Number);
            member.Sync();
            Meet(member, member);
        }
    }
}
