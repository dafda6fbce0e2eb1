using Toystore.Core;

namespace Toystore.Tests.Client;

/// <content>Transactions, scripts, and commands with any keys.</content>
public abstract partial class TypedApiTests
{
    [Fact]
    public async Task A_transaction_writes_keys_of_several_slots_and_returns_their_replies()
    {
        var stock = Store.GetDictionary<long>("stock");
        var jobs = Store.GetQueue<Item>("jobs");
        var tags = Store.GetSet<string>("tags");
        var ranks = Store.GetSortedSet<string>("ranks");
        var transaction = Store
            .CreateTransaction()
            .Set("order", new Item("eggs", 2))
            .IfAbsent("order")
            .Set(stock, "eggs", 10)
            .Increment(stock, "eggs", -2)
            .Enqueue(jobs, new Item("ship", 1))
            .Add(tags, "new")
            .Add(ranks, "ann", 1.5)
            .Evaluate("return cjson.decode(redis.call('GET', KEYS[1])).name .. ARGV[1]", ["order"], ["!"]);
        var result = await transaction.CommitAsync(Cancel);
        Assert.Equal(["OK", "1", "8", "1", "1", "1", "eggs!"], result.Replies.Select(ReplyText));
        Assert.Equal((true, new Item("eggs", 2)), (result.IsCommitted, await Store.GetAsync<Item>("order", Cancel)));

        var again = await transaction.CommitAsync(Cancel);
        Assert.Equal((false, 0), (again.IsCommitted, again.FailedCondition));
        Assert.Equal([new Item("ship", 1)], await jobs.AllAsync(Cancel).ToListAsync(Cancel));

        await Store.CreateTransaction().Remove("order").Remove(stock, "eggs").Remove(tags, "new").Remove(ranks, "ann").CommitAsync(Cancel);
        Assert.Equal([(Key)"jobs"], await Store.KeysAsync("", Cancel).ToListAsync(Cancel));
        Assert.True((await Store.CreateTransaction().CommitAsync(Cancel)).IsCommitted);
    }

    [Fact]
    public async Task A_transaction_stores_the_same_values_and_expiries_as_SetAsync()
    {
        var item = new Item("é", 1);
        var hour = TimeSpan.FromHours(1);
        await Store.SetAsync("text", "null", hour, Cancel);
        await Store.SetAsync("item", item, cancellationToken: Cancel);
        await Store.SetAsync("bytes", new byte[] { 0, 255 }, hour, Cancel);
        await Store.SetAsync("gone2", "old", cancellationToken: Cancel);
        await Store
            .CreateTransaction()
            .Set("text2", "null", hour)
            .Set("item2", item, hour)
            .Expire("item2", Timeout.InfiniteTimeSpan)
            .Set("bytes2", new byte[] { 0, 255 })
            .Expire("bytes2", hour)
            .Set("gone2", "new", TimeSpan.Zero)
            .CommitAsync(Cancel);
        foreach (var key in (string[])["text", "item", "bytes", "gone"])
        {
            Assert.Equal(await StoredAsync(key), await StoredAsync(key + "2"));
        }

        async Task<string?> StoredAsync(string key) =>
            await Store.GetAsync(key, cancellationToken: Cancel) is ReadOutcome.Found { Values: [var value] }
                ? $"{Convert.ToHexString(value.Bytes.Span)} {value.ContentType} {value.ExpiresAt is null}"
                : null;
    }

    [Fact]
    public async Task A_transaction_commits_only_if_every_condition_holds()
    {
        var stock = Store.GetDictionary<long>("stock");
        await Store.CreateTransaction().Set("item", new Item("eggs", 1)).Set("empty", "").Set(stock, "eggs", 5).CommitAsync(Cancel);
        Func<ToystoreTransaction, bool, ToystoreTransaction>[] conditions =
        [
            (each, holds) => each.IfAbsent(holds ? "none" : "stock"),
            (each, holds) => each.IfExists(holds ? "stock" : "none"),
            (each, holds) => each.IfEquals("item", new Item("eggs", holds ? 1 : 2)),
            (each, holds) => each.IfEquals(holds ? "empty" : "none", ""),
            (each, holds) => each.IfEquals(stock, "eggs", holds ? 5 : 6),
            (each, holds) => each.IfAbsent(stock, holds ? "tea" : "eggs"),
            (each, holds) => each.IfExists(stock, holds ? "eggs" : "tea"),
            (each, holds) => each.If(ToystoreCommand.Of("GET", holds ? "none" : "empty"), new CommandOutcome.Nothing()),
        ];
        foreach (var (index, condition) in conditions.Index())
        {
            var failed = await condition(Store.CreateTransaction().IfExists("item"), false).Increment("n").CommitAsync(Cancel);
            var held = await condition(Store.CreateTransaction(), true).Increment("n").CommitAsync(Cancel);
            Assert.Equal((1, $"{index + 1}"), (failed.FailedCondition, ReplyText(Assert.Single(held.Replies))));
        }
    }

    [Fact]
    public async Task A_command_that_fails_rolls_back_the_writes_and_messages_before_it()
    {
        var tags = Store.GetSet<string>("tags");
        await Store.CreateTransaction().Set("é", "text").Add(tags, "old").CommitAsync(Cancel);
        await using var news = await Store.SubscribeAsync<string>("news", Cancel);
        (ToystoreError Reason, string Message, string Name, object[] Arguments)[] failures =
        [
            (ToystoreError.WrongType, "(in LPUSH é)", "LPUSH", ["é", 1]),
            (ToystoreError.Invalid, "not an integer", "INCR", ["é"]),
            (ToystoreError.Invalid, "invalid expire time", "SET", ["k", "v", "PX", 0]),
            (ToystoreError.WrongType, "wrong kind", "EVAL", ["redis.call('LPUSH', KEYS[1], 1)", 1, "é"]),
            (ToystoreError.Invalid, "UNKNOWN café", "EVAL", ["return redis.error_reply('UNKNOWN café')", 0]),
            (ToystoreError.Invalid, "compiling", "EVAL", ["return (", 0]),
            (ToystoreError.TooLarge, "Split it", "SADD", ["many", .. Enumerable.Range(0, 5000)]),
            (ToystoreError.Invalid, "wrong number", "HSET", ["h"]),
            (ToystoreError.Invalid, "not a command", "FLUSHALL", []),
            (ToystoreError.Invalid, "not a command", "toy.commit", []),
        ];
        foreach (var (reason, message, name, arguments) in failures)
        {
            var transaction = Store
                .CreateTransaction()
                .Set("new", "v")
                .Add(tags, "new")
                .Remove(tags, "old")
                .Call("PUBLISH", "news", "lost");
            var error = await Assert.ThrowsAsync<ToystoreException>(() => transaction.Call(name, arguments).CommitAsync(Cancel).AsTask());
            Assert.Contains(message, error.Message, StringComparison.Ordinal);
            Assert.Equal((reason, false, false), (error.Reason, error.MayBeDone, await Store.ExistsAsync("new", Cancel)));
            Assert.Equal("[old]", await CallTextAsync("SMEMBERS tags"));
        }

        await Store.CreateTransaction().Set("new", "v").Call("PUBLISH", "news", "sent").CommitAsync(Cancel);
        Assert.Equal("sent", await news.FirstAsync(Cancel));
    }

    [Fact]
    public async Task A_transaction_is_built_again_when_a_value_that_it_read_has_changed()
    {
        var stock = Store.GetDictionary<int>("stock");
        var attempts = 0;
        var result = await Store.TransactAsync(
            async transaction =>
            {
                var item = await transaction.GetAsync<Item>("item", Cancel);
                var count = await transaction.GetAsync(stock, "eggs", Cancel);
                attempts++;
                await Store.SetAsync("item", new Item("eggs", Math.Min(attempts, 2)), cancellationToken: Cancel);
                if (attempts == 3)
                {
                    await stock.SetAsync("eggs", 10, Cancel);
                }

                transaction.Set("item", new Item("eggs", (item?.UnitCount ?? 0) + count));
            },
            Cancel
        );
        Assert.Equal((true, 4, new Item("eggs", 12)), (result.IsCommitted, attempts, await Store.GetAsync<Item>("item", Cancel)));

        var refused = await Store.TransactAsync(
            async transaction => await transaction.IfAbsent("item").GetAsync<Item>("item", Cancel),
            Cancel
        );
        Assert.Equal((false, 0), (refused.IsConflict, refused.FailedCondition));
    }

    [Fact]
    public async Task One_of_many_concurrent_transactions_meets_its_condition()
    {
        var results = await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(each =>
                    Store.CreateTransaction().IfAbsent("winner").Set("winner", each).Increment("n").CommitAsync(Cancel).AsTask()
                )
        );
        var winner = Assert.Single(results.Index(), static each => each.Item.IsCommitted).Index;
        Assert.Equal((winner, 1), (await Store.GetAsync<int>("winner", Cancel), await Store.GetAsync<int>("n", Cancel)));
    }

    [Fact]
    public async Task A_script_uses_undeclared_keys_and_writes_nothing_if_it_returns_an_error()
    {
        await CallTextAsync("MSET pointer target target 41");
        const string Follow = "local n = redis.call('INCRBY', redis.call('GET', KEYS[1]), ARGV[1]) ";
        await Assert.ThrowsAsync<ToystoreException>(() =>
            Store.EvaluateAsync(Follow + "return {err='no'}", ["pointer"], [5], Cancel).AsTask()
        );
        var reply = await Store.EvaluateAsync(Follow + "return {n, false, {'a'}, {err='NO way'}}", ["pointer"], [1], Cancel);
        Assert.Equal("[42 nil [a] NO way]", ReplyText(reply));

        const string List = "return {redis.call('KEYS', 't*'), #redis.call('SCAN', 0)[2], redis.call('DBSIZE')}";
        Assert.Equal("[[target] 2 2]", ReplyText(await Store.EvaluateAsync(List, [], cancellationToken: Cancel)));

        var deep = await Store.EvaluateAsync("local t = {} for i = 1, 100 do t = {t} end return t", [], cancellationToken: Cancel);
        Assert.Contains("nested more than 32", ReplyText(deep), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_may_have_several_keys_in_any_position()
    {
        (string Command, string Reply)[] steps =
        [
            ("MSET a 1 b 2", "OK"),
            ("MGET a none b", "[1 nil 2]"),
            ("OBJECT ENCODING a", "int"),
            ("ZADD x 1 m", "1"),
            ("ZADD y 2 m", "1"),
            ("ZUNION 2 x y WITHSCORES", "[m 3]"),
            ("RPUSH from b a c", "3"),
            ("LMOVE from to RIGHT LEFT", "c"),
            ("RENAME from list", "OK"),
            ("SORT list BY * GET *", "[1 2]"),
            ("BLPOP none to 1", "[to c]"),
            ("MOVE list 1", "1"),
            ("DEL a b from list to", "2"),
        ];
        foreach (var step in steps)
        {
            Assert.Equal(step, (step.Command, await CallTextAsync(step.Command)));
        }

        Assert.Equal(["b", "a"], await Store.InDatabase(1).GetQueue<string>("list").AllAsync(Cancel).ToListAsync(Cancel));
        await Store.InDatabase(1).AddElementsAsync("list", CollectionType.List, [new(default, "z"u8.ToArray())], cancellationToken: Cancel);
        Assert.Equal("[b a z]", ReplyText(await Store.InDatabase(1).CallAsync("LRANGE", ["list", 0, -1], Cancel)));
    }

    [Fact]
    public async Task A_consumer_group_waits_for_the_entries_of_a_stream()
    {
        await CallTextAsync("XGROUP CREATE events g $ MKSTREAM");
        var waiting = CallTextAsync("XREADGROUP GROUP g ann BLOCK 0 STREAMS events >");
        await CallTextAsync("XADD events 1-1 f v");
        Assert.Equal("[[events [[1-1 [f v]]]]]", await waiting);
        Assert.Equal(("1", "nil"), (await CallTextAsync("XACK events g 1-1"), await CallTextAsync("XREAD BLOCK 1 STREAMS events $")));

        var page = Assert.IsType<ElementReadOutcome.Page>(await Store.GetElementsAsync("events", cancellationToken: Cancel));
        Assert.Equal("v"u8.ToArray(), Assert.Single(Assert.Single(page.Elements).Fields).Value.ToArray());
        Assert.IsType<ElementWriteOutcome.Invalid>(await Store.RemoveElementsAsync("events", [page.Elements[0].Name], Cancel));
    }

    [Fact]
    public async Task Transactions_and_scripts_stay_in_their_database()
    {
        var other = Store.InDatabase(2).WithStringsAsJson();
        await other.CreateTransaction().Set<string>("k", "v").Evaluate("redis.call('INCR', 'undeclared')", []).CommitAsync(Cancel);
        Assert.Equal("[\"v\" 1]", ReplyText(await other.CallAsync("MGET", ["k", "undeclared"], Cancel)));
        Assert.Equal(("v", "0"), (await other.GetAsync<string>("k", Cancel), await CallTextAsync("EXISTS k undeclared")));
        Assert.Throws<ArgumentException>(() => Store.CreateTransaction().Add(other.GetSet<string>("tags"), "a"));
    }

    [Fact]
    public async Task A_malformed_request_for_commands_is_invalid()
    {
        var get = ToystoreCommand.Of("GET", "k");
        var set = ToystoreCommand.Of("SET", "k", "v");
        CommandRequest[] requests =
        [
            new([]),
            new([get, set]),
            new([set]) { Database = 16 },
            new([set with { Expected = new CommandOutcome.Nothing() }]),
            new([ToystoreCommand.Of("SET", "", "v")]),
            new([set, get with { Expected = new CommandOutcome.Many([]) }]) { IsTransaction = true },
            new([set, get with { ContentType = "text/plain" }]) { IsTransaction = true },
            new([set with { ContentType = "a\r\nb" }]) { IsTransaction = true },
        ];
        foreach (var request in requests)
        {
            Assert.IsType<CommandOutcome.Invalid>(await Store.RunAsync(request, Cancel));
        }

        Assert.False(await Store.ExistsAsync("k", Cancel));
    }

    [Fact]
    public async Task A_transaction_does_not_bypass_a_wrapper_of_an_earlier_release()
    {
        var transaction = new PrefixedCommands(Store).CreateTransaction().Set("k", "v");
        var error = await Assert.ThrowsAsync<ToystoreException>(() => transaction.CommitAsync(Cancel).AsTask());
        Assert.Contains("Override RunAsync", error.Message, StringComparison.Ordinal);
        Assert.False(await Store.ExistsAsync("k", Cancel));
    }

    private static string ReplyText(CommandOutcome reply) =>
        reply switch
        {
            CommandOutcome.Nothing => "nil",
            CommandOutcome.Number(var number) => $"{number}",
            CommandOutcome.Many(var items) => $"[{string.Join(' ', items.Select(ReplyText))}]",
            CommandOutcome.Invalid(var problem) => problem,
            _ => $"{reply}",
        };

    private async Task<string> CallTextAsync(string command)
    {
        var words = command.Split(' ');
        return ReplyText(await Store.CallAsync(words[0], words[1..], Cancel));
    }

    private sealed class PrefixedCommands(IToystore inner) : DelegatingToystore(inner)
    {
        public override ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default) =>
            base.ExecuteAsync(command with { Key = $"tenant:{command.Key}" }, cancellationToken);
    }
}
