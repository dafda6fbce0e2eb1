using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in ordering plain reads and writes with rounds (docs/protocols/holds.md).</summary>
internal static class PlainMutations
{
    private const string Order = "src/Toystore.Node/Requests/QuorumCalls/PlainOrder.cs";
    private const string Batch = "src/Toystore.Node/Requests/Plain/RequestBatch.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "set-ignores-holds",
                "A plain write neither leaves notices nor heeds holds.",
                new Edit(Batch, "var notice = order != WriteOrder.None", "var notice = !IsPlanted && order != WriteOrder.None"),
                new Edit(
                    "src/Toystore.Node/Requests/Plain/WriteCoordinator.cs",
                    "var order = isLastWrite",
                    "var order = !IsPlanted && isLastWrite"
                )
            ),
            new(
                "get-ignores-holds",
                "A plain read shows a key that a round holds.",
                new Edit(
                    "src/Toystore.Node/Requests/Plain/ReadCoordinator.cs",
                    "var reading = options.IsOrdered",
                    "var reading = !IsPlanted && options.IsOrdered"
                )
            ),
            new(
                "notices-do-not-count",
                "A copy counts only if its key is free, although a round has waited for it.",
                new Edit(Order, "if (holds.EndNotice(place, notice))", "if (holds.EndNotice(place, notice) && !IsPlanted)")
            ),
            new(
                "every-store-counts",
                "A copy counts although a round may have missed its write.",
                new Edit(Order, "verdict == CopyCounts.Yes ||", "IsPlanted || verdict == CopyCounts.Yes ||")
            ),
            new(
                "unordered-write-minted-again",
                "A write of which too few copies count goes to the leader, and happens twice.",
                new Edit(
                    "src/Toystore.Node/Requests/Plain/WriteSpreader.cs",
                    "if (request.Ordered is not null)",
                    """
                    if (IsPlanted && written is { IsUnordered: true, State: WriteState.Unknown }) { return Refusals.Held; }
                    if (request.Ordered is not null)
                    """
                )
            ),
            new(
                "coordinator-falls-back-alone",
                "An owner without a majority falls back for a node that has one.",
                new Edit(
                    "src/Toystore.Node/Requests/WriteRouter.Ordering.cs",
                    "Order = WriteOrder.Expected",
                    "Order = IsPlanted ? WriteOrder.Preferred : WriteOrder.Expected"
                )
            ),
        }.Select(static mutation => mutation with { From = (int)(Shape.FirstOrderedWholly + Shape.FirstUsual) }),
    ];
}
