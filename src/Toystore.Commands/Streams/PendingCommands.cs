using System.Globalization;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands.Streams;

/// <summary>Commands that list pending entries, acknowledge them, and hand them to another consumer.</summary>
internal static class PendingCommands
{
    // XAUTOCLAIM looks at so many pending entries for each that it may claim.
    private const int LooksPerClaim = 10;
    private const long ClaimsMax = long.MaxValue / StreamId.Bytes;

    public static IEnumerable<StoreCommand> All =>
        [
            Atomic("xack", -4, Acknowledge),
            Atomic("xclaim", -6, Claim).Announces(EventRule.CreatesConsumer),
            Atomic("xautoclaim", -6, ClaimIdle).Announces(EventRule.CreatesConsumer),
            Reads("xpending", -3, static (keys, request) => request.Count == 3 ? Summarize(GroupOf(keys, request)) : List(keys, request))
                .Costs(static (keys, request) => request.Count == 3 || request.Is(3, "IDLE"u8) ? CommandCosts.WholeKeys(keys, request) : 0),
        ];

    private static ConsumerGroup? Find(Keyspace keys, Words request) =>
        ConsumerGroup.Find(StoredStream.Find(keys, request.Key(1)), request[2]);

    private static ConsumerGroup GroupOf(Keyspace keys, Words request) =>
        Find(keys, request) ?? throw new CommandException(GroupErrors.NoKeyOrGroup(request, 1, 2));

    private static Reply Acknowledge(Keyspace keys, Words request) =>
        Find(keys, request) is { } group
            ? Reply.Of(Enumerable.Range(3, request.Count - 3).Count(index => group.Acknowledge(StreamId.Parse(request.Word(index)))))
            : Reply.Zero;

    private static Reply Summarize(ConsumerGroup group)
    {
        if (group.Pending is not { Count: > 0 } pending)
        {
            return Reply.Of([Reply.Zero, Reply.Null.Instance, Reply.Null.Instance, Reply.NullArray.Instance]);
        }

        var counts = group
            .PendingCounts()
            .Select(static each => Reply.Of([new Reply.Bulk(each.Consumer), Reply.Of(each.Count.ToString(CultureInfo.InvariantCulture))]));
        return Reply.Of([
            Reply.Of(pending.Count),
            PendingEntry.Of(pending[0]).Id.ToReply(),
            PendingEntry.Of(pending[^1]).Id.ToReply(),
            Reply.Of(counts),
        ]);
    }

    private static Reply List(Keyspace keys, Words request)
    {
        if (request.Count is < 6 or > 9)
        {
            return Errors.Syntax;
        }

        var (idleMsMin, at) = request.Is(3, "IDLE"u8) ? (request.Integer(4), 5) : (0, 3);
        var count = at + 2 < request.Count ? request.Integer(at + 2) : throw new CommandException(Errors.Syntax);
        var first = StreamId.ParseStart(request.Word(at));
        var last = StreamId.ParseEnd(request.Word(at + 1));
        var group = GroupOf(keys, request);
        var nowMs = keys.Now.ToUnixTimeMilliseconds();
        return Reply.Of(
            (at + 3 < request.Count ? group.PendingOf(request[at + 3], first, last) : group.PendingBetween(first, last))
                .Walk()
                .Select(PendingEntry.Of)
                .Where(pending => pending.IdleMs(nowMs) >= idleMsMin)
                .Take(int.CreateSaturating(count))
                .Select(pending =>
                    Reply.Of([
                        pending.Id.ToReply(),
                        new Reply.Bulk(pending.Consumer),
                        Reply.Of(pending.IdleMs(nowMs)),
                        Reply.Of(pending.Deliveries),
                    ])
                )
        );
    }

    private static Reply Claim(Keyspace keys, Words request)
    {
        var group = GroupOf(keys, request);
        var nowMs = keys.Now.ToUnixTimeMilliseconds();
        var claims = new Claims(group, request[3], Number(4, "min-idle-time"), nowMs);
        var ids = new List<StreamId>();
        var isForced = false;
        while (5 + ids.Count < request.Count && StreamId.TryParse(request.Word(5 + ids.Count), out var id))
        {
            ids.Add(id);
        }

        var lastId = StreamId.Min;
        for (var index = 5 + ids.Count; index < request.Count; index++)
        {
            switch (request.Text(index).ToUpperInvariant(), index + 1 < request.Count)
            {
                case ("FORCE", _):
                    isForced = true;
                    break;
                case ("JUSTID", _):
                    claims.ReturnsIds = true;
                    break;
                case ("IDLE", true):
                    claims.DeliveredAtMs = nowMs - Number(++index, "IDLE option");
                    break;
                case ("TIME", true):
                    claims.DeliveredAtMs = Number(++index, "TIME option");
                    break;
                case ("RETRYCOUNT", true):
                    claims.Deliveries = Number(++index, "RETRYCOUNT option");
                    break;
                case ("LASTID", true):
                    lastId = StreamId.Parse(request.Word(++index));
                    break;
                default:
                    return new Reply.Error($"ERR Unrecognized XCLAIM option '{GroupErrors.Shown(request, index)}'");
            }
        }

        if (lastId > group.LastDeliveredId)
        {
            group.MoveTo(lastId, group.EntriesRead);
        }

        group.NoteSeen(keys, request[3]);
        ids.ForEach(id => claims.Try(id, isForced));
        return new Reply.Array(claims.Claimed);

        long Number(int index, string what) => request.Integer(index, new Reply.Error($"ERR Invalid {what} argument for XCLAIM"));
    }

    private static Reply ClaimIdle(Keyspace keys, Words request)
    {
        var idleMsMin = request.Integer(4, new Reply.Error("ERR Invalid min-idle-time argument for XAUTOCLAIM"));
        var first = StreamId.ParseStart(request.Word(5));
        var count = 100L;
        var returnsIds = false;
        for (var index = 6; index < request.Count; index++)
        {
            if (request.Is(index, "JUSTID"u8))
            {
                returnsIds = true;
            }
            else if (!request.Is(index, "COUNT"u8) || ++index == request.Count)
            {
                return Errors.Syntax;
            }
            else if (!request.TryInteger(index, out count) || count is < 1 or > ClaimsMax)
            {
                return new Reply.Error("ERR COUNT must be > 0");
            }
        }

        var group = GroupOf(keys, request);
        var claims = new Claims(group, request[3], idleMsMin, keys.Now.ToUnixTimeMilliseconds()) { ReturnsIds = returnsIds };
        group.NoteSeen(keys, request[3]);
        var next = NextPending(first);
        for (var looks = count * LooksPerClaim; looks > 0 && count > 0 && next is { } id; looks--)
        {
            count -= claims.Try(id, isForced: false) ? 1 : 0;
            next = id < StreamId.Max ? NextPending(id.Next) : null;
        }

        return Reply.Of([(next ?? StreamId.Min).ToReply(), new Reply.Array(claims.Claimed), new Reply.Array(claims.Deleted)]);

        StreamId? NextPending(StreamId from) =>
            group.PendingBetween(from, StreamId.Max) is { Count: > 0 } rest ? PendingEntry.Of(rest[0]).Id : null;
    }

    /// <summary>The claims that one request makes for a consumer.</summary>
    private sealed class Claims(ConsumerGroup group, ReadOnlyMemory<byte> consumer, long idleMsMin, long nowMs)
    {
        /// <summary>True if the reply has IDs in the place of entries. Such a claim does not count as a delivery.</summary>
        public bool ReturnsIds { get; set; }

        /// <summary>The time of delivery to note; the present if it is negative or in the future.</summary>
        public long DeliveredAtMs { get; set; } = -1;

        /// <summary>The number of deliveries to note; negative to go on counting.</summary>
        public long Deliveries { get; set; } = -1;

        /// <summary>The entries that were claimed, or their IDs.</summary>
        public List<Reply> Claimed { get; } = [];

        /// <summary>The IDs that are no longer pending because their entries are gone.</summary>
        public List<Reply> Deleted { get; } = [];

        /// <summary>Claims an entry that is idle for long enough, or by force one that is not pending. False if nothing changed.</summary>
        public bool Try(StreamId id, bool isForced)
        {
            var pending = group.FindPending(id);
            var entries = group.Stream.Between(id, id).Take();
            if (entries.Count == 0 && group.Acknowledge(id))
            {
                Deleted.Add(id.ToReply());
                return true;
            }

            if (entries.Count == 0 || (pending is null ? !isForced : pending.Value.IdleMs(nowMs) < idleMsMin))
            {
                return false;
            }

            if (Claimed.Count == 0)
            {
                group.NoteActive(consumer, nowMs);
            }

            var before = pending?.Deliveries ?? 1;
            var deliveries =
                Deliveries >= 0 ? Deliveries
                : ReturnsIds ? before
                : PendingEntry.OneMore(before);
            group.Put(new PendingEntry(id, consumer, DeliveredAtMs < 0 ? nowMs : Math.Min(DeliveredAtMs, nowMs), deliveries));
            Claimed.AddRange(ReturnsIds ? [id.ToReply()] : entries.Select(group.Stream.ReplyOf));
            return true;
        }
    }
}
