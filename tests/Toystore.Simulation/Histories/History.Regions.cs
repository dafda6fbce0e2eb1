using Toystore.Core.Placement;

namespace Toystore.Simulation.Histories;

/// <content>Assigns requests to groups of owners.</content>
internal sealed partial class History
{
    /// <summary>Notes that one topology has followed another. Writes that are under way may go on in another group.</summary>
    public void Changed(Topology before, Topology after)
    {
        Groups.Changed(before, after);
        foreach (var write in Keys.SelectMany(static key => key.Writes).Where(static write => write.IsPending || write.MayLookLater))
        {
            Regroup(write);
        }
    }

    /// <summary>Notes the writes that the owners in all regions have synced. They must survive the loss of any one region.</summary>
    public void NoteDelivered()
    {
        var moment = Tick();
        foreach (var key in Keys)
        {
            var copies = Ledger.OwnersOf(key.Key).Select(owner => Ledger.Synced(owner, key.Key)).ToList();
            foreach (var write in key.Writes.Where(static write => write is { Told: Told.Done, Dots.Count: 1 }))
            {
                if (copies.TrueForAll(copy => copy.StateOf(write.Highest) != DotState.Unheard))
                {
                    Add(
                        key,
                        write,
                        new Fact(copies.Count, moment, moment, true, write.Highest, write) { IsWhole = true, Group = Group.All }
                    );
                }
            }
        }
    }

    private ulong TopologyNumberAt(int node) => _cluster.Regions is null ? 0 : _cluster.EngineOf(node)?.Snapshot.Epoch.Number ?? 0;

    // A coordinator in another group need not see what the first one would have replaced.
    private void Regroup(WriteOp write)
    {
        var group = Groups.Of(write.Key, write);
        if (group != write.Group && write.SeesForItself)
        {
            write.Replaces = write.ToReplace = new HashSet<string>();
        }

        write.Group = group;
    }

    // Groups differ in size, so the write may have needed fewer owners than it seemed to when it began.
    private void EndInRegions(WriteOp write)
    {
        write.MayHaveFallenBack = !write.Group.IsLocal && write.Outcome is WriteOutcome.Done done && done.StandIns == done.Copies;
        var group = write.MayHaveFallenBack || write.Group == Group.Unknown ? Groups.RegionOf(write.Node) : write.Group;
        if (write.Options.W is null)
        {
            write.Needed = Math.Min(write.Needed, Groups.QuorumsOf(write.Key, group).Writes);
        }
    }

    // A stale answer for a global key may come from the client's region (regions.md, rule 3).
    private Group GroupOf(ReadOp read)
    {
        var group = read.Group == Group.All ? Group.All : Groups.Of(read.Key, read);
        return _cluster.Regions is not null && group == Group.Voters && read.Outcome is { MayBeStale: true } ? Group.Unknown : group;
    }
}
