using System.Text.Json;
using System.Text.Json.Serialization;
using Toystore.Core.Placement;
using Toystore.Tests.Released;

namespace Toystore.Tests.Client;

/// <content>Objects and text come back whole, also when another version of the application has stored them.</content>
public abstract partial class TypedApiTests
{
    private interface IRule;

    [Fact]
    public async Task Private_setters_are_filled_in_values_elements_and_jobs_also_with_a_generated_contract()
    {
        var account = new Savings().Deposit(100);
        foreach (var type in new[] { ObjectFormat.TypeOf<Savings>(Store), VersionJson.Default.Savings })
        {
            await Store.SetAsync("k", account, type, cancellationToken: Cancel);
            await Store.GetQueue("list", type).EnqueueAsync(account, Cancel);
            await Store.GetWorkQueue("q", type).EnqueueAsync(account, cancellationToken: Cancel);
            Savings?[] read =
            [
                await Store.GetAsync("k", type, Cancel),
                await Store.GetQueue("list", type).DequeueAsync(Cancel),
                (await Store.GetWorkQueue("q", type).ReceiveAsync(Cancel)).Value,
            ];
            Assert.All(read, static each => Assert.Equal((100, 1, 100), (each!.Balance, each.Last.Number, each.Amounts.Single())));
        }
    }

    [Fact]
    public async Task No_typed_call_returns_an_object_with_a_renamed_member()
    {
        var old = new { Town = "Oslo", Floor = 1 };
        await Store.SetAsync("k", old, cancellationToken: Cancel);
        var json = await Store.GetStringAsync("k", Cancel);
        await Store
            .CreateTransaction()
            .Call("HSET", "h", "f", json!)
            .Call("SADD", "s", json!)
            .Call("ZADD", "z", 1, json!)
            .Call("RPUSH", "l", json!)
            .CommitAsync(Cancel);
        await using var messages = await Store.SubscribeAsync<Address>("c", Cancel);
        await Store.PublishAsync("c", old, Cancel);
        Func<Task>[] calls =
        [
            async () => await Store.GetAsync<Address>("k", static (one, _) => one, cancellationToken: Cancel),
            async () => await Store.GetManyAsync<Address>(["k"], cancellationToken: Cancel),
            async () => await Store.UpdateAsync<Address>("k", static same => same!, cancellationToken: Cancel),
            async () => await Store.CreateTransaction().GetAsync<Address>("k", Cancel),
            async () => await Store.CreateTransaction().GetAsync(Store.GetDictionary<Address>("h"), "f", Cancel),
            async () => await Store.GetDictionary<Address>("h").AllAsync(Cancel).ToListAsync(Cancel),
            async () => await Store.GetSet<Address>("s").AllAsync(Cancel).ToListAsync(Cancel),
            async () => await Store.GetSortedSet<Address>("z").TopAsync(1, Cancel),
            async () => await Store.GetQueue<Address>("l").DequeueAsync(Cancel),
            async () => await messages.FirstAsync(Cancel),
        ];
        foreach (var call in calls)
        {
            Assert.Contains("has \"town\"", (await Assert.ThrowsAsync<ToystoreException>(call)).Message, StringComparison.Ordinal);
        }

        var changes = Store.WatchAsync<Address>("k", new() { IncludesPresentKeys = true }, cancellationToken: Cancel);
        Assert.IsType<WatchEvent.Written>(await changes.OfType<WatchEvent.OfKey>().FirstAsync(Cancel));
    }

    [Theory]
    [InlineData("""{"LINES":[],"coupon":{"a":[1]}}""", """{"lines":[{"item":"milk","count":1}],"coupon":{"a":[1]}}""")]
    [InlineData("""{"lines":[],"retired":1,"formerNote":"a"}""", """{"lines":[{"item":"milk","count":1}],"note":"a"}""")]
    [InlineData(
        """{"lines":[{"item":"tea","count":1,"gift":true}]}""",
        """{"lines":[{"item":"milk","count":1},{"item":"tea","count":1,"gift":true}]}"""
    )]
    [InlineData(
        """{"lines":[],"saved":{"a":{"item":"tea","count":1,"gift":true}}}""",
        """{"lines":[{"item":"milk","count":1}],"saved":{"a":{"item":"tea","count":1,"gift":true}}}"""
    )]
    [InlineData(
        """{"lines":[],"payment":{"$type":"card","last":{"item":"a","count":1,"x":1},"cvc":2}}""",
        """{"lines":[{"item":"milk","count":1}],"payment":{"$type":"card","last":{"item":"a","count":1,"x":1},"cvc":2}}"""
    )]
    public async Task An_update_or_a_transaction_keeps_the_members_that_its_type_lacks(string stored, string expected)
    {
        var fields = Store.GetDictionary<Basket>("h");
        await Store
            .CreateTransaction()
            .Set("update", stored)
            .Set("generated", stored)
            .Set("k", stored)
            .Call("HSET", "h", "f", stored)
            .CommitAsync(Cancel);
        await Store.UpdateAsync<Basket>("update", AddMilk, cancellationToken: Cancel);
        await Store.UpdateAsync("generated", AddMilk, VersionJson.Default.Basket, cancellationToken: Cancel);
        await Store.TransactAsync(
            async transaction =>
            {
                transaction.Set("k", AddMilk(await transaction.GetAsync<Basket>("k", Cancel)));
                transaction.Set(fields, "f", AddMilk(await transaction.GetAsync(fields, "f", Cancel)));
            },
            Cancel
        );
        var written = await Store.GetManyAsync<JsonElement>(["update", "generated", "k"], cancellationToken: Cancel);
        Assert.All(written.Values, json => Assert.Equal(expected, json.GetRawText()));
        Assert.Equal(expected, await Store.GetDictionary<string>("h").GetAsync("f", Cancel));

        static Basket AddMilk(Basket? basket) => basket! with { Lines = [new("milk", 1), .. basket.Lines] };
    }

    [Fact]
    public async Task A_changed_item_keeps_its_unknown_members_by_its_id_and_without_one_the_update_throws()
    {
        await Store.SetAsync("ids", """[{"id":1,"count":1,"gift":1},{"id":2,"count":1,"gift":2}]""", cancellationToken: Cancel);
        await Store.UpdateAsync<Numbered[]>("ids", static _ => [new(3, 1), new(2, 5)], cancellationToken: Cancel);
        Assert.Equal("""[{"id":3,"count":1},{"id":2,"count":5,"gift":2}]""", await Store.GetStringAsync("ids", Cancel));

        await Store.SetAsync("twins", """[{"id":1,"count":1,"gift":1},{"id":1,"count":2,"gift":2}]""", cancellationToken: Cancel);
        await Store.UpdateAsync<Numbered[]>("twins", static twins => twins![1..], cancellationToken: Cancel);
        Assert.Equal("""[{"id":1,"count":2,"gift":2}]""", await Store.GetStringAsync("twins", Cancel));

        const string Stored = """[{"item":"tea","count":1,"gift":true}]""";
        await Store.SetAsync("k", Stored, cancellationToken: Cancel);
        var changing = Store.UpdateAsync<BasketLine[]>("k", static lines => [lines![0] with { Count = 2 }], cancellationToken: Cancel);
        await AssertFailsAsync(ToystoreError.WrongType, "k", changing.AsTask());
        Assert.Equal(Stored, await Store.GetStringAsync("k", Cancel));
        Assert.Empty(await Store.UpdateAsync<BasketLine[]>("k", static _ => [], cancellationToken: Cancel));
    }

    [Fact]
    public async Task What_an_update_removes_or_gives_another_type_takes_its_unknown_members_along()
    {
        const string Stored = """{"lines":[],"note":"a","saved":{"a":{"item":"a","count":1,"x":1}},"payment":{"$type":"card","cvc":2}}""";
        await Store.SetAsync("k", Stored, cancellationToken: Cancel);
        await Store.UpdateAsync<Basket>("k", static _ => new([]) { Saved = [], Payment = new Cash() }, cancellationToken: Cancel);
        Assert.Equal("""{"lines":[],"saved":{},"payment":{"$type":"cash"}}""", await Store.GetStringAsync("k", Cancel));
    }

    [Fact]
    public async Task A_merge_keeps_the_unknown_members_of_all_siblings_and_throws_if_they_disagree()
    {
        await AddSiblingAsync("""{"lines":[],"a":1}""");
        await AddSiblingAsync("""{"lines":[],"b":2}""");
        await MergeAsync();
        var merged = await Store.GetAsync<JsonElement>("k", Cancel);
        Assert.Equal((1, 2), (merged.GetProperty("a").GetInt32(), merged.GetProperty("b").GetInt32()));
        await AddSiblingAsync("""{"lines":[],"b":3}""");
        await AssertFailsAsync(ToystoreError.WrongType, "k", MergeAsync());

        Task MergeAsync() => Store.UpdateAsync<Basket>("k", static same => same!, static (one, _) => one, Cancel).AsTask();

        async Task AddSiblingAsync(string json) =>
            await Store.PutAsync(
                "k",
                new Value(System.Text.Encoding.UTF8.GetBytes(json)),
                new() { Policy = ConflictPolicy.Siblings },
                Cancel
            );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_overloads_for_text_use_the_converter_for_strings_and_still_read_raw_text(bool isGenerated)
    {
        var store = Store.WithJsonOptions(
            new() { Converters = { new HidingConverter() }, TypeInfoResolver = isGenerated ? VersionJson.Default : null }
        );
        await store.SetAsync("set", "4111", cancellationToken: Cancel);
        await store.TryAddAsync("added", "4111", cancellationToken: Cancel);
        await store.CreateTransaction().Set("committed", "4111").CommitAsync(Cancel);
        await Store.SetAsync("raw", "4111", cancellationToken: Cancel);
        await Store.IncrementAsync("counted", 4111, Cancel);
        foreach (var key in (string[])["set", "added", "committed", "raw", "counted"])
        {
            Assert.Equal(key is "raw" or "counted" ? "4111" : "\"NDExMQ==\"", await Store.GetStringAsync(key, Cancel));
            Assert.Equal("4111", await store.GetStringAsync(key, Cancel));
            Assert.True((await store.CreateTransaction().IfEquals(key, "4111").Set("x", "1").CommitAsync(Cancel)).IsCommitted);
            Assert.False((await store.CreateTransaction().IfEquals(key, "5500").Set("x", "1").CommitAsync(Cancel)).IsCommitted);
        }

        await Store.SetAsync("object", new Tick(), cancellationToken: Cancel);
        Assert.Equal("{}", await store.GetStringAsync("object", Cancel));
        await Store.WithStringsAsJson().SetAsync<string>("damaged", "not base64!", cancellationToken: Cancel);
        await AssertFailsAsync(ToystoreError.WrongType, "damaged", store.GetStringAsync("damaged", Cancel).AsTask());
    }

    [Theory]
    [InlineData("é <b>")]
    [InlineData("\"quoted\"")]
    [InlineData("null")]
    public async Task Text_that_the_converter_leaves_unchanged_is_stored_raw(string text)
    {
        var store = Store.WithJsonOptions(new() { Converters = { new TrimmingConverter() } });
        await store.SetAsync("k", text, cancellationToken: Cancel);
        Assert.Equal((text, text), (await Store.GetStringAsync("k", Cancel), await store.GetStringAsync("k", Cancel)));
    }

    [Fact]
    public async Task Bytes_that_are_not_UTF_8_are_not_returned_as_text()
    {
        byte[] bytes = [0xff, 1];
        await Store.CreateTransaction().Set("k", bytes).Call("SADD", "s", bytes).Call("HSET", "h", bytes, "v").CommitAsync(Cancel);
        await AssertFailsAsync(ToystoreError.WrongType, "k", Store.GetStringAsync("k", Cancel).AsTask());
        await AssertFailsAsync(ToystoreError.WrongType, "k", Store.GetAsync<string>("k", Cancel).AsTask());
        await AssertFailsAsync(ToystoreError.WrongType, "s", Store.GetSet<string>("s").AllAsync(Cancel).CountAsync(Cancel).AsTask());
        await AssertFailsAsync(ToystoreError.WrongType, "h", Store.GetDictionary<string>("h").AllAsync(Cancel).CountAsync(Cancel).AsTask());
    }

    private abstract class Account
    {
        public int Balance { get; private set; }

        protected void Add(int amount) => Balance += amount;
    }

    private sealed class Savings : Account
    {
        public Booking Last { get; private set; }

        public int[] Amounts { get; internal set; } = [];

        public IRule Rule { get; private set; } = new NoRule();

        public Savings Deposit(int amount)
        {
            Add(amount);
            Last = Last.Next();
            Amounts = [.. Amounts, amount];
            return this;
        }
    }

    private sealed class NoRule : IRule;

    private struct Booking
    {
        public int Number { get; private set; }

        public readonly Booking Next() => new() { Number = Number + 1 };
    }

    private sealed record BasketLine(string Item, int Count);

    private sealed record Numbered(int Id, int Count);

    [JsonDerivedType(typeof(Card), "card")]
    [JsonDerivedType(typeof(Cash), "cash")]
    private abstract record Payment;

    private sealed record Card(BasketLine? Last = null) : Payment;

    private sealed record Cash : Payment;

    private sealed record Basket(BasketLine[] Lines)
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Note { get; set; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public Dictionary<string, BasketLine>? Saved { get; set; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public Payment? Payment { get; set; }

        [JsonIgnore]
        public int Retired { get; set; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? FormerNote
        {
            get => null;
            set => Note = value;
        }
    }

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(Savings))]
    [JsonSerializable(typeof(Basket))]
    private sealed partial class VersionJson : JsonSerializerContext;
}
