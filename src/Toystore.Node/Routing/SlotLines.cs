using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Routing;

/// <summary>
/// The slots that are busy at a sender, and the jobs that wait for them. Each line has its oldest job first, so jobs with several slots
/// neither deadlock nor starve. Not thread-safe.
/// </summary>
internal sealed class SlotLines
{
    private const int SparesMax = 1024;
    private const int SpareCapacityMax = 64;

    private readonly Dictionary<Slot, Line> _lines = []; // only of slots that are busy or awaited
    private readonly Stack<Line> _spares = [];

    /// <summary>Returns the line of a slot that is busy or awaited.</summary>
    public Line this[Slot slot] => _lines[slot];

    /// <summary>Puts a job into the lines of its slots.</summary>
    public void Enter(PendingJob job)
    {
        Invariant.Require(job.Stage == JobStage.Outside, "a job that lines up is in no line yet, and has no reply");
        job.Stage = JobStage.InLine;
        foreach (var slot in job.Slots)
        {
            Open(slot).Waiting.Enqueue(job, job.Number);
        }
    }

    /// <summary>Takes a job out of its lines. That is cheap where it is first.</summary>
    public void Leave(PendingJob job)
    {
        job.Stage = JobStage.Outside;
        foreach (var slot in job.Slots)
        {
            _lines[slot].Waiting.Remove(job, out _, out _);
        }
    }

    /// <summary>True if a waiting job is first in all its lines, and no batch but the given one has any of its slots.</summary>
    public bool IsFirst(PendingJob job, OutgoingBatch? batch)
    {
        // The check begins where it has last failed, so that a job with many slots does not pay for all of them each time.
        var slots = job.Slots;
        for (var count = 0; count < slots.Length; count++)
        {
            var line = _lines[slots[job.AwaitedSlot]];
            if (line.Waiting.Peek() != job || (line.Batch is not null && line.Batch != batch))
            {
                return false;
            }

            job.ExcuseUntil(line.SucceededAt);
            job.AwaitedSlot = (job.AwaitedSlot + 1) % slots.Length;
        }

        return true;
    }

    /// <summary>True if each slot of a job that is in no line belongs to a batch already, or is neither busy nor awaited.</summary>
    public bool AreFreeFor(PendingJob job, OutgoingBatch batch)
    {
        foreach (var slot in job.Slots)
        {
            if (_lines.TryGetValue(slot, out var line) && line.Batch != batch)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>True if a batch has all slots of a job.</summary>
    public bool AreAllIn(PendingJob job, OutgoingBatch batch)
    {
        foreach (var slot in job.Slots)
        {
            if (_lines.GetValueOrDefault(slot)?.Batch != batch)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Gives the slots of a job to a batch.</summary>
    public void Occupy(PendingJob job, OutgoingBatch batch)
    {
        foreach (var slot in job.Slots)
        {
            var line = Open(slot);
            if (line.Batch != batch)
            {
                Invariant.Require(line.Batch is null, "a slot is in one batch at a time");
                line.Batch = batch;
                batch.Slots.Add(slot);
                batch.JobsMax = Math.Min(batch.JobsMax, line.JobsAllowed);
            }
        }
    }

    /// <summary>Restarts, at a timestamp, the timeouts of the jobs that wait for the slots of a job.</summary>
    public void Excuse(PendingJob job, long until)
    {
        foreach (var slot in job.Slots)
        {
            _lines[slot].SucceededAt = Math.Max(_lines[slot].SucceededAt, until);
        }
    }

    /// <summary>Takes a slot back from its batch.</summary>
    public void Free(Slot slot, OutgoingBatch batch)
    {
        var line = _lines[slot];
        Invariant.Require(line.Batch == batch, "a batch keeps its slots until it ends");
        line.Batch = null;
    }

    /// <summary>Returns the first job that waits for a slot. If there is none and the slot is free, forgets the slot.</summary>
    public PendingJob? NextOrClose(Slot slot)
    {
        var line = _lines[slot];
        if (line.Waiting.TryPeek(out var first, out _))
        {
            return first;
        }

        if (line.Batch is null)
        {
            _lines.Remove(slot);
            if (_spares.Count < SparesMax && line.Waiting.Capacity <= SpareCapacityMax)
            {
                _spares.Push(line);
            }
        }

        return null;
    }

    private Line Open(Slot slot)
    {
        ref var line = ref CollectionsMarshal.GetValueRefOrAddDefault(_lines, slot, out _);
        if (line is null)
        {
            line = _spares.TryPop(out var spare) ? spare : new Line();
            line.SucceededAt = long.MinValue;
            line.JobsMax = OutgoingBatch.JobsAtMost;
            line.Misses = 0;
        }

        return line;
    }

    /// <summary>The state of one slot.</summary>
    internal sealed class Line
    {
        /// <summary>The batch that has the slot; null if it is free.</summary>
        public OutgoingBatch? Batch { get; set; }

        /// <summary>The jobs that wait for it, by their numbers.</summary>
        public PriorityQueue<PendingJob, long> Waiting { get; } = new();

        /// <summary>The timestamp at which a batch with the slot last succeeded.</summary>
        public long SucceededAt { get; set; }

        /// <summary>The number of jobs that its leader can run in time.</summary>
        public int JobsMax { get; set; }

        /// <summary>The number of its batches in a row that got no reply.</summary>
        public int Misses { get; set; }

        /// <summary>
        /// The number of jobs that its next batch may have. Two misses pause the first job, which is usually the cause. Each further one
        /// halves the batch, or every job would be sent along with each of those ahead of it.
        /// </summary>
        public int JobsAllowed => Math.Max(1, JobsMax >> Math.Clamp(Misses - 2, 0, 8));
    }
}
