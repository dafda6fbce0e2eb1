namespace Toystore.Commands.Streams;

/// <summary>The command <c>XGROUP</c>, which creates and removes groups and consumers.</summary>
internal static class GroupCommand
{
    public static StoreCommand Command =>
        Subcommand.Parent(
            "xgroup",
            new Subcommand("create", -5, "key group id|$ [MKSTREAM] [ENTRIESREAD count]", Create),
            new Subcommand("setid", -5, "key group id|$ [ENTRIESREAD count]", SetId),
            new Subcommand("destroy", 4, "key group", Destroy),
            new Subcommand("createconsumer", 5, "key group consumer", CreateConsumer),
            new Subcommand("delconsumer", 5, "key group consumer", static (keys, request) =>
                Reply.Of(GroupOf(keys, request).RemoveConsumer(request[4]))
            )
        ) with
        {
            Events = EventRule.Subcommand,
            IsWrite = true,
            IsAtomic = static _ => true,
        };

    private static StoredStream StreamOf(Keyspace keys, Words request) =>
        StoredStream.Find(keys, request.Key(2))
        ?? throw new CommandException(
            "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically."
        );

    private static ConsumerGroup GroupOf(Keyspace keys, Words request) =>
        ConsumerGroup.Find(StreamOf(keys, request), request[3]) ?? throw new CommandException(GroupErrors.NoGroup(request));

    private static (bool MakesStream, long EntriesRead) OptionsOf(Words request, bool isCreating)
    {
        var makesStream = false;
        var entriesRead = ConsumerGroup.Unknown;
        for (var index = 5; index < request.Count; index++)
        {
            if (isCreating && request.Is(index, "MKSTREAM"u8))
            {
                makesStream = true;
            }
            else if (index + 1 < request.Count && request.Is(index, "ENTRIESREAD"u8))
            {
                index++;
                entriesRead = request.Integer(index);
                if (entriesRead < ConsumerGroup.Unknown)
                {
                    throw new CommandException("ERR value for ENTRIESREAD must be positive or -1");
                }
            }
            else
            {
                throw new CommandException(GroupErrors.WrongOptions(request));
            }
        }

        return (makesStream, entriesRead);
    }

    private static Reply Create(Keyspace keys, Words request)
    {
        var (makesStream, entriesRead) = OptionsOf(request, isCreating: true);
        if (makesStream && keys.TypeOf(request.Key(2)) == KeyType.None)
        {
            StoredStream.Create(keys, request.Key(2)).SetFigures(StreamId.Min, StreamId.Min, added: 0);
        }

        var stream = StreamOf(keys, request);
        var id =
            request.Count > 8 ? throw new CommandException(GroupErrors.WrongOptions(request))
            : request.Is(4, "$"u8) ? stream.LastId
            : StreamId.Parse(request.Word(4));
        if (ConsumerGroup.Find(stream, request[3]) is not null)
        {
            return new Reply.Error("BUSYGROUP Consumer Group name already exists");
        }

        ConsumerGroup.Create(stream, request[3], id, Math.Min(entriesRead, stream.Added));
        return Reply.Ok;
    }

    private static Reply SetId(Keyspace keys, Words request)
    {
        var entriesRead = OptionsOf(request, isCreating: false).EntriesRead;
        var group = GroupOf(keys, request);
        if (request.Count > 7)
        {
            return new Reply.Error(GroupErrors.WrongOptions(request));
        }

        var id = request.Is(4, "$"u8) ? group.Stream.LastId : StreamId.ParseBound(request.Word(4));
        entriesRead = Math.Min(entriesRead, group.Stream.Added);
        var isSame = id == group.LastDeliveredId && entriesRead == group.EntriesRead;
        if (!(isSame && keys.IsWatched(request.Key(2)) && keys.MaySkipWrite(request.Key(2), [group.OwnElement])))
        {
            group.MoveTo(id, entriesRead);
        }

        return Reply.Ok;
    }

    private static Reply Destroy(Keyspace keys, Words request)
    {
        var group = ConsumerGroup.Find(StreamOf(keys, request), request[3]);
        group?.Destroy();
        return Reply.Of(group is not null);
    }

    private static Reply CreateConsumer(Keyspace keys, Words request)
    {
        var group = GroupOf(keys, request);
        if (group.Has(request[4]))
        {
            return Reply.Zero;
        }

        group.NoteSeen(keys, request[4]);
        return Reply.One;
    }
}
