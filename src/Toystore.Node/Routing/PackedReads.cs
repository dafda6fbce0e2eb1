using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Collections;
using Toystore.Node.Jobs;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Routing;

/// <summary>
/// Reads of one key that any owner answers in a <see cref="RequestBatch"/>, because the key has no record, or a collection that is wholly
/// packed into it (docs/protocols/order.md#packed-reads).
/// </summary>
/// <remarks>
/// Only rounds write such records, and a majority holds a key before any owner stores it. So a confirmed read takes effect at the moment
/// at which it has read this node's copy, and a connection's reads keep their order. Strings and tombstones are left out: they may be
/// plain writes that have not reached a quorum yet.
/// </remarks>
internal sealed class PackedReads(OpenBatches batches, NodeCounters counters)
{
    private const int WordsMax = 256;

    /// <summary>True if a request only reads its first key, and that may be a packed collection.</summary>
    public static bool Suits(StoreCommand command, Words request) =>
        command is { IsWrite: false, KeyFirst: 1, KeyLast: 1, FindKeys: null, ReadsAnyKey: false }
        && command.Group is "hash" or "set" or "sorted-set" or "list" or "geo" or "generic"
        && request.Count <= WordsMax
        && command.Takes(request.Count)
        && !command.IsAtomic(request);

    /// <summary>
    /// Begins a request that <see cref="Suits"/> or is a <see cref="CacheRefresh"/>, as <see cref="RequestBatch.TryRun"/> does. A refresh
    /// that has to be written is not taken.
    /// </summary>
    public static Reply? TryBegin(RequestBatch batch, Words request, out bool isFound) => batch.TryRun(request, Run, out isFound);

    /// <summary>Answers a request that has arrived alone, over HTTP or <see cref="IToystore"/>. Returns null if it needs a job.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<Reply?> TryAsync(Words request)
    {
        var command = Job.CommandOf(request);
        if (!Suits(command, request) || Spans.Current is not null)
        {
            return null;
        }

        var batch = batches.Open(OpenBatches.Kind.SingleReads)!;
        if (TryBegin(batch.Requests, request, out var isFound) is not { } reply)
        {
            if (batch.Count == 0)
            {
                batch.Close();
            }

            return null;
        }

        var number = batch.Count++;
        batch.Hold();
        await batch.EndInlineAsync();
        var isConfirmed = batch.Requests.IsConfirmed(number);
        batch.Release();
        if (isConfirmed && command.Users == CommandUsers.All)
        {
            counters.CountLookups(isFound ? (1, 0) : (0, 1));
        }

        return isConfirmed ? reply : null;
    }

    // Errors are left to the leader, since the small limits of a batch may have caused them.
    private static Reply? Run(Keyspace keys, Words request, Key key, Container record)
    {
        if (ContentOf(record, UnixTime.From(keys.Now)) is not { } content)
        {
            return null;
        }

        try
        {
            keys.BeginJob(keys.Random.Next(), isBrief: true);
            keys.SkipsSmallRefresh = true;
            keys.Open(new OpenKey(key, content));
            var reply = keys.Run(request);
            return keys.Journal.Count > 0 || reply is Reply.Error || JobCodec.SizeBound(reply) > RequestBatch.ReplyBytesMax ? null : reply;
        }
        catch (LongJobException)
        {
            return null;
        }
        finally
        {
            keys.Clear();
        }
    }

    // Returns null unless the record alone shows what the key holds.
    private static KeyContent? ContentOf(Container record, UnixTime now)
    {
        if (record.Siblings.IsEmpty)
        {
            return default(KeyContent);
        }

        if (record.Siblings is not [var only] || !CollectionHead.IsWhollyPacked(only) || CollectionHead.Read(only) is not { } head)
        {
            return null;
        }

        if (!head.IsAlive(now))
        {
            return default(KeyContent);
        }

        // The leader has to remove the head of an empty collection.
        var collection = head.Unpack(record);
        return collection.Count == 0 ? null : new KeyContent(collection, head.ExpiresAt?.ToDateTimeOffset());
    }
}
