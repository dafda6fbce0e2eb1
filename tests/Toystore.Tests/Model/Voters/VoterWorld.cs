using Toystore.Core;
using Toystore.Core.Logs;

namespace Toystore.Tests.Model.Voters;

/// <summary>
/// Hosts real <see cref="LogVoter"/>s on simulated disks and a simulated network, and checks what they report. A failed check throws.
/// Tests drive it step by step, and <see cref="VoterRun"/> at random.
/// </summary>
internal sealed partial class VoterWorld
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(20);

    private readonly PriorityQueue<Action, (Instant At, long Number)> _events = new();
    private readonly Dictionary<long, LogEntry> _committed = [];
    private readonly List<Electorate> _topologies = [];
    private readonly VoterRule _off;
    private long _scheduled;
    private long _values;

    public VoterWorld(int voters, int seed = 1, VoterRule off = VoterRule.None, LogOptions? options = null, int copies = 1)
    {
        Random = new Random(seed);
        Options = options ?? new LogOptions();
        _off = off;
        _topologies.Add(new Electorate(1, VoterGroup.MajorityOf([.. Nodes.Take(voters).Select(static node => node.Id)]), copies));
        Nodes.ForEach(Start);
    }

    public List<VoterNode> Nodes { get; } = [.. Enumerable.Range(1, 7).Select(static number => new VoterNode(number))];

    public Random Random { get; }

    public LogOptions Options { get; }

    public Instant Now { get; private set; }

    /// <summary>The newest topology.</summary>
    public Electorate Electorate => _topologies[^1];

    /// <summary>The last entry that a client has been answered for.</summary>
    public long Answered { get; private set; }

    /// <summary>The number of answered reads and writes.</summary>
    public int Answers { get; private set; }

    /// <summary>The events of all voters other than messages and commits.</summary>
    public List<(VoterNode Node, LogEffect Event)> Events { get; } = [];

    /// <summary>The number of writes that have begun.</summary>
    public int Writes { get; private set; }

    /// <summary>True where the loss of committed entries is the expected price, as after a forced topology.</summary>
    public bool MayLose { get; set; }

    /// <summary>Gets a line for each step.</summary>
    public Action<string>? Trace { get; set; }

    /// <summary>The leader with the highest term.</summary>
    public VoterNode? Leader => Nodes.Where(static node => node.Leads).MaxBy(static node => node.Voter!.Term);

    public VoterNode this[int number] => Nodes[number - 1];

    public void Run(TimeSpan time)
    {
        var end = Now + time;
        while (_events.TryPeek(out var action, out var due) && due.At <= end)
        {
            _events.Dequeue();
            Now = due.At;
            action();
        }

        Now = end;
    }

    /// <summary>Runs until something holds, and returns the time that it took.</summary>
    public TimeSpan RunUntil(string what, Func<bool> holds)
    {
        var began = Now;
        while (!holds())
        {
            Require(Now - began < TimeSpan.FromSeconds(20), $"it never happens that {what}");
            Run(TimeSpan.FromMilliseconds(5));
        }

        return Now - began;
    }

    public void After(TimeSpan delay, Action action) => _events.Enqueue(action, (Now + delay, _scheduled++));

    public TimeSpan UpTo(TimeSpan most) => most * Random.NextDouble();

    /// <summary>Runs until there is a leader that all voters follow, and returns it.</summary>
    public VoterNode Settle()
    {
        var voters = Electorate.Voters.Members.Select(id => this[(int)id.Value]).ToList();
        RunUntil("all follow one leader", () => Leader is { } leader && voters.TrueForAll(node => IsWith(node, leader)));
        return Leader!;

        static bool IsWith(VoterNode node, VoterNode leader) =>
            node.Voter is { Trust: DiskTrust.Verified } voter && voter.Leader == leader.Id && voter.Commit == leader.Voter!.ReadAll().End;
    }

    /// <summary>Has a leader write, and runs until that is answered.</summary>
    public void Commit(VoterNode leader)
    {
        var answers = Answers;
        Write(leader);
        RunUntil("a write is answered", () => Answers > answers);
    }

    /// <summary>Has a leader append a value that no other entry has.</summary>
    public void Write(VoterNode leader) =>
        Step(leader, voter => leader.Waiting.Add((voter.Append(BitConverter.GetBytes(++_values)), _committed.Count)));

    public void Read(VoterNode leader) =>
        Step(leader, voter =>
            leader.Waiting.Add((_off == VoterRule.ReadIsConfirmed ? voter.Confirm() with { Round = 0 } : voter.Confirm(), _committed.Count))
        );

    /// <summary>Calls a node's state machine, and carries out what it asks for.</summary>
    public void Step(VoterNode node, Action<LogVoter> call)
    {
        var voter = node.Voter!;
        call(voter);
        while (voter.Effects.TryDequeue(out var effect))
        {
            Perform(node, effect);
        }

        node.Waiting.RemoveAll(request => TryAnswer(node, request.Mark, request.CommittedBefore));
        if (voter.BeginWrite() is { } write)
        {
            BeginWrite(node, write);
        }

        if (voter.NextDeadline < node.WakeAt)
        {
            SetTimer(node, voter.NextDeadline);
        }
    }

    private static void Require(bool holds, string failure)
    {
        if (!holds)
        {
            throw new VoterFailure(failure);
        }
    }

    // Runs an action after a delay and after any pause, unless the node's process has ended.
    private void Later(VoterNode node, TimeSpan delay, Action<LogVoter> call)
    {
        var voter = node.Voter;
        After(delay, () =>
        {
            if (node.Voter == voter && node.PausedUntil > Now)
            {
                Later(node, node.PausedUntil - Now + UpTo(TimeSpan.FromMilliseconds(2)), call);
            }
            else if (node.Voter == voter && voter is not null)
            {
                Step(node, call);
            }
        });
    }

    private void SetTimer(VoterNode node, Instant at)
    {
        node.WakeAt = at;
        Later(node, Instant.Max(at, Now) - Now, voter =>
        {
            if (node.WakeAt == at)
            {
                node.WakeAt = Instant.Never;
                voter.Advance(Now);
            }
        });
    }

    private void Perform(VoterNode node, LogEffect effect)
    {
        switch (effect)
        {
            case LogEffect.Send(var to, var message):
                Transmit(node, this[(int)to.Value], message);
                return;
            case LogEffect.Committed(var index, var entry):
                NoteCommit(node, index, entry);
                return;
            case LogEffect.Skipped(var through):
                Require(MayLose || _committed[through.Index].Term == through.Term, "a cut is not committed");
                node.Applied = through.Index;
                break;
            case LogEffect.Diverged:
                Require(MayLose, "a committed entry is lost");
                node.Applied = 0;
                break;
            case LogEffect.Deposed:
                node.Waiting.Clear();
                break;
        }

        Events.Add((node, effect));
        Say(node, $"{effect}");
    }

    private void NoteCommit(VoterNode node, long index, LogEntry entry)
    {
        Require(index == ++node.Applied, "commits are out of order");
        var first = _committed.TryAdd(index, entry) ? entry : _committed[index];
        Require(MayLose || (first.Term == entry.Term && first.Bytes.Span.SequenceEqual(entry.Bytes.Span)), "a committed entry is lost");
        if (node.Leads && entry.Term.Generation == Electorate.Generation && !Electorate.Former.IsEmpty)
        {
            Publish(Electorate with { Former = [] });
        }
    }

    private bool TryAnswer(VoterNode node, LogMark mark, long committedBefore)
    {
        if (!node.Voter!.HasReached(mark))
        {
            return false;
        }

        Require(MayLose || mark.Index >= committedBefore, "a request misses a committed write");
        Answered = Math.Max(Answered, mark.Index);
        Answers++;
        return true;
    }

    // The bytes reach the disk at some moment of the write, so a crash may keep them or not. A failed write may have reached it too.
    private void BeginWrite(VoterNode node, LogWrite write)
    {
        var isSynced = !node.IsDiskFailing;
        Writes++;
        Later(node, UpTo(node.WriteTimeMax / 2), _ =>
        {
            node.DiskBefore = node.Disk;
            if (isSynced || Random.Next(2) == 0)
            {
                node.Disk = node.Disk.With(write);
            }

            Later(node, UpTo(node.WriteTimeMax / 2) + (isSynced ? default : RetryPause), voter => voter.EndWrite(isSynced, Now));
        });
    }

    private void Say(VoterNode node, string what) => Trace?.Invoke($"{Now.Ticks / 1e4, 9:0.0} {node} {what}");
}

/// <summary>A broken promise of the log.</summary>
internal sealed class VoterFailure(string message) : Exception(message);
