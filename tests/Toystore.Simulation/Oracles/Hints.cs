using System.Globalization;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Workloads;
using Toystore.Simulation.Worlds;
using Toystore.Storage;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// Checks stand-ins (Dynamo §4.6). None is used for a strict request, or for an owner that was reachable throughout, and one without a hint
/// never counts for a read. A hint is not removed before its owner has stored it. After the faults end, all hints are delivered in bounded
/// time, and <see cref="AcknowledgedWritesSurvive"/> checks that nothing is missing.
/// </summary>
internal sealed class Hints(IClusterUnderTest cluster, History history) : IOracle
{
    /// <summary>The time allowed for delivery after all faults have ended. A failed delivery is retried after half a minute.</summary>
    public static readonly TimeSpan Bound = TimeSpan.FromSeconds(90);

    // The time after a fault for which a node may still consider another one unreachable.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public void Ended(Operation operation)
    {
        switch (operation)
        {
            case WriteOp { Outcome: WriteOutcome.Done { StandIns: > 0 } } write:
                Check(write);
                break;
            case ReadOp { Outcome.StandIns: > 0 } read:
                Check(read);
                break;
            default:
                break;
        }
    }

    // The owner has it on the platter before its holder forgets it; unless its disk was replaced, or garbled, after that.
    public void HintRemoved(int holder, StoreKey place, Container held)
    {
        var owner = history.Ledger.IndexOf(place.Target);
        if (history.Ledger.WasReplaced(owner) || history.Ledger.IsUnknowing(owner, place.Key))
        {
            return;
        }

        if (cluster.Regions is { CutOff: not null } && MayHaveExpired(holder, owner, place))
        {
            return;
        }

        if (history.IsElastic)
        {
            CheckThatOwnersHave(holder, owner, place, held);
            return;
        }

        var there = history.Ledger.Synced(owner, place.Key);
        foreach (var sibling in held.Siblings)
        {
            if (
                there.IsReadable
                && there.StateOf(sibling.Dot) == DotState.Unheard
                && history.Ledger.LossesOf(sibling.Dot).All(loss => loss.Node != owner || loss.How == DiskLoss.PowerCut)
            )
            {
                cluster.Violations.Add(
                    FailureKind.LostWrite,
                    nameof(Hints),
                    $"n{holder + 1:x} has removed what it kept of {place.Key} for {place.Target}, and that has not {sibling.Dot} on its disk ({there.Container})."
                );
            }
        }
    }

    // Hints for another region end with their age limit. Anti-entropy then has to deliver their writes.
    private bool MayHaveExpired(int holder, int owner, StoreKey place) =>
        history.Groups.RegionOf(holder) != history.Groups.RegionOf(owner)
        && history.Ledger.AgeOfHint(holder, place) > LongCut.Day - cluster.ClockSkewMax;

    // The owner must have the hint's content. If it is a former owner, a write quorum of the current ones must have it, or hints for it.
    private void CheckThatOwnersHave(int holder, int owner, StoreKey place, Container held)
    {
        var needed = cluster.Ring.Voters.QuorumsOf(Slot.Of(place.Key)).Writes;
        var owners = history.Ledger.OwnersOf(place.Key).Where(owner => !history.Ledger.IsRetired(owner)).ToList();
        foreach (var sibling in held.Siblings)
        {
            var dot = sibling.Dot;
            if (
                owners.Contains(owner)
                && history.Ledger.Synced(owner, place.Key) is { IsReadable: true } own
                && own.StateOf(dot) != DotState.Unheard
            )
            {
                continue;
            }

            var holders = Enumerable
                .Range(0, cluster.Nodes)
                .Count(node =>
                    history.Ledger.Synced(node, place.Key) is { IsReadable: true } there && there.StateOf(dot) != DotState.Unheard
                );
            var keepers = history.Ledger.KeepersOf(place.Key, dot, synced: true).Select(each => each.Owner).Distinct().Count();
            if (holders + keepers + history.Ledger.LossesOf(dot).DistinctBy(loss => loss.Node).Count() < Math.Min(needed, owners.Count))
            {
                cluster.Violations.Add(
                    FailureKind.LostWrite,
                    nameof(Hints),
                    $"n{holder + 1:x} has removed what it kept of {place.Key} for {place.Target}, and too few members have {dot} on their disks ({string.Join("; ", owners.Select(owner => $"n{owner + 1:x} {history.Ledger.Synced(owner, place.Key).Container}"))})."
                );
            }
        }
    }

    public async Task RepairedAsync()
    {
        var until = cluster.Loop.Now + Bound.Ticks;
        while (history.Ledger.AnyHints)
        {
            if (cluster.Loop.Now >= until)
            {
                cluster.Violations.Add(
                    FailureKind.Convergence,
                    nameof(Hints),
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"Owners have not been given what was kept for them within {Bound.TotalSeconds:0} s after everything was mended: {history.Ledger.Hints}."
                    )
                );
                return;
            }

            await cluster.Loop.PassAsync(Pause);
        }

        history.Drained();
    }

    private void Check(WriteOp write)
    {
        if (write.Options.Sloppy == false || write.Options.Precondition is not null)
        {
            Report($"A write was to count owners only, and others were counted: {write}.");
        }

        if (cluster.TogetherSince is { } since && since + Grace < write.SentAt)
        {
            Report(
                $"Others were counted in the place of owners that could be reached all the time, so that who reads from owners may miss it: {write}. {history.Ledger.Whereabouts(write)}"
            );
        }
    }

    private void Check(ReadOp read)
    {
        if (read.Options.Sloppy == false)
        {
            Report($"A read was to ask owners only, and others answered: {read}.");
        }

        // A hint with a tombstone is an answer too, so the values of the read are not enough to decide.
        var keepers = history.Ledger.KeepersSince(read.Key, read.Begin);
        if (keepers < read.Outcome!.StandIns)
        {
            Report(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"That a member has nothing in the place of an owner is no answer, and was counted as one: {read}, and {keepers} members have kept anything of that key since it began."
                )
            );
        }
    }

    private void Report(string text) => cluster.Violations.Add(FailureKind.Outcome, nameof(Hints), text);
}
