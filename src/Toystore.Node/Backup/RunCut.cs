namespace Toystore.Node.Backup;

/// <summary>The cut from which a run reads all its rows, from its beginning to its end.</summary>
internal sealed class RunCut(RetryingCluster cluster, BackupCut cut)
{
    private static readonly TimeSpan BetweenRenewals = HeldCuts.UnusedMax / 6;

    private long _renewed = cluster.Time.GetTimestamp();

    /// <summary>The cut.</summary>
    public BackupCut Cut => cut;

    /// <summary>True once a read has missed a member that had taken its snapshots.</summary>
    public bool HasLostSnapshot { get; set; }

    /// <summary>Takes a cut.</summary>
    public static async Task<RunCut> TakeAsync(RetryingCluster cluster, CancellationToken cancellationToken)
    {
        var order = new SnapshotOrder(SnapshotStep.Begin);
        var answer = await cluster.AskAsync(its => its.SnapshotAsync(order, cancellationToken), cancellationToken);
        return new RunCut(cluster, answer.Cut ?? throw new BackupException("The node has taken no cut. It may run an older release."));
    }

    /// <summary>Keeps the snapshots from expiring at members that no read has asked lately. Call it between any two reads.</summary>
    public async Task KeepAsync(CancellationToken cancellationToken)
    {
        if (cluster.Time.GetElapsedTime(Volatile.Read(ref _renewed)) >= BetweenRenewals)
        {
            Volatile.Write(ref _renewed, cluster.Time.GetTimestamp());
            await TellAsync(SnapshotStep.Keep, cancellationToken);
        }
    }

    /// <summary>Has the members drop their snapshots. Those of a run that has failed expire instead.</summary>
    public Task EndAsync(CancellationToken cancellationToken) => TellAsync(SnapshotStep.End, cancellationToken);

    private Task<SnapshotAnswer> TellAsync(SnapshotStep step, CancellationToken cancellationToken) =>
        cluster.AskAsync(its => its.SnapshotAsync(new SnapshotOrder(step, cut), cancellationToken), cancellationToken);
}
