using Toystore.Core;
using Toystore.Node;
using Toystore.Node.Requests;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Scheduling;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// The connection of a client that sends plain reads and writes together, as the Redis endpoint serves it: what the node takes is carried
/// out as one batch (<see cref="RequestBatch"/>), and all else as single requests. The last write wins.
/// </summary>
internal sealed class PlainConnection(History history, TimeSpan timeout)
{
    private readonly ReadOptions _reading = new() { Timeout = timeout };
    private readonly WriteOptions _writing = new() { Timeout = timeout };
    private RequestBatch? _batch; // used again, as long as it is of the same process

    /// <summary>
    /// Carries out requests in the node, none of which reads a key that another one writes. Each has ended when this has, unless the
    /// process ends first.
    /// </summary>
    public async ValueTask<bool> CarryOutAsync(NodeEngine engine, IReadOnlyList<Operation> requests)
    {
        // Nothing may be awaited before the batch has been ended.
        var batch = _batch = engine.BatchAfter(_batch);
        var reads = new List<(ReadOp Read, ReadOutcome Shown)>();
        var writes = new List<WriteOp>();
        var others = new List<Operation>();
        foreach (var request in requests)
        {
            if (request is ReadOp read && TryRead(batch, read.Key, out var shown))
            {
                reads.Add((read, shown));
            }
            else if (request is WriteOp write && batch.TryWrite(write.Key, write.Payload!.Value, write.ExpiresAt))
            {
                writes.Add(write);
            }
            else
            {
                others.Add(request);
            }
        }

        var ending = batch.EndAsync();
        var asking = others.ConvertAll(request => AskAsync(engine, request));
        await ending;
        for (var index = 0; index < reads.Count; index++)
        {
            if (batch.IsConfirmed(index))
            {
                var shown = batch.TryValueOf(index, out var value) ? OutcomeOf(value) : reads[index].Shown;
                End(history, reads[index].Read, shown);
            }
            else
            {
                asking.Add(AskAsync(engine, reads[index].Read));
            }
        }

        for (var index = 0; index < writes.Count; index++)
        {
            if (batch.AttemptOf(index).Outcome is { } outcome)
            {
                End(history, writes[index], outcome);
            }
            else
            {
                asking.Add(AskAsync(engine, writes[index])); // it left nothing behind
            }
        }

        batch.Clear();
        await Task.WhenAll(asking);
        return true;
    }

    /// <summary>Notes what the client was told; null if the connection broke.</summary>
    public static void End(History history, Operation request, object? outcome) =>
        EventLoop.Outside(() =>
            _ = request is ReadOp read ? history.End(read, (ReadOutcome?)outcome) : history.End((WriteOp)request, (WriteOutcome?)outcome)
        );

    private static bool TryRead(RequestBatch batch, Key key, out ReadOutcome shown)
    {
        Span<byte> buffer = stackalloc byte[RequestBatch.ValueBytesMax];
        var read = batch.TryRead(key, buffer, out var value);
        shown = OutcomeOf(read == BatchRead.Found ? buffer[value].ToArray() : default(ReadOnlyMemory<byte>?));
        return read != BatchRead.NotTaken;
    }

    private static ReadOutcome OutcomeOf(ReadOnlyMemory<byte>? value) =>
        value is { } there ? new ReadOutcome.Found([new Value(there)], default) : new ReadOutcome.NotFound(null);

    private async Task AskAsync(NodeEngine engine, Operation request) =>
        End(
            history,
            request,
            request is WriteOp write
                ? await engine.Store.PutAsync(write.Key, new Value(write.Payload!.Value, null, write.ExpiresAt), _writing)
                : await engine.Store.GetAsync(request.Key, _reading)
        );
}
