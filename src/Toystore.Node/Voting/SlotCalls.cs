using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Quorum;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <summary>
/// The same kind of question to the owners of many slots, this node included, in one message to each. All questions are added before the
/// first is sent. For one use, and one waiter at a time.
/// </summary>
/// <param name="parts">The parts.</param>
/// <param name="cluster">The topology under which the owners are asked.</param>
/// <param name="message">The message, without questions.</param>
internal sealed partial class SlotCalls(VotingParts parts, ClusterSnapshot cluster, PeerRequest.Votes message) : Gathering
{
    private const long MessageBytesMax = 32 << 20;

    private readonly List<Call> _calls = [];
    private int _underway;
    private int _arrivals;
    private volatile bool _isDue;

    /// <summary>The number of messages that have ended.</summary>
    public int Arrivals => Volatile.Read(ref _arrivals);

    /// <summary>True if no message is under way.</summary>
    public bool AreOver => Volatile.Read(ref _underway) == 0;

    /// <summary>Returns the answer to a question, by its number; null while there is none.</summary>
    public SlotAnswer? this[int number] => Volatile.Read(ref CollectionsMarshal.AsSpan(_calls)[number].Answer);

    /// <summary>Returns the answer that stands for a reply which has none.</summary>
    public static SlotAnswer AnswerOf(PeerReply reply) =>
        SlotAnswer.Of(
            reply switch
            {
                PeerReply.Unreachable => VoteVerdict.Unreachable,
                PeerReply.Overloaded => VoteVerdict.Busy,
                PeerReply.StaleEpoch => VoteVerdict.Overtaken,
                _ => VoteVerdict.Unsure,
            }
        );

    /// <summary>Allocates memory for so many questions at once.</summary>
    public void Expect(int questions) => _calls.EnsureCapacity(questions);

    /// <summary>
    /// Adds a question, and returns its number. One that <paramref name="isHeld"/> is sent only after <see cref="Release"/>.
    /// </summary>
    public int Add(NodeId to, SlotQuestion question, bool isHeld = false)
    {
        var answer = cluster.IsMember(to) ? null : SlotAnswer.Of(VoteVerdict.Unreachable);
        _calls.Add(
            new Call(to, question)
            {
                Answer = answer,
                IsHeld = isHeld,
                IsDue = !isHeld && answer is null,
            }
        );
        return _calls.Count - 1;
    }

    /// <summary>Adds a question for each owner of its slot, in their order. Returns the number of the first.</summary>
    public int AddForOwners(SlotQuestion question, bool holdsOwn = false)
    {
        var first = _calls.Count;
        foreach (var owner in cluster.Ring.AllOwners(question.Slot))
        {
            Add(owner, question, holdsOwn && owner == cluster.Self);
        }

        return first;
    }

    /// <summary>Lets the next <see cref="Send"/> send a question that was held.</summary>
    public void Release(int number)
    {
        ref var call = ref CollectionsMarshal.AsSpan(_calls)[number];
        call.IsHeld = false;
        call.IsDue = true;
    }

    /// <summary>Returns the positions of a slot's owners by their answers, given the number of the first of their questions.</summary>
    public (OwnerSet Agreed, OwnerSet Awaited) Tally(int first, int owners)
    {
        var (agreed, awaited) = (default(OwnerSet), default(OwnerSet));
        for (var position = 0; position < owners; position++)
        {
            if (this[first + position] is not { } answer)
            {
                awaited.Add(position);
            }
            else if (answer.Verdict == VoteVerdict.Yes)
            {
                agreed.Add(position);
            }
        }

        return (agreed, awaited);
    }

    /// <summary>Sends the questions that are due. This node's come last, so that its disk and the network work at the same time.</summary>
    public void Send(Deadline deadline)
    {
        for (var pass = 0; pass < 2; pass++)
        {
            for (var number = 0; number < _calls.Count; number++)
            {
                if (_calls[number].IsDue && (pass > 0 || _calls[number].To != cluster.Self))
                {
                    Interlocked.Increment(ref _underway);
                    _ = SendAsync(_calls[number].To, Together(number), deadline);
                }
            }
        }
    }

    /// <summary>
    /// Completes when another message has ended since <paramref name="arrivals"/>, when all have, or when the time is up.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    public async ValueTask NextAsync(int arrivals, Deadline due)
    {
        _isDue = false;
        parts.Coordination.Wheel.Schedule(this, due);
        while (Arrivals == arrivals && !AreOver && !_isDue)
        {
            await WaitAsync();
        }

        parts.Coordination.Wheel.Cancel(this);
    }

    /// <summary>Completes when all messages have ended, when their answers are enough, or when the time is up.</summary>
    public async ValueTask UntilAsync(Deadline due, Func<bool>? areEnough = null)
    {
        for (var seen = Arrivals; !AreOver && areEnough?.Invoke() != true && !due.HasPassed(parts.Time); seen = Arrivals)
        {
            await NextAsync(seen, due);
        }
    }

    protected internal override void OnDue()
    {
        _isDue = true;
        SignalElsewhere();
    }

    private List<int> Together(int first)
    {
        var calls = CollectionsMarshal.AsSpan(_calls);
        var numbers = new List<int>(calls.Length / cluster.Topology.Members.Length);
        var bytes = 0L;
        for (var number = first; number < calls.Length && bytes < MessageBytesMax; number++)
        {
            if (calls[number].IsDue && calls[number].To == calls[first].To)
            {
                (calls[number].IsDue, bytes) = (false, bytes + calls[number].Question.SizeBound);
                numbers.Add(number);
            }
        }

        return numbers;
    }

    private async Unawaited SendAsync(NodeId to, List<int> numbers, Deadline deadline)
    {
        var (each, since) = (new SlotQuestion[numbers.Count], 0UL);
        for (var index = 0; index < each.Length; index++)
        {
            each[index] = _calls[numbers[index]].Question;
            since = Math.Max(since, each[index].Vote.Ballot.Since);
        }

        var (request, epoch) = (message with { Each = each }, cluster.AtLeastRaised(cluster.Epoch with { Number = since }));
        var isOwnUnverified = to == cluster.Self && parts.Coordination.Check.IsUnverified;
        var reply =
            to == cluster.Self
                ? await parts.Voter.AnswerAsync(request)
                : await parts.Coordination.Peers.CallAsync(
                    to,
                    epoch,
                    request with
                    {
                        Finished = parts.Notices.Take(to),
                    },
                    deadline,
                    CancellationToken.None
                );
        var isWithheld = (isOwnUnverified || reply.IsUnverified) && message.Kind is VoteKind.Promise or VoteKind.Propose;
        Distribute(to, numbers, reply, isWithheld);
        if (isWithheld)
        {
            await CountWithOthersAsync(numbers, deadline);
        }

        Interlocked.Increment(ref _arrivals);
        Interlocked.Decrement(ref _underway);
        WakeWithheld();
        Signal();
    }

    private void Distribute(NodeId from, List<int> numbers, PeerReply reply, bool withholdsYes)
    {
        var votes = reply is PeerReply.Votes given && given.Each.Length == numbers.Count ? given : null;
        if (votes is not null)
        {
            parts.Log.Observe(votes.Highest);
        }

        var calls = CollectionsMarshal.AsSpan(_calls);
        for (var index = 0; index < numbers.Count; index++)
        {
            var answer = votes?.Each[index] ?? AnswerOf(reply);
            if (answer.Verdict == VoteVerdict.TooLow)
            {
                parts.Coordination.Replica.Adopt(votes!.Mark);
            }
            else if (
                answer.Verdict == VoteVerdict.Overtaken
                && from != cluster.Self
                && ReferenceEquals(cluster, parts.Coordination.Cluster.Now)
            )
            {
                parts.Coordination.Cluster.HeardOf(from, cluster.Epoch with { Number = cluster.Epoch.Number + 1 });
            }

            ref var call = ref calls[numbers[index]];
            Volatile.Write(ref withholdsYes && answer.Verdict == VoteVerdict.Yes ? ref call.Withheld : ref call.Answer, answer);
        }
    }

    private struct Call(NodeId to, SlotQuestion question)
    {
        public readonly NodeId To = to;
        public readonly SlotQuestion Question = question;
        public SlotAnswer? Answer;
        public SlotAnswer? Withheld; // the agreement of an unverified owner, before it counts
        public bool IsHeld;
        public bool IsDue;
    }
}
