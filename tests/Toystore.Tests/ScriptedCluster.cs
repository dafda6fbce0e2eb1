using Toystore.Core;

namespace Toystore.Tests;

/// <summary>A cluster of one member that never changes, and the health of the node in front of it.</summary>
internal sealed class ScriptedCluster
    : IClusterView,
        IClusterInspection,
        IClusterKeys,
        IClusterTopology,
        IClusterChanges,
        INodeHealth,
        INodeDrain
{
    public Exception? Fault { get; set; }

    public Key? LastKey { get; private set; }

    public string? Problem { get; set; }

    public string? WriteProblem { get; set; }

    public bool IsGone { get; set; }

    /// <summary>What the member says of itself.</summary>
    public NodeStatus? Node { get; set; }

    public CopyCount Copies { get; set; } = new(3, 3);

    public bool IsDraining { get; private set; }

    public ValueTask<ClusterStatus> StatusAsync(CancellationToken cancellationToken = default) =>
        Answer(
            new ClusterStatus(
                "c",
                "1.7",
                "n1",
                true,
                "All is well.",
                3,
                1,
                1,
                1,
                [new MemberStatus("n1", "z1", 1, "127.0.0.1:1", null, null, 16384, true, null, Node)]
            )
        );

    public ValueTask<RingStatus> RingAsync(CancellationToken cancellationToken = default) =>
        Answer(new RingStatus("1.7", 16384, [new SlotRange(0, 16383, ["n1"])]));

    public ValueTask<HintsReport> HintsAsync(CancellationToken cancellationToken = default) =>
        Answer(new HintsReport([new KeptHints("n2", "n3", 5, 700, 12.5)], ["n4"]));

    public ValueTask<RepairReport> RepairAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        Answer(Repair(slot, isOrdered: false));

    public ValueTask<RepairReport> RepairNowAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        Answer(Repair(slot, isOrdered: true));

    public ValueTask<KeyPlacement> PlacementAsync(Key key, CancellationToken cancellationToken = default)
    {
        LastKey = key;
        return Answer(new KeyPlacement(42, ["n1"], ["n2"]));
    }

    public TimeSpan? LastSpan { get; private set; }

    public ValueTask<HistoryReport> HistoryAsync(TimeSpan last, CancellationToken cancellationToken = default)
    {
        LastSpan = last;
        return Answer(
            new HistoryReport(
                [
                    new NodeHistory(
                        "n1",
                        10,
                        [new NodeSample(DateTimeOffset.UnixEpoch, 1.5, 2, 0, 0.001, 0.01, 0.25, 700, 800, 900)],
                        [new NodeEvent(DateTimeOffset.UnixEpoch, "warning", "hints", 1203, "So it went.")]
                    ),
                ],
                ["n4"]
            )
        );
    }

    public ValueTask<CopiesReport> CopiesAsync(Key key, CancellationToken cancellationToken = default)
    {
        LastKey = key;
        return Answer(
            new CopiesReport(
                42,
                false,
                [
                    new OwnerCopy(
                        "n1",
                        null,
                        false,
                        "ab",
                        "no write",
                        [new CopyVersion("n1:7@5+0", DateTimeOffset.UnixEpoch, false, 5, "text/plain", null)]
                    ),
                    new OwnerCopy("n2", "It is away.", false, null, "", []),
                ]
            )
        );
    }

    public KeyChange? LastChange { get; private set; }

    public ValueTask<KeysReport> KeysAsync(CancellationToken cancellationToken = default) =>
        Answer(new KeysReport(true, "Every member seals with 5f0c0b1e.", [new MemberKeys("n1", ["5f0c0b1e"], true, false, null)]));

    public ValueTask<KeysReport> ChangeKeysAsync(KeyChange change, CancellationToken cancellationToken = default)
    {
        LastChange = change;
        return Answer(new KeysReport(change.Key != "refused", "So it went.", []));
    }

    public ForceOrder? LastOrder { get; private set; }

    public ValueTask<TopologyReport> TopologyAsync(CancellationToken cancellationToken = default) =>
        Answer(
            new TopologyReport(
                "c",
                "1.7",
                "n1",
                true,
                "All is well.",
                3,
                2,
                2,
                [new TopologyMember("n1", "z1", 1, "127.0.0.1:1", null, null, true, "ab", "ab", "1.7", false)],
                [new TopologyPolicy("a:", "lww")]
            )
        );

    public ValueTask<TopologyHistory> TopologyHistoryAsync(CancellationToken cancellationToken = default) =>
        Answer(new TopologyHistory("1.7", [new TopologyDecision("1.7", DateTimeOffset.UnixEpoch, "n1", "The cluster was founded.")]));

    public ValueTask<ForceReport> ForceTopologyAsync(ForceOrder order, CancellationToken cancellationToken = default)
    {
        LastOrder = order;
        return Answer(new ForceReport(true, "So it went.", "2.8", ["n1"], ["n2"]));
    }

    public ChangeOrder? LastChanges { get; private set; }

    public ValueTask<ChangeReport> ChangeAsync(ChangeOrder order, CancellationToken cancellationToken = default)
    {
        LastChanges = order;
        return Answer(
            new ChangeReport(
                true,
                "So it went.",
                "1.8",
                order.Changes,
                new ChangePlan(
                    3,
                    2,
                    1,
                    700,
                    1.5,
                    0,
                    0,
                    0,
                    0,
                    0,
                    0,
                    [new PlannedMember("n1", 5, 7, 2, 0, 700, 0, null)],
                    ["Nothing moves to n4 before it runs."]
                )
            )
        );
    }

    public ValueTask<MovesReport> MovesAsync(CancellationToken cancellationToken = default) =>
        Answer(
            new MovesReport(
                "1.8",
                false,
                "It moves.",
                1,
                2,
                3,
                700,
                1.5,
                ["n2"],
                ["n1 is away."],
                [new MovingMember("n1", "present", 5, 2, 1, 700, true)]
            )
        );

    public ValueTask<DrainReport> DrainReportAsync(CancellationToken cancellationToken = default) =>
        Answer(new DrainReport("n1", IsDraining, 2, 345));

    public ValueTask<DrainReport> DrainAsync(CancellationToken cancellationToken = default)
    {
        IsDraining = Fault is null;
        return DrainReportAsync(cancellationToken);
    }

    public ValueTask<DrainReport> ResumeAsync(CancellationToken cancellationToken = default)
    {
        IsDraining = false;
        return DrainReportAsync(cancellationToken);
    }

    private static RepairReport Repair(int? slot, bool isOrdered) =>
        new(
            1,
            0,
            0,
            [
                new NodeRepair(
                    "n1",
                    slot ?? 16384,
                    2,
                    0,
                    1,
                    30.5,
                    4096,
                    0.5,
                    0.25,
                    0.125,
                    3,
                    4,
                    5,
                    1,
                    new ScrubProgress(0.5, 6, 7, 8),
                    [new PeerRepair("n2", false, isOrdered, 1.5, 0.25, 2, 0, 5, 6, 700, 800, null, "ab")]
                ),
            ],
            ["n4"]
        );

    private ValueTask<T> Answer<T>(T answer) => Fault is null ? ValueTask.FromResult(answer) : ValueTask.FromException<T>(Fault);
}
