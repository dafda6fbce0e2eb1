using System.Globalization;
using Toystore.Core;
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
    public async Task RepairedAsync()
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
                var ofKey = history.Ledger.Bare(node, last.Key).Container;
                if ((record == last.Key ? RestOfKey(held, last) : RestOfElement(record, held, ofKey, last)) is { } rest)
                {
                    return $"{DotLedger.IdOf(node)} still holds {rest} of {last.Key}, {held}, under the floor {history.Ledger.FloorOf(node, Slot.Of(record))}, and of its key {ofKey}: {last}.";
                }
            }
        }

        return null;
    }

    private string? RestOfKey(Container held, CommandOp last)
    {
        if (held.LastWrite is { } version && last is { Told: Told.Done, Shown: [] } && !held.Has(ValueKind.Bytes))
        {
            return $"a {version.Kind}";
        }

        // Hidden elements stay beside a head until a later write, also if a string hides that head (packed.md, rules 9 and 10).
        var head = CollectionHead.Of(held, UnixTime.From(history.Clocks.Latest));
        var kept = HeadOfOtherType(held)?.Generations ?? [];
        var unshown = PackedVersion
            .AllIn(held)
            .FindAll(element => !kept.Contains(element.Generation) && !ShowsFieldOf(element.ItemName, last));
        var hiddenMax = 2 * PackingLimits.Default.ElementsMax * cluster.Nodes; // each side brings the elements that it showed and hid
        return unshown.Count > hiddenMax ? $"{unshown.Count} hidden elements" : unshown.Find(element => !MayStay(element))?.ToString();

        bool MayStay(PackedVersion element) =>
            held.Has(ValueKind.Collection)
            && head?.Generations.Contains(element.Generation) != true
            && MayHaveEndedUnseen(last.Key, element.Generation);
    }

    // True if a generation may have expired or lost a merge. Otherwise the write that ended it has seen its elements, and has to drop them.
    private bool MayHaveEndedUnseen(Key key, ulong generation)
    {
        var versions = commands.VersionsOf(key);
        return versions
            .Where(version => CollectionHead.Read(version.Sibling)?.Generations.Contains(generation) == true)
            .Any(head =>
                head.Sibling.ExpiresAt is not null
                || versions.Any(other => other.Dot != head.Dot && !other.Follows(head) && !head.Follows(other))
            );
    }

    private string? RestOfElement(Key record, Container held, Container ofKey, CommandOp last)
    {
        var ofOtherType = HeadOfOtherType(ofKey)?.RecordGenerations ?? [];
        var packed = PackedVersion.AllIn(ofKey);
        foreach (var version in held.Siblings.ToArray().Where(static version => version.Kind == ValueKind.Element))
        {
            var name = CommandHistory.NameIn(record, version);
            var isHidden = packed.Exists(element => element.Name == FieldOf(name, last));
            if (
                isHidden
                || last.Shown.Exists(shown => shown.Name == name)
                || ofOtherType.Contains(ElementRecords.GenerationOf(version)!.Value)
            )
            {
                return null;
            }
        }

        return held.LastWrite switch
        {
            null => null,
            { Kind: ValueKind.Element } element => CommandHistory.NameIn(record, element),
            var other => $"a {other.Kind}",
        };
    }

    private bool ShowsFieldOf(string name, CommandOp last) => last.Shown.Exists(shown => shown.Field == FieldOf(name, last));

    private string FieldOf(string name, CommandOp last) => commands.Find(last.Key, name)?.Field ?? CommandHistory.CounterField;

    private CollectionHead? HeadOfOtherType(Container ofKey) =>
        CollectionHead.Of(ofKey, UnixTime.From(history.Clocks.Latest)) is { Type: CommandHistory.OtherType } head ? head : null;
}
