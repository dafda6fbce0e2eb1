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

namespace Toystore.Node.Requests;

/// <summary>Sends a write to its owners, and determines its outcome.</summary>
internal sealed partial class Coordinator
{
    // A write whose dot is below another owner's last write or mark gets a higher dot. Needing more tries than this means that the clock is
    // badly wrong.
    private const int RemintsMax = 3;

    /// <summary>The outcome of an atomic operation that timed out because plain writes kept changing its key.</summary>
    public static readonly WriteOutcome.NotDone ChangedMeanwhile = new(
        NotDoneReason.Overloaded,
        "Other clients kept changing the key while the new value was being computed."
    );

    private static readonly WriteOptions Plain = new() { Policy = ConflictPolicy.LastWriteWins, OmitsContext = true };
    private static readonly TimeSpan FullDisksLast = TimeSpan.FromMinutes(1);

    private long _fullDisksUntil = long.MinValue;

    /// <summary>True if a commit has lately failed because the disks of other owners are full.</summary>
    public bool HasMetFullDisks =>
        Volatile.Read(ref _fullDisksUntil) is var until and not long.MinValue && parts.Time.GetTimestamp() < until;

    /// <summary>Sets <see cref="HasMetFullDisks"/> for a while.</summary>
    public void NoteFullDisks() => Volatile.Write(ref _fullDisksUntil, Deadline.After(FullDisksLast, parts.Time).Timestamp);

    /// <summary>
    /// Returns the number of owners, including this one, to consult before a plain write gets its dot. <paramref name="replaces"/>: true if
    /// the key has the policy <see cref="ConflictPolicy.Replace"/>.
    /// </summary>
    public static int AskedBeforePlain(Quorums quorums, bool replaces, bool deletes) =>
        replaces ? Math.Clamp(quorums.Covering, deletes ? quorums.Writes : 1, quorums.Copies) : AskedBefore(quorums, null);

    /// <summary>Retries a plain write that too few owners have stored at the first try.</summary>
    public ValueTask<WriteAttempt> GoOnWithPlainAsync(
        ClusterSnapshot cluster,
        Key key,
        in ClientWrite write,
        WriteOptions options,
        FirstTry before,
        Deadline deadline
    ) =>
        SpreadAsync(
            PlainWrite(cluster, key, Slot.Of(key), write.Value, deadline) with
            {
                Options = options,
                Sloppy = IsSloppy(options),
                Ordered = before.Ordered,
                Replaces = write.Covers == Coverage.Held && !options.OmitsContext,
            },
            write,
            before
        );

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
            Sloppy: !set.IsAtomic,
            set.Deadline
        )
        {
            IsAtomic = set.IsAtomic,
        };
        return SpreadAsync(request, write, before, dot => set.Dots[index] = dot);
    }

    /// <summary>Sends an acknowledged write to an owner that missed it, or keeps a hint for that owner.</summary>
    public void BringMissed(ClusterSnapshot cluster, PeerRequest.Store store, NodeId owner)
    {
        var slot = Slot.Of(store.Key);
        var request = PlainWrite(cluster, store.Key, slot, null, Deadline.After(parts.Limits.Timeout, parts.Time));
        var gathering = Begin(request, store);
        var owners = cluster.Ring.AllOwners(slot);
        for (var position = 0; position < owners.Length; position++)
        {
            if (owners[position] != owner)
            {
                gathering.Holds(position); // enough owners hold it already
            }
        }

        gathering.Send(owners.IndexOf(owner));
        _ = gathering.DecideAsync().AsTask();
    }

    private static CoordinatedWrite PlainWrite(ClusterSnapshot cluster, Key key, Slot slot, Value? value, Deadline deadline) =>
        new(cluster, key, slot, value, Plain, OwnersNeeded.Of(cluster, slot), cluster.Ring.QuorumsOf(slot), Sloppy: true, deadline);

    // `before`: the first try, if the owners have been asked already. `minted`: called with the dot of each try.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<WriteAttempt> SpreadAsync(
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

        // Step 6 of a PUT (plain-requests.md): the other owners get the new version while this node stores it.
        for (var attempt = 0; ; attempt++)
        {
            var durability = request.Options.Durability ?? parts.Limits.Durability;
            var self = request.Cluster.PositionOfSelf(request.Slot);
            var inPlaceOf = self < 0 ? OwnerToStandInFor(request) : -1;
            var began = parts.Time.GetTimestamp();
            var local = before?.Local ?? await WriteHereAsync(request, write, durability.ToStore(), inPlaceOf);
            if (local.Refusal is CopyRefusal.Overtaken or CopyRefusal.Changed && attempt == 0)
            {
                return WriteAttempt.StartAgain;
            }

            if (local.Refusal != CopyRefusal.None)
            {
                var refused = Refused(local, await local.Stored);
                return attempt == 0 ? refused : Superseded(request, write, refused.Detail);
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
                TellHigher: request.MayBeOutdone,
                Completes: false
            )
            {
                Newest = local.Newest,
            };
            request.Ordered?.IsSent = true;
            var gathering = Begin(request, store);
            if (self < 0)
            {
                gathering.FollowInPlaceOf(inPlaceOf, local.Stored);
            }

            SendToOthers(request, gathering, self, before?.Answers);
            before = null;
            if (self >= 0)
            {
                gathering.Follow(self, local.Stored);
            }

            var begun = request.Cluster;
            var written = await gathering.DecideAsync();
            parts.Waits?.NoteDisk(request.Key, began);
            if (written.Newer.IsThere && written.State != WriteState.Done)
            {
                if (written.State == WriteState.NotDone && attempt == 0 && await IsOvertakenAsync(written.Newer, request.Deadline))
                {
                    return WriteAttempt.StartAgain;
                }

                (request, written) = await GoOnAsync(request, store, written);
            }

            if (written.State != WriteState.NotDone)
            {
                parts.Followers.Send(request.Cluster, request.Slot, store);
            }

            // An ordered write is minted only once: others may have read and replaced it by now.
            if (request.Ordered is not null)
            {
                parts.Replica.Adopt(written.TooLow);
                return Outcome(request, write, local, written, durability);
            }

            // A second mint replaces the first, so this node must still write in the same place: as an owner, or as a stand-in. For a write
            // that depends on the value, the owner that decides on it must not have changed either.
            var canMint =
                attempt < RemintsMax
                && (ReferenceEquals(request.Cluster, begun) || !request.IsAtomic)
                && (
                    self >= 0
                        ? request.Cluster.Owns(request.Slot)
                        : !request.Cluster.Whole.Owns(request.Slot) && OwnerToStandInFor(request) >= 0
                );
            if (written.State == WriteState.Done && written.Higher != default && written.Higher >= local.Newest.Time && canMint)
            {
                // An equal reading may lose, because ties are broken by actor.
                write = write with { Above = written.Higher };
                continue;
            }

            if (written.State == WriteState.Done && written.Higher >= local.Newest.Time && attempt < RemintsMax)
            {
                return new WriteOutcome.Unknown(
                    request.Needed.Most,
                    written.Stored,
                    "The key's slot moved during the write, and an earlier write of the key may still be visible."
                );
            }

            if (written.TooLow.Value > 0 && written.State != WriteState.Done && canMint && !request.Deadline.HasPassed(parts.Time))
            {
                // This node's clock is behind. The second try covers the first, which some owners may hold by now. If the first was
                // replaced already, it has taken effect, and is not repeated.
                parts.Replica.Adopt(written.TooLow);
                write = write with { Above = written.TooLow, Replaces = local.Newest };
                continue;
            }

            return written.State == WriteState.NotDone && attempt > 0
                ? Superseded(request, write, written.Detail)
                : Outcome(request, write, local, written, durability);
        }
    }

    // The owners have changed while the write was on its way. The same container, with the same dot, goes to the key's current owners:
    // merging it twice is the same as merging it once.
    private async ValueTask<(CoordinatedWrite Request, WriteResult Written)> GoOnAsync(
        CoordinatedWrite request,
        PeerRequest.Store store,
        WriteResult written
    )
    {
        while (
            written.State != WriteState.Done
            && written.Newer.IsThere
            && await parts.LearnAsync(written.Newer, request.Deadline) is { } newer
            && await MayGoOnAsync(request, store, newer)
        )
        {
            newer = request.Cluster.ContinueIn(newer, request.Key);
            request = request with
            {
                Cluster = newer,
                Needed = OwnersNeeded.Of(newer, request.Slot, request.Options.W, isStrict: request.IsAtomic),
            };
            var gathering = Begin(request, store);
            var self = newer.PositionOfSelf(request.Slot);
            SendToOthers(request, gathering, self);
            if (self >= 0)
            {
                gathering.MergeHere(self);
            }

            // The owners that the write was sent to first may hold it, even if the current ones refuse it.
            var next = await gathering.DecideAsync();
            written = next.State == WriteState.NotDone ? next with { State = WriteState.Unknown } : next;
        }

        return (request, written);
    }

    // An atomic write was computed by the leader of its slot. Under the newer topology
    // that may be another owner. That owner accepts this write only if it has written nothing meanwhile that this one has not seen; its
    // later writes build on this one.
    private async ValueTask<bool> MayGoOnAsync(CoordinatedWrite request, PeerRequest.Store store, ClusterSnapshot newer)
    {
        if (!request.IsAtomic)
        {
            return true;
        }

        var slot = request.Slot;
        var old = request.Cluster;
        if (
            Leadership.UsualLeader(old, slot) != old.Self
            || newer.Epoch.Lineage != old.Epoch.Lineage
            || newer.Topology.SinceOf(slot) != old.Epoch.Number + 1
        )
        {
            return false; // other owners may have decided meanwhile, which this node would not know
        }

        if (Leadership.UsualLeader(newer, slot) is not { } leader)
        {
            return false;
        }

        return leader == newer.Self
            || await parts.Peers.CallAsync(
                leader,
                newer.EpochOf(slot),
                store with
                {
                    IsNext = true,
                },
                request.Deadline,
                CancellationToken.None
            ) is PeerReply.Stored;
    }

    private WriteGathering Begin(CoordinatedWrite request, PeerRequest.Store store) =>
        new(parts, request.Cluster, store, request.Needed, request.Deadline, request.Sloppy ? Shares.StandIn : Shares.Keep)
        {
            GoesOn = !request.IsAtomic,
            Ordered = request.Ordered,
        };

    private static void SendToOthers(CoordinatedWrite request, WriteGathering gathering, int self, PeerReply?[]? answers = null)
    {
        var owners = request.Cluster.Ring.AllOwners(request.Slot).Length;
        for (var owner = 0; owner < owners; owner++)
        {
            if (owner != self && answers is null)
            {
                gathering.Send(owner);
            }
            else if (owner != self)
            {
                gathering.SendAgain(owner, answers![owner]);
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

            if (!parts.Peers.Health(owners[owner]).Is(Up.Connected))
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
        request.Replaces ? Token(request.Cluster, request.Slot, write.Seen) : null;

    // `inPlaceOf`: the owner for which this node keeps the write as a hint; -1 if it is an owner itself.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<LocalWrite> WriteHereAsync(CoordinatedWrite request, ClientWrite write, Durability durability, int inPlaceOf)
    {
        var permit = new WritePermit(parts.Time, request.Deadline);
        write = write with { Since = request.Cluster.Topology.SinceOf(request.Slot) };
        var writing =
            inPlaceOf < 0
                ? parts.Replica.ApplyWriteAsync(request.Key, write, durability, permit)
                : parts.HintStore.ApplyWriteAsync(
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
        return !await Alarm.EndsBeforeAsync(task, request.Deadline, parts.Wheel) && permit.TryWithdraw()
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
                    : Token(
                        request.Cluster,
                        request.Slot,
                        Presentation.SeenByWriter(local.Result, local.Newest, write.Seen, write.Covers == Coverage.All)
                    ),
                written.Stored,
                durability
            )
            {
                StandIns = written.StandIns,
            },
            WriteState.NotDone => new WriteOutcome.NotDone(ReasonOf(written.Refusal), $"No node stored the write. {written.Detail}"),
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

    /// <summary>Returns the outcome of a write that this node's copy has refused. <paramref name="reason"/>: the store's outcome.</summary>
    public WriteOutcome.NotDone Refused(in LocalWrite local, StoreWrite reason) =>
        local.Refusal switch
        {
            CopyRefusal.TooManySiblings => Refusals.TooManySiblings,
            CopyRefusal.NotHeard => Refusals.JustStarted,
            CopyRefusal.Leaving => new WriteOutcome.NotDone(
                NotDoneReason.Unavailable,
                "No owner of the key can be reached, and this node is leaving the cluster, so it no longer keeps hints. Ask another node; nothing was written."
            ),
            CopyRefusal.Changed => ChangedMeanwhile,
            CopyRefusal.Superseded => Refusals.Superseded,
            CopyRefusal.NotWritable or CopyRefusal.Unreadable when parts.IsClosed => Refusals.Stopped,
            CopyRefusal.NotWritable when reason != StoreWrite.Failed => new(
                ReasonOf(reason),
                parts.Store.State.Problem
                    ?? (
                        local.Detail is { } detail
                            ? $"The coordinating node refused the write: {detail}."
                            : "The store of the coordinating owner refused the write."
                    )
            ),
            CopyRefusal.NotWritable => Unwritable(),
            CopyRefusal.Unreadable => new(
                NotDoneReason.ReadOnly,
                "The coordinating owner could not read the key from its disk; nothing was written."
            ),
            CopyRefusal.Overtaken => Refusals.OwnersChanged,
            CopyRefusal.TooLate => Refusals.LateWrite,
            _ => throw new InvalidOperationException($"unknown refusal {local.Refusal}"),
        };

    private static NotDoneReason ReasonOf(StoreWrite refusal) =>
        refusal switch
        {
            StoreWrite.Full => NotDoneReason.DiskFull,
            StoreWrite.ReadOnly => NotDoneReason.ReadOnly,
            StoreWrite.Overloaded => NotDoneReason.Overloaded,
            _ => NotDoneReason.Unavailable,
        };

    /// <summary>The first try of a write that was stored and sent together with others.</summary>
    /// <param name="Local">The write to this node's copy.</param>
    /// <param name="Answers">The answers of the owners, by their positions; null where there is none.</param>
    internal sealed record FirstTry(LocalWrite Local, PeerReply?[] Answers)
    {
        /// <summary>The notices of a write that respects holds; null for any other.</summary>
        public OrderedWrite? Ordered { get; init; }
    }
}
