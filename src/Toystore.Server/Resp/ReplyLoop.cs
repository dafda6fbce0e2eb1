using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Toystore.Commands;
using Toystore.Tasks;

namespace Toystore.Server.Resp;

/// <summary>
/// Awaits the entries of a <see cref="ReplyQueue"/> in their order, and sends their replies, with pushes between them. Requests in progress
/// are awaited even if the client no longer reads, because they use the request's memory. <c>isOpen</c> is false from then on.
/// </summary>
internal sealed class ReplyLoop(
    RespSession session,
    ReplyQueue queue,
    ReplyOutput output,
    RequestRunner runner,
    RequestRecorder recorder,
    ValueMemoryPools rooms,
    TimeProvider time,
    ILogger logger
)
{
    private Task<bool>? _first; // replies that come before all in the queue; false if the client is gone
    private long _readyAt; // when the last reply that had to be awaited was ready

    /// <summary>Answers until the queue is complete, and then ends the output.</summary>
    public async Task RunAsync()
    {
        var isOpen = true;
        try
        {
            while (await queue.Entries.WaitToReadAsync(CancellationToken.None))
            {
                var answered = 0;
                isOpen = (_first is null || await _first) && isOpen;
                while (queue.Entries.TryRead(out var pending))
                {
                    // Messages come before replies to what the client sent after it had begun to listen.
                    if (isOpen && pending.Sent is null && session.Subscriptions is { } subscriptions)
                    {
                        isOpen = await output.WritePushesAsync(subscriptions);
                    }

                    if (pending.Gets is { } gets)
                    {
                        answered += TakeGetsBehind(gets);
                        var count = gets.Count;
                        isOpen = await AnswerGetsAsync(gets, isOpen);
                        queue.NoteAnswered(count);
                    }
                    else if (!pending.IsWake)
                    {
                        queue.NoteNext();
                        isOpen =
                            await (
                                pending.Operations is { } operations
                                    ? AnswerOperationsAsync(operations, isOpen)
                                    : AnswerAsync(pending, isOpen)
                            ) && isOpen;
                        answered++;
                    }
                }

                isOpen = isOpen && await output.FlushAsync();
                queue.NoteSent(answered);
            }
        }
        finally
        {
            await (_first ?? Task.CompletedTask);
            await output.CompleteAsync();
        }
    }

    /// <summary>
    /// Answers <c>GET</c>s that no other reply comes before. They skip the queue, which is the rule for a client that waits for each
    /// reply.
    /// </summary>
    public void AnswerFirst(PipelinedGets gets)
    {
        queue.CountFirst();
        _first = AnswerFirstAsync(gets);
    }

    private async Task<bool> AnswerFirstAsync(PipelinedGets gets)
    {
        var isOpen = await AnswerGetsAsync(gets, isOpen: !output.IsCut) && await output.FlushAsync();
        queue.NoteSent(1);
        return isOpen;
    }

    // Adds the GETs that have arrived while earlier replies were awaited. Returns the number of entries, with the first one.
    private int TakeGetsBehind(PipelinedGets gets)
    {
        var entries = 1;
        queue.NoteNext();
        while (queue.Entries.TryPeek(out var next) && next.Gets is { } later && gets.TryAppend(later) && queue.Entries.TryRead(out _))
        {
            queue.NoteNext();
            entries++;
        }

        return entries;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<bool> AnswerOperationsAsync(PipelinedOperations operations, bool isOpen)
    {
        for (var number = 0; operations.HasOrClose(number); number++)
        {
            if (!operations.HasEnded(number))
            {
                isOpen = isOpen && (!output.HasUnsent || await output.FlushAsync());
            }

            while (!operations.HasEnded(number))
            {
                await operations.WaitAsync();
            }

            isOpen = await AnswerAsync(operations.TakeAnswered(number), isOpen) && isOpen;
            queue.NoteAnswered(1);
        }

        return isOpen;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<bool> AnswerAsync(PendingReply pending, bool isOpen)
    {
        if (pending.Reached is { } reached)
        {
            reached.TrySetResult(true);
            return true;
        }

        if (pending.Sent is { } sent)
        {
            return await sent;
        }

        if (isOpen && !pending.Reply.IsCompleted && output.HasUnsent)
        {
            // Writes end in groups: after this pause, the replies of a whole group are sent together.
            await Task.Yield();
            isOpen = pending.Reply.IsCompleted || await output.FlushAsync();
        }

        if (isOpen && session is { Blocked: not null, Version: 3 })
        {
            pending = pending with { Reply = new ValueTask<Reply>(pending.Reply.AsTask()) };
            isOpen = await PushUntilAsync(pending.Reply.AsTask());
        }

        var reply = await runner.ReplyOfAsync(pending.Reply);
        var place = default(ValuePlace);
        pending = pending with { Reply = default }; // it may hold a large value
        var counted = queue.MemoryOf(pending.Request) + (pending.IsCounted ? queue.MemoryOf(reply) : 0);
        if (reply is Reply.Later && (isOpen || ((pending.Command!.Writes || pending.Command.FollowsWrites) && !output.IsCut)))
        {
            reply = await runner.ReplyOfAsync(runner.RunLate(pending.Command!, pending.Request!));
            var late = pending.Command is { IsOperation: true } ? queue.MemoryOf(reply) : 0;
            session.Backlog.Add(late);
            counted += late;
        }

        if (isOpen && !pending.IsSilent && ReplyOutput.IsLarge(reply))
        {
            (reply, place) = await TakeRoomAsync(pending.Command, pending.Request, reply);
        }

        using var room = place;
        if (pending.Request is { } request)
        {
            runner.Observe(pending.Command, request, pending.Began, reply, nextSince: Math.Max(pending.Began, _readyAt));
        }

        _readyAt = time.GetTimestamp();

        if (isOpen)
        {
            isOpen = await output.WriteAsync(pending.Place.FormOf(reply, session), pending.IsSilent);
        }
        else if (reply is Reply.Long many)
        {
            await many.Others.EndAsync();
        }

        session.Subscriptions?.NoteReplied();
        if (pending.Tracked is { } tracked)
        {
            runner.NoteAnswered(tracked, reply);
            isOpen = isOpen && (session.Subscriptions is not { } subscriptions || await output.WritePushesAsync(subscriptions));
        }

        isOpen = isOpen && await output.FlushIfFullAsync();

        // An operation has its own copy of the words, unless they were translated.
        if (pending.Command is { IsQueued: true, Store: not null, Translate: null, IsAlone: false })
        {
            pending.Request?.Recycle();
        }
        else
        {
            pending.Request?.Dispose();
        }

        session.Backlog.Add(-counted);
        return isOpen;
    }

    // A key that the leader leaves unread is read by itself, and then the later ones are gathered again. Long values come one at a time.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<bool> AnswerGetsAsync(PipelinedGets gets, bool isOpen)
    {
        while (gets.Count > 0)
        {
            if (isOpen && !output.WasLong)
            {
                var reading = gets.ReadAsync();
                isOpen = !output.HasUnsent || await output.FlushAsync();
                try
                {
                    await reading;
                }
                catch (Exception problem)
                {
                    Log.Failed(logger, problem);
                }

                if (isOpen && !gets.IsAnswered && gets.Count > 1)
                {
                    return await AnswerAsOperationsAsync(gets);
                }

                if (isOpen)
                {
                    gets.Answer(output, recorder, nextSince: Math.Max(gets.Began, _readyAt));
                    _readyAt = time.GetTimestamp();
                    isOpen = await output.FlushIfFullAsync();
                }
            }

            if (gets.Count > 0)
            {
                isOpen = await AnswerAsync(EntryOf(gets, gets.Command, gets.Take(), new(Reply.Later.Instance)), isOpen) && isOpen;
            }
        }

        return isOpen;
    }

    // Without an answer from the leader, the requests wait for the next one together, or fall back in their order.
    private async Task<bool> AnswerAsOperationsAsync(PipelinedGets gets)
    {
        var get = gets.Command.Queued!;
        var entries = new List<PendingReply>();
        while (gets.Count > 0)
        {
            var request = gets.Take();
            entries.Add(EntryOf(gets, get, request, queue.CountOnArrivalAsync(runner.RunLate(get, request))));
        }

        var isOpen = true;
        foreach (var entry in entries)
        {
            isOpen = await AnswerAsync(entry, isOpen) && isOpen;
        }

        return isOpen;
    }

    private static PendingReply EntryOf(PipelinedGets gets, Command get, RespRequest request, ValueTask<Reply> reply) =>
        new(reply)
        {
            Command = get,
            Request = request,
            Place = request.Place,
            Began = gets.Began,
            IsCounted = get.IsOperation,
        };

    // Sends pushes until a blocking command has its reply. Returns false if the client is gone.
    private async Task<bool> PushUntilAsync(Task reply)
    {
        while (!reply.IsCompleted)
        {
            var pushed = queue.NextWake();
            if (session.Subscriptions is { } subscriptions && !(await output.WritePushesAsync(subscriptions) && await output.FlushAsync()))
            {
                return false;
            }

            await Task.WhenAny(reply, pushed);
        }

        return true;
    }

    // Returns the reply that is next, and reserves memory for it while it is sent. If there is no room, the value is released, and read
    // again once there is, so that waiting replies hold no memory.
    private async ValueTask<(Reply Reply, ValuePlace Place)> TakeRoomAsync(Command? command, RespRequest? request, Reply reply)
    {
        if (reply is not Reply.Bulk { Bytes.Length: var length })
        {
            return (reply, default);
        }

        var taking = rooms.Reads.TakeAsync(length);
        if (command is not { CanRepeat: true })
        {
            return (reply, await taking); // the result of a write cannot be read again, so it is sent without room, too
        }

        if (!taking.IsCompleted)
        {
            reply = Reply.Later.Instance;
        }

        var place = await taking;
        if (place.IsThere && reply is not Reply.Later)
        {
            return (reply, place);
        }

        request!.HasReplyRoom = place.IsThere;
        var later = place.IsThere
            ? await runner.ReplyOfAsync(runner.RunLate(command, request))
            : Errors.Of(new ReadOutcome.Overloaded(TimeSpan.FromSeconds(1)));
        return (later, place);
    }
}
