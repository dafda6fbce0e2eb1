using Toystore.Core.Placement;

namespace Toystore.Commands;

/// <summary>The steps of a command that goes through keys of several slots in their order, such as <c>LMPOP</c>.</summary>
internal static class SlotRuns
{
    /// <summary>
    /// Cuts the indexes of a request's keys into runs of neighbours that share a slot. Each run can be one atomic operation.
    /// </summary>
    public static List<List<int>> Of(Words request, IEnumerable<int> keys)
    {
        var runs = new List<List<int>>();
        Slot? last = null;
        foreach (var word in keys)
        {
            Slot? slot = request.TryKeyInPlace(word, out var key) ? Slot.Of(key) : null;
            if (slot is null || slot != last)
            {
                runs.Add([]);
            }

            runs[^1].Add(word);
            last = slot;
        }

        return runs;
    }
}
