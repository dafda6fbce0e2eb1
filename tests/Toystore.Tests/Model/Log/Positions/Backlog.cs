namespace Toystore.Tests.Model.Log.Positions;

/// <summary>The records of one slot that a log still has, in order, and the slot's last number.</summary>
internal sealed record Backlog(List<Entry.Records> Records, int Last)
{
    /// <summary>The number up to which the slot's records are cut.</summary>
    public int Cut => Records.Count > 0 ? Records[0].Number - 1 : Last;

    public static Backlog Of(IEnumerable<Entry?> entries, int slot)
    {
        var found = new List<Entry.Records>();
        var last = 0;
        foreach (var entry in entries)
        {
            if (entry is Entry.Records records && records.Slot == slot)
            {
                found.Add(records);
                last = records.Number;
            }
            else if (entry is Entry.Checkpoint checkpoint)
            {
                found.AddRange(checkpoint.Remaining.Where(remaining => remaining.Slot == slot).Except(found).ToList());
                last = Math.Max(last, checkpoint.Numbers[slot]);
            }
        }

        found.Sort(static (a, b) => a.Number - b.Number);
        return new Backlog(found, last);
    }
}
