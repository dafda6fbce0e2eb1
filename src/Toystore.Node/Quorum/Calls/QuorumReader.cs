using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Quorum;

/// <summary>The result of a quorum read.</summary>
/// <param name="Container">The merged content of R owners, or of members that stand in for them; null if too few answered.</param>
/// <param name="Answers">The number of answers.</param>
/// <param name="StandIns">The number of stand-ins among those that answered or, if owners differed, among the members that the merged
/// content was written back to.</param>
/// <param name="Detail">The first problem, in words.</param>
internal readonly record struct QuorumReading(Container? Container, int Answers, int StandIns, string Detail)
{
    /// <summary>The topology under which the read has to start again; set if that is why there is no container.</summary>
    public Newer Newer { get; init; }

    /// <summary>The reason why there is no container, if it is not that too few owners can be reached; null otherwise.</summary>
    public WriteOutcome.NotDone? Transient
    {
        get => Newer.IsThere ? Refusals.OwnersChanged : field;
        init;
    }

    /// <summary>True if an owner's digest differed, and its container did not arrive in time.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The merged content of owners that differ, if a disk that is full or read-only has refused it; null otherwise.</summary>
    public Container? Refused { get; init; }

    /// <summary>True if this node is an owner, and the others have decided without its copy, which may hold more.</summary>
    public bool LacksOwnCopy { get; init; }

    /// <summary>Returns the outcome of a failed read, given the number of answers that it needed.</summary>
    public ReadOutcome.Unavailable Failure(int needed) =>
        new(needed, Answers, Transient?.Detail ?? Detail) { IsTransient = Transient is not null };
}

/// <summary>
/// Performs quorum reads on an owner or, if no owner can be reached, on any other member. If owners differ, their merged content is written
/// back before it is returned, so that no later quorum read knows less (monotonic reads). The read does not wait for the write-back if R +
/// W &lt;= N, which promises nothing of the kind, or if stand-ins had to answer.
/// </summary>
/// <remarks>
/// While a slot moves, the owners that answer its reads change. So W of the old owners and W of the new ones have to hold whatever a read
/// shows, even if all answers agree (docs/protocols/moves.md, rule 6). Often they do already: an owner in both sets counts in both.
/// <para>
/// A write that only a few owners had room for cannot be written back. No read has shown it, so the other owners answer without it.
/// </para>
/// </remarks>
internal sealed class QuorumReader(
    CurrentCluster current,
    NodeCounters counters,
    Replica replica,
    DiskCheck diskCheck,
    Hedges hedges,
    Reach reach,
    ExtendedReadServices extendedReadServices,
    QuorumWriteCallServices quorumWriteCallServices,
    NodeLimits limits,
    TimeProvider time,
    ReadCallPool readCalls,
    RecordHealing healing
)
{
    private const int RepairsInTimeoutMin = 8;
    private const int RepairsInTimeoutMax = 32;

    /// <summary>The number of keys that are being repaired in the background.</summary>
    public int Healing => healing.Count;

    /// <summary>
    /// Accepts the loss of a key's only copy, so that the key counts as empty from now on. Returns false if a part of it is left, or if
    /// other owners might have it.
    /// </summary>
    public async ValueTask<bool> GiveUpAsync(ClusterSnapshot cluster, Key key, Deadline deadline) =>
        cluster.Ring.AllOwners(Slot.Of(key)).Length == 1
        && await healing.HealAsync(cluster, key, OwnerSet.Of(0), deadline, givesUp: true) == HealingEnd.Whole;

    /// <summary>
    /// Performs the read that precedes a write without a context: asks <paramref name="needed"/> owners what it will supersede. If
    /// fewer answer in part of the time, returns what is known, since such a write is never refused for that. Nothing is written back,
    /// because nobody is shown the result, and values may lack their bytes.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<QuorumReading> AskAsync(ClusterSnapshot cluster, Key key, int needed, bool sloppy, Deadline deadline)
    {
        var until = Deadline.After(deadline.Remaining(time) * 0.75, time);
        var slot = Slot.Of(key);
        var merged = Container.Empty;
        var lacking = default(OwnerSet); // owners whose digests differed, and whose containers have come in no round
        for (var containersOnly = false; ; containersOnly = true)
        {
            var half = Deadline.After(deadline.Remaining(time) / 2, time);
            var own = cluster.PositionToRead(slot) >= 0 ? replica.ReadWithoutValuesAsync(key, CancellationToken.None).AsTask() : null;
            var quorumCall = readCalls.Rent().Begin(cluster, key, needed, sloppy, half, containersOnly, own, CancellationToken.None);
            bool isWhole;
            ReadQuorum heard;
            OwnerSet asked;
            Newer newer;
            try
            {
                isWhole = await quorumCall.DecideAsync() is ReadState.Agreed or ReadState.NeedsRepair;
                heard = quorumCall.Fold();
                asked = quorumCall.Asked;
                newer = quorumCall.Newer;
            }
            finally
            {
                quorumCall.LetGo();
            }

            if (!containersOnly && (!isWhole || heard.StandIns > 0) && !newer.IsThere)
            {
                // An owner that has let half of the time pass is not asked again. But the read may have spent that on waiting for the
                // container behind a digest, and have left another owner unasked.
                var isLate = half.HasPassed(time);
                var question = new ExtendedRead(extendedReadServices, cluster, key, heard, isLate ? until : half);
                (heard, newer) = await question.AskAsync(except: isLate ? asked : default, awaitsSuspects: !isLate && !isWhole);
            }

            merged = containersOnly ? merged.Merge(heard.Merged) : heard.Merged;
            var containers = heard.StandIns;
            for (var owner = 0; owner < cluster.Ring.Owners(slot).Length; owner++)
            {
                if (heard.HasContainerOf(owner))
                {
                    containers++;
                    lacking.Remove(owner);
                }
                else if (heard.LacksContainerOf(owner))
                {
                    lacking.Add(owner);
                }
            }

            // Some owners do not answer, but the others' copies are still needed, and some have perhaps sent only a digest. So ask again
            // for one container fewer, unless that many have already arrived.
            needed--;
            if (isWhole || newer.IsThere || containers >= needed || until.HasPassed(time))
            {
                return new QuorumReading(merged, heard.Answers, heard.StandIns, "") { Newer = newer, IsPartial = lacking.Count > 0 };
            }
        }
    }

    /// <summary>
    /// Reads a key. <paramref name="sloppy"/>: true to ask stand-ins as well if fewer than R owners can be reached.
    /// <paramref name="without"/>: the owners not to ask.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<QuorumReading> ReadAsync(
        ClusterSnapshot cluster,
        Key key,
        int needed,
        bool sloppy,
        Deadline deadline,
        CancellationToken cancellationToken,
        OwnerSet without = default
    )
    {
        Task<HeldContainer>? own = null;
        var slot = Slot.Of(key);
        if (needed == 1 && cluster.PositionToRead(slot) >= 0 && !diskCheck.IsUnverified)
        {
            var reading = replica.ReadAsync(key, CancellationToken.None);
            if (!reading.IsCompletedSuccessfully)
            {
                // The disk has to be read, which may take longer than the request may.
                own = reading.AsTask();
            }
            else if (
                await reading is { Unknowing: false } held
                && cluster.Ring.StageOf(slot) == MoveStage.Settled
                && current.IsSince(slot, cluster.Topology.SinceOf(slot))
            )
            {
                return new QuorumReading(held.Container, 1, 0, "");
            }
        }

        // The read is retried for two reasons:
        // - Some owners have a write that the disks of the others refuse. The retry leaves out the owners that have it.
        // - The first try missed its quorum because owners had lost the record, and they have been repaired since.
        var leftOut = default(OwnerSet);
        string? refusal = null;
        for (var isRetry = false; ; isRetry = true)
        {
            var quorumCall = readCalls
                .Rent()
                .Begin(cluster, key, needed, sloppy, deadline, containersOnly: false, isRetry ? null : own, cancellationToken)
                .Without(leftOut | without);
            try
            {
                switch (await quorumCall.DecideAsync())
                {
                    case ReadState.Agreed:
                        if (quorumCall.Unknowing() is { Count: > 0 } unknowing)
                        {
                            _ = healing.BeginAsync(cluster, key, unknowing);
                        }

                        return
                            cluster.Ring.StageOf(slot) == MoveStage.Settled
                            || IsOnOldAndNewQuorums(cluster, slot, quorumCall.Fold(), needed)
                            ? quorumCall.Reading()
                            : quorumCall.WithLocalCopyNoted(
                                await WriteBackAsync(cluster, key, quorumCall.Fold(), needed, sloppy, deadline)
                            );
                    case ReadState.NeedsRepair:
                        counters.CountReadRepair();
                        var lacking = quorumCall.Unknowing();
                        var repaired = await WriteBackAsync(cluster, key, quorumCall.Fold(), needed, sloppy, deadline);
                        if (lacking.Count > 0)
                        {
                            // The repair needs a fresh read, because the others may have answered this one before the record was lost.
                            _ = healing.BeginAsync(cluster, key, lacking);
                        }

                        if (repaired.Refused is not null && leftOut.Count == 0)
                        {
                            leftOut = OwnersToLeaveOut(cluster, slot, quorumCall.Fold(), needed, sloppy);
                            if (leftOut.Count > 0)
                            {
                                sloppy = false;
                                refusal = repaired.Detail;
                                continue;
                            }
                        }

                        return quorumCall.WithLocalCopyNoted(repaired);
                    default:
                        if (quorumCall.Newer is { IsThere: true } newer)
                        {
                            return quorumCall.Reading() with { Container = null, Detail = quorumCall.Detail, Newer = newer };
                        }

                        if (
                            !isRetry
                            && quorumCall.Unknowing() is { Count: > 0 } lost
                            && await healing.HealAsync(cluster, key, lost, deadline) == HealingEnd.Whole
                        )
                        {
                            counters.CountReadRepair();
                            continue;
                        }

                        return quorumCall.Reading() with
                        {
                            Container = null,
                            Detail = refusal ?? quorumCall.Detail,
                            Transient = quorumCall.Transient(),
                        };
                }
            }
            finally
            {
                quorumCall.LetGo();
            }
        }
    }

    // True if enough old and new owners hold the result that no later read can return an older one, or if the quorums do not promise that.
    private static bool IsOnOldAndNewQuorums(ClusterSnapshot cluster, Slot slot, ReadQuorum read, int needed)
    {
        if (read.Merged.IsEmpty || !MustBeMonotonic(cluster, slot, read, needed))
        {
            return true;
        }

        var holders = HoldersOf(cluster, slot, read);
        return OwnersNeeded.Of(cluster, slot).Missing(holders) == 0;
    }

    // Returns the owners that have the merged content, so that a retry can leave them out; none if the others are no quorum. A strict read
    // cannot leave out this node, because atomic operations write here.
    private static OwnerSet OwnersToLeaveOut(ClusterSnapshot cluster, Slot slot, ReadQuorum read, int needed, bool sloppy)
    {
        var holders = HoldersOf(cluster, slot, read);
        var self = cluster.PositionToRead(slot);
        var areEnough = cluster.Ring.Owners(slot).Length - holders.Count >= needed && cluster.Ring.StageOf(slot) == MoveStage.Settled;
        return areEnough && (sloppy || self < 0 || !holders.Has(self)) ? holders : default;
    }

    private static OwnerSet HoldersOf(ClusterSnapshot cluster, Slot slot, ReadQuorum read)
    {
        var holders = default(OwnerSet);
        for (var owner = 0; owner < cluster.Ring.Owners(slot).Length; owner++)
        {
            if (read.HoldsMerged(owner))
            {
                holders.Add(owner);
            }
        }

        return holders;
    }

    // True if no later read may return less than this one. That is promised if R + W > N and no stand-in has answered.
    private static bool MustBeMonotonic(ClusterSnapshot cluster, Slot slot, ReadQuorum read, int needed)
    {
        var quorums = cluster.Ring.QuorumsOf(slot);
        return needed + quorums.Writes > quorums.Copies && read.StandIns == 0;
    }

    // Returns how long a write-back waits for the stale owners, whose disks may hang. Returns null, for no limit, unless an owner that the
    // read has not asked could take their place.
    private TimeSpan? RepairWaitMax(ClusterSnapshot cluster, Slot slot, ReadQuorum read)
    {
        var owners = cluster.Ring.Owners(slot);
        for (var owner = 0; owner < owners.Length && cluster.Ring.IsSettled(slot); owner++)
        {
            if (!read.HoldsMerged(owner) && !read.IsStale(owner) && reach.IsUp(cluster, owners[owner], Up.Connected))
            {
                // The timeout grows with slow answers, which a bad disk causes too.
                var timeout = limits.Timeout.Ticks;
                var waitTimeout = hedges.In(cluster).Overdue.Ticks;
                return new TimeSpan(Math.Clamp(waitTimeout, timeout / RepairsInTimeoutMax, timeout / RepairsInTimeoutMin));
            }
        }

        return null;
    }

    // Writes the merged content of a read back to the owners that lack it.
    private async ValueTask<QuorumReading> WriteBackAsync(
        ClusterSnapshot cluster,
        Key key,
        ReadQuorum read,
        int needed,
        bool sloppy,
        Deadline deadline
    )
    {
        var slot = Slot.Of(key);
        var promised = MustBeMonotonic(cluster, slot, read, needed);
        var writeQuorum = OwnersNeeded.Of(cluster, slot);
        var repair = WriteBack.Begin(
            quorumWriteCallServices,
            limits,
            cluster,
            key,
            read,
            writeQuorum,
            deadline,
            onlyStale: !promised || cluster.Ring.StageOf(slot) == MoveStage.Settled
        );
        if (!promised)
        {
            return new QuorumReading(read.Merged, read.Answers, read.StandIns, "");
        }

        var written = await repair.DecideAsync(RepairWaitMax(cluster, slot, read));
        if (written.State != WriteState.Done && !written.Newer.IsThere)
        {
            // Not all stale owners could be repaired: any other member will do.
            written = await WriteBack
                .Begin(
                    quorumWriteCallServices,
                    limits,
                    cluster,
                    key,
                    read,
                    writeQuorum,
                    deadline,
                    onlyStale: false,
                    missedCopy: sloppy ? MissedCopy.StandIn : MissedCopy.Leave
                )
                .DecideAsync();
        }

        var isRefusedByDisk = written.Refusal is StoreWrite.Full or StoreWrite.ReadOnly;
        return written.State == WriteState.Done
            ? new QuorumReading(read.Merged, read.Answers, written.StandIns, "")
            : new QuorumReading(
                null,
                read.Answers,
                0,
                $"the owners differ, and their merged value could not be written back: {written.Detail}"
            )
            {
                Newer = written.Newer,
                Transient =
                    written is { State: WriteState.NotDone, Refusal: StoreWrite.Overloaded } ? Refusals.OwnersOverloaded
                    : isRefusedByDisk || reach.LacksWriters(cluster, slot) ? null
                    : Refusals.SlowOwners,
                Refused = !written.Newer.IsThere && isRefusedByDisk ? read.Merged : null,
            };
    }
}
