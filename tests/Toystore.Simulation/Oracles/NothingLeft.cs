using System.Globalization;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Collections;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// Once the floors have risen, nothing stays on any disk of what no longer shows: no head of a collection that was deleted, emptied or
/// has expired, no element of it, and no tombstone. Only a value that a later one of the same field hides may stay, and a
/// string that a later delete has not seen: readers of concurrent values are shown it.
/// </summary>
internal sealed class NothingLeft(IClusterUnderTest cluster, History history, CommandHistory commands) : IOracle
{
    public async Task MendedAsync()
    {
        var bound = CollectionsAgree.BoundOf(cluster);
        for (var until = cluster.Loop.Now + bound.Ticks; Rest() is { } rest; await cluster.Loop.PassAsync(bound / 200))
        {
            if (cluster.Loop.Now >= until)
            {
                cluster.Violations.Add(
                    FailureKind.Convergence,
                    nameof(NothingLeft),
                    string.Create(CultureInfo.InvariantCulture, $"{bound.TotalSeconds:0} s after the last read, {rest}")
                );
                return;
            }
        }
    }

    private string? Rest()
    {
        foreach (var record in commands.Records)
        {
            if (!commands.Last.TryGetValue(commands.CollectionOf(record)!.Key, out var last))
            {
                continue;
            }

            foreach (var node in Enumerable.Range(0, cluster.Nodes).Where(node => cluster.IsUp(node) && !history.Ledger.IsRetired(node)))
            {
                var held = history.Ledger.Bare(node, record).Container;
                var shows =
                    record == last.Key
                        ? last.Told != Told.Done || last.Shown.Count > 0 || held.Has(ValueKind.Bytes)
                        : held
                            .Siblings.ToArray()
                            .Any(version =>
                                ElementRecords.GenerationOf(version) is not null
                                && last.Shown.Exists(shown => shown.Name == CommandHistory.NameIn(record, version))
                            );
                if (!held.Siblings.IsEmpty && !shows)
                {
                    return $"{DotLedger.IdOf(node)} still holds {Describe(held.Siblings[^1])} of {last.Key}, {held}, under the floor {history.Ledger.FloorOf(node, Slot.Of(record))}, and of its key {history.Ledger.Bare(node, last.Key).Container}: {last}.";
                }

                string Describe(Sibling version) =>
                    version.Kind == ValueKind.Element ? CommandHistory.NameIn(record, version) : $"a {version.Kind}";
            }
        }

        return null;
    }
}
