using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Toystore.Client;

namespace Toystore.Tests.Client;

/// <content>Values and calls that could lose data without a trace.</content>
public abstract partial class TypedApiTests
{
    private interface IMarked;

    [Fact]
    public async Task Tuples_round_trip_in_every_typed_call()
    {
        var order = new Order("ann", (3, 4.5m), (1, ("nested", 2)));
        await Store.SetAsync("order", order, cancellationToken: Cancel);
        Assert.Equal(order, await Store.GetAsync<Order>("order", Cancel));
        await Store.SetAsync("long", (1, 2, 3, 4, 5, 6, 7, 8, 9), cancellationToken: Cancel);
        Assert.Equal((1, 2, 3, 4, 5, 6, 7, 8, 9), await Store.GetAsync<(int, int, int, int, int, int, int, int, int)>("long", Cancel));
        await Store.SetAsync<object>("boxed", (1, "a"), cancellationToken: Cancel);
        Assert.Equal("""{"item1":1,"item2":"a"}""", await Store.GetStringAsync("boxed", Cancel));

        var set = Store.GetSet<(int, int)>("set");
        await Store.CreateTransaction().Add(set, (1, 2)).Add(set, (3, 4)).CommitAsync(Cancel);
        Assert.Equal(2, await set.CountAsync(Cancel));
        var queue = Store.GetWorkQueue("q", MistakeJson.Default.Order);
        await queue.EnqueueAsync(order, cancellationToken: Cancel);
        Assert.Equal(order, (await queue.ReceiveAsync(Cancel)).Value);
    }

    [Fact]
    public async Task A_value_of_which_nothing_would_be_stored_is_refused_with_the_remedy()
    {
        await RefusedAsync(new OnlyFields { Count = 1 }, "without Count. Use properties");
        await RefusedAsync<object>(new OnlyFields { Count = 1 }, "without Count. Use properties");
        await RefusedAsync<IMarked>(new Marked("ann"), "without To. It is stored as IMarked, so add [JsonDerivedType]");
        Assert.False(await Store.ExistsAsync("k", Cancel));

        await Store.SetAsync("k", new Tick(), cancellationToken: Cancel);
        await Store.SetAsync("k", new Dictionary<string, int>(), cancellationToken: Cancel);

        async Task RefusedAsync<T>(T value, string words)
        {
            var refusal = await Assert.ThrowsAsync<ArgumentException>(async () =>
                await Store.SetAsync("k", value, cancellationToken: Cancel)
            );
            Assert.Contains(words, refusal.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_value_that_loses_a_part_keeps_its_bytes_and_is_warned_of_once()
    {
        var logger = new FakeLogger();
        IHasOrigin.Of(Store)!.Logger = logger;

        // Equal options share their contracts, and so their warnings.
        var store = Store.WithJsonOptions(new(JsonSerializerDefaults.Web) { TypeInfoResolver = new DefaultJsonTypeInfoResolver() });
        for (var time = 0; time < 2; time++)
        {
            await store.SetAsync("partly", new Partly { Field = 1 }, cancellationToken: Cancel);
            await store.SetAsync<List<Animal>>("derived", [new Dog("rex", 4)], cancellationToken: Cancel);
            await store.SetAsync(
                "whole",
                new { Order = new Order("ann", (1, 2), null), Pair = KeyValuePair.Create(1, new Tick()) },
                cancellationToken: Cancel
            );
        }

        await store.SetAsync("generated", [new OnlyFields()], new MistakeJson(new()).OnlyFieldsArray, cancellationToken: Cancel);
        Assert.Equal("""{"kept":0,"fixed":7,"items":[],"computed":1}""", await store.GetStringAsync("partly", Cancel));
        Assert.Equal(
            ["Field, Items, Fixed", "Legs", "Count"],
            logger.Collector.GetSnapshot().Select(static record => record.GetStructuredStateValue("Members"))
        );
    }

    [Fact]
    public async Task A_transaction_refuses_the_queue_of_another_cluster_and_takes_that_of_a_wrapper_or_a_second_client()
    {
        var foreign = Store.CreateTransaction().Set("order", "1").Enqueue(new InMemoryToystore().GetWorkQueue<string>("q"), "a");
        await Assert.ThrowsAsync<ArgumentException>(async () => await foreign.CommitAsync(Cancel));
        Assert.False(await Store.ExistsAsync("order", Cancel));

        using var second = _node is null
            ? null
            : new ToystoreHttpClient(ToystoreHttpOptions.Parse($"{_node.ConnectionString},timeout=00:01:00"));
        var same = (second ?? Store).WithStringsAsJson().GetWorkQueue<string>("q");
        await Store.CreateTransaction().Enqueue(same, "a").CommitAsync(Cancel);
        Assert.Equal(1, (await same.GetCountsAsync(Cancel)).Ready);
    }

    [Fact]
    public async Task Whatever_is_too_large_says_so_and_names_its_limit()
    {
        var large = new byte[(16 << 20) + 1];
        await TooLargeAsync(Store.GetWorkQueue<byte[]>("q").EnqueueAsync(large, cancellationToken: Cancel).AsTask(), "16777216 bytes.");
        await TooLargeAsync(Store.CreateTransaction().Set("k", large).CommitAsync(Cancel).AsTask(), "16777216 bytes. (in SET k)");
        await TooLargeAsync(Store.CallAsync("SETRANGE", ["k", 1 << 25, "x"], Cancel).AsTask(), "16777216 bytes.");
        var many = Enumerable.Range(0, 50_000).Aggregate(Store.CreateTransaction(), static (all, number) => all.Set($"{{t}}{number}", "v"));
        await TooLargeAsync(many.CommitAsync(Cancel).AsTask(), ".");
        List<ReadOnlyMemory<byte>> names = [.. Enumerable.Range(0, 5001).Select(static number => BitConverter.GetBytes(number))];
        var tooMany = new ElementWriteOutcome.NotDone(
            NotDoneReason.TooLarge,
            "A write has at most 5000 elements. This one has 5001. Split it."
        );
        List<CollectionElement> elements = [.. names.Select(static name => new CollectionElement(name))];
        Assert.Equal(tooMany, await Store.AddElementsAsync("s", CollectionType.Set, elements, cancellationToken: Cancel));
        Assert.Equal(tooMany, await Store.RemoveElementsAsync("s", names, Cancel));

        static async Task TooLargeAsync(Task call, string ending)
        {
            var refusal = await Assert.ThrowsAsync<ToystoreException>(() => call);
            Assert.Equal(ToystoreError.TooLarge, refusal.Reason);
            Assert.EndsWith(ending, refusal.Message, StringComparison.Ordinal);
        }
    }

    private sealed record Order(string User, (int Count, decimal Price) Line, (int, (string, int))? Extra);

    private sealed record Tick;

    private sealed record Marked(string To) : IMarked;

    private record Animal(string Name);

    private sealed record Dog(string Name, int Legs) : Animal(Name);

    private sealed class OnlyFields
    {
        public int Count;
    }

    private sealed class Partly
    {
        public int Field;

        public int Kept { get; set; }

        private int _fixed = 7;

        public int Fixed
        {
            get => _fixed;
            private set => _fixed = Math.Abs(value);
        }

        public List<int> Items { get; } = [];

        public int Computed => Kept + 1;

        [JsonIgnore]
        public int Ignored { get; private set; }
    }

    [JsonSerializable(typeof(Order))]
    [JsonSerializable(typeof(OnlyFields[]))]
    private sealed partial class MistakeJson : JsonSerializerContext;
}
