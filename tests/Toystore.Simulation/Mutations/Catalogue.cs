namespace Toystore.Simulation.Mutations;

/// <summary>All mutations. Each breaks a safeguard that no other one breaks.</summary>
internal static class Catalogue
{
    /// <summary>Those that are planted.</summary>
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
            FollowerMutations.All,
            RefillMutations.All,
            RepairMutations.All,
            FloorMutations.All,
            MoveMutations.All,
            ChangeMutations.All,
            LevelMutations.All,
            ReplaceMutations.All,
            PlainMutations.All,
            BatchMutations.All,
            CollectionMutations.All,
            AfterFallbackMutations.All,
            PackingMutations.All,
            CounterMutations.All,
            BackupMutations.All,
            PartitionMutations.All,
            VotingMutations.All,
            HoldMutations.All,
            HubMutations.All,
            SharedBatchMutations.All,
            OrderMutations.All,
            PipelineMutations.All,
            WatchMutations.All,
            RegionClientMutations.All,
            ClockMutations.All,
            RegionLayoutMutations.All,
            RegionLocalMutations.All,
            RegionCommandMutations.All,
            RegionRemovalMutations.All,
            RegionFallbackMutations.All,
            RegionRefillMutations.All,
        }
            .SelectMany(all => all)
            .Select(FoundLate.Aim),
    ];

    /// <summary>Those that will be planted when the code for them is there.</summary>
    public static IReadOnlyList<LaterMutation> Later { get; } =
    [
        new(
            "Owners with the same values are taken to know the same, also where one has not seen a replacement.",
            "contexts that are stripped: until then who holds a value holds the context that it was written under"
        ),
    ];
}
