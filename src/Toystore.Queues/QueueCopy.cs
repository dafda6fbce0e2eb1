using System.Text;
using Toystore.Core;

namespace Toystore.Queues;

/// <summary>
/// A work queue from a backup or an import, gathered in memory so that it can be written job by job.
/// </summary>
/// <remarks>
/// A job is spread over several keys, so writing those one by one tears it: a client's new job makes <c>jobs</c> newer than the backup's,
/// and a worker drops an id in <c>waiting</c> whose payload has not arrived. So a queue is only ever <em>merged</em>, by a script that adds
/// whole jobs. Merging into nothing gives an exact copy, and replacing is deleting and then merging. Clients may go on meanwhile.
/// </remarks>
internal sealed class QueueCopy(StoredQueue queue)
{
    private const int NamesShown = 10;
    private const int GroupsAtOnce = 200;
    private const int BytesAtOnce = 1 << 20;

    private readonly SortedDictionary<QueuePart, Collection> _parts = [];

    /// <summary>The keys that were added, with the bytes of their elements.</summary>
    public IEnumerable<(Key Key, long Bytes)> Keys => _parts.Values.Select(static part => (part.Key, part.Elements.Sum(BytesOf)));

    /// <summary>Returns the refusal to write queues that the cluster has too. <paramref name="source"/> is their origin.</summary>
    public static string Refusal(string source, IReadOnlyCollection<StoredQueue> shared) =>
        $"""
            Nothing was written, because {source} has work queues that the cluster has too: {string.Join(", ", shared.Take(NamesShown))}{(
                shared.Count > NamesShown ? $" and {shared.Count - NamesShown} more" : ""
            )}. Choose one of:
              --queues merge     adds the jobs that the cluster lacks. A job that has finished runs again if its id is forgotten
              --queues replace   deletes the cluster's jobs, and puts those of {source} in their place
              --queues skip      leaves these queues as they are
            """;

    /// <summary>Begins a part, in the place of any earlier one.</summary>
    public void Begin(QueuePart part, Key key, DateTimeOffset? expiresAt) => _parts[part] = new Collection(key, expiresAt, []);

    /// <summary>Adds elements to a part, if that has begun.</summary>
    public void Add(QueuePart part, IEnumerable<CollectionElement> elements) => _parts.GetValueOrDefault(part)?.Elements.AddRange(elements);

    /// <summary>Returns the requests that write the copy. The jobs come last, so that those of a paused queue do not run.</summary>
    public IEnumerable<QueueRequest> Requests(QueueFate fate)
    {
        // Receivers rebuild the index. A queue that stays keeps its own pause and triggers.
        var rows = _parts
            .Where(part => part.Key != QueuePart.Index && !(fate == QueueFate.Merge && part.Key is QueuePart.Control or QueuePart.Triggers))
            .SelectMany(static part => part.Value.Elements.Select(element => new Row(part.Key, element, part.Value.ExpiresAt)))
            .ToLookup(static row => row.Part < QueuePart.Completed);
        var jobs = rows[true].GroupBy(static row => Encoding.Latin1.GetString(row.Element.Name.Span));
        var batch = new List<MergedElement>();
        var groups = 0;
        var bytes = 0L;
        foreach (var group in rows[false].Chunk(1).Concat(jobs.Select(job => Repaired([.. job])).Where(static job => job.Length > 0)))
        {
            var size = group.Sum(static row => BytesOf(row.Element));
            if (groups == GroupsAtOnce || (groups > 0 && bytes + size > BytesAtOnce))
            {
                yield return new QueueRequest(queue, QueueStep.Merge, [.. batch]);
                batch.Clear();
                groups = 0;
                bytes = 0;
            }

            batch.AddRange(group.Select(MergedOf));
            groups++;
            bytes += size;
        }

        if (groups > 0)
        {
            yield return new QueueRequest(queue, QueueStep.Merge, [.. batch]);
        }
    }

    private static MergedElement MergedOf(Row row) =>
        new(
            row.Part,
            row.Element.Name,
            StoredQueue.TypeOf(row.Part) == CollectionType.Hash ? row.Element.Value : KeyCommand.BytesOf(row.Element.Score),
            row.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0,
            row.Element.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0
        );

    // An export reads the keys of a running queue one by one. A job that was added or finished meanwhile may lack its payload or state,
    // and one that moved may be in two sorted sets, and would run twice. Keys without a clock are another program's, and stay as they are.
    private Row[] Repaired(Row[] job)
    {
        if (!_parts.ContainsKey(QueuePart.Clock))
        {
            return job;
        }

        var parts = job.Select(static row => row.Part).ToHashSet();
        var laterPlaces = parts
            .Where(static part => part is QueuePart.Waiting or QueuePart.Leased or QueuePart.Dead)
            .Order()
            .Skip(1)
            .ToList();
        return parts.IsSupersetOf([QueuePart.Jobs, QueuePart.States]) ? Array.FindAll(job, row => !laterPlaces.Contains(row.Part)) : [];
    }

    private static long BytesOf(CollectionElement element) => (long)element.Name.Length + element.Value.Length;

    private sealed record Collection(Key Key, DateTimeOffset? ExpiresAt, List<CollectionElement> Elements);

    private sealed record Row(QueuePart Part, CollectionElement Element, DateTimeOffset? ExpiresAt);
}

/// <summary>The fate of a work queue in a restore or an import.</summary>
internal enum QueueFate
{
    /// <summary>The cluster lacks the queue, and gets it.</summary>
    Add,

    /// <summary>The cluster's queue stays as it is.</summary>
    Skip,

    /// <summary>The cluster's queue is deleted first.</summary>
    Replace,

    /// <summary>The cluster's queue gets the jobs whose ids it does not know.</summary>
    Merge,
}
