using System.Collections.Concurrent;
using Toystore.Commands;
using Toystore.Node.Clients;

namespace Toystore.Server.Resp;

/// <summary>
/// Operations that follow each other on a connection, and share one entry of its <see cref="ReplyQueue"/>. The reader adds to them while
/// they are the last entry, and the <see cref="ReplyLoop"/> has not caught up with it.
/// </summary>
/// <param name="spares">The pool that the list returns to.</param>
internal sealed class PipelinedOperations(ConcurrentQueue<PipelinedOperations> spares) : OperationList
{
    private const int SparesMax = 512;

    private readonly Lock _lock = new(); // guards the count, and the end of the adding
    private readonly PendingReply[] _requests = new PendingReply[OperationsMax];
    private ReplyQueue? _queue; // null once all operations are answered
    private int _count;

    /// <summary>Returns an empty list for a queue.</summary>
    public static PipelinedOperations Rent(ConcurrentQueue<PipelinedOperations> spares, ReplyQueue queue)
    {
        var operations = spares.TryDequeue(out var spare) ? spare : new PipelinedOperations(spares);
        lock (operations._lock)
        {
            operations._count = 0;
            operations._queue = queue;
        }

        return operations;
    }

    /// <summary>Adds a request, whose operation the caller has to start. Returns false if it needs another list.</summary>
    public bool TryAdd(ReplyQueue queue, in PendingReply request, out int number)
    {
        lock (_lock)
        {
            number = _count;
            if (_queue != queue || _count == OperationsMax)
            {
                return false;
            }

            _requests[_count++] = request;
            return true;
        }
    }

    /// <summary>
    /// Returns true if there is an operation with some number. Otherwise none will follow, and the list must not be used again.
    /// </summary>
    public bool HasOrClose(int number)
    {
        lock (_lock)
        {
            if (number < _count)
            {
                return true;
            }

            _queue = null;
        }

        if (spares.Count < SparesMax)
        {
            spares.Enqueue(this);
        }

        return false;
    }

    /// <summary>Returns the request of an operation that has ended, with its reply, and forgets both.</summary>
    public PendingReply TakeAnswered(int number)
    {
#pragma warning disable CA2012 // it has ended, and the reply loop awaits it once
        var request = _requests[number] with { Reply = Take(number) };
#pragma warning restore CA2012
        _requests[number] = default;
        return request;
    }

    /// <inheritdoc/>
    protected override void NoteReply(Reply reply) => _queue!.CountOnArrival(reply);
}
