namespace Toystore.Queues;

/// <summary>
/// Receives, renews and settles jobs for all callers of one <see cref="WorkQueue{T}"/>, or all handlers of one worker. One request is in
/// flight at a time, and carries whatever has accumulated, so batches grow with the load. Jobs are never prefetched. A failed request is
/// not repeated: the next one is built from the current state, and <see cref="QueueScripts.Sync"/> makes up for a lost reply.
/// </summary>
/// <remarks>Nothing runs while there are no callers and no leases, so a receiver does not have to be disposed.</remarks>
internal sealed class QueueReceiver(QueueCommands commands, IReadOnlyList<Consumer> consumers)
{
    private const int BatchMax = 100;

    private static readonly TimeSpan Never = TimeSpan.MaxValue;
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly string _id = IQueueSeams.NewId(commands.Time);
    private readonly ReadOnlyMemory<byte> _consumersJson = Consumer.ToJson(consumers);
    private readonly long _created = commands.Time.GetTimestamp();

    private readonly Lock _lock = new(); // guards all fields below
    private readonly List<Waiter> _waiters = [];
    private readonly List<PendingSettlement> _settlements = [];
    private readonly HashSet<JobLease> _leases = [];
    private long _sequence;
    private long _answered;
    private long _parkings; // as of the last reply
    private TimeSpan _checkAt = Never; // when to look for jobs, if anyone waits
    private TimeSpan _retryAt;
    private TimeSpan _recoverUntil; // a lost reply may have held jobs, which any further request puts back
    private TimeSpan? _failingSince;
    private bool _isRunning;
    private bool _watchesSignal;
    private bool _watchesParkings;
    private ITimer? _timer;
    private TaskCompletionSource? _idle;

    /// <summary>Raised for each reply, before the callers get their results.</summary>
    public event Action<SyncReply>? Synced;

    /// <summary>The gate that the jobs have to pass; null without a host. None are leased while it is closed.</summary>
    public JobGate? Gate { get; init; }

    private bool WantsJobs => _waiters.Count > 0 && Gate is not { IsClosed: true };

    private TimeSpan Now => commands.Time.GetElapsedTime(_created);

    /// <summary>
    /// Leases a job for the consumer at a position. Returns null if none is due within <paramref name="wait"/>; the queue is checked at
    /// least once.
    /// </summary>
    public async Task<JobLease?> ReceiveAsync(int consumer, TimeSpan wait, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var now = Now;
        var waiter = new Waiter(consumer, now, wait < Never - now ? now + wait : Never);
        lock (_lock)
        {
            _waiters.Add(waiter);
            CheckNow();
        }

        using var registration = cancellationToken.Register(() =>
        {
            lock (_lock)
            {
                _waiters.Remove(waiter);
                waiter.TrySetCanceled(cancellationToken);
                Wake();
            }
        });
        return await waiter.Task;
    }

    /// <summary>
    /// Ends or changes a lease. Returns false if it had been taken back. Cannot be cancelled, because it shares its request.
    /// </summary>
    public Task<bool> SettleAsync(JobLease lease, SettleAction action, string error = "")
    {
        var pending = new PendingSettlement(new Settlement(lease.Job, action, error), Now);
        lock (_lock)
        {
            if (action is not (SettleAction.Isolate or SettleAction.Share))
            {
                lease.Dispose();
                _leases.Remove(lease);
            }

            _settlements.Add(pending);
            Wake();
        }

        return pending.Task;
    }

    /// <summary>Looks for jobs at once, if anyone waits.</summary>
    public void CheckNow()
    {
        lock (_lock)
        {
            _checkAt = Now;
            Wake();
        }
    }

    /// <summary>Returns a task that ends when there are no callers and no leases, and unwanted jobs have been put back.</summary>
    public Task WhenIdleAsync()
    {
        lock (_lock)
        {
            _idle ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Wake();
            return _idle.Task;
        }
    }

    // The loop serves all callers, so it must not inherit one's trace or synchronization context.
    private void Wake()
    {
        lock (_lock)
        {
            if (!_isRunning)
            {
                _isRunning = true;
                IQueueSeams.Post(commands.Time, () => _ = RunAsync());
            }
        }
    }

    private async Task RunAsync()
    {
        Untraced.Begin();
        while (TakeBatchOrSleep() is { } batch)
        {
            try
            {
                var reply = await commands.SyncAsync(batch.Request);
                Synced?.Invoke(reply);
                Apply(batch, reply);
                if (TryBeginWatch(ref _watchesSignal))
                {
                    _ = WatchSignalAsync();
                }

                if (TryBeginWatch(ref _watchesParkings))
                {
                    _ = WatchParkingsAsync(reply.Parkings);
                }
            }
            catch (Exception problem) // a disposed client or a wrapper may throw anything, and callers must not hang
            {
                Fail(batch, problem);
            }
        }
    }

    private Batch? TakeBatchOrSleep()
    {
        lock (_lock)
        {
            _timer?.Dispose();
            _leases.RemoveWhere(static lease => lease.IsOver);
            var now = Now;
            var due = DueTimes(now).DefaultIfEmpty(Never).Min();
            var sendAt = due > _retryAt ? due : _retryAt;
            if (sendAt <= now)
            {
                return TakeBatch(now);
            }

            _isRunning = false;
            if (sendAt == Never)
            {
                _failingSince = null;
                _idle?.SetResult();
                _idle = null;
            }
            else
            {
                var pause = TimeSpan.FromMilliseconds(Math.Ceiling((sendAt - now).TotalMilliseconds));
                _timer = commands.Time.CreateTimer(_ => Wake(), null, pause, Timeout.InfiniteTimeSpan);
            }

            return null;
        }
    }

    private IEnumerable<TimeSpan> DueTimes(TimeSpan now)
    {
        if (_settlements.Count > 0 || now < _recoverUntil)
        {
            yield return now;
        }

        if (WantsJobs)
        {
            yield return _checkAt;
            yield return _waiters.Min(static waiter => waiter.Deadline);
        }

        if (_leases.Count > 0)
        {
            yield return now + _leases.Min(static lease => (lease.Length / 3) - lease.Age);
        }
    }

    private Batch TakeBatch(TimeSpan now)
    {
        // Leases that are halfway to their renewal come along, so that they share requests.
        var renewals = _leases
            .Where(static lease => lease.Age >= lease.Length / 6)
            .OrderBy(static lease => (lease.Length / 3) - lease.Age)
            .Take(BatchMax)
            .ToList();
        var settlements = _settlements.Take(BatchMax).ToList();
        _checkAt = Never;
        _sequence++;
        var request = new SyncRequest(
            _id,
            _sequence,
            _answered,
            _consumersJson,
            CountWanted(),
            settlements.ConvertAll(static pending => pending.Settlement),
            renewals.ConvertAll(static lease => lease.Job)
        )
        {
            Isolates = Gate is not null,
        };
        return new Batch(request, commands.Time.GetTimestamp(), settlements, renewals, _waiters.FindAll(waiter => waiter.Deadline <= now));
    }

    private int[] CountWanted()
    {
        var wanted = new int[consumers.Count];
        foreach (var waiter in WantsJobs ? _waiters : [])
        {
            wanted[waiter.Consumer]++;
        }

        return wanted;
    }

    private void Apply(Batch batch, SyncReply reply)
    {
        lock (_lock)
        {
            _answered = batch.Request.Sequence;
            _parkings = reply.Parkings;
            _failingSince = null;
            _recoverUntil = TimeSpan.Zero;
            if (_checkAt == Never)
            {
                _checkAt = Now + reply.Wait;
            }

            foreach (var (pending, wasHeld) in batch.Settlements.Zip(reply.Settled))
            {
                _settlements.Remove(pending);
                pending.SetResult(wasHeld);
            }

            foreach (var (lease, isHeld) in batch.Renewals.Zip(reply.Renewed).Where(pair => _leases.Contains(pair.First)))
            {
                if (isHeld)
                {
                    lease.Renewed(batch.SentAt);
                }
                else
                {
                    _leases.Remove(lease);
                    lease.Lose();
                }
            }

            foreach (var job in reply.Received)
            {
                Deliver(new JobLease(job, consumers[job.Consumer].Lease, batch.SentAt, commands.Time));
            }

            foreach (var waiter in reply.Wait > TimeSpan.Zero ? batch.TimedOut : [])
            {
                _waiters.Remove(waiter);
                waiter.TrySetResult(null);
            }
        }
    }

    private void Deliver(JobLease lease)
    {
        if (_waiters.Find(each => each.Consumer == lease.Job.Consumer) is { } waiter && !lease.IsOver)
        {
            _waiters.Remove(waiter);
            _leases.Add(lease);
            waiter.SetResult(lease);
        }
        else
        {
            _ = SettleAsync(lease, SettleAction.Release);
        }
    }

    private void Fail(Batch batch, Exception problem)
    {
        lock (_lock)
        {
            var now = Now;
            var isFirst = _failingSince is null;
            var isFinal = problem is not ToystoreException failure || !QueueCommands.IsTransient(failure);
            _failingSince ??= now;
            _retryAt = isFirst ? now : now + QueueCommands.RetryPause;
            _checkAt = now;
            if (isFinal && batch.Settlements.Exists(static pending => pending.Settlement.KeepsDetail))
            {
                // The details of errors may be all that the store has no space for.
                batch.Settlements.ForEach(static pending => pending.Settlement = pending.Settlement with { KeepsDetail = false });
                isFinal = false;
            }

            if (problem is ToystoreException { MayBeDone: true })
            {
                problem = new ToystoreException($"The queue {commands.Name} did not answer. Repeat the call.", mayBeDone: true, problem);
                batch.Settlements.ForEach(pending => pending.Unconfirmed = problem);
                if (batch.Request.Wanted.Sum() > 0)
                {
                    _recoverUntil = now + QueueCommands.RetryTime;
                }
            }

            var cutoff = now - QueueCommands.RetryTime;
            foreach (var pending in batch.Settlements.Where(pending => isFinal || pending.Began <= cutoff))
            {
                _settlements.Remove(pending);
                pending.SetException(pending.Unconfirmed ?? problem);
            }

            foreach (var waiter in _waiters.FindAll(waiter => isFinal || HasWaitedEnough(waiter)))
            {
                _waiters.Remove(waiter);
                waiter.SetException(problem);
            }

            bool HasWaitedEnough(Waiter waiter) =>
                (!isFirst && waiter.Deadline <= now) || (waiter.Began <= cutoff && _failingSince <= cutoff);
        }
    }

    private bool TryBeginWatch(ref bool isWatching)
    {
        lock (_lock)
        {
            if (isWatching || !WantsJobs || _checkAt <= Now)
            {
                return false;
            }

            isWatching = true;
            return true;
        }
    }

    // The queue is checked even if no signal has come, since the wait may have failed, or another receiver may have cleared it.
    private async Task WatchSignalAsync()
    {
        await WaitOrPauseAsync(commands.WaitForSignalAsync());
        lock (_lock)
        {
            _watchesSignal = false;
            CheckNow();
        }
    }

    private async Task WatchParkingsAsync(long parkings)
    {
        while (true)
        {
            var hasEnded = await WaitOrPauseAsync(commands.WaitForParkingAsync(parkings));
            lock (_lock)
            {
                if (!WantsJobs || (hasEnded && parkings == _parkings))
                {
                    _watchesParkings = false;
                    CheckNow();
                    return;
                }

                parkings = _parkings;
            }
        }
    }

    // Returns false if the wait has timed out. One that fails lasts a poll's interval in all, so a hung node costs no further pause.
    private async Task<bool> WaitOrPauseAsync(Task<bool> wait)
    {
        var pollAt = Now + PollInterval;
        try
        {
            return await wait;
        }
        catch (Exception) // the next request reports the problem, if it affects more than the wait
        {
            await Task.Delay(TimeSpan.FromTicks(Math.Max(0, (pollAt - Now).Ticks)), commands.Time);
            return true;
        }
    }

    // TimedOut: the waiters for which this request is the last check.
    private sealed record Batch(
        SyncRequest Request,
        long SentAt,
        List<PendingSettlement> Settlements,
        List<JobLease> Renewals,
        List<Waiter> TimedOut
    );

    private sealed class Waiter(int consumer, TimeSpan began, TimeSpan deadline)
        : TaskCompletionSource<JobLease?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public int Consumer => consumer;

        public TimeSpan Began => began;

        public TimeSpan Deadline => deadline;
    }

    private sealed class PendingSettlement(Settlement settlement, TimeSpan began)
        : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public Settlement Settlement { get; set; } = settlement;

        public TimeSpan Began => began;

        // A later refusal must not hide that an earlier request may have run.
        public Exception? Unconfirmed { get; set; }
    }
}
