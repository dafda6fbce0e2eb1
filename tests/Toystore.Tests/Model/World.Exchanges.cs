namespace Toystore.Tests.Model;

/// <content>How two members compare a slot.</content>
internal sealed partial class World
{
    private const int ExchangesMax = 8;

    private readonly List<Exchange> _exchanges = [];

    private void BeginExchange(int slot)
    {
        var placement = Newest.Slots[slot];
        if (placement.Stage == 1 && placement.Gaining != 0 && _chance.In(60))
        {
            BeginExchange(_members[OneOf(placement.Gaining)], _members[OneOf(placement.Old)], slot);
            return;
        }

        BeginExchange(_chance.In(80) ? _members[OneOf(placement.Owners)] : Any(), _members[OneOf(placement.Owners)], slot);
    }

    private Exchange? BeginExchange(Member one, Member other, int slot)
    {
        if (one == other || !Reaches(one.Index, other.Index) || _exchanges.Count > ExchangesMax || !IsServing(one) || !IsServing(other))
        {
            return null;
        }

        Meet(one, other);
        if (SinceOf(one, slot) != SinceOf(other, slot))
        {
            if (_chance.In(_run.TellPercent))
            {
                Learn(one, other.Disk.Epoch);
                Learn(other, one.Disk.Epoch);
            }

            if (!Is(Broken.UnawareSources) || !IsServing(one) || !IsServing(other))
            {
                return null;
            }
        }

        var isGift = !IsOwner(one, slot);
        if (!IsOwner(other, slot) || (isGift && !HasOwnCopy(one, slot)))
        {
            return null;
        }

        var ticket = isGift ? default : TicketOf(one, other, slot);
        if (ticket.Clock > 0)
        {
            one.Stamp = ++_stamps;
            other.Stamp = ++_stamps;
        }

        var exchange = new Exchange
        {
            One = new Side(one, one.Actor, one.Disk.Floor[slot], !Lacks(one, slot)),
            Other = new Side(other, other.Actor, other.Disk.Floor[slot], !Lacks(other, slot)),
            Slot = slot,
            Since = Math.Max(SinceOf(one, slot), SinceOf(other, slot)),
            Ticket = ticket,
            IsGift = isGift,
        };
        if (Is(Broken.FloorBeforeObjects) && !isGift)
        {
            Adopt(one, slot, exchange.Other.Floor);
            Adopt(other, slot, exchange.One.Floor);
        }

        Note($"exchange m{one.Index} m{other.Index} slot {slot} begins, ticket {ticket.Clock}, gift {isGift}");
        _exchanges.Add(exchange);
        return exchange;
    }

    private void StepExchange()
    {
        if (_exchanges.Count > 0)
        {
            var exchange = _exchanges[_chance.Below(_exchanges.Count)];
            var isOver = _chance.In(3) || !Step(exchange);
            var isQuick = _chance.In(50);
            while (isQuick && !isOver)
            {
                isOver = !Step(exchange);
            }

            if (isOver)
            {
                _exchanges.Remove(exchange);
            }
        }
    }

    /// <summary>False once the exchange is over, however it ended.</summary>
    private bool Step(Exchange exchange)
    {
        var one = exchange.One.Member;
        var other = exchange.Other.Member;
        var slot = exchange.Slot;
        if (!CanGoOn(exchange))
        {
            return false;
        }

        if (exchange.Parcel is { } parcel)
        {
            Store(other, exchange.Key, Merge(exchange.Key, ViewOf(other, exchange.Key), parcel));
            exchange.Parcel = null;
            exchange.Key++;
            return true;
        }

        while (exchange.Key < Keys && SlotOf(exchange.Key) != slot)
        {
            exchange.Key++;
        }

        if (exchange.Key == Keys)
        {
            return End(exchange, one, other, slot);
        }

        var here = OwnedBy(one, exchange.Key);
        var there = OwnedBy(other, exchange.Key);
        var hashed = Is(Broken.TombstoneHashedAsAbsent) ? ~_ledgers[exchange.Key].Deletes : ulong.MaxValue;
        if (((here.Live ^ there.Live) & hashed) == 0)
        {
            exchange.Key++;
            return true;
        }

        if (!exchange.IsGift)
        {
            here = Merge(exchange.Key, here, there);
            Store(one, exchange.Key, here);
        }

        exchange.Parcel = here;
        return true;
    }

    private bool CanGoOn(Exchange exchange)
    {
        var one = exchange.One.Member;
        var other = exchange.Other.Member;
        var slot = exchange.Slot;
        var areThere = Reaches(one.Index, other.Index) && one.Actor == exchange.One.Actor && other.Actor == exchange.Other.Actor;
        if (!areThere || !IsServing(one) || !IsServing(other))
        {
            return false;
        }

        var isSame = SinceOf(one, slot) == exchange.Since && SinceOf(other, slot) == exchange.Since;
        return (isSame || Is(Broken.UnawareSources)) && IsOwner(other, slot) && IsOwner(one, slot) != exchange.IsGift;
    }

    private bool End(Exchange exchange, Member one, Member other, int slot)
    {
        if (!exchange.IsOneSynced)
        {
            SyncExchanged(one);
            exchange.IsOneSynced = true;
            return true;
        }

        SyncExchanged(other);
        Note($"exchange m{one.Index} m{other.Index} slot {slot} ends, ticket {exchange.Ticket.Clock}");
        if (exchange.IsGift)
        {
            one.GivenTo[slot] |= other.Bit;
            Refilled(other, exchange.One, slot);
            if (IsSafe(one, PlacementOf(one, slot), one.GivenTo[slot]))
            {
                DropSlot(one, slot);
            }

            return false;
        }

        if (Is(Broken.ReportAfterExchangeBegan))
        {
            exchange.Ticket = TicketOf(one, other, slot);
        }

        Refilled(one, exchange.Other, slot);
        Refilled(other, exchange.One, slot);
        SetPair(one, other, exchange);
        if (!_isHealing && _chance.In(10))
        {
            return false;
        }

        SetPair(other, one, exchange);
        Tell(one, other, slot);
        Tell(other, one, slot);
        AdoptFrom(exchange.Other, one, slot);
        AdoptFrom(exchange.One, other, slot);
        return false;
    }

    /// <summary>Objects first, floor after: the one that was there when the exchange began.</summary>
    private void AdoptFrom(Side from, Member member, int slot)
    {
        if (from.Knew || Is(Broken.AdoptFromIncomplete))
        {
            Adopt(member, slot, Is(Broken.AdoptFloorOfTheEnd) ? from.Member.Disk.Floor[slot] : from.Floor);
        }
    }

    private void SyncExchanged(Member member)
    {
        if (!Is(Broken.UnsyncedPair))
        {
            Sync(member);
        }
    }
}
