using System.Buffers;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Node.Jobs;
using Toystore.Tasks;

namespace Toystore.Server.Resp;

/// <content>Replies, in the order of their requests and at the pace of the client.</content>
internal sealed partial class RespConnection
{
    private async Task AnswerAsync()
    {
        var isOpen = true;
        try
        {
            while (await _pending.Reader.WaitToReadAsync(CancellationToken.None))
            {
                var answered = 0;
                isOpen = (_first is null || await _first) && isOpen;
                while (_pending.Reader.TryRead(out var pending))
                {
                    if (isOpen && pending.Sent is null && session.Subscriptions is { } subscriptions)
                    {
                        isOpen = await SendAsync(subscriptions);
                    }

                    if (!pending.IsWake)
                    {
                        isOpen = await AnswerAsync(pending, isOpen) && isOpen;
                        answered++;
                    }
                }

                isOpen = isOpen && await FlushAsync();
                Interlocked.Add(ref _queued, -answered);
            }
        }
        finally
        {
            await (_first ?? Task.CompletedTask);
            await CompleteOutputAsync();
        }
    }

    // Under TLS this sends what is left, which fails if the client has gone.
    private async ValueTask CompleteOutputAsync()
    {
        try
        {
            await pipe.Output.CompleteAsync();
        }
        catch (Exception end) when (IsEndOfConnection(end))
        {
            // Nobody is left to tell.
        }
    }

    private static bool IsEndOfConnection(Exception problem) =>
        problem is OperationCanceledException or IOException or SocketException or ObjectDisposedException;

    // Plain requests that no other reply comes before need not pass the queue, which is the rule for a client that waits for each reply.
    // `ending` is null while the batches are under way: if this method waits for them itself, no other one has to be suspended.
    private async Task<bool> AnswerFirstAsync(PlainRequests plain, Task ofBatches, Task? ending)
    {
        var flushing = pipe.Output.UnflushedBytes == 0 ? new ValueTask<bool>(true) : FlushAsync();
        await ofBatches.ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        ending ??= EndAsync(plain, ofBatches); // also if the client does not read
        var isOpen = await AnswerAsync(plain, ending, await flushing) && await FlushAsync();
        Interlocked.Decrement(ref _queued);
        return isOpen;
    }

    // Requests in progress are awaited even if the client no longer reads replies, because they use the request's memory.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<bool> AnswerAsync(PendingReply pending, bool isOpen)
    {
        Volatile.Write(ref _next, _next + 1);
        if (pending.Reached is { } reached)
        {
            reached.TrySetResult(true);
            return true;
        }

        if (pending.Sent is { } sent)
        {
            return await sent;
        }

        var isThere = pending.Ended?.IsCompleted ?? pending.Reply.IsCompleted;
        if (isOpen && !isThere && pipe.Output.UnflushedBytes > 0)
        {
            // Writes end in groups: after this pause, the replies of a whole group are sent together.
            await Task.Yield();
            isOpen = (pending.Ended?.IsCompleted ?? pending.Reply.IsCompleted) || await FlushAsync();
        }

        if (pending is { Plain: { } plain, Ended: { } ended })
        {
            return await AnswerAsync(plain, ended, isOpen);
        }

        if (isOpen && session is { Blocked: not null, Version: 3 })
        {
            pending = pending with { Reply = new ValueTask<Reply>(pending.Reply.AsTask()) };
            isOpen = await PushUntilAsync(pending.Reply.AsTask());
        }

        var (reply, place) = (await ReplyOfAsync(pending.Reply), default(ValuePlace));
        pending = pending with { Reply = default }; // it may hold a large value
        var counted = MemoryOf(pending.Request) + (pending.IsCounted ? MemoryOf(reply) : 0);
        if (reply is Reply.Later && (isOpen || ((pending.Command!.Writes || pending.Command.FollowsWrites) && !_isCut)))
        {
            reply = await ReplyOfAsync(RunLate(pending.Command!, pending.Request!));
            var late = IsJob(pending.Command) ? MemoryOf(reply) : 0;
            session.Backlog.Add(late);
            counted += late;
        }

        if (isOpen && !pending.IsSilent && IsLarge(reply))
        {
            (reply, place) = await TakeRoomAsync(pending.Command, pending.Request, reply);
        }

        using var room = place;
        if (pending.Request is { } request)
        {
            Observe(pending.Command, request, pending.Began, reply, nextSince: Math.Max(pending.Began, _readyAt));
        }

        _readyAt = time.GetTimestamp();

        if (isOpen)
        {
            isOpen = await WriteAsync(pending.Place.FormOf(reply, session), pending.IsSilent);
        }
        else if (reply is Reply.Long many)
        {
            await many.Others.EndAsync();
        }

        session.Subscriptions?.NoteReplied();
        if (pending.Tracked is { } tracked)
        {
            connections.Tracker.NoteAnswered(tracked, reply);
            isOpen = isOpen && (session.Subscriptions is not { } subscriptions || await SendAsync(subscriptions));
        }

        isOpen = isOpen && (pipe.Output.UnflushedBytes < FlushBytes || await FlushAsync());
        pending.Request?.Dispose();
        session.Backlog.Add(-counted);
        return isOpen;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<bool> AnswerAsync(PlainRequests plain, Task ended, bool isOpen)
    {
        try
        {
            await ended;
        }
        catch (Exception problem)
        {
            Log.Failed(logger, problem);
            End(); // nobody knows which of the requests were done
            return false;
        }

        var sent = 0;
        for (var index = 0; isOpen && index < plain.Postponed.Count; index++)
        {
            var (at, command, request) = plain.Postponed[index];
            pipe.Output.Write(plain.Replies.Span[sent..at]);
            (sent, isOpen) = (at, await AnswerLateAsync(command, request));
        }

        // Time spent waiting for other replies does not count.
        Answer(plain, isOpen ? plain.Replies.Span[sent..] : default, Math.Max(plain.Began, _readyAt));
        _readyAt = time.GetTimestamp();
        lock (_spares)
        {
            if (_spares.Count < SparesMax)
            {
                _spares.Push(plain);
            }
        }

        return isOpen && (pipe.Output.UnflushedBytes < FlushBytes || await FlushAsync());
    }

    private async ValueTask<bool> AnswerLateAsync(Command command, RespRequest request)
    {
        var (reply, place) = await TakeRoomAsync(command, request, await ReplyOfAsync(RunLate(command, request)));
        using var room = place;
        return await WriteAsync(request.Place.FormOf(reply, session), isSilent: false) && await FlushAsync();
    }

    private void Answer(PlainRequests plain, ReadOnlySpan<byte> replies, long began)
    {
        _isLong = false;
        pipe.Output.Write(replies);
        plain.Observe(recorder, began);
        plain.Clear();
    }

    // A command may end with its error as an exception. A bug in the server costs one request, and is logged.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Reply> ReplyOfAsync(ValueTask<Reply> pending)
    {
        try
        {
            return await pending;
        }
        catch (CommandException refused)
        {
            return refused.Reply;
        }
        catch (Exception problem)
        {
            Log.Failed(logger, problem);
            return new Reply.Error("ERR The server failed unexpectedly; its log has the cause. The request may or may not have been done.");
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<bool> FlushAsync()
    {
        try
        {
            _isSending = true;
            connections.Stats.Add(DoorCount.BytesOut, pipe.Output.UnflushedBytes);
            var sending = pipe.Output.FlushAsync(CancellationToken.None);
            if (!sending.IsCompleted)
            {
                Interlocked.Exchange(ref _resting, null)?.TrySetResult(false);
            }

            return !(await sending).IsCompleted;
        }
        catch (Exception end) when (IsEndOfConnection(end) || end is InvalidOperationException)
        {
            return false;
        }
        finally
        {
            _isSending = false;
        }
    }

    /// <summary>True if a reply has to be sent at the pace of its client.</summary>
    public static bool IsLarge(Reply reply) =>
        reply is Reply.Bulk { Bytes.Length: var length }
            ? !ValueRoom.IsSmall(length)
            : reply is Reply.Long || (ReplyWriter.HasItems(reply) && JobCodec.SizeBound(reply) > LongBytes);

    // Returns the reply that is next, and reserves memory for it while it is sent. If there is no room, the value is released, and read
    // again once there is, so that waiting replies hold no memory.
    private async ValueTask<(Reply Reply, ValuePlace Place)> TakeRoomAsync(Command? command, RespRequest? request, Reply reply)
    {
        if (reply is not Reply.Bulk { Bytes.Length: var length })
        {
            return (reply, default);
        }

        var taking = rooms.Reads.TakeAsync(length);
        if (!CanRepeat(command))
        {
            return (reply, await taking); // the result of a write cannot be read again, so it is sent without room, too
        }

        reply = taking.IsCompleted ? reply : Reply.Later.Instance;
        var place = await taking;
        if (place.IsThere && reply is not Reply.Later)
        {
            return (reply, place);
        }

        request!.HasReplyRoom = place.IsThere;
        var later = place.IsThere
            ? await ReplyOfAsync(RunLate(command!, request))
            : Errors.Of(new ReadOutcome.Overloaded(TimeSpan.FromSeconds(1)));
        return (later, place);
    }

    // Returns false if nothing more can be sent to the client.
    private ValueTask<bool> WriteAsync(Reply reply, bool isSilent)
    {
        if (reply is Reply.Long many)
        {
            return WriteAsync(many, isSilent);
        }

        if (reply is Reply.Bulk(var bytes) && !isSilent && IsLarge(reply))
        {
            _isLong = bytes.Length > LongBytes;
            return WriteAsync(bytes);
        }

        if (!isSilent && IsLarge(reply))
        {
            return WriteAsync(ReplyWriter.WriteHead(pipe.Output, reply, session.Version));
        }

        Write(reply, isSilent);
        return new(true);
    }

    // Writes the items of a large reply at the pace of the client. They are not copied, so they hold no room that others need.
    private async ValueTask<bool> WriteAsync(IReadOnlyList<Reply> items)
    {
        var isOpen = true;
        for (var index = 0; isOpen && index < items.Count; index++)
        {
            isOpen = await WriteAsync(items[index], isSilent: false) && (pipe.Output.UnflushedBytes < FlushBytes || await FlushAsync());
        }

        return isOpen;
    }

    private void Write(Reply reply, bool isSilent)
    {
        _isLong = false;
        if (!isSilent)
        {
            ReplyWriter.Write(pipe.Output, reply, session.Version);
        }
    }

    // Writes at the pace of the client: the connection's buffer never holds the whole value. A client that takes nothing for a long time is
    // disconnected, because others need the room.
    private async ValueTask<bool> WriteAsync(ReadOnlyMemory<byte> bulk)
    {
        using var stuck = time.CreateTimer(static it => ((RespSession)it!).Close(), session, StuckAfter, Timeout.InfiniteTimeSpan);
        ReplyWriter.WriteBulkHead(pipe.Output, bulk.Length);
        var isOpen = true;
        for (var at = 0; isOpen && at < bulk.Length; at += FlushBytes)
        {
            pipe.Output.Write(bulk.Span[at..Math.Min(bulk.Length, at + FlushBytes)]);
            isOpen = await FlushAsync();
            stuck.Change(StuckAfter, Timeout.InfiniteTimeSpan);
        }

        pipe.Output.Write("\r\n"u8);
        return isOpen;
    }

    // Each item is sent before the next one is awaited. After the first item, an error can no longer be sent: the connection ends, so that
    // the client notices the incomplete reply.
    private async ValueTask<bool> WriteAsync(Reply.Long many, bool isSilent)
    {
        var isOpen = !isSilent;
        if (isOpen)
        {
            ReplyWriter.WriteArrayHead(pipe.Output, many.Count);
        }

        for (var given = 0; isOpen && given < many.Count; given++)
        {
            var item = given < many.First.Count ? many.First[given] : await ReplyOfAsync(many.Others.NextAsync());
            isOpen = item is not Reply.Error;
            if (isOpen)
            {
                ReplyWriter.Write(pipe.Output, item, session.Version);
                isOpen = pipe.Output.UnflushedBytes < FlushBytes || await FlushAsync();
            }
        }

        await many.Others.EndAsync();
        if (!isOpen && !isSilent)
        {
            (_isCut, session.IsEnding) = (true, true);
            End();
        }

        return isOpen || isSilent;
    }
}
