using System.Text.Json.Serialization;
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
    public async Task A_value_that_would_lose_a_member_is_refused_with_the_remedy()
    {
        await RefusedAsync(new OnlyFields { Count = 1 }, "without Count. Use properties");
        await RefusedAsync<object>(new OnlyFields { Count = 1 }, "without Count. Use properties");
        await RefusedAsync<IMarked>(new Marked("ann"), "without To. It is stored as IMarked, so add [JsonDerivedType]");
        await RefusedAsync(new Partly { Field = 1 }, "without Field. Use properties");
        await RefusedAsync<List<Animal>>([new Dog("rex", 4)], "without Legs. It is stored as Animal");
        await RefusedAsync(new { Id = new Opaque(7) }, "without _number.");
        await RefusedAsync(new Shelf { Items = { 1 } }, "without Items.");
        await RefusedAsync(new Shelf().Label("new"), "without Labels.");
        await RefusedAsync(new Page { Total = 3 }, "without Total. Only the items");
        await Assert.ThrowsAsync<ArgumentException>(async () =>
            await Store.SetAsync("k", [new OnlyFields()], MistakeJson.Default.OnlyFieldsArray, cancellationToken: Cancel)
        );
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
    public async Task Computed_and_constant_properties_are_written_and_never_refused()
    {
        await Store.SetAsync("shelf", new Shelf(), cancellationToken: Cancel);
        await Store.SetAsync("k", new Computed(2), cancellationToken: Cancel);
        Assert.Equal(
            """{"count":2,"twice":4,"kind":"sum","cached":[2],"pet":{"name":"rex"},"raw":{}}""",
            await Store.GetStringAsync("k", Cancel)
        );
        await Store.SetAsync("k", new { Pair = KeyValuePair.Create(1, new Tick()), Clock = new Clock() }, cancellationToken: Cancel);
    }

    [Fact]
    public async Task A_generated_contract_that_can_only_write_still_writes()
    {
        await Store.SetAsync("k", new Animal("rex"), WritingJson.Default.Animal, cancellationToken: Cancel);
        Assert.Equal("""{"Name":"rex"}""", await Store.GetStringAsync("k", Cancel));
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
    }

    private readonly struct Opaque(int number)
    {
        private readonly int _number = number;

        public override string ToString() => $"{_number}";
    }

    private sealed class Shelf
    {
        private readonly List<string> _labels = [];

        public List<int> Items { get; } = [];

        public IReadOnlyList<string> Labels => _labels;

        public Shelf Label(string label)
        {
            _labels.Add(label);
            return this;
        }
    }

    private sealed class Page : List<int>
    {
        public int Total { get; set; }
    }

    private sealed class Computed(int count)
    {
        public int Count { get; } = count;

        public int Twice { get; } = 2 * count;

        public string Kind { get; } = "sum";

        public int[] Cached => field ??= [Count];

        public Animal Pet => new Dog("rex", Count);

        public OnlyFields Raw => new() { Count = Count };
    }

    private sealed class Clock
    {
        private int _ticks;

        public int Now => ++_ticks;
    }

    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Serialization)]
    [JsonSerializable(typeof(Animal))]
    private sealed partial class WritingJson : JsonSerializerContext;

    [JsonSerializable(typeof(Order))]
    [JsonSerializable(typeof(OnlyFields[]))]
    private sealed partial class MistakeJson : JsonSerializerContext;
}
