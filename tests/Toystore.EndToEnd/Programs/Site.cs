using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Toystore.EndToEnd.Programs;

/// <summary>A web server in this process. The exception of a request is thrown to its caller, for <see cref="Retries"/>.</summary>
internal sealed class Site : IAsyncDisposable
{
    private readonly ConcurrentQueue<Exception> _failures = [];
    private readonly WebApplication _application;

    private Site(WebApplication application) => _application = application;

    public Uri Address => new(_application.Urls.First());

    public IServiceProvider Services => _application.Services;

    public static async Task<Site> StartAsync(Action<IServiceCollection> add, Action<WebApplication> map)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        add(builder.Services.AddRoutingCore());
        var site = new Site(builder.Build());
        site._application.Use(site.KeepFailureAsync);
        map(site._application);
        await site._application.StartAsync(TestContext.Current.CancellationToken);
        return site;
    }

    /// <summary>Sends a request, and returns the body of the response. One request at a time.</summary>
    public async Task<string> AskAsync(HttpClient browser, HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, new Uri(Address, path));
        using var response = await browser.SendAsync(request, TestContext.Current.CancellationToken);
        if (_failures.TryDequeue(out var failure))
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync();
        await _application.DisposeAsync();
    }

    private async Task KeepFailureAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (Exception failure)
        {
            _failures.Enqueue(failure);
        }
    }
}
