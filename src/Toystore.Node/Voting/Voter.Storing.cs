using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <content>Merges the records of chosen proposals into this node's copies, those of each slot together.</content>
internal sealed partial class Voter
{
    private readonly Replica.Group?[] _spareGroups = new Replica.Group?[2]; // by durability

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask StoreAsync(ClusterSnapshot cluster, PeerRequest.Votes request, MissingVotes missing, SlotAnswer?[] answers)
    {
        var chosen = new SlotProposal?[answers.Length];
        for (var index = 0; index < answers.Length; index++)
        {
            chosen[index] = answers[index] is null ? ChosenOf(request.Each[index]) : null;
            answers[index] ??= chosen[index] is null ? SlotAnswer.Of(VoteVerdict.Outvoted) : null;
            if (chosen[index] is not null && request.Each[index].Vote.Open is not null)
            {
                known.NoteStoring(request.Each[index].Slot, request.Each[index].Vote);
            }
        }

        var (group, joined) = (RentGroup(cluster, request), new int[answers.Length]);
        for (var index = 0; index < answers.Length; index++)
        {
            joined[index] =
                chosen[index]?.Records is [var (key, container)]
                && group.TryJoin(new StoreKey(StoreArea.Data, request.Each[index].Slot, key), container.Span)
                    ? group.Count - 1
                    : -1;
        }

        var grouped = BeginWrites(request, chosen, group, joined, out var merging);
        await grouped;
        for (var index = 0; index < answers.Length; index++)
        {
            if (chosen[index] is not { } proposal)
            {
                continue;
            }

            // A group has no reserve on a full disk.
            var question = request.Each[index];
            var verdict =
                joined[index] < 0 ? await merging![index]
                : group[joined[index]] == StoreWrite.Done ? VoteVerdict.Yes
                : await MergeAsync(question, proposal, request.Durability);
            if (verdict == VoteVerdict.Yes)
            {
                Release(question);
            }

            // The records are stored in any case. They count for the leader only if no refill or successor can have missed them (rule 3).
            answers[index] = SlotAnswer.Of(
                verdict != VoteVerdict.Yes ? verdict
                : missing.Lost.Contains(question.Slot) ? VoteVerdict.Refilling
                : log.Admits(question.Slot, question.Vote.Ballot) ? VoteVerdict.Yes
                : VoteVerdict.Outvoted
            );
        }

        group.Clear();
        _spareGroups[(int)request.Durability] = group;
    }

    private Replica.Group RentGroup(ClusterSnapshot cluster, PeerRequest.Votes request)
    {
        var group = Interlocked.Exchange(ref _spareGroups[(int)request.Durability], null)
            ?? new Replica.Group(parts.Replica, request.Durability);
        group.Expect(request.Each.Length, cluster);
        return group;
    }

    // Begins the merges of the slots that are not in the group, and then the group's write, which takes them along in its sync.
    private ValueTask BeginWrites(
        PeerRequest.Votes request,
        SlotProposal?[] chosen,
        Replica.Group group,
        int[] joined,
        out Task<VoteVerdict>[]? merging
    )
    {
        merging = null;
        using (GatheredWrites.Begin())
        {
            for (var index = 0; index < chosen.Length; index++)
            {
                if (joined[index] < 0 && chosen[index] is { } proposal)
                {
                    (merging ??= new Task<VoteVerdict>[chosen.Length])[index] = MergeAsync(
                        request.Each[index],
                        proposal,
                        request.Durability
                    );
                }
            }

            return group.WriteAsync();
        }
    }

    private async Task<VoteVerdict> MergeAsync(SlotQuestion question, SlotProposal proposal, Durability durability)
    {
        var (places, arrived) = (new StoreKey[proposal.Records.Length], new Arrived[proposal.Records.Length]);
        var arrival = new Arrival(IsForeign: false, Newest: default, Stamp: 0) { Since = question.Vote.Ballot.Since };
        for (var index = 0; index < places.Length; index++)
        {
            var (key, bytes) = proposal.Records[index];
            if (Slot.Of(key) != question.Slot || !ContainerCodec.TryRead(bytes, out var container, out _))
            {
                return VoteVerdict.Unsure;
            }

            places[index] = new StoreKey(StoreArea.Data, question.Slot, key);
            arrived[index] = new Arrived(container, arrival) { UsesReserve = true };
        }

        if (places.Length == 0)
        {
            return VoteVerdict.Yes;
        }

        var local = await parts.Replica.MergeTogetherAsync(places, arrived, durability, question.IsKnown);
        Invariant.Require(local.Each[0].Refusal != CopyRefusal.TooLow, "marks never refuse chosen records (rule 9)");
        return local.Each[0].Refusal == CopyRefusal.Overtaken ? VoteVerdict.Overtaken : VoteLog.VerdictOf(await local.FinishAsync());
    }
}
