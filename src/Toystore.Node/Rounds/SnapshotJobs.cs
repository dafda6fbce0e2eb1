using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Rounds;

/// <summary>
/// The jobs with which a backup uses a snapshot of <see cref="SlotSnapshots"/>, and the leader's answers to them. Each is
/// <c>toy.snapshot step id argument argument argument</c>, and gets an error if the snapshot is gone.
/// </summary>
internal static class SnapshotJobs
{
    private const int SortedAtOnceMax = 2048; // elements; a larger image is sorted on another thread

    private static readonly Reply Gone = new Reply.Error("ERR The snapshot is gone.");
    private static readonly Reply Sorting = new Reply.Simple("SORTING");
    private static readonly int PageElementsMax = new ElementReadOptions().Limit;

    private enum Step
    {
        Begin,
        Keep,
        Records,
        Elements,
        End,
    }

    /// <summary>Returns the job that begins a snapshot. Its reply is the id.</summary>
    public static Job ToBegin() => JobOf(Step.Begin, 0);

    /// <summary>True for the job of <see cref="ToBegin"/>.</summary>
    public static bool Begins(Job job) => job.Purpose == SlotPurpose.Snapshot && job.Commands[0].Word(1).SequenceEqual("0"u8);

    /// <summary>Returns the job that keeps a snapshot for longer.</summary>
    public static Job ToKeep(long id) => JobOf(Step.Keep, id);

    /// <summary>
    /// Returns the job that ends a snapshot. It succeeds only if no other node has led the slot since the snapshot began.
    /// </summary>
    public static Job ToEnd(long id) => JobOf(Step.End, id);

    /// <summary>Returns the job that reads the records of the images in a range of keys. <see cref="RecordsOf"/> reads its reply.</summary>
    public static Job ToReadRecords(long id, Key? after, Key? last, int bytesMax) => JobOf(Step.Records, id, after, last, bytesMax);

    /// <summary>
    /// Returns the job that reads a page of an image's elements. Its reply is that of <see cref="ElementCommands.ToRead"/>, or 0 if the key
    /// has no image, or one for which <see cref="IsSorting"/> holds.
    /// </summary>
    public static Job ToReadElements(long id, Key key, string? cursor) => JobOf(Step.Elements, id, key, cursor);

    /// <summary>True if a reply says that the elements have to be asked for again in a moment.</summary>
    public static bool IsSorting(Reply reply) => reply == Sorting;

    /// <summary>Reads the reply to <see cref="ToReadRecords"/>; null for an error.</summary>
    public static SnapshotRecords? RecordsOf(Reply reply)
    {
        if (
            reply
            is not Reply.Array
            ([Reply.Integer(var node), Reply.Integer(var generation), Reply.Boolean(var isCut), Reply.Array(var items)])
        )
        {
            return null;
        }

        var records = new List<HeldKey>();
        foreach (var pair in items.Chunk(2))
        {
            if (
                pair is not [Reply.Bulk(var name), Reply.Bulk(var bytes)]
                || !Key.TryCreate(name, out var key)
                || !ContainerCodec.TryRead(bytes, out var container, out _)
            )
            {
                return null;
            }

            records.Add(new HeldKey(key, container, Unknowing: false));
        }

        return new SnapshotRecords(records, isCut && records.Count > 0, new ActorId(new NodeId((ulong)node), (ulong)generation));
    }

    /// <summary>Runs a job at the leader. <paramref name="mustConfirm"/>: true if the reply holds only while the ballot stands.</summary>
    public static Reply Answer(
        Replica replica,
        SlotSnapshots snapshots,
        LongWork longWork,
        Slot slot,
        Tenure tenure,
        Words request,
        out bool mustConfirm
    )
    {
        var step = (Step)request.Integer(1);
        mustConfirm = false;
        if (step == Step.Begin)
        {
            return Reply.Of(snapshots.Begin(slot, tenure));
        }

        if (snapshots.Use(slot, request.Integer(2), tenure) is not { } snapshot)
        {
            return Gone;
        }

        switch (step)
        {
            case Step.Records:
                return ReplyOf(replica.Actor, snapshot.Between(KeyAt(request, 3), KeyAt(request, 4)), request.Integer(5));
            case Step.Elements:
                return snapshot.Find(request.Key(3)) is { } image ? PageOf(longWork, image, request.Word(4)) : Reply.Zero;
            case Step.End:
                snapshots.End(slot, snapshot);
                mustConfirm = true;
                return Reply.Ok;
            default:
                return Reply.Ok;
        }
    }

    private static Job JobOf(Step step, long id, object? first = null, object? second = null, int bytesMax = 0) =>
        new([Words.Of(NodeCommands.Snapshot, (int)step, id, first ?? "", second ?? "", bytesMax).Kept()]) { IsStrict = true };

    private static Key? KeyAt(Words request, int index) => request[index].IsEmpty ? default(Key?) : request.Key(index);

    private static Reply ReplyOf(ActorId actor, IEnumerable<KeyImage> images, long bytesMax)
    {
        var items = new List<Reply>();
        var bytes = 0L;
        var isCut = false;
        foreach (var image in images)
        {
            isCut = items.Count > 0 && bytes >= bytesMax;
            if (isCut)
            {
                break;
            }

            var record = new byte[ContainerCodec.SizeOf(image.Record)];
            ContainerCodec.Write(image.Record, record);
            items.AddRange(new Reply.Bulk(image.Key.Memory), new Reply.Bulk(record));
            bytes += image.Key.Length + record.Length;
        }

        return Reply.Of([
            Reply.Of((long)actor.Node.Value),
            Reply.Of((long)actor.Generation),
            new Reply.Boolean(isCut),
            new Reply.Array(items),
        ]);
    }

    private static Reply PageOf(LongWork longWork, KeyImage image, ReadOnlySpan<byte> cursor)
    {
        if (image.Type <= KeyType.String)
        {
            return Reply.Null.Instance;
        }

        if (image is { Order: null, Count: <= SortedAtOnceMax })
        {
            image.Sort();
        }

        if (image.Order is not { } order)
        {
            image.Sorting ??= longWork.TryRunAsync(image.Sort);
            return Sorting;
        }

        return ElementCommands.ReplyOf(image.Type, image.ExpiresAt, ElementPage.After(order, cursor, PageElementsMax));
    }
}

/// <summary>The records of some images of a snapshot.</summary>
/// <param name="Images">The records, in the order of the store.</param>
/// <param name="IsCut">True if the range has more images after these.</param>
/// <param name="Leader">The actor of the leader's plain writes.</param>
internal sealed record SnapshotRecords(IReadOnlyList<HeldKey> Images, bool IsCut, ActorId Leader);
