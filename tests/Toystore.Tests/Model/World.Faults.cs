namespace Toystore.Tests.Model;

/// <content>What goes wrong.</content>
internal sealed partial class World
{
    private void Hurt()
    {
        var member = Any();
        var isThemed = _chance.In(40) && _run.Theme != Fault.None && (_run.LosesDisks || _run.Theme is Fault.CutOff or Fault.Restart);
        switch (isThemed ? _run.Theme : DrawFault(member))
        {
            case Fault.Wipe:
                Wipe(member);
                break;
            case Fault.RollBack when member.Snapshot is { } snapshot:
                RollBack(member, snapshot.Duplicate());
                break;
            case Fault.RollBack or Fault.CopyDisk:
                member.Snapshot = member.Durable.Duplicate();
                break;
            case Fault.Rot:
                Rot(member, _chance.Below(_run.Keys));
                break;
            case Fault.Restart when !_run.HasMoves && _chance.In(20):
                RestartAll(_chance.In(50));
                break;
            case Fault.Restart:
                Stop(member, _chance.In(50));
                Start(member, _chance.In(50));
                break;
            case Fault.Stop:
                Stop(member, _chance.In(50));
                break;
            case Fault.StartSome:
                foreach (var down in _members)
                {
                    if (_chance.In(50))
                    {
                        Start(down, _chance.In(30));
                    }
                }

                break;
            case Fault.CutOff:
                CutOff(member);
                break;
            case Fault.CutPair:
                var from = _chance.Below(MembersMax);
                var to = _chance.Below(MembersMax);
                _cut[from, to] = _cut[to, from] = from != to;
                break;
            default:
                Array.Clear(_cut);
                break;
        }
    }

    private Fault DrawFault(Member member) =>
        _chance.Below(20) switch
        {
            < 5 => Fault.Stop,
            < 12 => Fault.StartSome,
            < 16 when !_run.LosesDisks => Fault.CutOff,
            < 13 => Fault.Wipe,
            < 14 => Fault.CopyDisk,
            < 15 when member.Snapshot is not null => Fault.RollBack,
            < 16 => Fault.Rot,
            < 18 => Fault.CutPair,
            < 19 => Fault.CutOff,
            _ => Fault.None,
        };

    /// <summary>A member, or it and another, can reach nobody else.</summary>
    private void CutOff(Member member)
    {
        var friend = _chance.Below(MembersMax);
        for (var other = 0; other < MembersMax; other++)
        {
            if (other != member.Index && other != friend)
            {
                _cut[member.Index, other] = _cut[other, member.Index] = true;
                _cut[friend, other] = _cut[other, friend] = true;
            }
        }
    }

    private void RestartAll(bool powerFails)
    {
        foreach (var member in _members)
        {
            Stop(member, powerFails);
        }

        foreach (var member in _members)
        {
            Start(member, _chance.In(50));
        }
    }

    private void Stop(Member member, bool powerFails)
    {
        if (!member.IsUp)
        {
            return;
        }

        Note($"m{member.Index} stops, power fails: {powerFails}");
        member.IsUp = false;
        if (!powerFails)
        {
            member.Sync();
            return;
        }

        member.LosePower();
        if (_run.AcknowledgesUnsynced)
        {
            CountLoss(member);
            Distrust(member);
        }
    }

    private void Start(Member member, bool clockJumps)
    {
        if (member.IsUp || (_started & member.Bit) == 0 || IsOff(member))
        {
            return;
        }

        member.IsUp = true;
        member.Actor = ++_actors;
        member.Minter = member.Actor;
        member.Stamp = ++_stamps;
        if (clockJumps)
        {
            member.Offset = DrawOffset() * (1 + _chance.Below(3));
        }

        member.HasHeard = false;
        member.ForgetProcess(Is(Broken.PairSurvivesRestart));
        if (Is(Broken.MarkNotPersisted))
        {
            member.Disk.Mark = member.Durable.Mark = 0;
        }

        Note($"m{member.Index} starts as actor {member.Actor}, mark {member.Disk.Mark}, document {member.Disk.Epoch}");
        member.Last = Math.Max(member.Disk.Mark, Math.Max(member.Disk.Floor[0], member.Disk.Floor[1]));
        if (!_run.HasMoves)
        {
            ReadRegister(member);
        }

        Meet(member, member);
    }

    /// <summary>Removed while R = 1: somebody has seen to it that it runs no more.</summary>
    private bool IsOff(Member member) =>
        (_removed & member.Bit) != 0 && _run.Quorums == Quorums.WriteAll && !Is(Broken.RemovedWhileRunning);

    private void Wipe(Member member)
    {
        if (IsOff(member))
        {
            return;
        }

        var minter = member.Minter;
        var empty = new Disk { Used = false };
        if (Is(Broken.WipedKnows))
        {
            member.Disk.KnownFor.CopyTo(empty.KnownFor, 0);
        }

        member.Snapshot = null;
        Array.Clear(member.Told);
        ChangeDisk(member, empty, false);
        if (Is(Broken.ActorReused))
        {
            member.Minter = minter;
        }
    }

    /// <summary>The directory is what it was when it was copied: data, floors, mark and document.</summary>
    private void RollBack(Member member, Disk snapshot)
    {
        if (!IsOff(member))
        {
            ChangeDisk(member, snapshot, Is(Broken.RollBackUnnoticed) || Is(Broken.RollBackByMarks));
        }
    }

    private void ChangeDisk(Member member, Disk disk, bool isBelieved)
    {
        Note($"m{member.Index} has another disk, which was used: {disk.Used}");
        Stop(member, true);
        disk.Used &= isBelieved;
        disk.IsInDoubt = true;
        member.Replace(disk);
        CountLoss(member);
        if (!isBelieved)
        {
            Distrust(member);
        }

        Start(member, true);
    }

    private void CountLoss(Member member)
    {
        _hasLostDisks = true;
        var areAllLost = Array.TrueForAll(_members, other => !Newest.Names(other.Index) || !other.Disk.Used);
        for (var key = 0; key < Keys; key++)
        {
            _ledgers[key].Lose(member.Index, HeldFor(member.Index, key));
            if (areAllLost)
            {
                // Nothing is left of the cluster; contexts that clients keep from it mean nothing to the next one.
                _tokens[key].Clear();
            }
        }
    }

    private void Distrust(Member member)
    {
        for (var slot = 0; slot < Slots && !Is(Broken.WipedKnows); slot++)
        {
            if (!Is(Broken.WipedGainerKnows) || PlacementOf(member, slot).Stage == 0)
            {
                member.SetKnown(slot, 0);
            }
        }
    }

    private void LoseRemoved(int key)
    {
        foreach (var removed in Each(_removed))
        {
            _ledgers[key].Lose(removed, 0);
        }
    }

    private void Rot(Member member, int key)
    {
        if (!IsOwner(member, SlotOf(key)) || !member.IsUp)
        {
            return;
        }

        // A process that finds out gives up its actor (decision 0007); what it knew of others went with the old one.
        Note($"m{member.Index} k{key} rots");
        _hasLostDisks = true;
        Stop(member, false);
        foreach (var disk in new[] { member.Disk, member.Durable })
        {
            disk.Owned[key] = default;
            disk.Incomplete[key] = true;
        }

        _ledgers[key].Lose(member.Index, HeldFor(member.Index, key));
        Start(member, false);
    }

    private void Expire()
    {
        var ledger = _ledgers[_chance.Below(Keys)];
        if (ledger.Count > 0)
        {
            ledger.Expired |= 1UL << _chance.Below(ledger.Count) & ~ledger.Deletes;
        }
    }
}
