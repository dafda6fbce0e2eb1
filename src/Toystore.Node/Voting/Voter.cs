using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <summary>
/// This node as an owner that promises, votes and stores for the leaders of its slots, itself included (docs/protocols/atomic.md). Safe to
/// call from any thread.
/// </summary>
/// <remarks>
/// A request has a question for each slot, and the methods fill in a parallel array of answers. A null entry means that the question is
/// still open: each check sets the answers that it refuses, and the last step answers the rest.
/// </remarks>
internal sealed partial class Voter(
    CurrentCluster current,
    IStore store,
    Replica replica,
    DiskCheck diskCheck,
    LeaderCalls leaders,
    ServingState serving,
    TimeProvider time,
    VoteLog log,
    KnownSlots known,
    Marks marks,
    Task loaded
)
{
    private const long ShownBytesMax = 32 << 20; // of the open votes in one answer; the other slots are asked for again

    /// <summary>The time after a leader's proposal in which an owner promises nothing to a rival.</summary>
    public static readonly TimeSpan HeardLately = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<NodeId, long> _heardAt = new(); // the last proposal of each leader

    /// <summary>True once this node's promises and votes have been read from the disk.</summary>
    public bool IsLoaded => loaded.IsCompleted;

    /// <summary>True if a leader has sent a proposal lately, and is still connected.</summary>
    public bool Hears(NodeId leader) =>
        _heardAt.TryGetValue(leader, out var at) && time.GetElapsedTime(at) < HeardLately && leaders.CanReach(leader);

    /// <summary>Answers a request to promise, vote, store, show votes or release holds.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<PeerReply> AnswerAsync(PeerRequest.Votes request)
    {
        await loaded;
        if (request.Kind == VoteKind.Release)
        {
            Release(request.Each, answers: null);
            return PeerReply.Here.Instance;
        }

        if (serving.IsInDoubt)
        {
            return PeerReply.Overloaded.Instance;
        }

        if (!request.Finished.IsEmpty)
        {
            log.Finish(request.Finished);
        }

        var cluster = current.Now;
        var missing = known.Missing;
        var answers = new SlotAnswer?[request.Each.Length];
        for (var index = 0; index < answers.Length; index++)
        {
            var slot = request.Each[index].Slot;
            var ballot = request.Each[index].Vote.Ballot;

            // A ballot is valid only for the topology in which its slot last changed, whose number is the ballot's Since.
            answers[index] =
                cluster.Topology.SinceOf(slot) == ballot.Since && cluster.Owns(slot) ? null : SlotAnswer.Of(VoteVerdict.Overtaken);
        }

        await (
            request.Kind switch
            {
                VoteKind.Promise => PromiseAsync(request, missing, answers),
                VoteKind.Propose => VoteAsync(request, missing, answers),
                VoteKind.Store => StoreAsync(cluster, request, missing, answers),
                _ => ShowVotesAsync(request, missing, answers),
            }
        );
        for (var index = 0; index < answers.Length; index++)
        {
            var counts = answers[index]!.Verdict == VoteVerdict.Yes;
            Invariant.Require(
                !counts || !missing.Lost.Contains(request.Each[index].Slot),
                "an owner that has lost votes does not count (rule 10)"
            );
        }

        return new PeerReply.Votes(answers!, log.Highest, marks.Mark);
    }

    // `missing.Lost` has the slots whose votes this node may have lost, where it must not count at all. `missing.All` adds the slots that
    // it has gained: there it may vote, but its promises do not count until it has copied the earlier votes.
    private static void RefuseLost(SlotQuestion[] questions, MissingVotes missing, SlotAnswer?[] answers)
    {
        for (var index = 0; index < answers.Length; index++)
        {
            if (answers[index] is null && missing.Lost.Contains(questions[index].Slot))
            {
                answers[index] = SlotAnswer.Of(VoteVerdict.Refilling);
            }
        }
    }

    private static void LimitShownVotes(SlotAnswer?[] answers)
    {
        var bytes = 0L;
        for (var index = 0; index < answers.Length; index++)
        {
            if (answers[index]!.Vote is { Open: not null } open)
            {
                if (bytes >= ShownBytesMax)
                {
                    answers[index] = SlotAnswer.Of(VoteVerdict.Busy);
                }

                bytes += open.Bytes;
            }
        }
    }

    private async ValueTask PromiseAsync(PeerRequest.Votes request, MissingVotes missing, SlotAnswer?[] answers)
    {
        for (var index = 0; index < answers.Length; index++)
        {
            // While the slot's leader is active, a rival is sent to it (Led), unless that leader has released the slot.
            var leader = log.LeaderOf(request.Each[index].Slot);
            if (leader != request.Leader && leader != request.Each[index].Terms.Released && Hears(leader))
            {
                answers[index] ??= new SlotAnswer(VoteVerdict.Led) { Leader = leader };
            }
        }

        await log.PromiseAsync(request, answers);
        for (var index = 0; index < answers.Length; index++)
        {
            if (answers[index]!.Verdict == VoteVerdict.Yes && missing.All.Contains(request.Each[index].Slot))
            {
                answers[index] = SlotAnswer.Of(VoteVerdict.Refilling);
            }
        }

        LimitShownVotes(answers);
    }

    private async ValueTask ShowVotesAsync(PeerRequest.Votes request, MissingVotes missing, SlotAnswer?[] answers)
    {
        var isFenced = request.Fence == 0 || await log.FenceAsync(request.Fence);
        for (var index = 0; index < answers.Length; index++)
        {
            var slot = request.Each[index].Slot;
            var vote = log.VoteOf(request.Each[index].Slot);
            var verdict = missing.All.Contains(slot) ? VoteVerdict.Refilling : VoteVerdict.Yes;
            answers[index] ??=
                !isFenced ? SlotAnswer.Of(VoteVerdict.ReadOnly)
                : vote == default ? SlotAnswer.Of(verdict)
                : new SlotAnswer(verdict) { Vote = vote };
        }

        LimitShownVotes(answers);
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask VoteAsync(PeerRequest.Votes request, MissingVotes missing, SlotAnswer?[] answers)
    {
        _heardAt[request.Leader] = time.GetTimestamp();
        RefuseLost(request.Each, missing, answers);

        // The leader skips this check, since the digests come from its own copies.
        if (request.Leader != current.Now.Self && Array.Exists(request.Each, static question => !question.Digests.IsEmpty))
        {
            await CheckReadsAsync(request.Each, answers);
        }

        var (anyGrows, anyRemoves) = AnswerWithoutVotes(request.Each, answers);

        // The votes are written as two records, so that a push which finds no room does not fail the pops beside it.
        var first = anyGrows ? log.VoteAsync(request, usesReserve: false, answers) : default;
        if (anyRemoves)
        {
            await log.VoteAsync(request, usesReserve: true, answers);
        }

        await first;
    }

    // Answers the questions that have no proposal. Returns whether any of the others needs room, and whether any does not.
    private (bool AnyGrows, bool AnyRemoves) AnswerWithoutVotes(SlotQuestion[] questions, SlotAnswer?[] answers)
    {
        var anyGrows = false;
        var anyRemoves = false;
        for (var index = 0; index < answers.Length; index++)
        {
            ref readonly var question = ref questions[index];
            if (answers[index] is not null)
            {
                continue;
            }

            if (question.Options.HasFlag(VoteOptions.NeedsRoom) && store.State.Writable == StoreWrite.Full)
            {
                answers[index] = SlotAnswer.Of(VoteVerdict.Full);
            }
            else if (question.Vote.Open is null)
            {
                // The ballot is checked after the digests. Matching digests confirm the leader's read only if no rival had replaced its
                // ballot when they were compared.
                answers[index] = SlotAnswer.Of(log.Admits(question.Slot, question.Vote.Ballot) ? VoteVerdict.Yes : VoteVerdict.Outvoted);
            }
            else
            {
                anyRemoves |= question.Options.HasFlag(VoteOptions.UsesReserve);
                anyGrows |= !question.Options.HasFlag(VoteOptions.UsesReserve);
            }
        }

        return (anyGrows, anyRemoves);
    }
}
