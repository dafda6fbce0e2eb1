using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands.Streams;

/// <summary>The commands <c>XDELEX</c> and <c>XACKDEL</c>, which delete entries with regard to the groups that refer to them.</summary>
internal static class DeleteCommands
{
    private static readonly Reply Missing = Reply.Of(-1);
    private static readonly Reply StillReferenced = Reply.Of(2);

    public static IEnumerable<StoreCommand> All =>
        [Atomic("xdelex", -5, Delete).Announces("xdel"), Atomic("xackdel", -6, AcknowledgeAndDelete).Announces("xdel")];

    private static Reply Delete(Keyspace keys, Words request)
    {
        var stream = StoredStream.Find(keys, request.Key(1));
        var (rule, indexes) = ReadOptions(request, first: 2);
        return stream is null
            ? Reply.Of(indexes.Select(static _ => Missing))
            : Reply.Of(IdsAt(request, indexes).Select(id => Delete(stream, id, rule)));
    }

    private static Reply AcknowledgeAndDelete(Keyspace keys, Words request)
    {
        var group = ConsumerGroup.Find(StoredStream.Find(keys, request.Key(1)), request[2]);
        var (rule, indexes) = ReadOptions(request, first: 3);
        return group is null
            ? Reply.Of(indexes.Select(static _ => Missing))
            : Reply.Of(
                IdsAt(request, indexes)
                    .Select(id =>
                        !group.Acknowledge(id) ? Missing
                        : Delete(group.Stream, id, rule) == StillReferenced ? StillReferenced
                        : Reply.One
                    )
            );
    }

    private static Reply Delete(StoredStream stream, StreamId id, ReferenceRule rule)
    {
        if (!References.Release([.. ConsumerGroup.AllOf(stream)], id, rule))
        {
            return StillReferenced;
        }

        var entries = stream.Between(id, id).Take();
        stream.Remove(entries, isTrimmed: false);
        return entries.Count > 0 ? Reply.One : Missing;
    }

    private static List<StreamId> IdsAt(Words request, IEnumerable<int> indexes) =>
        [.. indexes.Select(index => StreamId.Parse(request.Word(index)))];

    private static (ReferenceRule Rule, IEnumerable<int> Ids) ReadOptions(Words request, int first)
    {
        ReferenceRule? rule = null;
        IEnumerable<int>? ids = null;
        for (var index = first; index < request.Count; index++)
        {
            if (rule is null && References.RuleAt(request, index) is { } given)
            {
                rule = given;
            }
            else if (request.Is(index, "IDS"u8) && ++index < request.Count)
            {
                var count = request.AtLeast(index, 1, new Reply.Error("ERR Number of IDs must be a positive integer"));
                ids =
                    count < request.Count - index
                        ? Enumerable.Range(index + 1, (int)count)
                        : throw new CommandException("ERR The `numids` parameter must match the number of arguments");
                index += (int)count;
            }
            else
            {
                throw new CommandException(Errors.Syntax);
            }
        }

        return (rule ?? ReferenceRule.Keep, ids ?? throw new CommandException("ERR IDS option is required"));
    }
}
