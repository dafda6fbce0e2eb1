using System.Text.Json;
using System.Text.Json.Serialization;
using Toystore.Queues;

namespace Toystore.Tests.Queues;

/// <summary>Jobs that wait while their class changes.</summary>
public sealed class RenamedMemberTests
{
    private readonly InMemoryToystore _store = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("""{"orderId":"1","amount":9.9}""", "amount", "total")]
    [InlineData("""{"orderId":"1","total":9.9,"mail":{"address":"ann"}}""", "address", "to")]
    [InlineData("""{"orderId":"1","total":9.9,"ways":[{"kind":"card","pan":"4"}]}""", "pan", "number")]
    [InlineData("""{"orderId":"1","total":9.9,"ways":[{"kind":2,"account":"4"}]}""", "account", "iban")]
    public async Task Every_job_with_a_renamed_member_is_dead_lettered_with_both_names(string json, string stored, string missing)
    {
        var queue = await WithJobsAsync(new Refund("", 0), json, json);
        Assert.Null(await queue.TryReceiveAsync(cancellationToken: Cancel));
        var letters = await queue.DeadLettersAsync(Cancel).ToListAsync(Cancel);
        Assert.Equal(2, letters.Count);
        Assert.All(letters, letter => Assert.Matches($"has \"{stored}\", .* lacks \"{missing}\".*JsonPropertyName", letter.Error));
    }

    [Theory]
    [InlineData("""{"orderId":"1"}""")]
    [InlineData("""{"orderId":"1","total":9.9,"removed":1}""")]
    [InlineData("""{"orderId":"1","total":9.9,"mail":{},"ways":[{"kind":"card"},{"kind":2,"iban":"4","removed":1}]}""")]
    public async Task A_job_runs_if_members_were_only_added_or_only_removed(string json)
    {
        var queue = await WithJobsAsync(new Refund("", 0), json);
        await using var job = await queue.TryReceiveAsync(cancellationToken: Cancel);
        Assert.Equal("1", job?.Value.OrderId);
    }

    [Fact]
    public async Task A_missing_settable_property_does_not_fail_a_value()
    {
        await _store.SetAsync("k", new { Address = "ann" }, cancellationToken: Cancel);
        Assert.NotNull(await _store.GetAsync<Mail>("k", Cancel));
    }

    [Fact]
    public async Task A_rename_is_found_in_lists_that_preserve_references()
    {
        var store = _store.WithJsonOptions(new(JsonSerializerDefaults.Web) { ReferenceHandler = ReferenceHandler.Preserve });
        await store.SetAsync("k", new[] { new { Address = "ann" } }.ToList(), cancellationToken: Cancel);
        var json = (await store.GetAsync<JsonElement>("k", Cancel)).GetRawText();
        Assert.Contains("$values", json, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ToystoreException>(async () => await store.GetAsync<List<Letter>>("k", Cancel));
    }

    [Fact]
    public async Task A_null_that_the_options_leave_out_does_not_make_an_added_member_a_rename_of_a_value()
    {
        var store = _store.WithJsonOptions(
            new(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull }
        );
        await store.SetAsync("k", """{"name":"ann","phone":"1","added":1}""", cancellationToken: Cancel);
        await store.UpdateAsync<Customer>("k", static old => old! with { Phone = null }, cancellationToken: Cancel);
        Assert.Equal("""{"name":"ann","added":1}""", await store.GetStringAsync("k", Cancel));
        Assert.Equal(new("ann", null, null), await store.GetAsync<Customer>("k", Cancel));

        await store.SetAsync("k", """{"surname":"ann","age":3}""", cancellationToken: Cancel);
        await Assert.ThrowsAsync<ToystoreException>(async () => await store.GetAsync<Customer>("k", Cancel));
    }

    [Fact]
    public async Task A_member_that_is_marked_as_left_out_does_not_make_an_added_member_a_rename_of_a_job()
    {
        var queue = await WithJobsAsync(new Notice("ann"), """{"to":"ann","added":1}""");
        await using var job = await queue.TryReceiveAsync(cancellationToken: Cancel);
        Assert.Equal(new("ann"), job?.Value);
    }

    [Fact]
    public async Task A_member_that_may_be_left_out_is_needed_if_nothing_else_is_stored()
    {
        var queue = await WithJobsAsync(new Ping(null), """{"address":"ann"}""", "{}");
        Assert.Single(await queue.DrainAsync());
        await _store.SetAsync("k", new { Address = "ann" }, cancellationToken: Cancel);
        await Assert.ThrowsAsync<ToystoreException>(async () => await _store.GetAsync<Ping>("k", Cancel));
    }

    [Fact]
    public async Task Extension_data_hides_no_rename()
    {
        var queue = await WithJobsAsync(new Payout(0), """{"amount":5}""", """{"total":7,"added":1}""");
        Assert.Equal([7], (await queue.DrainAsync()).Select(static job => job.Value.Total));
        await _store.SetAsync("k", new { Amount = 5 }, cancellationToken: Cancel);
        await Assert.ThrowsAsync<ToystoreException>(async () => await _store.GetAsync<Payout>("k", Cancel));
    }

    [Fact]
    public async Task A_type_may_take_a_former_member_from_its_extension_data()
    {
        var queue = await WithJobsAsync(new MigratingPayout(), """{"amount":5}""");
        Assert.Equal([5], (await queue.DrainAsync()).Select(static job => job.Value.Total));
    }

    private async Task<WorkQueue<T>> WithJobsAsync<T>(T sample, params string[] payloads)
    {
        var queue = _store.GetWorkQueue<T>("q");
        foreach (var json in payloads)
        {
            var job = queue.Prepare(sample, null) with { Payload = System.Text.Encoding.UTF8.GetBytes(json) };
            await queue.Commands.EnqueueAsync(job, keepsReceipt: false, Cancel);
        }

        return queue;
    }

    private sealed record Refund(string OrderId, decimal Total, Mail? Mail = null, Way[]? Ways = null);

    private sealed record Letter(string To);

    private sealed record Customer(string Name, string? Phone, int? Age);

    private sealed record Ping([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? To);

    private sealed record Notice(string To)
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Copy { get; set; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsUrgent { get; set; }
    }

    private sealed record Payout(int Total)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Others { get; set; }
    }

    private sealed class MigratingPayout : IJsonOnDeserialized
    {
        public int Total { get; set; }

        [JsonExtensionData]
        public Dictionary<string, JsonElement> Others { get; set; } = [];

        public void OnDeserialized() => Total = Others["amount"].GetInt32();
    }

    private sealed class Mail
    {
        public string? To { get; set; }
    }

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Card), "card")]
    [JsonDerivedType(typeof(Transfer), 2)]
    private abstract record Way;

    private sealed record Card(string Number) : Way;

    private sealed record Transfer(string Iban) : Way;
}
