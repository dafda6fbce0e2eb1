namespace Toystore.Simulation.Mutations;

/// <summary>All mutations. Each breaks a safeguard that no other one breaks.</summary>
internal static class Catalogue
{
    /// <summary>The mutations of all files.</summary>
    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new[]
        {
            VersionMutations.All,
            QuorumMutations.All,
            ReplicationMutations.All,
            IdentityMutations.All,
            ReadMutations.All,
            WriteMutations.All,
            PeerMutations.All,
            MembershipMutations.All,
            HintMutations.All,
            RefillMutations.All,
            RepairMutations.All,
            FloorMutations.All,
            MoveMutations.All,
            ChangeMutations.All,
            LevelMutations.All,
            ReplaceMutations.All,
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
            .Select(FoundLate.Aim),
    ];
}
