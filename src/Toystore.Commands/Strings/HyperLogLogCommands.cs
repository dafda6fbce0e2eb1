using Toystore.Core;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>
/// Commands for strings that hold a <see cref="HyperLogLog"/>. Unlike that of Redis, <c>PFCOUNT</c> does not cache its count in the string:
/// a write to a quorum costs more than counting again.
/// </summary>
internal static class HyperLogLogCommands
{
    public static IEnumerable<StoreCommand> All =>
        [
            Atomic("pfadd", -2, Add).Scans().Grows(),
            Atomic("pfmerge", -2, Merge).Announces("pfadd").Scans().Grows().KeysUpTo(-1),
            Reads("pfcount", -2, Count).Scans().KeysUpTo(-1),
        ];

    private static Reply Add(Keyspace keys, Words request)
    {
        var (union, isDense) = UnionOf(keys, request, end: 2);
        var isChanged = keys.TypeOf(request.Key(1)) == KeyType.None;
        for (var index = 2; index < request.Count; index++)
        {
            isChanged |= union.Add(request.Word(index));
        }

        if (isChanged)
        {
            keys.Rewrite(request.Key(1), HyperLogLogFormat.Write(union.Registers, maybeSparse: !isDense));
        }

        return Reply.Of(isChanged);
    }

    private static Reply Merge(Keyspace keys, Words request)
    {
        var (union, isDense) = UnionOf(keys, request, request.Count);
        keys.Rewrite(request.Key(1), HyperLogLogFormat.Write(union.Registers, maybeSparse: !isDense));
        return Reply.Ok;
    }

    private static Reply Count(Keyspace keys, Words request) =>
        Reply.Of(
            request.Count == 2 && Find(keys, request.Key(1)) is { } bytes && HyperLogLogFormat.CachedCount(bytes.Span) is { } cached
                ? cached
                : UnionOf(keys, request, request.Count).Union.Estimate()
        );

    // Returns the union of the keys before the index `end`, and whether one of them is dense.
    private static (HyperLogLog Union, bool IsDense) UnionOf(Keyspace keys, Words request, int end)
    {
        var union = new HyperLogLog();
        var isDense = false;
        for (var index = 1; index < end; index++)
        {
            if (Find(keys, request.Key(index)) is { } bytes)
            {
                keys.Spend(union.Registers.Length);
                HyperLogLogFormat.MergeInto(union.Registers, bytes.Span);
                isDense |= HyperLogLogFormat.IsDense(bytes.Span);
            }
        }

        return (union, isDense);
    }

    private static ReadOnlyMemory<byte>? Find(Keyspace keys, Key key)
    {
        var value = keys.String(key);
        return value is { Bytes: var bytes } && !HyperLogLogFormat.IsValid(bytes.Span)
            ? throw new CommandException("WRONGTYPE Key is not a valid HyperLogLog string value.")
            : value?.Bytes;
    }
}
