using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Toystore.Core;

namespace Toystore.Node.Backup;

/// <summary>
/// One restore: reads a backup row by row, and sends its entries to the cluster. Its state is stored at the place every second. An entry
/// that is sent again after an interruption does no harm, since a key that was written after the restore first began stays as it is.
/// </summary>
internal sealed class RestoreRun(RetryingCluster cluster, Archive archive, BackupManifest backup, RestoreState state)
{
    private const string GoneMeanwhile =
        "A client emptied, deleted or replaced it during the restore. Stop the clients that remove its elements, and restore it again.";
    private const string MayBeHalf =
        "It differs from the backup, and may be the half that an interrupted restore has left: a read-only place cannot record those. If so, restore it with --replace and its name as --prefix.";
    private const int EntriesAtOnce = 3000;
    private const int BytesAtOnce = 6 << 20;
    private const int BatchesAtOnce = 3;
    private static readonly TimeSpan BetweenSaves = TimeSpan.FromSeconds(1);

    private readonly Archive _archive = archive.For(backup);
    private readonly byte[] _prefix = Encoding.UTF8.GetBytes(state.Order.Prefix);
    private readonly byte[]? _newPrefix = state.Order.To is { } to ? Encoding.UTF8.GetBytes(to) : null;
    private readonly List<BackupEntry> _waiting = [];
    private long _waitingBytes;
    private long _savedAt;
    private bool _isPrepared;
    private bool _mayRead = true; // false for a user who may restore but not back up

    /// <summary>True to write nothing, and only count.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>True to go on without the slots whose files are damaged.</summary>
    public bool SkipsDamage { get; init; }

    /// <summary>False to store no state, so that the restore cannot be resumed.</summary>
    public bool KeepsState { get; set; } = true;

    /// <summary>The reason why the state could not be stored; null if it could.</summary>
    public string? StateProblem { get; private set; }

    /// <summary>The state.</summary>
    public RestoreState State => state;

    /// <summary>The slots that are done.</summary>
    public BackupProgress Progress { get; private set; } = new(state.Slot, state.Counts.Values.Sum(), 0);

    /// <summary>The slots that <see cref="PrepareAsync"/> has searched for work queues.</summary>
    public BackupProgress Searched => Queues.Progress;

    private QueueRestore Queues =>
        field ??= new QueueRestore(cluster, _archive, backup, state, entry => IsSelected(entry) ? Adapted(entry) : null);

    private string StateFile => FileOf(state.Cluster);

    /// <summary>Returns the state of a restore that begins now.</summary>
    public static RestoreState Begin(BackupState target, RestoreOrder order) =>
        new(new Guid(RandomNumberGenerator.GetBytes(16)), NameOf(target), target.Now, order);

    /// <summary>Returns the name of a cluster in the state of a restore. One that is founded anew has another.</summary>
    public static string NameOf(BackupState target) => $"{target.Cluster}.{target.Lineage}";

    /// <summary>Returns the state of the unfinished restore into the cluster with a name; null if there is none.</summary>
    public static Task<RestoreState?> UnfinishedAsync(Archive archive, string target, CancellationToken cancellationToken) =>
        archive.ReadAsync(FileOf(target), BackupJson.Default.RestoreState, cancellationToken);

    /// <summary>Reads the backup up to the first key with the order's prefix. Returns false if it has none, and is not damaged.</summary>
    public async Task<bool> MaySelectAnyKeyAsync(CancellationToken cancellationToken)
    {
        try
        {
            foreach (var (index, note) in backup.Rows.Index())
            {
                var row = await _archive.RowAsync(note, cancellationToken);
                var reader = new RowReader(_archive, row);
                foreach (var (at, chunk) in row.Slots.SelectMany(static (slot, at) => slot.Chunks.Select(chunk => (at, chunk))))
                {
                    if ((await reader.ReadAsync((index * BackupRow.SlotCount) + at, chunk, cancellationToken)).Exists(IsSelected))
                    {
                        return true;
                    }
                }
            }

            return false;
        }
        catch (BackupException problem) when (problem.IsDamage)
        {
            return true; // the restore stops at the damage, or reports it
        }
    }

    /// <summary>
    /// Makes sure that the cluster may be written, decides the fates of work queues, and stores the state in the place of any earlier one.
    /// </summary>
    /// <exception cref="BackupException">The restore cannot begin, and has written nothing.</exception>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        await SendAsync([], cancellationToken);
        state.Queues ??= await Queues.PlanAsync(cancellationToken);
        await SaveStateAsync(isDue: true, cancellationToken);
        _isPrepared = true;
    }

    /// <summary>Restores what is left.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (!_isPrepared)
        {
            await PrepareAsync(cancellationToken);
        }

        if (!IsDryRun && !state.HasDeletedQueues && state.Queues!.Count > 0)
        {
            await Queues.DeleteReplacedAsync(cancellationToken);
            state.HasDeletedQueues = true;
            await SaveStateAsync(isDue: true, cancellationToken);
        }

        for (var row = state.Slot / BackupRow.SlotCount; row < BackupManifest.RowCount; row++)
        {
            var keys = await RestoreRowAsync(row, cancellationToken);
            if (state.Order.Mode == RestoreMode.Exact)
            {
                await DeleteOthersAsync(row, keys, cancellationToken);
            }

            state.Decided = null;
            await FlushAsync((row + 1) * BackupRow.SlotCount, 0, cancellationToken);
        }

        while (state.Queues is [var queue, ..])
        {
            await Queues.FillAsync(queue, IsDryRun, cancellationToken);
            state.Queues.RemoveAt(0);
            await SaveStateAsync(isDue: false, cancellationToken);
        }

        if (KeepsState && !IsDryRun)
        {
            await _archive.DeleteAsync(StateFile, cancellationToken);
        }
    }

    private static string FileOf(string target) => $"{Archive.Restores}{target}.json";

    // For an exact restore, returns all keys of the row, including those restored before an interruption. Otherwise the set is empty.
    private async Task<HashSet<Key>> RestoreRowAsync(int index, CancellationToken cancellationToken)
    {
        var first = index * BackupRow.SlotCount;
        var keys = new HashSet<Key>();
        var bytes = Progress.Bytes;
        var row = BackupRow.Empty;
        await ReadOrSkipAsync(first, BackupRow.SlotCount, async () => row = await _archive.RowAsync(backup.Rows[index], cancellationToken));
        var reader = new RowReader(_archive, row);
        var ahead = new RowReader(_archive, row);
        for (var slot = first; slot < first + BackupRow.SlotCount; slot++)
        {
            var position = 0L;
            var chunks = row.Slots[slot - first].Chunks;
            foreach (var (at, chunk) in chunks.TakeWhile(_ => !state.DamagedSlots.Contains(slot)).Index())
            {
                var entries = new List<BackupEntry>();
                await ReadOrSkipAsync(slot, 1, async () => entries = await reader.ReadAsync(slot, chunk, cancellationToken));
                foreach (var entry in entries)
                {
                    if (state.Order.Mode == RestoreMode.Exact)
                    {
                        keys.Add(Key.From(entry.Key.Span.ToArray()));
                    }

                    var isPending = (slot, position).CompareTo((state.Slot, state.Entry)) >= 0;
                    if (isPending && IsSelected(entry))
                    {
                        await RestoreEntryAsync(entry, slot, position, NextParts, cancellationToken);
                    }

                    position++;
                }

                IAsyncEnumerable<CollectionPart> NextParts() => PartsAsync(ahead, slot, chunks.Skip(at + 1), cancellationToken);
            }
        }

        Progress = Progress with { Bytes = bytes + reader.BytesRead };
        return keys;
    }

    private bool IsSelected(BackupEntry entry) => Databases.NameOf(entry.Key.Span).StartsWith(_prefix);

    private async Task ReadOrSkipAsync(int first, int slots, Func<Task> read)
    {
        try
        {
            await read();
        }
        catch (BackupException problem) when (problem.IsDamage && SkipsDamage)
        {
            state.DamagedSlots.UnionWith(Enumerable.Range(first, slots));
        }
    }

    // Returns the parts that continue a large collection. Each of them is a chunk of its own.
    private static async IAsyncEnumerable<CollectionPart> PartsAsync(
        RowReader reader,
        int slot,
        IEnumerable<Chunk> chunks,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        foreach (var chunk in chunks)
        {
            if (await reader.ReadAsync(slot, chunk, cancellationToken) is not [{ Part: { IsFirst: false } part }])
            {
                break;
            }

            yield return part;
        }
    }

    private async Task RestoreEntryAsync(
        BackupEntry stored,
        int slot,
        long position,
        Func<IAsyncEnumerable<CollectionPart>> nextParts,
        CancellationToken cancellationToken
    )
    {
        if (Adapted(stored) is not { } entry)
        {
            if (stored.BeginsKey)
            {
                state.Count(Restored.Refused, stored.Key, $"With the new prefix, the key would not be 1 to {Key.BytesMax} bytes long.");
            }

            return;
        }

        if (Queues.Takes(entry))
        {
            return;
        }

        if (entry.Part is null or { IsFirst: true, IsLast: true })
        {
            _waiting.Add(entry);
            _waitingBytes += entry.Bytes;
            if (_waiting.Count >= EntriesAtOnce || _waitingBytes >= BytesAtOnce)
            {
                state.Decided = null;
                await FlushAsync(slot, position + 1, cancellationToken);
            }

            return;
        }

        // Save the decision to restore a large collection before writing its first part. After that the key looks as if a client had
        // written it, so a resumed restore could not decide again.
        var isDecidedAlready = state.Decided is not null && (slot, position) == (state.Slot, state.Entry);
        if (entry.Part.IsFirst && !isDecidedAlready)
        {
            state.Decided = null;
            await FlushAsync(slot, position, cancellationToken);
            var (outcome, problem) = await IsUnchangedAsync(entry, nextParts(), cancellationToken)
                ? (Restored.Same, null)
                : (await SendAsync([entry with { Part = entry.Part with { Elements = [] } }], cancellationToken))[0];
            if (outcome == Restored.Kept && StateProblem is not null)
            {
                outcome = Restored.Refused;
                problem = MayBeHalf;
            }

            state.Count(outcome, entry.Key, problem);
            state.Decided = outcome is Restored.Added or Restored.Replaced && !IsDryRun ? outcome : null;
            await SaveStateAsync(isDue: state.Decided is not null, cancellationToken);
        }

        // The last part is empty if clients removed the rest of the collection during the backup.
        if (
            state.Decided is { } decided
            && entry.Part.Elements.Count > 0
            && (await SendAsync([entry], cancellationToken))[0] is (Restored.Refused or Restored.Newer, var reason)
        )
        {
            state.Uncount(decided, entry.Key);
            state.Count(Restored.Refused, entry.Key, $"Only a part of the collection is restored. {reason ?? GoneMeanwhile}");
            state.Decided = null;
        }

        if (entry.Part.IsLast)
        {
            state.Decided = null;
        }

        await FlushAsync(slot, position + 1, cancellationToken);
    }

    // A node sees one part of a large collection at a time, so the comparison is made here.
    private async Task<bool> IsUnchangedAsync(BackupEntry first, IAsyncEnumerable<CollectionPart> rest, CancellationToken cancellationToken)
    {
        try
        {
            return _mayRead && await CollectionComparison.IsUnchangedAsync(first, rest, query => ReadPartAsync(query, cancellationToken));
        }
        catch (BackupException problem) when (problem.IsDamage && SkipsDamage)
        {
            return false;
        }
    }

    private async Task<PartPage> ReadPartAsync(PartQuery query, CancellationToken cancellationToken)
    {
        try
        {
            return await cluster.AskAsync(its => its.ReadPartAsync(query, cancellationToken), cancellationToken);
        }
        catch (BackupException refusal) when (!refusal.IsTransient)
        {
            _mayRead = false; // each refusal is a line in the audit log
            throw;
        }
    }

    // Applies the new prefix, and renews expired values, as the order asks. Returns null if the renamed key would be invalid.
    private BackupEntry? Adapted(BackupEntry entry)
    {
        if (state.Order.ExpiredLive is not null)
        {
            entry = entry with
            {
                Versions = Array.ConvertAll(entry.Versions, version =>
                    version is { } value ? value with { ExpiresAt = Renewed(value.ExpiresAt) } : version
                ),
                Part = entry.Part is null
                    ? null
                    : entry.Part with
                    {
                        ExpiresAt = Renewed(entry.Part.ExpiresAt),
                        Elements = [.. entry.Part.Elements.Select(field => field with { ExpiresAt = Renewed(field.ExpiresAt) })],
                    },
            };
        }

        return _newPrefix is null ? entry
            : Databases.TryCreateKey(
                Databases.Of(entry.Key.Span),
                (byte[])[.. _newPrefix, .. Databases.NameOf(entry.Key.Span)[_prefix.Length..]],
                out var key
            )
                ? entry with
                {
                    Key = key,
                }
            : null;

        DateTimeOffset? Renewed(DateTimeOffset? expiry) =>
            expiry <= state.Begun ? cluster.Time.GetUtcNow() + state.Order.ExpiredLive : expiry;
    }

    // A key may be missing from a slot that is not whole in the backup, so nothing is deleted there.
    private async Task DeleteOthersAsync(int row, HashSet<Key> kept, CancellationToken cancellationToken)
    {
        var all = Enumerable.Range(row * BackupRow.SlotCount, BackupRow.SlotCount).ToList();
        int[] whole = [.. all.Except(backup.Rows[row].Doubts.Select(static doubt => doubt.Slot)).Except(state.DamagedSlots)];
        state.InexactSlots.UnionWith(all.Except(whole));
        await foreach (var page in cluster.PagesAsync(new SlotQuery(whole, SlotDetail.Keys, _prefix, null), cancellationToken))
        {
            state.InexactSlots.UnionWith(page.Slots.Where(static slot => slot.Doubt is not null).Select(static slot => slot.Slot));
            foreach (var some in page.Entries.Where(entry => !kept.Contains(entry.Key) && !Queues.Spares(entry.Key)).Chunk(EntriesAtOnce))
            {
                await SendAndCountAsync(some, cancellationToken);
            }
        }
    }

    // Sends the waiting entries, and records that everything before the given position is done.
    private async Task FlushAsync(int slot, long position, CancellationToken cancellationToken)
    {
        await SendAndCountAsync([.. _waiting], cancellationToken);
        _waiting.Clear();
        _waitingBytes = 0;
        state.Slot = slot;
        state.Entry = position;
        Progress = Progress with { Slots = slot, Keys = state.Counts.Values.Sum() };
        await SaveStateAsync(isDue: false, cancellationToken);
    }

    private async Task SendAndCountAsync(BackupEntry[] entries, CancellationToken cancellationToken)
    {
        var batches = entries.Chunk(Math.Max(100, (entries.Length + BatchesAtOnce - 1) / BatchesAtOnce));
        var answers = await Task.WhenAll(batches.Select(batch => SendAsync(batch, cancellationToken)));
        foreach (var (entry, (outcome, problem)) in entries.Zip(answers.SelectMany(static some => some)))
        {
            state.Count(outcome, entry.Key, problem);
        }
    }

    // Sends entries until each has an outcome, or none has got one for the whole timeout.
    private async Task<(Restored Outcome, string? Problem)[]> SendAsync(BackupEntry[] entries, CancellationToken cancellationToken)
    {
        var outcomes = new (Restored Outcome, string? Problem)[entries.Length];
        var left = Enumerable.Range(0, entries.Length).ToList();
        var progressedAt = cluster.Time.GetTimestamp();
        do
        {
            var batch = new RestoreBatch(state.Id, state.Begun, state.Order.Mode, IsDryRun)
            {
                Entries = left.ConvertAll(index => entries[index]),
            };
            var answer = await cluster.AskAsync(its => its.RestoreAsync(batch, cancellationToken), cancellationToken);
            foreach (var (at, index) in left.Index())
            {
                outcomes[index] = ((Restored)answer.Outcomes[at], answer.Problems.GetValueOrDefault(at));
            }

            if (left.RemoveAll(index => outcomes[index].Outcome != Restored.Again) > 0 || left.Count == 0)
            {
                progressedAt = cluster.Time.GetTimestamp();
            }
            else if (cluster.Time.GetElapsedTime(progressedAt) < cluster.WaitTimeout)
            {
                await Task.Delay(RetryingCluster.Pause, cluster.Time, cancellationToken);
            }
            else
            {
                throw new BackupException($"{entries[left[0]].Key} cannot be written. {outcomes[left[0]].Problem}") { IsTransient = true };
            }
        } while (left.Count > 0);

        return outcomes;
    }

    // If the very first save fails, the restore goes on without saving, so that a read-only backup location can be restored from.
    private async Task SaveStateAsync(bool isDue, CancellationToken cancellationToken)
    {
        if (KeepsState && !IsDryRun && (isDue || cluster.Time.GetElapsedTime(_savedAt) >= BetweenSaves))
        {
            try
            {
                await _archive.WriteAsync(StateFile, state, BackupJson.Default.RestoreState, cancellationToken);
                _savedAt = cluster.Time.GetTimestamp();
            }
            catch (BackupException problem) when (_savedAt == 0 && state is { Slot: 0, Entry: 0 })
            {
                KeepsState = false;
                StateProblem = problem.Message;
            }
        }
    }
}
