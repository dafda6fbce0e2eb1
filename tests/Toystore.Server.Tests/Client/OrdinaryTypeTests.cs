using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Toystore.Tests.Client;

/// <summary>The types and JSON options that applications usually have come back whole, or the write throws.</summary>
public sealed partial class OrdinaryTypeTests
{
    private readonly InMemoryToystore _store = new();

    private interface IRule;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, JsonIgnoreCondition.Never)]
    [InlineData(false, JsonIgnoreCondition.WhenWritingDefault)]
    [InlineData(true, JsonIgnoreCondition.Never)]
    [InlineData(true, JsonIgnoreCondition.WhenWritingNull)]
    public async Task An_ordinary_object_comes_back_as_a_value_after_an_update_and_as_a_job(bool isGenerated, JsonIgnoreCondition condition)
    {
        var options = new JsonSerializerOptions(JsonSerializerDefaults.Web)
        {
            DefaultIgnoreCondition = condition,
            TypeInfoResolver = isGenerated ? OrdinaryJson.Default : null,
        };
        var store = _store.WithJsonOptions(options);
        var order = new Order("17", new Money(9.9m, "EUR"), null)
        {
            Number = 3,
            Tags = ["a"],
            Prices = new() { [DayOfWeek.Monday] = [null, new Money(1, "NOK")] },
            Pet = new TaggedDog("rex", 4),
            Notes = { "fragile" },
        };
        await store.SetAsync("k", order, cancellationToken: Cancel);
        await store.UpdateAsync<Order>("k", static same => same!, cancellationToken: Cancel);
        await store.GetWorkQueue<Order>("q").EnqueueAsync(order, cancellationToken: Cancel);
        await using var job = await store.GetWorkQueue<Order>("q").TryReceiveAsync(cancellationToken: Cancel);
        Assert.Equal(JsonSerializer.Serialize(order), JsonSerializer.Serialize(await store.GetAsync<Order>("k", Cancel)));
        Assert.Equal(JsonSerializer.Serialize(order), JsonSerializer.Serialize(job?.Value));
    }

    [Fact]
    public async Task A_private_setter_of_a_collection_that_cannot_be_created_leaves_the_value_readable()
    {
        await _store.SetAsync("k", new Post("a b"), cancellationToken: Cancel);
        var post = await _store.GetAsync<Post>("k", Cancel);
        Assert.Equal(["a", "b"], post!.Words);
        Assert.Equal((2, 1), (post.Distinct.Count, post.Rules.Count));
        await RefusedAsync(new Post("a b").Censor(), "without Words");
    }

    [Fact]
    public async Task A_derived_type_without_a_discriminator_is_refused_where_it_would_come_back_as_its_base()
    {
        await RefusedAsync<Animal>(new Dog("rex", 4), "without Legs.", "discriminator");
        await RefusedAsync<List<Animal>>([new Dog("rex", 4)], "without Legs.");
        await _store.SetAsync<List<Animal>>("k", [new("tom"), new TaggedDog("rex", 4)], cancellationToken: Cancel);
        await _store.SetAsync<object>("k", new Dog("rex", 4), cancellationToken: Cancel);
        Assert.Equal(new("rex", 4), await _store.GetAsync<Dog>("k", Cancel));
    }

    [Fact]
    public async Task A_job_needs_no_discriminator_since_it_records_its_type()
    {
        foreach (var queue in new[] { _store.GetWorkQueue<Animal>("q"), _store.GetWorkQueue("q", OrdinaryJson.Default.Animal) })
        {
            await queue.EnqueueAsync(new Dog("rex", 4), cancellationToken: Cancel);
            await using var job = await queue.ReceiveAsync(Cancel);
            Assert.Equal(new Dog("rex", 4), job.Value);
            await job.CompleteAsync(Cancel);
        }
    }

    [Fact]
    public async Task An_update_of_a_derived_type_leaves_it_readable_as_its_base()
    {
        await _store.SetAsync<Animal>("k", new TaggedDog("rex", 4), cancellationToken: Cancel);
        await _store.UpdateAsync<TaggedDog>("k", static dog => dog! with { Legs = 3 }, cancellationToken: Cancel);
        Assert.Equal(new TaggedDog("rex", 3), await _store.GetAsync<Animal>("k", Cancel));
    }

    [Fact]
    public async Task An_update_keeps_a_derived_type_that_only_a_newer_version_has()
    {
        await _store.SetAsync("k", """{"$type":"cat","name":"tom","lives":9}""", cancellationToken: Cancel);
        await _store.UpdateAsync<Animal>("k", static animal => animal! with { Name = "kit" }, cancellationToken: Cancel);
        Assert.Equal("""{"$type":"cat","name":"kit","lives":9}""", await _store.GetStringAsync("k", Cancel));
        await _store.UpdateAsync<Animal>("k", static _ => new TaggedDog("rex", 4), cancellationToken: Cancel);
        Assert.Equal("""{"$type":"dog","legs":4,"name":"rex"}""", await _store.GetStringAsync("k", Cancel));
    }

    [Fact]
    public async Task A_transaction_keeps_newer_members_of_a_struct_that_it_has_read_as_nullable()
    {
        await _store.SetAsync("k", """{"amount":1,"currency":"EUR","fee":2}""", cancellationToken: Cancel);
        await _store.TransactAsync(
            async transaction =>
            {
                var money = await transaction.GetAsync<Money?>("k", Cancel) ?? default;
                transaction.Set("k", money with { Amount = 5 });
            },
            Cancel
        );
        Assert.Equal("""{"amount":5,"currency":"EUR","fee":2}""", await _store.GetStringAsync("k", Cancel));
    }

    [Fact]
    public async Task A_stack_is_refused_if_it_would_come_back_upside_down()
    {
        await RefusedAsync(new Stack<int>([1, 2]), "reverse order");
        await RefusedAsync(new { Undo = ImmutableStack.Create(1, 2) }, "reverse order");
        await _store.SetAsync("k", new Stack<int>([1]), cancellationToken: Cancel);
        await _store.SetAsync<IEnumerable<int>>("k", new Stack<int>([1, 2]), cancellationToken: Cancel);
    }

    private async Task RefusedAsync<T>(T value, params string[] words)
    {
        var refusal = await Assert.ThrowsAsync<ArgumentException>(async () => await _store.SetAsync("k", value, cancellationToken: Cancel));
        Assert.All(words, each => Assert.Contains(each, refusal.Message, StringComparison.Ordinal));
    }

    private readonly record struct Money(decimal Amount, string Currency);

    private sealed record Order(string Id, Money? Total, string? Coupon)
    {
        public required int Number { get; init; }

        public ImmutableArray<string> Tags { get; init; }

        public Dictionary<DayOfWeek, List<Money?>>? Prices { get; set; }

        public Animal? Pet { get; set; }

        public List<string> Notes { get; private set; } = [];

        public DateOnly? ShippedOn { get; set; }

        public bool IsFree => Total is null;

        [JsonIgnore]
        public Func<int>? Callback { get; set; }

        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Others { get; set; }
    }

    [JsonPolymorphic(IgnoreUnrecognizedTypeDiscriminators = true)]
    [JsonDerivedType(typeof(Dog))]
    [JsonDerivedType(typeof(TaggedDog), "dog")]
    private record Animal(string Name);

    private sealed record Dog(string Name, int Legs) : Animal(Name);

    private sealed record TaggedDog(string Name, int Legs) : Animal(Name);

    private sealed class NoRule : IRule;

    private sealed class Post(string text)
    {
        public string Text { get; } = text;

        public ReadOnlyCollection<string> Words { get; private set; } = new(text.Split(' '));

        public FrozenSet<string> Distinct { get; private set; } = text.Split(' ').ToFrozenSet();

        public List<IRule> Rules { get; private set; } = [new NoRule()];

        public Post Censor()
        {
            Words = new([]);
            return this;
        }
    }

    [JsonSerializable(typeof(Order))]
    private sealed partial class OrdinaryJson : JsonSerializerContext;
}
