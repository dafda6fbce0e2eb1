using Toystore.Core;
using Toystore.Core.Clocks;
using Toystore.Core.Placement;
using Toystore.Node.Backup;
using Toystore.Node.Cluster;
using Toystore.Node.Insight;
using Toystore.Node.Membership;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Publishing;
using Toystore.Node.Watching;

namespace Toystore.Node;

/// <summary>
/// Answers the requests of other nodes: reads and stores copies of the keys that this node owns, keeps hints for owners that cannot be
/// reached, and coordinates for nodes that do not own a key.
/// </summary>
/// <remarks>
/// A request that was routed by an outdated topology could reach the wrong owners, so requests are checked against the topology
/// (docs/protocols/moves.md, rules 4 and 19). A sender is refused if it is not a member, or if its topology has another lineage (descends
/// from another founding). A request about one slot carries the number of the topology in which that slot last changed. If the slot has
/// changed again, nothing is done, and the sender learns of the newer topology. If the sender is ahead, this node learns the topology
/// first. Changes to other slots cause no refusal.
/// </remarks>
internal sealed partial class PeerService(
    NodeBasis basis,
    CopyParts copies,
    RequestParts requests,
    OperationParts operations,
    EvictionParts eviction,
    HealingParts healing,
    OperatorParts operators,
    Publisher publisher,
    SharedScripts scripts,
    LocalSlots slots,
    LocalInsight insight,
    ChangeStreams streams,
    MembershipLoop? membership
) : IPeerHandler
{
    /// <inheritdoc/>
    public ValueTask<PeerReply> HandleAsync(PeerCall call, CancellationToken cancellationToken)
    {
        var snapshot = basis.Cluster.Now;
        if (AnswerUnderAnyTopology(snapshot, call) is { } answer)
        {
            return new ValueTask<PeerReply>(answer);
        }

        if (call.Request is PeerRequest.KeyLetter letter)
        {
            return membership?.Keys.AnswerAsync(call.From, letter.Message, cancellationToken)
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
            if (!IsForHealing(call.Request))
            {
                return LearnTopologyFirstAsync(call, cancellationToken);
            }

            basis.Cluster.HeardOf(call.From, call.Epoch);
        }

        if (snapshot.Ring.Member(call.From) is null)
        {
            return new ValueTask<PeerReply>(RefuseNonMember(snapshot, call.From));
        }

        var mayServe = healing.Introductions.MayServe && basis.Clock.State != ClockState.Checking;
        if (!mayServe && !IsForHealing(call.Request))
        {
            return new ValueTask<PeerReply>(
                healing.Introductions.IsInDoubt ? PeerReply.Unreachable.LostDisk : PeerReply.Overloaded.Instance
            );
        }

        if (IsAwaitedByClient(call.Request))
        {
            basis.Foreground.Serve();
        }

        return IsForwardedWrite(call.Request)
            ? AnswerForwardedAsync(snapshot, call, cancellationToken)
            : AnswerAsync(snapshot, call, cancellationToken);
    }

    // True for anti-entropy, repair, the pacing of hints, and voters. They wait neither for a newer topology nor for this node to serve
    // keys.
    private static bool IsForHealing(PeerRequest request) =>
        request is PeerRequest.Rounds or PeerRequest.Repair or PeerRequest.AskRoom or PeerRequest.ToVoter;

    private static bool IsAwaitedByClient(PeerRequest request) =>
        request
            is PeerRequest.ReadDigest
                or PeerRequest.Store
                or PeerRequest.StoreTogether
                or PeerRequest.ReadContainer
                or PeerRequest.Many;

    private static bool IsForwardedWrite(PeerRequest request) => request is PeerRequest.CoordinateWrite or PeerRequest.Merge;

    // Returns null for a request that depends on the topology.
    private PeerReply? AnswerUnderAnyTopology(ClusterSnapshot snapshot, in PeerCall call) =>
        call.Request switch
        {
            PeerRequest.HowAreYou => new PeerReply.Status(operators.Status()),
            PeerRequest.AskHistory(var last) => new PeerReply.History(operators.Memory.Of(last)),
            PeerRequest.Publish message => publisher.Answer(message),
            PeerRequest.AskChannels channels => publisher.Answer(channels),
            PeerRequest.Scripts sources => scripts.Answer(sources),
            PeerRequest.SentinelClient referred => NoteSentinelClient(referred),
            PeerRequest.Probe => PeerReply.Here.Instance,
            PeerRequest.ExchangeMembers exchange => membership?.Exchange(call.From, exchange.Message.Span)
                ?? new PeerReply.Failed($"{snapshot.Self} has no membership."),
            _ => null,
        };

    private PeerReply.Here NoteSentinelClient(PeerRequest.SentinelClient referred)
    {
        var (client, master) = referred;
        basis.Seams.SentinelClients.Add(client, master);
        return PeerReply.Here.Instance;
    }

    private ValueTask<PeerReply> AnswerAsync(ClusterSnapshot snapshot, in PeerCall call, CancellationToken cancellationToken) =>
        call.Request switch
        {
            PeerRequest.ReadContainer read => Fence(snapshot, call, read.Key, owns: true)
                ?? ReadContainerAsync(read.Key, cancellationToken),
            PeerRequest.ReadDigest read => Fence(snapshot, call, read.Key, owns: true) ?? ReadDigestAsync(read.Key, cancellationToken),
            PeerRequest.Many many => StoreAsync(snapshot, call, many, cancellationToken),
            PeerRequest.Store { For: var target } write when target != default => Fence(snapshot, call, write.Key, owns: false)
                ?? KeepAsync(snapshot, write),
            PeerRequest.Store write => Fence(snapshot, call, write.Key, owns: true)
                ?? StoreAsync(write, snapshot.Topology.SinceOf(Slot.Of(write.Key))),
            PeerRequest.CoordinateRead read => Fence(snapshot, call, read.Key, owns: false)
                ?? CoordinateAsync(snapshot, read, call, cancellationToken),

            // Any member may stand in for owners that cannot be reached, unless only owners count for the write.
            PeerRequest.CoordinateWrite write => Fence(snapshot, call, write.Key, owns: write.Options.Sloppy == false)
                ?? CoordinateAsync(snapshot, write, call),
            PeerRequest.StoreTogether together => Fence(snapshot, call, together.Each[0].Key, owns: true) ?? StoreAsync(snapshot, together),
            PeerRequest.Merge merge => Refusal(snapshot, call, merge.Slot, owns: false) is { } refusal
                ? new(refusal)
                : operations.Merger.AnswerAsync(merge, call.Deadline),
            PeerRequest.ToLog asked => operations.Log.Find(asked.Log)?.AnswerAsync(call.From, asked, call.Deadline)
                ?? new(PeerReply.Overloaded.Instance),
            PeerRequest.ToOwner(var message) => operations.Log.Owner.AnswerAsync(message),
            PeerRequest.ReadKept read => Fence(snapshot, call, read.Key, owns: false) ?? ReadKeptAsync(read, cancellationToken),
            PeerRequest.Rounds asked => AnswerAntiEntropyAsync(snapshot, call.From, asked.Message, cancellationToken),
            PeerRequest.Repair asked => new ValueTask<PeerReply>(new PeerReply.Repair(healing.Repairs.Look(asked.Slot, asked.Begins))),
            PeerRequest.Watch asked => streams.AnswerAsync(call.From, asked),
            PeerRequest.Caches asked => new ValueTask<PeerReply>(eviction.Survey.Answer(call.From, asked)),
            PeerRequest.Insight asked => insight.AnswerAsync(asked, cancellationToken),
            PeerRequest.AskRoom ask => new ValueTask<PeerReply>(copies.HintPace.Ask(ask)),
            PeerRequest.ScanKeys or PeerRequest.ScanNames => call.Epoch == snapshot.Epoch
                ? requests.Scanner.ScanAsync(snapshot, call.Request, call.Deadline, cancellationToken)
                : new ValueTask<PeerReply>(new PeerReply.StaleEpoch(snapshot.Epoch)),
            PeerRequest.OfCut step => slots.Cuts.AnswerAsync(call.Epoch, step),
            PeerRequest.ScanSlots { Cut: not 0 } scan => slots.AnswerFromCutAsync(scan, cancellationToken),
            PeerRequest.ScanSlots scan => call.Epoch == snapshot.Epoch
                ? slots.AnswerAsync(snapshot, scan, cancellationToken)
                : new ValueTask<PeerReply>(new PeerReply.StaleEpoch(snapshot.Epoch)),
            _ => throw new InvalidOperationException($"unknown request {call.Request.GetType().Name}"),
        };

    // Returns the refusal of a request about a key, or null if it may go ahead: its slot has not changed since the topology that the sender
    // named, and, if `owns` is true, this node owns the slot in any region.
    private static ValueTask<PeerReply>? Fence(ClusterSnapshot snapshot, in PeerCall call, Key key, bool owns) =>
        Refusal(snapshot, call, Slot.Of(key), owns) is { } refusal ? new ValueTask<PeerReply>(refusal) : null;

    private static PeerReply? Refusal(ClusterSnapshot snapshot, in PeerCall call, Slot slot, bool owns)
    {
        if (call.Epoch.Number < snapshot.Ring.LastChange && call.Epoch.Number < snapshot.Topology.SinceOf(slot))
        {
            return new PeerReply.StaleEpoch(snapshot.Epoch);
        }

        return !owns || snapshot.Whole.Owns(slot) ? null : new PeerReply.Failed($"{snapshot.Self} does not own slot {slot}");
    }

    // The sender has a newer topology. Fetches that topology and handles the request under it; refuses the request if the fetch fails.
    private async ValueTask<PeerReply> LearnTopologyFirstAsync(PeerCall call, CancellationToken cancellationToken) =>
        await basis.Cluster.LearnAsync(call.From, call.Epoch, call.Deadline, basis.Wheel) is null
            ? new PeerReply.StaleEpoch(basis.Cluster.Now.Epoch)
            : await HandleAsync(call, cancellationToken);

    // A sender that was never a member may have joined in a topology that has not arrived here yet, so this node asks it for a newer one.
    private PeerReply.StaleEpoch RefuseNonMember(ClusterSnapshot snapshot, NodeId stranger)
    {
        if (snapshot.Topology.FormerMember(stranger) is null)
        {
            basis.Cluster.HeardOf(stranger, snapshot.Epoch with { Number = snapshot.Epoch.Number + 1 });
        }

        return new PeerReply.StaleEpoch(snapshot.Epoch);
    }

    // Delays the answer to slow the sender down, if anti-entropy would otherwise slow down clients.
    private async ValueTask<PeerReply> AnswerAntiEntropyAsync(
        ClusterSnapshot snapshot,
        NodeId from,
        ReadOnlyMemory<byte> message,
        CancellationToken cancellationToken
    )
    {
        var reply = await healing.Service.AnswerAsync(snapshot, from, message, cancellationToken);
        await healing.Pace.SpendAsync(message.Length + ((reply as PeerReply.Rounds)?.Message.Length ?? 0), cancellationToken);
        return reply;
    }
}
