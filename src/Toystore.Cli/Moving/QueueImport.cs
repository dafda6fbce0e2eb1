using Toystore.Core;
using Toystore.Queues;

namespace Toystore.Cli.Moving;

/// <summary>
/// The work queues of one import, each of which is imported as one thing (<see cref="QueueCopy"/>). Their fates are decided before anything
/// is written. They are gathered while the other keys are written, and written last, so that no job runs before the keys that it needs.
/// </summary>
/// <param name="store">The cluster.</param>
/// <param name="choice">The fate of queues that the cluster has too; null to refuse them.</param>
/// <param name="retries">The retries.</param>
internal sealed class QueueImport(IToystore store, QueueFate? choice, Retries retries)
{
    /// <summary>The note for a key that <see cref="Skips"/>.</summary>
    public const string Skipped = "These keys belong to work queues that the cluster has too, and are skipped.";

    private const string Incomplete = "A work queue is imported whole or not at all, and another key of this one could not be read.";

    private readonly Dictionary<StoredQueue, QueueFate> _fates = [];
    private readonly Lock _lock = new(); // guards _copies and _incomplete, for the files that are read in parallel
    private readonly Dictionary<StoredQueue, QueueCopy> _copies = [];
    private readonly HashSet<StoredQueue> _incomplete = [];

    /// <summary>Notes a key of the source, by its name in the cluster. <paramref name="type"/> is null if it is unknown.</summary>
    public void Expect(Key key, CollectionType? type)
    {
        if (StoredQueue.PartOf(key, type) is not null)
        {
            _fates.TryAdd(StoredQueue.Of(key)!, QueueFate.Add);
        }
    }

    /// <summary>Decides the fates of the expected queues.</summary>
    /// <exception cref="MoveStoppedException">The cluster has some of them, and nobody has chosen their fate; or it cannot say.</exception>
    public async Task PlanAsync(CancellationToken cancellationToken)
    {
        var shared = new List<StoredQueue>();
        foreach (var queue in _fates.Keys)
        {
            if (await RequireAsync(QueueRequest.ToFind(queue), cancellationToken) == 1)
            {
                shared.Add(queue);
            }
        }

        foreach (var queue in shared)
        {
            _fates[queue] = choice ?? throw new MoveStoppedException(QueueCopy.Refusal("the source", shared), ExitCode.Failed);
            _copies[queue] = new QueueCopy(queue); // it is replaced even if its keys in the source expire meanwhile
        }
    }

    /// <summary>True if the chosen fate of queues covers a key of the cluster, whether the source has that key or not.</summary>
    public bool Decides(Key key) =>
        StoredQueue.Of(key) is { } queue
        && (choice is QueueFate.Skip or QueueFate.Merge || _fates.GetValueOrDefault(queue) == QueueFate.Replace);

    /// <summary>True if a key belongs to a queue that is skipped.</summary>
    public bool Skips(Key key) => StoredQueue.Of(key) is { } queue && _fates.GetValueOrDefault(queue) == QueueFate.Skip;

    /// <summary>Keeps a page for <see cref="WriteAsync"/>. Returns false if its key is no part of a queue.</summary>
    public bool TryKeep(Key key, CollectionType type, DateTimeOffset? expiresAt, bool isFirst, IEnumerable<CollectionElement> elements)
    {
        if (StoredQueue.PartOf(key, type) is not { } part)
        {
            return false;
        }

        var queue = StoredQueue.Of(key)!;
        lock (_lock)
        {
            _copies.TryAdd(queue, new QueueCopy(queue));
            if (isFirst)
            {
                _copies[queue].Begin(part, key, expiresAt);
            }

            _copies[queue].Add(part, elements);
        }

        return true;
    }

    /// <summary>Notes that a key of the source could not be read. If it is a part of a queue, that queue is left out.</summary>
    public void NoteUnread(Key key)
    {
        if (StoredQueue.PartOf(key, type: null) is not null)
        {
            lock (_lock)
            {
                _incomplete.Add(StoredQueue.Of(key)!);
            }
        }
    }

    /// <summary>Writes the queues, and counts their keys. <paramref name="leaveOut"/> gets each key that fails, with the reason.</summary>
    /// <exception cref="MoveStoppedException">The cluster does not take a queue.</exception>
    public async Task WriteAsync(Tally tally, Action<Key, string> leaveOut, CancellationToken cancellationToken)
    {
        foreach (var (queue, copy) in _copies)
        {
            if (_incomplete.Contains(queue))
            {
                copy.Keys.ToList().ForEach(each => leaveOut(each.Key, Incomplete));
                continue;
            }

            var fate = _fates.GetValueOrDefault(queue);
            if (fate == QueueFate.Replace)
            {
                await DeleteAsync(queue, cancellationToken);
            }

            foreach (var request in copy.Requests(fate))
            {
                await RequireAsync(request, cancellationToken);
            }

            copy.Keys.ToList().ForEach(each => tally.Done(each.Bytes));
        }
    }

    /// <summary>Deletes a queue of the cluster, atomically.</summary>
    /// <exception cref="MoveStoppedException">The cluster does not do it.</exception>
    public Task DeleteAsync(StoredQueue queue, CancellationToken cancellationToken) =>
        RequireAsync(QueueRequest.ToDelete(queue), cancellationToken);

    private async Task<long> RequireAsync(QueueRequest request, CancellationToken cancellationToken)
    {
        var outcome = await retries.EvaluateAsync(store.InDatabase(request.Queue.Database), request.ToCommand(), cancellationToken);
        var (problem, exitCode) = outcome switch
        {
            CommandOutcome.NotDone(_, var detail) => (detail, Retries.MayHelp(outcome) ? ExitCode.Unavailable : ExitCode.Failed),
            CommandOutcome.Unknown(var detail) => (detail, ExitCode.Unavailable),
            CommandOutcome.Invalid invalid => (invalid.Problem, invalid.IsDenied.Value ? ExitCode.Usage : ExitCode.Failed),
            _ => ($"{outcome}", ExitCode.Failed),
        };
        return outcome is CommandOutcome.Number(var number)
            ? number
            : throw new MoveStoppedException($"The work queue {request.Queue} could not be imported. {problem}", exitCode);
    }
}
