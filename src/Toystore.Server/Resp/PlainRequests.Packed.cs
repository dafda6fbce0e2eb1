using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Requests;
using Toystore.Node.Routing;
using Toystore.Node.Runtime;

namespace Toystore.Server.Resp;

/// <content>Reads of small collections, such as <c>HMGET</c> (<see cref="PackedReads"/>).</content>
internal sealed partial class PlainRequests
{
    private bool _hasPackedReads;
    private Backlogs.Backlog? _backlog; // that counts _keptBytes
    private long _keptBytes; // of large replies

    /// <summary>Returns the command of a request that could be added as a packed read; null for all others.</summary>
    /// <param name="request">The request.</param>
    /// <param name="caches">The caches whose refreshes count as reads; null for none.</param>
    public Command? PackedReadOf(RespRequest request, CacheMarks? caches) =>
        request is { Problem: null, Length: <= BytesMax }
        && commands.Find(request.Word(0)) is { Store: { } store } command
        && (PackedReads.Suits(store, request) || CacheRefresh.Is(store, request, caches))
            ? command
            : null;

    private bool TryAddPackedRead(RespBatches batches, Command command, RespRequest request, int version)
    {
        if (batches.OpenReads(request.Word(1)) is not { } batch)
        {
            return false;
        }

        var reply = PackedReads.TryBegin(batch.Requests, request, out var isFound);
        var entry = new Entry(request, command, 1, _replies.WrittenCount)
        {
            IsPacked = true,
            Read = isFound ? BatchRead.Found : BatchRead.Absent,
        };
        if (reply is not null)
        {
            ReplyWriter.Write(_replies, reply, version);
            _hasPackedReads = true;
        }

        return Note(batch, entry, isTaken: reply is not null);
    }

    // A read that is not confirmed runs again as a job. All later ones follow it, or they could show an earlier state than it does.
    private void SettlePackedReads()
    {
        if (!_hasPackedReads)
        {
            return;
        }

        var mustRepeat = false;
        foreach (ref var entry in CollectionsMarshal.AsSpan(_entries))
        {
            if (entry.IsPacked && (mustRepeat || !entry.IsConfirmed))
            {
                mustRepeat = true;
                entry = entry with { MayHaveChanged = true };
            }
        }

        foreach (var command in _used)
        {
            RecordPackedReads(command, _batches[0].Requests);
        }
    }

    // Records the reads of one command that the batches have answered. The others are recorded as jobs.
    private void RecordPackedReads(Command command, RequestBatch first)
    {
        var count = 0;
        foreach (ref readonly var entry in CollectionsMarshal.AsSpan(_entries))
        {
            if (entry is { IsPacked: true, MayHaveChanged: false } && ReferenceEquals(entry.Command, command))
            {
                count++;
                if (Spans.AreWanted)
                {
                    first.Observer.Trace(command.Name, entry.Request.Key(1), first.Began);
                }
            }
        }

        first.Observer.Record(new Operation(command.Name, Writes: false), count, first.Began, error: null);
    }

    // Returns null if the batch has done the read.
    private static Task<Reply>? ReadAsJob(in Entry entry, RespSession session) =>
        entry.MayHaveChanged ? session.Keys.RunAsync(entry.Request).AsTask() : null;

    // Keeps a job's large reply until it is next. Running the job again then would put it behind the later reads.
    private void KeepLarge(in Entry entry, Reply reply, RespSession session)
    {
        var bytes = Math.Min(JobCodec.SizeBound(reply, ReplyLimit.ItemBytes), session.Backlog.OneMax);
        _backlog = session.Backlog;
        _backlog.Add(bytes);
        _keptBytes += bytes;
        _postponed.Add((_replies.WrittenCount, entry.Command with { RunAsync = (_, _) => new ValueTask<Reply>(reply) }, entry.Request));
    }

    private void ClearPackedReads()
    {
        _backlog?.Add(-_keptBytes);
        _keptBytes = 0;
        _hasPackedReads = false;
    }
}
