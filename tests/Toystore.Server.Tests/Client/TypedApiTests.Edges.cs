using System.Text.Json;
using System.Text.Json.Serialization;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Storage;
using Toystore.Tests.Released;

namespace Toystore.Tests.Client;

/// <content>Special arguments, limits, and data of the wrong type.</content>
public abstract partial class TypedApiTests
{
    [Fact]
    public async Task A_converter_that_leaves_a_string_unchanged_finds_the_members_that_were_stored_raw()
    {
        await Store.GetSet<string>("names").AddAsync("ann", Cancel);
        var names = Store.WithJsonOptions(new JsonSerializerOptions { Converters = { new TrimmingConverter() } }).GetSet<string>("names");
        Assert.True(await names.RemoveAsync("ann", Cancel));
        string[] tricky = ["", "\"q\"", "17", "null"];
        foreach (var name in tricky)
        {
            await names.AddAsync(name, Cancel);
        }

        Assert.Equal(tricky, (await names.AllAsync(Cancel).ToListAsync(Cancel)).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_converter_for_strings_applies_to_values_elements_and_messages()
    {
        const string Hidden = "\"NDExMQ==\"";
        var store = Store.WithJsonOptions(new JsonSerializerOptions { Converters = { new HidingConverter() } });
        await store.SetAsync<string>("set", "4111", cancellationToken: Cancel);
        await store.SetManyAsync<string>([new("many", "4111")], cancellationToken: Cancel);
        await store.UpdateAsync<string>("updated", static _ => "4111", cancellationToken: Cancel);
        foreach (var key in (string[])["set", "many", "updated"])
        {
            Assert.Equal((Hidden, "4111"), (await Store.GetStringAsync(key, Cancel), await store.GetAsync<string>(key, Cancel)));
        }

        await store.GetQueue<string>("list").EnqueueAsync("4111", Cancel);
        await Store.GetQueue<string>("list").EnqueueAsync("5500", Cancel);
        Assert.Equal([Hidden, "5500"], await Store.GetQueue<string>("list").AllAsync(Cancel).ToListAsync(Cancel));
        Assert.Equal(["4111", "5500"], await store.GetQueue<string>("list").AllAsync(Cancel).ToListAsync(Cancel));

        await using var messages = await Store.SubscribeAsync<string>("cards", Cancel);
        await store.PublishAsync("cards", "4111", Cancel);
        Assert.Equal(Hidden, await messages.FirstAsync(Cancel));

        await Store.WithStringsAsJson().SetAsync<string>("damaged", "not base64!", cancellationToken: Cancel);
        await AssertFailsAsync(ToystoreError.WrongType, "damaged", store.GetAsync<string>("damaged", Cancel).AsTask());
    }

    [Fact]
    public async Task A_value_without_a_content_type_is_binary()
    {
        await Store.PutAsync("k", new Value("\"AQID\""u8.ToArray()), cancellationToken: Cancel);
        Assert.Equal("\"AQID\""u8.ToArray(), await Store.GetAsync<byte[]>("k", Cancel));
        Assert.Equal([1, 2, 3], (await Store.WithStringsAsJson().GetAsync<byte[]>("k", Cancel))!);
        await Store.PutAsync("text", new Value("no JSON"u8.ToArray()), cancellationToken: Cancel);
        await AssertFailsAsync(ToystoreError.WrongType, "text", Store.GetAsync<JsonElement>("text", Cancel).AsTask());
        await AssertFailsAsync(ToystoreError.WrongType, "text", Store.IncrementAsync("text", 1, Cancel).AsTask());
    }

    [Fact]
    public async Task A_special_expiry_means_the_same_in_every_call()
    {
        const long Never = -1;
        const long Gone = -2;
        (TimeSpan, long)[] cases =
        [
            (Timeout.InfiniteTimeSpan, Never),
            (TimeSpan.MaxValue, Never),
            (TimeSpan.Zero, Gone),
            (TimeSpan.FromSeconds(-1), Gone),
            (TimeSpan.MinValue, Gone),
        ];
        string[] keys = ["text", "object", "many", "updated"];
        var set = Store.GetSet<int>("set");
        foreach (var (expiry, ttl) in cases)
        {
            await Store.SetManyAsync(keys.Select(static key => KeyValuePair.Create(key, 0)), TimeSpan.FromHours(1), Cancel);
            await set.AddAsync(1, Cancel);
            await set.ExpireAsync(TimeSpan.FromHours(1), Cancel);

            await Store.SetAsync("text", "1", expiry, Cancel);
            await Store.SetAsync("object", 1, expiry, Cancel);
            await Store.SetManyAsync<int>([new("many", 1)], expiry, Cancel);
            await Store.UpdateAsync<int>("updated", _ => ObjectChange.Set(1, expiry), cancellationToken: Cancel);
            Assert.True(await set.ExpireAsync(expiry, Cancel));
            Assert.Equal(ttl == Never, await set.ExpireAsync(expiry, Cancel));
            foreach (var key in keys.Append("set"))
            {
                Assert.Equal(
                    (key, expiry, new CommandOutcome.Number(ttl)),
                    (key, expiry, await Store.ExecuteAsync(KeyCommand.Of("TTL", key), Cancel))
                );
            }
        }
    }

    [Fact]
    public async Task The_first_moment_of_the_calendar_has_passed_and_the_last_has_not()
    {
        foreach (var moment in new[] { DateTimeOffset.MinValue, DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue })
        {
            var field = new CollectionElement("f"u8.ToArray());
            await Store.SetAsync("updated", "v", cancellationToken: Cancel);
            Assert.IsType<WriteOutcome.Done>(await Store.UpdateAsync("updated", new Update.Expire(moment), null, Cancel));
            Assert.IsType<WriteOutcome.Done>(await Store.PutAsync("value", new Value(default, null, moment), null, Cancel));
            Assert.IsType<ElementWriteOutcome.Done>(
                await Store.AddElementsAsync("hash", CollectionType.Hash, [field], new() { ExpiresAt = moment }, Cancel)
            );
            Assert.IsType<ElementWriteOutcome.Done>(
                await Store.AddElementsAsync("field", CollectionType.Hash, [field with { ExpiresAt = moment }], null, Cancel)
            );
            Assert.Equal(moment == DateTimeOffset.MaxValue ? 4 : 0, await Store.KeysAsync("", Cancel).CountAsync(Cancel));
        }
    }

    [Fact]
    public async Task A_dequeue_returns_at_once_with_a_negative_timeout_and_waits_with_the_maximum()
    {
        var queue = Store.GetQueue<int>("jobs");
        Assert.False((await queue.TryDequeueAsync(TimeSpan.MinValue, Cancel)).Found);
        var waiting = queue.TryDequeueAsync(TimeSpan.MaxValue, Cancel);
        await queue.EnqueueAsync(7, Cancel);
        Assert.Equal((true, 7), await waiting);
    }

    [Fact]
    public async Task An_item_that_does_not_parse_moves_to_the_end_of_its_queue()
    {
        await Store.GetQueue<string>("jobs").EnqueueAsync("seven", Cancel);
        await Store.GetQueue<int>("jobs").EnqueueAsync(8, Cancel);
        await AssertFailsAsync(ToystoreError.WrongType, "jobs", Store.GetQueue<int>("jobs").DequeueAsync(Cancel).AsTask());
        Assert.Equal("8", $"{await Store.ExecuteAsync(KeyCommand.Of("BLMOVE", "jobs", "jobs", "LEFT", "LEFT", 1), Cancel)}");
        Assert.Equal(["8", "seven"], await Store.GetQueue<string>("jobs").AllAsync(Cancel).ToListAsync(Cancel));
    }

    [Fact]
    public async Task A_typed_watch_goes_on_after_a_value_of_another_type_and_reports_expiries()
    {
        var prefix = "toy:🧸"[..5]; // half an emoji, which must become the same bytes as in a key
        var end = DateTimeOffset.FromUnixTimeSeconds(4_000_000_000);
        await Store.SetAsync(prefix + "a", "seven", cancellationToken: Cancel);
        await using var events = Store
            .WatchAsync<int>(prefix, new() { IncludesPresentKeys = true }, Math.Max, Cancel)
            .OfType<WatchEvent.OfKey>()
            .DistinctBy(static change => change.Key)
            .GetAsyncEnumerator(Cancel);
        await events.MoveNextAsync();
        Assert.Equal("seven", $"{Assert.IsType<WatchEvent.Written>(events.Current).Values[0]}");
        await Store.PutAsync(prefix + "b", new Value("8"u8.ToArray(), null, end), cancellationToken: Cancel);
        await events.MoveNextAsync();
        Assert.Equal(new WatchEvent.Written<int>(prefix + "b", 8) { ExpiresAt = end }, events.Current);
    }

    [Fact]
    public async Task Invalid_and_cancelled_requests_write_nothing()
    {
        foreach (var timeout in new[] { TimeSpan.Zero, Timeout.InfiniteTimeSpan, TimeSpan.MaxValue })
        {
            Assert.IsType<ReadOutcome.Invalid>(await Store.GetAsync("k", new ReadOptions { Timeout = timeout }, Cancel));
            Assert.IsType<WriteOutcome.Invalid>(await Store.PutAsync("k", default, new() { Timeout = timeout }, Cancel));
            Assert.IsType<ListOutcome.Invalid>(await Store.ListAsync(new() { Timeout = timeout }, Cancel));
        }

        foreach (var quorum in (int[])[0, 4])
        {
            Assert.IsType<ReadOutcome.Invalid>(await Store.GetAsync("k", new ReadOptions { R = quorum }, Cancel));
            Assert.IsType<WriteOutcome.Invalid>(await Store.PutAsync("k", default, new() { W = quorum }, Cancel));
            Assert.IsType<ListOutcome.Invalid>(await Store.ListAsync(new() { R = quorum }, Cancel));
        }

        Assert.IsType<ReadOutcome.Invalid>(await Store.GetAsync(default, cancellationToken: Cancel));
        Assert.IsType<WriteOutcome.Invalid>(await Store.PutAsync(default, default, null, Cancel));
        Assert.IsType<ElementReadOutcome.Invalid>(await Store.GetElementsAsync(default, null, Cancel));
        Assert.IsType<WriteOutcome.Invalid>(await Store.PutAsync("k", new Value(default, new string('t', 256)), null, Cancel));
        Assert.IsType<WriteOutcome.Invalid>(await Store.PutAsync("k", default, new() { Policy = ConflictPolicy.Counters }, Cancel));
        Assert.IsType<WriteOutcome.Invalid>(await Store.UpdateAsync("k", new Update.Overwrite(-1, new byte[1]), null, Cancel));
        Assert.IsType<ListOutcome.Invalid>(await Store.ListAsync(new() { Delimiter = "/"u8.ToArray() }, Cancel));
        await Assert.ThrowsAsync<ToystoreException>(() => Store.SubscribeAsync<string>("__keyspace@0__:k", Cancel).AsTask());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            Store.SetAsync("k", "v", null, new CancellationToken(canceled: true)).AsTask()
        );
        Assert.Empty(await Store.KeysAsync("", Cancel).ToListAsync(Cancel));
    }

    [Fact]
    public async Task Values_have_16_MiB_and_keys_100_siblings_at_most()
    {
        var large = new byte[(16 << 20) + 1];
        await AssertFailsAsync(ToystoreError.TooLarge, "large", Store.SetAsync("large", large, cancellationToken: Cancel).AsTask());
        var padded = await Store.UpdateAsync("k", new Update.Overwrite(int.MaxValue, new byte[1]), null, Cancel);
        Assert.Equal(NotDoneReason.TooLarge, Assert.IsType<WriteOutcome.NotDone>(padded).Reason);
        var added = await Store.AddElementsAsync("k", CollectionType.Set, [new CollectionElement(large)], null, Cancel);
        Assert.Equal(NotDoneReason.TooLarge, Assert.IsType<ElementWriteOutcome.NotDone>(added).Reason);
        Assert.Equal(
            ToystoreError.TooLarge,
            (await Assert.ThrowsAsync<ToystoreException>(() => Store.PublishAsync("channel", large, Cancel).AsTask())).Reason
        );
        var beside = new WriteOptions { Policy = Toystore.Core.Placement.ConflictPolicy.Siblings };
        for (var sibling = 0; sibling < 100; sibling++)
        {
            Assert.IsType<WriteOutcome.Done>(await Store.PutAsync("k", default, beside, Cancel));
        }

        Assert.Equal(
            NotDoneReason.TooManySiblings,
            Assert.IsType<WriteOutcome.NotDone>(await Store.PutAsync("k", default, beside, Cancel)).Reason
        );
    }

    [Fact]
    public async Task A_listing_has_the_keys_of_one_database_in_the_order_asked_for()
    {
        string[] names = ["a/", "a/1", "a/2", "b", "c", "{t}1", "{t}2", "{t}3", "{t}4"];
        await Store.SetManyAsync(names.Select(static name => KeyValuePair.Create(name, 1)), cancellationToken: Cancel);
        await Store.InDatabase(1).SetAsync("other", 1, cancellationToken: Cancel);
        var byName = new ListOptions { Order = ListOrder.Name };
        Assert.Equal(names.OrderBy(static name => (Key)name, Comparer<Key>.Create(StoreOrder.Compare)), await ListAsync(new()));
        Assert.Equal(names, await ListAsync(byName));
        Assert.Equal(["a/", .. names[3..]], await ListAsync(byName with { Delimiter = "/"u8.ToArray(), After = "a/1" }));

        async Task<List<string>> ListAsync(ListOptions options)
        {
            var page = Assert.IsType<ListOutcome.Page>(await Store.ListAsync(options with { Limit = 1 }, Cancel));
            var rest = page.Next is null ? [] : await ListAsync(options with { After = page.Next });
            return [.. page.Entries.Select(static key => $"{key}"), .. rest];
        }
    }

    [Fact]
    public async Task An_update_can_require_that_its_key_is_unchanged()
    {
        await Store.SetAsync("n", 1, cancellationToken: Cancel);
        var read = Assert.IsType<ReadOutcome.Found>(await Store.GetAsync("n", cancellationToken: Cancel));
        var options = new WriteOptions { Precondition = new Precondition.Unchanged(read.Context) };
        Assert.IsType<WriteOutcome.Done>(await Store.UpdateAsync("n", new Update.Add(1), options, Cancel));
        Assert.IsType<WriteOutcome.PreconditionFailed>(await Store.UpdateAsync("n", new Update.Add(1), options, Cancel));
        Assert.IsType<WriteOutcome.PreconditionFailed>(await Store.UpdateAsync("n", new Update.Expire(null), options, Cancel));
    }

    [Fact]
    public async Task Using_a_key_as_another_type_has_one_reason()
    {
        await Store.SetAsync("greeting", "hello", cancellationToken: Cancel);
        await Store.GetSet<int>("tags").AddAsync(1, Cancel);
        await AssertFailsAsync(ToystoreError.WrongType, "tags", Store.GetStringAsync("tags", Cancel).AsTask());
        await AssertFailsAsync(ToystoreError.WrongType, "tags", Store.GetQueue<int>("tags").DequeueAsync(Cancel).AsTask());
        await AssertFailsAsync(ToystoreError.WrongType, "tags", Store.GetQueue<int>("tags").AllAsync(Cancel).CountAsync(Cancel).AsTask());
        await AssertFailsAsync(
            ToystoreError.WrongType,
            "greeting",
            Store.GetSet<int>("greeting").AllAsync(Cancel).CountAsync(Cancel).AsTask()
        );
    }

    private static async Task AssertFailsAsync(ToystoreError reason, string key, Task call)
    {
        var problem = await Assert.ThrowsAsync<ToystoreException>(() => call);
        Assert.Equal((reason, key, false), (problem.Reason, $"{problem.Key}", problem.MayBeDone));
        Assert.Contains(key, problem.Message, StringComparison.Ordinal);
    }

    private sealed class TrimmingConverter : JsonConverter<string>
    {
        public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetString()!.Trim();

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Trim());
    }
}
