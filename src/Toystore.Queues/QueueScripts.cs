namespace Toystore.Queues;

/// <summary>
/// The Lua scripts of a work queue, which are the files in <c>Scripts</c>. Each is safe to repeat, and does a bounded amount of work. A job
/// is always in exactly one of the sorted sets <c>waiting</c>, <c>leased</c> and <c>dead</c> (<see cref="QueueKeys"/>).
/// </summary>
/// <remarks>
/// Streams were rejected: they have no delays, and <c>XACK</c> does not check who holds an entry.
/// </remarks>
internal static class QueueScripts
{
    /// <summary>The beginning of the error for a queue that has no capacity for another job.</summary>
    public const string IsFull = ToystoreException.QueueIsFull;

    /// <summary>The first line of every script, with the constants that C# uses too.</summary>
    public const string Constants =
        $"local skewMilliseconds, queueIsFull, cutMark = {ClockSteps.SkewMilliseconds}, '{IsFull}', '{ErrorText.CutMark}'";

    /// <summary>Adds a job.</summary>
    public static readonly QueueScript Enqueue = new("enqueue.lua");

    /// <summary>Settles jobs, renews leases, and leases the jobs that are due.</summary>
    public static readonly QueueScript Sync = new("sync.lua");

    /// <summary>Counts the jobs.</summary>
    public static readonly QueueScript Count = new("count.lua");

    /// <summary>Looks a job up.</summary>
    public static readonly QueueScript FindJob = new("find-job.lua");

    /// <summary>Lists a page of jobs.</summary>
    public static readonly QueueScript ListJobs = new("list-jobs.lua");

    /// <summary>Makes a waiting job due.</summary>
    public static readonly QueueScript RunNow = new("run-now.lua");

    /// <summary>Deletes a job that is waiting.</summary>
    public static readonly QueueScript Cancel = new("cancel.lua");

    /// <summary>Deletes a job that is waiting or running.</summary>
    public static readonly QueueScript CancelEvenIfRunning = new("cancel-even-if-running.lua");

    /// <summary>Reads a page of dead letters.</summary>
    public static readonly QueueScript ReadDeadLetters = new("read-dead-letters.lua");

    /// <summary>Makes a dead letter due again.</summary>
    public static readonly QueueScript RetryDeadLetter = new("retry-dead-letter.lua");

    /// <summary>Deletes a dead letter.</summary>
    public static readonly QueueScript DeleteDeadLetter = new("delete-dead-letter.lua");

    /// <summary>Registers the types of a host, and notes that it is live.</summary>
    public static readonly QueueScript Announce = new("announce.lua");

    /// <summary>Notes that a host has stopped.</summary>
    public static readonly QueueScript Leave = new("leave.lua");

    /// <summary>Forgets a type with all of its names.</summary>
    public static readonly QueueScript ForgetType = new("forget-type.lua");

    /// <summary>Describes the queue, its hosts and its types.</summary>
    public static readonly QueueScript Describe = new("describe.lua");

    /// <summary>Goes on with the search of <see cref="Describe"/> for stranded jobs.</summary>
    public static readonly QueueScript FindStranded = new("find-stranded.lua");

    /// <summary>Stops handing out jobs.</summary>
    public static readonly QueueScript Pause = new("pause.lua");

    /// <summary>Hands out jobs again.</summary>
    public static readonly QueueScript Resume = new("resume.lua");

    /// <summary>Notes that a host has some schedules, and returns their state.</summary>
    public static readonly QueueScript ReadSchedules = new("read-schedules.lua");

    /// <summary>Enqueues the occurrences that no other host has.</summary>
    public static readonly QueueScript EnqueueOccurrences = new("enqueue-occurrences.lua");

    /// <summary>Lists a page of schedules.</summary>
    public static readonly QueueScript ListSchedules = new("list-schedules.lua");

    /// <summary>Pauses, resumes, triggers or removes a schedule.</summary>
    public static readonly QueueScript ChangeSchedule = new("change-schedule.lua");

    /// <summary>Returns the time of the log's leader.</summary>
    public static readonly QueueScript ReadTime = new("read-time.lua");

    /// <summary>Enqueues the rows of an outbox that have no receipt.</summary>
    public static readonly QueueScript EnqueueFromOutbox = new("enqueue-from-outbox.lua");

    /// <summary>Keeps relays from enqueueing some rows.</summary>
    public static readonly QueueScript WithdrawOutboxRows = new("withdraw-outbox-rows.lua");

    /// <summary>Looks for the receipt of a row.</summary>
    public static readonly QueueScript HasOutboxReceipt = new("has-outbox-receipt.lua");

    /// <summary>Lets the receipts of deleted rows expire soon.</summary>
    public static readonly QueueScript ShortenOutboxReceipts = new("shorten-outbox-receipts.lua");

    /// <summary>Looks for any part of the queue.</summary>
    public static readonly QueueScript FindQueue = new("find-queue.lua");

    /// <summary>Deletes all parts of the queue.</summary>
    public static readonly QueueScript DeleteQueue = new("delete-queue.lua");

    /// <summary>Adds a batch of a <see cref="QueueCopy"/>.</summary>
    public static readonly QueueScript Merge = new("merge.lua");
}
