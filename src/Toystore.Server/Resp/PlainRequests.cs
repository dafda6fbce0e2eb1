using System.Buffers;
using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Node.Requests;

namespace Toystore.Server.Resp;

/// <summary>
/// The plain <c>GET</c>s and <c>SET</c>s that a client has sent together, which the node carries out as one step
/// (<see cref="SharedBatches"/>). Their replies are written as they will be if all goes well, and replaced where it does not.
/// </summary>
internal sealed class PlainRequests(CommandTable commands)
{
    private const int CountMax = 128;
    private const int BytesMax = 64 * 1024;

    private readonly Command _get = commands.Find("get"u8)!;
    private readonly Command _set = commands.Find("set"u8)!;
    private readonly ArrayBufferWriter<byte> _replies = new();
    private readonly List<Entry> _entries = [];
    private readonly List<SharedBatches.Batch> _batches = []; // that the requests have joined
    private int _writes;
    private int _awaitedBytes; // at most, of values that other nodes are asked for

    /// <summary>The number of requests.</summary>
    public int Count => _entries.Count;

    /// <summary>True if no more requests should be added before these have been carried out.</summary>
    public bool IsFull => _entries.Count >= CountMax || _replies.WrittenCount + _awaitedBytes >= BytesMax;

    /// <summary>The timestamp at which the first request began.</summary>
    public long Began { get; private set; }

    /// <summary>The replies, in the order of the requests, once these have been carried out.</summary>
    public ReadOnlyMemory<byte> Replies => _replies.WrittenMemory;

    /// <summary>The requests that were removed, for the reader to use again.</summary>
    public Stack<RespRequest> Spares { get; } = new();

    /// <summary>Returns the command of a request that could be added here; null for all others.</summary>
    public Command? CommandOf(RespRequest request) =>
        request.Problem is not null ? null
        : request.Count == 2 && request.Is(0, "GET"u8) ? _get
        : request.Count == 3 && request.Is(0, "SET"u8) ? _set
        : null;

    /// <summary>
    /// Begins to carry out a request, and keeps it until <see cref="Clear"/>. Returns false if the node does not take it in a batch.
    /// </summary>
    public bool TryAdd(SharedBatches batches, Command command, RespRequest request, RespSession session, SlowLog slow)
    {
        Began = _entries.Count == 0 ? slow.Now : Began;
        if (!Key.TryCreate(request[1], out var key) || batches.Open(key, command.Writes) is not { } batch)
        {
            return false;
        }

        var at = _replies.WrittenCount;
        if (!(command.Writes ? TryWrite(batch.Requests, key, request[2]) : TryRead(batch.Requests, key, session.Version)))
        {
            if (batch.Count == 0)
            {
                batch.Close();
            }

            return false;
        }

        if (!_batches.Contains(batch))
        {
            batch.Hold();
            _batches.Add(batch);
        }

        _entries.Add(new Entry(request, batch.Requests, batch.Count++, at, command.Writes));
        return true;
    }

    /// <summary>Has the requests carried out. Completes when <see cref="Replies"/> are there.</summary>
    public async Task EndAsync(RespSession session)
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

        await all;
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
        var reads = _entries.Count - _writes;
        _get.Calls.Add(took * reads / _entries.Count, reads);
        _set.Calls.Add(took * _writes / _entries.Count, _writes);
        if (SlowLog.IsSlow(took))
        {
            foreach (var entry in _entries)
            {
                slow.Observe(session, entry.Request, began);
            }
        }
    }

    /// <summary>Removes all requests, and releases their memory. They are kept as <see cref="Spares"/>.</summary>
    public void Clear()
    {
        foreach (var entry in _entries)
        {
            entry.Request.Dispose();
            Spares.Push(entry.Request);
        }

        _entries.Clear();
        (_writes, _awaitedBytes) = (0, 0);
        _replies.ResetWrittenCount();
    }

    private bool AreDone =>
        _awaitedBytes == 0
        && _entries.TrueForAll(static entry =>
            entry.Writes ? entry.Batch.OutcomeOf(entry.Number) is WriteOutcome.Done : entry.Batch.IsConfirmed(entry.Number)
        );

    [SkipLocalsInit]
    private bool TryRead(RequestBatch batch, Key key, int version)
    {
        Span<byte> value = stackalloc byte[RequestBatch.ValueBytesMax];
        if (!batch.TryRead(key, value, out var length))
        {
            return false;
        }

        if (length == RequestBatch.Awaited)
        {
            _awaitedBytes += RequestBatch.SentValueBytesMax; // ReplaceAsync writes it
        }
        else
        {
            WriteValue(value[..Math.Max(length, 0)], isThere: length >= 0, version);
        }

        return true;
    }

    private void WriteValue(ReadOnlySpan<byte> value, bool isThere, int version)
    {
        if (!isThere)
        {
            ReplyWriter.Write(_replies, Reply.Null.Instance, version);
            return;
        }

        ReplyWriter.WriteBulkHead(_replies, value.Length);
        _replies.Write(value);
        _replies.Write("\r\n"u8);
    }

    private bool TryWrite(RequestBatch batch, Key key, ReadOnlyMemory<byte> value)
    {
        if (!batch.TryWrite(key, value))
        {
            return false;
        }

        _writes++;
        _replies.Write("+OK\r\n"u8);
        return true;
    }

    // Requests that the batch has not done take the way of single ones, all at once.
    private async Task ReplaceAsync(RespSession session)
    {
        var expected = _replies.WrittenSpan.ToArray();
        var anew = new Task<Reply>?[_entries.Count];
        for (var index = 0; index < _entries.Count; index++)
        {
            var (request, batch, number, _, _) = _entries[index];
            var command = CommandOf(request)!;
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
            _ => Task.FromResult(StoreCalls.Problem(outcome)),
        };

    // Number: that of the request in its batch. At: where its reply begins.
    private readonly record struct Entry(RespRequest Request, RequestBatch Batch, int Number, int At, bool Writes);
}
