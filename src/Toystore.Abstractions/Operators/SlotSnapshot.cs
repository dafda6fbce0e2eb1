namespace Toystore;

/// <summary>A snapshot that the leader of a slot keeps for a backup (docs/protocols/backup.md).</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Id">The id that the leader has given it.</param>
/// <param name="MayMissWrites">True if the slot had acknowledged writes that the leader may not see, such as those at stand-ins.</param>
internal sealed record SlotSnapshot(int Slot, long Id, bool MayMissWrites);

/// <summary>The things that a backup does with snapshots.</summary>
internal enum SnapshotStep
{
    /// <summary>Begins them. Only their slots count.</summary>
    Begin,

    /// <summary>Keeps them from expiring.</summary>
    Keep,

    /// <summary>Ends them, and checks that their slots have had no other leader.</summary>
    End,
}

/// <summary>A step for the snapshots of some slots, which are ascending and in one row.</summary>
internal sealed record SnapshotOrder(SnapshotStep Step, SlotSnapshot[] Snapshots)
{
    /// <summary>The cut that is kept or ended. An order without a cut and without snapshots begins a cut.</summary>
    public BackupCut? Cut { get; set; }
}

/// <summary>One moment of the whole cluster, of which some members keep snapshots.</summary>
/// <param name="Id">The id, which is never 0.</param>
/// <param name="Members">The members that have taken their snapshots in time.</param>
internal sealed record BackupCut(long Id, string[] Members);

/// <summary>The result of a <see cref="SnapshotOrder"/>.</summary>
/// <param name="Held">The snapshots for which the step has succeeded.</param>
/// <param name="Empty">The slots that have got no snapshot because they are empty.</param>
internal sealed record SnapshotAnswer(SlotSnapshot[] Held, int[] Empty)
{
    /// <summary>The cut that has begun; null in a cluster with ballots, and for any other order.</summary>
    public BackupCut? Cut { get; set; }
}
