using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands.Streams;

/// <summary>Commands that add, list and remove the entries of a stream, and the table of all commands for streams.</summary>
internal static class StreamCommands
{
    public static IEnumerable<StoreCommand> All =>
        [
            Merges("xadd", -5, Add) with
            {
                Events = EventRule.AddsEntry,
                MayGrow = true,
                IsAtomic = Tolerant(static request => IsAtomic(request, isAdding: true), ifInvalid: false),
            },
            Merges("xdel", -3, Delete),
            Merges("xtrim", -4, Trim) with
            {
                IsAtomic = Tolerant(static request => IsAtomic(request, isAdding: false), ifInvalid: false),
            },
            Atomic("xsetid", -3, SetId).Grows(),
            Reads("xlen", 2, static (keys, request) => Reply.Of(Find(keys, request)?.Entries.Count ?? 0)),
            Reads("xrange", -4, static (keys, request) => Range(keys, request, isReversed: false)),
            Reads("xrevrange", -4, static (keys, request) => Range(keys, request, isReversed: true)),
            .. ReadCommands.All,
            .. PendingCommands.All,
            .. DeleteCommands.All,
            GroupCommand.Command,
            DescribeCommand.Command,
        ];

    private static StoredStream? Find(Keyspace keys, Words request) => StoredStream.Find(keys, request.Key(1));

    // An ID from the client promises that no other entry has it or a higher one, which only the larger side of a partition can know.
    // Only that side knows what groups have pending, too.
    private static bool IsAtomic(Words request, bool isAdding)
    {
        var options = Trimming.Read(request, isAdding);
        return options.LooksAtGroups || (isAdding && options.End < request.Count && !request.Is(options.End, "*"u8));
    }

    private static Reply Add(Keyspace keys, Words request)
    {
        var options = Trimming.Read(request, isAdding: true);
        var (least, most) = AllowedIds(options.End < request.Count ? request.Word(options.End) : "*"u8, keys.Now);
        options.Check(isAdding: true);
        var strings = request.Count - options.End - 1;
        if ((strings < 2 || strings % 2 == 1))
        {
            return Errors.Arity("xadd");
        }

        if (most == StreamId.Min)
        {
            return new Reply.Error("ERR The ID specified in XADD must be greater than 0-0");
        }

        var found = Find(keys, request);
        if (found is null && options.NeedsStream)
        {
            return Reply.Null.Instance;
        }

        // A group never delivers an entry that is merged behind its position. A side without a copy of the stream cannot rule out a group.
        keys.HasTurnedAtomic |= found is null ? keys[request.Key(1)].IsUnread : ConsumerGroup.ElementsOf(found).Count > 0;
        var stream = found ?? StoredStream.Create(keys, request.Key(1));

        var last = stream.LastId;
        if (last >= most)
        {
            throw new CommandException(
                last == StreamId.Max
                    ? "ERR The stream has exhausted the last possible ID, unable to add more items"
                    : "ERR The ID specified in XADD is equal or smaller than the target stream top item"
            );
        }

        var id = StreamId.Higher(least, last.Next);
        stream.Add(id, keys.Random.Next(), [.. Enumerable.Range(options.End + 1, strings).Select(index => request[index])]);
        options.Apply(stream);
        return id.ToReply();
    }

    // Returns the interval from which a new entry gets the lowest ID that is above the stream's last.
    private static (StreamId Least, StreamId Most) AllowedIds(ReadOnlySpan<byte> text, DateTimeOffset now)
    {
        if (text is [(byte)'*'])
        {
            return (new StreamId((ulong)Math.Max(0, now.ToUnixTimeMilliseconds()), 0), StreamId.Max);
        }

        return text is [.. var milliseconds, (byte)'-', (byte)'*'] && !milliseconds.Contains((byte)'-')
            ? (StreamId.Parse(milliseconds), StreamId.Parse(milliseconds, ulong.MaxValue))
            : (StreamId.Parse(text), StreamId.Parse(text));
    }

    private static Reply Delete(Keyspace keys, Words request)
    {
        if (Find(keys, request) is not { } stream)
        {
            return Reply.Zero;
        }

        var ids = Enumerable.Range(2, request.Count - 2).Select(index => StreamId.Parse(request.Word(index)));
        var entries = ids.Distinct().OrderBy(static id => id.Number).SelectMany(id => stream.Between(id, id).Walk()).ToList();
        stream.Remove(entries, isTrimmed: false);
        return Reply.Of(entries.DistinctBy(StoredStream.IdOf).Count());
    }

    private static Reply Trim(Keyspace keys, Words request)
    {
        var options = Trimming.Read(request, isAdding: false);
        if (options.End < request.Count)
        {
            return Errors.Syntax;
        }

        options.Check(isAdding: false);
        return Reply.Of(Find(keys, request) is { } stream ? options.Apply(stream) : 0);
    }

    private static Reply SetId(Keyspace keys, Words request)
    {
        var id = StreamId.Parse(request.Word(2));
        long? added = null;
        var maxDeleted = StreamId.Min;
        for (var index = 3; index < request.Count; index += 2)
        {
            switch (index + 1 < request.Count ? request.Text(index).ToUpperInvariant() : "")
            {
                case "ENTRIESADDED" when (added = request.Integer(index + 1)) < 0:
                    return new Reply.Error("ERR entries_added must be positive");
                case "MAXDELETEDID" when (maxDeleted = StreamId.Parse(request.Word(index + 1))) > id:
                    return new Reply.Error("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
                case "ENTRIESADDED" or "MAXDELETEDID":
                    break;
                default:
                    return Errors.Syntax;
            }
        }

        var stream = Find(keys, request) ?? throw new CommandException(Errors.NoSuchKey);
        if (id < stream.MaxDeletedId)
        {
            return new Reply.Error("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
        }

        if (id < stream.TopId)
        {
            return new Reply.Error("ERR The ID specified in XSETID is smaller than the target stream top item");
        }

        if (added < stream.Entries.Count)
        {
            return new Reply.Error("ERR The entries_added specified in XSETID is smaller than the target stream length");
        }

        var figures = (Last: id, MaxDeleted: maxDeleted == StreamId.Min ? stream.MaxDeletedId : maxDeleted, Added: added ?? stream.Added);
        var isSame = figures == (stream.LastId, stream.MaxDeletedId, stream.Added);
        List<Element?> stored = stream.Elements.Find([StoredBytes.Figures]) is { } element ? [element] : [];
        if (!(isSame && keys.IsWatched(request.Key(1)) && keys.MaySkipWrite(request.Key(1), stored)))
        {
            stream.SetFigures(figures.Last, figures.MaxDeleted, figures.Added);
        }

        return Reply.Ok;
    }

    private static Reply Range(Keyspace keys, Words request, bool isReversed)
    {
        var first = StreamId.ParseStart(request.Word(isReversed ? 3 : 2));
        var last = StreamId.ParseEnd(request.Word(isReversed ? 2 : 3));
        var count = long.MaxValue;
        for (var index = 4; index < request.Count; index += 2)
        {
            count =
                index + 1 < request.Count && request.Is(index, "COUNT"u8)
                    ? request.Integer(index + 1)
                    : throw new CommandException(Errors.Syntax);
        }

        return Find(keys, request) is not { } stream ? Reply.Array.Empty
            : count <= 0 ? Reply.NullArray.Instance
            : Reply.Of(stream.Page(first, last, count, isReversed).Select(stream.ReplyOf));
    }
}
