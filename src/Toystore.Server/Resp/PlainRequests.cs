using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Node.Commands;
using Toystore.Node.Requests;

namespace Toystore.Server.Resp;

/// <summary>
/// The <c>GET</c>s and the <c>SET</c>s without a condition that a client has sent together, which the node carries out as one step
/// (<see cref="SharedBatches"/>). Their replies are written as they will be if all goes well, and replaced where it does not.
/// </summary>
internal sealed class PlainRequests(CommandTable commands, TimeProvider time)
{
    private const int CountMax = 128;
    private const int BytesMax = 64 * 1024;

    private readonly Command _get = commands.Find("get"u8)!;
    private readonly Command _set = commands.Find("set"u8)!;
    private readonly Command _setEx = commands.Find("setex"u8)!;
    private readonly Command _pSetEx = commands.Find("psetex"u8)!;
    private readonly ArrayBufferWriter<byte> _replies = new();
    private readonly List<Entry> _entries = [];
    private readonly List<SharedBatches.Batch> _batches = []; // that the requests have joined
    private int _awaitedBytes; // at most, of values that other nodes are asked for

    /// <summary>The number of requests.</summary>
    public int Count => _entries.Count;

    /// <summary>True if no more requests should be added before these have been carried out.</summary>
    public bool IsFull => _entries.Count >= CountMax || _replies.WrittenCount + _awaitedBytes >= BytesMax;

    /// <summary>The timestamp at which the first request began.</summary>
    public long Began { get; private set; }

    /// <summary>The replies, in the order of the requests, once these have been carried out.</summary>
    public ReadOnlyMemory<byte> Replies => _replies.WrittenMemory;

    /// <summary>Returns the command of a request that could be added here; null for all others.</summary>
    public Command? CommandOf(RespRequest request) =>
        request.Problem is not null
            ? null
            : request.Count switch
            {
                2 when request.Is(0, "GET"u8) => _get,
                3 when request.Is(0, "SET"u8) => _set,
                4 when request.Is(0, "SETEX"u8) => _setEx,
                4 when request.Is(0, "PSETEX"u8) => _pSetEx,
                5 when request.Is(0, "SET"u8) && Expiry.IsWord(request, 3) => _set,
                _ => null,
            };

    /// <summary>
    /// Begins to carry out a request, and keeps it until <see cref="Clear"/>. Returns false if the node does not take it in a batch.
    /// </summary>
    public bool TryAdd(DoorBatches batches, Command command, RespRequest request, RespSession session, SlowLog slow)
    {
        Began = _entries.Count == 0 ? slow.Now : Began;
        if (!Key.TryCreate(request[1], out var key) || batches.Open(key, command.Writes) is not { } batch)
        {
            return false;
        }

        var at = _replies.WrittenCount;
        if (!(command.Writes ? TryWrite(batch.Requests, key, request) : TryRead(batch.Requests, key, session.Version)))
        {
            if (batch.Count == 0)
            {
                batch.Close();
            }

            return false;
        }

        if (!Holds(batch))
        {
            batch.Hold();
            _batches.Add(batch);
        }

        _entries.Add(new Entry(request, batch.Requests, batch.Count++, at, command));
        return true;
    }

    /// <summary>
    /// Lets the requests begin. Returns true if some of them wait for the end of the loop's round, and need no other node.
    /// </summary>
    public bool BeginInRound()
    {
        var waits = false;
        foreach (var batch in _batches)
        {
            waits |= !batch.EndAsync().IsCompleted && batch.IsOpen && !batch.Requests.NeedsOthers;
        }

        return waits;
    }

    /// <summary>Has the batches carried out, and completes when they have ended. <see cref="EndAsync"/> has to follow at once.</summary>
    public Task EndBatchesAsync()
    {
        var all = Task.CompletedTask;
        foreach (var batch in _batches)
        {
            var ending = batch.EndAsync();
            all =
                all.IsCompletedSuccessfully ? ending
                : ending.IsCompletedSuccessfully ? all
                : Task.WhenAll(all, ending);
        }

        return all;
    }

    /// <summary>Completes when <see cref="Replies"/> are there. <paramref name="batches"/>: see <see cref="EndBatchesAsync"/>.</summary>
    public async Task EndAsync(Task batches, RespSession session)
    {
        await batches;
        if (!AreDone)
        {
            await ReplaceAsync(session);
        }

        // Not only when the replies are sent: a client that does not read would keep the values of others in memory.
        _batches.ForEach(static batch => batch.Release());
        _batches.Clear();
    }

    /// <summary>Records the requests in the statistics of their commands, and in the log of slow ones.</summary>
    public void Observe(SlowLog slow, RespSession session, long began)
    {
        var took = slow.TookSince(began);
        var entries = CollectionsMarshal.AsSpan(_entries);
        foreach (var command in (ReadOnlySpan<Command>)[_get, _set, _setEx, _pSetEx])
        {
            var calls = 0;
            foreach (ref readonly var entry in entries)
            {
                calls += ReferenceEquals(entry.Command, command) ? 1 : 0;
            }

            if (calls > 0)
            {
                command.Calls.Add(new TimeSpan(took.Ticks * calls / entries.Length), calls);
            }
        }

        if (SlowLog.IsSlow(took))
        {
            foreach (var entry in _entries)
            {
                slow.Observe(session, entry.Request, began);
            }
        }
    }

    /// <summary>Removes all requests, and releases their memory.</summary>
    public void Clear()
    {
        foreach (var entry in _entries)
        {
            entry.Request.Recycle();
        }

        _entries.Clear();
        _awaitedBytes = 0;
        _replies.ResetWrittenCount();
    }

    private bool AreDone =>
        _awaitedBytes == 0
        && _entries.TrueForAll(static entry =>
            entry.Writes ? entry.Batch.OutcomeOf(entry.Number) is WriteOutcome.Done : entry.Batch.IsConfirmed(entry.Number)
        );

    private bool Holds(SharedBatches.Batch batch)
    {
        foreach (var held in CollectionsMarshal.AsSpan(_batches))
        {
            if (held == batch)
            {
                return true;
            }
        }

        return false;
    }

    [SkipLocalsInit]
    private bool TryRead(RequestBatch batch, Key key, int version)
    {
        Span<byte> buffer = stackalloc byte[RequestBatch.ValueBytesMax];
        var read = batch.TryRead(key, buffer, out var value);
        if (read == BatchRead.Awaited)
        {
            _awaitedBytes += RequestBatch.SentValueBytesMax; // ReplaceAsync writes it
        }
        else if (read != BatchRead.NotTaken)
        {
            WriteValue(buffer[value], isThere: read == BatchRead.Found, version);
        }

        return read != BatchRead.NotTaken;
    }

    private void WriteValue(ReadOnlySpan<byte> value, bool isThere, int version)
    {
        if (isThere)
        {
            ReplyWriter.WriteSmallBulk(_replies, value);
        }
        else
        {
            ReplyWriter.Write(_replies, Reply.Null.Instance, version);
        }
    }

    // A wrong expiry is left to the command, which has the error for it.
    private bool TryWrite(RequestBatch batch, Key key, RespRequest request)
    {
        Reply? problem = null;
        var expiry = request.Count switch
        {
            4 => Expiry.MomentOfSetEx(request, time.GetUtcNow(), out problem),
            5 => Expiry.Moment(request, 3, time.GetUtcNow(), "set", out problem),
            _ => null,
        };
        if (problem is not null || !batch.TryWrite(key, request[request.Count == 4 ? 3 : 2], expiry))
        {
            return false;
        }

        "+OK\r\n"u8.CopyTo(_replies.GetSpan(5));
        _replies.Advance(5);
        return true;
    }

    // Requests that the batch has not done take the way of single ones, all at once.
    private async Task ReplaceAsync(RespSession session)
    {
        var expected = _replies.WrittenSpan.ToArray();
        var anew = new Task<Reply>?[_entries.Count];
        for (var index = 0; index < _entries.Count; index++)
        {
            var (request, batch, number, _, command) = _entries[index];
            anew[index] =
                command.Writes ? RunAgain(batch.OutcomeOf(number), command, session, request)
                : batch.IsConfirmed(number) ? null
                : command.RunAsync(session, request).AsTask();
        }

        _replies.ResetWrittenCount();
        for (var index = 0; index < _entries.Count; index++)
        {
            if (anew[index] is { } running)
            {
                ReplyWriter.Write(_replies, await running, session.Version);
                continue;
            }

            if (_entries[index] is { Writes: false } read && read.Batch.TryValueOf(read.Number, out var value))
            {
                WriteValue(value.GetValueOrDefault().Span, value is not null, session.Version);
                continue;
            }

            var end = index + 1 < _entries.Count ? _entries[index + 1].At : expected.Length;
            _replies.Write(expected.AsSpan(_entries[index].At..end));
        }
    }

    // Null if the write was done.
    private static Task<Reply>? RunAgain(WriteOutcome? outcome, Command command, RespSession session, RespRequest request) =>
        outcome switch
        {
            null => command.RunAsync(session, request).AsTask(),
            WriteOutcome.Done => null,
            _ => Task.FromResult(Errors.Of(outcome)),
        };

    // Number: that of the request in its batch. At: where its reply begins.
    private readonly record struct Entry(RespRequest Request, RequestBatch Batch, int Number, int At, Command Command)
    {
        public bool Writes => Command.Writes;
    }
}
