using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Toystore.Tests;

/// <summary>An instance of a web application that uses a store, on a loopback port.</summary>
internal sealed class TestSite(WebApplication app) : IAsyncDisposable
{
    // All instances have one host name, as behind a load balancer.
    private readonly HttpClient _browser = new()
    {
        BaseAddress = new Uri(app.Urls.Single()),
        DefaultRequestHeaders = { Host = "localhost" },
    };

    public IServiceProvider Services => app.Services;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static async Task<TestSite> StartAsync(IToystore store, Action<IServiceCollection> register, Action<WebApplication> map)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        register(builder.Services.AddRouting().AddFakeLogging().AddSingleton(store));
        var app = builder.Build();
        map(app);
        await app.StartAsync(Cancel);
        return new TestSite(app);
    }

    public Task<string> TextAsync(string path) => _browser.GetStringAsync(path, Cancel);

    /// <summary>Returns the status of a request, and its <c>Retry-After</c> in seconds.</summary>
    public async Task<(int Status, double? RetryAfter)> GetAsync(string path)
    {
        using var response = await _browser.GetAsync(path, Cancel);
        return ((int)response.StatusCode, response.Headers.RetryAfter?.Delta?.TotalSeconds);
    }

    /// <summary>Sends requests one after another, and returns their statuses, separated by spaces.</summary>
    public async Task<string> StatusesAsync(params string[] paths)
    {
        var statuses = new List<int>();
        foreach (var path in paths)
        {
            statuses.Add((await GetAsync(path)).Status);
        }

        return string.Join(' ', statuses);
    }

    public async ValueTask DisposeAsync()
    {
        _browser.Dispose();
        await app.StopAsync(Cancel);
        await app.DisposeAsync();
    }
}
