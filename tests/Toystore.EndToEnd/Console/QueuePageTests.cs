using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Playwright;
using Toystore.EndToEnd.Processes;
using Toystore.Queues;

namespace Toystore.EndToEnd.Console;

/// <summary>A team sees a bad deploy on the overview, and deals with it on the page of its queue, in a real browser.</summary>
[FullCheck]
public sealed class QueuePageTests : RealProcessTests
{
    private const string Markup = "<b id=bold>hi</b>";

    private readonly Channel<string> _begun = Channel.CreateUnbounded<string>();
    private Browser.Visit _visit = null!;
    private IToystore _store = null!;

    private IPage Page => _visit.Page;

    [Theory]
    [InlineData(1280)]
    [InlineData(390)]
    public async Task An_operator_pauses_a_queue_runs_and_cancels_jobs_and_triggers_a_schedule(int width)
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { Durability = "os", IsStandalone = true });
        await using var browser = await Browser.StartAsync();
        using var client = cluster[1].Connect();
        _store = client;
        using var host = await StartHostAsync();
        _visit = await browser.OpenAsync(cluster[1].Http, "queues", width: width);
        await _visit.SeesAsync(Page.GetByLabel("Work queues").GetByText("mail", new() { Exact = true }));
        await LookAsync("empty");

        await SeeStrandedJobsAsync();
        await PauseAsync();
        await RetryAndCancelAsync();
        await TriggerAsync();
        Assert.Empty(_visit.Complaints);
    }

    private async Task SeeStrandedJobsAsync()
    {
        await _store.GetWorkQueue<Refund>("shop").EnqueueAsync(new Refund(5), new() { Id = "refund" }, Cancel);
        await _visit.GoToAsync("");
        await _visit.SeesAsync("The queue shop has 1 job of refund that no host can run.");
        await _visit.SeesAsync(Page.GetByLabel("Jobs per second").GetByText("1 queue"));
        await _visit.SeesNoMoreAsync("All is well");
        await LookAsync("overview");
        await Page.GetByRole(AriaRole.Listitem).Filter(new() { HasText = "queue shop" }).GetByRole(AriaRole.Link).ClickAsync();
        await _visit.SeesAsync("No running host can run 1 job of");
        await _visit.SeesAsync(Page.GetByLabel("Hosts").GetByText($":{Environment.ProcessId}"));
        await LookAsync("stranded");
        await CancelAsync("refund");
        await _visit.SeesNoMoreAsync("No running host can run");
    }

    private async Task PauseAsync()
    {
        await _visit.PressAsync("Pause the queue");
        await _visit.SeesAsync("This queue is paused.");
        await _store.GetWorkQueue<Mail>("shop").EnqueueAsync(new Mail(Markup), new() { Id = Markup }, Cancel);
        await _visit.PressAsync("Refresh");
        await _visit.SeesAsync(Job(Markup).GetByText("0 attempts"));
        await LookAsync("paused");
        await _visit.PressAsync("Resume the queue");
        Assert.Equal(Markup, await NextAsync());
    }

    // The first attempt fails, and the second runs until it is cancelled.
    private async Task RetryAndCancelAsync()
    {
        await _visit.SeesAsync("Delayed (1)");
        await Page.GetByRole(AriaRole.Link, new() { Name = "Retrying" }).ClickAsync();
        await _visit.SeesAsync(Job(Markup).GetByText($"System.IO.IOException: {Markup}"));
        await LookAsync("retrying");
        await _visit.PressAsync("Run now");
        Assert.Equal(Markup, await NextAsync());

        await Page.GetByRole(AriaRole.Link, new() { Name = "Running" }).ClickAsync();
        await _visit.SeesAsync(Job(Markup).GetByText("2 attempts"));
        await CancelAsync(Markup);
        Assert.Equal("cancelled", await NextAsync());
    }

    private async Task TriggerAsync()
    {
        var schedules = Page.GetByLabel("Schedules");
        await _visit.SeesAsync(schedules.GetByText("-01-01 00:00:00Z"));
        await _visit.PressAsync("Pause");
        await _visit.SeesAsync(schedules.GetByText("paused"));
        await _visit.PressAsync("Trigger");
        Assert.StartsWith("yearly:triggered:", await NextAsync(), StringComparison.Ordinal);
        await _visit.SeesAsync(schedules.Locator("[data-label=Last]").GetByText("Z"));
        await LookAsync("schedule");
    }

    private async Task CancelAsync(string id)
    {
        await Job(id).GetByRole(AriaRole.Button, new() { Name = "Cancel the job" }).ClickAsync();
        await Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Delete the job" }).ClickAsync();
        await _visit.SeesAsync("No job is");
    }

    private ILocator Job(string id) => Page.GetByLabel(id, new() { Exact = true });

    private Task<string> NextAsync() => _begun.Reader.ReadAsync(Cancel).AsTask().WaitAsync(Browser.Limit, Cancel);

    // Checks that nothing scrolls sideways, and that no stored text has become HTML.
    private async Task LookAsync(string picture)
    {
        await Page.WaitForFunctionAsync(
            "() => [...document.querySelectorAll('html, .scroll')].every(box => box.scrollWidth <= box.clientWidth)"
        );
        Assert.Equal(0, await Page.Locator("#bold").CountAsync());
        await _visit.TakePictureAsync($"queue-{picture}-{Page.ViewportSize!.Width}");
    }

    private async Task<IHost> StartHostAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder
            .Services.AddSingleton(_store)
            .AddSingleton(_begun)
            .AddToystoreWorker<Mail, Sender>("shop", static options => options.RetryDelay = TimeSpan.FromHours(1))
            .AddToystoreRecurringJob("shop", "yearly", "0 0 1 1 *", static _ => new Mail("all"));
        var host = builder.Build();
        await host.StartAsync(Cancel);
        return host;
    }

    [JobType("mail")]
    private sealed record Mail(string To);

    [JobType("refund")]
    private sealed record Refund(int Cents);

    private sealed class Sender(Channel<string> begun) : IJobHandler<Mail>
    {
        public async Task HandleAsync(Job<Mail> job, CancellationToken cancellationToken)
        {
            begun.Writer.TryWrite(job.Id);
            if (job.Value.To != Markup)
            {
                return;
            }

            if (job.Attempt == 1)
            {
                throw new IOException(Markup);
            }

            await Task.WhenAny(Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken));
            begun.Writer.TryWrite("cancelled");
        }
    }
}
