using Toystore.Commands;
using Toystore.Node.Runtime;

namespace Toystore.Node.Jobs;

/// <summary>
/// A short request that changes very many records, such as an <c>LTRIM</c> or a <c>RENAME</c> of a long list. Only the leader can tell, and
/// the commit may take far longer than the sender waits. So the leader undoes the job and replies <see cref="NeedsTime"/>, and the sender
/// sends it again by itself, with <see cref="Timeout"/>.
/// </summary>
/// <remarks>A long timeout for every job would let a leader that wakes from a hang run old jobs whose clients gave up long ago.</remarks>
internal static class LargeChange
{
    private const int RecordsMin = 5000;

    /// <summary>The time for such a job. It ends before the job's <see cref="Receipt"/> is too old.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(4);

    /// <summary>The reply that asks the sender for more time.</summary>
    public static readonly Reply NeedsTime = Errors.Of(
        ErrorCause.Busy,
        "The command changes too much for its timeout; nothing was done."
    ) with
    {
        Code = RefusalCode.NeedsTime,
    };

    /// <summary>True if a job that has just run has to come again with more time.</summary>
    /// <param name="job">The job.</param>
    /// <param name="keys">The keys on which it has run.</param>
    /// <param name="firstChange">The index of its first change in the journal.</param>
    /// <param name="deadline">The deadline of its sender.</param>
    /// <param name="time">The node's clock.</param>
    public static bool LacksTime(Job job, Keyspace keys, int firstChange, Deadline deadline, TimeProvider time)
    {
        var records = RecordsOf(keys, firstChange);

        // A request that lists the changed elements itself is exempt: its timeout has already grown with its length.
        return records >= RecordsMin && records > 2L * job.Commands.Sum(static request => request.Count) && !HasTime(deadline, time);
    }

    /// <summary>True if a deadline is far enough for a large change.</summary>
    public static bool HasTime(Deadline deadline, TimeProvider time) => deadline.Remaining(time) >= Timeout / 4;

    private static long RecordsOf(Keyspace keys, int firstChange)
    {
        var created = 0L;
        var elements = 0;
        var ofKeys = 0;
        for (var index = firstChange; index < keys.Journal.Count; index++)
        {
            if (keys.Journal[index] is Change.OfKey(var key, var before))
            {
                ofKeys++;
                created += key.Content.Collection is { } collection && collection != before.Collection ? collection.Count : 0;
            }
            else if (keys.Journal[index] is Change.OfElement)
            {
                elements++;
            }
        }

        return Math.Max(created, elements) + Math.Min(ofKeys, keys.Keys.Count);
    }
}
