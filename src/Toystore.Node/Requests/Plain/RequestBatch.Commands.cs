using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <summary>Runs a request on the record of its key, in an empty keyspace. Returns null if the record cannot answer it.</summary>
internal delegate Reply? RecordCommand(Keyspace keys, Words request, Key key, Container record);

/// <content>Commands that read one record. They run on this node's copy, which another owner confirms, as for a <c>GET</c>.</content>
internal sealed partial class RequestBatch
{
    /// <summary>The size of the largest reply to a command, in bytes. Larger ones would hold up the others.</summary>
    public const int ReplyBytesMax = 32 << 10;

    private Keyspace Keys =>
        field ??= new Keyspace(default, services.Random, new KeyspaceLimits(ValueBytesMax, 0) { ReplyBytesMax = ReplyBytesMax });

    /// <summary>
    /// Begins a read that runs a command on the request's first key. Returns the reply, which is valid if the read
    /// <see cref="IsConfirmed"/>; null if the batch does not take it. <paramref name="isFound"/>: true if the key exists.
    /// </summary>
    public Reply? TryRun(Words request, RecordCommand run, out bool isFound)
    {
        isFound = false;
        if (!request.TryKey(1, out var key) || !Takes(key, out var slot) || !_cluster!.UsesHolds || !_cluster.Owns(slot))
        {
            return Decline<Reply?>(null);
        }

        // The clock is read before the record, so that no key expires after a write that has extended its life.
        Keys.Now = services.Time.GetUtcNow();
        var place = new StoreKey(StoreArea.Data, slot, key);
        var needed = _cluster.Ring.QuorumsOf(slot).Strict.Reads;
        var watch = services.Replica.Holds.Watch(slot);
        if (
            needed > 2
            || services.Replica.PeekKnown(place) is not { } record
            || !services.Cluster.IsSince(slot, services.Cluster.SinceUnder(_cluster, slot))
            || services.Replica.Holds.StateSince(place, watch) != HoldState.Free
            || run(Keys, request, key, record) is not { } reply
            || !MayAsk(needed, slot, key, wantsDigest: true, out var question)
        )
        {
            return Decline<Reply?>(null);
        }

        _reads.Add(new PlainRead(question, record.Digest));
        isFound = Keys.Lookups.Hits > 0;
        return reply;
    }
}
