namespace Toystore.Tests.Model;

/// <content>Scenes of docs/protocols/floors.md.</content>
internal sealed partial class World
{
    /// <summary>Two exchanges with 1 compare the key before the write and end after the reports that settle it.</summary>
    public void WriteDuringAnExchange()
    {
        var first = BeginExchange(_members[0], _members[1], Slot)!;
        var second = BeginExchange(_members[2], _members[1], Slot)!;
        for (var step = 0; step < Keys; step++)
        {
            Step(first);
            Step(second);
        }

        Write(0, default, 2);
        AskForReports(0, 1, 2);
        Trade((0, 2));
        Finish(first, 0);
        Finish(second, 0);
        AdvanceFloor(_members[1]);
    }

    /// <summary>
    /// z replaces y, reaches nobody, and is lost with its coordinator's power. Its frame arrives when the floor has passed it.
    /// </summary>
    public void LateNewWriteOfADeadCoordinator()
    {
        Write(0, default, 1, 2);
        Propose(0, ViewOf(_members[0], Key));
        var late = TakeFrame(1);
        Crash(0, 1);
        RaiseFloors(0, 1, 2);
        Deliver(late);
    }

    /// <summary>As before, but what is late is a hint's delivery; the stand-in has dropped the hint since.</summary>
    public void LateCopyOfADroppedHint()
    {
        Write(0, default, 1, 2);
        GiveToStandIn(Propose(0, ViewOf(_members[0], Key)));
        Crash(0, 1);
        _frames.Clear();
        while (_frames.Count == 0)
        {
            Deliver(_members[3], Key);
        }

        var late = _frames[0];
        DropUndelivered(_members[3], Key);
        RaiseFloors(0, 1, 2);
        Deliver(late);
    }

    /// <summary>
    /// y and its delete are with 0 and 1; 1 is wiped and refilled; then y's first frames arrive late at those who have never heard of it.
    /// </summary>
    public void RefillBesideATombstone()
    {
        var put = Propose(0, default);
        var toOne = TakeFrame(1);
        var toTwo = TakeFrame(2);
        _frames.Add(toOne);
        Spread(put, 1);
        Delete(1);
        WipeAndMeet(1, 2);
        Trade((1, 0), (1, 2));
        Deliver(toOne);
        Deliver(toTwo);
        JudgeTogether(0b110, _ledgers[Key].Strict);
    }

    public void PowerFailsAfterAnExchange()
    {
        Write(0, default, 1);
        RaiseFloors(0, 1, 2);
        Crash(2, 0);
    }

    /// <summary>A stand-in coordinates after a power cut of all, its clock far behind what had been marked.</summary>
    public void EverybodyRestartsWithClocksBehind()
    {
        Write(0, default, 1, 2);
        RaiseFloors(0, 1, 2);
        foreach (var member in _members)
        {
            Stop(member, true);
            member.Offset = -20_000;
        }

        foreach (var member in _members)
        {
            Start(member, false);
        }

        for (var hello = 0; hello < 12; hello++)
        {
            Meet(_members[hello % 6], _members[(hello + 1) % 6]);
        }

        Write(3, default, 0, 1, 2);
        _now += 100_000;
        HandBack(_members[3]);
    }

    /// <summary>
    /// 1's clock is ahead: the delete of its write has a lower dot. When the floor has passed the delete but not the write, 1 and 2 lose
    /// their disks one after the other.
    /// </summary>
    public void DeleteBelowWhatItDeletes()
    {
        _members[1].Offset = 50_000;
        var put = Propose(1, default);
        var late = _frames[0];
        Spread(put, 0, 2);
        Delete(1, 2);
        RaiseFloors(0, 1, 2);
        foreach (var wiped in new[] { 1, 2 })
        {
            WipeAndMeet(wiped, 0);
            Trade((wiped, 0), (wiped, 3 - wiped), (wiped, 0));
        }

        foreach (var owner in new[] { 1, 2 })
        {
            Deliver(late with { Kind = FrameKind.Copy, To = owner, Request = null, Stamp = _members[owner].Stamp });
        }

        JudgeTogether(0b110, _ledgers[Key].Strict);
    }

    /// <summary>Everybody has deleted y and purged the tombstone; then 2's disk is the one that had y.</summary>
    public void RolledBackDiskAfterAPurge()
    {
        Write(0, default, 1, 2);
        var old = _members[2].Durable.Duplicate();
        Delete(1, 2);
        RaiseFloors(0, 1, 2);
        RollBack(_members[2], old);
        ReadRegister(_members[2]);
        Meet(_members[2], _members[0]);
    }

    /// <summary>
    /// z replaces y at 0 alone. 1 and 2 have exchanged under a ticket above z when z rides with a newer write to a stand-in; 0 is wiped,
    /// and the stand-in gives z to 1 alone. A floor that mixed the exchange of 1 and 2 with those of 0's new process would pass z, which 2
    /// has never seen.
    /// </summary>
    public void CoordinatorWipedBetweenExchanges()
    {
        Write(0, default, 1, 2);
        ReplaceAlone(0, 0);
        AskForReports(0, 1, 2);
        Trade((1, 2));
        GiveToStandIn(Propose(0, default));
        WipeAndMeet(0, 1);
        GiveBackAndRaiseFloor();
    }

    /// <summary>As before, but 0 is wiped while 1 and 2 ask: after the stand-in has reported, before 0 has.</summary>
    public void CoordinatorWipedWithinARound()
    {
        Write(0, default, 1, 2);
        ReplaceAlone(0, 0);
        AskForReports(0, 1, 2);
        var rounds = new[] { new Round(Newest.Members), new Round(Newest.Members) };
        foreach (var member in _members[1..6])
        {
            Report(_members[1], member, rounds[0]);
            Report(_members[2], member, rounds[1]);
        }

        var request = Propose(0, default);
        _frames.Clear();
        SendNew(request, 3, true, false, 0b10);
        var late = TakeFrame(3);
        WipeAndMeet(0, 1);
        for (var asker = 1; asker <= 2; asker++)
        {
            Report(_members[asker], _members[0], rounds[asker - 1]);
            Settle(_members[asker], rounds[asker - 1]);
        }

        Trade((1, 2));
        Deliver(late);
        GiveBackAndRaiseFloor();
    }

    /// <summary>
    /// z, which replaced y at 0 alone, is with one of two stand-ins whenever the other one reports. Then it comes to 1.
    /// </summary>
    public void CopyThatStandInsHandOn()
    {
        Write(0, default, 1, 2);
        GiveToStandIn(Propose(0, ViewOf(_members[0], Key)));
        Crash(0, 1);
        _now += 5_000;
        var holder = _members[3];
        var other = _members[4];
        foreach (var asker in new[] { 0, 1, 2, 0, 1, 2, 0, 1, 2 })
        {
            var round = new Round(Newest.Members);
            Report(_members[asker], other, round);
            Give(holder, other, Key);
            foreach (var member in Each(Newest.Members & ~other.Bit))
            {
                Report(_members[asker], _members[member], round);
            }

            Settle(_members[asker], round);
            (holder, other) = (other, holder);
        }

        CompareAndAdvance(0, 1, 2);
        Give(holder, _members[1], Key);
    }

    /// <summary>The write reaches 3 alone, which is to keep it for 1.</summary>
    private void GiveToStandIn(Request request)
    {
        _frames.Clear();
        SendNew(request, 3, true, false, 0b10);
        Deliver(TakeFrame(3));
    }

    /// <summary>
    /// The stand-in gives what it has to 1 and drops it. Then 0, which has a new process, asks for reports and has exchanges with both.
    /// </summary>
    private void GiveBackAndRaiseFloor()
    {
        Give(_members[3], _members[1], Key);
        DropDelivered(_members[3], Key);
        AskAll(_members[0]);
        AskAll(_members[0]);
        Trade((0, 2), (0, 1));
        Tell(_members[0], _members[2], Slot);
        Tell(_members[1], _members[2], Slot);
        AdvanceFloor(_members[2]);
    }

    private Frame TakeFrame(int to)
    {
        var frame = _frames.First(each => each.To == to);
        _frames.RemoveAll(each => ReferenceEquals(each, frame));
        return frame;
    }

    private void WipeAndMeet(int wiped, int other)
    {
        Wipe(_members[wiped]);
        ReadRegister(_members[wiped]);
        Meet(_members[wiped], _members[other]);
    }
}
