using Toystore.Simulation.Programs;
using Toystore.Simulation.Worlds;

namespace Toystore.Tests.Simulation;

/// <summary>
/// Seeds that once failed, each under the name of what must hold (docs/internals/simulation.md says how one gets here), and what holds for
/// any seed.
/// </summary>
[Slow]
public sealed class SeedTests
{
    private const string RecordIsDamaged = "Warning 200:";
    private const string SlotsAreLost = "Warning 1320:";
    private const string SlotsAreRefilled = "All slots of this node are complete";
    private const string ScanFails = "Warning 1302:";
    private const string ScrubFails = "Warning 1304:";
    private const string SlotsAreDropped = "Information 1325:";
    private const string StartsUnwritable = "Warning 3:";
    private const string NodeHasLeft = "Warning 8:";
    private const string DiskIsWiped = "its disk is wiped";

    [Fact]
    public void A_few_seeds_pass() => Assert.All((ulong[])[1, 2, 3], seed => Assert.Null(Replay.Failure(seed)));

    [Fact]
    public void A_seed_passes_without_faults() => Assert.Null(Replay.Failure(1, []));

    [Fact]
    public void A_replay_fails_if_it_misses_what_it_was_kept_for() =>
        Assert.Contains("no longer reaches", Replay.Failure(1, [], reaches: ["is up", SlotsAreLost]), StringComparison.Ordinal);

    [Fact]
    public void The_bank_survives_a_disk_that_is_lost_during_a_move() =>
        Assert.Null(Replay.Failure(26_500_000, reaches: ["its disk is wiped while slots move", SlotsAreLost]));

    [Theory]
    [InlineData(26_500_001)]
    [InlineData(26_500_003)]
    public void The_bank_survives_a_disk_that_is_rolled_back(ulong seed) =>
        Assert.Null(Replay.Failure(seed, reaches: ["its disk is rolled back", SlotsAreLost, SlotsAreRefilled]));

    [Fact]
    public void The_bank_survives_flipped_bits() =>
        Assert.Null(Replay.Failure(26_500_002, reaches: [RecordIsDamaged, "everything is mended"]));

    // Each fails with the mistake put back that the simulator once found (tests/Toystore.Simulation/Mutations/README.md).
    [Fact]
    public void What_the_disk_does_not_give_this_time_is_not_written_over() => Assert.Null(Replay.Failure(12));

    [Fact]
    public void A_last_write_that_is_sent_again_does_not_lose_to_one_acknowledged_before() => Assert.Null(Replay.Failure(244));

    [Fact]
    public void A_process_does_not_go_on_under_the_name_of_the_one_before() => Assert.Null(Replay.Failure(19));

    // Its coordinator could ask nobody in time, and an owner that got it late held a higher dot: that of somebody who had read it.
    [Fact]
    public void A_write_that_was_read_and_replaced_is_not_brought_above_its_successor() =>
        Assert.Null(Replay.Failure(4416, [1, 2, 3, 4, 5]));

    // The oracle was wrong: the write reached its owners late, and had been seen and replaced by then.
    [Fact]
    public void A_last_write_may_be_replaced_before_it_is_acknowledged() => Assert.Null(Replay.Failure(9_000_253));

    // The oracle was wrong: N = 3 are one copy where there is one member.
    [Fact]
    public void A_node_alone_reports_damage_that_nobody_else_can_mend() => Assert.Null(Replay.Failure(6389, reaches: [RecordIsDamaged]));

    // One copy, whose owner came back while a stand-in with a slow clock wrote in its place.
    [Fact]
    public void A_last_write_of_a_stand_in_is_above_what_the_owner_holds() => Assert.Null(Replay.Failure(4552, [1, 2]));

    // Two members, one acceptor, whose disk was wiped before the other member had heard of the change that it had made itself.
    [Fact]
    public void Who_says_that_a_change_is_done_keeps_it() => Assert.Null(Replay.Failure(3988, reaches: [DiskIsWiped]));

    // A record and a slot that were damaged at the same time.
    [Theory]
    [InlineData(348)]
    [InlineData(741)]
    public void Owners_that_have_lost_something_do_not_wait_for_each_other_for_ever(ulong seed) => Assert.Null(Replay.Failure(seed));

    [Fact]
    public void A_slot_that_could_not_be_scanned_is_scanned_once_its_record_is_given_back() =>
        Assert.Null(Replay.Failure(683, reaches: [ScanFails]));

    // The coordinator owned nothing of the key; its own copy was on its way to a slow disk when the owner in whose place it stood refused.
    [Fact]
    public void A_write_is_not_told_as_not_done_while_a_stand_in_may_yet_store_it() => Assert.Null(Replay.Failure(2865));

    // The record rotted a second time, between the exchange that refilled its slot and the mark that it is whole; that mark was set on
    // nothing.
    [Fact]
    public void A_record_that_is_lost_while_its_slot_is_refilled_is_not_whole() => Assert.Null(Replay.Failure(4345, [2, 3]));

    // It rotted a second time while a read asked the others for it, and with it a write that was acknowledged meanwhile.
    [Fact]
    public void A_record_that_is_lost_while_others_give_it_back_is_not_whole() =>
        Assert.Null(Replay.Failure(9_000_984, [.. Enumerable.Range(1, 37)]));

    // Owners differed, the disk of one was full, and a stand-in was given what the read showed; the answer did not say so.
    [Fact]
    public void A_read_whose_answer_is_with_a_stand_in_says_so() => Assert.Null(Replay.Failure(8381));

    // And nobody had anything of that key, so that the record stayed as it was: lost once, however often it is met.
    [Fact]
    public void A_lost_record_of_which_nobody_has_anything_is_whole_in_the_end() =>
        Assert.Null(Replay.Failure(11246, reaches: [RecordIsDamaged]));

    // The oracle was wrong: a floor that another write of its shard made visible before it was synced went with the power, and nobody had
    // gone by it.
    [Fact]
    public void A_floor_that_is_not_synced_may_go_with_the_power() => Assert.Null(Replay.Failure(1341));

    // Writes of a node that had lost the slot, and was to own it again, found records there that were being dropped.
    [Theory]
    [InlineData(1_000_018)]
    [InlineData(1_000_074)]
    public void Nobody_writes_into_a_slot_that_is_being_dropped(ulong seed) => Assert.Null(Replay.Failure(seed));

    // Who had stood in for an owner became one, and the tree took what was kept for others for part of the record.
    [Fact]
    public void The_tree_of_a_new_owner_does_not_count_what_it_kept_for_others() => Assert.Null(Replay.Failure(1_000_115));

    // Reads that promise nothing gave back what owners lacked, and counted only those that the slot had.
    [Fact]
    public void A_read_of_a_moving_slot_whose_owners_differ_is_answered() => Assert.Null(Replay.Failure(2_000_005));

    // Floors rose with exchanges alone, and a node that owns everything has none.
    [Fact]
    public void A_cluster_of_one_forgets_what_is_deleted() => Assert.Null(Replay.Failure(2_000_195, []));

    // It had been started anew when the other one of two was dead for good, and waited for that one's word.
    [Fact]
    public void Who_is_left_alone_takes_writes_again() => Assert.Null(Replay.Failure(3_000_014));

    // All members that a newcomer had been told of had left when it started, and nobody told it which topology there is.
    [Theory]
    [InlineData(1_000_077)]
    [InlineData(3_000_060)]
    public void Who_knows_only_members_that_have_left_is_found_by_those_that_are_there(ulong seed) => Assert.Null(Replay.Failure(seed));

    // A node that drops slots waited for their last writes by way of another thread.
    [Fact]
    public void Slots_are_dropped_in_the_order_of_the_world() => Assert.Null(Replay.Failure(3_000_050, reaches: [SlotsAreDropped]));

    // A node wrote it itself, since the key had one copy, and did not ask whose that was.
    [Fact]
    public void A_write_that_was_sent_with_others_reaches_the_only_owner_of_its_key() => Assert.Null(Replay.Failure(11_000_001));

    [Fact]
    public void A_disk_that_hangs_holds_up_no_requests_for_longer_because_they_were_sent_together() =>
        Assert.Null(Replay.Failure(11_000_012));

    [Theory]
    [InlineData(13_004_810UL)]
    [InlineData(13_004_878UL)]
    public void A_node_serves_again_although_its_emptied_disk_refused_the_first_note_of_that(ulong seed) =>
        Assert.Null(Replay.Failure(seed));

    [Fact]
    public void A_write_of_a_batch_is_done_where_owners_hold_the_one_that_replaced_it() => Assert.Null(Replay.Failure(11_006_047));

    [Fact]
    public void A_read_error_that_passes_does_not_hold_up_the_refill_of_another_owner_for_a_minute() =>
        Assert.Null(Replay.Failure(13_001_819, reaches: [ScanFails, DiskIsWiped, SlotsAreRefilled]));

    [Fact]
    public void A_tree_is_right_after_a_record_has_rotted_between_being_read_and_being_replaced() =>
        Assert.Null(Replay.Failure(11_000_620, reaches: [RecordIsDamaged]));

    [Fact]
    public void A_write_that_is_stored_in_time_is_not_late_whatever_the_clocks_say() => Assert.Null(Replay.Failure(13_000_962));

    [Fact]
    public void A_write_is_not_late_for_a_reading_that_its_clock_showed_before_it_was_set_back() => Assert.Null(Replay.Failure(11_007_307));

    [Fact]
    public void A_plain_write_may_leave_a_value_of_an_owner_that_is_silent_for_half_of_its_timeout() =>
        Assert.Null(Replay.Failure(13_000_385));

    [Fact]
    public void The_only_copy_of_the_topology_is_spared_when_bits_flip() => Assert.Null(Replay.Failure(20_964));

    [Theory]
    [InlineData(13_002_634UL)]
    [InlineData(13_004_662UL)]
    public void A_value_is_replaced_although_one_owner_does_not_know_and_another_is_overloaded(ulong seed) =>
        Assert.Null(Replay.Failure(seed));

    [Fact]
    public void A_value_is_replaced_although_two_owners_fail_before_the_third_has_answered() => Assert.Null(Replay.Failure(13_004_311));

    [Fact]
    public void A_value_is_replaced_although_the_container_behind_a_digest_is_late() => Assert.Null(Replay.Failure(13_004_311, [4]));

    [Fact]
    public void When_most_acceptors_are_lost_an_operator_forces_the_topology_and_changes_go_on()
    {
        var said = new List<string>();
        Assert.Equal(FailureKind.None, SimulationRun.Run(3_000_007, new RunOptions { Listener = said.Add }).Kind);
        var forced = said.FindIndex(line => line.Contains("is in force on", StringComparison.Ordinal));
        Assert.True(
            forced >= 0
                && said.FindIndex(forced, line =>
                    line.Contains("takes over from", StringComparison.Ordinal) || line.Contains("is removed", StringComparison.Ordinal)
                ) > forced
        );
    }

    // The oracle was wrong: two members have one acceptor, whose disk was wiped 3 ms after it had decided on a change alone.
    [Fact]
    public void A_change_that_only_the_one_acceptor_knows_is_lost_with_its_disk() => Assert.Null(Replay.Failure(25001235, [1]));

    // The oracle was wrong: three plain writes arrived between the read of a conditional delete and its votes.
    [Fact]
    public void A_conditional_write_that_has_its_votes_is_stored_beside_any_number_of_siblings() =>
        Assert.Null(Replay.Failure(27000035, [1]));

    [Fact]
    public void A_watch_catches_up_on_more_keys_than_an_owner_reads_at_once() => Assert.Null(Replay.Failure(27000379, [1, 2]));

    // The oracle was wrong: the key had expired by the clock of the node that read it for the DEL, which answered 0.
    [Fact]
    public void A_delete_finds_nothing_at_a_node_whose_clock_is_past_the_expiry() => Assert.Null(Replay.Failure(27000834, []));

    // Most reads took longer than the clients' timeout. The workload was wrong too: two loops of a watcher discarded each other's reads.
    [Fact]
    public void Watchers_catch_up_on_a_slow_network() => Assert.Null(Replay.Failure(27001020, []));

    // The oracle was wrong: the only copy was in a block that cannot be read, nobody had read it since, and the tree still counted it.
    [Fact]
    public void An_only_copy_that_rots_is_in_its_tree_until_somebody_reads_it() => Assert.Null(Replay.Failure(2575, [4, 5, 13, 15, 16]));

    // A campaign is worth something only if all of it happens.
    [Fact]
    [FullCheck]
    public void In_twelve_seeds_writes_end_in_every_way_and_reads_find_something_or_fail()
    {
        var runs = Enumerable.Range(1, 12).Select(seed => SimulationRun.Run((ulong)seed).Figures).ToList();
        var (done, notDone, unknown) = (runs.Sum(run => run.Done), runs.Sum(run => run.NotDone), runs.Sum(run => run.Unknown));
        var (reads, failedReads, faults) = (runs.Sum(run => run.Reads), runs.Sum(run => run.FailedReads), runs.Sum(run => run.Faults));
        Assert.True(
            done > 500 && notDone > 20 && unknown > 20 && reads > 400 && failedReads > 20 && faults > 50,
            $"{done} done, {notDone} not done, {unknown} unknown, {reads} reads, {failedReads} failed, {faults} faults"
        );
    }

    [Fact]
    public void A_second_of_read_errors_at_the_start_does_not_have_all_slots_scanned_one_by_one() =>
        Assert.Null(Replay.Failure(11_750_249));

    [Fact]
    public void A_stand_in_may_lose_an_unsynced_write_that_it_only_held_as_replaced() => Assert.Null(Replay.Failure(13_753_278, [3, 4, 8]));

    [Fact]
    public void A_write_of_a_batch_may_be_replaced_by_a_forwarded_one_before_any_disk_shows_it() => Assert.Null(Replay.Failure(11_754_069));

    [Theory]
    [InlineData(11_752_507)]
    [InlineData(11_755_209)]
    public void A_last_write_whose_coordinator_loses_the_slot_is_not_done_below_an_earlier_one(ulong seed) =>
        Assert.Null(Replay.Failure(seed));

    [Theory]
    [InlineData(11_754_699)]
    [InlineData(11_757_793)]
    public void A_new_owner_and_a_stand_in_cannot_know_the_last_write_of_the_old_owner(ulong seed) => Assert.Null(Replay.Failure(seed));

    [Fact]
    public void A_link_that_doubles_frames_does_not_double_writes_that_are_forwarded_together() =>
        Assert.Null(Replay.Failure(11_772_315, [1, 2]));

    [Fact]
    public void A_request_that_waits_at_a_node_which_has_left_ends_in_its_time() =>
        Assert.Null(Replay.Failure(11_774_290, [], reaches: [NodeHasLeft]));

    [Fact]
    public void An_owner_that_a_slot_moves_to_asks_for_the_last_write_before_it_mints() => Assert.Null(Replay.Failure(11_784_684, []));

    [Fact]
    public void An_exchange_that_stops_between_listing_and_fetching_settles_no_slot_that_differs() =>
        Assert.Null(Replay.Failure(1_760_014));

    [Fact]
    public void A_cluster_of_two_whose_only_acceptor_has_lost_its_disk_serves_although_its_level_stays_open() =>
        Assert.Null(Replay.Failure(5_100_149, [1]));

    // Its link took two calls at a time, and the pause after each page doubled all the same.
    [Fact]
    public void Hints_that_get_through_a_few_at_a_time_are_all_delivered_soon() => Assert.Null(Replay.Failure(13_000_184));

    [Fact]
    public void Batches_may_change_more_keys_at_once_than_single_requests_may() => Assert.Null(Replay.Failure(11_000_973));

    [Fact]
    public void An_item_is_not_popped_again_when_the_first_owners_disk_shows_the_pop_late() => Assert.Null(Replay.Failure(15_000_380));

    [Fact]
    public void Elements_of_a_collection_that_a_new_one_has_replaced_are_purged() => Assert.Null(Replay.Failure(15_000_122));

    [Fact]
    public void A_collection_whose_expired_head_stands_beside_an_earlier_one_is_removed() => Assert.Null(Replay.Failure(15_000_135));

    [Fact]
    public void Elements_of_a_head_that_a_concurrent_string_hides_are_purged() => Assert.Null(Replay.Failure(15_000_239));

    [Fact]
    public void A_collection_is_loaded_through_links_that_take_few_calls() => Assert.Null(Replay.Failure(15_011_450));

    [Fact]
    public void A_collection_that_falls_back_to_a_read_only_disk_is_not_taken_for_whole() => Assert.Null(Replay.Failure(15_000_949));

    [Fact]
    public void An_element_in_an_unreadable_block_is_mended() => Assert.Null(Replay.Failure(15_000_390, reaches: [ScanFails]));

    [Fact]
    public void An_element_that_the_first_owners_disk_refused_does_not_show_after_its_removal() => Assert.Null(Replay.Failure(15_000_012));

    [Fact]
    public void A_move_that_full_disks_refuse_is_not_stored_in_part() => Assert.Null(Replay.Failure(15_003_362));

    [Fact]
    public void A_string_may_stay_beside_a_delete_that_has_not_seen_it() => Assert.Null(Replay.Failure(15_003_439));

    [Fact]
    public void A_tombstone_in_an_unreadable_block_is_mended_after_the_other_owners_have_swept_it() =>
        Assert.Null(Replay.Failure(15_007_283, reaches: [ScanFails]));

    [Fact]
    public void A_tombstone_that_cannot_be_read_at_its_sweep_is_swept_later() => Assert.Null(Replay.Failure(15_013_255));

    [Fact]
    public void A_head_whose_elements_were_never_stored_is_removed() => Assert.Null(Replay.Failure(15_042_326));

    [Fact]
    public void A_hash_may_stay_whole_if_a_plain_delete_that_asks_one_owner_misses_its_last_write() =>
        Assert.Null(Replay.Failure(15_051_277));

    [Fact]
    public void A_read_may_come_between_the_removal_of_a_field_and_its_next_write_in_one_round() =>
        Assert.Null(Replay.Failure(15_064_048, []));

    [Fact]
    public void A_field_that_a_load_brings_back_goes_again_when_the_hung_disk_of_its_first_owner_has_the_removal() =>
        Assert.Null(Replay.Failure(15_071_068, [1, 2, 3, 4]));

    [Fact]
    public void An_owner_whose_head_the_others_have_no_room_for_does_not_answer_from_its_own_stale_elements() =>
        Assert.Null(Replay.Failure(21_000_038));

    [Fact]
    public void A_node_that_starts_on_a_read_only_disk_may_go_by_a_floor_that_is_not_synced() =>
        Assert.Null(Replay.Failure(21_000_974, reaches: [StartsUnwritable]));

    [Fact]
    public void A_moved_item_that_only_one_owner_had_room_for_is_awaited() => Assert.Null(Replay.Failure(21_001_190, [1, 5, 6, 16, 17]));

    [Fact]
    public void An_item_that_one_owner_holds_and_a_later_quorum_misses_is_awaited() =>
        Assert.Null(Replay.Failure(16_022_593, [1, 2, 3, 4]));

    [Fact]
    public void An_element_that_only_the_slow_disk_of_its_first_owner_has_shows_in_the_end() =>
        Assert.Null(Replay.Failure(15_200_442, [1, 2]));

    [Fact]
    public void A_write_with_an_unknown_outcome_may_reach_a_slow_disk_after_all_clients_have_ended() =>
        Assert.Null(Replay.Failure(15_209_315, [30]));

    [Fact]
    public void An_increment_with_an_unknown_outcome_may_outdo_those_after_a_restart_of_its_owner() =>
        Assert.Null(Replay.Failure(15_506_788, [1, 3, 4, 5, 6, 7, 8, 9, 10, 12]));

    [Fact]
    public void A_tree_may_still_count_a_rotted_record_that_nobody_has_read() => Assert.Null(Replay.Failure(509_379, [3]));

    [Fact]
    public void A_floor_whose_record_has_rotted_may_be_gone_after_a_restart() => Assert.Null(Replay.Failure(15_200_115));

    [Fact]
    public void A_founder_that_is_killed_in_its_first_second_keeps_its_vote() => Assert.Null(Replay.Failure(15_013_369));

    [Fact]
    public void A_founder_that_is_killed_after_its_first_write_does_not_call_its_disk_new() =>
        Assert.Null(Replay.Failure(1_770_455, [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]));

    [Theory]
    [InlineData(15_005_455)]
    [InlineData(15_014_780)]
    public void A_field_that_was_written_again_goes_with_its_later_value(ulong seed) => Assert.Null(Replay.Failure(seed));

    [Fact]
    public void A_share_that_a_set_has_taken_away_does_not_come_back() => Assert.Null(Replay.Failure(17_000_041));

    [Fact]
    public void A_backup_may_have_a_value_that_a_write_did_not_replace_since_its_owner_had_just_come_back() =>
        Assert.Null(Replay.Failure(19_000_350));

    [Fact]
    public void Collections_that_are_loaded_together_wait_for_a_link_that_they_have_filled() =>
        Assert.Null(Replay.Failure(25_003_298, [3, 4]));

    [Fact]
    public void A_recovery_ends_although_its_election_has_used_up_the_timeout() => Assert.Null(Replay.Failure(27_001_020));

    // Both fail with the planted bug recovery-confirms-reads.
    [Theory]
    [InlineData(25_000_009)]
    [InlineData(25_000_019)]
    public void A_script_sees_a_finished_plain_write_while_one_link_is_cut(ulong seed) => Assert.Null(Replay.Failure(seed));

    [Fact]
    public void A_sole_owner_that_loses_power_keeps_its_accounts_with_fsync() => Assert.Null(Replay.Failure(25_003_484, [1]));

    [Fact]
    public void A_transaction_with_an_unknown_outcome_may_take_effect_when_its_idle_slot_is_recovered() =>
        Assert.Null(Replay.Failure(15_701_589, [1, 4, 5]));

    [Fact]
    public void The_scrubber_finds_an_unreadable_slot_without_scanning_all_slots_one_by_one() =>
        Assert.Null(Replay.Failure(15_703_675, [3, 5, 9, 15, 22], reaches: [ScrubFails]));
}
