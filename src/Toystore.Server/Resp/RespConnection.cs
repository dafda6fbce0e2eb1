using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Toystore.Commands;
using Toystore.Node.Blocking;
using Toystore.Node.Routing;
using Toystore.Node.Sockets;
using Toystore.Tasks;

namespace Toystore.Server.Resp;

/// <summary>
/// One connection of a Redis client. Requests begin as they arrive, and run in parallel; their replies are sent in the order of the
/// requests. A request that could take effect out of order begins when the earlier ones have ended (<see cref="ConnectionRuns"/>).
/// </summary>
internal sealed partial class RespConnection(
    IDuplexPipe pipe,
    RespSession session,
    CommandTable commands,
    Connections connections,
    RequestRecorder recorder,
    int bulkBytesMax,
    ValueRooms rooms,
    DoorBatches? batches,
    TimeProvider time,
    ILogger logger
) : IDisposable
{
    private const int UnderwayMax = OutgoingBatch.JobsAtMost; // so that one connection can fill a batch
    private const int SparesMax = 4;
    private const int FlushBytes = 64 * 1024;
    private const int LongBytes = 256 * 1024;
    private static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(30);
    private static readonly Reply Closed = new Reply.Error("TRYAGAIN The connection was closed before this request began.");

    private readonly RequestInput _input = new(pipe.Input);
    private readonly RespReader _reader = new(bulkBytesMax);
    private readonly Arrivals _arrivals = new();
    private readonly Channel<PendingReply> _pending = Channel.CreateBounded<PendingReply>(
        new BoundedChannelOptions(UnderwayMax) { SingleReader = true }
    );
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task<bool>? _first; // replies that come before all in the queue, and count in _queued; false if the client is gone
    private long _readyAt; // when the last reply that had to be awaited was ready
    private int _queued; // replies in the queue; if 0, the reader of requests may write replies, unless the client has ever subscribed
    private long _begun; // the number of replies queued so far
    private long _next; // the number of the queued reply that is next, counted from 1
    private long _endedAt; // when the client was found to send nothing more; 0 before
    private bool _hasBlocked; // the bytes that are being parsed have had a blocking command
    private bool _followsOwnWrite; // the last blocking command came behind a request of this client for one of its keys
    private bool _hasAnswered; // the reader of requests has written replies that are not sent yet
    private volatile bool _isLong; // the last value was long: reads then begin when their reply is next, so that a client that asks for many at once has one in memory
    private volatile bool _isSending; // replies are being sent to the client, which may not be reading
    private TaskCompletionSource<bool>? _resting; // set while the reader of requests waits for those in progress; false if the client may not be reading
    private volatile bool _isCut; // an array broke off: anything written after it would pass for its next item

    private bool HasMoreInput => _reader.HasMore || !_input.Unparsed.IsEmpty || _input.KeptBytes > 0;

    /// <summary>Serves the connection until either side closes it.</summary>
    public async Task RunAsync()
    {
        session.Wake = Wake;
        session.Ended = _ended.Task;
        var answering = AnswerAsync();
        try
        {
            await TakeAsync();
        }
        catch (RespException problem)
        {
            session.IsEnding = true;
            await EndPlainAsync();
            await QueueAsync(new PendingReply(new ValueTask<Reply>(new Reply.Error($"ERR Protocol error: {problem.Message}"))));
        }
        catch (Exception end) when (IsEndOfConnection(end) || end is ChannelClosedException)
        {
            // the client is gone
        }
        finally
        {
            try
            {
                await EndPlainAsync(); // also after a mistake of the server: until then these requests hold up others of the same keys
            }
            finally
            {
                session.Subscriptions?.Dispose();
                _pending.Writer.TryComplete();
                await _input.EndAsync();
                await answering;
            }
        }
    }

    /// <summary>
    /// Ends the connection, because the node stops or the client is to be disconnected. Requests in progress are answered, and no more are
    /// read.
    /// </summary>
    public void End()
    {
        GiveUp(isGone: true);
        pipe.Input.CancelPendingRead();
    }

    /// <summary>
    /// Notes that the client sends nothing more, so that its requests that a pause holds back never begin. If the client
    /// <paramref name="isGone"/>, it reads nothing more either, and a long listing ends.
    /// </summary>
    public void GiveUp(bool isGone)
    {
        if (isGone)
        {
            session.HasLeft = true;
        }

        Interlocked.CompareExchange(ref _endedAt, time.GetTimestamp(), 0);
        _ended.TrySetResult();
    }

    /// <summary>Describes a client that has stopped sending; null while it may send more. Safe to call from any thread.</summary>
    public ClosedClient? FindClosed(Socket? socket)
    {
        var byKernel = TcpState.ClosedFor(socket);
        if (byKernel is null && !_ended.Task.IsCompleted)
        {
            return null;
        }

        GiveUp(isGone: false);
        return new ClosedClient(byKernel ?? time.GetElapsedTime(Volatile.Read(ref _endedAt)), session.HasLeft, _followsOwnWrite);
    }

    /// <inheritdoc/>
    public void Dispose() => _reader.Dispose();

    private async Task TakeAsync()
    {
        while (!session.IsEnding)
        {
            if (!_input.TryTakeKept())
            {
                _input.Take(await _input.ReadAsync());
            }

            _arrivals.NoteMore(HasMoreInput);
            TakeOutput();
            _hasBlocked = false;
            _runs.OrderOfCluster = batches?.Order ?? _runs.OrderOfCluster;
            var unparsed = _input.Unparsed.Length;
            while (!session.IsEnding)
            {
                if (session.IsAdmitted && _reader.ParseAhead(ref _input.Unparsed) is { Length: > 1 } ahead)
                {
                    batches?.Prefetch(ahead, session.Database);
                }

                if (_reader.Read(ref _input.Unparsed, isStranger: !session.IsAdmitted) is { } request)
                {
                    request.Place = _arrivals.Take(HasMoreInput);
                    if (MustPause(request))
                    {
                        await PauseAsync();
                    }

                    _depth++;
                    request.Database = session.Transaction?.Database ?? session.Database;
                    if (batches?.Caches is { WantsRequests: true } caches && !await PassCachesAsync(caches, request))
                    {
                        session.IsEnding = true;
                        request.Dispose();
                        break;
                    }

                    ChoosePlain(request);
                    if ((_plain.IsFull || !TryBeginPlain(request)) && (!await EndPlainBeforeAsync(request) || !TryBeginPlain(request)))
                    {
                        await BeginAsync(request);
                    }
                }
                else if (_reader.Wanted > 0)
                {
                    await EndPlainAsync();
                    _reader.Grant(await rooms.Writes.For(isLocal: batches?.IsLocal(_reader.Unfinished) == true).TakeAsync(_reader.Wanted));
                }
                else
                {
                    break;
                }
            }

            connections.Stats.Add(DoorCount.BytesIn, unparsed - _input.Unparsed.Length);
            if (_plain.BeginInRound())
            {
                await SocketLoop.EndOfRound; // nothing more arrives before, and the replies then need not pass the queue if they are there
            }

            await EndPlainAsync();
            await EndCacheWritesAsync();
            _input.Release();
            CountUnfinished();
            if (_hasAnswered)
            {
                await SendAsync();
            }

            ReleaseOutput();
            if (_input.IsOver || (_input.KeptBytes > 0 && session.HasLeft))
            {
                return;
            }
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask BeginAsync(RespRequest request)
    {
        if (Volatile.Read(ref _queued) == 0)
        {
            _runs.EndRun(); // all earlier requests have ended
        }

        var (command, problem) = Find(request);
        var waits = false; // true if the request runs only when its reply is next
        var isAlone = command is { IsAlone: true } && (_runs.HasPostponed || !TransactionCommands.JoinsQueue(command, session, request));
        var transaction = !isAlone && command?.Name == "exec" ? session.Transaction : null;
        if (command is not null)
        {
            NoteOwnWrites(command, request);
            if (isAlone || MustWait(command, request, transaction))
            {
                waits = !await RestAsync(isAlone || command.IsForTransactions);
            }

            if (_isCut)
            {
                request.Dispose();
                return;
            }

            AddToRun(command, request, transaction, isPostponed: waits);
        }

        await TrackAsync(command, request, isPostponed: waits);
        var mayBegin = !IsPaused(command) || await WaitAsync(command!);
        if (mayBegin && !waits && BytesToWrite(command, request) is var bytes && !ValueRoom.IsSmall(bytes))
        {
            var taking = TakeTurnAsync(command!, request, bytes);
            var hasWaited = !taking.IsCompleted;
            (command, problem) = await taking is { } late ? (null, late) : (command, problem);
            mayBegin = !(hasWaited && session.HasLeft) && (!IsPaused(command) || await WaitAsync(command!));
        }

        if (!mayBegin || session.IsEnding)
        {
            session.IsEnding = true;
            request.Dispose(); // the client is gone or was disconnected, and may have sent something newer through another connection
            return;
        }

        // The users may have changed while the request waited.
        if (command is not null && !ReferenceEquals(session.Caller.Permit, session.CheckedUnder) && Refuse(command, request) is { } refusal)
        {
            (command, problem, waits) = (null, refusal, false);
        }

        var (isSilent, began) = (session.Silence != Silence.None && !ClientCommand.WantsReplies(request), time.GetTimestamp());
        session.Silence = session.Silence == Silence.Next ? Silence.None : session.Silence;
        session.LastRequest = began;
        session.LastCommand = command?.NameOf(request) ?? session.LastCommand;
        if (waits)
        {
            CountUnfinished();
            var later = new ValueTask<Reply>(Reply.Later.Instance);
            await QueueAsync(
                new PendingReply(later)
                {
                    Command = command,
                    Request = request,
                    Tracked = request.Tracked,
                    Place = request.Place,
                    Began = began,
                    IsSilent = isSilent,
                }
            );
            return;
        }

        if (transaction is { HasMessages: true } && Volatile.Read(ref _queued) > 0)
        {
            var reached = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            transaction.Earlier = reached.Task;
            await QueueAsync(new PendingReply(default) { Reached = reached });
        }

        var isFirst = Volatile.Read(ref _queued) == 0;
        var running =
            command is null ? new ValueTask<Reply>(problem!)
            : isFirst || !CanRepeat(command) ? Run(command, request)
            : _isLong ? new ValueTask<Reply>(Reply.Later.Instance)
            : UnlessLongAsync(Run(command, request), _begun + 1);
        CountUnfinished();
        if (!running.IsCompletedSuccessfully || !isFirst || session.Subscriptions is not null)
        {
            await QueueAsync(command, request, began, isSilent, running);
        }
        else if (await running is var answer && IsLarge(answer))
        {
            await QueueAsync(command, request, began, isSilent, new ValueTask<Reply>(answer));
        }
        else
        {
            // No reply is queued before this one, so it can be written without another thread. Such replies are sent together.
            Observe(command, request, began, answer);
            Write(request.Place.FormOf(answer, session), isSilent || _isCut);
            request.Dispose();
            _hasAnswered = true;
            await (pipe.Output.UnflushedBytes < FlushBytes ? default : SendAsync());
            return;
        }

        if (isAlone && command is not null)
        {
            await RestAsync(isAlone: true);
        }
    }

    private void NoteOwnWrites(Command command, RespRequest request)
    {
        if (command.Store?.WaitsFor is not null)
        {
            _followsOwnWrite = _hasBlocked || _runs.SharesWrittenKey(command.InRun(request));
            _hasBlocked = true;
        }
    }

    private bool IsPaused(Command? command) => command is { IgnoresPauses: false } && !connections.MayBegin(command).IsCompleted;

    // Waits until no pause holds the command back; false if the connection ends before.
    private async Task<bool> WaitAsync(Command command)
    {
        while (connections.MayBegin(command) is { IsCompleted: false } pause)
        {
            var isOpen = !_hasAnswered || await FlushAsync(); // otherwise the loop of AnswerAsync writes and sends the replies
            _hasAnswered = false;
            if (!isOpen || !await connections.HoldAsync(pause, _ended.Task))
            {
                return false;
            }
        }

        return true;
    }

    private void Observe(Command? command, RespRequest request, long began, Reply reply, long? nextSince = null)
    {
        var took = recorder.Record(command, request, began, nextSince ?? began);
        command?.Calls.Add(took, reply is Reply.Error);
        connections.Stats.Observe(reply);
    }

    // A write with large arguments releases their memory when it has ended, even if earlier replies still wait for the client.
    private async ValueTask<Reply> EndAsync(Command? command, RespRequest request, long began, ValueTask<Reply> writing)
    {
        using (request)
        {
            var reply = await ReplyOfAsync(writing);
            Observe(command, request, began, reply);
            return reply;
        }
    }

    // Releases a long value if other replies come before it. The value is read again when its reply is next.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Reply> UnlessLongAsync(ValueTask<Reply> reading, long number)
    {
        var reply = await reading;
        return reply is Reply.Bulk { Bytes.Length: > LongBytes } && Volatile.Read(ref _next) < number ? Reply.Later.Instance : reply;
    }

    private static bool CanRepeat(Command? command) => command is { Writes: false, IsAlone: false, IsQueued: false, KeyFirst: > 0 };

    // Runs a request that has waited for its client to read, or for room. Its user may have lost the right meanwhile.
    private ValueTask<Reply> RunLate(Command command, RespRequest request) =>
        request.Tracked is { AwaitsPreparation: true } tracked ? PrepareAndRunLateAsync(command, request, tracked)
        : session.Caller.Refusal(command, request) is { } refusal ? new ValueTask<Reply>(refusal)
        : session.IsClosed ? new ValueTask<Reply>(Closed)
        : Run(command, request);

    private ValueTask<Reply> Run(Command command, RespRequest request)
    {
        try
        {
            return request.Tracked is { } tracked ? RunTrackedAsync(command, request, tracked) : command.RunAsync(session, request);
        }
        catch (Exception problem)
        {
            return ValueTask.FromException<Reply>(problem);
        }
    }

    private ValueTask QueueAsync(Command? command, RespRequest request, long began, bool isSilent, ValueTask<Reply> running)
    {
        var (tracked, place) = (request.Tracked, request.Place); // EndAsync may dispose of the request
        var pending =
            request.HasRoom && command is not { Writes: false }
                ? new PendingReply(EndAsync(command, request, began, CountAsync(command, running)))
                : new PendingReply(CountAsync(command, running))
                {
                    Command = command,
                    Request = request,
                    Began = began,
                };
        return QueueAsync(pending with { Tracked = tracked, Place = place, IsSilent = isSilent, IsCounted = IsJob(command) });
    }

    private ValueTask QueueAsync(PendingReply pending)
    {
        _hasAnswered = false; // the loop that answers this entry also sends what was written before
        session.Backlog.Add(MemoryOf(pending.Request));
        Interlocked.Increment(ref _queued);
        _begun++;
        var queuing = _pending.Writer.WriteAsync(pending, CancellationToken.None);
        if (session.Subscriptions is not null)
        {
            ReleaseOutput();
        }

        return queuing.IsCompleted ? queuing : new ValueTask(ReadAheadUntilAsync(queuing.AsTask()));
    }

    // Sends the replies that were written here, without waiting for a client that does not read: it may have more to send first.
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask SendAsync()
    {
        _hasAnswered = false;
        var sending = FlushAsync();
        if (sending.IsCompleted)
        {
            _ = await sending;
        }
        else
        {
            await QueueAsync(new PendingReply(default) { Sent = sending.AsTask() });
        }
    }

    // Waits until all earlier requests have ended. Returns false if that may depend on the client reading replies, because it may have more
    // to send first; a request that has to run alone waits all the same.
    private async Task<bool> RestAsync(bool isAlone)
    {
        if (Volatile.Read(ref _queued) > 0)
        {
            var reached = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            _ = Interlocked.Exchange(ref _resting, isAlone ? null : reached);
            if (!isAlone && _isSending)
            {
                return false;
            }

            await QueueAsync(new PendingReply(default) { Reached = reached });
            await ReadAheadUntilAsync(reached.Task);
            if (!await reached.Task)
            {
                return false;
            }
        }

        _runs.EndRun();
        return true;
    }
}
