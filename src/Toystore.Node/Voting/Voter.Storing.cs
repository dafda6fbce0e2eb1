using System.Buffers;
using System.Collections.Concurrent;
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
    private const int SpareGroupsMax = 16;
    private const int SpareWritesMax = 1024; // of a group that is used again

    private readonly ConcurrentQueue<WriteGroup>[] _spareGroups = [new(), new()]; // by durability

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask StoreAsync(ClusterSnapshot cluster, PeerRequest.Votes request, MissingVotes missing, SlotAnswer?[] answers)
    {
        var chosen = ArrayPool<Entries<VotedRecord>>.Shared.Rent(answers.Length);
        var writes = ArrayPool<SlotWrite>.Shared.Rent(answers.Length);
        log.FindChosen(request.Each, answers, chosen);
        NoteStoring(request.Each, answers, chosen);
        var spares = _spareGroups[(int)request.Durability];
        var group = spares.TryDequeue(out var spare) ? spare : replica.NewGroup(request.Durability);
        group.Expect(answers.Length, cluster);
        await BeginWrites(request, answers, chosen, group, writes);
        for (var index = 0; index < answers.Length; index++)
        {
            if (answers[index] is null)
            {
                VoteVerdict verdict;
                if (writes[index].Merging is { } merging)
                {
                    verdict = await merging;
                }
                else if (group[writes[index].InGroup] == StoreWrite.Done)
                {
                    verdict = VoteVerdict.Yes;
                }
                else
                {
                    // Try the records again on their own, since a group cannot use the reserve of a full disk.
                    verdict = await MergeAsync(request.Each[index], chosen[index], request.Durability);
                }

                answers[index] = verdict == VoteVerdict.Yes ? null : SlotAnswer.Of(verdict);
            }
        }

        Release(request.Each, answers);
        CountStored(request.Each, missing, answers);
        ArrayPool<Entries<VotedRecord>>.Shared.Return(chosen, clearArray: true);
        ArrayPool<SlotWrite>.Shared.Return(writes, clearArray: true);
        group.Clear();
        if (answers.Length <= SpareWritesMax && spares.Count < SpareGroupsMax)
        {
            spares.Enqueue(group);
        }
    }

    private void NoteStoring(SlotQuestion[] questions, SlotAnswer?[] answers, Entries<VotedRecord>[] chosen)
    {
        var keys = new Prefetching(store);
        for (var index = 0; index < answers.Length; index++)
        {
            if (answers[index] is null && questions[index].Vote.Open is not null)
            {
                known.NoteStoring(questions[index].Slot, questions[index].Vote);
            }

            foreach (var (key, _) in chosen[index])
            {
                keys.Add(key);
            }
        }

        keys.Flush();
    }

    // The records are stored in any case. They count for the leader only if no refill or successor can have missed them (rule 3).
    private void CountStored(SlotQuestion[] questions, MissingVotes missing, SlotAnswer?[] answers)
    {
        RefuseLost(questions, missing, answers);
        log.RefuseOutvoted(questions, answers);
        foreach (ref var answer in answers.AsSpan())
        {
            answer ??= SlotAnswer.Of(VoteVerdict.Yes);
        }
    }

    // Begins the merges of the slots that cannot join the group, and then the group's write, which takes them along in its sync.
    private ValueTask BeginWrites(
        PeerRequest.Votes request,
        SlotAnswer?[] answers,
        Entries<VotedRecord>[] chosen,
        WriteGroup group,
        SlotWrite[] writes
    )
    {
        for (var index = 0; index < answers.Length; index++)
        {
            var hasJoined = answers[index] is null && TryJoin(group, request.Each[index].Slot, chosen[index]);
            writes[index] = new SlotWrite { InGroup = hasJoined ? group.Count - 1 : -1 };
        }

        using (GatheredWrites.Begin())
        {
            for (var index = 0; index < answers.Length; index++)
            {
                if (answers[index] is null && writes[index].InGroup < 0)
                {
                    writes[index].Merging = MergeAsync(request.Each[index], chosen[index], request.Durability);
                }
            }

            return group.WriteAsync();
        }
    }

    private static bool TryJoin(WriteGroup group, Slot slot, Entries<VotedRecord> records)
    {
        var only = records.GetEnumerator();
        return records.Count == 1
            && only.MoveNext()
            && group.TryJoin(new StoreKey(StoreArea.Data, slot, only.Current.Key), only.Current.Container.Span);
    }

    private async Task<VoteVerdict> MergeAsync(SlotQuestion question, Entries<VotedRecord> records, Durability durability)
    {
        var places = new StoreKey[records.Count];
        var arrived = new Arrived[records.Count];
        var arrival = new Arrival(IsForeign: false, Newest: default, Stamp: 0) { Since = question.Vote.Ballot.Since };
        var index = 0;
        foreach (var (key, bytes) in records)
        {
            if (Slot.Of(key) != question.Slot || !ContainerCodec.TryRead(bytes, out var container, out _))
            {
                return VoteVerdict.Unsure;
            }

            places[index] = new StoreKey(StoreArea.Data, question.Slot, key);
            arrived[index++] = new Arrived(container, arrival) { UsesReserve = true };
        }

        if (places.Length == 0)
        {
            return VoteVerdict.Yes;
        }

        var local = await replica.MergeTogetherAsync(places, arrived, durability, question.Terms.IsKnown);
        Invariant.Require(local.Each[0].Refusal != CopyRefusal.TooLow, "marks never refuse chosen records (rule 9)");
        return local.Each[0].Refusal == CopyRefusal.Overtaken ? VoteVerdict.Overtaken : VoteLog.VerdictOf(await local.FinishAsync());
    }

    // The write of one slot's records: either a part of the group, or a merge of its own.
    private struct SlotWrite
    {
        public int InGroup; // the number of a write in the group; -1 if they are not in it
        public Task<VoteVerdict>? Merging;
    }
}
