using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Voting;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <content>Takes this owner's part in a saved read: holds the keys, and then checks their digests (docs/protocols/holds.md).</content>
internal sealed partial class Voter
{
    // Answers the questions that this node refuses. All keys are held before the first is read, so that they are read at one moment.
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask CheckReadsAsync(SlotQuestion[] questions, MissingVotes missing, SlotAnswer?[] answers)
    {
        // A round without records stores nothing that would end its holds, and needs them only during this check.
        var check = Array.Exists(questions, HoldsOnlyToRead) ? parts.Replica.Holds.NewName() : 0;
        for (var index = 0; index < questions.Length; index++)
        {
            var question = questions[index];
            answers[index] ??= RefusalOf(question, missing);
            if (
                answers[index] is null
                && question.Holds is [var round, ..]
                && !TryHold(question, HoldsOnlyToRead(question) ? check : round)
            )
            {
                answers[index] = SlotAnswer.Of(VoteVerdict.Differs);
            }
        }

        for (var index = 0; index < questions.Length; index++)
        {
            answers[index] ??= await MatchesAsync(questions[index]) ? null : SlotAnswer.Of(VoteVerdict.Differs);
        }

        if (check != 0)
        {
            EndCheck(check, questions, answers);
        }
    }

    private static bool HoldsOnlyToRead(SlotQuestion question) => question is { Holds.Length: > 0, Vote.Open: null or { Name: 0 } };

    private bool TryHold(SlotQuestion question, ulong round)
    {
        var hold = new HoldName(round, question.Vote.Ballot);
        foreach (var (key, _) in question.Digests)
        {
            if (!parts.Replica.Holds.TryHoldForVote(new StoreKey(StoreArea.Data, question.Slot, key), hold))
            {
                return false;
            }
        }

        return question.HoldBy is not { } expiry || UnixTime.From(parts.Time.GetUtcNow()) < expiry;
    }

    // Confirms a round's reads in all its slots or in none. Two owners that each confirmed some would do so at different moments.
    private void EndCheck(ulong check, SlotQuestion[] questions, SlotAnswer?[] answers)
    {
        HashSet<ulong>? refused = null;
        for (var index = 0; index < questions.Length; index++)
        {
            if (HoldsOnlyToRead(questions[index]))
            {
                parts.Replica.Holds.Release(questions[index].Slot, check);
                if (answers[index] is not null)
                {
                    (refused ??= []).Add(questions[index].Holds[0]);
                }
            }
        }

        for (var index = 0; refused is not null && index < questions.Length; index++)
        {
            if (questions[index].Holds is [var round, ..] && refused.Contains(round))
            {
                answers[index] ??= SlotAnswer.Of(VoteVerdict.Differs);
            }
        }
    }

    private void Release(SlotQuestion question)
    {
        foreach (var round in question.Holds)
        {
            parts.Replica.Holds.Release(question.Slot, round);
        }
    }
}
