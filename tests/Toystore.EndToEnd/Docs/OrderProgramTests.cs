using System.Net;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Docs;

/// <summary>The program in the README.</summary>
[Smoke]
public sealed class OrderProgramTests : RealProcessTests
{
    [Fact]
    public async Task An_order_is_shipped_once_and_its_repetition_gets_409()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { Durability = "os" });
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{FreePorts.Take(1)[0]}") };
        string[] words = [Dotnet.ReadmeProgramDll, "--urls", $"{http.BaseAddress}", "--ConnectionStrings:store", cluster[1].HttpAddress];
        var app = Keep(RunningProcess.Start(Dotnet.Host, words, directory: Root));
        await UntilPrintedAsync("Application started");

        Assert.Equal(HttpStatusCode.Accepted, await PlaceAsync(1, "tea"));
        Assert.Equal(HttpStatusCode.Conflict, await PlaceAsync(1, "milk"));
        Assert.Equal(HttpStatusCode.Accepted, await PlaceAsync(2, "eggs"));

        await UntilPrintedAsync("Shipped order 1");
        await UntilPrintedAsync("Shipped order 2");
        Assert.Single(app.Text.Split('\n'), static line => line.Contains("Shipped order 1", StringComparison.Ordinal));
        Assert.Equal("tea", (await cluster[1].RunAsync("get", "order:1")).Expect(0).Output);

        Task UntilPrintedAsync(string text) =>
            Polling.UntilAsync($"the program prints '{text}'", () => app.Text.Contains(text, StringComparison.Ordinal), Cancel);

        async Task<HttpStatusCode> PlaceAsync(int id, string item)
        {
            using var answer = await http.PostAsync($"/orders/{id}?item={item}", null, Cancel);
            return answer.StatusCode;
        }
    }
}
