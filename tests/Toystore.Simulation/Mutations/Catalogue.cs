namespace Toystore.Simulation.Mutations;

/// <summary>All mutations. Each breaks a safeguard that no other one breaks.</summary>
internal static class Catalogue
{
    /// <summary>The mutations of all files.</summary>
    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new IEnumerable<Mutation>[]
        {
            WithLocalKeys(VersionMutations.All),
            WithLocalKeys(QuorumMutations.All),
            WithLocalKeys(ReplicationMutations.All),
            WithLocalKeys(IdentityMutations.All),
            WithLocalKeys(ReadMutations.All),
            WithLocalKeys(WriteMutations.All),
            WithLocalKeys(PeerMutations.All),
            MembershipMutations.All,
            WithLocalKeys(HintMutations.All),
            WithLocalKeys(RefillMutations.All),
            WithLocalKeys(RepairMutations.All),
            WithLocalKeys(FloorMutations.All),
            WithLocalKeys(MoveMutations.All),
            ChangeMutations.All,
            LevelMutations.All,
            WithLocalKeys(ReplaceMutations.All),
            GroupMutations.All,
            CollectionMutations.All,
            PackingMutations.All,
            CounterMutations.All,
            BackupMutations.All,
            PartitionMutations.All,
            OrderMutations.All,
            WatchMutations.All,
            ClockMutations.All,
            RegionLayoutMutations.All,
            RegionLocalMutations.All,
            RegionRemovalMutations.All,
            RegionFallbackMutations.All,
            RegionRefillMutations.All,
            LogMutations.All,
            LogRuleMutations.All,
        }
            .SelectMany(all => all)
            .Select(FoundLate.Aim)
            .Select(FoundByTests.Aim),
    ];

    // Local keys take no conditions.
    private static IEnumerable<Mutation> WithLocalKeys(IEnumerable<Mutation> ofDynamo) =>
        ofDynamo.Select(static each => each with { NeedsLocalKeys = !each.Name.Contains("condition", StringComparison.Ordinal) });
}
