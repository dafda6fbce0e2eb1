using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Node.Running;
using Toystore.Tasks;

namespace Toystore.Server.Resp;

/// <summary>
/// Writes replies and pushes to a client, the large ones at its pace. The reader and the <see cref="ReplyLoop"/> take turns here
/// (<see cref="ReplyQueue"/>). A result of false means that nothing more can be sent.
/// </summary>
internal sealed class ReplyOutput(
    PipeWriter pipe,
    RespSession session,
    RespStats stats,
    RequestRunner runner,
    ConnectionClosing closing,
    TimeProvider time
)
{
    /// <summary>The size beyond which a value is long.</summary>
    public const int LongBytes = 256 * 1024;

    private const int FlushBytes = 64 * 1024;
    private static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(30);

    private volatile bool _isLong;
    private volatile bool _isSending;
    private volatile bool _isCut;
    private TaskCompletionSource<bool>? _resting; // see ReleaseOnStall

    /// <summary>
    /// True if the last value was long. Reads then begin when their reply is next, so that a client that asks for many at once has one in
    /// memory.
    /// </summary>
    public bool WasLong => _isLong;

    /// <summary>True while replies are being sent to the client, which may not be reading.</summary>
    public bool IsSending => _isSending;

    /// <summary>True once an array has broken off: anything written after it would pass for its next item.</summary>
    public bool IsCut => _isCut;

    /// <summary>True if bytes were written and not sent.</summary>
    public bool HasUnsent => pipe.UnflushedBytes > 0;

    /// <summary>True if so many bytes were written that they should be sent now.</summary>
    public bool IsFull => pipe.UnflushedBytes >= FlushBytes;

    /// <summary>True if a reply has to be sent at the pace of its client.</summary>
    public static bool IsLarge(Reply reply) =>
        reply is Reply.Bulk { Bytes.Length: var length }
            ? !ValueMemory.IsSmall(length)
            : reply is Reply.Long || (ReplyWriter.HasItems(reply) && OperationCodec.SizeBound(reply) > LongBytes);

    /// <summary>Has the reader's wait end with false as soon as sending has to wait for the client. Null withdraws the last one.</summary>
    public void ReleaseOnStall(TaskCompletionSource<bool>? resting) => Interlocked.Exchange(ref _resting, resting);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<bool> FlushAsync()
    {
        try
        {
            _isSending = true;
            stats.Add(RespCount.BytesOut, pipe.UnflushedBytes);
            var sending = pipe.FlushAsync(CancellationToken.None);
            if (!sending.IsCompleted)
            {
                Interlocked.Exchange(ref _resting, null)?.TrySetResult(false);
            }

            return !(await sending).IsCompleted;
        }
        catch (Exception end) when (ConnectionClosing.IsEnd(end) || end is InvalidOperationException)
        {
            return false;
        }
        finally
        {
            _isSending = false;
        }
    }

    public ValueTask<bool> FlushIfFullAsync() => IsFull ? FlushAsync() : new(true);

    /// <summary>Writes a reply that is not large.</summary>
    public void Write(Reply reply, bool isSilent)
    {
        _isLong = false;
        if (!isSilent)
        {
            ReplyWriter.Write(pipe, reply, session.Version);
        }
    }

    /// <summary>Writes the reply to a <c>GET</c>: a value that is not large, or null for none.</summary>
    public void WriteValue(ReadOnlyMemory<byte>? value)
    {
        _isLong = false;
        if (value is { } bytes)
        {
            ReplyWriter.WriteSmallBulk(pipe, bytes.Span);
        }
        else
        {
            ReplyWriter.Write(pipe, Reply.Null.Instance, session.Version);
        }
    }

    /// <summary>Writes a reply of any size.</summary>
    public ValueTask<bool> WriteAsync(Reply reply, bool isSilent)
    {
        if (reply is Reply.Long many)
        {
            return WriteLongArrayAsync(many, isSilent);
        }

        if (reply is Reply.Bulk(var bytes) && !isSilent && IsLarge(reply))
        {
            _isLong = bytes.Length > LongBytes;
            return WriteBulkAsync(bytes);
        }

        if (!isSilent && IsLarge(reply))
        {
            return WriteItemsAsync(ReplyWriter.WriteHead(pipe, reply, session.Version));
        }

        Write(reply, isSilent);
        return new(true);
    }

    /// <summary>Writes the messages and invalidations that wait for the client.</summary>
    public async ValueTask<bool> WritePushesAsync(Subscriptions subscriptions)
    {
        var messages = subscriptions.TakeWaiting();
        var isOpen = true;
        for (var index = 0; isOpen && index < messages.Count; index++)
        {
            var (items, version) = messages[index];
            if (items is [Reply.Simple line])
            {
                ReplyWriter.Write(pipe, line, version);
            }
            else if (items[^1] is Reply.Bulk(var message) && !ValueMemory.IsSmall(message.Length))
            {
                ReplyWriter.WritePush(pipe, items.Count, items.Take(items.Count - 1), version);
                isOpen = await WriteBulkAsync(message);
            }
            else
            {
                ReplyWriter.WritePush(pipe, items.Count, items, version);
            }

            isOpen = isOpen && await FlushIfFullAsync();
        }

        subscriptions.NoteSent();
        return isOpen;
    }

    /// <summary>Ends the output. Under TLS this sends what is left, which fails if the client has gone.</summary>
    public async ValueTask CompleteAsync()
    {
        try
        {
            await pipe.CompleteAsync();
        }
        catch (Exception end) when (ConnectionClosing.IsEnd(end))
        {
            // Nobody is left to tell.
        }
    }

    // The items of a large reply are not copied, so they hold no room that others need.
    private async ValueTask<bool> WriteItemsAsync(IReadOnlyList<Reply> items)
    {
        var isOpen = true;
        for (var index = 0; isOpen && index < items.Count; index++)
        {
            isOpen = await WriteAsync(items[index], isSilent: false) && await FlushIfFullAsync();
        }

        return isOpen;
    }

    // The connection's buffer never holds the whole value. A client that takes nothing for a long time is disconnected, because others need
    // the room.
    private async ValueTask<bool> WriteBulkAsync(ReadOnlyMemory<byte> bulk)
    {
        using var stuck = time.CreateTimer(static it => ((RespSession)it!).Close(), session, StuckAfter, Timeout.InfiniteTimeSpan);
        ReplyWriter.WriteBulkHead(pipe, bulk.Length);
        var isOpen = true;
        for (var at = 0; isOpen && at < bulk.Length; at += FlushBytes)
        {
            pipe.Write(bulk.Span[at..Math.Min(bulk.Length, at + FlushBytes)]);
            isOpen = await FlushAsync();
            stuck.Change(StuckAfter, Timeout.InfiniteTimeSpan);
        }

        pipe.Write("\r\n"u8);
        return isOpen;
    }

    // Each item is sent before the next one is awaited. After the first item, an error can no longer be sent: the connection ends, so that
    // the client notices the incomplete reply.
    private async ValueTask<bool> WriteLongArrayAsync(Reply.Long many, bool isSilent)
    {
        var isOpen = !isSilent;
        if (isOpen)
        {
            ReplyWriter.WriteArrayHead(pipe, many.Count);
        }

        for (var given = 0; isOpen && given < many.Count; given++)
        {
            var item = given < many.First.Count ? many.First[given] : await runner.ReplyOfAsync(many.Others.NextAsync());
            isOpen = item is not Reply.Error;
            if (isOpen)
            {
                ReplyWriter.Write(pipe, item, session.Version);
                isOpen = await FlushIfFullAsync();
            }
        }

        await many.Others.EndAsync();
        if (!isOpen && !isSilent)
        {
            _isCut = true;
            session.IsEnding = true;
            closing.End();
        }

        return isOpen || isSilent;
    }
}
