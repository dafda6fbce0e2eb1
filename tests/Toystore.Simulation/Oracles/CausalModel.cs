using Toystore.Core.Versions;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// Promise 2: concurrent writes are never silently dropped, and what was replaced stays so. Compares reads with the causal model
/// (<see cref="Expectations"/>), and checks that the context in the answer to a write covers that write.
/// </summary>
internal sealed class CausalModel(IClusterUnderTest cluster, History history) : IOracle
{
    public void Ended(Operation operation)
    {
        if (operation is WriteOp { Attempts: 1, Dots: [var dot], Outcome: WriteOutcome.Done done } written)
        {
            CheckCovered(written, dot, done.Context);
        }

        switch (operation)
        {
            case ReadOp read:
                foreach (var finding in read.Findings)
                {
                    if (Problem(read, finding) is { } problem)
                    {
                        cluster.Violations.Add(
                            FailureKind.Causality,
                            nameof(CausalModel),
                            $"{problem} {history.Ledger.Whereabouts(finding.Value)}"
                        );
                    }
                }

                break;
            case WriteOp { Told: Told.Done, IsLastWrite: false, MayBeReplaced: false } write:
                CheckNotSwallowed(write);
                break;
            default:
                break;
        }
    }

    private static string? Problem(ReadOp read, Finding finding) =>
        finding switch
        {
            { Kind: FindingKind.Missing, Proof.By: ReadOp earlier } when earlier.Client != read.Client =>
                $"A value vanished: {earlier} showed {finding.Value}, nobody who may have seen it has written since, and {read} does not show it.",
            { Kind: FindingKind.Vanished } =>
                $"A value vanished, and what may have replaced it with it: {read}, and that is neither {finding.Value} nor a write whose client may have seen it.",
            { Kind: FindingKind.Returned, By: WriteOp { IsDelete: false } by } =>
                $"A value that was replaced came back: {finding.Value} was replaced by {by}, and {read} shows it.",
            { Kind: FindingKind.Returned, By: ReadOp earlier } when earlier.Client != read.Client =>
                $"A value that was gone came back: {earlier} had seen {finding.Value} replaced, and {read} shows it.",
            { Kind: FindingKind.Uncovered } =>
                $"A context does not cover what came with it: whoever writes with that of {read} does not replace {finding.Value}.",
            _ => null,
        };

    // The context of an answer leaves the write out only if it would also cover an unseen one of the same actor (decision 0006).
    private void CheckCovered(WriteOp write, Dot dot, ContextToken context)
    {
        if (
            history.ContextOf(write.Key, context) is { } seen
            && !seen.Covers(dot)
            && history
                .Of(write.Key)
                .Writes.SelectMany(static other => other.Dots)
                .All(other => other.Actor != dot.Actor || other.Time >= dot.Time || seen.Covers(other))
        )
        {
            cluster.Violations.Add(
                FailureKind.Causality,
                nameof(CausalModel),
                $"A context does not cover its write: whoever writes with the answer to {write} does not replace it."
            );
        }
    }

    // An owner whose context covers the write, but that lacks its value, believes that it was replaced.
    private void CheckNotSwallowed(WriteOp write)
    {
        var key = history.Of(write.Key);
        if (
            write.IsDelete
            || write.ExpiresAt is not null
            || write.Dots.Count != 1
            || history.Ledger.LossesOf(write.Dots[0]).Count > 0
            || key.Pending.Exists(other => other.MayReplace(write))
        )
        {
            return;
        }

        foreach (var owner in history.Ledger.OwnersOf(write.Key))
        {
            if (history.Ledger.Visible(owner, write.Key).StateOf(write.Dots[0]) == DotState.Replaced)
            {
                cluster.Violations.Add(
                    FailureKind.Causality,
                    nameof(CausalModel),
                    $"A write was swallowed: an owner takes {write} for replaced, and nobody who may have seen it has written. {history.Ledger.Whereabouts(write)}"
                );
            }
        }
    }
}
