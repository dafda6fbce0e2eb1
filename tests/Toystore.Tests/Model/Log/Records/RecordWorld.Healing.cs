using Toystore.Core.Versions;

namespace Toystore.Tests.Model.Log.Records;

// Hints, exchanges and floors.
internal sealed partial class RecordWorld
{
    private const ulong Margin = 8 * Member.Tick;

    private void StartHealing()
    {
        var hintPercent = Network.OneOf(2, 20, 100);
        var handoffPercent = Network.OneOf(5, 50);
        var exchangePercent = Network.OneOf(5, 30, 100);
        Network.Every(4, () => Sometimes(hintPercent, () => DeliverToLog(Network.OneOf(Owners))));
        Network.Every(4, () => Sometimes(handoffPercent, () => DeliverToOwner(Network.OneOf(3, 4))));
        Network.Every(10, () => Sometimes(exchangePercent, () => Network.Start(Exchange(Network.Shuffled(Owners)[..2], static () => { }))));
        Network.Every(Network.OneOf(15, 50), () => Network.Start(RaiseFloors(Network.Below(Network.Size))));
        if (Broken == BrokenRecord.SmallerSideWritesBehind)
        {
            Network.Every(10, () => WriteOwnLogBehind(Network.OneOf(Owners)));
        }

        void Sometimes(int percent, Action action)
        {
            if (Network.IsCalm || Network.In(percent))
            {
                action();
            }
        }
    }

    private void DeliverToLog(int owner)
    {
        var member = Members[owner];
        foreach (var name in member.Copy.Hints.Select(static hint => hint.Name).Distinct().Where(_ => Network.In(60)))
        {
            var container = member.Copy.Read(name);
            var delivered = Broken == BrokenRecord.DeliveryDropsLaterHints ? Container.Absent(new HybridTime(ulong.MaxValue)) : container;
            GiveToLog(owner, name, container, member.Stamp, () => member.Copy.NoteLogged(name, delivered));
        }

        if (member.Copy.Hints.Count > 0)
        {
            MaybeLoseDisk(owner);
        }
    }

    private void DeliverToOwner(int standIn)
    {
        var undelivered = Members[standIn].Undelivered;
        foreach (var hint in undelivered.Where(hint => Network.Reaches(standIn, hint.Owner) && Network.In(70)).ToList())
        {
            Members[hint.Owner].Copy.Take(hint.Name, hint.Container, leavesHints: Broken != BrokenRecord.NoHints);
            Members[hint.Owner].Sync();
            undelivered.Remove(hint);
        }
    }

    private void WriteOwnLogBehind(int owner)
    {
        if (Network.IsUp(owner) && !_log.ReachesMajority(owner))
        {
            foreach (var (name, record) in Plan.RecordsOf(Plan.Unwritten(_log.EntriesAt(owner, _log.LengthsAt(owner).Length)), Broken))
            {
                Members[owner].Copy.Take(name, record, leavesHints: true);
            }
        }
    }

    // Merges record by record. Each side then takes the position and the floor that the other had at the beginning.
    private IEnumerable<int> Exchange(int[] pair, Action finished)
    {
        var processes = pair.Select(Network.ProcessOf).ToList();
        var position = pair.Max(owner => Members[owner].Copy.Position);
        var floor = pair.Max(owner => Members[owner].Copy.Floor);
        foreach (var name in Versions.All.OrderBy(_ => Network.Below(100)).ToList())
        {
            yield return Network.Below(3);
            if (!Network.Reaches(pair[0], pair[1]) || !pair.Select(Network.ProcessOf).SequenceEqual(processes))
            {
                yield break;
            }

            var leavesHints = Broken is not (BrokenRecord.NoHints or BrokenRecord.ExchangeLeavesNoHint);
            Members[pair[0]].Copy.Take(name, Members[pair[1]].Copy.Read(name), leavesHints);
            Members[pair[1]].Copy.Take(name, Members[pair[0]].Copy.Read(name), leavesHints);
        }

        foreach (var member in pair.Select(owner => Members[owner]))
        {
            member.Copy.Position = Math.Max(member.Copy.Position, position);
            member.Copy.RaiseFloorAndSweep(floor);
            member.RefillsFrom.ExceptWith(pair);
            member.Sync();
        }

        finished();
    }

    // Two surveys and a barrier give a ticket, and an exchange of each pair of owners under it gives the floor.
    private IEnumerable<int> RaiseFloors(int surveyor)
    {
        var everybody = Enumerable.Range(0, Network.Size).ToArray();
        var processes = everybody.Select(Network.ProcessOf).ToArray();
        var lowestClock = Members.Min(static member => member.Clock);
        var ticket = ulong.MaxValue;
        int? barrier = Broken is BrokenRecord.NoBarrier or BrokenRecord.VotersHoldFloors ? 0 : null;
        for (var survey = 1; survey <= 2; survey++)
        {
            if (survey == 2 && Broken == BrokenRecord.TicketOfSecondSurvey)
            {
                ticket = ulong.MaxValue;
            }

            if (survey == 2 && Broken == BrokenRecord.BarrierBeforeSurvey)
            {
                AskForBarrier();
            }

            foreach (var node in Network.Shuffled(everybody))
            {
                yield return Network.Below(Network.In(10) ? 20 : 2);
                if (!Network.Reaches(surveyor, node) || Network.ProcessOf(node) != processes[node])
                {
                    yield break;
                }

                ticket = Math.Min(ticket, Report(node, lowestClock));
            }
        }

        if (Broken != BrokenRecord.BarrierBeforeSurvey)
        {
            AskForBarrier();
        }

        var deadline = Network.Now + 150;
        var pairs = 0;
        foreach (var absent in Network.Shuffled(Owners))
        {
            int[] pair = [.. Owners.Where(owner => owner != absent)];
            while (!pair.All(owner => Members[owner].Copy.Position >= barrier) && Network.Now < deadline)
            {
                yield return 3;
            }

            if (ticket == 0 || Network.Now >= deadline || pair.Any(owner => Network.ProcessOf(owner) != processes[owner]))
            {
                yield break;
            }

            foreach (var pause in Exchange(pair, () => pairs++))
            {
                yield return pause;
            }
        }

        foreach (var owner in Owners.Where(owner => pairs == 3 && Network.ProcessOf(owner) == processes[owner] && Network.In(80)))
        {
            Network.Say?.Invoke($"n{owner} has the floor {ticket}, after the barrier {barrier}");
            Members[owner].Copy.RaiseFloorAndSweep(new HybridTime(ticket));
            Members[owner].Sync();
        }

        void AskForBarrier()
        {
            if (barrier is null)
            {
                AskLeader<int>(surveyor, static (leader, reply) => leader.Barrier(reply), number => barrier = number);
            }
        }
    }

    // Returns the highest ticket that a member allows.
    private ulong Report(int node, ulong lowestClock)
    {
        var member = Members[node];
        member.Mark = Math.Max(member.Mark, Math.Min(lowestClock, member.Clock) - Margin);
        member.Sync();
        var held = Broken == BrokenRecord.HintsDoNotHoldFloors ? [] : member.Copy.Hints.Select(static hint => hint.Dot);
        if (Broken == BrokenRecord.VotersHoldFloors)
        {
            _leaders[node]?.ChangeStamp();
            held = held.Concat(UncutDotsAt(node));
        }

        return member.Undelivered.Count > 0 ? 0 : held.Select(static dot => dot.Time.Value - 1).Append(member.Mark).Min();
    }

    private IEnumerable<Dot> UncutDotsAt(int node)
    {
        var entries = _leaders[node] is { Term.IsOver: false } leader
            ? leader.Term.Entries
            : _log.EntriesAt(node, _log.LengthsAt(node).Length);
        var uncut = entries.Reverse().TakeWhile(entry => entry is not Entry.Records records || records.Number > Cut).ToList();
        var effects = uncut.OfType<Entry.Effects>().SelectMany(static entry => entry.Writes).Select(static effect => effect.Version);
        var stored = uncut.OfType<Entry.Records>().SelectMany(static entry => entry.Containers.Values);
        return effects.Concat(stored.SelectMany(static record => record.Siblings.ToArray())).Select(static version => version.Dot);
    }
}
