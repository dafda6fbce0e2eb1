using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Toystore.Commands;
using Toystore.Node.Running;
using Toystore.Tasks;

namespace Toystore.Server.Resp;

/// <summary>
/// The replies that a connection owes, on their way from its reader to its <see cref="ReplyLoop"/>. The queue also decides which of the two
/// may write: the reader while it <see cref="IsEmpty"/>, and otherwise the loop.
/// </summary>
/// <remarks>
/// Once a connection has <see cref="Subscriptions"/>, only the loop writes, and sends pushes between replies. Another client's
/// <c>REDIRECT</c> can add them at any time, so a push then waits for the reader (<see cref="TakeOutput"/>).
/// </remarks>
internal sealed class ReplyQueue(RespSession session, Connections connections, IncomingRequests incoming, ReplyOutput output)
{
    private const int UnderwayMax = 256; // so that one connection can fill a batch

    private readonly Channel<PendingReply> _pending = Channel.CreateBounded<PendingReply>(
        new BoundedChannelOptions(UnderwayMax) { SingleReader = true }
    );
    private int _queued; // entries that have not been answered and sent
    private long _added; // the number of entries so far
    private long _next; // the number of the entry that is next, counted from 1
    private PipelinedOperations? _lastOperations; // null unless they are the last entry; they may be answered already
    private int _listed; // operations and gathered GETs that have not been answered
    private TaskCompletionSource? _hasRoom; // wakes the reader while it waits for one of them
    private bool _hasWritten; // the reader has written replies that are not sent yet
    private bool _mayReaderWrite;
    private TaskCompletionSource? _pushed; // wakes the loop while it waits for a blocking command

    /// <summary>True if all earlier requests have ended, and their replies have left the queue.</summary>
    public bool IsEmpty => Volatile.Read(ref _queued) == 0;

    /// <summary>The entries, for the loop.</summary>
    public ChannelReader<PendingReply> Entries => _pending.Reader;

    /// <summary>Queues an entry, and waits while the queue is full.</summary>
    public ValueTask AddAsync(PendingReply pending)
    {
        _hasWritten = false; // the loop that answers this entry also sends what was written before
        _lastOperations = pending.Operations;
        session.Backlog.Add(MemoryOf(pending.Request));
        Interlocked.Increment(ref _queued);
        _added++;
        var queuing = _pending.Writer.WriteAsync(pending, CancellationToken.None);
        if (session.Subscriptions is not null)
        {
            ReleaseOutput();
        }

        return queuing.IsCompleted ? queuing : new ValueTask(incoming.ReadAheadUntilAsync(queuing.AsTask()));
    }

    /// <summary>
    /// Runs an operation, and queues its reply with those of the operations before it. Waits while too many operations have no answer.
    /// </summary>
    public ValueTask AddOperationAsync(Operation operation, in PendingReply pending)
    {
        session.Backlog.Add(MemoryOf(pending.Request));
        var isFull = Interlocked.Increment(ref _listed) >= UnderwayMax;
        if (_lastOperations is { } last && last.TryAdd(this, pending, out var number))
        {
            Start(operation, last, number);
            return isFull ? WaitForRoomAsync(queuing: default) : default;
        }

        var operations = PipelinedOperations.Rent(connections.SpareOperations, this);
        operations.TryAdd(this, pending, out number);
        Start(operation, operations, number);
        var queuing = AddAsync(new PendingReply(default) { Operations = operations });
        return isFull ? WaitForRoomAsync(queuing) : queuing;
    }

    /// <summary>Queues <c>GET</c>s. Waits while too many requests have no answer.</summary>
    public ValueTask AddGetsAsync(PipelinedGets gets)
    {
        var isFull = Interlocked.Add(ref _listed, gets.Count) >= UnderwayMax;
        var queuing = AddAsync(new PendingReply(default) { Gets = gets });
        return isFull ? WaitForRoomAsync(queuing) : queuing;
    }

    /// <summary>Notes that the loop has answered so many operations of a list, or queued <c>GET</c>s.</summary>
    public void NoteAnswered(int count)
    {
        if (Interlocked.Add(ref _listed, -count) < UnderwayMax && Volatile.Read(ref _hasRoom) is not null)
        {
            Interlocked.Exchange(ref _hasRoom, null)?.SetResult();
        }
    }

    /// <summary>Queues a marker that completes <paramref name="reached"/> when all earlier entries have ended.</summary>
    public ValueTask AddMarkerAsync(TaskCompletionSource<bool> reached) => AddAsync(new PendingReply(default) { Reached = reached });

    /// <summary>Counts replies that come before all entries, and do not pass the queue (<see cref="ReplyLoop.AnswerFirst"/>).</summary>
    public void CountFirst()
    {
        _hasWritten = false;
        Interlocked.Increment(ref _queued);
    }

    /// <summary>Notes that no entry follows.</summary>
    public void Complete() => _pending.Writer.TryComplete();

    /// <summary>Notes that the reader has written a reply. Such replies are sent together, unless they fill the buffer.</summary>
    public ValueTask NoteWrittenAsync()
    {
        _hasWritten = true;
        return output.IsFull ? SendAsync() : default;
    }

    /// <summary>Sends what the reader has written, without waiting for the client, which may have more to send before it reads.</summary>
    public ValueTask SendWrittenAsync() => _hasWritten ? SendAsync() : default;

    /// <summary>Sends what the reader has written, and waits for the client. Returns false if it is gone.</summary>
    public ValueTask<bool> FlushWrittenAsync()
    {
        var hasWritten = _hasWritten; // otherwise the loop writes and sends the replies
        _hasWritten = false;
        return hasWritten ? output.FlushAsync() : new(true);
    }

    /// <summary>Keeps pushes from waking the loop, because the reader may write until <see cref="ReleaseOutput"/>.</summary>
    public void TakeOutput()
    {
        if (session.Subscriptions is null)
        {
            Interlocked.Exchange(ref _mayReaderWrite, true);
        }
    }

    public void ReleaseOutput()
    {
        if (Interlocked.Exchange(ref _mayReaderWrite, false) && session.Subscriptions is not null)
        {
            Wake();
        }
    }

    /// <summary>Has the waiting pushes sent. Safe to call from any thread. If the queue is full, the loop looks for them anyway.</summary>
    public void Wake()
    {
        Interlocked.Exchange(ref _pushed, null)?.SetResult();
        if (!Volatile.Read(ref _mayReaderWrite))
        {
            _pending.Writer.TryWrite(new PendingReply(default) { IsWake = true });
        }
    }

    /// <summary>Returns a task for the loop that completes at the next <see cref="Wake"/>.</summary>
    public Task NextWake()
    {
        var pushed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Exchange(ref _pushed, pushed);
        return pushed.Task;
    }

    /// <summary>Notes that the loop turns to the next entry.</summary>
    public void NoteNext() => Volatile.Write(ref _next, _next + 1);

    /// <summary>Notes that the loop has answered and sent a number of entries.</summary>
    public void NoteSent(int count) => Interlocked.Add(ref _queued, -count);

    /// <summary>
    /// Awaits the read of the entry that is added next, and releases a long value if other replies still come before it. The value is read
    /// again when its reply is next.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<Reply> UnlessLongAsync(ValueTask<Reply> reading)
    {
        var number = _added + 1;
        var reply = await reading;
        var isEarly = reply is Reply.Bulk { Bytes.Length: > ReplyOutput.LongBytes } && Volatile.Read(ref _next) < number;
        return isEarly ? Reply.Later.Instance : reply;
    }

    /// <summary>Counts the reply of an operation for the client's backlog from its arrival on, since it may wait behind others.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<Reply> CountOnArrivalAsync(ValueTask<Reply> running)
    {
        var reply = await running;
        CountOnArrival(reply);
        return reply;
    }

    /// <inheritdoc cref="CountOnArrivalAsync"/>
    public void CountOnArrival(Reply reply) => session.Backlog.Add(MemoryOf(reply));

    /// <summary>Returns the bytes for which a reply counts in the client's backlog.</summary>
    public long MemoryOf(Reply reply) => Counted(OperationCodec.SizeBound(reply, ReplyLimit.ItemBytes));

    /// <summary>Returns the bytes for which a queued request counts in the client's backlog.</summary>
    public long MemoryOf(RespRequest? request) => Counted(request?.BytesWithoutRoom ?? 0);

    // No single reply gets its client disconnected, nor does a request that has begun. A reply from this node is not even a copy.
    private long Counted(long bytes) => ValueMemory.IsSmall(bytes) ? 0 : Math.Min(bytes, session.Backlog.OneMax);

    private void Start(Operation operation, PipelinedOperations operations, int number)
    {
        try
        {
            session.Keys.Run(operation, operations, number);
        }
        catch (Exception problem)
        {
            _ = operations.FollowAsync(number, ValueTask.FromException<Reply>(problem));
        }
    }

    private async ValueTask WaitForRoomAsync(ValueTask queuing)
    {
        await queuing;
        var hasRoom = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Exchange(ref _hasRoom, hasRoom);
        if (Volatile.Read(ref _listed) >= UnderwayMax)
        {
            await incoming.ReadAheadUntilAsync(hasRoom.Task);
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask SendAsync()
    {
        _hasWritten = false;
        var sending = output.FlushAsync();
        if (sending.IsCompleted)
        {
            _ = await sending;
        }
        else
        {
            await AddAsync(new PendingReply(default) { Sent = sending.AsTask() });
        }
    }
}
