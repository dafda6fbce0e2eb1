using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;
using Toystore.Storage;

namespace Toystore.Simulation.Oracles;

/// <summary>A dot and a number name one packed element everywhere. No write packs more than the limits allow.</summary>
internal sealed class PackedRecords(IClusterUnderTest cluster, CommandHistory commands)
{
    private readonly Dictionary<(Dot Dot, ulong Number), PackedVersion> _first = [];

    /// <summary>Checks a batch that was written to a node's disk.</summary>
    public void Written(StoreBatch batch)
    {
        foreach (var change in batch.Changes)
        {
            if (!change.Delete && change.Key.Area is StoreArea.Data or StoreArea.Hints && commands.Has(change.Key.Key))
            {
                var held =
                    change.Key.Area == StoreArea.Hints
                        ? HeldRecord.OfHint(change.Key, change.Bytes)
                        : HeldRecord.Of(change.Key.Key, change.Bytes);
                Check(change.Key.Key, PackedVersion.AllIn(held.Container));
            }
        }
    }

    private void Check(Key key, List<PackedVersion> elements)
    {
        foreach (var element in elements)
        {
            if (!_first.TryAdd((element.Dot, element.Number), element) && _first[(element.Dot, element.Number)] != element)
            {
                Report(
                    FailureKind.DuplicateDot,
                    $"Two elements of {key} have one name: {_first[(element.Dot, element.Number)]} and {element}."
                );
            }
        }

        // A merge may exceed the limits, so each write is counted alone.
        var limits = cluster.Collections!.Packing;
        foreach (var write in elements.GroupBy(static element => element.Dot))
        {
            if (
                write.Count() > limits.ElementsMax
                || write.Sum(static element => element.Name.Length + element.Value.Length) > limits.BytesMax
            )
            {
                Report(FailureKind.Outcome, $"A write of {key} has packed more than {limits}: {string.Join(", ", write)}.");
            }
        }
    }

    private void Report(FailureKind kind, string text) => cluster.Violations.Add(kind, nameof(PackedRecords), text);
}
