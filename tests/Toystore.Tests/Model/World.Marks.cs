namespace Toystore.Tests.Model;

/// <content>Marks, the rounds of reports that raise them, and the readings that these settle.</content>
internal sealed partial class World
{
    /// <summary>Two processes talk: one that has started hears the mark of one that knows it for a member.</summary>
    private void Meet(Member one, Member other)
    {
        Notice(one, other);
        Notice(other, one);

        // Where every disk was lost, nothing is left of what the marks had promised (founding, 0009).
        var areAllNew = Array.TrueForAll(_members, member => !Newest.Names(member.Index) || !(member.HasHeard || member.Disk.Used));
        var oneTells = one.HasHeard || one.Disk.Used || areAllNew;
        var otherTells = other.HasHeard || other.Disk.Used || areAllNew;
        Hear(one, other, otherTells);
        Hear(other, one, oneTells);
    }

    private void Hear(Member member, Member other, bool tells)
    {
        var isAlone = DocumentOf(member).Members == member.Bit;
        var knowsIt = !other.Disk.IsInDoubt && (DocumentOf(other).Names(member.Index) || Is(Broken.MarkFromUnknowing));
        if (!member.HasHeard && !member.Disk.IsInDoubt && (isAlone || (tells && knowsIt && member != other)))
        {
            member.HasHeard = true;
            member.Disk.Used = true;
            member.RaiseMark(isAlone ? 0 : other.Disk.Mark);
            member.Last = Math.Max(member.Last, member.Disk.Mark);
        }
    }

    /// <summary>A mark that is lower than it was tells of a disk that was rolled back, the first time that its process is heard.</summary>
    private void Notice(Member member, Member other)
    {
        if (Is(Broken.RollBackByMarks) && other.Disk.Mark < member.Told[other.Index] && (other.Met & member.Bit) == 0)
        {
            Distrust(other);
        }

        member.Told[other.Index] = Math.Max(member.Told[other.Index], other.Disk.Mark);
        member.Met |= other.Bit;
    }

    /// <summary>One more member is asked to report; when all have, the round is over.</summary>
    private void Ask(Member asker)
    {
        if (!IsServing(asker))
        {
            return;
        }

        var round = asker.Asking ??= new Round(DocumentOf(asker).Members);
        var at = OneOf(round.Members & ~round.Answered);
        if (!Reaches(asker.Index, at) || !IsServing(_members[at]))
        {
            asker.Asking = null;
            return;
        }

        Report(asker, _members[at], round);
        if (asker.Asking == round && round.Answered == round.Members)
        {
            Settle(asker, round);
        }
    }

    private void AskAll(Member asker)
    {
        asker.Asking = null;
        do
        {
            Ask(asker);
        } while (asker.Asking is not null);
    }

    private void Report(Member asker, Member member, Round round)
    {
        if (!Is(Broken.ReportsWithoutEpoch))
        {
            Learn(asker, member.Disk.Epoch);
        }

        if (_chance.In(_run.TellPercent))
        {
            Learn(member, asker.Disk.Epoch);
        }

        if (!IsServing(asker) || !IsServing(member) || IsVoid(asker, round))
        {
            asker.Asking = null;
            return;
        }

        Meet(asker, member);
        Sync(member);
        var goal =
            Is(Broken.MarkByOwnClock) ? long.MaxValue
            : asker.Asked is { } earlier ? earlier.LowestClock - _run.Margin
            : 0;
        member.RaiseMark(Math.Min(goal, Clock(member) - _run.Margin));
        member.Stamp = ++_stamps;
        asker.Told[member.Index] = Math.Max(asker.Told[member.Index], member.Disk.Mark);
        round.Answered |= member.Bit;
        round.Actors[member.Index] = member.Actor;
        round.LowestEpoch = Math.Min(round.LowestEpoch, member.Disk.Epoch);
        round.LowestMark = Math.Min(round.LowestMark, member.Disk.Mark);
        round.LowestClock = Math.Min(round.LowestClock, Clock(member));
        for (var slot = 0; slot < Slots; slot++)
        {
            round.Holding |= IsHolding(member, slot) && !Is(Broken.HeldCopiesIgnored) ? 1 << slot : 0;
            round.Drops[member.Index, slot] = member.Drops[slot];
        }
    }

    /// <summary>The members have changed since the round began.</summary>
    private bool IsVoid(Member asker, Round round) => DocumentOf(asker).Members != round.Members && !Is(Broken.ReportsWithoutEpoch);

    private void Settle(Member asker, Round round)
    {
        var earlier = asker.Asked;
        asker.Asking = null;
        asker.Asked = IsVoid(asker, round) ? null : round;
        var needsEarlier = !Is(Broken.OneRoundOfReports);
        if (asker.Asked is null || (earlier is null && needsEarlier))
        {
            return;
        }

        for (var slot = 0; slot < Slots; slot++)
        {
            var since = PlacementOf(asker, slot).Since;
            var tie = (round.Processes * 31) + (Is(Broken.TicketsOutliveChange) ? 1 : (ulong)since);
            if (asker.Settled[slot].Tie != tie)
            {
                asker.Settled[slot] = new Reading(0, tie);
            }

            var isConfirmed = !needsEarlier || (earlier?.Processes == round.Processes && IsOf(earlier, since) && IsOf(round, since));
            var hasDrops = earlier is not null && round.HasDrops(earlier, slot) && !Is(Broken.DropsUnreported);
            if (isConfirmed && !hasDrops && (round.Holding & (1 << slot)) == 0)
            {
                asker.Settled[slot] = new Reading(Math.Max(asker.Settled[slot].Clock, round.LowestMark), tie);
            }
        }

        Note($"m{asker.Index} settled {asker.Settled[0].Clock} {asker.Settled[1].Clock}, lowest mark {round.LowestMark}");
    }

    /// <summary>Everybody who answered knew the slot's last change.</summary>
    private bool IsOf(Round round, int since) => round.LowestEpoch >= since || Is(Broken.ReportsWithoutEpoch);

    /// <summary>The lower one of what both have settled, if that was among the same processes.</summary>
    private Reading TicketOf(Member one, Member other, int slot)
    {
        if (Is(Broken.FloorFromPairsOnly))
        {
            one.RaiseMark(Clock(one) - _run.Margin);
            other.RaiseMark(Clock(other) - _run.Margin);
            return new Reading(Math.Min(one.Disk.Mark, other.Disk.Mark), 1);
        }

        var here = one.Settled[slot];
        var there = other.Settled[slot];
        return AreTied(here.Tie, there.Tie) ? new Reading(Math.Min(here.Clock, there.Clock), here.Tie) : default;
    }

    private bool AreTied(ulong one, ulong other) => one == other || Is(Broken.RowsOfAnyProcesses) || Is(Broken.PairSurvivesRestart);
}
