using System.Net;
using Toystore.EndToEnd.Processes;
using Toystore.Queues;

namespace Toystore.EndToEnd.Queues;

/// <summary>The program in <c>samples/Orders</c>.</summary>
public sealed class OrdersSampleTests : RealProcessTests
{
    [Fact]
    public async Task An_order_is_placed_once_and_shipped_and_a_flood_is_refused()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { Durability = "os" });
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{FreePorts.Take(1)[0]}") };
        string[] words = [Dotnet.OrdersDll, "--urls", $"{http.BaseAddress}", "--ConnectionStrings:store", cluster[1].HttpAddress];
        var app = Keep(RunningProcess.Start(Dotnet.Host, words, directory: Root));
        await Polling.UntilAsync("the sample is up", () => app.Text.Contains("Application started", StringComparison.Ordinal), Cancel);
        await DrainedAsync();

        Assert.Equal(HttpStatusCode.Accepted, (await PlaceAsync(1, "tea")).StatusCode);
        Assert.Equal(HttpStatusCode.Conflict, (await PlaceAsync(1, "milk")).StatusCode);
        await DrainedAsync();
        Assert.Equal("""{"item":"tea","status":"shipped"}""", await http.GetStringAsync("/orders/1", Cancel));

        var flood = await Task.WhenAll(Enumerable.Range(2, 20).Select(id => PlaceAsync(id, "eggs")));
        Assert.Contains(flood, static answer => answer is { StatusCode: HttpStatusCode.TooManyRequests, Headers.RetryAfter: not null });

        app.Terminate();
        (await app.EndAsync(Cancel)).Expect(0);

        Task<HttpResponseMessage> PlaceAsync(int id, string item) => http.PostAsync($"/orders/{id}?item={item}", null, Cancel);

        Task DrainedAsync() =>
            Polling.UntilAsync(
                "the queue is empty",
                async () => await http.GetFromJsonAsync<WorkQueueCounts>("/shipping", Cancel) is (0, 0, 0, 0),
                Cancel
            );
    }
}
