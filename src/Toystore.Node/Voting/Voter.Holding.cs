using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <content>
/// A leader can skip its quorum read by running on its own copies and sending their digests with the proposal (a <em>saved read</em>). This
/// owner then holds the keys, which keeps plain requests out, and compares the digests with its own copies (docs/protocols/holds.md).
/// </content>
internal sealed partial class Voter
{
    // Answers the questions that this node refuses. All keys are held before the first is read, so that they are read at one moment.
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask CheckReadsAsync(SlotQuestion[] questions, SlotAnswer?[] answers)
    {
        // A round without records stores nothing that would end its holds, and needs them only during this check.
        var check = Array.Exists(questions, HoldsOnlyToRead) ? replica.Holds.NewName() : 0;
        log.RefuseOutvoted(questions, answers);
        HoldAll(questions, answers, check);
        for (var index = 0; index < questions.Length; index++)
        {
            foreach (var (key, read) in answers[index] is null ? questions[index].Digests : default)
            {
                var place = new StoreKey(StoreArea.Data, questions[index].Slot, key);
                if (!replica.TryReadDigest(place, out var digest, out _, out var unknowing))
                {
                    var held = await replica.ReadWithoutValuesAsync(key, CancellationToken.None);
                    digest = held.Container.Digest;
                    unknowing = held.Unknowing || held.Trouble != RecordTrouble.None;
                }

                if (unknowing || digest != read)
                {
                    answers[index] = SlotAnswer.Of(VoteVerdict.Differs);
                    break;
                }
            }
        }

        if (check != 0)
        {
            EndCheck(check, questions, answers);
        }
    }

    private static bool HoldsOnlyToRead(SlotQuestion question) => question is { Terms.Holds.Length: > 0, Vote.Open: null or { Name: 0 } };

    private void HoldAll(SlotQuestion[] questions, SlotAnswer?[] answers, ulong check)
    {
        var keys = new Prefetching(store);
        for (var index = 0; index < questions.Length; index++)
        {
            ref readonly var question = ref questions[index];
            if (answers[index] is not null || question.Digests.IsEmpty)
            {
                continue;
            }

            // The leader reads again if this disk is unverified.
            if (
                diskCheck.IsUnverified
                || (question.Terms.Holds is [var round, ..] && !TryHold(question, HoldsOnlyToRead(question) ? check : round, ref keys))
            )
            {
                answers[index] = SlotAnswer.Of(VoteVerdict.Differs);
            }
        }

        keys.Flush();
    }

    private bool TryHold(in SlotQuestion question, ulong round, ref Prefetching keys)
    {
        var hold = new HoldName(round, question.Vote.Ballot);
        foreach (var (key, _) in question.Digests)
        {
            keys.Add(key);
            if (!replica.Holds.TryHoldForVote(new StoreKey(StoreArea.Data, question.Slot, key), hold))
            {
                return false;
            }
        }

        return question.Terms.HoldBy is not { } expiry || UnixTime.From(time.GetUtcNow()) < expiry;
    }

    // Confirms a round's reads in all its slots or in none. Two owners that each confirmed some would do so at different moments.
    private void EndCheck(ulong check, SlotQuestion[] questions, SlotAnswer?[] answers)
    {
        HashSet<ulong>? refused = null;
        var slots = new List<Slot>(questions.Length);
        for (var index = 0; index < questions.Length; index++)
        {
            if (HoldsOnlyToRead(questions[index]))
            {
                slots.Add(questions[index].Slot);
                if (answers[index] is not null)
                {
                    (refused ??= []).Add(questions[index].Terms.Holds[0]);
                }
            }
        }

        replica.Holds.Release(check, CollectionsMarshal.AsSpan(slots));
        for (var index = 0; refused is not null && index < questions.Length; index++)
        {
            if (questions[index].Terms.Holds is [var round, ..] && refused.Contains(round))
            {
                answers[index] ??= SlotAnswer.Of(VoteVerdict.Differs);
            }
        }
    }

    // Ends the holds that the questions name; with answers, only those of the questions that have none yet.
    private void Release(SlotQuestion[] questions, SlotAnswer?[]? answers)
    {
        var slots = ArrayPool<Slot>.Shared.Rent(questions.Length);
        var count = 0;
        for (var index = 0; index < questions.Length; index++)
        {
            slots[count] = questions[index].Slot;
            count += answers?[index] is null ? 1 : 0;

            // The rows of a proposal are beside each other, and share its rounds.
            var rounds = questions[index].Terms.Holds;
            if (count > 0 && (index + 1 == questions.Length || questions[index + 1].Terms.Holds != rounds))
            {
                foreach (var round in rounds)
                {
                    replica.Holds.Release(round, slots.AsSpan(0, count));
                }

                count = 0;
            }
        }

        ArrayPool<Slot>.Shared.Return(slots);
    }
}
