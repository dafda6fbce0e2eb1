using System.Globalization;
using Toystore.Core.Versions;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// Promise 1, at the time of the acknowledgement: the reported number of members hold the write or a successor, synced if that was
/// requested. They are owners, or stand-ins for one owner each. A disk that lost the write during the request still counts.
/// A write that may be written behind is judged by the reads that follow it, and by the final copies.
/// </summary>
internal sealed class DurableWhenTold(IClusterUnderTest cluster, History history) : IOracle
{
    public void Ended(Operation operation)
    {
        if (
            operation is not WriteOp { Outcome: WriteOutcome.Done done } write
            || write is { Dots.Count: 0, SeesForItself: true, IsDelete: true }
        ) // a delete that found nothing leaves nothing
        {
            return;
        }

        if (!write.IsQuorumRequest && done.StandIns == 0)
        {
            return;
        }

        var wanted = history.IsElastic ? write.Needed : Math.Max(write.Needed, done.Copies); // one that held it and owns the key no more may have dropped it meanwhile, since all others have it
        var isDurable = done.Durability == WriteDurability.Fsync;
        var best = 0;
        foreach (var dot in DotsOf(write, done))
        {
            best = Math.Max(best, CountHolders(write, write.Group, dot, isDurable));
            if (write.MayHaveFallenBack)
            {
                best = Math.Max(best, CountHolders(write, history.Groups.RegionOf(write.Node), dot, isDurable));
            }
        }

        if (best < wanted)
        {
            cluster.Violations.Add(
                FailureKind.LostWrite,
                nameof(DurableWhenTold),
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"A client was told too early: {write} is done with {done.Copies} copies ({done.Durability.ToString().ToLowerInvariant()}; W = {write.Needed}), and {best} members have it {(isDurable ? "on the platter" : "where a killed process leaves it")}. {history.Ledger.Whereabouts(write)} {(isDurable ? OnPlatters(write) : "")}"
                )
            );
        }
    }

    // A coordinator may have replaced a write by the next one before any disk had it. Whoever holds that one has heard of this one, which
    // the answer names: no dot in its context is higher. A Redis reply has no context, and does not say which node has coordinated:
    // there it is one of the writes that were under way with it.
    private List<Dot> DotsOf(WriteOp write, WriteOutcome.Done done) =>
        write.Dots.Count > 0 ? write.Dots
        : done.Context == default
            ? [.. history.Of(write.Key).Writes.Where(next => next.IsPending || next.EndedAt >= write.SentAt).SelectMany(next => next.Dots)]
        : history.ContextOf(write.Key, done.Context) is { } context && context.Highest != default ? WithLater(write, context.Highest)
        : [];

    // The ledger knows the losses only of dots that were live on a disk. A later dot of the same actor has seen this one.
    private List<Dot> WithLater(WriteOp write, Dot dot) =>
        [dot, .. history.Ledger.DotsOf(write.Key).Where(later => later.Actor == dot.Actor && later.Time > dot.Time)];

    private int CountHolders(WriteOp write, Group group, Dot dot, bool isDurable)
    {
        var holders = 0;
        var missing = new List<int>();
        var owners = history.Ledger.HoldersOf(write.Key, group).ToList();
        foreach (var owner in owners)
        {
            var record = isDurable ? history.Ledger.Synced(owner, write.Key) : history.Ledger.Visible(owner, write.Key);
            var excused = history
                .Ledger.LossesOf(dot)
                .Any(loss => loss.Node == owner && loss.Moment > write.AttemptBegan && !(isDurable && loss.How == DiskLoss.PowerCut));
            if (record.StateOf(dot) != DotState.Unheard || excused)
            {
                holders++;
            }
            else
            {
                missing.Add(owner);
            }
        }

        if (history.IsElastic)
        {
            // One that was removed is stood in for under the name of an owner that is there.
            var others = history
                .Ledger.KeepersOf(write.Key, dot, isDurable)
                .Select(each => each.Holder)
                .Where(missing.Contains)
                .Distinct()
                .Count();
            return holders + others + history.Ledger.HintLossesOf(dot).Count(loss => loss.Moment > write.AttemptBegan);
        }

        // An owner keeps nothing in the place of another one, and nobody stands in for two.
        var keepers = history.Ledger.KeepersOf(write.Key, dot, isDurable).Where(each => !owners.Contains(each.Holder)).ToList();
        var lost = history
            .Ledger.HintLossesOf(dot)
            .Count(loss => loss.Moment > write.AttemptBegan && !(isDurable && loss.How == DiskLoss.PowerCut));
        return holders + Math.Min(missing.Count, Matched(missing, keepers, []) + lost);
    }

    // Returns the number of these owners that can each be matched with a different stand-in.
    private static int Matched(IReadOnlyList<int> owners, List<(int Holder, int Owner)> keepers, HashSet<int> used)
    {
        if (owners.Count == 0)
        {
            return 0;
        }

        IReadOnlyList<int> rest = [.. owners.Skip(1)];
        var best = Matched(rest, keepers, used);
        foreach (var (holder, owner) in keepers)
        {
            if (owner == owners[0] && used.Add(holder))
            {
                best = Math.Max(best, 1 + Matched(rest, keepers, used));
                used.Remove(holder);
            }
        }

        return best;
    }

    private string OnPlatters(WriteOp write) =>
        "On the platters: "
        + string.Join(
            "; ",
            history
                .Ledger.OwnersOf(write.Key)
                .Select(owner =>
                    string.Create(CultureInfo.InvariantCulture, $"n{owner + 1:x} {history.Ledger.Synced(owner, write.Key).Container}")
                )
        )
        + ".";
}
