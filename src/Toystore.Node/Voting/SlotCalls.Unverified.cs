using Toystore.Core;
using Toystore.Core.Voting;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <content>
/// Withholds the promises and votes of an unverified owner until the other reachable owners have answered, since they may remember a
/// ballot or a vote that it has lost (docs/protocols/restarts.md, rule 3). A quorum without that owner waits for nothing.
/// </content>
internal sealed partial class SlotCalls
{
    private TaskCompletionSource? _nextAnswer; // null unless answers are withheld

    private async Task CountWithOthersAsync(List<int> numbers, Deadline deadline)
    {
        Interlocked.Exchange(ref _nextAnswer, null)?.TrySetResult(); // other unverified owners may be waiting for this one
        await AwaitOthersAsync(numbers, _services.ExtraOwner.Due(deadline.Remaining(_services.Time) / 2));
        foreach (var number in numbers)
        {
            if (_calls[number].Stage == CallStage.Withheld)
            {
                Note(number, CorrectedAnswer(number, ReceivedAnswer(number)!), CallStage.Answered);
            }
        }
    }

    private void WakeWithheld()
    {
        if (Volatile.Read(ref _nextAnswer) is not null)
        {
            Interlocked.Exchange(ref _nextAnswer, null)?.TrySetResult();
        }
    }

    private async Task AwaitOthersAsync(List<int> numbers, Deadline due)
    {
        while (true)
        {
            var mine = new TaskCompletionSource();
            var next = Interlocked.CompareExchange(ref _nextAnswer, mine, null) ?? mine;
            if (!AwaitedOwners(numbers).Any())
            {
                return;
            }

            if (!await Alarm.EndsBeforeAsync(next.Task, due, _services.Wheel))
            {
                AwaitedOwners(numbers).Distinct().ToList().ForEach(owner => _services.ExtraOwner.GiveUp(owner));
                return;
            }
        }
    }

    private IEnumerable<NodeId> AwaitedOwners(List<int> numbers) =>
        numbers
            .Where(number => _calls[number].Stage == CallStage.Withheld)
            .SelectMany(CallsOfSameSlot)
            .Where(number => _calls[number].Stage is CallStage.Due or CallStage.Sent)
            .Select(number => _calls[number].To)
            .Where(_services.Leaders.CanReach);

    private IEnumerable<int> CallsOfSameSlot(int number) =>
        Enumerable.Range(_firstCall[_calls[number].Row], CallsOf(_calls[number].Row).Length);

    private SlotAnswer? ReceivedAnswer(int number) => AnswerFrom(CallStage.Withheld, number);

    // Returns the answer that the owner would have given if it knew what the slot's other owners know.
    private SlotAnswer CorrectedAnswer(int number, SlotAnswer agreement)
    {
        var latest = agreement.Vote;
        foreach (var other in CallsOfSameSlot(number))
        {
            switch (ReceivedAnswer(other))
            {
                case { Verdict: VoteVerdict.Outvoted or VoteVerdict.Led }:
                    return SlotAnswer.Of(VoteVerdict.Unsure); // not a refusal, since a vote was cast
                case { Verdict: VoteVerdict.Yes } answer:
                    latest = SlotVote.Later(latest, answer.Vote);
                    break;
                default:
                    break;
            }
        }

        return latest == agreement.Vote ? agreement : new SlotAnswer(VoteVerdict.Yes) { Vote = latest };
    }
}
