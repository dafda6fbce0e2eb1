using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Backup;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Membership;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Publishing;
using Toystore.Node.Requests;
using Toystore.Node.Watching;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node;

/// <summary>
/// Answers the requests of other nodes: gives and takes copies of the keys that this node owns, keeps hints for owners that cannot be
/// reached, and coordinates for nodes that do not own a key.
/// </summary>
/// <remarks>
/// Requests are checked against the topology (docs/protocols/moves.md, rules 4 and 19). A sender that is no member, or belongs to another
/// lineage, is refused. A request about one slot carries the number of the topology in which that slot last changed. If the slot has
/// changed since, nothing is done, and the sender learns of the newer topology. If this node is the one that does not know the change, it
/// learns the topology first. Changes of other slots refuse nothing.
/// </remarks>
internal sealed partial class PeerService(
    NodeBasis basis,
    CopyParts copies,
    RequestParts requests,
    JobParts jobs,
    HealingParts healing,
    OperatorParts operators,
    Publisher publisher,
    SharedScripts scripts,
    LocalSlots slots,
    ChangeStreams streams,
    MembershipLoop? membership
) : IPeerHandler
{
    private static readonly PeerReply Stored = new PeerReply.Stored(default(HybridTime));

    /// <inheritdoc/>
    public ValueTask<PeerReply> HandleAsync(PeerCall call, CancellationToken cancellationToken)
    {
        var snapshot = basis.Cluster.Now;
        requests.Coordination.Leaders.NoteRequestFrom(call.From);
        if (call.Request is PeerRequest.HowAreYou)
        {
            return new ValueTask<PeerReply>(new PeerReply.Status(operators.Status()));
        }

        if (call.Request is PeerRequest.AskHistory(var last))
        {
            return new ValueTask<PeerReply>(new PeerReply.History(operators.Memory.Of(last)));
        }

        if (call.Request is PeerRequest.Publish message)
        {
            return new ValueTask<PeerReply>(publisher.Answer(message));
        }

        if (call.Request is PeerRequest.AskChannels channels)
        {
            return new ValueTask<PeerReply>(publisher.Answer(channels));
        }

        if (call.Request is PeerRequest.Scripts sources)
        {
            return new ValueTask<PeerReply>(scripts.Answer(sources));
        }

        if (call.Request is PeerRequest.SentinelClient(var client, var master))
        {
            basis.Seams.SentinelClients.Add(client, master);
            return new ValueTask<PeerReply>(PeerReply.Here.Instance);
        }

        if (call.Request is PeerRequest.Probe)
        {
            return new ValueTask<PeerReply>(PeerReply.Here.Instance);
        }

        if (call.Request is PeerRequest.ExchangeMembers exchange)
        {
            return new ValueTask<PeerReply>(
                membership?.Exchange(call.From, exchange.Table.Span) ?? new PeerReply.Failed($"{snapshot.Self} has no membership.")
            );
        }

        if (call.Request is PeerRequest.KeyLetter letter)
        {
            return membership?.Keys.AnswerAsync(call.From, letter.Letter, cancellationToken)
                ?? new ValueTask<PeerReply>(new PeerReply.Failed($"{snapshot.Self} has no membership."));
        }

        if (call.Epoch.Lineage != snapshot.Epoch.Lineage)
        {
            return new ValueTask<PeerReply>(
                new PeerReply.Failed($"{snapshot.Self} is at topology {snapshot.Epoch} and was asked under {call.Epoch}")
            );
        }

        if (call.Epoch.Number > snapshot.Epoch.Number)
        {
            if (call.Request is not (PeerRequest.Rounds or PeerRequest.Repair or PeerRequest.AskRoom))
            {
                return LearnFirstAsync(call, cancellationToken);
            }

            basis.Cluster.HeardOf(call.From, call.Epoch);
        }

        if (snapshot.Ring.Member(call.From) is null)
        {
            return new ValueTask<PeerReply>(SendAway(snapshot, call.From));
        }

        if (!healing.Introductions.MayServe && call.Request is not (PeerRequest.Rounds or PeerRequest.Repair or PeerRequest.AskRoom))
        {
            return new ValueTask<PeerReply>(PeerReply.Overloaded.Instance);
        }

        if (IsForLeader(snapshot, call.Request) && requests.Coordination.Leaders.IsCutOffFrom(call.From))
        {
            return new ValueTask<PeerReply>(PeerReply.Overloaded.Instance);
        }

        if (
            call.Request
            is PeerRequest.ReadDigest
                or PeerRequest.ReadLast
                or PeerRequest.Store
                or PeerRequest.StorePlain
                or PeerRequest.StoreTogether
                or PeerRequest.ReadContainer
                or PeerRequest.Many
                or PeerRequest.Votes { Kind: VoteKind.Propose or VoteKind.Store }
        )
        {
            basis.Foreground.Serve();
        }

        return call.Request is PeerRequest.ToLeader relayed && relayed.Leader != snapshot.Self
                ? requests.Coordination.Leaders.RelayAsync(relayed, call.Epoch, call.Deadline)
            : call.Request
                is PeerRequest.CoordinateWrite
                    or PeerRequest.ToLeader { Request: PeerRequest.CoordinateWrite }
                    or PeerRequest.Many { Each: [PeerRequest.CoordinateWrite, ..] }
                ? AnswerForwardedAsync(snapshot, call, cancellationToken)
            : AnswerAllAsync(snapshot, call, cancellationToken);
    }

    // True if another node could lead in this one's place. None can for the only owner of a slot.
    private static bool IsForLeader(ClusterSnapshot snapshot, PeerRequest request) =>
        request is PeerRequest.ToLeader or PeerRequest.Votes { Kind: VoteKind.Yield }
        || (
            request
                is PeerRequest.RunJobs
                    or PeerRequest.CoordinateWrite { Options.DependsOnValue: true }
                    or PeerRequest.Votes { Kind: VoteKind.Lend }
            && snapshot.Topology.Quorums.Copies > 1
        );

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> AnswerForwardedAsync(ClusterSnapshot snapshot, PeerCall call, CancellationToken cancellationToken)
    {
        var handover = requests.Coordination.Handover;
        if (!handover.TryEnter())
        {
            if (call.Request is not (PeerRequest.CoordinateWrite { Options.DependsOnValue: true } or PeerRequest.ToLeader))
            {
                return PeerReply.Overloaded.Instance;
            }

            await handover.Over;
            return new PeerReply.Written(Handover.Stopping);
        }

        try
        {
            return await AnswerAllAsync(snapshot, call, cancellationToken);
        }
        finally
        {
            handover.Leave();
        }
    }

    private ValueTask<PeerReply> AnswerAllAsync(ClusterSnapshot snapshot, in PeerCall call, CancellationToken cancellationToken) =>
        call.Request switch
        {
            PeerRequest.Many many => AnswerAsync(snapshot, call, many, cancellationToken),
            PeerRequest.StorePlain { Durability: Durability.Os } => AnswerAsManyAsync(snapshot, call, cancellationToken),
            _ => AnswerAsync(snapshot, call, cancellationToken),
        };

    private ValueTask<PeerReply> AnswerAsync(ClusterSnapshot snapshot, in PeerCall call, CancellationToken cancellationToken) =>
        call.Request switch
        {
            PeerRequest.ReadContainer read => Fence(snapshot, call, read.Key, owns: true) ?? ReadContainerAsync(read, cancellationToken),
            PeerRequest.ReadValue read => Fence(snapshot, call, read.Key, owns: true) ?? new ValueTask<PeerReply>(ReadValue(read.Key)),
            PeerRequest.ReadDigest read => ReadVersionsAsync(snapshot, call, read, cancellationToken),
            PeerRequest.ReadLast read => ReadVersionsAsync(snapshot, call, read, cancellationToken),
            PeerRequest.Withdraw notice => new ValueTask<PeerReply>(Withdraw(notice)),
            PeerRequest.StorePlain plain => plain.ToStore() is { } write
                ? AnswerAsync(snapshot, call with { Request = write with { Notice = plain.Notice } }, cancellationToken)
                : new ValueTask<PeerReply>(new PeerReply.Failed("the bytes of a write are not a container with one version")),
            PeerRequest.Store { For: var target } write when target != default => Fence(snapshot, call, write.Key, owns: false)
                ?? KeepAsync(snapshot, write),
            PeerRequest.Store write => Fence(snapshot, call, write.Key, owns: true)
                ?? StoreAsync(write, snapshot.Topology.SinceOf(Slot.Of(write.Key))),
            PeerRequest.CoordinateRead read => Fence(snapshot, call, read.Key, owns: false)
                ?? CoordinateAsync(snapshot, read, call.Deadline, cancellationToken),

            // Any member may stand in for owners that cannot be reached, unless only owners count for the write.
            PeerRequest.CoordinateWrite write => Fence(
                snapshot,
                call,
                write.Key,
                owns: write.Options.DependsOnValue || write.Options.Sloppy == false
            ) ?? CoordinateAsync(snapshot, write, LeaderRole.Owner, call.Deadline),
            PeerRequest.StoreTogether together => Fence(snapshot, call, together.Each[0].Key, owns: true) ?? StoreAsync(snapshot, together),
            PeerRequest.HoldKey hold => Fence(snapshot, call, hold.Key, owns: true) ?? HoldAsync(snapshot, call, hold),
            PeerRequest.ScanElements scan => Fence(snapshot, call, scan.Key, owns: true) ?? jobs.Local.AnswerAsync(scan),
            PeerRequest.RunJobs or PeerRequest.Votes => AnswerAsLeaderAsync(snapshot, call, call.Request, LeaderRole.Owner),
            PeerRequest.ToLeader(_, var role, var request) => AnswerAsLeaderAsync(snapshot, call, request, role),
            PeerRequest.ReadKept read => Fence(snapshot, call, read.Key, owns: false) ?? ReadKeptAsync(read, cancellationToken),
            PeerRequest.Rounds asked => AnswerRoundsAsync(snapshot, call.From, asked.Message, cancellationToken),
            PeerRequest.Repair asked => new ValueTask<PeerReply>(new PeerReply.Repair(healing.Repairs.Look(asked.Slot, asked.Begins))),
            PeerRequest.Watch asked => streams.AnswerAsync(call.From, asked),
            PeerRequest.AskRoom ask => new ValueTask<PeerReply>(copies.HintRoom.Ask(ask)),
            PeerRequest.ScanKeys or PeerRequest.ScanNames => call.Epoch == snapshot.Epoch
                ? requests.Local.ScanAsync(snapshot, call.Request, call.Deadline, cancellationToken)
                : new ValueTask<PeerReply>(new PeerReply.StaleEpoch(snapshot.Epoch)),
            PeerRequest.ScanSlots scan => call.Epoch == snapshot.Epoch
                ? slots.AnswerAsync(snapshot, scan, cancellationToken)
                : new ValueTask<PeerReply>(new PeerReply.StaleEpoch(snapshot.Epoch)),
            _ => throw new InvalidOperationException($"unknown request {call.Request.GetType().Name}"),
        };

    private ValueTask<PeerReply> AnswerAsLeaderAsync(ClusterSnapshot snapshot, in PeerCall call, PeerRequest request, LeaderRole role) =>
        request switch
        {
            PeerRequest.RunJobs run => Refusal(snapshot, call, run.Slot, owns: false) is { } refusal
                ? new ValueTask<PeerReply>(refusal)
                : jobs.Leader.AnswerAsync(run, role, snapshot.Topology.SinceOf(run.Slot), call.Deadline),
            PeerRequest.CoordinateWrite write => Fence(snapshot, call, write.Key, owns: false)
                ?? CoordinateAsync(snapshot, write, role, call.Deadline),
            PeerRequest.Votes { Kind: VoteKind.Yield or VoteKind.Lend } votes => jobs.Leader.Leads.AnswerAsync(votes, call.Deadline),
            _ => jobs.Voting.Voter.AnswerAsync((PeerRequest.Votes)request),
        };

    // Null if a request about a key may be done: its slot has not changed since the topology that the sender named, and this node owns the
    // slot, if that matters.
    private static ValueTask<PeerReply>? Fence(ClusterSnapshot snapshot, in PeerCall call, Key key, bool owns) =>
        Refusal(snapshot, call, Slot.Of(key), owns) is { } refusal ? new ValueTask<PeerReply>(refusal) : null;

    private static PeerReply? Refusal(ClusterSnapshot snapshot, in PeerCall call, Slot slot, bool owns)
    {
        if (call.Epoch.Number < snapshot.Ring.LastChange && call.Epoch.Number < snapshot.Topology.SinceOf(slot))
        {
            return new PeerReply.StaleEpoch(snapshot.Epoch);
        }

        return !owns || snapshot.Owns(slot) ? null : new PeerReply.Failed($"{snapshot.Self} does not own slot {slot}");
    }

    // The sender knows a later topology than this node: its request is judged by that topology, or not done.
    private async ValueTask<PeerReply> LearnFirstAsync(PeerCall call, CancellationToken cancellationToken) =>
        await basis.Cluster.LearnAsync(call.From, call.Epoch, call.Deadline, basis.Wheel) is null
            ? new PeerReply.StaleEpoch(basis.Cluster.Now.Epoch)
            : await HandleAsync(call, cancellationToken);

    // A sender that was never a member may have joined with a topology that has not arrived here yet.
    private PeerReply.StaleEpoch SendAway(ClusterSnapshot snapshot, NodeId stranger)
    {
        if (snapshot.Topology.FormerMember(stranger) is null)
        {
            basis.Cluster.HeardOf(stranger, snapshot.Epoch with { Number = snapshot.Epoch.Number + 1 });
        }

        return new PeerReply.StaleEpoch(snapshot.Epoch);
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> ReadContainerAsync(PeerRequest.ReadContainer read, CancellationToken cancellationToken)
    {
        var place = StoreKey.Data(read.Key);
        var watch = Holds.Watch(place.Slot);
        var held = await copies.Replica.ReadAsync(read.Key, cancellationToken);
        return held.Trouble == RecordTrouble.Unreadable
            ? new PeerReply.Failed(HeldContainer.CannotBeRead)
            : new PeerReply.Held(held.Container, held.Unknowing) { Hold = HoldSince(place, watch) };
    }

    private HeldKeys Holds => copies.Replica.Holds;

    // Earlier releases cannot read any other state than free.
    private HoldState HoldSince(in StoreKey place, HoldWatch watch) =>
        basis.Cluster.Now.HasOneOrder ? Holds.StateSince(place, watch) : HoldState.Free;

    private PeerReply.Here Withdraw(PeerRequest.Withdraw notice)
    {
        Holds.EndNotice(StoreKey.Data(notice.Key), notice.Notice);
        return PeerReply.Here.Instance;
    }

    [SkipLocalsInit]
    private PeerReply ReadValue(Key key)
    {
        Span<byte> record = stackalloc byte[RequestBatch.SentValueBytesMax];
        var now = UnixTime.From(basis.Seams.Time.GetUtcNow());
        var place = StoreKey.Data(key);
        var watch = Holds.Watch(place.Slot);
        return !copies.Replica.TryReadLastValue(place, now, record, out var value, out var digest)
                ? new PeerReply.Failed("the key has to be read in another way")
            : value is { } range ? new PeerReply.HeldValue(digest, record[range].ToArray()) { Hold = HoldSince(place, watch) }
            : new PeerReply.HeldValue(digest, null) { Hold = HoldSince(place, watch) };
    }

    // Answers a question for the digest or the last write.
    private ValueTask<PeerReply> ReadVersionsAsync(
        ClusterSnapshot snapshot,
        in PeerCall call,
        PeerRequest.OfKey read,
        CancellationToken cancellationToken
    )
    {
        var place = StoreKey.Data(read.Key);
        if (Refusal(snapshot, call, place.Slot, owns: true) is { } refusal)
        {
            return new ValueTask<PeerReply>(refusal);
        }

        var noticed = read is PeerRequest.ReadLast { Notice: not 0 and var notice } ? Holds.TryNotice(place, notice) : HoldState.Free;
        var question = new VersionQuestion(read, place, Holds.Watch(place.Slot), noticed);
        return copies.Replica.TryReadDigest(place, out var digest, out var last, out var unknowing)
            ? new ValueTask<PeerReply>(Versions(question, digest, last, unknowing))
            : ReadVersionsAsync(question, cancellationToken);
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> ReadVersionsAsync(VersionQuestion question, CancellationToken cancellationToken)
    {
        var held = await copies.Replica.ReadAsync(question.Place.Key, cancellationToken);
        return held.Trouble == RecordTrouble.Unreadable
            ? new PeerReply.Failed(HeldContainer.CannotBeRead)
            : Versions(question, held.Container.Digest, held.Container.LastWrite?.Dot ?? default, held.Unknowing);
    }

    private PeerReply Versions(in VersionQuestion question, ulong digest, Dot last, bool unknowing) =>
        question.Request switch
        {
            PeerRequest.ReadLast { Notice: 0 } => new PeerReply.LastWrite(last, unknowing),
            PeerRequest.ReadLast => new PeerReply.LastWrite(last, unknowing)
            {
                Hold = question.Noticed,
                Digest = digest,
                Mark = copies.Marks.Mark,
            },
            _ => new PeerReply.HeldDigest(digest, unknowing) { Hold = HoldSince(question.Place, question.Watch) },
        };

    // Step 7 of a PUT (ARCHITECTURE.md): another owner merges it into its copy.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> StoreAsync(PeerRequest.Store write, ulong since)
    {
        var place = StoreKey.Data(write.Key);
        var watch = Holds.Watch(place.Slot);
        var local = await copies.Replica.MergeAsync(write.Key, write.Container, write.Durability, write.Completes, ArrivalOf(write, since));
        var reply = ReplyTo(write, local, await local.Stored);

        // After these two refusals the write comes again, so its notice stays.
        return reply is PeerReply.Stale or PeerReply.StaleEpoch
            ? reply
            : WithVerdict(reply, place, write.Notice, watch, PlainOrder.IsLast(write.Container, local.Result));
    }

    // Ends the notice of a write that the disk has answered.
    private PeerReply WithVerdict(PeerReply reply, in StoreKey place, ulong notice, HoldWatch watch, bool isLast)
    {
        if (notice == 0)
        {
            return reply;
        }

        var verdict = Holds.Judge(place, notice, watch, isLast);
        return reply is PeerReply.Stored ? PeerReply.Stored.Of(verdict) : reply;
    }

    private static bool AreDistinctIn(Slot slot, Key[] keys)
    {
        var seen = keys.Length > 8 ? new HashSet<Key>(keys.Length) : null; // fewer are compared faster than hashed
        for (var index = 0; index < keys.Length; index++)
        {
            if (Slot.Of(keys[index]) != slot || !(seen?.Add(keys[index]) ?? !keys.AsSpan(0, index).Contains(keys[index])))
            {
                return false;
            }
        }

        return true;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> StoreAsync(ClusterSnapshot snapshot, PeerRequest.StoreTogether together)
    {
        var (first, keys) = (together.Each[0], Array.ConvertAll(together.Each, static store => store.Key));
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

    // An owner keeps no hint for another owner: the write would be on fewer machines than it counts for.
    private ValueTask<PeerReply> KeepAsync(ClusterSnapshot snapshot, PeerRequest.Store write)
    {
        var slot = Slot.Of(write.Key);
        return snapshot.PositionOfSelf(slot) >= 0 || !snapshot.Ring.IsOwner(slot, write.For) || !snapshot.IsMember(write.For)
            ? new ValueTask<PeerReply>(
                new PeerReply.Refused(StoreWrite.ReadOnly, $"{snapshot.Self} does not stand in for {write.For} in slot {slot}")
            )
            : AnswerAsync(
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
        new(IsForeign: true, write.Newest, write.Stamp)
        {
            Since = since,
            IsOffer = write.IsOffer,
            IsNext = write.IsNext,
        };

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> AnswerAsync(PeerRequest.Store write, ValueTask<LocalWrite> changing)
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

    // A write that was replaced before it came here had been seen by then: it is the earlier one, and must not be brought above the other.
    private static bool IsReplaced(Dot write, Container now)
    {
        foreach (var sibling in now.Siblings)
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

    // Delays the answer while clients would notice the work for it.
    private async ValueTask<PeerReply> AnswerRoundsAsync(
        ClusterSnapshot snapshot,
        NodeId from,
        ReadOnlyMemory<byte> message,
        CancellationToken cancellationToken
    )
    {
        var reply = await healing.Rounds.AnswerAsync(snapshot, from, message, cancellationToken);
        await healing.Pace.SpendAsync(message.Length + ((reply as PeerReply.Rounds)?.Message.Length ?? 0), cancellationToken);
        return reply;
    }

    private async ValueTask<PeerReply> ReadKeptAsync(PeerRequest.ReadKept read, CancellationToken cancellationToken) =>
        new PeerReply.Held(await copies.Hints.ReadAsync(read.Key, cancellationToken), Unknowing: false);

    private async ValueTask<PeerReply> CoordinateAsync(
        ClusterSnapshot snapshot,
        PeerRequest.CoordinateRead read,
        Deadline deadline,
        CancellationToken cancellationToken
    ) => new PeerReply.Read(await requests.Coordinator.ReadAsync(snapshot, read.Key, read.Options, deadline, cancellationToken));

    private async ValueTask<PeerReply> CoordinateAsync(
        ClusterSnapshot snapshot,
        PeerRequest.CoordinateWrite write,
        LeaderRole role,
        Deadline deadline
    )
    {
        var (key, value, options) = write;
        var refused =
            options.DependsOnValue ? requests.Coordination.Fitness.RefusalOfWrite(Slot.Of(key), value)
            : requests.Coordinator.CanStore(value) ? null
            : requests.Coordinator.Unwritable();
        var (outcome, redirect) =
            refused is not null ? (refused, null)
            : options.DependsOnValue ? await jobs.Leader.WriteAsync(snapshot, role, key, value, options, deadline)
            : (await requests.Coordinator.CoordinateWriteAsync(snapshot, key, value, options, deadline), null);
        return redirect is not null ? new PeerReply.Redirected(redirect)
            : outcome is null ? new PeerReply.StaleEpoch(basis.Cluster.Now.Epoch)
            : new PeerReply.Written(outcome);
    }

    // A question for the digest or the last write, whose copy is being read. Noticed: the state that its notice has met.
    private readonly record struct VersionQuestion(PeerRequest.OfKey Request, StoreKey Place, HoldWatch Watch, HoldState Noticed);
}
