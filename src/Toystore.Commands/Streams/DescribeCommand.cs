namespace Toystore.Commands.Streams;

/// <summary>The command <c>XINFO</c>, which describes a stream, its groups and their consumers.</summary>
internal static class DescribeCommand
{
    private const int ListedDefault = 10;

    public static StoreCommand Command =>
        Subcommand
            .Parent(
                "xinfo",
                new Subcommand("stream", -3, "key [FULL [COUNT count]]", DescribeStream),
                new Subcommand("groups", 3, "key", DescribeGroups),
                new Subcommand("consumers", 4, "key group", DescribeConsumers)
            )
            .Scans();

    private static StoredStream StreamOf(Keyspace keys, Words request) =>
        StoredStream.Find(keys, request.Key(2)) ?? throw new CommandException(Errors.NoSuchKey);

    private static Reply.Map MapOf(params (string Name, Reply Value)[] fields) =>
        new([.. fields.SelectMany(static field => (Reply[])[Reply.Of(field.Name), field.Value])]);

    private static Reply.Map DescribeStream(Keyspace keys, Words request)
    {
        var stream = StreamOf(keys, request);
        var entries = stream.Entries;
        (string, Reply)[] figures =
        [
            ("length", Reply.Of(entries.Count)),
            ("radix-tree-keys", Reply.Zero), // there is no such tree, but clients read these two
            ("radix-tree-nodes", Reply.Zero),
            ("last-generated-id", stream.LastId.ToReply()),
            ("max-deleted-entry-id", stream.MaxDeletedId.ToReply()),
            ("entries-added", Reply.Of(stream.Added)),
            ("recorded-first-entry-id", stream.FirstId.ToReply()),
        ];
        if (request.Count == 3)
        {
            return MapOf([
                .. figures,
                ("groups", Reply.Of(ConsumerGroup.ElementsOf(stream).Count)),
                ("first-entry", entries.Count > 0 ? stream.ReplyOf(entries[0]) : Reply.Null.Instance),
                ("last-entry", entries.Count > 0 ? stream.ReplyOf(entries[^1]) : Reply.Null.Instance),
            ]);
        }

        var listed = ListedOf(request);
        var counts = new ReadCounts(stream);
        return MapOf([
            .. figures,
            ("entries", Reply.Of(entries.Take(listed).Select(stream.ReplyOf))),
            ("groups", Reply.Of(ConsumerGroup.AllOf(stream).Select(group => InFull(group, counts, listed)))),
        ]);
    }

    // Returns the most entries that each list of FULL has.
    private static long ListedOf(Words request)
    {
        if (!request.Is(3, "FULL"u8) || !(request.Count == 4 || (request.Count == 6 && request.Is(4, "COUNT"u8))))
        {
            throw new CommandException(GroupErrors.WrongOptions(request));
        }

        return (request.Count == 6 ? request.Integer(5) : ListedDefault) switch
        {
            < 0 => ListedDefault,
            0 => long.MaxValue,
            var count => count,
        };
    }

    private static Reply.Map InFull(ConsumerGroup group, ReadCounts counts, long listed)
    {
        return MapOf([
            ("name", new Reply.Bulk(group.Name)),
            .. ProgressOf(group, counts),
            .. Listing(group.Pending, namesConsumer: true),
            ("consumers", Reply.Of(group.Consumers.Walk().Select(group.ConsumerOf).Select(Of))),
        ]);

        Reply Of((ReadOnlyMemory<byte> Name, long SeenAtMs, long ActiveAtMs) consumer) =>
            MapOf([
                ("name", new Reply.Bulk(consumer.Name)),
                ("seen-time", Reply.Of(consumer.SeenAtMs)),
                ("active-time", Reply.Of(consumer.ActiveAtMs)),
                .. Listing(group.PendingOf(consumer.Name), namesConsumer: false),
            ]);

        (string, Reply)[] Listing(ElementRange pending, bool namesConsumer) =>
            [
                ("pel-count", Reply.Of(pending.Count)),
                ("pending", Reply.Of(pending.Take(listed).Select(element => RowOf(PendingEntry.Of(element), namesConsumer)))),
            ];
    }

    private static Reply RowOf(PendingEntry pending, bool namesConsumer) =>
        Reply.Of([
            pending.Id.ToReply(),
            .. namesConsumer ? (Reply[])[new Reply.Bulk(pending.Consumer)] : [],
            Reply.Of(pending.DeliveredAtMs),
            Reply.Of(pending.Deliveries),
        ]);

    private static (string, Reply)[] ProgressOf(ConsumerGroup group, ReadCounts counts) =>
        [
            ("last-delivered-id", group.LastDeliveredId.ToReply()),
            ("entries-read", group.EntriesRead == ConsumerGroup.Unknown ? Reply.Null.Instance : Reply.Of(group.EntriesRead)),
            ("lag", counts.LagOf(group) is { } lag ? Reply.Of(lag) : Reply.Null.Instance),
        ];

    private static Reply DescribeGroups(Keyspace keys, Words request)
    {
        var stream = StreamOf(keys, request);
        var counts = new ReadCounts(stream);
        return Reply.Of(
            from each in ConsumerGroup.AllOf(stream)
            select MapOf([
                ("name", new Reply.Bulk(each.Name)),
                ("consumers", Reply.Of(each.Consumers.Count)),
                ("pending", Reply.Of(each.Pending.Count)),
                .. ProgressOf(each, counts),
            ])
        );
    }

    private static Reply DescribeConsumers(Keyspace keys, Words request)
    {
        var found = ConsumerGroup.Find(StreamOf(keys, request), request[3]) ?? throw new CommandException(GroupErrors.NoGroup(request));
        return Reply.Of(
            from consumer in found.Consumers.Walk().Select(found.ConsumerOf)
            select MapOf(
                ("name", new Reply.Bulk(consumer.Name)),
                ("pending", Reply.Of(found.PendingOf(consumer.Name).Count)),
                ("idle", Since(consumer.SeenAtMs)),
                ("inactive", consumer.ActiveAtMs == ConsumerGroup.NeverActive ? Reply.Of(-1) : Since(consumer.ActiveAtMs))
            )
        );

        Reply Since(long momentMs) => Reply.Of(Math.Max(0, keys.Now.ToUnixTimeMilliseconds() - momentMs));
    }
}
