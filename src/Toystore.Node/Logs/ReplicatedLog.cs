using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Node.Sockets;
using Toystore.Tasks;

namespace Toystore.Node.Logs;

/// <summary>
/// This node's part in one log (docs/protocols/log.md): the loop that connects its <see cref="LogVoter"/> with the disk, the other voters
/// and the clock. Every member runs one for the main log, since any may become its voter.
/// </summary>
/// <remarks>
/// The loop owns the voter and, while this node leads, the <see cref="ITenure"/>. Other threads reach both through <see cref="Post"/> or
/// <see cref="Turn"/>, so neither needs a lock. One iteration of the loop is a <em>turn</em>: it runs the posted actions, calls
/// <see cref="ITenure.Work"/>, sends the voter's messages, and begins the next write to the disk.
/// </remarks>
internal sealed class ReplicatedLog(
    CurrentCluster cluster,
    IPeers peers,
    LogStore store,
    LeaderRank rank,
    OutsideVersions outside,
    Random random,
    TimeProvider time,
    ILogger logger
) : BackgroundLoop
{
    private static readonly LogOptions Options = new();
    private static readonly TimeSpan SleepMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AfterFailedTurn = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AfterFailedWrite = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentQueue<Action> _inbox = new(); // bounded by the calls that peers and clients may have under way
    private readonly VoterClock _clock = new(Options, time, logger);
    private readonly LogRest? _rest = rank.Log.IsMain ? null : new(time);
    private readonly Deadline _startsUntil = Deadline.After(Options.StepTimeout, time);
    private volatile LogVoter? _voter; // null until the disk has been read
    private volatile LogLeader? _leader;
    private volatile LogLeader? _confirmable; // the leader, while this voter completes its majority
    private volatile ITenure? _tenure;
    private VoterLinks _links = null!; // made by the loop
    private Task _writing = Task.CompletedTask;
    private Topology? _topology;
    private Deadline? _alarmAt;
    private int _starts; // of the voter. No posted action keeps a voter, which may have failed by the time that it runs

    /// <summary>Raised on the loop when <see cref="Leader"/> has changed.</summary>
    public event Action? LeaderChanged;

    /// <summary>The context of the loop; null for that of its starter.</summary>
    public SynchronizationContext? Home { get; init; }

    /// <summary>Completes the log that the disk has, or null, with what other members know about the disk.</summary>
    public required Func<LogWrite?, CancellationToken, Task<LogWrite>> JudgeDiskAsync { get; init; }

    /// <summary>Begins the work of a term, given all entries since the cut.</summary>
    public required Func<Term, LogPiece, ITenure> BeginTenure { get; init; }

    /// <summary>Is told each committed piece, with its index; null if nobody asks.</summary>
    public Action<long, LogEntry>? Committed { get; init; }

    /// <summary>The leader that this node follows, or is; null if it knows none.</summary>
    public LogLeader? Leader => _leader;

    /// <summary>The work of this node as the leader; null if it does not lead.</summary>
    public ITenure? Tenure => _tenure;

    /// <summary>True if this node leads, and may reach enough voters to commit.</summary>
    public bool IsLeading => _tenure is not null && !rank.LacksQuorum();

    /// <summary>True for a set log that nothing has used lately.</summary>
    public bool IsQuiet => _rest?.IsQuiet == true;

    /// <summary>The share of the time that the loop spends as the leader.</summary>
    public LoopLoad Load { get; } = new(time);

    /// <summary>The number of elections that this node has won since its start.</summary>
    public long Takeovers { get; private set; }

    /// <summary>The help that this node can give in electing a leader.</summary>
    public Readiness Readiness =>
        _voter switch
        {
            _ when Disks.IsOwnRefusing => Readiness.Unable,
            null when _startsUntil.HasPassed(time) => Readiness.Unable,
            { Trust: DiskTrust.Lost } => Readiness.LacksLog,
            _ => Readiness.Ready,
        };

    /// <summary>The voters' disks.</summary>
    public VoterDisks Disks { get; } = new(cluster, store, rank);

    /// <summary>An awaitable that goes on in the loop, up to the next <c>await</c>.</summary>
    public LoopTurn Turn => new(this);

    /// <summary>The index of the last committed piece. Only for the loop.</summary>
    public long Commit => _voter!.Commit;

    /// <summary>The index that the next entry will begin at. Only for the loop.</summary>
    public long NextIndex => _voter!.Last.Index + 1;

    public override void Start() =>
        Detached.Start(
            () =>
            {
                base.Start();
                return Task.CompletedTask;
            },
            Home ?? SynchronizationContext.Current
        );

    /// <summary>Has the loop run an action, and then its other work.</summary>
    public void Post(Action action)
    {
        _inbox.Enqueue(action);
        Wakeup.Set();
    }

    /// <summary>Has the loop look at the topology, and call <see cref="ITenure.Work"/>.</summary>
    public void Wake() => Wakeup.Set();

    /// <summary>Ends the rest of a set log, since somebody looks for its leader.</summary>
    public void NoteQuestion()
    {
        if (_rest is not null)
        {
            _rest.NoteUse();
            Wake();
        }
    }

    /// <summary>Wakes the loop once a task has ended.</summary>
    public void WakeAfter(Task task) => _ = WakeAfterAsync(task);

    /// <summary>
    /// True if this node and the leader of a term are a majority that is still in that term. The loop changes that before it syncs a
    /// promise.
    /// </summary>
    public bool Confirms(Term term) => _confirmable?.Term == term;

    /// <summary>Takes a message from another voter. An empty one only asks whether this node could be a voter.</summary>
    public PeerReply Receive(NodeId from, ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            return _voter is not null && !Disks.IsOwnRefusing ? PeerReply.Here.Instance : PeerReply.Overloaded.Instance;
        }

        var reader = new ByteReader(bytes);
        var message = reader.Message();
        if (!reader.IsWhole)
        {
            return new PeerReply.Failed("the message about the log cannot be read");
        }

        if (message is not (LogMessage.Append or LogMessage.Acknowledged))
        {
            _rest?.NoteUse();
        }

        // A voter that cannot lead would hand over again at once, perhaps back to the sender.
        if (_voter is not null && (message is not LogMessage.TakeOver || rank.CanLead))
        {
            Post(() => _voter!.Receive(from, message, _clock.Now));
        }

        return Disks.Report();
    }

    /// <summary>Ends the wait for a voter that a call has not reached, if it refuses connections.</summary>
    public void NoteUnreached(NodeId node)
    {
        if (_voter is not null && rank.IsRefusing(node))
        {
            Post(() => _voter!.NoteUnreachable(node, _clock.Now));
        }
    }

    /// <summary>Asks another voter to lead. Only for <see cref="ITenure.Work"/>.</summary>
    public void HandOver(NodeId successor)
    {
        logger.HandsOver(successor);
        _voter!.HandOver(successor);
    }

    /// <summary>Appends a copy of an entry of any length. Only for <see cref="ITenure.Work"/>.</summary>
    public LogMark Append(ReadOnlyMemory<byte> entry)
    {
        var mark = default(LogMark);
        foreach (var piece in EntryPieces.Split(entry))
        {
            mark = _voter!.Append(piece);
        }

        return mark;
    }

    /// <inheritdoc cref="LogVoter.Confirm"/>
    public LogMark Confirm() => _voter!.Confirm();

    /// <inheritdoc cref="LogVoter.MarkEntries"/>
    public LogMark MarkEntries() => _voter!.MarkEntries();

    /// <inheritdoc cref="LogVoter.HasReached"/>
    public bool HasReached(LogMark mark) => _voter!.HasReached(mark);

    /// <summary>Drops the committed entries that begin before an index. Only for <see cref="ITenure.Work"/>.</summary>
    public void CutBefore(long index) => _voter!.Cut(index - 1);

    // A voter that has thrown, most likely for lack of memory, is in an unknown state. It starts again from its disk, as after a crash.
    protected override async Task WorkAsync()
    {
        while (true)
        {
            try
            {
                await RunVoterAsync();
            }
            catch (Exception problem) when (!Stopping.IsCancellationRequested && problem is not ObjectDisposedException)
            {
                logger.VoterFailed(problem);
            }

            await _writing;
            await Task.Delay(AfterFailedTurn, time, Stopping);
        }
    }

    private async Task RunVoterAsync()
    {
        var stored = await JudgeDiskAsync(await store.LoadAsync(Stopping), Stopping);
        var voter = new LogVoter(cluster.Now.Self, rank.Electorate, stored, Options, random, _clock.Now);
        using var alarm = time.CreateTimer(_ => Post(ForgetAlarm), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        using var links = new VoterLinks(rank.Log, cluster, peers, Disks, NoteUnreached, Options.Heartbeat, time);
        _links = links;
        _alarmAt = null;
        _starts++;
        _voter = voter;
        _rest?.NoteUse();
        try
        {
            while (true)
            {
                var began = time.GetTimestamp();
                _clock.BeginWork();
                var due = TakeTurn(voter);
                _clock.SkipWork();
                Load.Add(began, isLeading: _tenure is not null);
                SetAlarm(alarm, BeginsToRest() ? Instant.Never : voter.NextDeadline, due);
                await Wakeup.WaitAsync();
                await SocketLoop.EndOfIteration; // so that all that has arrived shares one entry
                Stopping.ThrowIfCancellationRequested();
                if (_rest?.BeginTurn() is { Ticks: > 0 } rested)
                {
                    _clock.Skip(rested);
                }
                else
                {
                    _clock.SkipSince(_alarmAt!.Value.Timestamp);
                }
            }
        }
        finally
        {
            _voter = null;
            _leader = null;
            _confirmable = null;
            EndTenure();
        }
    }

    private Deadline? TakeTurn(LogVoter voter)
    {
        Deadline? due = null;
        try
        {
            FollowTopology(voter);
            for (var left = _inbox.Count; left > 0 && _inbox.TryDequeue(out var action); left--)
            {
                action();
                CarryOutEffects(voter);
            }

            _clock.SkipWork(); // a replay may have taken long
            voter.Rank = rank.Own;
            voter.Advance(_clock.Now);
            CarryOutEffects(voter);
            due = _tenure?.Work();
        }
        catch (Exception problem) when (voter.Leader == cluster.Now.Self)
        {
            // The leader's memory is in an unknown state, but the log is not. The next term begins from that.
            logger.LeaderFailed(problem);
            voter.Resign(_clock.Now);
            Wake();
        }

        CarryOutEffects(voter);
        NoteLeader(voter);
        if (_leader is not null && !rank.LacksQuorum())
        {
            outside.NoteLeader(rank.Log);
        }

        if (voter.BeginWrite() is { } write)
        {
            _writing = WriteAsync(write, _starts);
        }

        return due;
    }

    private void FollowTopology(LogVoter voter)
    {
        var now = cluster.Now;
        if (now.Topology != _topology && now.ElectorateOf(rank.Log) is { } electorate)
        {
            _topology = now.Topology;
            _rest?.NoteUse();
            voter.Reconfigure(electorate, _clock.Now);
            CarryOutEffects(voter);
        }
    }

    private void CarryOutEffects(LogVoter voter)
    {
        Term? elected = null;
        while (voter.Effects.TryDequeue(out var effect))
        {
            switch (effect)
            {
                case LogEffect.Send(var to, var message):
                    _links.Send(to, message);
                    break;
                case LogEffect.Elected(var term):
                    if (!rank.Log.IsMain)
                    {
                        logger.ElectedInSet(rank.Log, term);
                    }
                    else if (cluster.Now.Topology.Members.Length > 1)
                    {
                        logger.Elected(term);
                    }

                    Takeovers++;
                    elected = term;
                    break;
                case LogEffect.Deposed:
                    if (rank.Log.IsMain)
                    {
                        logger.Deposed();
                    }
                    else
                    {
                        logger.DeposedInSet(rank.Log);
                    }

                    elected = null;
                    EndTenure();
                    break;
                case LogEffect.Committed(var index, var piece):
                    outside.NoteCommit(rank.Log);
                    _rest?.NoteUse();
                    Committed?.Invoke(index, piece);
                    break;
                case LogEffect.Diverged:
                    logger.Diverged();
                    break;
                default:
                    break; // followers apply nothing, and a leader asks which of its marks are reached
            }
        }

        // The replay may take long, so the followers hear of the term first.
        if (elected is { } begun)
        {
            _tenure = BeginTenure(begun, voter.ReadAll());
        }
    }

    private void EndTenure()
    {
        var tenure = _tenure;
        _tenure = null;
        _links.EndHeartbeats();
        tenure?.End();
    }

    private void NoteLeader(LogVoter voter)
    {
        if (voter.Leader != _leader?.Node || (_leader is not null && voter.Term != _leader.Term))
        {
            _leader = voter.Leader is { } node ? new LogLeader(node, voter.Term) : null;
            LeaderChanged?.Invoke();
        }

        _confirmable = voter.CompletesMajority ? _leader : null;
    }

    private bool BeginsToRest()
    {
        var mayRest = _rest is not null && (_tenure?.IsIdle ?? (_leader is { Node: var leader } && rank.MayBeUp(leader)));
        var rests = _rest?.EndTurn(mayRest, isLeader: _tenure is not null) == true;
        if (rests)
        {
            _links.EndHeartbeats();
        }

        return rests;
    }

    // The system's timers follow a coarse clock, and may ring some milliseconds early. So the time does not show whether one has rung.
    private void ForgetAlarm() => _alarmAt = null;

    // An alarm that rings early only costs a turn, so it is moved only to an earlier time.
    private void SetAlarm(ITimer alarm, Instant voterDue, Deadline? tenureDue)
    {
        var wait = voterDue == Instant.Never ? SleepMax : TimeSpan.FromTicks(voterDue.Ticks - _clock.Now.Ticks);
        var due = Deadline.After(wait, time);
        if (tenureDue?.Timestamp < due.Timestamp)
        {
            due = tenureDue.Value;
        }

        if (_alarmAt is not { } set || set.Remaining(time) <= TimeSpan.FromMilliseconds(1) || due.Timestamp < set.Timestamp)
        {
            _alarmAt = Deadline.After(due.Remaining(time), time);
            alarm.Change(due.Remaining(time) + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
        }
    }

    private async Unawaited WakeAfterAsync(Task task)
    {
        await Task.WhenAny(task);
        Wake();
    }

    private async Task WriteAsync(LogWrite write, int start)
    {
        var isSynced = false;
        try
        {
            isSynced = await store.WriteAsync(write);
        }
        catch (OutOfMemoryException problem)
        {
            logger.WriteLacksMemory(problem);
        }

        Disks.IsOwnRefusing = !isSynced;
        if (!isSynced)
        {
            await Task.Delay(AfterFailedWrite, time);
        }

        Post(() =>
        {
            if (start == _starts)
            {
                _voter!.EndWrite(isSynced, _clock.Now);
            }
        });
    }

    /// <summary>The awaiter of <see cref="Turn"/>. After the node has stopped it never goes on.</summary>
    internal readonly struct LoopTurn(ReplicatedLog log) : INotifyCompletion
    {
        public bool IsCompleted => false;

        public LoopTurn GetAwaiter() => this;

        public void OnCompleted(Action continuation) => log.Post(continuation);

        public void GetResult() { }
    }
}

/// <summary>The leader of a term.</summary>
internal sealed record LogLeader(NodeId Node, Term Term);
