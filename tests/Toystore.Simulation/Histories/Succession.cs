using Toystore.Core.Versions;

namespace Toystore.Simulation.Histories;

/// <summary>
/// Tracks the writes that may have replaced a value. A write with an unknown outcome may have done so, but then it must show itself, or its
/// own successor must. If none shows and nobody deleted the value, only half of a write has taken effect.
/// </summary>
/// <remarks>
/// Skips keys that are deleted or expire, where a read may rightly show nothing, and keys whose coordinator reads what to replace.
/// </remarks>
internal static class Succession
{
    /// <summary>
    /// Returns the settled values for which a read shows neither the value nor a possible successor, each with the dots of all of these.
    /// <paramref name="mayMiss"/>: true for a write that the read need not know of.
    /// </summary>
    public static IEnumerable<(WriteOp Value, IReadOnlyList<Dot> Dots)> Vanished(
        KeyHistory key,
        IReadOnlyCollection<WriteOp> shown,
        Predicate<WriteOp> mayMiss
    )
    {
        if (key.IsLastWrite || key.Writes.Exists(write => write.SeesForItself && write.MayHaveHappened))
        {
            yield break;
        }

        // A successor always began after the write that it saw.
        var isThere = new HashSet<WriteOp>(shown);
        for (var i = key.Writes.Count - 1; i >= 0; i--)
        {
            var write = key.Writes[i];
            if (
                IsOutOfSight(write)
                || SuccessorsOf(key, write).Any(isThere.Contains)
                || isThere.Any(later => OvertakesSuccessor(key, write, later, mayMiss))
            )
            {
                isThere.Add(write);
            }
        }

        foreach (var value in key.Settled)
        {
            if (!isThere.Contains(value))
            {
                yield return (value, DotsOf(key, value));
            }
        }
    }

    // The context that a write returns also covers its actor's earlier values that had been replaced (decision 0006). A later write with
    // that context removes such a value, even at an owner that lacks its successor. An owner that has the first write has the successor.
    private static bool OvertakesSuccessor(KeyHistory key, WriteOp value, WriteOp later, Predicate<WriteOp> mayMiss) =>
        later.Seen is { ReturnedBy: { } first } seen
        && value.Dots.Exists(dot => seen.Vector.Covers(dot) && first.Dots.Exists(own => own.Actor == dot.Actor && own.Time > dot.Time))
        && SuccessorsOf(key, value).Any(successor => successor.Begin < first.End)
        && mayMiss(first);

    private static bool IsOutOfSight(WriteOp write) => write.MayHaveHappened && (write.IsDelete || write.ExpiresAt is not null);

    private static IEnumerable<WriteOp> SuccessorsOf(KeyHistory key, WriteOp write) =>
        key.Successors.TryGetValue(write.Name, out var successors) ? successors.Where(other => other.MayHaveHappened) : [];

    private static List<Dot> DotsOf(KeyHistory key, WriteOp value)
    {
        var found = new HashSet<WriteOp> { value };
        var next = new Queue<WriteOp>(found);
        var dots = new List<Dot>();
        while (next.TryDequeue(out var write))
        {
            dots.AddRange(write.Dots);
            foreach (var successor in SuccessorsOf(key, write).Where(found.Add))
            {
                next.Enqueue(successor);
            }
        }

        return dots;
    }
}
