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

/// <summary>Sends a write to its owners, and determines its outcome.</summary>
/// <remarks>
/// To <em>mint</em> a write is to give it its dot. A write is minted again if its dot is below an owner's last write, or below an owner's
/// <em>mark</em>: the clock reading up to which that owner refuses new writes.
/// </remarks>
internal sealed class WriteSpreader(
    RecentWaits? waits,
    Replica replica,
    HintStore hintStore,
    MissedCopies hints,
    Followers followers,
    Reach reach,
    TopologyLearner learner,
    StoreRefusals storeRefusals,
    QuorumWriteCallServices quorumWriteCallServices,
    NodeLimits limits,
    TimerWheel wheel,
    TimeProvider time
)
{
    // A write whose dot is below another owner's last write or mark gets a higher dot. Needing more tries than this means that the clock is
    // badly wrong.
    private const int RemintsMax = 3;

    private const string MovedMeanwhile = "The key's slot moved during the write, and an earlier write of the key may still be visible.";

    private static readonly WriteOptions Plain = new() { Policy = ConflictPolicy.LastWriteWins, OmitsContext = true };

    // Whether a write that was sent has to be sent again with a higher dot.
    private enum Remint
    {
        NotNeeded,
        AboveLastWrite, // an owner holds a write with a higher dot, which would win
        AboveMark, // this node's clock is behind, so owners have refused the dot
        Impossible, // a higher dot is needed, but this node no longer writes in the same place
    }

    /// <summary>
    /// Gives a write its dot, and has W owners store it. <paramref name="before"/>: the first try, if the owners have been asked already.
    /// <paramref name="minted"/>: called with the dot of each try.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<WriteAttempt> SpreadAsync(
        CoordinatedWrite request,
        ClientWrite write,
        FirstTry? before = null,
        Action<Dot>? minted = null
    )
    {
        // An owner in another group is no stand-in: the dot of its hint would cover the writes that it has made in its own copy.
        if (!request.Cluster.Owns(request.Slot) && request.Cluster.Whole.Owns(request.Slot))
        {
            return Refusals.TooFewVoters;
        }

        // Step 6 of a PUT (quorum-requests.md): the other owners get the new version while this node stores it.
        var durability = request.Options.Durability ?? limits.Durability;
        for (var attempt = 0; ; attempt++)
        {
            var begun = request.Cluster;
            var inPlaceOf = begun.PositionOfSelf(request.Slot) < 0 ? OwnerToStandInFor(request) : -1;
            var began = time.GetTimestamp();
            var local = before?.Local ?? await WriteHereAsync(request, write, durability.ToStore(), inPlaceOf);
            if (local.Refusal != CopyRefusal.None)
            {
                return await RefuseAsync(request, write, local, isFirstTry: attempt == 0);
            }

            minted?.Invoke(local.Newest);
            if (write.Covers == Coverage.Held)
            {
                // Others may now read this try and build on it, so retries must not replace more than it did.
                write = write with { Seen = local.Seen, Covers = Coverage.Seen };
            }

            var store = new PeerRequest.Store(
                request.Key,
                local.Result,
                durability.ToStore(),
                TellHigher: request.OwnerMayHaveHigherDot,
                Completes: false
            )
            {
                Newest = local.Newest,
            };
            var written = await Send(request, store, local, inPlaceOf, before?.Answers).DecideAsync();
            before = null;
            waits?.NoteDisk(request.Key, began);
            if (written.Newer.IsThere && written.State != WriteState.Done)
            {
                if (written.State == WriteState.NotDone && attempt == 0 && await learner.IsOvertakenAsync(written.Newer, request.Deadline))
                {
                    return WriteAttempt.StartAgain;
                }

                (request, written) = await SendToNewOwnersAsync(request, store, written);
            }

            if (written.State != WriteState.NotDone)
            {
                followers.Send(request.Cluster, request.Slot, store);
            }

            switch (attempt < RemintsMax ? RemintAfter(request, begun, local.Newest, written) : Remint.NotNeeded)
            {
                case Remint.AboveLastWrite:
                    write = write with { Above = written.Higher };
                    break;
                case Remint.AboveMark:
                    // The second try covers the first, which some owners may hold by now. If the first was replaced already, it has taken
                    // effect, and is not repeated.
                    replica.Adopt(written.TooLow);
                    write = write with { Above = written.TooLow, Replaces = local.Newest };
                    break;
                case Remint.Impossible:
                    return new WriteOutcome.Unknown(request.Needed.Most, written.Stored, MovedMeanwhile);
                default:
                    return written.State == WriteState.NotDone && attempt > 0
                        ? Superseded(request, write, written.Detail)
                        : Outcome(request, write, local, written, durability);
            }
        }
    }

    /// <summary>
    /// Writes one record of a set by itself, and notes its dots. <paramref name="before"/>: the try of the whole set, if there was one.
    /// </summary>
    public ValueTask<WriteAttempt> WriteRecordAsync(ClusterSnapshot cluster, WriteSet set, int index, OwnersNeeded needed, FirstTry? before)
    {
        var write = set.Writes[index] with { Since = 0, Permit = null };
        var quorums = cluster.Ring.QuorumsOf(set.Slot);
        var request = new CoordinatedWrite(
            cluster,
            set.Places[index].Key,
            set.Places[index].Slot,
            write.Value,
            set.Options,
            needed,
            quorums,
            Sloppy: true,
            set.Deadline
        );
        return SpreadAsync(request, write, before, dot => set.Dots[index] = dot);
    }

    /// <summary>
    /// Resends an acknowledged write to an owner that missed it, or keeps a hint. Writes are not resent one by one to an owner that is
    /// overloaded, nor to one that is down, unless another member can stand in for it.
    /// </summary>
    public void BringMissed(ClusterSnapshot cluster, NodeId owner, PeerRequest.Store store, PeerReply? reply, Deadline deadline)
    {
        var hasStandIn = cluster.Ring.PreferenceList(Slot.Of(store.Key)).StandIns.GetEnumerator().MoveNext();
        if ((reply is PeerReply.Unreachable && !hasStandIn) || reply is PeerReply.Overloaded || deadline.HasPassed(time))
        {
            hints.Keep(store, owner);
        }
        else
        {
            Resend(cluster, store, owner);
        }
    }

    private void Resend(ClusterSnapshot cluster, PeerRequest.Store store, NodeId owner)
    {
        var slot = Slot.Of(store.Key);
        var request = PlainWrite(cluster, store.Key, slot, null, Deadline.After(limits.Timeout, time));
        var quorumCall = Begin(request, store);
        var owners = cluster.Ring.AllOwners(slot);
        for (var position = 0; position < owners.Length; position++)
        {
            if (owners[position] != owner)
            {
                quorumCall.Holds(position); // enough owners hold it already
            }
        }

        quorumCall.Send(owners.IndexOf(owner));
        _ = quorumCall.DecideAsync().AsTask();
    }

    // Returns the result of a write that this node's own copy has refused.
    private async ValueTask<WriteAttempt> RefuseAsync(CoordinatedWrite request, ClientWrite write, LocalWrite local, bool isFirstTry)
    {
        if (isFirstTry && local.Refusal is CopyRefusal.Overtaken or CopyRefusal.Changed)
        {
            return WriteAttempt.StartAgain;
        }

        var refused = storeRefusals.Refused(local, await local.Stored);
        return isFirstTry ? refused : Superseded(request, write, refused.Detail);
    }

    // Sends a write to the other owners, and counts this node's copy among theirs. `answers`: those to the try of its whole set.
    private QuorumWriteCall Send(
        in CoordinatedWrite request,
        PeerRequest.Store store,
        in LocalWrite local,
        int inPlaceOf,
        PeerReply?[]? answers
    )
    {
        var self = request.Cluster.PositionOfSelf(request.Slot);
        var quorumCall = Begin(request, store);
        if (self < 0)
        {
            quorumCall.FollowInPlaceOf(inPlaceOf, local.Stored);
        }

        SendToOthers(request, quorumCall, self, answers);
        if (self >= 0)
        {
            quorumCall.Follow(self, local.Stored);
        }

        return quorumCall;
    }

    // `begun`: the topology under which the dot was minted.
    private Remint RemintAfter(in CoordinatedWrite request, ClusterSnapshot begun, Dot minted, in WriteResult written)
    {
        if (written.State != WriteState.Done)
        {
            var isClockBehind = written.TooLow.Value > 0;
            return isClockBehind && CanRemint(request, begun) && !request.Deadline.HasPassed(time) ? Remint.AboveMark : Remint.NotNeeded;
        }

        // An equal reading may lose, because ties are broken by actor.
        if (written.Higher < minted.Time)
        {
            return Remint.NotNeeded;
        }

        return written.Higher != default && CanRemint(request, begun) ? Remint.AboveLastWrite : Remint.Impossible;
    }

    // A second mint replaces the first, so this node must still write in the same place: as an owner, or as a stand-in.
    private bool CanRemint(in CoordinatedWrite request, ClusterSnapshot begun)
    {
        var wasOwner = begun.PositionOfSelf(request.Slot) >= 0;
        return wasOwner ? request.Cluster.Owns(request.Slot) : !request.Cluster.Whole.Owns(request.Slot) && OwnerToStandInFor(request) >= 0;
    }

    private static CoordinatedWrite PlainWrite(ClusterSnapshot cluster, Key key, Slot slot, Value? value, Deadline deadline) =>
        new(cluster, key, slot, value, Plain, OwnersNeeded.Of(cluster, slot), cluster.Ring.QuorumsOf(slot), Sloppy: true, deadline);

    // The owners have changed while the write was on its way. The same container, with the same dot, goes to the key's current owners:
    // merging it twice is the same as merging it once.
    private async ValueTask<(CoordinatedWrite Request, WriteResult Written)> SendToNewOwnersAsync(
        CoordinatedWrite request,
        PeerRequest.Store store,
        WriteResult written
    )
    {
        while (
            written.State != WriteState.Done
            && written.Newer.IsThere
            && await learner.LearnAsync(written.Newer, request.Deadline) is { } newer
        )
        {
            newer = request.Cluster.ContinueIn(newer, request.Key);
            request = request with { Cluster = newer, Needed = OwnersNeeded.Of(newer, request.Slot, request.Options.W) };
            var quorumCall = Begin(request, store);
            var self = newer.PositionOfSelf(request.Slot);
            SendToOthers(request, quorumCall, self);
            if (self >= 0)
            {
                quorumCall.MergeHere(self);
            }

            // The owners that the write was sent to first may hold it, even if the current ones refuse it.
            var next = await quorumCall.DecideAsync();
            written = next.State == WriteState.NotDone ? next with { State = WriteState.Unknown } : next;
        }

        return (request, written);
    }

    private QuorumWriteCall Begin(CoordinatedWrite request, PeerRequest.Store store) =>
        new(
            quorumWriteCallServices,
            request.Cluster,
            store,
            request.Needed,
            request.Deadline,
            request.Sloppy ? MissedCopy.StandIn : MissedCopy.Keep
        );

    private static void SendToOthers(CoordinatedWrite request, QuorumWriteCall quorumCall, int self, PeerReply?[]? answers = null)
    {
        var owners = request.Cluster.Ring.AllOwners(request.Slot).Length;
        for (var owner = 0; owner < owners; owner++)
        {
            if (owner != self && answers is null)
            {
                quorumCall.Send(owner);
            }
            else if (owner != self)
            {
                quorumCall.SendAgain(owner, answers![owner]);
            }
        }
    }

    // Returns the owner that this node stands in for. An owner and its stand-in count as one copy, so it picks the first unreachable one,
    // if any. Returns -1 if all owners were removed.
    private int OwnerToStandInFor(CoordinatedWrite request)
    {
        var owners = request.Cluster.Ring.AllOwners(request.Slot);
        var removed = request.Cluster.RemovedOf(request.Slot);
        var first = -1;
        for (var owner = 0; owner < owners.Length; owner++)
        {
            if (removed.Has(owner))
            {
                continue;
            }

            if (!reach.IsConnected(owners[owner]))
            {
                return owner;
            }

            if (first < 0)
            {
                first = owner;
            }
        }

        return first;
    }

    // The outcome is unknown even if the retry was refused, because the earlier try remains stored below a higher dot.
    private static WriteOutcome.Unknown Superseded(CoordinatedWrite request, ClientWrite write, string detail) =>
        new(
            request.Needed.Most,
            0,
            $"The write was stored with an older version than other nodes have, and the retry with a newer version failed: {detail}"
        )
        {
            Context = ContextOf(request, write),
        };

    // Returns the context that a replacing write has read for itself. A retry must use the same one.
    private static ContextToken? ContextOf(CoordinatedWrite request, ClientWrite write) =>
        request.Replaces ? request.Cluster.TokenOf(request.Slot, write.Seen) : null;

    // `inPlaceOf`: the owner for which this node keeps the write as a hint; -1 if it is an owner itself.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<LocalWrite> WriteHereAsync(CoordinatedWrite request, ClientWrite write, Durability durability, int inPlaceOf)
    {
        var permit = new WritePermit(time, request.Deadline);
        write = write with { Since = request.Cluster.Topology.SinceOf(request.Slot) };
        var writing =
            inPlaceOf < 0
                ? replica.ApplyWriteAsync(request.Key, write, durability, permit)
                : hintStore.ApplyWriteAsync(
                    request.Cluster.Ring.AllOwners(request.Slot)[inPlaceOf],
                    request.Key,
                    write,
                    durability,
                    permit
                );
        if (writing.IsCompleted)
        {
            return await writing;
        }

        var task = writing.AsTask();
        return !await Alarm.EndsBeforeAsync(task, request.Deadline, wheel) && permit.TryWithdraw()
            ? LocalWrite.Refused(CopyRefusal.TooLate)
            : await task;
    }

    private static WriteOutcome Outcome(
        CoordinatedWrite request,
        ClientWrite write,
        LocalWrite local,
        WriteResult written,
        WriteDurability durability
    ) =>
        written.State switch
        {
            WriteState.Done => new WriteOutcome.Done(
                request.Options.OmitsContext
                    ? default
                    : request.Cluster.TokenOf(
                        request.Slot,
                        Presentation.SeenByWriter(local.Result, local.Newest, write.Seen, write.Covers == Coverage.All)
                    ),
                written.Stored,
                durability
            )
            {
                StandIns = written.StandIns,
            },
            WriteState.NotDone => new WriteOutcome.NotDone(
                StoreRefusals.ReasonOf(written.Refusal),
                $"No node stored the write. {written.Detail}"
            ),
            WriteState.Unknown => new WriteOutcome.Unknown(
                request.Needed.Most,
                written.Stored,
                written.Stored < request.Needed.Most
                    ? $"{written.Stored} of W = {request.Needed.Most} {(request.Sloppy ? "members" : "owners")} are known to hold it: {written.Detail}"
                    : $"The write is stored, but later requests may miss it: {written.Detail}"
            )
            {
                Context = ContextOf(request, write),
            },
            _ => throw new InvalidOperationException($"a write was decided as {written.State}"),
        };
}
