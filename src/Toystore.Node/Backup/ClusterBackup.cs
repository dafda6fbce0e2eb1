using Toystore.Node.Clients;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Healing;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Node.Backup;

/// <summary>
/// Serves the requests of backups and restores at this node. Like background repair, the work is paced to give way to clients.
/// </summary>
internal sealed class ClusterBackup(
    CurrentCluster current,
    Foreground foreground,
    Replica replica,
    ServingState serving,
    TimeProvider time,
    SlotSurvey survey,
    CutTaker cuts,
    CutReader cutReader,
    KeyRestorer restorer,
    CommandRouter commands
) : IClusterBackup
{
    // The pace counts bytes of repair, so these are the costs of a key or an element in such bytes. A restored key is a quorum read and a
    // synced write: 0.1 ms of processor time or more, in which repair moves 6 KB.
    private const int CostOfRead = 200;
    private const int CostOfWrite = 6000;

    private const int BytesPerSecondMin = 512 << 10;
    private const int EntriesAtOnceMax = 256;

    private readonly HealingPace _pace = new(time, foreground, BytesPerSecondMin);

    // Clients may have to wait behind one piece of work, so a piece is limited to what the pace allows in 10 ms.
    private double BytesAtOnce => _pace.BytesPerSecond / 100;

    /// <inheritdoc/>
    public Task<BackupState> BackupStateAsync(CancellationToken cancellationToken)
    {
        var cluster = current.Now;
        string[] policies = [.. cluster.Topology.Policies.Rules.ToArray().Select(static rule => rule.ToString())];
        var now = replica.Clock.Physical.ToDateTimeOffset();
        return Task.FromResult(
            new BackupState($"{cluster.ClusterId}", $"{cluster.Self}", cluster.Topology.Level.Number, policies, now)
            {
                Lineage = $"{cluster.Epoch.Lineage:x16}",
            }
        );
    }

    /// <inheritdoc/>
    public Task<BackupState> BeginBackupAsync(CancellationToken cancellationToken) =>
        throw new BackupException(
            $"{current.Now.Self} has no backup destination. Name one, as in `toystore backup ./backups`, or start the nodes with --backup-to."
        );

    /// <inheritdoc/>
    public async Task<SnapshotAnswer> SnapshotAsync(SnapshotOrder order, CancellationToken cancellationToken)
    {
        RequireReady();
        if (!Enum.IsDefined(order.Step))
        {
            throw new BackupException("A snapshot request needs one of the steps Begin, Keep and End.");
        }

        if (order.Step == SnapshotStep.Begin)
        {
            return new SnapshotAnswer(await cuts.TakeAsync());
        }

        if (order.Cut is { } cut)
        {
            await cuts.TellAsync(cut, order.Step == SnapshotStep.Keep ? CutStep.Keep : CutStep.Drop);
        }

        return new SnapshotAnswer(Cut: null);
    }

    /// <inheritdoc/>
    public async Task<SlotPage> ReadSlotsAsync(SlotQuery query, CancellationToken cancellationToken)
    {
        RequireReady();
        var bytes = BytesAtOnce;
        var page = query.Cut is { } cut
            ? await cutReader.ReadAsync(cut, query, bytes)
            : await survey.ReadAsync(query, bytes, cancellationToken);

        // A full page is charged in full even if it has few entries, since it may consist of deleted or expired records.
        await SpendAsync(
            Math.Max(page.Next is null ? 0 : (long)bytes, page.Entries.Sum(static entry => entry.Bytes + CostOfRead)),
            cancellationToken
        );
        return page;
    }

    /// <inheritdoc/>
    public async Task<PartPage> ReadPartAsync(PartQuery query, CancellationToken cancellationToken)
    {
        RequireReady();
        var page = query.Cut is { } cut ? await cutReader.ReadPartAsync(cut, query) : await PartReader.ReadAsync(commands, query);
        if (page.Entries is [var entry])
        {
            await SpendAsync(entry.Bytes + CostOfWrite, cancellationToken);
        }

        return page;
    }

    /// <inheritdoc/>
    public async Task<RestoreAnswer> RestoreAsync(RestoreBatch batch, CancellationToken cancellationToken)
    {
        RequireReady();
        if (!Enum.IsDefined(batch.Mode) || batch.Id == Guid.Empty)
        {
            throw new BackupException("A restore needs an id and one of the modes Missing, Replace, Exact and Beside.");
        }

        if (batch.Queue is { } request)
        {
            var (result, refusal) = await RestoreScripts.RunAsync(commands, request, batch.IsDryRun);
            var cost = request.Elements.Sum(static element => (long)CostOfRead + element.Name.Length + element.Value.Length);
            await SpendAsync(CostOfWrite + cost, cancellationToken);
            return new RestoreAnswer([(byte)result], refusal is null ? [] : new() { [0] = refusal });
        }

        // Answer within about two seconds. Entries that are not reached by then keep the outcome Again, and the caller resends them.
        var answer = new RestoreAnswer(new byte[batch.Entries.Count], []);
        var until = Deadline.After(TimeSpan.FromSeconds(2), time);
        Array.Fill(answer.Outcomes, (byte)Restored.Again);
        for (var next = 0; next < batch.Entries.Count && !until.HasPassed(time); )
        {
            var some = batch.Entries.Skip(next).Take((int)Math.Clamp(BytesAtOnce / CostOfWrite, 1, EntriesAtOnceMax)).ToList();
            foreach (var (outcome, problem) in await Task.WhenAll(some.Select(entry => restorer.RestoreAsync(batch, entry))))
            {
                if (problem is not null)
                {
                    answer.Problems.TryAdd(next, problem);
                }

                answer.Outcomes[next++] = (byte)outcome;
            }

            await SpendAsync(
                some.Sum(static entry => entry.Bytes + CostOfWrite + (CostOfRead * (entry.Part?.Elements.Count ?? 0))),
                cancellationToken
            );
        }

        return answer;
    }

    // The pause for a large value must not outlast its caller's timeout.
    private ValueTask SpendAsync(long bytes, CancellationToken cancellationToken) =>
        _pace.SpendAsync(Math.Min(bytes, 8 * BytesPerSecondMin), cancellationToken);

    private void RequireReady()
    {
        if (serving.Doubt is { } doubt)
        {
            throw new BackupException(doubt) { IsTransient = true };
        }
    }
}
