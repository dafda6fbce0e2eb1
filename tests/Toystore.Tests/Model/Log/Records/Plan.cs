using Toystore.Core.Versions;

namespace Toystore.Tests.Model.Log.Records;

/// <summary>Turns effects into records, without reading a copy or a clock.</summary>
internal static class Plan
{
    /// <summary>Returns the effects after the last records of a log.</summary>
    public static List<Effect> Unwritten(IEnumerable<Entry?> entries) =>
        [
            .. entries
                .Reverse()
                .TakeWhile(static entry => entry is not Entry.Records)
                .Reverse()
                .OfType<Entry.Effects>()
                .SelectMany(static entry => entry.Writes),
        ];

    public static Dictionary<Name, Container> RecordsOf(List<Effect> effects, BrokenRecord broken)
    {
        var records = new Dictionary<Name, Container>();
        foreach (var ofRecord in effects.GroupBy(static effect => effect.Name))
        {
            var first = ofRecord.First();
            var record = ofRecord.Select(static effect => effect.Version).Aggregate(first.Base, Versions.Replace);
            var isNew =
                broken == BrokenRecord.OverwrittenElementLeavesNoTrace && first.Name > Name.Head
                    ? first.Version.Kind != ValueKind.Tombstone
                    : !Versions.HasValue(first.Base);
            var needsTrace = first.Name <= Name.Head && broken != BrokenRecord.KeyLeavesNoTrace;
            if (needsTrace || !isNew || Versions.HasValue(record))
            {
                records[first.Name] = record;
            }
        }

        return records;
    }
}
