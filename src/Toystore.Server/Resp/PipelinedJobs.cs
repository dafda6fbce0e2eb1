using System.Collections.Concurrent;
using Toystore.Commands;
using Toystore.Node.Clients;

namespace Toystore.Server.Resp;

/// <summary>
/// Jobs that follow each other on a connection, and share one entry of its <see cref="ReplyQueue"/>. The reader adds to them while they are
/// the last entry, and the <see cref="ReplyLoop"/> has not caught up with it.
/// </summary>
/// <param name="spares">The pool that the list returns to.</param>
internal sealed class PipelinedJobs(ConcurrentQueue<PipelinedJobs> spares) : JobList
{
    private const int SparesMax = 512;

    private readonly Lock _lock = new(); // guards the count, and the end of the adding
    private readonly PendingReply[] _requests = new PendingReply[JobsMax];
    private ReplyQueue? _queue; // null once all jobs are answered
    private int _count;

    /// <summary>Returns an empty list for a queue.</summary>
    public static PipelinedJobs Rent(ConcurrentQueue<PipelinedJobs> spares, ReplyQueue queue)
    {
        var jobs = spares.TryDequeue(out var spare) ? spare : new PipelinedJobs(spares);
        lock (jobs._lock)
        {
            jobs._count = 0;
            jobs._queue = queue;
        }

        return jobs;
    }

    /// <summary>Adds a request, whose job the caller has to start. Returns false if it needs another list.</summary>
    public bool TryAdd(ReplyQueue queue, in PendingReply request, out int number)
    {
        lock (_lock)
        {
            number = _count;
            if (_queue != queue || _count == JobsMax)
            {
                return false;
            }

            _requests[_count++] = request;
            return true;
        }
    }

    /// <summary>Returns true if there is a job with some number. Otherwise none will follow, and the list must not be used again.</summary>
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

    /// <summary>Returns the request of a job that has ended, with its reply, and forgets both.</summary>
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
