using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.ServerSentEvents;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Hosting;

/// <summary>
/// The behaviour of samples/Game on a cluster that begins empty. Requests may fail just after a start or a fault, and are repeated.
/// </summary>
internal sealed class GameContract(HttpClient game)
{
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(15);

    private readonly Stopwatch _sinceFault = new();
    private int _visits;
    private int _unknown; // each of these outcomes may have been applied, and then repeated

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Plays two rounds, with a fault between them.</summary>
    public async Task CheckAsync(Func<Task> fault)
    {
        await VisitAsync();
        using var limit = new CancellationTokenSource(Polling.Limit);
        await PostAsync("/carts/ann/eggs");
        await using var carts = SseParser
            .Create(await game.GetStreamAsync("/carts", Cancel))
            .EnumerateAsync(limit.Token)
            .GetAsyncEnumerator(limit.Token);
        await UntilAsync(carts, "cart:ann eggs");
        await PostAsync("/scores/ann/700");

        await fault();
        _sinceFault.Restart();

        Assert.Equal("""{"items":["eggs","milk"]}""", await PostAsync("/carts/ann/milk"));
        await UntilAsync(carts, "cart:ann eggs milk");
        Assert.Equal("Healthy", await SendAsync(HttpMethod.Get, "/health"));
        await CountVisitAsync();
        await PostAsync("/scores/bob/5");
        Assert.Matches("""^\[{"member":"ann","score":\d+00},{"member":"bob","score":\d+}]$""", await SendAsync(HttpMethod.Get, "/scores"));
        var prizes = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => PostAsync("/prize")));
        var winners = prizes.Where(static prize => prize.EndsWith(" wins.", StringComparison.Ordinal)).ToList();
        Assert.Distinct(winners);
        Assert.InRange(winners.Count, 2 - _unknown, 2);
    }

    /// <summary>Waits until the game is healthy, and checks that it has counted every visit.</summary>
    public async Task VisitAsync()
    {
        await Polling.UntilAsync(
            "the game is healthy",
            async () =>
            {
                try
                {
                    return await game.GetStringAsync("/health", Cancel) == "Healthy";
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            Cancel
        );
        _sinceFault.Restart();
        await CountVisitAsync();
    }

    private async Task CountVisitAsync() =>
        Assert.InRange(int.Parse(await PostAsync("/visits"), CultureInfo.InvariantCulture), ++_visits, _visits + _unknown);

    private static async Task UntilAsync(IAsyncEnumerator<SseItem<string>> events, string data)
    {
        do
        {
            Assert.True(await events.MoveNextAsync(), $"The watch has ended before {data}.");
        } while (events.Current.Data != data);
    }

    private Task<string> PostAsync(string path) => SendAsync(HttpMethod.Post, path);

    private async Task<string> SendAsync(HttpMethod method, string path)
    {
        var text = "";
        await Polling.UntilAsync(
            $"{path} succeeds",
            async () =>
            {
                int[] allowed = _sinceFault.Elapsed < RecoveryTime ? [200, 503, 504] : [200];
                using var request = new HttpRequestMessage(method, path);
                using var answer = await game.SendAsync(request, Cancel);
                text = await answer.Content.ReadAsStringAsync(Cancel);
                TestContext.Current.TestOutputHelper?.WriteLine($"{path}: {answer.StatusCode} {text}");
                Assert.Contains((int)answer.StatusCode, allowed);
                Interlocked.Add(ref _unknown, answer.StatusCode == HttpStatusCode.GatewayTimeout ? 1 : 0);
                return answer.IsSuccessStatusCode;
            },
            Cancel
        );
        return text;
    }
}
