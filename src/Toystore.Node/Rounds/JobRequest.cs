using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Rounds;

/// <summary>A batch of jobs at its leader.</summary>
internal sealed class JobRequest(Slot slot, JobBatch batch, ulong since, Deadline deadline) : Completion<JobResult>
{
    private HashSet<Slot>? _foundSlots; // of keys that the jobs do not name; null unless one of these was busy in this round
    private QueryState? _firstQueries;
    private bool _hasRestarted;
    private BatchTimes? _times; // null while everything has been fast

    /// <summary>The slot for which the sender has chosen this node.</summary>
    public Slot Slot => slot;

    /// <summary>The role in which this node is asked.</summary>
    public LeaderRole Role => batch.Role;

    /// <inheritdoc cref="JobBatch.IsShared"/>
    public bool IsShared => batch.IsShared;

    /// <summary>The node that has to run the jobs; null if none was named.</summary>
    public Redirect? Redirect { get; private set; }

    /// <summary>The batch.</summary>
    public JobBatch Batch => batch;

    /// <summary>The number of the topology in which the slot last changed, by which the sender has chosen this node.</summary>
    public ulong Since => since;

    /// <summary>The deadline of the sender.</summary>
    public Deadline Deadline => deadline;

    /// <summary>The jobs that its round runs: all, or none if it has to be sent again.</summary>
    public Job[] Jobs { get; set; } = batch.Jobs;

    /// <summary>The replies so far.</summary>
    public List<Reply> Replies { get; } = new(batch.Jobs.Length);

    /// <summary>True if one of its jobs has changed a key.</summary>
    public bool HasChanged { get; set; }

    /// <summary>An upper bound for the size of the replies so far, in bytes.</summary>
    public long RepliesBytes { get; set; }

    /// <summary>The receipt that its round checks and stores; null for none.</summary>
    public Receipt? Receipt { get; set; }

    /// <summary>True if any of <see cref="Jobs"/> may change keys.</summary>
    public bool IsWrite => Array.Exists(Jobs, static job => job.IsWrite);

    /// <summary>True if any of <see cref="Jobs"/> is voted on where that is possible.</summary>
    public bool WantsVote => Array.Exists(Jobs, static job => job.WantsVote);

    /// <summary>The slots that the batch waits for if it is shared or at the hub: at least one, and each once.</summary>
    public List<Slot> Slots
    {
        get => field ??= NamedSlots();
        private set;
    }

    /// <summary>The findings of the next job's queries in an earlier round; null if it has to ask anew.</summary>
    public QueryState? KeptQueries => Replies.Count == 0 ? _firstQueries : null;

    /// <summary>
    /// Keeps the queries of the first job, from its second round on. A job that uses what it lists might otherwise find a new key in a busy
    /// slot each time. The second round still lists anew, and so sees the work that it has waited for.
    /// </summary>
    public void NoteQueries(QueryState state)
    {
        if (_hasRestarted && Replies.Count == 0)
        {
            _firstQueries = state;
        }
    }

    /// <summary>Returns the slot in which one of the jobs runs, unless it spans slots.</summary>
    public Slot SlotOf(Job job) => IsShared || Role == LeaderRole.Borrower ? job.OnlySlot ?? slot : slot;

    /// <summary>True if a round that starts at a timestamp may run the batch. Otherwise it has to be sent again.</summary>
    public bool HasTimeToRun(NodeLimits limits, TimeProvider time, long timestamp) =>
        time.GetElapsedTime(timestamp, deadline.Timestamp) >= limits.Timeout / 4;

    /// <summary>Notes the slots that a job has turned out to need, of which some are busy.</summary>
    public void NoteFoundSlots(HashSet<Slot> slots) => _foundSlots = slots;

    /// <summary>Prepares the batch to wait for the slots that it has found too. Returns false if it has to be answered instead.</summary>
    public bool TryRestart()
    {
        if (_foundSlots is null || Replies.Count > 0 || Redirect is not null)
        {
            return false;
        }

        Slots = [.. Slots.Union(_foundSlots)];
        _foundSlots = null;
        _hasRestarted = true;
        HasChanged = false;
        RepliesBytes = 0;
        Receipt = null;
        return true;
    }

    /// <summary>Returns true if the batch is admitted. Otherwise notes its redirect, or the refusal of its first job.</summary>
    public bool TryPass(Admission admission)
    {
        if (admission is Admission.Redirected(var to))
        {
            RedirectIfUnanswered(to);
        }
        else if (admission is Admission.Refused(var reason))
        {
            Replies.Add(JobBatch.RefusalOf(Jobs[0], reason));
        }

        return admission is Admission.Admitted;
    }

    /// <summary>Names the node that has to run the next job. If earlier jobs have replies, it is named when that job comes again.</summary>
    public void RedirectIfUnanswered(Redirect to) => Redirect = Replies.Count == 0 ? to : null;

    /// <summary>Notes the running time of one of the jobs.</summary>
    public void NoteRun(Job job, TimeSpan took)
    {
        if (took >= BatchTimes.Threshold)
        {
            if (_times is not { Runs.Length: > 0 })
            {
                _times = (_times ?? BatchTimes.Zero) with { Runs = new TimeSpan[Jobs.Length] };
            }

            for (var index = 0; index < Jobs.Length; index++)
            {
                _times.Runs[index] += ReferenceEquals(Jobs[index], job) ? took : TimeSpan.Zero;
            }
        }
    }

    /// <summary>Notes the waits of a round (see <see cref="BatchTimes"/>).</summary>
    public void NoteWaits(TimeSpan load, TimeSpan disk, bool isLoading)
    {
        if (load + disk >= BatchTimes.Threshold || isLoading)
        {
            var before = _times ?? BatchTimes.Zero;
            _times = new BatchTimes(before.Load + load, before.Disk + disk, isLoading, before.Runs);
        }
    }

    /// <summary>Completes the request with its replies, or with an exception if there is one.</summary>
    public void Answer(Exception? problem)
    {
        for (var index = 0; index < Replies.Count; index++)
        {
            Jobs[index].Footprint?.IsKnown = Replies[index] is not (Reply.Needs or Reply.Skipped or Reply.Error { Cause: not null });
        }

        if (problem is null)
        {
            Complete(new JobResult(Replies, Redirect, _times));
        }
        else
        {
            Fail(problem);
        }
    }

    private List<Slot> NamedSlots()
    {
        var slots = new List<Slot>(batch.IsShared ? batch.Jobs.Length : 1);
        var seen = new SlotBits();
        foreach (var job in batch.Jobs)
        {
            if (job.OnlySlot == SlotOf(job) || job.Keys.IsEmpty || !job.MaySpanSlots)
            {
                Add(SlotOf(job));
                continue;
            }

            foreach (var key in job.Keys)
            {
                Add(Slot.Of(key));
            }
        }

        if (batch.Receipt is not null || slots.Count == 0)
        {
            Add(batch.Receipt?.Slot ?? slot);
        }

        return slots;

        void Add(Slot next)
        {
            if (seen.Add(next))
            {
                slots.Add(next);
            }
        }
    }
}

/// <summary>The result of a <see cref="JobRequest"/>.</summary>
/// <param name="Replies">The replies of the first jobs. Those after them have not run.</param>
/// <param name="Redirect">The node that has to run the jobs, if none has run here; otherwise null.</param>
/// <param name="Times">The time spent on the jobs; null if it was short.</param>
internal readonly record struct JobResult(IReadOnlyList<Reply> Replies, Redirect? Redirect = null, BatchTimes? Times = null);
