using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Running;
using Toystore.Tasks;

namespace Toystore.Server.Resp;

/// <summary>
/// Begins each request that is not gathered. It first waits for whatever holds the request back: earlier requests, <c>CLIENT PAUSE</c>, and
/// other large writes. Only the connection's reader uses this, and it reads no later request meanwhile.
/// </summary>
internal sealed class RequestStarter(
    RespSession session,
    Connections connections,
    ValueMemory operationRoom,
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
        // Choose finds the command and its path, and StartAsync begins it when its turn has come.
        // Next: PathChooser.PathOf, through CommandChoice.Find.
        order.EndRunIfIdle();
        var start = await WaitForTurnAsync(Choose(request));
        if (start.When == Moment.Never)
        {
            request.Dispose();
            return;
        }

        await StartAsync(Stamp(CheckRights(start)));
    }

    private Start Choose(RespRequest request)
    {
        var (command, problem) = choice.Find(request);
        var isAlone =
            command is { IsAlone: true } && (order.Runs.HasPostponed || !TransactionCommands.JoinsQueue(command, session, request));
        return new Start(request, command, problem)
        {
            IsAlone = isAlone,
            Transaction = !isAlone && command?.Name == "exec" ? session.Transaction : null,
        };
    }

    // Waits for earlier requests, for the end of a pause, and for memory, in that order.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Start> WaitForTurnAsync(Start start)
    {
        var request = start.Request;
        if (start.Command is { } command)
        {
            order.NoteIfBlocking(command, request);
            var mustWait = start.IsAlone || order.MustWait(command, request, start.Transaction);
            if (mustWait && !await order.WaitForEarlierAsync(start.IsAlone || command.IsForTransactions))
            {
                start = start with { When = Moment.WhenReplyIsNext };
            }

            if (output.IsCut)
            {
                return start with { When = Moment.Never };
            }

            order.Add(command, request, start.Transaction, start.IsPostponed);
        }

        await runner.TrackAsync(start.Command, request, start.IsPostponed);
        if (IsPaused(start.Command) && !await WaitForPauseAsync(start.Command!))
        {
            return EndConnection(start);
        }

        var bytes = start.IsPostponed ? 0 : BytesToWrite(start.Command, request);
        if (!ValueMemory.IsSmall(bytes))
        {
            start = await WaitForMemoryAsync(start, bytes);
        }

        return session.IsEnding ? EndConnection(start) : start;
    }

    // An operation is in memory about six times on its way to the disks, so large ones take turns. No later request is read meanwhile,
    // which keeps their order.
    private async ValueTask<Start> WaitForMemoryAsync(Start start, long bytes)
    {
        var taking = operationRoom.TakeAsync(bytes);
        var hasWaited = !taking.IsCompleted;
        if (await taking is { IsThere: true } turn)
        {
            start.Request.Keep(turn, bytes: 0);
        }
        else
        {
            start = start.Refused(choice.Refuse(start.Command!, NoTurn));
        }

        var hasLeft = hasWaited && session.HasLeft;
        return hasLeft || (IsPaused(start.Command) && !await WaitForPauseAsync(start.Command!)) ? EndConnection(start) : start;
    }

    // The client is gone or was disconnected, and may have sent something newer through another connection.
    private Start EndConnection(in Start start)
    {
        session.IsEnding = true;
        return start with { When = Moment.Never };
    }

    // The users may have changed while the request waited.
    private Start CheckRights(in Start start) =>
        start.Command is { } command
        && !ReferenceEquals(session.Caller.Permit, session.CheckedUnder)
        && choice.RefuseIfForbidden(command, start.Request) is { } refusal
            ? start.Refused(refusal)
            : start;

    // Notes the request as the session's last one, which also uses up a CLIENT REPLY SKIP.
    private Start Stamp(in Start start)
    {
        var isSilent = session.Silence != Silence.None && !ClientCommand.WantsReplies(start.Request);
        if (session.Silence == Silence.Next)
        {
            session.Silence = Silence.None;
        }

        var now = time.GetTimestamp();
        session.LastRequest = now;
        session.LastCommand = start.Command?.NameOf(start.Request) ?? session.LastCommand;
        return start with { Began = now, IsSilent = isSilent };
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask StartAsync(Start start)
    {
        if (start.IsPostponed)
        {
            incoming.CountUnfinished();
            await PostponeAsync(start);
            return;
        }

        if (start.Transaction is { HasMessages: true } transaction && !queue.IsEmpty)
        {
            var reached = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            transaction.Earlier = reached.Task;
            await queue.AddMarkerAsync(reached);
        }

        await (JoinsEarlierOperations(start) ? QueueOperationAsync(start) : RunAsync(start));
    }

    // True for an operation that needs nothing done around it, and no push before its reply.
    private bool JoinsEarlierOperations(in Start start) =>
        start is { IsAlone: false, Command: { IsQueued: true, Store: not null }, Request: { HasRoom: false, Tracked: null } }
        && session.Subscriptions is null;

    private ValueTask QueueOperationAsync(in Start start)
    {
        // The request becomes an operation, and ReplyQueue.AddOperationAsync gives it a place among the connection's replies.
        // Next: SessionKeys.Run, which AddOperationAsync calls.
        var command = start.Command!;
        Operation? operation;
        try
        {
            operation = OwnerCommands.OperationOf(session, command.Store!, start.Request, command.Translate);
        }
        catch (CommandException wrong)
        {
            return RunAsync(start with { Problem = wrong.Reply });
        }

        if (operation is null)
        {
            return RunAsync(start);
        }

        incoming.CountUnfinished();
        return queue.AddOperationAsync(
            operation,
            new PendingReply(default)
            {
                Command = command,
                Request = start.Request,
                Place = start.Request.Place,
                Began = start.Began,
                IsSilent = start.IsSilent,
                IsCounted = true,
            }
        );
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask RunAsync(Start start)
    {
        var isFirst = queue.IsEmpty;
        var running = Run(start, isFirst);
        incoming.CountUnfinished();
        if (running.IsCompletedSuccessfully && isFirst && session.Subscriptions is null)
        {
            var reply = await running;
            if (!ReplyOutput.IsLarge(reply))
            {
                await AnswerAsync(start, reply);
                return;
            }

            await QueueAsync(start, new ValueTask<Reply>(reply));
        }
        else
        {
            await QueueAsync(start, running);
        }

        if (start is { IsAlone: true, Command: not null })
        {
            await order.WaitForEarlierAsync(isAlone: true);
        }
    }

    // A command that can be repeated does not keep a long reply in memory behind others: it runs again when its reply is next.
    private ValueTask<Reply> Run(in Start start, bool isFirst)
    {
        if (start is not { Command: { } command, Problem: null })
        {
            return new ValueTask<Reply>(start.Problem!);
        }

        if (isFirst || !command.CanRepeat)
        {
            return runner.Run(command, start.Request);
        }

        return output.WasLong ? new ValueTask<Reply>(Reply.Later.Instance) : queue.UnlessLongAsync(runner.Run(command, start.Request));
    }

    // No reply is queued before this one, so it can be written without another thread.
    private ValueTask AnswerAsync(in Start start, Reply reply)
    {
        runner.Observe(start.Command, start.Request, start.Began, reply);
        output.Write(start.Request.Place.FormOf(reply, session), start.IsSilent || output.IsCut);
        start.Request.Dispose();
        return queue.NoteWrittenAsync();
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
        command?.Store?.PadsTo?.Invoke(request) is { } padded && !ValueMemory.IsSmall(padded) && IsNewlyPadded(request) ? padded
        : command is not { Writes: true, Store: null or { WaitsFor: null }, IsOperation: true } ? 0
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

    private ValueTask PostponeAsync(in Start start) =>
        queue.AddAsync(
            new PendingReply(new ValueTask<Reply>(Reply.Later.Instance))
            {
                Command = start.Command,
                Request = start.Request,
                Tracked = start.Request.Tracked,
                Place = start.Request.Place,
                Began = start.Began,
                IsSilent = start.IsSilent,
            }
        );

    private ValueTask QueueAsync(in Start start, ValueTask<Reply> running)
    {
        var (request, command, _) = start;
        var tracked = request.Tracked;
        var place = request.Place; // ReleaseAfterAsync may dispose of the request
        var pending =
            request.HasRoom && command is not { Writes: false }
                ? new PendingReply(ReleaseAfterAsync(command, request, start.Began, CountIfOperationAsync(command, running)))
                : new PendingReply(CountIfOperationAsync(command, running))
                {
                    Command = command,
                    Request = request,
                    Began = start.Began,
                };
        return queue.AddAsync(
            pending with
            {
                Tracked = tracked,
                Place = place,
                IsSilent = start.IsSilent,
                IsCounted = command is { IsOperation: true },
            }
        );
    }

    private ValueTask<Reply> CountIfOperationAsync(Command? command, ValueTask<Reply> running) =>
        command is { IsOperation: true } ? queue.CountOnArrivalAsync(running) : running;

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

    // A request on its way to its start. It has a Problem if it is answered with that error instead.
    private readonly record struct Start(RespRequest Request, Command? Command, Reply? Problem)
    {
        public bool IsAlone { get; init; } // no other request of the connection may run beside it

        public Transaction? Transaction { get; init; } // the one that an EXEC runs

        public Moment When { get; init; }

        public bool IsPostponed => When == Moment.WhenReplyIsNext;

        public long Began { get; init; }

        public bool IsSilent { get; init; } // the client wants no reply

        public Start Refused(Reply error) => this with { Command = null, Problem = error, When = Moment.Now };
    }

    private enum Moment : byte
    {
        Now,
        WhenReplyIsNext,
        Never,
    }
}
