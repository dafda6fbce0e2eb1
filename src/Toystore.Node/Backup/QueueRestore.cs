using System.Runtime.CompilerServices;
using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Queues;

namespace Toystore.Node.Backup;

/// <summary>
/// The work queues of one restore, each of which is restored as one thing (<see cref="QueueCopy"/>). Their fates are decided before
/// anything is written. Those to replace are deleted first, so that jobs which clients enqueue during the restore stay. All are filled
/// last, so that no job runs before the keys that it needs are back.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="archive">The files of the backup.</param>
/// <param name="backup">The backup.</param>
/// <param name="state">The state of the restore, which keeps the plan.</param>
/// <param name="select">The function that returns an entry as it is to be restored; null if it is not.</param>
internal sealed class QueueRestore(
    RetryingCluster cluster,
    Archive archive,
    BackupManifest backup,
    RestoreState state,
    Func<BackupEntry, BackupEntry?> select
)
{
    private const string Damaged = "A work queue is restored whole or not at all, and the backup is damaged in the slot of this one.";

    private readonly HashSet<int> _damagedSlots = [];
    private (int Index, BackupRow Row, RowReader Reader)? _open;

    /// <summary>The part of the backup that was searched for queues.</summary>
    public BackupProgress Progress { get; private set; } = new(0, 0, 0);

    private Dictionary<StoredQueue, QueueFate> Fates =>
        field ??= state.Queues!.ToDictionary(static its => its.Queue, static its => its.Fate);

    // True unless an exact restore deletes the queues that the backup lacks.
    private bool KeepsOthers => state.Order.Mode != RestoreMode.Exact || state.Order.Queues is QueueFate.Skip or QueueFate.Merge;

    /// <summary>Finds the queues of the backup, and returns their fates. Writes nothing.</summary>
    /// <exception cref="BackupException">The order leaves open what becomes of a queue, or selects only some of its keys.</exception>
    public async Task<List<PlannedQueue>> PlanAsync(CancellationToken cancellationToken)
    {
        var order = state.Order;
        var narrower = backup.Prefix.StartsWith(order.Prefix, StringComparison.Ordinal) ? backup.Prefix[order.Prefix.Length..] : "";
        var prefix = Encoding.UTF8.GetBytes((order.To ?? order.Prefix) + narrower);
        if (!StoredQueue.MayBeUnder(prefix))
        {
            return [];
        }

        var plan = new List<PlannedQueue>();
        foreach (var (queue, slots) in await FindInBackupAsync(cancellationToken))
        {
            plan.Add(
                _damagedSlots.Overlaps(slots) ? new PlannedQueue(queue, QueueFate.Skip, [.. slots], Damaged)
                : await HasAsync(queue, cancellationToken) ? new PlannedQueue(queue, order.Queues ?? QueueFate.Skip, [.. slots], null)
                : new PlannedQueue(queue, QueueFate.Add, [.. slots], null)
            );
        }

        var shared = plan.Where(static its => its is { Fate: not QueueFate.Add, Problem: null }).Select(static its => its.Queue).ToList();
        if (!KeepsOthers)
        {
            plan.AddRange(await FindOthersAsync(prefix, [.. plan.Select(static its => its.Queue)], cancellationToken));
        }

        if (plan is [{ Queue.Name: var name }, ..] && StoredQueue.IsSplitBy(prefix))
        {
            throw new BackupException(
                $"Nothing was written, because the prefix selects only some keys of the work queue {name}. Restore all of it with --prefix '{QueueKeys.Prefix}{name}}}:', or inspect these keys under another prefix with --to."
            );
        }

        return order.Queues is null && shared.Count > 0 ? throw new BackupException(QueueCopy.Refusal("the backup", shared)) : plan;
    }

    /// <summary>Deletes the queues that are to be replaced.</summary>
    public async Task DeleteReplacedAsync(CancellationToken cancellationToken)
    {
        foreach (var planned in state.Queues!.Where(static its => its.Fate == QueueFate.Replace))
        {
            if (await AskAsync(QueueRequest.ToDelete(planned.Queue), cancellationToken) is (Restored.Refused, var problem))
            {
                throw new BackupException($"The work queue {planned.Queue} cannot be deleted. {problem}");
            }
        }
    }

    /// <summary>True if an entry must not be restored on its own. Counts its key, unless <see cref="FillAsync"/> will.</summary>
    public bool Takes(BackupEntry entry)
    {
        if (StoredQueue.Of(entry.Key) is not { } queue)
        {
            return false;
        }

        var isPart = PartOf(entry) is not null;
        var isPlanned = Fates.TryGetValue(queue, out var fate);
        if (!isPart && fate != QueueFate.Skip)
        {
            return false;
        }

        if (!entry.BeginsKey)
        {
            return true;
        }

        if (!isPart)
        {
            state.Count(Restored.Skipped, entry.Key);
        }
        else if (HasExpired(entry))
        {
            state.Count(Restored.Expired, entry.Key);
        }
        else if (!isPlanned)
        {
            state.Count(Restored.Refused, entry.Key, Damaged); // the search could not read it
        }

        return true;
    }

    /// <summary>True if an exact restore must not delete a key on its own.</summary>
    public bool Spares(Key key) => StoredQueue.PartOf(key, type: null) is not null || (KeepsOthers && StoredQueue.Of(key) is not null);

    /// <summary>Writes a queue of the plan, and counts its keys.</summary>
    public async Task FillAsync(PlannedQueue planned, bool isDryRun, CancellationToken cancellationToken)
    {
        var copy = await ReadAsync(planned, cancellationToken);
        var problem = planned.Problem ?? (_damagedSlots.Overlaps(planned.Slots) ? Damaged : null);
        if (problem is null && planned.Fate != QueueFate.Skip && !isDryRun)
        {
            problem = await MergeAsync(copy, planned.Fate, cancellationToken);
        }

        if (problem is not null)
        {
            state.Count(Restored.Refused, planned.Queue.KeyOf(QueuePart.Jobs), problem);
            return;
        }

        var outcome = planned.Fate switch
        {
            QueueFate.Add => Restored.Added,
            QueueFate.Skip => Restored.Skipped,
            QueueFate.Replace => Restored.Replaced,
            QueueFate.Merge => Restored.Merged,
            _ => throw new InvalidOperationException($"unknown fate {planned.Fate}"),
        };
        foreach (var (key, _) in copy.Keys)
        {
            state.Count(outcome, key);
        }
    }

    private static QueuePart? PartOf(BackupEntry entry) => entry.Part is { } part ? StoredQueue.PartOf(entry.Key, part.Type) : null;

    private bool HasExpired(BackupEntry entry) => entry.Part?.ExpiresAt <= state.Begun;

    // A queue has one slot, unless its keys get their hash tag from the new prefix.
    private async Task<OrderedDictionary<StoredQueue, SortedSet<int>>> FindInBackupAsync(CancellationToken cancellationToken)
    {
        var found = new OrderedDictionary<StoredQueue, SortedSet<int>>();
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            await foreach (var entry in EntriesAsync(slot, cancellationToken))
            {
                if (entry.BeginsKey && PartOf(entry) is not null && !HasExpired(entry))
                {
                    var queue = StoredQueue.Of(entry.Key)!;
                    found.TryAdd(queue, []);
                    found[queue].Add(slot);
                }
            }

            Progress = Progress with { Slots = slot };
        }

        return found;
    }

    // Returns the cluster's queues that the backup lacks, and counts their keys. A slot that is not whole in the backup may lack any.
    private async Task<List<PlannedQueue>> FindOthersAsync(
        byte[] prefix,
        HashSet<StoredQueue> ofBackup,
        CancellationToken cancellationToken
    )
    {
        var queues = Encoding.UTF8.GetBytes(QueueKeys.Prefix);
        var whole = Enumerable.Range(0, Slot.Count).Except(backup.Doubts.Select(static doubt => doubt.Slot)).Except(_damagedSlots);
        var keys = new List<Key>();
        foreach (var row in whole.GroupBy(static slot => slot / BackupRow.SlotCount))
        {
            var query = new SlotQuery([.. row], SlotDetail.Keys, prefix.Length > queues.Length ? prefix : queues, null);
            await foreach (var page in cluster.PagesAsync(query, cancellationToken))
            {
                state.InexactSlots.UnionWith(page.Slots.Where(static slot => slot.Doubt is not null).Select(static slot => slot.Slot));
                keys.AddRange(
                    page.Entries.Select(static entry => entry.Key).Where(static key => StoredQueue.PartOf(key, type: null) is not null)
                );
            }
        }

        var others = new List<PlannedQueue>();
        foreach (var queue in keys.GroupBy(static key => StoredQueue.Of(key)!))
        {
            if (!ofBackup.Contains(queue.Key) && await HasAsync(queue.Key, cancellationToken))
            {
                others.Add(new PlannedQueue(queue.Key, QueueFate.Replace, [], null));
                queue.ToList().ForEach(key => state.Count(Restored.Deleted, key));
            }
        }

        return others;
    }

    private async Task<QueueCopy> ReadAsync(PlannedQueue planned, CancellationToken cancellationToken)
    {
        var copy = new QueueCopy(planned.Queue);
        await foreach (var entry in planned.Slots.ToAsyncEnumerable().SelectMany(slot => EntriesAsync(slot, cancellationToken)))
        {
            if (PartOf(entry) is { } part && StoredQueue.Of(entry.Key) == planned.Queue)
            {
                if (entry.BeginsKey && !HasExpired(entry))
                {
                    copy.Begin(part, entry.Key, entry.Part!.ExpiresAt);
                }

                copy.Add(part, entry.Part!.Elements);
            }
        }

        return copy;
    }

    // Returns null, or the reason why the cluster refuses some of the queue.
    private async Task<string?> MergeAsync(QueueCopy copy, QueueFate fate, CancellationToken cancellationToken)
    {
        foreach (var request in copy.Requests(fate))
        {
            if (await AskAsync(request, cancellationToken) is (Restored.Refused, var problem))
            {
                return $"Some jobs of this work queue are not restored. {problem}";
            }
        }

        return null;
    }

    // Damage is only noted here. The restore of the other keys stops at it, or reports it.
    private async IAsyncEnumerable<BackupEntry> EntriesAsync(int slot, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var index = slot / BackupRow.SlotCount;
        if (_open?.Index != index)
        {
            var opened = BackupRow.Empty;
            await TryAsync(index * BackupRow.SlotCount, BackupRow.SlotCount, async () =>
                opened = await archive.RowAsync(backup.Rows[index], cancellationToken)
            );
            _open = (index, opened, new RowReader(archive, opened));
        }

        var (_, row, reader) = _open.Value;
        foreach (var chunk in row.Slots[slot % BackupRow.SlotCount].Chunks)
        {
            var entries = new List<BackupEntry>();
            await TryAsync(slot, 1, async () => entries = await reader.ReadAsync(slot, chunk, cancellationToken));
            foreach (var entry in entries.Select(select).OfType<BackupEntry>())
            {
                yield return entry;
            }
        }
    }

    private async Task TryAsync(int firstSlot, int slots, Func<Task> read)
    {
        try
        {
            await read();
        }
        catch (BackupException problem) when (problem.IsDamage)
        {
            _damagedSlots.UnionWith(Enumerable.Range(firstSlot, slots));
        }
    }

    private async Task<bool> HasAsync(StoredQueue queue, CancellationToken cancellationToken) =>
        await AskAsync(QueueRequest.ToFind(queue), cancellationToken) switch
        {
            (Restored.Refused, var problem) => throw new BackupException($"The work queue {queue} cannot be read. {problem}"),
            var (outcome, _) => outcome == Restored.Kept,
        };

    private Task<(Restored Outcome, string? Problem)> AskAsync(QueueRequest request, CancellationToken cancellationToken) =>
        cluster.AskAsync(
            async its =>
            {
                var batch = new RestoreBatch(state.Id, state.Begun, state.Order.Mode, IsDryRun: false) { Queue = request };
                var answer = await its.RestoreAsync(batch, cancellationToken);
                var problem = answer.Problems.GetValueOrDefault(0);
                return answer.Outcomes switch
                {
                    [(byte)Restored.Again] => throw new BackupException($"The work queue {request.Queue} is unavailable. {problem}")
                    {
                        IsTransient = true,
                    },
                    [var outcome] => ((Restored)outcome, problem),
                    _ => throw new BackupException($"The answer about the work queue {request.Queue} is malformed."),
                };
            },
            cancellationToken
        );
}
