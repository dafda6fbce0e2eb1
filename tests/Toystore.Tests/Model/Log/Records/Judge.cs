namespace Toystore.Tests.Model.Log.Records;

/// <summary>Judges what clients saw. Each value is put once, and a write replaces exactly the values that it has seen.</summary>
/// <remarks>
/// Operations through the log are judged in the order in which leaders ran them, which has to agree with real time. That makes them
/// linearizable. An operation with an unknown outcome may or may not have happened, but once an answer has shown which, that stays.
/// </remarks>
internal static class Judge
{
    /// <summary>Returns the first violation, or null. From <paramref name="settledAt"/> on, answers have to reflect every write.</summary>
    public static string? Violation(List<Operation> operations, int settledAt)
    {
        foreach (var key in operations.GroupBy(static operation => operation.Name == Name.Text))
        {
            var answered = key.Where(static operation => operation.End is not null).OrderBy(static operation => operation.End).ToList();
            var views = answered.Where(static operation => operation.Seen is not null).ToList();
            var known = views.ToDictionary(view => view, view => Union(answered, view, settledAt, Established));
            foreach (var view in views)
            {
                if (view.Way == Way.Log && views.Exists(other => other.Way == Way.Log && other.End < view.Begin && Precedes(view, other)))
                {
                    return $"an operation runs before an earlier one: {view}";
                }

                var lost = known[view] & ~Explained(view, key);
                if (lost != 0)
                {
                    return $"a value is missing: {Versions.Describe(lost)} in {view}";
                }

                var gone = Union(answered, view, settledAt, other =>
                    other.Replaced | (known.GetValueOrDefault(other) & ~(other.Seen ?? 0))
                );
                if ((gone & view.Seen!.Value) != 0)
                {
                    return $"a value is back: {Versions.Describe(gone & view.Seen.Value)} in {view}";
                }
            }
        }

        return null;
    }

    private static UInt128 Established(Operation answered) => answered.Written | (answered.Seen ?? 0);

    // Unites the values of those answered operations that a view has to reflect.
    private static UInt128 Union(List<Operation> answered, Operation view, int settledAt, Func<Operation, UInt128> valuesOf)
    {
        var union = UInt128.Zero;
        foreach (var other in answered)
        {
            var isBinding = other.Way <= Way.Quorum || (other.Way, view.Way) is (Way.MergeAtOwners, Way.Quorum) || view.Begin >= settledAt;
            if (isBinding && Precedes(other, view))
            {
                union |= valuesOf(other);
            }
        }

        return union;
    }

    // Returns the values that a view shows, or that a write may have replaced. A put explains that only if its own value is explained.
    private static UInt128 Explained(Operation view, IEnumerable<Operation> operations)
    {
        var writes = operations.Where(write => write.Replaced != 0 && write != view && !Precedes(view, write)).ToList();
        var explained = view.Seen!.Value;
        UInt128 before;
        do
        {
            before = explained;
            foreach (var write in writes.Where(write => (write.Written & ~explained) == 0))
            {
                explained |= write.Replaced;
            }
        } while (explained != before);

        return explained;
    }

    private static bool Precedes(Operation first, Operation second) =>
        first.Way == Way.Log && second.Way == Way.Log ? first.Place.CompareTo(second.Place) < 0 : first.End < second.Begin;
}
