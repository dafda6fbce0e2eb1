using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Quorum;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <summary>
/// Sends a table of questions to the owners of their slots, this node included, in one message to each. It keeps a verdict for each row of
/// the table and each position in that slot's list of owners. For one use, and one waiter at a time.
/// </summary>
internal sealed partial class SlotCalls : AnswerSignal
{
    private const long MessageBytesMax = 32 << 20;

    private readonly SlotCallsServices _services;
    private readonly ClusterSnapshot _cluster;
    private readonly PeerRequest.Votes _message;
    private readonly int[] _firstCall; // of each row, and then the number of all calls
    private readonly Call[] _calls;
    private readonly SlotAnswer?[]? _shown; // by call; null if the owners answer with verdicts alone
    private int _underway;
    private int _arrivals;
    private volatile bool _isDue;

    /// <summary>Prepares the calls. <paramref name="only"/>: the one node to ask, at position 0; <c>default</c> for all owners.</summary>
    public SlotCalls(SlotCallsServices services, ClusterSnapshot cluster, PeerRequest.Votes message, NodeId only = default)
    {
        _services = services;
        _cluster = cluster;
        _message = message;
        _firstCall = new int[message.Each.Length + 1];
        for (var row = 0; row < message.Each.Length; row++)
        {
            _firstCall[row + 1] = _firstCall[row] + (only == default ? cluster.Ring.AllOwners(message.Each[row].Slot).Length : 1);
        }

        _calls = new Call[_firstCall[^1]];
        _shown = message.Kind is VoteKind.Propose or VoteKind.Store ? null : new SlotAnswer?[_calls.Length];
        for (var row = 0; row < message.Each.Length; row++)
        {
            var number = _firstCall[row];
            foreach (var owner in only == default ? cluster.Ring.AllOwners(message.Each[row].Slot) : new(in only))
            {
                _calls[number++] = new Call(owner, row, cluster.IsMember(owner) ? CallStage.Due : CallStage.Answered);
            }
        }
    }

    private enum CallStage : byte
    {
        Held, // a row for this node that waits for ReleaseOwn
        Due, // goes out with the next Send
        Sent,
        Withheld, // the agreement of an unverified owner, before it counts
        Answered,
    }

    /// <summary>The number of messages that have ended.</summary>
    public int Arrivals => Volatile.Read(ref _arrivals);

    /// <summary>True if no message is under way.</summary>
    public bool AreOver => Volatile.Read(ref _underway) == 0;

    /// <summary>Returns the answer of an owner; null while there is none.</summary>
    public SlotAnswer? this[int row, int position] => AnswerFrom(CallStage.Answered, _firstCall[row] + position);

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

    /// <summary>Keeps a row from this node until <see cref="ReleaseOwn"/>.</summary>
    public void HoldOwn(int row) => MoveOwn(row, CallStage.Due, CallStage.Held);

    /// <summary>Lets the next <see cref="Send"/> give this node a row that was held.</summary>
    public void ReleaseOwn(int row) => MoveOwn(row, CallStage.Held, CallStage.Due);

    /// <summary>Sends an owner a row without its records.</summary>
    public void OmitRecords(int row, int position) => _calls[_firstCall[row] + position].IsBare = true;

    /// <summary>Returns which of a row's first <paramref name="owners"/> owners have agreed, and which have not answered.</summary>
    public (OwnerSet Agreed, OwnerSet Awaited) Positions(int row, int owners)
    {
        var agreed = default(OwnerSet);
        var awaited = default(OwnerSet);
        for (var position = 0; position < owners; position++)
        {
            if (this[row, position] is not { } answer)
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

    /// <summary>Counts the verdicts of a row's owners towards a quorum.</summary>
    public SlotTally Tally(int row, WriteQuorum quorum)
    {
        var tally = new SlotTally(quorum);
        var position = 0;
        foreach (ref var call in CallsOf(row))
        {
            tally.Add(position++, call.Stage == CallStage.Answered ? call.Verdict : null);
        }

        return tally;
    }

    /// <summary>Sends the questions that are due. This node's come last, so that its disk and the network work at the same time.</summary>
    public void Send(Deadline deadline)
    {
        for (var pass = 0; pass < 2; pass++)
        {
            for (var number = 0; number < _calls.Length; number++)
            {
                if (_calls[number].Stage == CallStage.Due && (pass > 0 || _calls[number].To != _cluster.Self))
                {
                    Interlocked.Increment(ref _underway);
                    _ = SendAsync(_calls[number].To, TakeCallsForMessage(number), deadline);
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
        _services.Wheel.Schedule(this, due);
        while (Arrivals == arrivals && !AreOver && !_isDue)
        {
            await WaitAsync();
        }

        _services.Wheel.Cancel(this);
    }

    /// <summary>Completes when all messages have ended, when their answers are enough, or when the time is up.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    public async ValueTask UntilAsync(Deadline due, Func<bool>? areEnough = null)
    {
        for (var seen = Arrivals; !AreOver && areEnough?.Invoke() != true && !due.HasPassed(_services.Time); seen = Arrivals)
        {
            await NextAsync(seen, due);
        }
    }

    protected internal override void OnDue()
    {
        _isDue = true;
        SignalElsewhere();
    }

    private Span<Call> CallsOf(int row) => _calls.AsSpan(_firstCall[row].._firstCall[row + 1]);

    private SlotAnswer? AnswerFrom(CallStage stage, int number) =>
        _calls[number].Stage < stage ? null : _shown?[number] ?? SlotAnswer.Of(_calls[number].Verdict);

    private void Note(int number, SlotAnswer answer, CallStage stage)
    {
        _shown?[number] = answer;
        _calls[number].Verdict = answer.Verdict;
        _calls[number].Stage = stage;
    }

    private void MoveOwn(int row, CallStage from, CallStage to)
    {
        foreach (ref var call in CallsOf(row))
        {
            if (call.To == _cluster.Self && call.Stage == from)
            {
                call.Stage = to;
            }
        }
    }

    private List<int> TakeCallsForMessage(int first)
    {
        var numbers = new List<int>(_calls.Length / _cluster.Topology.Members.Length);
        var bytes = 0L;
        for (var number = first; number < _calls.Length && bytes < MessageBytesMax; number++)
        {
            ref var call = ref _calls[number];
            if (call.Stage == CallStage.Due && call.To == _calls[first].To)
            {
                call.Stage = CallStage.Sent;
                bytes += call.IsBare ? 0 : _message.Each[call.Row].SizeBound;
                numbers.Add(number);
            }
        }

        return numbers;
    }

    // The owners that get all rows in one form share the table.
    private PeerRequest.Votes RequestFor(NodeId to, List<int> numbers)
    {
        var bare = 0;
        foreach (var number in numbers)
        {
            bare += _calls[number].IsBare ? 1 : 0;
        }

        var sharesTable = numbers.Count == _message.Each.Length && (bare == 0 || bare == numbers.Count);
        return _message with
        {
            Each = sharesTable ? _message.Each : CopyOf(numbers),
            OmitsRecords = bare == numbers.Count,
            Finished = to == _cluster.Self ? default : _services.FinishedVotes.Take(to),
        };
    }

    private SlotQuestion[] CopyOf(List<int> numbers)
    {
        var each = new SlotQuestion[numbers.Count];
        for (var index = 0; index < each.Length; index++)
        {
            ref var call = ref _calls[numbers[index]];
            ref var question = ref _message.Each[call.Row];
            each[index] = call.IsBare ? question with { Vote = question.Vote.WithoutProposal() } : question;
        }

        return each;
    }

    private async Unawaited SendAsync(NodeId to, List<int> numbers, Deadline deadline)
    {
        var isOwn = to == _cluster.Self;
        var request = RequestFor(to, numbers);
        var epoch = _cluster.NoEarlierThanLevel(_cluster.Epoch with { Number = request.Since });
        var isOwnUnverified = isOwn && _services.DiskCheck.IsUnverified;
        var reply = isOwn
            ? await _services.Voter.AnswerAsync(request)
            : await _services.Peers.CallAsync(to, epoch, request, deadline, CancellationToken.None);
        var isWithheld = (isOwnUnverified || reply.IsUnverified) && _message.Kind is VoteKind.Promise or VoteKind.Propose;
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
            _services.VoteLog.Observe(votes.Highest);
        }

        for (var index = 0; index < numbers.Count; index++)
        {
            var answer = votes?.Each[index] ?? AnswerOf(reply);
            if (answer.Verdict == VoteVerdict.Full && from == _cluster.Self && LeadsWhileFull(numbers[index]))
            {
                answer = SlotAnswer.Of(VoteVerdict.Busy); // the others have room, so a full disk does not explain a failure
            }
            else if (answer.Verdict == VoteVerdict.TooLow)
            {
                _services.Replica.Adopt(votes!.Mark);
            }
            else if (answer.Verdict == VoteVerdict.Overtaken && from != _cluster.Self && ReferenceEquals(_cluster, _services.Cluster.Now))
            {
                _services.Cluster.HeardOf(from, _cluster.Epoch with { Number = _cluster.Epoch.Number + 1 });
            }

            Note(numbers[index], answer, withholdsYes && answer.Verdict == VoteVerdict.Yes ? CallStage.Withheld : CallStage.Answered);
        }
    }

    private bool LeadsWhileFull(int number) => _services.Fitness.IsOnlyWayTo(_message.Each[_calls[number].Row].Slot);

    private struct Call(NodeId to, int row, CallStage stage)
    {
        public readonly NodeId To = to;
        public readonly int Row = row;
        public VoteVerdict Verdict = VoteVerdict.Unreachable; // of a node that is no member
        public volatile CallStage Stage = stage; // written after the verdict, and read before it
        public bool IsBare; // true if the row is sent without its records
    }
}

/// <summary>The services that every <see cref="SlotCalls"/> of a node uses.</summary>
internal sealed record SlotCallsServices(
    CurrentCluster Cluster,
    IPeers Peers,
    Replica Replica,
    DiskCheck DiskCheck,
    LeaderCalls Leaders,
    LeaderFitness Fitness,
    ExtraOwner ExtraOwner,
    VoteLog VoteLog,
    Voter Voter,
    FinishedVotes FinishedVotes,
    TimerWheel Wheel,
    TimeProvider Time
);
