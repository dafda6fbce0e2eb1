using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <summary>Gives slots up to other owners, and lends them to the hub (docs/protocols/atomic.md, rule 7).</summary>
internal sealed class LeadYielding(
    CurrentCluster current,
    LeaderFitness fitness,
    Handover handover,
    VoteLog voteLog,
    FinishedVotes finishedVotes,
    ElectionServices electionServices,
    Leads leads,
    LeadClaims leadClaims,
    ISlotQueues queues
)
{
    /// <summary>Answers a request to yield or to lend.</summary>
    public async ValueTask<PeerReply> AnswerAsync(PeerRequest.Votes request, Deadline deadline)
    {
        var cluster = current.Now;
        var isLoan = request.Kind == VoteKind.Lend;
        if (isLoan && Array.Exists(request.Each, question => fitness.IsCutOff(question.Slot)))
        {
            return PeerReply.Overloaded.Instance; // the hub asks the next owners
        }

        var kept = Array.ConvertAll(request.Each, question => AnswerIfKept(cluster, question, request.Leader, isLoan));
        var given = await Task.WhenAll(
            request.Each.Select(
                (question, index) =>
                    kept[index] is null ? GiveUpAsync(cluster, question.Slot, request.Leader, isLoan) : Task.FromResult(default(GivenUp))
            )
        );
        if (!isLoan)
        {
            finishedVotes.Send(request.Leader); // or the asker would take all slots of the last proposal to recover it
        }

        var answers = isLoan
            ? await LendAsync(cluster, request, kept, given, deadline)
            : Array.ConvertAll(kept, static answer => answer ?? SlotAnswer.Of(VoteVerdict.Yes));
        return new PeerReply.Votes(answers, voteLog.Highest, default);
    }

    private static SlotAnswer LoanOf(SlotLead lead) =>
        new(VoteVerdict.Yes)
        {
            Lent = lead.Ballot,
            Proposals = lead.IsRecovered ? lead.Number : 0,
            Vote = lead.IsRecovered ? default : lead.Found!.Value,
        };

    private static SlotAnswer AnswerOf(Claim claim) =>
        claim switch
        {
            { Lead: { } lead } => LoanOf(lead),
            { Redirect: { } redirect } => new SlotAnswer(VoteVerdict.Borrowed) { Leader = redirect.Leader },
            { Refusal.Reason: NotDoneReason.DiskFull } => SlotAnswer.Of(VoteVerdict.Full),
            { Refusal.Reason: NotDoneReason.ReadOnly } => SlotAnswer.Of(VoteVerdict.ReadOnly),
            _ => SlotAnswer.Of(claim.Refusal.Is(RefusalCode.NoLeader) ? VoteVerdict.Busy : VoteVerdict.Unreachable),
        };

    // Returns null if this node gives the slot up. The hub yields to a hub that ranks before it, and an unused loan to an owner. An owner
    // yields to any hub, and to a sound owner that comes before it. A node that cannot do its work yields to anybody.
    private SlotAnswer? AnswerIfKept(ClusterSnapshot cluster, SlotQuestion question, NodeId asker, bool isLoan)
    {
        var slot = question.Slot;
        var isForHub = isLoan || question.Options.HasFlag(VoteOptions.IsForHub);
        if (handover.IsClosed)
        {
            return null;
        }

        var isAskerSound = !question.Options.HasFlag(VoteOptions.IsUnwritable);
        if (queues.IsBorrowed(slot))
        {
            // The asker must not wait behind the hub's work, which may be waiting for a loan from it.
            if (!isForHub && !queues.HasWork(slot) && leadClaims.IsUnusedLoan(cluster, slot))
            {
                return null;
            }

            // While all disks are full, a slot would otherwise go back and forth between its owner and the hub.
            var keeps = isForHub
                ? fitness.IsSound && Leadership.RankAsHub(cluster, cluster.Self).CompareTo(Leadership.RankAsHub(cluster, asker)) <= 0
                : fitness.IsSound || (fitness.IsHubOfLastResort && !isAskerSound && !fitness.IsCutOff(slot));
            return keeps ? new SlotAnswer(VoteVerdict.Borrowed) { Leader = cluster.Self } : null;
        }

        var comesFirst = !isAskerSound || (uint)cluster.PositionOfSelf(slot) < (uint)cluster.Ring.AllOwners(slot).IndexOf(asker);
        var isRecovering = leadClaims.IsRecovering(cluster, slot);
        var isLeading = isRecovering || (comesFirst && leads.ReadyFor(cluster, slot) is not null);
        return !isForHub && isLeading && fitness.CanLead(slot) ? SlotAnswer.Of(VoteVerdict.Led) : null;
    }

    // Another owner's election cannot wait for this node's, since two shared batches may each need a slot of the other.
    private Task<GivenUp> GiveUpAsync(ClusterSnapshot cluster, Slot slot, NodeId to, bool isLoan)
    {
        return queues.BetweenRoundsAsync(slot, GiveUp, passesUnopened: !isLoan);

        GivenUp GiveUp()
        {
            var given = new GivenUp(leads.Held(cluster, slot), voteLog.LeaderOf(slot));
            leads.Return(slot);
            voteLog.NoteLeader(slot, to);
            return given;
        }
    }

    // A ballot that was given up between two rounds is lent as it is. The other slots get new ones, and so do all of a node that has given
    // up leading: the next owner may be taking them at this moment, and only an election tells it of the hub.
    private async Task<SlotAnswer[]> LendAsync(
        ClusterSnapshot cluster,
        PeerRequest.Votes request,
        SlotAnswer?[] answers,
        GivenUp[] given,
        Deadline deadline
    )
    {
        var election = new Election(electionServices, cluster, request.Leader, isForHub: true, deadline);
        var isSound = fitness.IsSound;
        foreach (var (index, question) in request.Each.Index())
        {
            voteLog.Observe(question.Vote.Ballot.Number);
            if (answers[index] is null && isSound && given[index].Lead is { IsIdle: true } lead && lead.Ballot > question.Vote.Ballot)
            {
                answers[index] = LoanOf(lead);
            }

            if (answers[index] is null)
            {
                election.Add(question.Slot, given[index].Leader);
            }
        }

        await election.RunAsync();
        leadClaims.NoteElectionForLoans(cluster, election);
        var won = new Queue<Claim>(election.Claims.Select(static each => each.Claim));
        return Array.ConvertAll(answers, answer => answer ?? AnswerOf(won.Dequeue()));
    }

    // The lead that this node has had, and the leader that it knew of.
    private readonly record struct GivenUp(SlotLead? Lead, NodeId Leader);
}
