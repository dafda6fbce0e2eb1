namespace Toystore.Simulation.Mutations;

/// <summary>
/// The seeds that find those mutations for which many have to pass, so that each campaign need not run all before them. To be looked up
/// anew where a change of the simulator moves them: <c>--mutations NAME --seeds 2000</c>.
/// </summary>
internal static class FoundLate
{
    private static readonly Dictionary<string, int> Seeds = new()
    {
        ["actor-outlives-data"] = 3_000_061,
        ["actor-survives-restart"] = 205,
        ["batch-asks-for-no-last"] = 11_000_242,
        ["batch-keeps-its-topology"] = 11_000_076,
        ["batch-lost-is-not-done"] = 11_000_012,
        ["batch-merge-drops-unseen"] = 13_000_035,
        ["batch-merge-takes-stale"] = 13_000_067,
        ["batch-read-needs-no-word"] = 11_000_007,
        ["batch-shows-what-one-owner-has"] = 11_000_036,
        ["batch-waits-for-the-disk"] = 11_000_011,
        ["batch-writes-old-owner-only"] = 11_000_028,
        ["clock-adopts-nothing"] = 23,
        ["condition-checked-by-too-few"] = 383,
        ["condition-checked-without-lock"] = 35,
        ["conditional-write-moves-on"] = 216,
        ["copy-from-who-missed-the-move"] = 1_000_323,
        ["copy-of-one-owner"] = 1_000_047,
        ["delivered-dots-are-forgotten"] = 2115,
        ["digest-skips-tombstones"] = 2321,
        ["encoding-before-document"] = 5_000_244,
        ["exchange-gives-and-does-not-take"] = 466,
        ["failed-write-keeps-actor"] = 1915,
        ["floor-before-objects"] = 93,
        ["floor-by-one-row"] = 435,
        ["floor-not-kept"] = 11,
        ["garbled-is-absent"] = 597,
        ["heals-from-too-few"] = 219,
        ["higher-dot-lost"] = 63,
        ["hint-gone-when-sent"] = 216,
        ["hint-removed-although-changed"] = 66,
        ["hint-replaces-hint"] = 353,
        ["incarnations-begin-anew"] = 80,
        ["incomplete-not-kept"] = 1131,
        ["last-write-below-higher"] = 63,
        ["late-request-carried-out"] = 121,
        ["lww-shows-what-was-deleted"] = 351,
        ["mark-does-not-refuse"] = 498,
        ["moving-write-needs-old-owners-only"] = 1_000_010,
        ["one-stands-in-for-two"] = 38,
        ["power-cut-not-noticed"] = 9_000_029,
        ["purge-without-floor"] = 34,
        ["read-and-not-verified"] = 982,
        ["read-awaits-no-write-back"] = 315,
        ["read-write-minted-again"] = 266,
        ["refilled-by-one"] = 818,
        ["replace-asks-nobody"] = 7_000_079,
        ["requests-without-bound"] = 27,
        ["retried-condition-replaces-more"] = 9_000_088,
        ["retried-last-write-not-minted-anew"] = 9_000_307,
        ["roll-back-not-noticed"] = 163,
        ["rows-are-equal"] = 11,
        ["sent-is-unreachable"] = 132,
        ["slow-is-gone"] = 238,
        ["ticket-over-hints"] = 220,
        ["tombstone-hashes-as-absent"] = 85,
        ["unknowing-answers"] = 9_000_029,
        ["unknowing-counts"] = 590,
        ["unknowing-lost"] = 9_000_042,
        ["unknown-raise-not-settled"] = 5_000_243,
        ["unreadable-written-over"] = 418,
        ["zone-moves-nothing"] = 3_000_096,
    };

    /// <summary>The same mutation, hunted from the seed on that finds it.</summary>
    public static Mutation Aim(Mutation mutation) =>
        Seeds.TryGetValue(mutation.Name, out var seed) ? mutation with { From = seed } : mutation;
}
