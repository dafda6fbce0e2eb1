using Toystore.Core;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>
/// Commands for the expiry of single fields of a hash. A new expiry writes the field again as it was found, so it is an atomic operation,
/// as that of a string is.
/// </summary>
internal static class FieldExpiryCommands
{
    private static readonly Reply NoField = Reply.Of(-2);
    private static readonly Reply NoExpiry = Reply.Of(-1);
    private static readonly Reply Deleted = Reply.Of(2);

    public static IEnumerable<StoreCommand> All =>
        [
            Expires("hexpire", isSeconds: true, isFromNow: true).Announces(EventRule.FieldExpiry),
            Expires("hpexpire", isSeconds: false, isFromNow: true).Announces(EventRule.FieldExpiry),
            Expires("hexpireat", isSeconds: true, isFromNow: false).Announces(EventRule.FieldExpiry),
            Expires("hpexpireat", isSeconds: false, isFromNow: false).Announces(EventRule.FieldExpiry),
            Shows("httl", unitMs: 1000, isFromNow: true),
            Shows("hpttl", unitMs: 1, isFromNow: true),
            Shows("hexpiretime", unitMs: 1000, isFromNow: false),
            Shows("hpexpiretime", unitMs: 1, isFromNow: false),
            Atomic("hpersist", -5, static (keys, request) => ForEach(keys, request, Persist)),
            Atomic("hgetdel", -5, static (keys, request) => ForEach(keys, request, Take)).Announces("hdel"),
            Atomic("hgetex", -5, GetAndExpire).Announces(EventRule.FieldExpiry),
            Merges("hsetex", -6, Set) with
            {
                Events = EventRule.SetsFields,
                MayGrow = true,
                IsAtomic = Tolerant(FieldOptions.DependsOnFields, ifInvalid: false),
            },
        ];

    private static Collection? Find(Keyspace keys, Words request) => keys.Find(request.Key(1), KeyType.Hash);

    private static StoreCommand Expires(string name, bool isSeconds, bool isFromNow) => Atomic(name, -6, (keys, request) =>
        {
            var hash = Find(keys, request);
            var moment = FieldOptions.MomentAt(request, 2, isSeconds, isFromNow, keys.Now);
            var options = FieldOptions.OfExpire(request);
            return Reply.Of(
                options.Fields.Select(index =>
                    hash?.Find(request.Word(index)) is not { } field ? NoField
                    : !Allows(options.Condition, field.ExpiresAt, moment) ? Reply.Zero
                    : Write(keys, hash, field.Name.Span, field.Value.Span, moment) ? Reply.One
                    : Deleted
                )
            );
        });

    private static StoreCommand Shows(string name, int unitMs, bool isFromNow) => Reads(name, -5, (keys, request) =>
        {
            var from = isFromNow ? keys.Now.ToUnixTimeMilliseconds() : 0;
            return ForEach(keys, request, (_, field) => field is null ? NoField
                : field.ExpiresAt is { } moment ? Reply.Of((moment.Milliseconds - from + unitMs - 1) / unitMs)
                : NoExpiry);
        });

    // A field without an expiry counts as one that expires last.
    private static bool Allows(string? condition, UnixTime? present, UnixTime wanted) =>
        condition switch
        {
            "NX" => present is null,
            "XX" => present is not null,
            "GT" => wanted > present,
            "LT" => !(wanted >= present),
            _ => true,
        };

    // Returns false if the field is deleted instead, because the moment has passed.
    private static bool Write(Keyspace keys, Collection hash, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, UnixTime? expiresAt)
    {
        var hasPassed = expiresAt <= UnixTime.From(keys.Now);
        if (hasPassed)
        {
            hash.Remove(name);
        }
        else
        {
            hash.Put(name, value, expiresAt);
        }

        return !hasPassed;
    }

    // For requests of the form: name key FIELDS count field...
    private static Reply ForEach(Keyspace keys, Words request, Func<Collection?, Element?, Reply> run)
    {
        var hash = Find(keys, request);
        if (!request.Is(2, "FIELDS"u8))
        {
            return new Reply.Error("ERR Mandatory argument FIELDS is missing or not at the right position");
        }

        return request.AtLeast(3, 1, new Reply.Error("ERR Number of fields must be a positive integer")) != request.Count - 4
            ? new Reply.Error("ERR The `numfields` parameter must match the number of arguments")
            : Reply.Of(Enumerable.Range(4, request.Count - 4).Select(index => run(hash, hash?.Find(request.Word(index)))));
    }

    private static Reply Persist(Collection? hash, Element? field)
    {
        if (field?.ExpiresAt is null)
        {
            return field is null ? NoField : NoExpiry;
        }

        hash!.Put(field.Name.Span, field.Value.Span);
        return Reply.One;
    }

    private static Reply Take(Collection? hash, Element? field) =>
        field is not null && hash!.Remove(field.Name.Span) ? new Reply.Bulk(field.Value) : Reply.Null.Instance;

    private static Reply GetAndExpire(Keyspace keys, Words request)
    {
        var hash = Find(keys, request);
        var values = new List<Reply>();
        var options = FieldOptions.OfGetOrSet(request, keys.Now);
        foreach (var index in options.Fields)
        {
            var field = hash?.Find(request.Word(index));
            values.Add(Reply.OrNull(field?.Value));
            if (field is not null && options.NamesExpiry && field.ExpiresAt != options.ExpiresAt)
            {
                Write(keys, hash!, field.Name.Span, field.Value.Span, options.ExpiresAt);
            }
        }

        return new Reply.Array(values);
    }

    private static Reply Set(Keyspace keys, Words request)
    {
        var options = FieldOptions.OfGetOrSet(request, keys.Now);
        var found = Find(keys, request);
        var existing = options.Condition is null ? 0 : options.Fields.Count(index => found?.Find(request.Word(index)) is not null);
        if (options.Condition == "FXX" ? existing < options.Fields.Count() : existing > 0)
        {
            return Reply.Zero;
        }

        var hash = keys.FindOrCreate(request.Key(1), KeyType.Hash);
        var keeps = options is { NamesExpiry: true, ExpiresAt: null };
        foreach (var index in options.Fields)
        {
            var name = request.Word(index);
            Write(keys, hash, name, request.Word(index + 1), keeps ? hash.Find(name)?.ExpiresAt : options.ExpiresAt);
        }

        return Reply.One;
    }
}
