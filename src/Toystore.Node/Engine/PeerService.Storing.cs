using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node;

/// <content>Stores the copies and hints that other nodes send.</content>
internal sealed partial class PeerService
{
    private static readonly PeerReply Stored = new PeerReply.Stored(default(HybridTime));

    // Step 7 of a PUT (quorum-requests.md): another owner merges the write into its copy.
    private ValueTask<PeerReply> StoreAsync(PeerRequest.Store write, ulong since) =>
        ReplyToAsync(
            write,
            copies.Replica.MergeAsync(write.Key, write.Container, write.Durability, write.Completes, ArrivalOf(write, since))
        );

    private async ValueTask<PeerReply> StoreAsync(
        ClusterSnapshot snapshot,
        PeerCall call,
        PeerRequest.Many many,
        CancellationToken cancellationToken
    )
    {
        var storing = many.Each.Select(each => AnswerAsync(snapshot, call with { Request = each }, cancellationToken).AsTask());
        return new PeerReply.Many(await Task.WhenAll(storing));
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> StoreAsync(ClusterSnapshot snapshot, PeerRequest.StoreTogether together)
    {
        var first = together.Each[0];
        var keys = Array.ConvertAll(together.Each, static store => store.Key);
        var slot = Slot.Of(first.Key);
        if (!AreDistinctIn(slot, keys))
        {
            return new PeerReply.Failed("writes that are stored together are of different keys in one slot");
        }

        var arrived = Array.ConvertAll(together.Each, store => new Arrived(
            store.Container,
            ArrivalOf(store, snapshot.Topology.SinceOf(slot))
        ));
        var local = await copies.Replica.MergeTogetherAsync(
            Array.ConvertAll(keys, key => new StoreKey(StoreArea.Data, slot, key)),
            arrived,
            first.Durability
        );
        return ReplyTo(first, local.Each[0], await local.FinishAsync());
    }

    private static bool AreDistinctIn(Slot slot, Key[] keys)
    {
        var seen = keys.Length > 8 ? new HashSet<Key>(keys.Length) : null; // for a few keys, comparing is faster than hashing
        for (var index = 0; index < keys.Length; index++)
        {
            if (Slot.Of(keys[index]) != slot)
            {
                return false;
            }

            var isDuplicate = seen is null ? keys.AsSpan(0, index).Contains(keys[index]) : !seen.Add(keys[index]);
            if (isDuplicate)
            {
                return false;
            }
        }

        return true;
    }

    // Keeps a write as a hint for another member. An owner of the slot refuses: one machine would count twice towards the quorum.
    private ValueTask<PeerReply> KeepAsync(ClusterSnapshot snapshot, PeerRequest.Store write)
    {
        var slot = Slot.Of(write.Key);
        return snapshot.Whole.Owns(slot) || !snapshot.Whole.Ring.IsOwner(slot, write.For) || !snapshot.IsMember(write.For)
            ? new ValueTask<PeerReply>(
                new PeerReply.Refused(StoreWrite.ReadOnly, $"{snapshot.Self} does not stand in for {write.For} in slot {slot}")
            )
            : ReplyToAsync(
                write,
                copies.Hints.KeepAsync(
                    write.For,
                    write.Key,
                    write.Container,
                    write.Durability,
                    write.Counts,
                    ArrivalOf(write, snapshot.Topology.SinceOf(slot))
                )
            );
    }

    private static Arrival ArrivalOf(PeerRequest.Store write, ulong since) =>
        new(IsForeign: true, write.Newest, write.Stamp) { Since = since, IsOffer = write.IsOffer };

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> ReplyToAsync(PeerRequest.Store write, ValueTask<LocalWrite> changing)
    {
        var kept = await changing;
        return ReplyTo(write, kept, await kept.Stored);
    }

    private PeerReply ReplyTo(PeerRequest.Store write, in LocalWrite local, StoreWrite stored)
    {
        if (local.Refusal != CopyRefusal.None)
        {
            return Refused(write, local, stored);
        }

        if (stored != StoreWrite.Done)
        {
            return NotWritten(stored);
        }

        var highest = local.Result.LastWrite;
        var isHigher =
            write.TellHigher
            && highest is not null
            && !write.Container.Context.Covers(highest.Dot)
            && !IsReplaced(write.Newest, local.Result);
        return isHigher ? new PeerReply.Stored(highest!.Dot.Time) : Stored;
    }

    private PeerReply.Refused NotWritten(StoreWrite outcome) => new(outcome, basis.Seams.Store.State.Problem ?? "its store did not write");

    // True if the write is no longer among the live values. Whatever replaced it had seen it, so it is the earlier write, and the sender
    // must not retry it with a higher dot.
    private static bool IsReplaced(Dot write, Container merged)
    {
        foreach (var sibling in merged.Siblings)
        {
            if (sibling.Dot == write)
            {
                return false;
            }
        }

        return write != default;
    }

    private PeerReply Refused(PeerRequest.Store write, in LocalWrite local, StoreWrite reason)
    {
        switch (local.Refusal)
        {
            case CopyRefusal.TooLow:
                return new PeerReply.TooLow(copies.Marks.Mark);
            case CopyRefusal.Stale:
                basis.Counters.CountStale();
                return new PeerReply.Stale(copies.Marks.StampOf(Slot.Of(write.Key)));
            case CopyRefusal.Overtaken:
                return new PeerReply.StaleEpoch(basis.Cluster.Now.Epoch);
            case CopyRefusal.NotHeard:
                return new PeerReply.Refused(
                    StoreWrite.Overloaded,
                    "it has just started, and refuses new writes until it has heard from another member"
                );
            case CopyRefusal.Leaving:
                return new PeerReply.Refused(reason, "it is leaving the cluster");
            case CopyRefusal.Changed:
                return new PeerReply.Refused(reason, "it holds a value that this update did not see");
            case CopyRefusal.Unreadable:
                return new PeerReply.Refused(reason, HeldContainer.CannotBeRead);
            case CopyRefusal.NotWritable:
                return new PeerReply.Refused(reason, local.Detail ?? basis.Seams.Store.State.Problem ?? "its store did not write");
            default:
                throw new InvalidOperationException($"a container that has arrived is not refused as {local.Refusal}");
        }
    }
}
