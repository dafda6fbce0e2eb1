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
        var queue = await WithJobsAsync(json, json);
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
        var queue = await WithJobsAsync(json);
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

    private async Task<WorkQueue<Refund>> WithJobsAsync(params string[] payloads)
    {
        var queue = _store.GetWorkQueue<Refund>("q");
        foreach (var json in payloads)
        {
            var job = queue.Prepare(new Refund("", 0), null) with { Payload = System.Text.Encoding.UTF8.GetBytes(json) };
            await queue.Commands.EnqueueAsync(job, keepsReceipt: false, Cancel);
        }

        return queue;
    }

    private sealed record Refund(string OrderId, decimal Total, Mail? Mail = null, Way[]? Ways = null);

    private sealed record Letter(string To);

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
