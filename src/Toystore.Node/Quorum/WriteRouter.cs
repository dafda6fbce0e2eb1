using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Quorum;

/// <summary>
/// Chooses the node that coordinates a write: this node if it is an owner, otherwise the one that answers fastest (Dynamo §6.4). If no
/// owner can be reached, the first stand-in that can be does, so that readers find the write (§4.6).
/// </summary>
internal sealed partial class WriteRouter(
    NodeCounters counters,
    IPeers peers,
    PeerChoice peerChoice,
    Reach reach,
    TopologyLearner learner,
    StoreRefusals storeRefusals,
    WriteCoordinator writeCoordinator,
    TimeProvider time
)
{
    /// <summary>Routes a write to an owner. Only the log takes one that depends on the current value.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<WriteAttempt> RouteWriteAsync(RoutedWrite write)
    {
        // Step 2 of a PUT (quorum-requests.md): an owner coordinates it, this node if it is one.
        var (snapshot, slot, key, _, options, _) = write;
        if (options.DependsOnValue && snapshot.View == OwnerView.Local)
        {
            return new WriteOutcome.Invalid(LocalKeyRefusal.For(snapshot.Topology.Regions.LocalPrefixOf(key.Span)!));
        }

        if (reach.SkipsVoters(snapshot, slot) && MayWriteInRegion(snapshot, slot, options))
        {
            return await WriteThroughVoterOrInRegionAsync(write);
        }

        var attempt = await WriteAtOwnerAsync(write);
        var lacksOwners = attempt.Outcome is WriteOutcome.NotDone { Reason: NotDoneReason.Unavailable, IsTransient: false };
        if (lacksOwners && reach.GivesUpVoters(snapshot, slot) && MayWriteInRegion(snapshot, slot, options))
        {
            return await WriteInRegionAsync(write);
        }

        return attempt;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<WriteAttempt> WriteAtOwnerAsync(RoutedWrite write)
    {
        var (snapshot, slot, key, value, options, deadline) = write;
        WriteOutcome? refused = null;
        if (snapshot.PositionOfSelf(slot) >= 0 && (storeRefusals.CanStore(value) || snapshot.Ring.AllOwners(slot).Length == 1))
        {
            var attempt = await writeCoordinator.CoordinateWriteAsync(snapshot, key, value, options, deadline);
            if (!IsUnwritable(attempt) || deadline.HasPassed(time))
            {
                return attempt;
            }

            refused = attempt.Outcome;
        }

        // An owner whose own store accepts no writes lets another one coordinate: others may well have room.
        return await ForwardWriteAsync(write, refused);
    }

    private static bool IsUnwritable(WriteAttempt attempt) =>
        attempt.Outcome is WriteOutcome.NotDone { Reason: NotDoneReason.DiskFull or NotDoneReason.ReadOnly or NotDoneReason.Overloaded };

    // True if a coordinator has done nothing, and another one may do better.
    private static bool MayTryAnother(WriteAttempt attempt) =>
        IsUnwritable(attempt) || attempt.Outcome is WriteOutcome.NotDone { Reason: NotDoneReason.Unavailable };

    private async ValueTask<WriteAttempt> ForwardWriteAsync(RoutedWrite write, WriteOutcome? refused)
    {
        var (snapshot, slot, _, _, options, deadline) = write;
        var owners = snapshot.Ring.AllOwners(slot).Length;
        var asked = snapshot.RemovedOf(slot);
        var anyReached = false;
        if (snapshot.PositionOfSelf(slot) is >= 0 and var self)
        {
            asked.Add(self);
            anyReached = true;
        }

        while (asked.Count < owners && (refused is null || !deadline.HasPassed(time)))
        {
            // Prefer owners that have lost no data of the key, since their write builds on its current value.
            var owner = peerChoice.Pick(snapshot.Ring.Owners(slot), asked) is >= 0 and var readable
                ? readable
                : peerChoice.Pick(snapshot.Ring.AllOwners(slot), asked);
            asked.Add(owner);
            var (attempt, wasReached) = await AskToWriteAsync(snapshot.Ring.AllOwners(slot)[owner], write);
            if (!MayTryAnother(attempt))
            {
                return attempt;
            }

            refused = attempt.Outcome;
            anyReached |= wasReached;
        }

        return anyReached || options.Sloppy == false ? refused ?? storeRefusals.Unwritable() : await WriteAtStandInAsync(write, refused);
    }

    private async ValueTask<WriteAttempt> WriteAtStandInAsync(RoutedWrite write, WriteOutcome? refused)
    {
        var (snapshot, slot, key, value, options, deadline) = write;
        foreach (var standIn in snapshot.Ring.PreferenceList(slot).StandIns)
        {
            if (deadline.HasPassed(time))
            {
                break;
            }

            WriteAttempt attempt;
            if (standIn == snapshot.Self)
            {
                attempt = storeRefusals.CanStore(value)
                    ? await writeCoordinator.CoordinateWriteAsync(snapshot, key, value, options, deadline)
                    : storeRefusals.Unwritable();
            }
            else if (reach.IsRefusing(standIn))
            {
                continue;
            }
            else
            {
                (attempt, _) = await AskToWriteAsync(standIn, write);
            }

            if (!MayTryAnother(attempt))
            {
                return attempt;
            }

            refused = attempt.Outcome;
        }

        return refused ?? storeRefusals.Unwritable();
    }

    // WasReached: true if the node was sent the request.
    private async ValueTask<(WriteAttempt Attempt, bool WasReached)> AskToWriteAsync(NodeId node, RoutedWrite write)
    {
        var (snapshot, slot, key, value, options, deadline) = write;
        var isLate = deadline.HasPassed(time);
        var request = new PeerRequest.CoordinateWrite(key, value, options) { FallsBack = snapshot.View == OwnerView.Fallback };
        var reply = await peers.CallAsync(node, snapshot.EpochOf(slot), request, deadline, CancellationToken.None);
        if (await learner.LearnFromAsync(snapshot, node, reply, deadline) is not null)
        {
            return (WriteAttempt.StartAgain, true);
        }

        var w = options.W ?? snapshot.Ring.QuorumsOf(slot).Writes;
        return (OutcomeOf(reply, node, w, isLate), reply is not PeerReply.Unreachable);
    }

    private static WriteOutcome OutcomeOf(PeerReply reply, NodeId node, int w, bool isLate = false) =>
        reply switch
        {
            PeerReply.Written written => written.Outcome,
            PeerReply.Unreachable or PeerReply.StaleEpoch => new WriteOutcome.NotDone(
                NotDoneReason.Unavailable,
                $"{node}: {FailedCalls.Describe(reply)}"
            )
            {
                IsTransient = isLate || reply is PeerReply.StaleEpoch,
            },
            PeerReply.Overloaded => new WriteOutcome.NotDone(NotDoneReason.Overloaded, $"{node} is overloaded."),
            PeerReply.Lost or PeerReply.Failed => new WriteOutcome.Unknown(
                w,
                0,
                $"{node} was asked to coordinate it: {FailedCalls.Describe(reply)}"
            ),
            _ => throw new InvalidOperationException($"a coordinated write is not answered by {reply.GetType().Name}"),
        };
}
