using Toystore.Simulation.Programs;
using Toystore.Simulation.Worlds;

namespace Toystore.Tests.Simulation;

/// <summary>
/// Seeds that are kept for a branch that follows from their shape and faults (docs/internals/simulation.md). Branches that depend on timing
/// have scripted tests instead.
/// </summary>
[Slow]
public sealed class SeedTests
{
    private const string RecordIsDamaged = "Warning 200:";
    private const string SlotsAreLost = "Warning 1320:";
    private const string SlotsAreRefilled = "All slots of this node are complete";
    private const string ScanFails = "Warning 1302:";
    private const string SlotsAreDropped = "Information 1325:";
    private const string StartsUnwritable = "Warning 3:";

    [Fact]
    public void A_seed_passes_without_faults() => AssertPasses(1, reaches: ["is up"], faults: []);

    [Fact]
    public void A_variant_has_the_shape_and_the_faults_of_its_seed_and_runs_differently()
    {
        var seed = SimulationRun.Run(2);
        var variant = SimulationRun.Run(2 + SimulationRun.VariantStep);

        Assert.Equal(seed.Shape, variant.Shape);
        Assert.Equal(seed.Faults.Select(static fault => $"{fault}"), variant.Faults.Select(static fault => $"{fault}"));
        Assert.NotEqual(seed.Hash, variant.Hash);
    }

    [Fact]
    public void A_replay_that_misses_its_branch_fails_and_says_how_to_find_another_seed() =>
        Assert.EndsWith(
            "--first 1 --reaches \"is up\" --reaches \"Warning 1320:\"",
            Replay.Failure(1, reaches: ["is up", SlotsAreLost], faults: []),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_replay_must_name_its_branch() => Assert.Throws<ArgumentOutOfRangeException>(static () => Replay.Failure(1, reaches: []));

    [Fact]
    public void A_history_that_needs_a_majority_has_no_fault_before_all_founders_know_their_slots() =>
        AssertPasses(30_830_046, reaches: [SlotsAreRefilled]);

    [Fact]
    public void A_read_with_R_1_that_reaches_no_owner_finds_nothing_and_is_marked_as_stale() =>
        AssertPasses(4_000_023_507_037, reaches: ["R = 1, stale) shows nothing"]);

    [Fact]
    public void A_stale_answer_has_heard_no_owner_if_the_key_has_only_one() =>
        AssertPasses(23_600_163, reaches: ["R = 1, stale) shows nothing"]);

    [Fact]
    public void The_bank_survives_a_disk_that_is_lost_during_a_move() =>
        AssertPasses(26_500_000, reaches: ["its disk is wiped while slots move", SlotsAreLost]);

    [Theory]
    [InlineData(26_500_001)]
    [InlineData(26_500_003)]
    public void The_bank_survives_a_disk_that_is_rolled_back(ulong seed) =>
        AssertPasses(seed, reaches: ["its disk is rolled back", SlotsAreLost, SlotsAreRefilled]);

    [Fact]
    public void A_watcher_may_hear_of_an_expiry_before_the_clock_of_an_owner_reaches_it() =>
        AssertPasses(27_900_358, reaches: ["expired {b}hash"]);

    [Fact]
    public void A_watcher_goes_to_another_node_if_the_first_is_stopping() => AssertPasses(27_500_010, reaches: ["Stop n5", "has stopped"]);

    [Fact]
    public void The_bank_survives_flipped_bits() => AssertPasses(26_500_002, reaches: [RecordIsDamaged, "everything is mended"]);

    [Fact]
    public void The_last_read_of_the_bank_fits_into_narrow_links() => AssertPasses(26_700_036, reaches: [RecordIsDamaged]);

    [Fact]
    public void A_cluster_that_its_theme_has_made_smaller_is_raised() => AssertPasses(5_500_030, reaches: ["was raised"]);

    [Fact]
    public void A_node_alone_reports_damage_that_nobody_else_can_repair() => AssertPasses(6389, reaches: [RecordIsDamaged]);

    [Fact]
    public void A_slot_that_could_not_be_scanned_is_scanned_once_its_record_is_restored() => AssertPasses(733, reaches: [ScanFails]);

    [Fact]
    public void Slots_are_dropped_without_leaving_the_simulation() => AssertPasses(3_000_050, reaches: [SlotsAreDropped]);

    [Fact]
    public void Trees_are_right_after_records_have_rotted_under_batched_writes() => AssertPasses(11_000_620, reaches: [RecordIsDamaged]);

    [Fact]
    public void When_most_acceptors_are_lost_an_operator_forces_the_topology_and_changes_go_on() =>
        AssertPasses(3_000_007, reaches: ["is in force on", "is removed"]);

    [Fact]
    public void A_cluster_of_two_serves_after_its_only_acceptor_has_lost_its_disk() =>
        AssertPasses(503_527, reaches: ["its disk is rolled back", "Warning 1502:"], faults: [1]);

    [Fact]
    public void Floors_hold_when_a_node_starts_on_a_read_only_disk() => AssertPasses(21_000_975, reaches: [StartsUnwritable]);

    [Fact]
    public void A_sole_owner_that_loses_power_keeps_its_accounts_with_fsync() =>
        AssertPasses(25_003_484, reaches: ["KilledAlone", "loses power"], faults: [1]);

    [Fact]
    public void The_pause_of_a_node_does_not_count_against_a_request_when_the_node_is_killed_in_it() =>
        AssertPasses(38_700_218, reaches: ["Stall n2", "is told nothing: the connection broke"]);

    // A campaign proves little unless every kind of outcome occurs.
    [Fact]
    [FullCheck]
    public void In_sixteen_seeds_writes_end_in_every_way_and_reads_find_something_or_fail()
    {
        var runs = Enumerable.Range(1, 16).Select(seed => SimulationRun.Run((ulong)seed).Figures).ToList();
        var done = runs.Sum(run => run.Done);
        var notDone = runs.Sum(run => run.NotDone);
        var unknown = runs.Sum(run => run.Unknown);
        var reads = runs.Sum(run => run.Reads);
        var failedReads = runs.Sum(run => run.FailedReads);
        var faults = runs.Sum(run => run.Faults);
        Assert.True(
            done > 500 && notDone > 20 && unknown > 20 && reads > 300 && failedReads > 20 && faults > 50,
            $"{done} done, {notDone} not done, {unknown} unknown, {reads} reads, {failedReads} failed, {faults} faults"
        );
    }

    [Fact]
    public void A_refilled_owner_need_not_have_a_write_that_is_only_in_the_log() =>
        AssertPasses(139_501_009, reaches: ["leads the log", "Warning 1320:"]);

    [Fact]
    public void A_write_that_merges_beside_the_log_is_read_once_its_hint_has_arrived() =>
        AssertPasses(115_500_017, reaches: ["leads the log"]);

    [Fact]
    public void A_quorum_write_reaches_the_log_although_its_other_owners_are_down() =>
        AssertPasses(119_500_014, reaches: ["leads the log"]);

    [Theory]
    [InlineData(107_501_220)]
    [InlineData(123_501_213)]
    public void With_W_1_and_R_3_a_read_meets_a_write_that_was_cut_off_from_the_log(ulong seed) =>
        AssertPasses(seed, reaches: ["leads the log"]);

    [Fact]
    public void A_delete_with_W_1_removes_a_value_that_only_the_log_has() => AssertPasses(121_501_211, reaches: ["deletes v21 from k3"]);

    [Theory]
    [InlineData(111_501_254)]
    [InlineData(113_501_212)]
    [InlineData(113_501_460)]
    public void The_tombstone_of_a_SET_that_has_expired_is_known_to_be_its_own(ulong seed) =>
        AssertPasses(seed, reaches: ["leads the log"]);

    [Fact]
    public void A_raise_to_the_log_waits_for_a_member_while_another_is_being_refilled() =>
        AssertPasses(105_501_232, reaches: ["has taken over from the ballots"]);

    [Fact]
    public void A_raise_to_the_log_does_not_count_on_a_member_that_is_still_starting() =>
        AssertPasses(5_522_086, reaches: ["is no longer away", "has taken over from the ballots"], faults: [1, 2, 3, 13, 15]);

    [Fact]
    public void A_SET_that_the_log_has_made_is_no_fallback_although_its_node_has_counted_one() =>
        AssertPasses(35_507_007, reaches: ["although its node has counted a fallback"]);

    [Fact]
    public void A_collection_is_loaded_although_five_owners_each_need_three_timeouts_for_a_page() =>
        AssertPasses(9_019_508_027, reaches: ["The owners of the key are slow"]);

    // Assert.Null would cut the message short.
    private static void AssertPasses(ulong seed, string[] reaches, int[]? faults = null)
    {
        var failure = Replay.Failure(seed, reaches, faults);
        Assert.True(failure is null, failure);
    }
}
