using System.Collections.Frozen;
using Toystore.Core;

namespace Toystore.Commands;

/// <summary>The names that Redis gives to the changes of a command in keyspace notifications, and their classes.</summary>
internal static class KeyEvents
{
    // Each line has a class of notify-keyspace-events, and its events.
    private const string Table = """
        g del expire persist rename_from rename_to move_from move_to copy_to restore
        $ set append setrange incrby incrbyfloat
        $ setbit pfadd
        l lpush rpush lpop rpop linsert lset lrem ltrim sortstore
        s sadd srem spop sinterstore sunionstore sdiffstore
        h hset hdel hincrby hincrbyfloat hexpire hpersist hexpired
        z zadd zincr zrem zremrangebyscore zremrangebyrank zremrangebylex zpopmin zpopmax
        z zinterstore zunionstore zdiffstore zrangestore geosearchstore georadiusstore
        t xadd xdel xtrim xsetid xgroup-create xgroup-setid xgroup-destroy xgroup-createconsumer xgroup-delconsumer
        x expired
        e evicted
        """;

    private static readonly FrozenDictionary<string, char> Classes = (
        from line in Table.Split('\n', StringSplitOptions.TrimEntries)
        from name in line[2..].Split(' ')
        select KeyValuePair.Create(name, line[0])
    ).ToFrozenDictionary();

    /// <summary>Returns the letter of an event's class; that of generic commands for an unknown event.</summary>
    public static char ClassOf(string name) => Classes.GetValueOrDefault(name, 'g');

    /// <summary>Returns a name if Redis has such an event; otherwise null.</summary>
    public static string? IfKnown(string name) => Classes.ContainsKey(name) ? name : null;

    /// <summary>Returns the events of a request that has just made these changes, in the order of Redis.</summary>
    public static List<Change.Event> Of(StoreCommand command, Words request, List<Change> changes)
    {
        var events = new List<Change.Event>();
        var first = command.KeyFirst > 0 && request.TryKey(command.KeyFirst, out var named) ? named : default(Key?);
        var byKey = changes.GroupBy(static change => (change as Change.OfKey)?.Key ?? (change as Change.OfElement)?.Key);
        var rule = command.Events;
        foreach (
            var group in byKey.Where(static each => each.Key is not null).OrderBy(each => (each.Key!.Key == first) == rule.IsTargetFirst)
        )
        {
            var key = group.Key!;
            var changed = new ChangedKey(command.Name, request, key.Content, IsFirst: key.Key == first, group);
            var name = rule.NameOf(changed);
            var isGone = key.Content.Type == KeyType.None;
            if (rule.IsTargetFirst && changed.IsFirst && request.Key(2) == first)
            {
                Add(rule.NameOf(changed with { IsFirst = false }));
            }

            // A key that is gone was emptied by the command, has moved, was evicted, or was deleted in the place of being written.
            var replacesDel = name is "rename_from" or "move_from" or "evicted";
            Add(!isGone || replacesDel || (changed.HasLostElements && name != "del") ? name : null);
            Add(isGone ? (replacesDel || name is null ? null : "del") : SecondOf(rule, name, changed));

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
    /// Returns the events for the expired fields that operations remove, overwrite, or delete with their hash. They come before the events
    /// of its commands.
    /// </summary>
    public static List<Change.Event> OfExpiredFields(Keyspace keys)
    {
        var events = new List<Change.Event>();
        var now = UnixTime.From(keys.Now);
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

    // Any command that sets a value also reports the expiry that it gives to it.
    private static string? SecondOf(EventRule rule, string? first, ChangedKey key) =>
        first == "set" && key.Content.ExpiresAt is not null && !key.HasWord("KEEPTTL"u8, 3, key.Request.Count)
            ? "expire"
            : rule.SecondOf?.Invoke(key);
}
