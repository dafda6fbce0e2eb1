using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Commands;
using Toystore.Node.Healing;
using Toystore.Node.Requests;

namespace Toystore.Node.Backup;

/// <summary>The cluster for backups and restores, through this node. Its work gives way to clients, as healing does.</summary>
internal sealed class ClusterBackup(CoordinationParts parts, Coordinator coordinator, LocalSlots local, ICommandRunner commands)
    : IClusterBackup
{
    // The work for a key or an element, as the number of bytes that cost as much.
    private const int CostOfRead = 200;
    private const int CostOfWrite = 2000;

    // The number of entries that are restored at a time. Clients wait behind them.
    private const int AtOnceAlone = 256;
    private const int AtOnceBesideClients = 4;

    private readonly HealingPace _pace = new(parts.Time, parts.Foreground);
    private readonly SlotSurvey _survey = new(parts, local);
    private readonly KeyRestorer _restorer = new(parts, coordinator, commands);

    /// <inheritdoc/>
    public Task<BackupState> BackupStateAsync(CancellationToken cancellationToken)
    {
        var cluster = parts.Cluster.Now;
        string[] policies = [.. cluster.Topology.Policies.Rules.ToArray().Select(static rule => rule.ToString())];
        var now = parts.Replica.Clock.Physical.ToDateTimeOffset();
        return Task.FromResult(new BackupState($"{cluster.ClusterId}", $"{cluster.Self}", cluster.Topology.Level.Number, policies, now));
    }

    /// <inheritdoc/>
    public Task<BackupState> BeginBackupAsync(CancellationToken cancellationToken) =>
        throw new BackupException(
            $"{parts.Cluster.Now.Self} has no place for backups. Name one, as in `toystore backup ./backups`, or start the nodes with --backup-to."
        );

    /// <inheritdoc/>
    public async Task<SlotPage> ReadSlotsAsync(SlotQuery query, CancellationToken cancellationToken)
    {
        RequireReady();
        var page = await _survey.ReadAsync(query, cancellationToken);
        await _pace.SpendAsync(page.Entries.Sum(static entry => entry.Bytes + CostOfRead), cancellationToken);
        return page;
    }

    /// <inheritdoc/>
    public async Task<PartPage> ReadPartAsync(PartQuery query, CancellationToken cancellationToken)
    {
        RequireReady();
        var options = new ElementReadOptions { After = query.After, IsRaw = true };
        if ((Key.TryCreate(query.Key, out var key) ? Router.Problem(key) ?? ElementRules.Check(options) : "That is no key.") is { } invalid)
        {
            throw new BackupException(invalid);
        }

        var (reply, doubt) = (await commands.RunAsync(ElementCommands.ToRead(key, options, isStrict: true)), default(string));
        if (reply is Reply.Error(var problem) && problem.StartsWith("CLUSTERDOWN", StringComparison.Ordinal))
        {
            (reply, doubt) = (
                await commands.RunAsync(ElementCommands.ToRead(key, options)),
                "too few owners of a collection have answered"
            );
        }

        if (reply is Reply.Error(var error) && !error.StartsWith("WRONGTYPE", StringComparison.Ordinal))
        {
            return error.StartsWith("CLUSTERDOWN", StringComparison.Ordinal)
                ? new PartPage(null, doubt)
                : throw new BackupException($"A collection cannot be read: {error}") { IsTransient = true };
        }

        if (ElementCommands.PageOf(reply, isRaw: true) is not { } page)
        {
            return new PartPage(null, doubt);
        }

        var entry = new BackupEntry(
            key,
            [],
            new CollectionPart(page.Type, page.ExpiresAt, page.Elements, query.After is null, page.Next is null)
        );
        await _pace.SpendAsync(entry.Bytes + CostOfWrite, cancellationToken);
        return new PartPage(page.Next, doubt) { Entries = [entry] };
    }

    /// <inheritdoc/>
    public async Task<RestoreAnswer> RestoreAsync(RestoreBatch batch, CancellationToken cancellationToken)
    {
        RequireReady();
        if (!Enum.IsDefined(batch.Mode) || batch.Id == Guid.Empty)
        {
            throw new BackupException("A restore has an id, and one of the modes Missing, Replace, Exact and Beside.");
        }

        // Entries that are not reached in time are sent again, so that an answer is never long in coming.
        var (answer, until) = (new RestoreAnswer(new byte[batch.Entries.Count], []), Deadline.After(TimeSpan.FromSeconds(2), parts.Time));
        Array.Fill(answer.Outcomes, (byte)Restored.Again);
        for (var next = 0; next < batch.Entries.Count && !until.HasPassed(parts.Time); )
        {
            var some = batch.Entries.Skip(next).Take(parts.Foreground.IsAlone ? AtOnceAlone : AtOnceBesideClients).ToList();
            foreach (var (outcome, problem) in await Task.WhenAll(some.Select(entry => _restorer.RestoreAsync(batch, entry))))
            {
                _ = problem is not null && answer.Problems.TryAdd(next, problem);
                answer.Outcomes[next++] = (byte)outcome;
            }

            await _pace.SpendAsync(
                some.Sum(static entry => entry.Bytes + CostOfWrite + (CostOfRead * (entry.Part?.Elements.Count ?? 0))),
                cancellationToken
            );
        }

        return answer;
    }

    private void RequireReady()
    {
        if (parts.Cluster.Now.Topology.Level.Number is < ClusterLevel.OfAccess and var level)
        {
            throw new BackupException(
                $"The cluster is at level {level}, and backups need level {ClusterLevel.OfAccess}: finish its upgrade with `toystore cluster upgrade --finish`."
            );
        }

        if (parts.IsInDoubt())
        {
            throw new BackupException(Router.InDoubt) { IsTransient = true };
        }
    }
}
