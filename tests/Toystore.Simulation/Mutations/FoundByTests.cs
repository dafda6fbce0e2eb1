namespace Toystore.Simulation.Mutations;

/// <summary>
/// The unit tests that must fail with the mutations that seeds rarely find. Most of these need a fault of Dynamo at a moment when the log
/// does not hide it.
/// </summary>
internal static class FoundByTests
{
    private static readonly Dictionary<string, string> Tests = new()
    {
        ["arrivals-ignored"] = "CollectionCacheTests.More_than_4096_arrivals_evict_a_collection_unless_it_is_being_loaded",
        ["copy-from-who-missed-the-move"] =
            "MissedTopologyTests.A_gained_slot_does_not_count_as_copied_from_owners_that_missed_its_latest_move",
        ["delete-hides-concurrent-head"] = "MergingTests.A_removal_takes_what_it_saw_and_nothing_else",
        ["elements-never-purged"] = "TidyingTests.Elements_of_a_collection_that_a_new_one_has_replaced_are_purged",
        ["elements-purged-before-floor"] = "TidyingTests.An_element_that_arrives_before_its_head_is_kept_while_the_floor_is_below_it",
        ["expired-is-unreachable"] = "PeerLinksTests.A_late_answer_is_dropped_and_the_next_one_makes_the_peer_good_again",
        ["failed-write-keeps-actor"] = "ReplicaTests.A_lost_write_switches_actors_before_the_key_can_be_written_again",
        ["fallback-with-majority"] = "FallbackTests.Voters_that_are_busy_cause_no_fallback",
        ["gate-lets-peers-in"] = "MissedTopologyTests.A_node_that_has_not_learned_of_the_raise_stores_no_write_of_its_peers",
        ["group-failure-is-done"] = "WritingBehindTests.A_key_that_has_left_memory_is_loaded_only_from_an_owner_with_its_last_records",
        ["group-forgets-what-is-underway"] =
            "ReplicaTests.A_streamed_record_does_not_erase_a_concurrent_write_that_is_on_its_way_to_the_disk",
        ["group-merge-takes-stale"] = "ReplicaTests.A_streamed_record_that_arrives_late_does_not_replace_a_newer_value",
        ["growth-moves-elements"] = "PackingTests.Rule_6_an_element_is_packed_if_it_fits",
        ["log-cuts-receipts"] = "BatchTests.A_batch_that_is_repeated_at_the_next_leader_after_a_cut_does_not_run_twice",
        ["older-shard-not-noticed"] = "DiskCheckTests.A_single_node_reports_a_shard_that_has_lost_writes",
        ["one-creation-wins"] = "MergingTests.A_side_without_any_owner_takes_writes_that_arrive_afterwards",
        ["one-owner-finds-nothing"] = "StaleReadTests.An_owner_that_has_lost_the_record_does_not_answer",
        ["one-root-is-enough"] = "SurveyTests.The_hash_of_a_slot_is_the_root_of_owners_that_hold_what_was_read",
        ["purged-keys-left-out"] = "WatchTests.A_resumed_watch_is_told_of_a_delete_that_was_purged_meanwhile",
        ["restarted-disk-is-trusted"] = "DiskCheckTests.A_verified_owner_has_the_lost_writes_and_needs_no_third_answer",
        ["restore-mints-after-reading"] = "KeyRestorerTests.A_last_write_that_only_stand_ins_have_shows_once_it_is_delivered",
        ["retried-condition-replaces-more"] = "RequestIdTests.A_conditional_write_sent_again_is_done_though_the_key_is_there_now",
        ["sent-is-unreachable"] = "PeerLinksTests.A_request_still_queued_when_its_connection_breaks_is_known_not_to_have_arrived",
        ["share-dropped-before-floor"] = "MergingCounterTests.A_counter_is_a_plain_value_again_once_the_floor_has_passed_its_shares",
        ["told-at-first-observation"] =
            "CatchUpTests.A_write_whose_last_observations_are_late_counts_as_reported_before_its_read_has_ended",
        ["update-needs-a-copy"] = "MergingUpdateTests.An_update_that_merges_writes_a_sibling_if_no_copy_can_be_read",
        ["whole-with-w-silent"] = "SurveyTests.A_slot_is_whole_while_fewer_than_W_members_are_silent_whether_they_own_it_or_not",
    };

    /// <summary>The same mutation, with its test if it has one.</summary>
    public static Mutation Aim(Mutation mutation) => mutation with { Test = Tests.GetValueOrDefault(mutation.Name) };
}
