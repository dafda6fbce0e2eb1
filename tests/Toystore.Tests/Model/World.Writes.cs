namespace Toystore.Tests.Model;

/// <content>Puts and deletes, as their coordinators carry them out.</content>
internal sealed partial class World
{
    private const int WritesPerKeyMax = 40;

    /// <summary>The sets of which a write needs W each.</summary>
    private (int First, int Second) WriteSets(Placement placement) =>
        placement.Stage == 0 || (placement.Stage == 1 && Is(Broken.WriteOldOnly))
            ? (placement.Old, placement.Old)
            : (placement.Old, placement.New);

    private bool HasEnough(Placement placement, int holders, int standIns)
    {
        var (first, second) = WriteSets(placement);
        var quorums = _run.Quorums;
        return Bits(holders & first) + standIns >= quorums.Writes(first) && Bits(holders & second) + standIns >= quorums.Writes(second);
    }

    private bool TakesNewWrites(Member member) => member.HasHeard || Is(Broken.NoHello);

    /// <summary>A put or a delete by a client that has read nothing, or something, however long ago.</summary>
    private Request? BeginWrite(Member member, int key)
    {
        if (!IsServing(member) || _ledgers[key].Count >= WritesPerKeyMax || !TakesNewWrites(member))
        {
            return null;
        }

        if (!IsOwner(member, SlotOf(key)) && _chance.In(50))
        {
            return null;
        }

        var tokens = _tokens[key];
        var token = tokens.Count == 0 || _chance.In(15) ? default : tokens[_chance.In(75) ? tokens.Count - 1 : _chance.Below(tokens.Count)];
        var request = new Request(member, key, DocumentOf(member)) { Token = token };
        AddRequest(request);
        MintAndSend(request, token.Live, _chance.In(50));
        return request;
    }

    private void MintAndSend(Request request, ulong read, bool delete)
    {
        var member = request.Coordinator;
        var key = request.Key;
        var ledger = _ledgers[key];
        var view = BaseOf(member, key);
        foreach (var earlier in new Ones(view.Writes | request.Token.Live))
        {
            if (ledger.Time[earlier] <= Wall(member) + SkewMax)
            {
                member.Last = Math.Max(member.Last, ledger.Time[earlier]);
            }
        }

        // A dot at or below a floor that comes with it would be taken for a known one. A client's context may be older than all that the
        // members still have.
        var floor = Math.Max(view.Floor, request.Token.Floor);
        member.Last = Math.Max(Wall(member), Math.Max(member.Last, floor) + 1);
        var write = ledger.Mint(member.Minter, member.Last, read, delete);
        var bit = 1UL << write;
        request.Write = write;
        request.Holders = 0;
        request.StandIns = 0;
        request.OwnHints = 0;
        var kind = delete ? "delete" : "put";
        Note($"m{member.Index} as {member.Minter} mints k{key} write {write} at {member.Last}, a {kind} over {ledger.History[write]:x}");
        var live = (view.Live & ~ledger.Effective(request.Token) & ~read) | bit;
        var seen = view.Writes | request.Token.Writes | read | ledger.Closure[write];
        Store(member, key, new Copy(live, seen & ~ledger.Below(floor), floor));
        Acknowledge(member, FrameOf(request, FrameKind.Done, member.Index) with { ToStandIn = !request.Placement.IsOwner(member.Index) });
        if (!IsOwner(member, SlotOf(key)))
        {
            member.Disk.Held[key].Owed |= request.Placement.Owners;
            member.Disk.Held[key].Counted |= bit;
        }

        SendToOwners(request);
    }

    /// <summary>To those that have not answered yet, and to stand-ins for some of them.</summary>
    private void SendToOwners(Request request)
    {
        var placement = request.Placement;
        var itself = request.Coordinator.Bit;
        foreach (var owner in Each(placement.Owners & ~itself & ~request.Holders))
        {
            SendNew(request, owner, false, true);
            var isAway = !Reaches(request.Coordinator.Index, owner);
            request.OwnHints |= isAway && Is(Broken.OwnHintCounts) ? 1 << owner : 0;
            var standIn = OneOf(request.Document.Members & ~placement.Owners & ~itself);
            if (standIn >= 0 && (isAway ? _chance.In(70) : _chance.In(10)))
            {
                SendNew(request, standIn, true, isAway && _chance.In(80), 1 << owner);
            }
        }
    }

    private void SendNew(Request request, int to, bool toStandIn, bool counts, int owed = 0)
    {
        if (Reaches(request.Coordinator.Index, to))
        {
            var content = BaseOf(request.Coordinator, request.Key);
            Send(FrameOf(request, FrameKind.New, to) with { Content = content, ToStandIn = toStandIn, Owed = owed, Counts = counts });
        }
    }

    private Frame FrameOf(Request request, FrameKind kind, int to) =>
        new(kind, request.Coordinator.Index, to, request.Key)
        {
            Since = request.Placement.Since,
            Epoch = request.Document.Number,
            Write = request.Write,
            Request = request,
            Actor = request.Actor,
            Counts = true,
            Stamp = _members[to].Stamp,
        };

    /// <summary>
    /// A write goes on by a newer document. What owners acknowledged counts as long as their ownership has not begun anew.
    /// </summary>
    private void MoveOn(Request request)
    {
        var member = request.Coordinator;
        var newer = DocumentOf(member);
        if (request.IsDone || !IsServing(member) || member.Actor != request.Actor || newer.Number <= request.Document.Number)
        {
            return;
        }

        var was = request.Placement;
        request.Document = newer;
        if (was.Since == request.Placement.Since)
        {
            return;
        }

        for (var owner = 0; owner < MembersMax && !Is(Broken.StaleHoldersCount); owner++)
        {
            request.Holders &= was.Begun[owner] == request.Placement.Begun[owner] ? -1 : ~(1 << owner);
        }

        // What the coordinator holds may have been handed over and dropped meanwhile: then the outcome stays unknown.
        if ((BaseOf(member, request.Key).Writes & (1UL << request.Write)) == 0)
        {
            request.Tries = int.MaxValue;
            return;
        }

        Decide(request);
        SendToOwners(request);
    }

    /// <summary>Somebody says that it holds what a write, or a read's writing back, has sent.</summary>
    private void CountHolder(Request request, Frame frame)
    {
        var coordinator = request.Coordinator;
        if (!coordinator.IsUp || coordinator.Actor != request.Actor)
        {
            return;
        }

        var placement = request.Placement;
        if (request.Write < 0)
        {
            request.Holders |= 1 << frame.From;
            foreach (var write in new Ones(HasEnough(placement, request.Holders, 0) ? request.Found.Live : 0))
            {
                Credit(request, write, request.Holders, true);
            }

            return;
        }

        if (request.Write != frame.Write || !frame.Counts)
        {
            return;
        }

        var slot = SlotOf(request.Key);
        if (frame.ToStandIn)
        {
            request.StandIns |= 1 << frame.From;
        }
        else if (
            frame.From == frame.To
            || DocumentWith(slot, frame.Since).Slots[slot].Begun[frame.From] == placement.Begun[frame.From]
            || Is(Broken.StaleHoldersCount)
        )
        {
            request.Holders |= 1 << frame.From;
        }

        Decide(request);
    }

    private void Decide(Request request)
    {
        var placement = request.Placement;
        var ownHints = Bits(request.OwnHints);
        if (request.IsDone || HasEnough(placement, request.Holders, Bits(request.StandIns) + ownHints))
        {
            Note($"done k{request.Key} write {request.Write} holders {request.Holders:x} stand-ins {request.StandIns:x}");
            request.IsDone = true;
            Credit(request, request.Write, request.Holders | request.StandIns, HasEnough(placement, request.Holders, ownHints));
        }
    }

    private void Credit(Request request, int write, int holders, bool strict)
    {
        var (first, second) = WriteSets(request.Placement);
        var needed = Math.Max(_run.Quorums.Writes(first), _run.Quorums.Writes(second));
        _ledgers[request.Key].Acknowledge(write, holders, strict, member => HeldNow(member, request.Key), needed);
        LoseRemoved(request.Key);
    }

    private ulong HeldNow(int index, int key)
    {
        var disk = _members[index].Durable;
        return (_removed & (1 << index)) != 0 ? 0 : disk.Owned[key].Writes | disk.Held[key].Copy.Writes;
    }

    /// <summary>A member has marked above the dot: the coordinator adopts the mark and mints again, having seen its first try.</summary>
    private void MintAgain(Frame frame)
    {
        var member = _members[frame.To];
        if (frame.Request is not { IsDone: false } request || request.Actor != member.Actor || !IsServing(member))
        {
            return;
        }

        if (!Is(Broken.MarkNotAdopted) || frame.Mark <= Wall(member) + SkewMax)
        {
            member.Last = Math.Max(member.Last, frame.Mark);
        }

        var ledger = _ledgers[request.Key];
        if (request.Write != frame.Write || request.Tries > 5 || ledger.Count >= Ledger.WritesMax)
        {
            return;
        }

        request.Tries++;
        request.Document = DocumentOf(member);
        var earlier = 1UL << request.Write;
        MintAndSend(request, request.Token.Live | earlier, (ledger.Deletes & earlier) != 0);
    }
}
