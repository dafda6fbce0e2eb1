using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// Carries out writes that arrive one by one, over HTTP or <see cref="IToystore"/>, in a <see cref="RequestBatch"/>: together with the
/// others of the same loop iteration, or as a batch of one. Safe to call from any thread.
/// </summary>
internal sealed class SingleWrites(
    bool batchesSingleWrites,
    Hedges hedges,
    RequestBatchServices requestBatchServices,
    NodeLimits limits,
    TimeProvider time
)
{
    private readonly OpenBatches _synced = Batches(requestBatchServices, time, WriteDurability.Fsync);
    private readonly OpenBatches _unsynced = Batches(requestBatchServices, time, WriteDurability.Os);

    /// <summary>
    /// Writes or deletes a key, unless the options rule out batching. A write that <see cref="WriteAttempt.StartsAgain"/> has to be made
    /// outside a batch. <paramref name="seen"/> and <paramref name="covers"/>: see <see cref="WriteDetails"/>.
    /// </summary>
    public ValueTask<WriteAttempt> TryAsync(
        ClusterSnapshot cluster,
        Key key,
        Value? value,
        VersionVector seen,
        Coverage covers,
        WriteOptions options,
        WriteOrder order,
        Deadline deadline
    )
    {
        // These writes are not batched: a key outside its usual view; a sampled write, which needs spans of its own; a delete without a
        // context, which has to read first; a value whose caller wants no context, since the Redis endpoint has tried it in its own
        // batches; a large or encoded value; a write with special options; and a write with too little time for a retry.
        if (
            !batchesSingleWrites
            || cluster != cluster.For(key)
            || Spans.Current is not null
            || (value is null ? covers == Coverage.Seen && options.Context is null : options.OmitsContext)
            || value.GetValueOrDefault() is not { ContentEncoding: null, Bytes.Length: <= RequestBatch.ValueBytesMax } plain
            || options is not { W: null, RequestId: null, Sloppy: not false, Order: not WriteOrder.Required }
            || hedges.In(cluster).BatchTimeout > deadline.Remaining(time) / 4
        )
        {
            return new(WriteAttempt.StartAgain);
        }

        var batches = (options.Durability ?? limits.Durability) == WriteDurability.Fsync ? _synced : _unsynced;
        var batch = batches.Open(
            value is null ? OpenBatches.Kind.Deletes : OpenBatches.Kind.SingleWrites,
            deadline,
            isLocal: cluster.View == OwnerView.Local
        )!;
        if (
            batch.Requests.TryWrite(
                key,
                plain.Bytes,
                plain.ExpiresAt,
                new WriteDetails(plain.ContentType, seen, covers, value is null),
                order
            )
        )
        {
            return EndAsync(batch);
        }

        if (batch.Count == 0)
        {
            batch.Close();
        }

        return new(WriteAttempt.StartAgain);
    }

    private static OpenBatches Batches(RequestBatchServices requestBatchServices, TimeProvider time, WriteDurability durability) =>
        new(last => last ?? new RequestBatch(requestBatchServices, durability) { IsRouted = true }, time);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private static async ValueTask<WriteAttempt> EndAsync(OpenBatches.Batch batch)
    {
        var number = batch.Count++;
        batch.Hold();
        await batch.EndInlineAsync();
        var attempt = batch.Requests.AttemptOf(number);
        batch.Release();
        return attempt;
    }
}
