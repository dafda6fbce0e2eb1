using System.Diagnostics;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Runtime;

namespace Toystore.Node.Routing;

/// <summary>
/// The jobs that this node has to send to the leader of one slot, one batch at a time. A job that the leader cannot run yet, because its
/// collection is being loaded, is <em>held</em> and sent again later. So are the later jobs of its client, which keeps their order, and
/// those for its keys. All others pass it. Not thread-safe.
/// </summary>
internal sealed partial class SlotQueue
{
    private const int BatchBytesMax = 4 << 20;
    private static readonly TimeSpan HoldMin = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan HoldMax = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LoadingMax = TimeSpan.FromSeconds(60);

    private static readonly Reply Late = Errors.Of(ErrorCause.Busy, "The command timed out behind other commands of its slot.");
    private static readonly Reply Loading = Errors.Of(
        ErrorCause.Busy,
        "The key is still being read from the disk, or its owners are changing."
    );
    private static readonly Reply Abandoned = Errors.Of(ErrorCause.Busy, "The connection was closed before this request began.");
    private static readonly Reply TooLarge = new Reply.Error(
        $"ERR A command or a transaction can have at most {JobCodec.BytesMax >> 20} MiB, including the keys of other slots that it reads."
    );

    /// <summary>The reply of a job that has not run, although later jobs of its batch have replies. It is sent again.</summary>
    public static readonly Reply Again = Errors.Of(ErrorCause.Busy, "The leader was lost before it ran this request; nothing was done.");

    private readonly List<PendingJob> _batch = [];
    private HashSet<ClientState>? _heldClients;
    private HashSet<Key>? _heldKeys;

    /// <summary>The jobs that have arrived. The router's lock guards them.</summary>
    public List<PendingJob> Arrived { get; } = [];

    /// <summary>The jobs that were taken from <see cref="Arrived"/>, and have no reply yet.</summary>
    public List<PendingJob> Waiting { get; } = [];

    /// <summary>The length of the last batch, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>The first span of a sampled job in the last batch; null if there is none.</summary>
    public Activity? Span { get; private set; }

    /// <summary>True if the last batch is one <see cref="LargeChange"/>.</summary>
    public bool IsLarge => _batch is [{ IsLarge: true }];

    /// <summary>Returns the next jobs to send; none if all are held. Refuses those that are late or too large.</summary>
    public Job[] NextBatch(TimeProvider time)
    {
        var now = time.GetTimestamp();
        (Bytes, Span, _heldClients, _heldKeys) = (0, null, null, null);
        var blocked = CollectSlowBatches(time);
        ExtendDeadlines(now, time);
        foreach (var pending in Waiting)
        {
            if (pending.IsInSlowBatch)
            {
                continue;
            }

            var bytes =
                pending.Job.Bytes
                + (pending.Job.Foreign.Count == 0 ? 0 : pending.Job.Foreign.Sum(static key => JobCodec.SizeBound(key.Dump)));

            // The wait behind a slow batch is excused only when that has succeeded.
            var isLate = now >= pending.Deadline.Timestamp && blocked?.Stops(pending) != true;
            if (RefusalOf(pending, bytes, isLate) is { } refusal)
            {
                pending.End(refusal);
            }
            else if (blocked?.Stops(pending) == true)
            {
                blocked.Add(pending);
            }
            else if (now < pending.HeldUntil || FollowsHeld(pending.Job))
            {
                NoteHeld(pending, time);
            }
            else if (_batch.Count == 0 || (!IsLarge && !pending.IsLarge && _batch.Count < _jobsMax && Bytes + bytes < BatchBytesMax))
            {
                _batch.Add(pending);
                (Bytes, Span) = (Bytes + bytes, Span ?? pending.Span);
            }
            else
            {
                break;
            }
        }

        Waiting.RemoveAll(static pending => pending.HasEnded);
        var jobs = new Job[_batch.Count];
        for (var index = 0; index < jobs.Length; index++)
        {
            jobs[index] = _batch[index].Job;
        }

        return jobs;
    }

    /// <summary>Answers the first jobs of the last batch. Without any reply, the first job is held, each time for longer.</summary>
    public void Answer(IReadOnlyList<Reply> replies, TimeProvider time)
    {
        for (var index = 0; index < _batch.Count; index++)
        {
            if (index >= replies.Count)
            {
                _batch[index].WaitLonger(time);
            }
            else if (replies[index] == LargeChange.NeedsTime && !_batch[index].IsLarge)
            {
                _batch[index].IsLarge = true;
                _batch[index].WaitLonger(time);
            }
            else if (ReferenceEquals(replies[index], Again))
            {
                _batch[index].Renew(time);
            }
            else
            {
                _batch[index].End(replies[index]);
            }
        }

        if (replies.Count == 0)
        {
            _batch[0].Hold(time);
        }

        EndBatch();
    }

    /// <summary>Waits before the queue is looked at again, after it had no job to send.</summary>
    public Task PauseAsync(TimeProvider time) =>
        Waiting.Count == 0 ? Task.CompletedTask
        : _slow is { Count: > 0 } ? Task.WhenAny([Task.Delay(PauseBesideSlow, time), .. _slow.Select(static slow => slow.Sending)])
        : Task.Delay(HoldMin, time);

    /// <summary>Fails the jobs of the last batch with the exception of a bug.</summary>
    public void Fail(Exception problem)
    {
        _batch.ForEach(pending => pending.End(problem));
        EndBatch();
    }

    // A write runs even if its client has left: it may have sent it and closed the connection, as Redis allows.
    private static Reply? RefusalOf(PendingJob pending, long bytes, bool isLate) =>
        isLate ? (pending.WaitsLonger ? Loading : Late)
        : bytes > JobCodec.BytesMax ? TooLarge
        : pending.Job is { Client.HasLeft: true, IsWrite: false } ? Abandoned
        : pending.Job.IsAbandoned?.Invoke() == true ? Reply.NullArray.Instance
        : null;

    private void EndBatch()
    {
        _batch.Clear();
        Waiting.RemoveAll(static pending => pending.HasEnded);
    }

    private bool FollowsHeld(Job job)
    {
        if (_heldKeys is null)
        {
            return false;
        }

        foreach (var key in job.Keys)
        {
            if (_heldKeys.Contains(key))
            {
                return true;
            }
        }

        return job.Client is { } client && _heldClients!.Contains(client);
    }

    // Only the keys of the job that the leader has turned down count as held: those behind it may use keys that are free.
    private void NoteHeld(PendingJob pending, TimeProvider time)
    {
        pending.WaitLonger(time);
        (_heldKeys, _heldClients) = (_heldKeys ?? [], _heldClients ?? []);
        foreach (var key in pending.HeldUntil > long.MinValue ? pending.Job.Keys : [])
        {
            _heldKeys.Add(key);
        }

        if (pending.Job.Client is { } client)
        {
            _heldClients.Add(client);
        }
    }

    /// <summary>A job that waits for its reply.</summary>
    internal sealed class PendingJob(Job job, TimeSpan patience, Deadline deadline) : Completion<Reply>
    {
        private TimeSpan _hold;
        private bool _isRenewed;

        /// <summary>The job.</summary>
        public Job Job => job;

        /// <summary>The slots of the keys that it names; if it names none, slot 0, where its receipt is.</summary>
        public Slot[] Slots => field ??= job.Keys.IsEmpty ? [default] : Array.ConvertAll(job.Keys.ToArray(), static key => Slot.Of(key));

        /// <summary>The span of its request; null unless that is sampled.</summary>
        public Activity? Span { get; } = Spans.Current;

        /// <summary>The deadline after which it is not sent.</summary>
        public Deadline Deadline { get; private set; } = deadline;

        /// <summary>True if it has the time of a load.</summary>
        public bool WaitsLonger { get; private set; }

        /// <summary>The timestamp before which it is not sent again.</summary>
        public long HeldUntil { get; private set; } = long.MinValue;

        /// <summary>True while it is under way in a batch that the queue no longer waits for.</summary>
        public bool IsInSlowBatch { get; set; }

        /// <summary>True once it has its reply.</summary>
        public bool HasEnded { get; private set; }

        /// <summary>True once the leader has said that the job is a <see cref="LargeChange"/>.</summary>
        public bool IsLarge { get; set; }

        /// <summary>Moves the deadline, at most to that of a new job. A job that is held itself gets no more time.</summary>
        public void Extend(long ticks, long now, TimeProvider time)
        {
            var latest = now + (long)(patience.TotalSeconds * time.TimestampFrequency);
            if (HeldUntil == long.MinValue && Deadline.Timestamp < latest)
            {
                Deadline = new Deadline(Math.Min(Deadline.Timestamp + ticks, latest));
            }
        }

        /// <summary>Gives it the time of a load, once.</summary>
        public void WaitLonger(TimeProvider time) =>
            (Deadline, WaitsLonger) = (WaitsLonger ? Deadline : Deadline.After(LoadingMax, time), true);

        /// <summary>Gives it its time anew after it has lost its leader, once: the job itself may be what makes leaders fail.</summary>
        public void Renew(TimeProvider time) =>
            (Deadline, _isRenewed) = (_isRenewed || WaitsLonger ? Deadline : Deadline.After(patience, time), true);

        /// <summary>Holds it for twice as long as the last time. The first time it need not wait: the next round may well run it.</summary>
        public void Hold(TimeProvider time)
        {
            HeldUntil = Deadline.After(_hold, time).Timestamp;
            _hold = new TimeSpan(Math.Clamp(2 * _hold.Ticks, HoldMin.Ticks, HoldMax.Ticks));
        }

        /// <summary>Gives it its reply.</summary>
        public void End(Reply reply)
        {
            HasEnded = true;
            Complete(reply);
        }

        /// <summary>Fails it, unless it has its reply.</summary>
        public void End(Exception problem)
        {
            if (!HasEnded)
            {
                HasEnded = true;
                Fail(problem);
            }
        }
    }
}
