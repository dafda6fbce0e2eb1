using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Jobs;
using Toystore.Tasks;

namespace Toystore.Server.Resp;

/// <summary>
/// Begins each request that joins no batch. It first waits for whatever holds the request back: earlier requests, <c>CLIENT PAUSE</c>, and
/// other large writes. Only the connection's reader uses this, and it reads no later request meanwhile.
/// </summary>
internal sealed class RequestStarter(
    RespSession session,
    Connections connections,
    ValueRoom jobRoom,
    CommandChoice choice,
    RequestOrder order,
    RequestRunner runner,
    IncomingRequests incoming,
    ReplyQueue queue,
    ReplyOutput output,
    TimeProvider time
)
{
    private static readonly Reply NoTurn = new Reply.Error(
        "TRYAGAIN The write timed out behind other large writes. Send it again after a moment."
    );

    private byte[] _lastPadded = []; // the last key that a request has padded to a large string

    /// <summary>Begins a request, and writes or queues its reply. The request is disposed of after that reply.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    public async ValueTask BeginAsync(RespRequest request)
    {
        order.EndRunIfIdle();

        // Step 1 of an INCR (ARCHITECTURE.md) begins here: the request gets its form, waits for its place in the order, and runs.
        var (command, problem) = choice.Find(request);
        var isPostponed = false; // true if the request runs only when its reply is next
        var isAlone =
            command is { IsAlone: true } && (order.Runs.HasPostponed || !TransactionCommands.JoinsQueue(command, session, request));
        var transaction = !isAlone && command?.Name == "exec" ? session.Transaction : null;
        if (command is not null)
        {
            order.NoteIfBlocking(command, request);
            if (isAlone || order.MustWait(command, request, transaction))
            {
                isPostponed = !await order.WaitForEarlierAsync(isAlone || command.IsForTransactions);
            }

            if (output.IsCut)
            {
                request.Dispose();
                return;
            }

            order.Add(command, request, transaction, isPostponed);
        }

        await runner.TrackAsync(command, request, isPostponed);
        var mayBegin = !IsPaused(command) || await WaitForPauseAsync(command!);
        if (mayBegin && !isPostponed && BytesToWrite(command, request) is var bytes && !ValueRoom.IsSmall(bytes))
        {
            var taking = TakeTurnAsync(command!, request, bytes);
            var hasWaited = !taking.IsCompleted;
            if (await taking is { } late)
            {
                command = null;
                problem = late;
            }

            mayBegin = !(hasWaited && session.HasLeft) && (!IsPaused(command) || await WaitForPauseAsync(command!));
        }

        if (!mayBegin || session.IsEnding)
        {
            session.IsEnding = true;
            request.Dispose(); // the client is gone or was disconnected, and may have sent something newer through another connection
            return;
        }

        // The users may have changed while the request waited.
        if (
            command is not null
            && !ReferenceEquals(session.Caller.Permit, session.CheckedUnder)
            && choice.RefuseIfForbidden(command, request) is { } refusal
        )
        {
            command = null;
            problem = refusal;
            isPostponed = false;
        }

        var isSilent = session.Silence != Silence.None && !ClientCommand.WantsReplies(request);
        var began = time.GetTimestamp();
        if (session.Silence == Silence.Next)
        {
            session.Silence = Silence.None;
        }

        session.LastRequest = began;
        session.LastCommand = command?.NameOf(request) ?? session.LastCommand;
        if (isPostponed)
        {
            incoming.CountUnfinished();
            await PostponeAsync(command, request, began, isSilent);
            return;
        }

        if (transaction is { HasMessages: true } && !queue.IsEmpty)
        {
            var reached = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            transaction.Earlier = reached.Task;
            await queue.AddMarkerAsync(reached);
        }

        if (!isAlone && JobOf(command, request, ref problem) is { } job)
        {
            incoming.CountUnfinished();
            await queue.AddJobAsync(
                job,
                new PendingReply(default)
                {
                    Command = command,
                    Request = request,
                    Place = request.Place,
                    Began = began,
                    IsSilent = isSilent,
                    IsCounted = true,
                }
            );
            return;
        }

        var isFirst = queue.IsEmpty;
        var running =
            command is null || problem is not null ? new ValueTask<Reply>(problem!)
            : isFirst || !command.CanRepeat ? runner.Run(command, request)
            : output.WasLong ? new ValueTask<Reply>(Reply.Later.Instance)
            : queue.UnlessLongAsync(runner.Run(command, request));
        incoming.CountUnfinished();
        if (!running.IsCompletedSuccessfully || !isFirst || session.Subscriptions is not null)
        {
            await QueueAsync(command, request, began, isSilent, running);
        }
        else if (await running is var answer && ReplyOutput.IsLarge(answer))
        {
            await QueueAsync(command, request, began, isSilent, new ValueTask<Reply>(answer));
        }
        else
        {
            // No reply is queued before this one, so it can be written without another thread.
            runner.Observe(command, request, began, answer);
            output.Write(request.Place.FormOf(answer, session), isSilent || output.IsCut);
            request.Dispose();
            await queue.NoteWrittenAsync();
            return;
        }

        if (isAlone && command is not null)
        {
            await order.WaitForEarlierAsync(isAlone: true);
        }
    }

    // Returns the job of a request that can join those before it: one that needs nothing done around it, and no push before its reply.
    private Job? JobOf(Command? command, RespRequest request, ref Reply? problem)
    {
        if (
            command is not { IsQueued: true, Store: { } store }
            || request.HasRoom
            || request.Tracked is not null
            || session.Subscriptions is not null
        )
        {
            return null;
        }

        try
        {
            return OwnerCommands.JobOf(session, store, request, command.Translate);
        }
        catch (CommandException wrong)
        {
            problem = wrong.Reply;
            return null;
        }
    }

    private bool IsPaused(Command? command) => command is { IgnoresPauses: false } && !connections.MayBegin(command).IsCompleted;

    // Waits until no pause holds the command back; false if the connection ends before.
    private async Task<bool> WaitForPauseAsync(Command command)
    {
        while (connections.MayBegin(command) is { IsCompleted: false } pause)
        {
            if (!await queue.FlushWrittenAsync() || !await connections.HoldAsync(pause, session.Ended))
            {
                return false;
            }
        }

        return true;
    }

    // Returns the number of bytes that a request asks the leader to write. It is 0 for a request that may wait for elements, and for a
    // transaction that may wait for the client to read earlier replies: they would keep their turn meanwhile. A short request that pads a
    // string counts with the length of that string.
    private long BytesToWrite(Command? command, RespRequest request) =>
        command?.Store?.PadsTo?.Invoke(request) is { } padded && !ValueRoom.IsSmall(padded) && IsNewlyPadded(request) ? padded
        : command is not { Writes: true, Store: null or { WaitsFor: null }, IsJob: true } ? 0
        : command.IsQueued ? request.Length
        : session.Transaction is { SuitsQueue: false } transaction ? transaction.Memory
        : 0;

    // Requests for one key share one copy of its string, so only the first of a run takes a turn.
    private bool IsNewlyPadded(RespRequest request)
    {
        if (request.Word(1).SequenceEqual(_lastPadded))
        {
            return false;
        }

        _lastPadded = request[1].Length <= Key.BytesMax ? request[1].ToArray() : [];
        return true;
    }

    // A job is in memory about six times on its way to the disks, so large ones take turns. No later request is read meanwhile, which keeps
    // their order. Returns the error if it was not its turn in time.
    private async ValueTask<Reply?> TakeTurnAsync(Command command, RespRequest request, long bytes)
    {
        if (await jobRoom.TakeAsync(bytes) is { IsThere: true } turn)
        {
            request.Keep(turn, bytes: 0);
            return null;
        }

        return choice.Refuse(command, NoTurn);
    }

    private ValueTask PostponeAsync(Command? command, RespRequest request, long began, bool isSilent) =>
        queue.AddAsync(
            new PendingReply(new ValueTask<Reply>(Reply.Later.Instance))
            {
                Command = command,
                Request = request,
                Tracked = request.Tracked,
                Place = request.Place,
                Began = began,
                IsSilent = isSilent,
            }
        );

    private ValueTask QueueAsync(Command? command, RespRequest request, long began, bool isSilent, ValueTask<Reply> running)
    {
        var tracked = request.Tracked;
        var place = request.Place; // ReleaseAfterAsync may dispose of the request
        var pending =
            request.HasRoom && command is not { Writes: false }
                ? new PendingReply(ReleaseAfterAsync(command, request, began, CountIfJobAsync(command, running)))
                : new PendingReply(CountIfJobAsync(command, running))
                {
                    Command = command,
                    Request = request,
                    Began = began,
                };
        return queue.AddAsync(
            pending with
            {
                Tracked = tracked,
                Place = place,
                IsSilent = isSilent,
                IsCounted = command is { IsJob: true },
            }
        );
    }

    private ValueTask<Reply> CountIfJobAsync(Command? command, ValueTask<Reply> running) =>
        command is { IsJob: true } ? queue.CountOnArrivalAsync(running) : running;

    // A write with large arguments releases their memory when it has ended, even if earlier replies still wait for the client.
    private async ValueTask<Reply> ReleaseAfterAsync(Command? command, RespRequest request, long began, ValueTask<Reply> writing)
    {
        using (request)
        {
            var reply = await runner.ReplyOfAsync(writing);
            runner.Observe(command, request, began, reply);
            return reply;
        }
    }
}
