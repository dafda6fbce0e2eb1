using System.Globalization;
using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Oracles;
using Toystore.Simulation.Redis;

namespace Toystore.Simulation.Workloads;

/// <summary>A client of collections: it sends one command at a time, through any node, as a Redis client does.</summary>
internal sealed class CollectionClient(int client, IClusterUnderTest cluster, CommandHistory history, Chance chance)
{
    private static readonly WriteOptions Plain = new() { Policy = ConflictPolicy.LastWriteWins, OmitsContext = true };

    private int _node = chance.Next(cluster.Nodes);
    private int _names;

    private CollectionPlan Plan => cluster.Collections!;

    /// <summary>Works until the world's time has come.</summary>
    public async Task RunAsync(long until)
    {
        var kinds = Plan
            .Mix.Where(share => Plan.Keys.Any(collection => Suits(share.Kind, collection)))
            .SelectMany(static share => Enumerable.Repeat(share.Kind, share.Weight))
            .ToList();
        while (cluster.Loop.Now < until)
        {
            await cluster.Loop.PassAsync(chance.Exponential(Plan.Pause));
            if (!(chance.Hits(0.6) && cluster.ServesRedis(_node)))
            {
                _node = chance.Next(cluster.Nodes);
            }

            if (cluster.ServesRedis(_node))
            {
                var kind = chance.Pick(kinds);
                await SendAsync(kind, chance.Pick(Plan.Keys.Where(collection => Suits(kind, collection)).ToList()));
            }
        }
    }

    /// <summary>Reads all of a collection through a node.</summary>
    public Task<CommandOp> ReadAsync(SharedCollection collection, int node)
    {
        _node = node;
        return SendAsync(
            CommandKind.Read,
            collection.Key,
            collection.Type switch
            {
                KeyType.Set => Words.Of("smembers", collection.Key),
                KeyType.Hash => Words.Of("hgetall", collection.Key),
                _ => Words.Of("lrange", collection.Key, 0, -1),
            }
        );
    }

    private static bool Suits(CommandKind kind, SharedCollection collection) =>
        kind switch
        {
            CommandKind.Read => true,
            CommandKind.Increment or CommandKind.WatchedIncrement => collection.IsCounter,
            CommandKind.Pop => collection.Type != KeyType.Hash,
            CommandKind.Move => collection.Key == CollectionPlan.MovedFrom,
            CommandKind.Delete or CommandKind.Expire or CommandKind.PlainDelete or CommandKind.PlainSet => collection.Ends,
            _ => !collection.IsCounter,
        };

    private static string TextOf(params IEnumerable<Words> commands) =>
        string.Join("; ", commands.Select(words => string.Join(" ", words.Kept().All.Select(word => Encoding.ASCII.GetString(word.Span)))));

    private Task SendAsync(CommandKind kind, SharedCollection collection)
    {
        var key = collection.Key;
        return kind switch
        {
            CommandKind.Read => ReadAsync(collection, _node),
            CommandKind.Add => AddAsync(collection),
            CommandKind.AddTogether => AddTogetherAsync(collection),
            CommandKind.Remove => RemoveAsync(collection),
            CommandKind.Pop => SendAsync(kind, key, Words.Of(collection.Type == KeyType.Set ? "spop" : chance.Pick(["lpop", "rpop"]), key)),
            CommandKind.Move => SendAsync(kind, key, Words.Of("rpoplpush", key, CollectionPlan.MovedTo)),
            CommandKind.Delete when Plan.TypeChanges > 0 && chance.Hits(Plan.TypeChanges) => ChangeTypeAsync(key),
            CommandKind.Delete => SendAsync(kind, key, Words.Of("del", key)),
            CommandKind.Expire => SendAsync(kind, key, Words.Of("pexpire", key, chance.Next(50, 2000))),
            CommandKind.PlainDelete or CommandKind.PlainSet => WritePlainAsync(kind, key),
            CommandKind.Increment => SendAsync(kind, key, Words.Of("hincrby", key, CommandHistory.CounterField, 1)),
            CommandKind.WatchedIncrement => IncrementWatchedAsync(key),
            _ => throw new InvalidOperationException($"unknown kind {kind}"),
        };
    }

    private Task<CommandOp> AddAsync(SharedCollection collection)
    {
        var items = Enumerable.Range(0, chance.Pick([1, 1, 1, 2, 4])).Select(index => NewItem(collection, mayRepeat: index == 0)).ToList();
        return SendAsync(CommandKind.Add, collection.Key, [ToAdd(collection, items)], items);
    }

    private Task<CommandOp> AddTogetherAsync(SharedCollection first)
    {
        var second = chance.Pick(Plan.Keys.Where(other => !other.IsCounter && Slot.Of(other.Key) == Slot.Of(first.Key)).ToList());
        List<Item> items = [NewItem(first, mayRepeat: false), NewItem(second, mayRepeat: false)];
        var transaction = RedisConnection.Transaction(ToAdd(first, items[..1]), ToAdd(second, items[1..]));
        return SendAsync(CommandKind.AddTogether, first.Key, transaction, items);
    }

    private Task RemoveAsync(SharedCollection collection)
    {
        if (RecentField(collection) is not { } field)
        {
            return Task.CompletedTask;
        }

        var words = collection.Type switch
        {
            KeyType.Set => Words.Of("srem", collection.Key, field),
            KeyType.Hash => Words.Of("hdel", collection.Key, field),
            _ => Words.Of("lrem", collection.Key, 0, field),
        };
        return SendAsync(new CommandOp(client, _node, collection.Key, CommandKind.Remove, TextOf(words)) { Field = field }, [words]);
    }

    private Task<CommandOp> ChangeTypeAsync(Key key)
    {
        var transaction = RedisConnection.Transaction(Words.Of("del", key), Words.Of("zadd", key, 2, "other"));
        return SendAsync(new CommandOp(client, _node, key, CommandKind.Delete, TextOf(transaction)) { ChangesType = true }, transaction);
    }

    private async Task IncrementWatchedAsync(Key key)
    {
        using var connection = await cluster.ConnectAsync(_node);
        if (connection is null)
        {
            return;
        }

        var found =
            await connection.AskAsync(Words.Of("watch", key)) is Reply.Simple
                ? await connection.AskAsync(Words.Of("hget", key, CommandHistory.CounterField))
                : null;
        if (found is null or Reply.Error)
        {
            await connection.AskAsync(Words.Of("unwatch"));
            return;
        }

        var next = 1 + (found is Reply.Bulk(var bytes) ? long.Parse(bytes.Span, CultureInfo.InvariantCulture) : 0);
        var set = Words.Of("hset", key, CommandHistory.CounterField, next);
        var command = new CommandOp(client, _node, key, CommandKind.WatchedIncrement, $"watched {TextOf(set)}") { Number = next };
        history.Begin(command);
        history.End(command, await connection.AskAsync(RedisConnection.Transaction(set)));
    }

    private async Task WritePlainAsync(CommandKind kind, Key key)
    {
        var command = new CommandOp(client, _node, key, kind, $"a plain {(kind == CommandKind.PlainSet ? "set" : "delete")} of {key}");
        history.Begin(command);
        var outcome = await cluster.AskAsync<WriteOutcome?>(
            _node,
            async store =>
                kind == CommandKind.PlainSet
                    ? await store.PutAsync(key, new Value("text"u8.ToArray()), Plain)
                    : await store.DeleteAsync(key, Plain),
            null
        );
        history.End(
            command,
            outcome is null ? null
                : outcome is WriteOutcome.Done ? Reply.Ok
                : Errors.Of(outcome)
        );
    }

    private Item NewItem(SharedCollection collection, bool mayRepeat)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"m{client}.{++_names}");
        var field = mayRepeat && collection.Type == KeyType.Hash && chance.Hits(0.4) ? RecentField(collection) : null;

        // Most long items overwrite a field, so that a record replaces a packed element.
        if (Plan.LongItems > 0 && chance.Hits(field is null ? Plan.LongItems / 10 : Plan.LongItems))
        {
            name = name.PadRight(Plan.Packing.BytesMax + 1, '~');
        }

        return new Item(collection.Key, field ?? name, name);
    }

    private string? RecentField(SharedCollection collection) =>
        history.ItemsOf(collection.Key) is { Count: > 0 } items ? items[^chance.Next(1, Math.Min(items.Count, 6) + 1)].Field : null;

    private Words ToAdd(SharedCollection collection, List<Item> items) =>
        collection.Type switch
        {
            KeyType.Set => Words.Of(["sadd", collection.Key, .. items.Select(static item => item.Name)]),
            KeyType.Hash => Words.Of(["hset", collection.Key, .. items.SelectMany(static item => (string[])[item.Field, item.Name])]),
            _ => Words.Of([chance.Pick(["lpush", "rpush"]), collection.Key, .. items.Select(static item => item.Name)]),
        };

    private Task<CommandOp> SendAsync(CommandKind kind, Key key, Words words) => SendAsync(kind, key, [words], []);

    private Task<CommandOp> SendAsync(CommandKind kind, Key key, Words[] requests, List<Item> items)
    {
        var command = new CommandOp(client, _node, key, kind, TextOf(requests))
        {
            Target = kind == CommandKind.Move ? CollectionPlan.MovedTo : default,
        };
        command.Items.AddRange(items);
        return SendAsync(command, requests);
    }

    private async Task<CommandOp> SendAsync(CommandOp command, Words[] requests)
    {
        using var connection = await cluster.ConnectAsync(_node);
        history.Begin(command);
        var reply = connection is null ? null : await connection.AskAsync(requests);
        command.MayBeStale = reply is not null && MayBeStale(command, reply, connection!);
        command.MayHaveFallenBack = connection is { MayHaveFallenBack: true };
        if (command.MayBeStale && client == Operation.LastReader)
        {
            reply = Errors.Of(ErrorCause.Transient, "the answer may be stale");
        }

        history.End(command, reply);
        return command;
    }

    private bool MayBeStale(CommandOp command, Reply reply, RedisConnection connection) =>
        connection.HasReadStale
        || (connection.MayHaveReadStale && command.Kind == CommandKind.Read && reply is Reply.Array && StaleReads.MayAnswer(cluster));
}
