namespace Toystore.Tests.Model;

/// <content>How pairs become rows and rows a floor, and what is removed under it.</content>
internal sealed partial class World
{
    private int FloorOwners(Member member, int slot)
    {
        var placement = PlacementOf(member, slot);
        return Is(Broken.FloorWithoutGainers) ? placement.Readable : placement.Owners;
    }

    private static void SetPair(Member member, Member other, Exchange exchange)
    {
        var ticket = exchange.Ticket;
        var pair = member.Pair[exchange.Slot, other.Index];
        if (ticket.Clock > 0)
        {
            member.Pair[exchange.Slot, other.Index] = ticket.Tie == pair.Tie && pair.Clock > ticket.Clock ? pair : ticket;
        }
    }

    /// <summary>What a member has settled with all other owners.</summary>
    private void SetRow(Member member, int slot)
    {
        var row = new Reading(long.MaxValue, 0);
        var others = FloorOwners(member, slot) & ~member.Bit;
        foreach (var other in Each(others))
        {
            var pair = member.Pair[slot, other];
            var isTied = row.Tie == 0 || AreTied(row.Tie, pair.Tie);
            row = new Reading(isTied ? Math.Min(row.Clock, pair.Clock) : 0, pair.Tie);
        }

        member.Row[slot, member.Index] = others == 0 ? member.Settled[slot] : row;
    }

    private void Tell(Member from, Member to, int slot)
    {
        SetRow(from, slot);
        to.Row[slot, from.Index] = from.Row[slot, from.Index];
    }

    private void Adopt(Member member, int slot, long floor)
    {
        if (floor > member.Disk.Floor[slot] && !Is(Broken.PurgeWithoutFloor))
        {
            Note($"m{member.Index} slot {slot} adopts floor {floor}");
            _outcome.FloorsAdopted++;
            member.RaiseFloor(slot, floor);
            member.RaiseMark(floor);
            member.Last = Math.Max(member.Last, floor);
        }
    }

    private void AdvanceFloor(Member member)
    {
        for (var slot = 0; slot < Slots && IsServing(member) && !Is(Broken.PurgeWithoutFloor); slot++)
        {
            var owners = FloorOwners(member, slot);
            if ((owners & member.Bit) == 0)
            {
                continue;
            }

            SetRow(member, slot);
            var floor = long.MaxValue;
            foreach (var owner in Each(owners))
            {
                var row = member.Row[slot, owner];
                floor = Math.Min(floor, AreTied(row.Tie, member.Row[slot, member.Index].Tie) ? row.Clock : 0);
            }

            if (floor > member.Disk.Floor[slot])
            {
                Note($"m{member.Index} slot {slot} floor {floor}");
                member.RaiseFloor(slot, floor);
                _outcome.Floors += _isHealing ? 0 : 1;
                _outcome.FloorsInMoves += PlacementOf(member, slot).Stage > 0 ? 1 : 0;
            }
        }
    }

    /// <summary>Strips contexts, purges tombstones, and sweeps values whose time is over.</summary>
    private void Purge(Member member)
    {
        for (var key = 0; key < Keys && member.IsUp; key++)
        {
            if (Is(Broken.PurgeWithoutFloor))
            {
                PurgeWhereAllHold(key);
                continue;
            }

            var ledger = _ledgers[key];
            var view = OwnedBy(member, key);
            var below = ledger.Below(view.Floor);
            var sweepsAll = Is(Broken.SweepAboveFloor);
            var isSettled = (view.Writes & ~below) == 0 || Is(Broken.PurgeBelowHigherContext) || sweepsAll;
            var over = (ledger.Deletes & below) | (ledger.Expired & (sweepsAll ? ulong.MaxValue : below));
            var live = isSettled ? view.Live & ~over : view.Live;
            _outcome.Purges += live != view.Live && !_isHealing ? 1 : 0;
            if (member.Disk.Owned[key] != default)
            {
                StoreOwned(member, key, view with { Live = live, Seen = view.Seen & ~below });
            }
        }
    }

    private void PurgeWhereAllHold(int key)
    {
        var owners = Newest.Slots[SlotOf(key)].Owners;
        var held = _ledgers[key].Deletes;
        foreach (var owner in Each(owners))
        {
            held &= OwnedBy(_members[owner], key).Live;
        }

        foreach (var owner in Each(held == 0 ? 0 : owners))
        {
            var view = OwnedBy(_members[owner], key);
            StoreOwned(_members[owner], key, (view.Live & ~held) == 0 ? default : view with { Live = view.Live & ~held });
        }
    }
}
