using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Jobs;
using Toystore.Tasks;

namespace Toystore.Server.Resp;

/// <content>The memory of requests that wait, and of those requests and replies that are large by the number of their parts.</content>
internal sealed partial class RespConnection
{
    private static readonly TimeSpan ReadAheadAfter = TimeSpan.FromMilliseconds(200);

    private static readonly Reply NoTurn = new Reply.Error(
        "TRYAGAIN The write timed out behind other large writes. Send it again after a moment."
    );

    private long _unfinishedBytes; // as last counted
    private byte[] _lastPadded = []; // the last key that a request has padded to a large string

    private static bool IsJob(Command? command) => command is { IsQueued: true } or { Name: "exec" };

    // Waits for earlier requests. If these wait for the client to read, it may have more to send first; and if they wait for elements, only
    // the end of its bytes shows that it has left. So its bytes are read ahead: after a while in the first case, at once in the second.
    private async Task ReadAheadUntilAsync(Task earlier)
    {
        var hasWaited = false;
        while (!earlier.IsCompleted)
        {
            while (!earlier.IsCompleted && ((hasWaited && _isSending) || session.Blocked is not null) && MayReadAhead())
            {
                await Task.WhenAny(earlier, _input.ReadAhead());
                _arrivals.NoteMore(HasMoreInput);
                CountUnfinished();
            }

            if (session.Blocked is not null && !_input.CanReadAhead)
            {
                GiveUp(isGone: false); // TLS can end while its socket stays open
            }

            await earlier
                .WaitAsync(ReadAheadAfter, time)
                .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            hasWaited = true;
        }

        await earlier;
    }

    private bool MayReadAhead() =>
        session is { IsAdmitted: true, HasLeft: false } && _input.CanReadAhead && _input.KeptBytes < session.Backlog.OneMax;

    // Counts the requests that were read ahead, the one that is being read, and the open transaction. Each counts until it begins.
    private void CountUnfinished()
    {
        var bytes = _input.KeptBytes + _reader.BytesWithoutRoom + (session.Transaction?.Memory ?? 0);
        bytes = ValueRoom.IsSmall(bytes) ? 0 : bytes;
        session.Backlog.Add(bytes - _unfinishedBytes);
        _unfinishedBytes = bytes;
    }

    // Returns the number of bytes that a request asks the leader to write. It is 0 for a request that may wait for elements, and for a
    // transaction that may wait for the client to read earlier replies: they would keep their turn meanwhile. A short request that pads a
    // string counts with the length of that string.
    private long BytesToWrite(Command? command, RespRequest request) =>
        command?.Store?.PadsTo?.Invoke(request) is { } padded && !ValueRoom.IsSmall(padded) && IsNewlyPadded(request) ? padded
        : command is not { Writes: true, Store: null or { WaitsFor: null } } || !IsJob(command) ? 0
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
        if (await rooms.Jobs.TakeAsync(bytes) is { IsThere: true } turn)
        {
            request.Keep(turn, bytes: 0);
            return null;
        }

        return Refuse(command, NoTurn);
    }

    // Counts the reply of a job from its arrival on, since it may wait behind others.
    private ValueTask<Reply> CountAsync(Command? command, ValueTask<Reply> running) => IsJob(command) ? CountAsync(running) : running;

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Reply> CountAsync(ValueTask<Reply> running)
    {
        var reply = await running;
        session.Backlog.Add(MemoryOf(reply));
        return reply;
    }

    private long MemoryOf(Reply reply) => Counted(JobCodec.SizeBound(reply, ReplyLimit.ItemBytes));

    private long MemoryOf(RespRequest? request) => Counted(request?.BytesWithoutRoom ?? 0);

    // No single reply gets its client disconnected, nor does a request that has begun. A reply from this node is not even a copy.
    private long Counted(long bytes) => ValueRoom.IsSmall(bytes) ? 0 : Math.Min(bytes, session.Backlog.OneMax);
}
