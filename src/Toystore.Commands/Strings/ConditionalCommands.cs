using Toystore.Core;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>Commands that compare a string before they delete it, as the release of a lock does, and <c>MSETEX</c>.</summary>
internal static class ConditionalCommands
{
    public static IEnumerable<StoreCommand> All =>
        [
            Atomic("delex", -2, Delete).Announces("del"),
            Atomic("delifeq", 3, static (keys, request) =>
                    DeleteIf(keys, request.Key(1), new ValueCondition(WantsEqual: true, IsOfDigest: false, request[2]))
                )
                .Announces("del"),
            Reads("digest", 2, static (keys, request) =>
                    keys.String(request.Key(1)) is { } value ? Reply.Of(ValueCondition.DigestOf(value.Bytes.Span)) : Reply.Null.Instance
                )
                .Scans(),
            Atomic("msetex", -4, SetMany)
                .FindsKeys(static request => Enumerable.Range(0, PairsOf(request) ?? 0).Select(static pair => 2 + (2 * pair))) with
            {
                Events = EventRule.Named("set"),
                MayGrow = true,
                IsAtomicAcrossSlots = true,
            },
        ];

    private static Reply Delete(Keyspace keys, Words request)
    {
        if (request.Count is not (2 or 4))
        {
            return Errors.Arity("delex");
        }

        var key = request.Key(1);
        return request.Count == 2 || keys.TypeOf(key) == KeyType.None ? Reply.Of(keys.Delete(key))
            : keys.TypeOf(key) != KeyType.String ? new Reply.Error("ERR Key should be of string type if conditions are specified")
            : ValueCondition.At(request, 2) is { } condition ? DeleteIf(keys, key, condition)
            : new Reply.Error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
    }

    private static Reply DeleteIf(Keyspace keys, Key key, ValueCondition condition) =>
        Reply.Of(condition.HoldsFor(keys.String(key)) && keys.Delete(key));

    // Returns null unless the request has as many pairs as it says.
    private static int? PairsOf(Words request) =>
        request.TryInteger(1, out var pairs) && pairs > 0 && pairs <= (request.Count - 2) / 2 ? (int)pairs : null;

    private static Reply SetMany(Keyspace keys, Words request)
    {
        if (PairsOf(request) is not { } pairs)
        {
            var isNumber = request.TryInteger(1, out var number) && number is > 0 and <= int.MaxValue;
            return new Reply.Error(isNumber ? "ERR wrong number of key-value pairs" : "ERR invalid numkeys value");
        }

        if (SetOptions.Read(request, 2 + (2 * pairs), keys.Now, out var options) is { } problem)
        {
            return problem;
        }

        var named = Enumerable.Range(0, pairs).Select(pair => (Key: request.Key(2 + (2 * pair)), Value: request[3 + (2 * pair)])).ToList();
        if (
            options.Condition is { } condition
            && named.Exists(each => (keys.TypeOf(each.Key) == KeyType.None) == condition is Precondition.Present)
        )
        {
            return Reply.Zero;
        }

        foreach (var (key, value) in named)
        {
            var keeps = options.KeepsExpiry && keys.TypeOf(key) != KeyType.None;
            keys.SetString(key, new Value(value, null, keeps ? keys[key].Content.ExpiresAt : options.ExpiresAt));
        }

        return Reply.One;
    }
}
