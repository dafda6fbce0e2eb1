using Toystore.Core.Versions;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// Under last-write-wins a write never loses to an earlier one that it could have known, and no read shows an older write than it must know
/// of.
/// </summary>
internal sealed class LastWriteWins(IClusterUnderTest cluster, History history) : IOracle
{
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(2); // after trouble, until all nodes have found the log's leader

    public void FirstStored(StoredDot stored, WriteOp? write)
    {
        if (write is { IsLastWrite: true, Dots.Count: > 1 })
        {
            foreach (var later in history.Of(write.Key).Writes)
            {
                CheckAgain(write, later);
            }
        }
    }

    public void Ended(Operation operation)
    {
        switch (operation)
        {
            case ReadOp read:
                Check(read);
                break;
            case WriteOp { IsLastWrite: true, Told: Told.Done } write when write.Dots.Count > 0:
                Check(write);
                foreach (var earlier in history.Of(write.Key).Writes)
                {
                    CheckAgain(earlier, write);
                }

                break;
            default:
                break;
        }
    }

    private void Check(ReadOp read)
    {
        foreach (var finding in read.Findings)
        {
            var problem = finding switch
            {
                { Kind: FindingKind.Several } => $"More than one value of a key whose last write wins: {read}.",
                { Kind: FindingKind.Outrun, By: WriteOp { IsDelete: false } by }
                    when finding.Proof?.By is not ReadOp earlier || earlier.Client != read.Client =>
                    $"An older write outran a later one: {read}, which must know of {by}; that is later than {finding.Value}.",
                _ => null,
            };
            if (problem is not null)
            {
                cluster.Violations.Add(
                    FailureKind.Causality,
                    nameof(LastWriteWins),
                    $"{problem} {history.Ledger.Whereabouts(finding.Value)}"
                );
            }
        }
    }

    // What somebody had read before another write began is older than that one, however often it has to be minted.
    private void CheckAgain(WriteOp read, WriteOp later)
    {
        if (
            read != later
            && read.Group == later.Group
            && later.Group != Group.Unknown
            && read is { Attempts: 1, Dots.Count: > 1 }
            && later is { Outcome: WriteOutcome.Done { StandIns: 0 }, Dots.Count: > 0 }
            && read.Highest.CompareTo(later.Highest) > 0
            && read.Facts.Exists(fact => fact is { By: ReadOp, IsWhole: true } && fact.Group == later.Group && fact.Known < later.Begin)
            && !history.Expectations.IsClockToBlame(later, read.Highest)
        )
        {
            cluster.Violations.Add(
                FailureKind.Causality,
                nameof(LastWriteWins),
                $"A write that had been read was brought above one that began later: {read} is above {later}. {history.Ledger.Whereabouts(later)}"
            );
        }
    }

    // Its W owners and those of the earlier one overlap: one of them told its coordinator of the earlier dot, and it was minted above that.
    // While a slot moves, the owners beside a stand-in may be new ones, which know no earlier write.
    private void Check(WriteOp write)
    {
        var told =
            history.IsElastic && write.Outcome is WriteOutcome.Done { StandIns: > 0 } done
                ? write.Needed - done.StandIns
                : write.OwnersTold;
        if (
            history.Expectations.In(write.Group).LastWrite(history.Of(write.Key), told, write.Begin, isRead: false) is not { } last
            || last.Write == write
            || write.Highest.CompareTo(last.Proof.Floor) > 0
            || history.Expectations.IsClockToBlame(write, last.Proof.Floor)
            || history.Expectations.MayBeReplacedFromBehind(history.Of(write.Key), last.Write, last.Proof.Floor)
            || IsReplaced(write, last.Proof.Floor)
            || IsConcurrentWithLog(write, last.Proof.Floor)
        )
        {
            return;
        }

        cluster.Violations.Add(
            FailureKind.Causality,
            nameof(LastWriteWins),
            $"A write lost to an earlier one: {write} was acknowledged after {last.Write} had been, which {last.Proof.Copies} owners hold at {last.Proof.Floor}, and has the lower dot. {history.Ledger.Whereabouts(last.Write)}"
        );
    }

    // A write that has gone on without the log cannot know a write that only the log has.
    private bool IsConcurrentWithLog(WriteOp write, Dot earlier) =>
        earlier.Actor.Node == default && write.Highest.Actor.Node != default && !(cluster.TogetherSince < write.BeganAt - Settling);

    // A write that reaches its owners late may have been replaced by then, by one that had seen it and is above the earlier one.
    private bool IsReplaced(WriteOp write, Dot earlier) =>
        history
            .Ledger.OwnersOf(write.Key)
            .Select(owner => history.Ledger.Visible(owner, write.Key).Container)
            .Any(now => now.LastWrite is { } last && last.Dot.CompareTo(earlier) > 0 && now.Context.Covers(write.Highest));
}
