namespace Toystore.Tests.Model;

/// <summary>
/// Each rule left out, each mistake planted, is caught: by a scene, or by random runs within a stated number of seeds. Decisions 0009 and
/// 0011 name the exceptions.
/// </summary>
public sealed class BrokenRuleTests
{
    public static TheoryData<string, string> Scenes =>
        new()
        {
            { nameof(World.WriteDuringAnExchange), nameof(Broken.ReportAfterExchangeBegan) },
            { nameof(World.LateNewWriteOfADeadCoordinator), nameof(Broken.MarkDoesNotRefuse) },
            { nameof(World.LateCopyOfADroppedHint), nameof(Broken.NoStamps) },
            { nameof(World.RefillBesideATombstone), nameof(Broken.TombstoneHashedAsAbsent) },
            { nameof(World.PowerFailsAfterAnExchange), nameof(Broken.UnsyncedPair) },
            { nameof(World.EverybodyRestartsWithClocksBehind), nameof(Broken.MarkNotPersisted) },
            { nameof(World.DeleteBelowWhatItDeletes), nameof(Broken.PurgeBelowHigherContext) },
            { nameof(World.DeleteBelowWhatItDeletes), nameof(Broken.SweepAboveFloor) },
            { nameof(World.RolledBackDiskAfterAPurge), nameof(Broken.PurgeWithoutFloor) },
            { nameof(World.CoordinatorWipedBetweenExchanges), nameof(Broken.RowsOfAnyProcesses) },
            { nameof(World.CoordinatorWipedWithinARound), nameof(Broken.OneRoundOfReports) },
            { nameof(World.CopyThatStandInsHandOn), nameof(Broken.HandedOnBetweenStandIns) },
            { nameof(World.CopyOfOneOwner), nameof(Broken.CopyFromOne) },
            { nameof(World.CopyOfOneOwner), nameof(Broken.GainerKnowsAtOnce) },
            { nameof(World.CoordinatorThatMissedTheMove), nameof(Broken.NoFence) },
            { nameof(World.CoordinatorThatMissedTheMove), nameof(Broken.WriteOldOnly) },
            { nameof(World.CopyOfAnOwnerThatMissedTheMove), nameof(Broken.UnawareSources) },
            { nameof(World.ReaderOfTheOldOwners), nameof(Broken.SkipReadNew) },
            { nameof(World.ReaderOfTheOldOwners), nameof(Broken.NobodyAwareOfStageTwo) },
            { nameof(World.PowerFailsAfterADocument), nameof(Broken.DocumentNotDurable) },
            { nameof(World.SloppyWriteAtTheLoser), nameof(Broken.DropAtOnce) },
            { nameof(World.RemovedMemberComesBack), nameof(Broken.RemovedCopiesTaken) },
            { nameof(World.RemovedMemberComesBack), nameof(Broken.OfferUnderFloorOnly) },
            { nameof(World.LoserThatWasCutOff), nameof(Broken.FormerCopiesIgnored) },
            { nameof(World.FloorBesideAGainer), nameof(Broken.FloorWithoutGainers) },
            { nameof(World.FloorOfThoseWhoMissedTheMove), nameof(Broken.ReportsWithoutEpoch) },
            { nameof(World.TicketFromBeforeTheMove), nameof(Broken.TicketsOutliveChange) },
            { nameof(World.CalledOffInStageTwo), nameof(Broken.CancelInStageTwo) },
            { nameof(World.RemovedWhileItRuns), nameof(Broken.RemovedWhileRunning) },
            { nameof(World.FewerOwners), nameof(Broken.StayersNeedNotMerge) },
            { nameof(World.FewerAndMoreOwners), nameof(Broken.StayersMergeForReads) },
            { nameof(World.OwnerForTheSecondTime), nameof(Broken.KnownForEver) },
            { nameof(World.JoinerWithASlowClock), nameof(Broken.NoHello) },
            { nameof(World.WipedOwnerAsksAStranger), nameof(Broken.DocumentFromAnybody) },
        };

    [Theory]
    [MemberData(nameof(Scenes))]
    public void A_scene_violates_an_invariant_only_when_its_rule_is_broken(string scene, string broken)
    {
        Assert.Null(World.Play(scene, Broken.Nothing));
        Assert.NotNull(World.Play(scene, Enum.Parse<Broken>(broken)));
    }

    public static TheoryData<bool, string, int> CaughtWithin =>
        new()
        {
            { false, nameof(Broken.FloorFromPairsOnly), 50 },
            { false, nameof(Broken.PairSurvivesRestart), 300 },
            { false, nameof(Broken.FloorBeforeObjects), 200 },
            { false, nameof(Broken.ActorReused), 700 },
            { false, nameof(Broken.StandInAbsenceIsAnAnswer), 20 },
            { false, nameof(Broken.OwnHintCounts), 100 },
            { false, nameof(Broken.WipedKnows), 400 },
            { false, nameof(Broken.CorruptIsAbsent), 500 },
            { false, nameof(Broken.HeldCopiesIgnored), 100 },
            { false, nameof(Broken.StandInKeepsActor), 100 },
            { false, nameof(Broken.MarkNotAdopted), 400 },
            { false, nameof(Broken.PurgeWithoutFloor), 100 },
            { true, nameof(Broken.SinceByComparison), 20 },
            { true, nameof(Broken.FloorKeptAfterDrop), 400 },
            { true, nameof(Broken.FloorBeforeObjects), 200 },
            { true, nameof(Broken.BaseOfRoleOnly), 300 },
            { true, nameof(Broken.ActorKeptAfterDrop), 600 },
            { true, nameof(Broken.GainerKnowsAtOnce), 200 },
        };

    [Theory]
    [MemberData(nameof(CaughtWithin))]
    [FullCheck]
    public void Random_runs_catch_a_broken_rule(bool hasMoves, string broken, int seeds)
    {
        var rule = Enum.Parse<Broken>(broken);
        var isCaught = Enumerable.Range(0, seeds).Any(seed => World.Run(hasMoves, (ulong)seed, rule).Violation is not null);
        Assert.True(isCaught, $"{broken} was not caught in {seeds} runs");
    }
}
