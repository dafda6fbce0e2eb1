namespace Toystore;

/// <summary>One moment of the whole cluster, of which some members keep snapshots (docs/protocols/backup.md).</summary>
/// <param name="Id">The id, which is never 0.</param>
/// <param name="Members">The members that have taken their snapshots in time.</param>
internal sealed record BackupCut(long Id, string[] Members);

/// <summary>The things that a backup does with the snapshots of a cut.</summary>
internal enum SnapshotStep
{
    /// <summary>Takes a new cut.</summary>
    Begin,

    /// <summary>Keeps the snapshots from expiring.</summary>
    Keep,

    /// <summary>Drops the snapshots.</summary>
    End,
}

/// <summary>A step, and the cut that it keeps or ends.</summary>
internal sealed record SnapshotOrder(SnapshotStep Step, BackupCut? Cut = null);

/// <summary>The result of a <see cref="SnapshotOrder"/>: the cut that has begun, or null for any other step.</summary>
internal sealed record SnapshotAnswer(BackupCut? Cut);
