using Toystore.Commands;

namespace Toystore.Server.Resp;

/// <content>
/// Messages and invalidations, which the answering loop sends between replies. Until a connection has <see cref="Subscriptions"/>, its
/// reader writes replies too. Another client's <c>REDIRECT</c> can add them at any time, so a push then waits for the reader.
/// </content>
internal sealed partial class RespConnection
{
    private bool _mayReaderWrite;
    private TaskCompletionSource? _pushed; // wakes the answering loop while it waits for a blocking command

    // Has the waiting pushes sent. Safe to call from any thread. If the queue is full, the answering loop looks for them anyway.
    private void Wake()
    {
        Interlocked.Exchange(ref _pushed, null)?.SetResult();
        if (!Volatile.Read(ref _mayReaderWrite))
        {
            _pending.Writer.TryWrite(new PendingReply(default) { IsWake = true });
        }
    }

    private void TakeOutput()
    {
        if (session.Subscriptions is null)
        {
            Interlocked.Exchange(ref _mayReaderWrite, true);
        }
    }

    private void ReleaseOutput()
    {
        if (Interlocked.Exchange(ref _mayReaderWrite, false) && session.Subscriptions is not null)
        {
            Wake();
        }
    }

    // Sends pushes until a blocking command has its reply. Returns false if the client is gone.
    private async Task<bool> PushUntilAsync(Task reply)
    {
        while (!reply.IsCompleted)
        {
            var pushed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Interlocked.Exchange(ref _pushed, pushed);
            if (session.Subscriptions is { } subscriptions && !(await SendAsync(subscriptions) && await FlushAsync()))
            {
                return false;
            }

            await Task.WhenAny(reply, pushed.Task);
        }

        return true;
    }

    // Messages come before replies to what the client sent after it had begun to listen.
    private async ValueTask<bool> SendAsync(Subscriptions subscriptions)
    {
        var (messages, isOpen) = (subscriptions.TakeWaiting(), true);
        for (var index = 0; isOpen && index < messages.Count; index++)
        {
            var (items, version) = messages[index];
            if (items is [Reply.Simple line])
            {
                ReplyWriter.Write(pipe.Output, line, version);
            }
            else if (items[^1] is Reply.Bulk(var message) && !ValueRoom.IsSmall(message.Length))
            {
                ReplyWriter.WritePush(pipe.Output, items.Count, items.Take(items.Count - 1), version);
                isOpen = await WriteAsync(message);
            }
            else
            {
                ReplyWriter.WritePush(pipe.Output, items.Count, items, version);
            }

            isOpen = isOpen && (pipe.Output.UnflushedBytes < FlushBytes || await FlushAsync());
        }

        subscriptions.NoteSent();
        return isOpen;
    }
}
