namespace Toystore.Node.Backup;

/// <summary>
/// Verifies a backup by reading it as a restore does. Damaged packs are noted at the place, so that the next backup does not build on them.
/// </summary>
internal sealed class BackupCheck(Archive archive, BackupManifest backup)
{
    private readonly Archive _archive = archive.For(backup);
    private readonly SortedSet<string> _problems = new(StringComparer.Ordinal);

    /// <summary>The rows that are done.</summary>
    public BackupProgress Progress { get; private set; } = new(0, 0, 0);

    /// <summary>The files that are missing or damaged, a sentence each.</summary>
    public IReadOnlyCollection<string> Problems => _problems;

    /// <summary>The slots that have lost entries.</summary>
    public SortedSet<int> DamagedSlots { get; } = [];

    /// <summary>Checks that every file exists and has the right length, and reads the chosen rows completely.</summary>
    /// <param name="readsAll">Returns true for the index of a row whose packs are to be read.</param>
    /// <param name="cancellationToken">The token that ends the check.</param>
    public async Task RunAsync(Predicate<int> readsAll, CancellationToken cancellationToken)
    {
        var stored = (await _archive.ListAsync(Archive.Packs, cancellationToken)).ToDictionary(
            static file => file.Name,
            static file => file.Bytes
        );
        foreach (var (index, note) in backup.Rows.Index())
        {
            var first = index * BackupRow.SlotCount;
            try
            {
                var row = await _archive.RowAsync(note, cancellationToken);
                CheckPackLengths(row, first, stored);
                if (readsAll(index))
                {
                    await ReadAsync(row, first, cancellationToken);
                }
            }
            catch (BackupException problem) when (problem.IsDamage)
            {
                _problems.Add(problem.Message);
                DamagedSlots.UnionWith(Enumerable.Range(first, BackupRow.SlotCount));
            }

            Progress = Progress with { Slots = first + BackupRow.SlotCount };
        }
    }

    private void CheckPackLengths(BackupRow row, int first, Dictionary<string, long> stored)
    {
        foreach (var (index, slot) in row.Slots.Index())
        {
            foreach (var pack in slot.Chunks.Select(static chunk => chunk.Pack).Distinct())
            {
                var bytes = stored.GetValueOrDefault(Archive.PackFile(pack.Name), -1);
                if (bytes != pack.Bytes)
                {
                    var how = bytes < 0 ? "is missing" : $"ends at byte {bytes} instead of {pack.Bytes}";
                    _problems.Add(_archive.Damage(Archive.PackFile(pack.Name), how).Message);
                    DamagedSlots.Add(first + index);
                }
            }
        }
    }

    private async Task ReadAsync(BackupRow row, int first, CancellationToken cancellationToken)
    {
        var reader = new RowReader(_archive, row);
        var keys = 0L;
        foreach (var (index, slot) in row.Slots.Index().Where(slot => !DamagedSlots.Contains(first + slot.Index)))
        {
            foreach (var chunk in slot.Chunks)
            {
                try
                {
                    keys += (await reader.ReadAsync(first + index, chunk, cancellationToken)).Count(static entry => entry.BeginsKey);
                }
                catch (BackupException problem) when (problem.IsDamage)
                {
                    DamagedSlots.Add(first + index);
                    if (_problems.Add(problem.Message))
                    {
                        await MarkDamagedAsync(chunk.Pack, cancellationToken);
                    }
                }
            }
        }

        Progress = Progress with { Keys = Progress.Keys + keys, Bytes = Progress.Bytes + reader.BytesRead };
    }

    private async Task MarkDamagedAsync(Pack pack, CancellationToken cancellationToken)
    {
        try
        {
            await _archive.PutAsync(Archive.Damaged + pack.Name, default, cancellationToken);
        }
        catch (BackupException problem)
        {
            _problems.Add($"{problem.Message} The next backup will not know of the damage, so run it with --full.");
        }
    }
}
