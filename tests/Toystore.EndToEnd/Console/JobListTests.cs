using Microsoft.Playwright;
using Toystore.EndToEnd.Processes;
using Toystore.Queues;

namespace Toystore.EndToEnd.Console;

/// <summary>An operator finds one job among thousands, in a real browser.</summary>
[FullCheck]
public sealed class JobListTests : RealProcessTests
{
    private const string Shop = "queues/queue?name=shop";

    private Browser.Visit _visit = null!;
    private WorkQueue<Order> _orders = null!;

    private IPage Page => _visit.Page;

    [Fact]
    public async Task Jobs_and_dead_letters_are_found_by_id_and_by_pages_that_agree_with_their_counts()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { Durability = "os", IsStandalone = true });
        await using var browser = await Browser.StartAsync();
        using var client = cluster[1].Connect();
        var day = TimeSpan.FromDays(1);
        _orders = client.GetWorkQueue<Order>("shop", new() { RetryDelay = 8 * day, MaxRetryDelay = 8 * day });
        _visit = await browser.OpenAsync(cluster[1].Http, Shop);

        await SeeNoSuchQueueAsync();
        await PageThroughDeadLettersAsync();
        await FollowAJobAsync(cluster[1]);
        await PageThroughDelayedJobsAsync();
        await OpenAJobAsync();
        Assert.Empty(_visit.Complaints);
    }

    private async Task SeeNoSuchQueueAsync()
    {
        foreach (var page in (string[])["queues/dead?name=shop", "queues/job?name=shop&id=a", Shop])
        {
            await _visit.GoToAsync(page);
            await _visit.SeesAsync("There is no queue shop in database 0.");
            Assert.Equal(0, await _visit.Button("Pause the queue").CountAsync());
        }
    }

    private async Task PageThroughDeadLettersAsync()
    {
        foreach (var number in Enumerable.Range(1, 60))
        {
            await EnqueueAsync($"dead-{number}");
            await (await _orders.ReceiveAsync(Cancel)).DeadLetterAsync("The card was declined.", Cancel);
        }

        await ClickAsync("Dead letters (60)");
        await SeesPageAsync("1 to 25 of 60 dead letters", "dead-60");
        await _visit.SeesAsync("""{"name":"Müller & Söhne"}""");
        await LookAsync("dead");
        await ClickAsync("Next");
        await SeesPageAsync("26 to 50 of 60 dead letters", "dead-35");
        await ClickAsync("Next");
        await SeesPageAsync("51 to 60 of 60 dead letters", "dead-10");
        await Job("dead-1").GetByRole(AriaRole.Button, new() { Name = "Retry" }).PressAsync("Enter");
        await SeesPageAsync("51 to 59 of 59 dead letters", "dead-10");
    }

    // Nothing is refreshed by hand.
    private async Task FollowAJobAsync(RealNode node)
    {
        await ClickAsync("Ready (1)");
        await SeesPageAsync("1 job", "dead-1");
        await Job("dead-1").GetByRole(AriaRole.Button).HoverAsync();
        await _visit.PressAsync("Pause the queue"); // the node has heard of the pointer once it has answered this
        await _visit.PressAsync("Resume the queue");
        await _visit.SeesAsync(_visit.Button("Pause the queue"));
        var job = await _orders.ReceiveAsync(Cancel);
        (await node.RunAsync("queue", "pause", "shop")).Expect(0);
        await _visit.SeesAsync("This queue is paused.");
        Assert.True(await Job("dead-1").IsVisibleAsync());
        await Page.Mouse.MoveAsync(0, 0);
        await _visit.SeesAsync("No job is ready.");
        await _visit.SeesAsync("Ready (0)");

        await ClickAsync("Running (1)");
        await _visit.SeesAsync($"Running on {Environment.MachineName}:{Environment.ProcessId} since 2");
        await LookAsync("running");
        await job.AbandonAsync("No answer.", Cancel);
    }

    private async Task PageThroughDelayedJobsAsync()
    {
        var due = TimeProvider.System.GetUtcNow().AddDays(1);
        foreach (var numbers in Enumerable.Range(1, 2100).Chunk(50))
        {
            await Task.WhenAll(numbers.Select(number => EnqueueAsync($"order-{number}", due.AddSeconds(number))));
        }

        await ClickAsync("Retrying");
        await SeesPageAsync("1 job", "dead-1");
        await ClickAsync("Delayed (2,101)");
        await SeesPageAsync("1 to 25 of 2,101 jobs", "order-1");
        await ClickAsync("Next");
        await SeesPageAsync("26 to 50 of 2,101 jobs", "order-26");
        await Assertions.Expect(Job("order-26")).ToBeInViewportAsync();
        await LookAsync("delayed");
        foreach (var number in Enumerable.Range(16, 10))
        {
            await _orders.CancelAsync($"order-{number}", Cancel);
        }

        await Page.ReloadAsync();
        await SeesPageAsync("16 to 40 of 2,091 jobs", "order-26");
    }

    private async Task OpenAJobAsync()
    {
        await FindAsync("order-1777");
        await _visit.SeesAsync("Delayed until");
        await LookAsync("job");
        await _visit.PressAsync("Run now");
        await _visit.SeesAsync("Ready since");
        await Page.GoBackAsync();
        await SeesPageAsync("16 to 40 of 2,090 jobs", "order-26");
        await FindAsync("dead-7");
        await _visit.SeesAsync(Job("dead-7").GetByText("The card was declined."));
        await FindAsync("order-0");
        await _visit.SeesAsync("This queue has no job order-0.");

        await _orders.EnqueueAsync(new Order(new string('ü', 250_000) + " the end"), new() { Id = "a&b #1" }, Cancel);
        await _visit.GoToAsync(Shop);
        await Job("a&b #1").GetByRole(AriaRole.Link, new() { Name = "Show all" }).ClickAsync();
        await _visit.SeesAsync("part 1 of 2");
        await ClickAsync("Next");
        await _visit.SeesAsync("ü the end");
        await LookAsync("payload");
    }

    private async Task EnqueueAsync(string id, DateTimeOffset? due = null) =>
        await _orders.EnqueueAsync(new Order("Müller & Söhne"), new() { Id = id, DueAt = due }, Cancel);

    private async Task FindAsync(string id)
    {
        await Page.GetByLabel("Id of a job").FillAsync(id);
        await _visit.PressAsync("Find");
        await _visit.SeesAsync(Page.Locator("h1").GetByText(id));
    }

    private Task ClickAsync(string link) => Page.GetByRole(AriaRole.Link, new() { Name = link, Exact = true }).ClickAsync();

    private ILocator Job(string id) => Page.GetByLabel(id, new() { Exact = true });

    private async Task SeesPageAsync(string status, string first)
    {
        await _visit.SeesAsync(Page.GetByRole(AriaRole.Status).GetByText(status));
        await _visit.SeesAsync(Page.Locator("section.card").First.And(Job(first)));
    }

    private async Task LookAsync(string picture)
    {
        await _visit.TakePictureAsync($"jobs-{picture}");
        await _visit.FitsATelephoneAsync($"jobs-{picture}");
    }

    [JobType("order")]
    private sealed record Order(string Name);
}
