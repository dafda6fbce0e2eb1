using System.Diagnostics;
using System.Runtime.InteropServices;
using Toystore.Calls;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Quorum;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Node.Sockets;
using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <summary>Gathers the operations of this node's clients into batches for the logs' leaders. Safe to call from any thread.</summary>
/// <remarks>
/// There is one rule of order: a client's line (<see cref="ClientLines"/>) has operations in at most one batch at a time, and the leader
/// runs them as they stand there. All that the client sends meanwhile goes into a later batch together. An operation that is merged
/// instead, or runs in steps, also keeps the later ones waiting.
/// <para><em>Merging</em> runs an operation without the log (<see cref="Fallback"/>).</para>
/// </remarks>
internal sealed class Pipeline(
    LogClients logs,
    CurrentCluster cluster,
    MergedSlots merged,
    Fallback fallback,
    TopologyLearner learner,
    Func<Key, Deadline, ValueTask<bool>> giveUpAsync,
    NodeLimits limits,
    NodeCounters counters,
    RecentWaits? waits,
    TimerWheel wheel,
    TimeProvider time
)
{
    private const int PollsMax = 2000; // half of the calls that a link takes, so that batches still get through
    private const int TimeoutsOfBatch = 2; // for a takeover, and for the next leader's answer

    private static readonly TimeSpan LastChance = TimeSpan.FromMilliseconds(60); // a search for the leader takes almost so long
    private static readonly TimeSpan AskedTimeMax = TimeSpan.FromSeconds(1); // other clients wait for the batch
    private static readonly Reply Abandoned = Errors.Of(ErrorCause.Busy, "The client has left; nothing was done.");
    private static readonly Reply TooLarge = SizeErrors.Of(
        $"A command or a transaction can have at most {OperationCodec.BytesMax >> 20} MiB."
    );

    private readonly Turnstile _polls = new(PollsMax, wheel);
    private readonly Lock _lock = new(); // guards the fields below, all lines, and the queues of all logs
    private readonly ClientLines _lines = new(cluster);
    private readonly List<BatchQueue> _touched = []; // by one call of Resume

    /// <summary>Routes an operation whose keys have turned out to be local. To be set before the first one.</summary>
    public Func<Operation, ValueTask<Reply>> RouteAgain { get; set; } = null!;

    /// <summary>Runs an operation after its client's earlier ones.</summary>
    public ValueTask<Reply> RunAsync(Operation operation)
    {
        var single = new SingleReply();
        Run(operation, single, 0);
        return single.Result;
    }

    /// <summary>Runs an operation in the same way, and gives its reply to a receiver.</summary>
    public void Run(Operation operation, IReplyReceiver receiver, int number) =>
        Submit(new WaitingOperation(operation, receiver, number) { Steps = StepsOf(operation) });

    /// <summary>Runs the steps of an operation in its place. The steps must have no <see cref="Operation.Client"/>.</summary>
    public ValueTask<Reply> RunInStepsAsync(Operation operation, Func<ValueTask<Reply>> steps)
    {
        var single = new SingleReply();
        Submit(new WaitingOperation(operation, single, 0) { Steps = steps });
        return single.Result;
    }

    /// <summary>Runs a long poll beside all other operations, since its reply may be held back.</summary>
    public async ValueTask<Reply> RunBesideAsync(Operation operation)
    {
        await _polls.TryEnterAsync(deadline: null);
        try
        {
            for (var deadline = Deadline.After(limits.Timeout, time); !deadline.HasPassed(time); )
            {
                var log = logs.For(operation);
                var replies = await log.Sender.RunAsync([operation], BatchKind.Poll, deadline);
                var reply = logs.Follow(operation, log, replies?[0], isOutOfReach: replies is null && log.Finder.IsOutOfReach);
                if (reply is not Reply.Skipped || logs.For(operation) == log)
                {
                    return reply is Reply.Skipped ? LogClient.NoLeader : reply;
                }
            }

            return LogClient.NoLeader;
        }
        finally
        {
            _polls.Leave();
        }
    }

    /// <summary>True if the leader of a slot is silent, and not yet known to be out of reach.</summary>
    public bool HasSilentLeader(Slot slot) => logs.For(slot).Finder is { Route: null, IsOutOfReach: false };

    // Returns null for an operation that goes into a batch whole.
    private Func<ValueTask<Reply>>? StepsOf(Operation operation)
    {
        if (KeyParts.MustSplit(operation))
        {
            return PartsOf(operation);
        }

        // Under `order slot` such a command need not be atomic, so it recalls no slots. A numbered write has one receipt, and stays whole.
        var now = cluster.Now;
        var isSpread = now.HasSetLogs && operation is { OnlySlot: null, Try: null } && KeyParts.CanSplit(operation);
        return isSpread && operation.Keys.ToArray().DistinctBy(HomeOf).Count() > 1 ? PartsOf(operation, HomeOf) : null;

        ulong HomeOf(Key key) => now.HomeOf(Slot.Of(key)).Value;
    }

    private void Submit(WaitingOperation waiting)
    {
        waiting.WaitsSince = time.GetTimestamp();
        waiting.GoesAlone = RecordCommands.GoesAlone(waiting.Operation);
        waiting.Operation.Detour = Detour.None;
        ClientLine? begun;
        lock (_lock)
        {
            begun = _lines.Add(waiting);
        }

        if (begun is not null)
        {
            Resume([begun]);
        }
    }

    // Lets lines go on whose operations are not under way.
    private void Resume(ReadOnlySpan<ClientLine> lines)
    {
        List<ClientLine>? apart = null;
        List<BatchQueue>? served = null;
        lock (_lock)
        {
            _touched.AddRange(logs.Main.Others, logs.Main.Reads);
            foreach (var line in lines)
            {
                Place(line, ref apart);
            }

            foreach (var queue in _touched)
            {
                if (queue.TryAddSender())
                {
                    (served ??= new(1)).Add(queue);
                }
            }

            _touched.Clear();
        }

        apart?.ForEach(line => _ = RunApartAsync(line));
        foreach (var queue in CollectionsMarshal.AsSpan(served))
        {
            _ = SendSharedAsync(queue);
        }
    }

    // Requires the lock.
    private void Place(ClientLine line, ref List<ClientLine>? apart)
    {
        switch (line.Waiting)
        {
            case []:
                foreach (var next in CollectionsMarshal.AsSpan(_lines.End(line)))
                {
                    Place(next, ref apart);
                }

                break;
            case [{ Steps: not null } or { GoesAlone: true }, ..]:
                (apart ??= []).Add(line);
                break;
            case [{ Operation: var first }, ..]:
                var log = logs.For(first);
                var queue = line.Client is null && RecordCommands.IsRead(first) ? log.Reads : log.Others;
                queue.Add(line);
                if (!_touched.Contains(queue))
                {
                    _touched.Add(queue);
                }

                break;
        }
    }

    private async Unawaited SendSharedAsync(BatchQueue queue)
    {
        while (true)
        {
            await SocketLoop.EndOfIteration; // so that all that has arrived is in the batch
            OutgoingBatch? batch;
            lock (_lock)
            {
                batch = queue.TakeOrEndSender(logs);
            }

            if (batch is null)
            {
                return;
            }

            await SendAsync(batch, BatchKind.Shared, TimeoutsOfBatch);
        }
    }

    private async Unawaited RunApartAsync(ClientLine line)
    {
        await Task.Yield(); // steps that end at once must not nest
        OutgoingBatch? batch = null;
        WaitingOperation first;
        lock (_lock)
        {
            first = line.Waiting[0];
            if (first.Steps is null)
            {
                batch = new OutgoingBatch(logs.For(first.Operation));
                batch.TakeFrom(line, logs);
            }
            else
            {
                line.Waiting.RemoveAt(0);
            }
        }

        if (batch is not null)
        {
            await SendAsync(batch, BatchKind.Alone, batch.Operations.Exists(MayTakeLong) ? BatchTry.TimeoutsMax : TimeoutsOfBatch);
            return;
        }

        EnterTraceOf([first]);
        try
        {
            first.Receiver.End(first.Number, await first.Steps!(), problem: null);
        }
        catch (Exception problem)
        {
            first.Receiver.End(first.Number, reply: null, problem);
        }

        first.Receiver.Wake();
        line.AnsweredAt = time.GetTimestamp();
        Resume([line]);
    }

    private async ValueTask SendAsync(OutgoingBatch batch, BatchKind kind, int timeouts)
    {
        var taken = batch.Operations;
        taken.RemoveAll(TryWithdraw);
        EnterTraceOf(taken);
        var operations = taken.Select(static waiting => waiting.Operation).ToArray();
        var deadline = DeadlineOf(operations, usual: timeouts * limits.TimeoutOf(batch.Bytes) - DeductionFor(taken));
        Reply[]? replies;
        try
        {
            replies =
                operations.Length == 0 ? []
                : merged.HoldUp(operations) ? await SendAfterDeliveryAsync(batch.Log, operations, kind, deadline)
                : await batch.Log.Sender.RunAsync(operations, kind, deadline);
        }
        catch (Exception problem)
        {
            Fail(batch, problem);
            return;
        }

        var isOutOfReach = replies is null && batch.Log.Finder.IsOutOfReach;
        var now = time.GetTimestamp();
        List<WaitingOperation>? again = null;
        IReplyReceiver? unwoken = null;
        for (var index = 0; index < taken.Count; index++)
        {
            var waiting = taken[index];
            waiting.Line!.HasFailed = replies is null;
            var reply = logs.Follow(waiting.Operation, batch.Log, replies?[index], isOutOfReach);
            if (FinalReplyOf(waiting, reply, now) is not { } final)
            {
                (again ??= []).Add(waiting);
                continue;
            }

            if (unwoken != waiting.Receiver)
            {
                unwoken?.Wake();
                unwoken = waiting.Receiver;
            }

            NoteIfSlow(waiting);
            waiting.Receiver.End(waiting.Number, final, problem: null);
        }

        lock (_lock)
        {
            foreach (var ofLine in again?.GroupBy(static waiting => waiting.Line!) ?? [])
            {
                ofLine.Key.Waiting.InsertRange(0, ofLine);
            }
        }

        unwoken?.Wake();

        // If the replies of one client have filled the answer, the others come first in the next batch.
        Resume(again is null ? CollectionsMarshal.AsSpan(batch.Lines) : [.. batch.Lines.OrderBy(static line => line.AnsweredAt)]);
    }

    // A batch that cannot be sent, for example for lack of memory, must not stop its clients' later operations.
    private void Fail(OutgoingBatch batch, Exception problem)
    {
        foreach (var waiting in batch.Operations)
        {
            waiting.Receiver.End(waiting.Number, reply: null, problem);
            waiting.Receiver.Wake();
        }

        Resume(CollectionsMarshal.AsSpan(batch.Lines));
    }

    // The caller may go on for ever in the context of whichever request has begun it.
    private static void EnterTraceOf(List<WaitingOperation> taken)
    {
        if (Spans.AreWanted)
        {
            Activity.Current = taken.Find(static waiting => waiting.Span is { IsStopped: false })?.Span;
        }
    }

    // A shared batch is split up, since its other clients need not wait, and the deliveries must not.
    private async ValueTask<Reply[]?> SendAfterDeliveryAsync(LogClient log, Operation[] operations, BatchKind kind, Deadline deadline) =>
        kind == BatchKind.Shared ? Array.ConvertAll<Operation, Reply>(operations, static _ => Reply.SendAlone.Instance)
        : await merged.TryDeliverAsync(operations, log.Finder) ? await log.Sender.RunAsync(operations, kind, deadline)
        : null;

    private void NoteIfSlow(WaitingOperation waiting)
    {
        if (waits is null || !waits.IsLong(waiting.WaitsSince, out var seconds))
        {
            return;
        }

        var operation = waiting.Operation;
        var spent = operation.Times is { } times
            ? new TimeSpent(seconds, times.Load.TotalSeconds, times.Run.TotalSeconds, times.Disk.TotalSeconds).Within(seconds)
            : new TimeSpent(Leader: seconds);
        var isBlocking = !operation.IsTransaction && Operation.CommandOf(operation.Commands[0]).Waits(operation.Commands[0]);
        waits.Note(operation.Keys.IsEmpty ? default : operation.Keys[0], waiting.WaitsSince, spent, isBlocking);
    }

    // The node's timeout may be too short for a batch's round trips. Requests with longer ones of their own then get more time.
    private Deadline DeadlineOf(Operation[] operations, TimeSpan usual)
    {
        if (usual >= AskedTimeMax || operations.Length == 0)
        {
            return Deadline.After(usual, time);
        }

        var asked = operations.Min(operation => operation.Deadline?.Remaining(time) ?? usual);
        return Deadline.After(TimeSpan.FromTicks(Math.Clamp(asked.Ticks, usual.Ticks, AskedTimeMax.Ticks)), time);
    }

    // An operation that has waited for a whole timeout already does not get two more.
    private TimeSpan DeductionFor(List<WaitingOperation> taken)
    {
        var since = taken.Count == 0 ? 0 : taken.Min(static each => Math.Max(each.WaitsSince, each.Line!.AnsweredAt));
        return time.GetElapsedTime(since) > limits.Timeout ? limits.Timeout : TimeSpan.Zero;
    }

    private static bool MayTakeLong(WaitingOperation waiting) =>
        waiting.Operation.IsScriptOrTransaction || Operation.CommandOf(waiting.Operation.Commands[0]).Name is not ("get" or "set");

    // Ends an operation that cannot be sent, or that nobody waits for any more.
    private bool TryWithdraw(WaitingOperation waiting)
    {
        var reply =
            waiting.Operation.Bytes > OperationCodec.BytesMax ? TooLarge
            : waiting.Operation.IsAbandoned?.Invoke() == true ? Reply.NullArray.Instance
            : waiting.Operation is { Client.HasLeft: true, IsWrite: false } ? Abandoned
            : waiting.Operation.Deadline is { } deadline
            && deadline.Remaining(time) <= (waiting.Line!.HasFailed ? LastChance : TimeSpan.Zero)
                ? LogClient.NoLeader
            : null;
        if (reply is not null)
        {
            waiting.Receiver.End(waiting.Number, reply, problem: null);
            waiting.Receiver.Wake();
        }

        return reply is not null;
    }

    // Returns null for an operation that has not ended, and prepares its next step.
    private Reply? FinalReplyOf(WaitingOperation waiting, Reply reply, long now)
    {
        var operation = waiting.Operation;
        var line = waiting.Line!;
        waiting.GoesAlone = reply is Reply.SendAlone || RecordCommands.GoesAlone(operation);
        var isUnavailable = reply is Reply.Error { Cause: ErrorCause.Unavailable };
        var isJustLocal = reply is Reply.Error { Code: RefusalCode.JustLocal };
        var isHalved = KeyParts.MayFitInHalves(operation, reply);

        if (reply is Reply.Error { Code: RefusalCode.NoCopy } && operation.Overwrites)
        {
            waiting.Steps = () => RunOverLostKeysAsync(operation, reply);
            return null;
        }

        // Another try of a numbered write may run in the log, so only its client can let it take another way.
        if (operation.Try is { } numbered && reply is not Reply.Skipped && !(isJustLocal && RecordCommands.Has(operation)))
        {
            var leavesLog = isHalved || isJustLocal || (isUnavailable && fallback.MayMerge(operation));
            numbered.Mark = leavesLog ? CallTry.Unnumbered : CallReceipts.MarkOf(reply);
            return reply;
        }

        if (isUnavailable)
        {
            waiting.Steps = FallbackOf(operation, reply);
            return null;
        }

        if (isJustLocal)
        {
            waiting.Steps = RouteAsLocal(operation, reply);
            return null;
        }

        if (reply is Reply.Skipped)
        {
            // An operation has the whole timeout from the moment that it is its client's first.
            var waited = time.GetElapsedTime(Math.Max(waiting.WaitsSince, line.AnsweredAt), now);
            return waited > TimeoutsOfBatch * limits.Timeout && reply is not Reply.SendAlone && operation.Deadline is null
                ? LogClient.NoLeader
                : null;
        }

        if (isHalved)
        {
            waiting.Steps = PartsOf(operation);
            return null;
        }

        if (!Errors.IsUnknown(reply))
        {
            line.AnsweredAt = now;
        }

        return reply;
    }

    private Func<ValueTask<Reply>> FallbackOf(Operation operation, Reply refusal) =>
        () => fallback.RunAsync(operation, refusal, new Steps(operation, RunAsync, counters));

    // The caller of a record's operation routes it again itself. A step has no client, since it holds the place in that client's line.
    private Func<ValueTask<Reply>> RouteAsLocal(Operation operation, Reply refusal) =>
        async () =>
            await learner.LearnLocalAsync(
                logs.For(operation).Finder.Route?.Via,
                operation.Keys.ToArray(),
                operation.Deadline ?? Deadline.After(limits.Timeout, time)
            ) && !RecordCommands.Has(operation)
                ? await RouteAgain(operation with { Client = null })
                : refusal;

    // A damaged record without another copy would otherwise stop its key for good.
    private async ValueTask<Reply> RunOverLostKeysAsync(Operation operation, Reply refusal)
    {
        var deadline = operation.Deadline ?? Deadline.After(limits.Timeout, time);
        foreach (var key in operation.Keys.ToArray())
        {
            if (!await giveUpAsync(key, deadline))
            {
                return refusal;
            }
        }

        return await RunAsync(operation with { Client = null, Deadline = deadline });
    }

    // Without groups the operation is halved, and a half that is still too large is halved again.
    private Func<ValueTask<Reply>> PartsOf(Operation operation, Func<Key, ulong>? groupOf = null)
    {
        operation.Footprint?.Clear();
        return () => KeyParts.RunAsync(operation, new Steps(operation, RunAsync, counters), groupOf);
    }
}
