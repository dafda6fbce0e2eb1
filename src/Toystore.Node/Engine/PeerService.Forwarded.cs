using System.Runtime.CompilerServices;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node;

/// <content>Coordinates or leads the requests that other nodes forward.</content>
internal sealed partial class PeerService
{
    // True for a request that asks this node to act as a leader, and that another node could serve instead. No other node can if slots
    // have only one owner.
    private static bool IsForLeader(ClusterSnapshot snapshot, PeerRequest request)
    {
        if (request is PeerRequest.ToLeader or PeerRequest.Votes { Kind: VoteKind.Yield })
        {
            return true;
        }

        var needsLeader =
            request
            is PeerRequest.RunJobs
                or PeerRequest.CoordinateWrite { Options.DependsOnValue: true }
                or PeerRequest.Votes { Kind: VoteKind.Lend };
        return needsLeader && snapshot.Topology.Quorums.Copies > 1;
    }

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

            // This node is stopping. It refuses an atomic operation only after those in progress have ended, so that the next leader does
            // not overlap with them.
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

    private ValueTask<PeerReply> AnswerAsLeaderAsync(ClusterSnapshot snapshot, in PeerCall call, PeerRequest request, LeaderRole role) =>
        request switch
        {
            PeerRequest.RunJobs run => Refusal(snapshot, call, run.Slot, owns: false) is { } refusal
                ? new ValueTask<PeerReply>(refusal)
                : jobs.Leader.AnswerAsync(run, role, snapshot.Topology.SinceOf(run.Slot), call.Deadline),
            PeerRequest.CoordinateWrite write => Fence(snapshot, call, write.Key, owns: false)
                ?? CoordinateAsync(snapshot, write, role, call),
            PeerRequest.Votes { Kind: VoteKind.Yield or VoteKind.Lend } votes => jobs.Yielding.AnswerAsync(votes, call.Deadline),
            _ => VoteAsync((PeerRequest.Votes)request),
        };

    private ValueTask<PeerReply> VoteAsync(PeerRequest.Votes request)
    {
        GatheredWrites.AreForPeer = true;
        var answering = jobs.Voting.Voter.AnswerAsync(request); // async, so it cannot throw before the flag is reset
        GatheredWrites.AreForPeer = false;
        return answering;
    }

    private async ValueTask<PeerReply> CoordinateAsync(
        ClusterSnapshot snapshot,
        PeerRequest.CoordinateRead read,
        PeerCall call,
        CancellationToken cancellationToken
    )
    {
        var view = snapshot.ForClientOf(call.From, read.Key, fallsBack: false);
        return new PeerReply.Read(
            await requests.Coordination.ReadCoordinator.ReadAsync(view, read.Key, read.Options, call.Deadline, cancellationToken)
        );
    }

    private async ValueTask<PeerReply> CoordinateAsync(
        ClusterSnapshot snapshot,
        PeerRequest.CoordinateWrite write,
        LeaderRole role,
        PeerCall call
    )
    {
        var (key, value, options) = write;
        var view = snapshot.ForClientOf(call.From, key, write.FallsBack);
        var deadline = call.Deadline;
        var refused =
            options.DependsOnValue ? requests.Coordination.Fitness.RefusalOfWrite(Slot.Of(key), value)
            : requests.Coordination.StoreRefusals.CanStore(value) ? null
            : requests.Coordination.StoreRefusals.Unwritable();
        WriteAttempt attempt;
        Redirect? redirect = null;
        if (refused is not null)
        {
            attempt = refused;
        }
        else if (options.DependsOnValue)
        {
            (attempt, redirect) = await jobs.Leader.WriteAsync(snapshot, role, key, value, options, deadline);
        }
        else
        {
            attempt = await requests.Coordination.WriteCoordinator.CoordinateWriteAsync(view, key, value, options, deadline);
        }

        return redirect is not null ? new PeerReply.Redirected(redirect)
            : attempt.StartsAgain ? new PeerReply.StaleEpoch(basis.Cluster.Now.Epoch)
            : new PeerReply.Written(attempt.Outcome);
    }
}
