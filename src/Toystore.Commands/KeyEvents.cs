using System.Collections.Frozen;
using Toystore.Core;

namespace Toystore.Commands;

/// <summary>The names that Redis gives to the changes of a command in keyspace notifications, and their classes.</summary>
internal static class KeyEvents
{
    // Each line has a class of notify-keyspace-events, and its events. The commands behind an event cause it too.
    private const string Table = """
        g del unlink getdel delex delifeq, expire, persist, rename_from, rename_to, move_from, move_to, copy_to copy, restore
        $ set setex psetex setnx getset mset msetnx msetex bitop, append, setrange, incrby incr decr decrby, incrbyfloat
        $ setbit bitfield, pfadd pfmerge
        l lpush lpushx, rpush rpushx, lpop blpop, rpop brpop, linsert, lset, lrem, ltrim, sortstore sort
        s sadd, srem, spop, sinterstore, sunionstore, sdiffstore
        h hset hmset hsetnx hsetex, hdel hgetdel, hincrby, hincrbyfloat, hexpire, hpersist, hexpired
        z zadd geoadd, zincr zincrby, zrem, zremrangebyscore, zremrangebyrank, zremrangebylex, zpopmin bzpopmin, zpopmax bzpopmax
        z zinterstore, zunionstore, zdiffstore, zrangestore, geosearchstore, georadiusstore georadius georadiusbymember
        t xadd, xdel xdelex xackdel, xtrim, xsetid, xgroup-create, xgroup-setid, xgroup-destroy, xgroup-createconsumer, xgroup-delconsumer
        x expired
        """;

    private static readonly FrozenDictionary<string, (string Event, char Class)> ByName = (
        from line in Table.Split('\n', StringSplitOptions.TrimEntries)
        from entry in line[2..].Split(", ")
        from name in entry.Split(' ')
        select KeyValuePair.Create(name, (entry.Split(' ')[0], line[0]))
    ).ToFrozenDictionary();

    /// <summary>Returns the letter of an event's class; that of generic commands for an unknown event.</summary>
    public static char ClassOf(string name) => ByName.TryGetValue(name, out var found) ? found.Class : 'g';

    /// <summary>Returns the events of a request that has just made these changes, in the order of Redis.</summary>
    public static List<Change.Event> Of(StoreCommand command, Words request, List<Change> changes)
    {
        var events = new List<Change.Event>();
        var first = command.KeyFirst > 0 && request.TryKey(command.KeyFirst, out var named) ? named : default(Key?);
        var byKey = changes.GroupBy(static change => (change as Change.OfKey)?.Key ?? (change as Change.OfElement)?.Key);

        // A move between lists reports its push first, and any other command its source.
        var isListMove = command.Name is "lmove" or "blmove" or "rpoplpush" or "brpoplpush";
        foreach (var group in byKey.Where(static each => each.Key is not null).OrderBy(each => (each.Key!.Key == first) == isListMove))
        {
            var key = group.Key!;
            var (name, isGone) = (NameOf(command.Name, request, key, isFirst: key.Key == first, group), key.Content.Type == KeyType.None);
            var hadElements = group.Any(static change => change is Change.OfElement { After: null });
            if (isListMove && key.Key == first && request.Key(2) == first)
            {
                Add(NameOf(command.Name, request, key, isFirst: false, group));
            }

            // A key that is gone was emptied by the command, has moved, or was deleted in the place of being written.
            var hasMoved = name is "rename_from" or "move_from";
            Add(!isGone || hasMoved || (hadElements && name != "del") ? name : null);
            Add(isGone ? (hasMoved || name is null ? null : "del") : SecondOf(command.Name, name, request, key, group));

            void Add(string? each) => events.AddRange(each is null ? [] : [new Change.Event(key.Key, each)]);
        }

        return events;
    }

    /// <summary>Returns the events of a write that no leader runs as a command: a plain or conditional write, or an update.</summary>
    /// <param name="update">The update; null for a write of a whole value.</param>
    /// <param name="hasValue">True if the key has a value afterwards.</param>
    /// <param name="expires">True if that value expires.</param>
    public static string[] OfWrite(Update? update, bool hasValue, bool expires) =>
        update switch
        {
            _ when !hasValue => ["del"],
            Update.Add => ["incrby"],
            Update.AddFraction => ["incrbyfloat"],
            Update.Append => ["append"],
            Update.Overwrite => ["setrange"],
            Update.Expire => [expires ? "expire" : "persist"],
            Update.Swap { KeepsExpiry: true } => ["set"],
            _ => expires ? ["set", "expire"] : ["set"],
        };

    /// <summary>
    /// Returns the events for the expired fields that a round removes, overwrites, or deletes with their hash. They come before the events
    /// of its commands.
    /// </summary>
    public static List<Change.Event> OfExpiredFields(Keyspace keys)
    {
        var (events, now) = (new List<Change.Event>(), UnixTime.From(keys.Now));
        var written = keys.Journal.OfType<Change.OfElement>().Where(change => change.Before?.ExpiresAt <= now);
        var replaced = keys.Keys.Where(static key => key.Found.Collection is { ExpiredCount: > 0 } hash && hash != key.Content.Collection);
        foreach (var key in written.Select(static change => change.Key).Union(replaced))
        {
            events.Add(new Change.Event(key.Key, "hexpired"));

            // A command that empties the hash has its own del.
            var deleted = new Change.Event(key.Key, "del");
            if (key.Content.Collection is { Count: 0, ExpiredCount: 0 } && !keys.Journal.Contains(deleted))
            {
                events.Add(deleted);
            }
        }

        return events;
    }

    private static string? NameOf(string command, Words request, OpenKey key, bool isFirst, IEnumerable<Change> changes) =>
        command switch
        {
            "expire" or "pexpire" or "expireat" or "pexpireat" or "getex" or "persist" => key.Content.ExpiresAt is null
                ? "persist"
                : "expire",
            "rename" or "renamenx" => isFirst ? "rename_from" : "rename_to",
            NodeCommands.Copy => request.Is(4, "0"u8) ? "copy_to"
            : isFirst ? "rename_from"
            : "rename_to",
            "move" => isFirst ? "move_from" : "move_to",
            "sadd" or "zadd" or "geoadd" when changes.OfType<Change.OfElement>().All(IsSameMember) => null,
            "smove" => isFirst ? "srem" : "sadd",
            "rpoplpush" or "brpoplpush" => isFirst ? "rpop" : "lpush",
            "lmove" or "blmove" => (request.Is(isFirst ? 3 : 4, "LEFT"u8) ? "l" : "r") + (isFirst ? "pop" : "push"),
            "lmpop" or "blmpop" => EndOf(command, request, "LEFT"u8) ? "lpop" : "rpop",
            "zmpop" or "bzmpop" => EndOf(command, request, "MIN"u8) ? "zpopmin" : "zpopmax",
            "zadd" when Enumerable.Range(2, request.Count - 4).Any(index => request.Is(index, "INCR"u8)) => "zincr",
            "hexpire" or "hpexpire" or "hexpireat" or "hpexpireat" or "hgetex" => FieldEventOf(changes) ?? "hpersist",
            "xgroup" => ByName.GetValueOrDefault($"xgroup-{request.Text(1).ToLowerInvariant()}").Event,
            "toy.add" or "toy.addex" or "toy.remove" => (key.Content.Collection?.Type, command == "toy.remove") switch
            {
                (KeyType.Hash, var removes) => removes ? "hdel" : "hset",
                (KeyType.Set, var removes) => removes ? "srem" : "sadd",
                (KeyType.SortedSet, var removes) => removes ? "zrem" : "zadd",
                (KeyType.List, var removes) => removes ? "lrem" : "rpush",
                (_, var removes) => removes ? "xdel" : "xadd",
            },
            _ => ByName.GetValueOrDefault(command).Event,
        };

    private static string? SecondOf(string command, string? name, Words request, OpenKey key, IEnumerable<Change> changes) =>
        command switch
        {
            "hsetex" when !Enumerable.Range(2, 2).Any(index => request.Is(index, "KEEPTTL"u8)) => FieldEventOf(changes),
            "xadd" when changes.Any(static change => change is Change.OfElement { After: null }) => "xtrim",
            _ when name == "set"
                    && key.Content.ExpiresAt is not null
                    && !Enumerable.Range(0, request.Count).Skip(3).Any(index => request.Is(index, "KEEPTTL"u8)) => "expire",
            _ => null,
        };

    // A member that is added again is written again, so that it outlasts a concurrent removal.
    private static bool IsSameMember(Change.OfElement change) =>
        change is { Before: { } before, After: { } after } && before.Value.Span.SequenceEqual(after.Value.Span);

    private static string? FieldEventOf(IEnumerable<Change> changes) =>
        changes.OfType<Change.OfElement>().LastOrDefault() switch
        {
            { After: null } => "hdel",
            { After.ExpiresAt: not null } => "hexpire",
            _ => null,
        };

    // The word for the end follows the keys, whose number is the first argument, or the second after a timeout.
    private static bool EndOf(string command, Words request, ReadOnlySpan<byte> end)
    {
        var counted = command[0] == 'b' ? 2 : 1;
        return request.Is(counted + (int)request.Integer(counted) + 1, end);
    }
}
