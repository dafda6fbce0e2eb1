using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Playwright;
using Toystore.EndToEnd.Processes;
using Toystore.Queues;

namespace Toystore.EndToEnd.Console;

/// <summary>The overview and the events say what is true, and leave nothing out in silence, in a real browser.</summary>
public sealed class OverviewTests : RealProcessTests
{
    private static readonly ClusterShape OneNode = new(1) { N = 1, Durability = "os" };

    [Fact]
    [FullCheck]
    public async Task All_is_not_well_when_a_host_has_stopped_and_the_other_is_busy()
    {
        var cluster = await StartClusterAsync(OneNode);
        await using var browser = await Browser.StartAsync();
        using var client = cluster[1].Connect();
        using var mailer = await StartHostAsync(client, static services =>
            services.AddToystoreWorker<Mail, Busy<Mail>>("shop", static options => options.Concurrency = 1)
        );
        using var refunder = await StartHostAsync(client, static services =>
            services
                .AddToystoreWorker<Refund, Busy<Refund>>("shop")
                .AddToystoreRecurringJob("shop", "yearly", "0 0 1 1 *", static _ => new Refund())
        );
        var visit = await browser.OpenAsync(cluster[1].Http, "queues/queue?name=shop");
        await visit.SeesAsync("yearly");
        await refunder.StopAsync(Cancel);
        await client.GetWorkQueue<Mail>("shop").EnqueueAsync(new Mail(), cancellationToken: Cancel);
        await visit.SeesAsync("Running (1)");
        await Task.WhenAll(
            Enumerable
                .Range(0, 1100)
                .Chunk(50)
                .Select(async numbers =>
                {
                    foreach (var _ in numbers)
                    {
                        await client.GetWorkQueue<Mail>("shop").EnqueueAsync(new Mail(), cancellationToken: Cancel);
                    }
                })
        );
        for (var number = 0; number < 7; number++)
        {
            await client.GetWorkQueue<Refund>("shop").EnqueueAsync(new Refund(), cancellationToken: Cancel);
        }

        await visit.PressAsync("Trigger");
        await visit.SeesAsync("triggered, but no host has enqueued its job");
        await visit.Page.GetByText("No running host can run 7 jobs of refund").WaitForAsync(new() { Timeout = 120_000 }); // behind a long backlog
        await visit.TakePictureAsync("stranded-queue");
        await visit.GoToAsync("");
        await visit.SeesAsync("The queue shop has 7 jobs of refund that no host can run.");
        await visit.SeesAsync("The queue shop has the schedule yearly, whose jobs no host enqueues.");
        await visit.SeesNoMoreAsync("All is well");
        await visit.GoToAsync("queues");
        await visit.SeesAsync("no host can run 7 jobs");
        await visit.TakePictureAsync("stranded-queues");
    }

    [Fact]
    [FullCheck]
    public async Task Every_warning_and_every_event_can_be_reached()
    {
        var cluster = await StartClusterAsync(OneNode);
        await using var browser = await Browser.StartAsync();
        using var client = cluster[1].Connect();
        foreach (var number in Enumerable.Range(100, 201))
        {
            await client.RunAsync(
                new CommandRequest([ToystoreCommand.Of("HSET", $"queue:{{q{number}}}:receipt:control", "paused", 1)]),
                Cancel
            );
        }

        var visit = await browser.OpenAsync(cluster[1].Http, "");
        await visit.PressAsync("Show 191 more");
        await visit.SeesAsync("The queue q299 is paused.");
        await visit.SeesAsync("Only the first 200 queues are checked here.");
        await visit.PressAsync("Show fewer");
        await visit.SeesNoMoreAsync("q299");
        await visit.TakePictureAsync("many-warnings");

        await visit.GoToAsync("queues");
        await visit.Page.GetByLabel("Names that begin with").FillAsync("q30");
        await visit.PressAsync("Find");
        await visit.Page.GetByRole(AriaRole.Link, new() { Name = "q300" }).ClickAsync();
        await visit.SeesAsync("This queue is paused.");
        await visit.Page.GoBackAsync();
        await visit.SeesAsync(visit.Page.GetByRole(AriaRole.Link, new() { Name = "q300" }));

        for (var round = 0; round < 125; round++)
        {
            await client.DrainAsync(Cancel);
            await client.ResumeAsync(Cancel);
        }

        await visit.GoToAsync("events");
        await visit.Page.GetByLabel("Search").PressSequentiallyAsync("clients");
        await visit.Page.WaitForURLAsync("**/events?search=clients"); // "clie" already finds the same events
        await visit.SeesAsync("1 to 100 of 250 events");
        await visit.TakePictureAsync("events-first");
        await NextAsync("101 to 200 of 250 events");
        await NextAsync("201 to 250 of 250 events");
        await client.DrainAsync(Cancel);
        await visit.Page.ReloadAsync();
        await visit.SeesAsync("202 to 251 of 251 events");
        await Assertions.Expect(visit.Page.GetByLabel("Search")).ToHaveValueAsync("clients");
        Assert.Empty(visit.Complaints);

        async Task NextAsync(string status)
        {
            await visit.Page.GetByRole(AriaRole.Link, new() { Name = "Next" }).ClickAsync();
            await visit.SeesAsync(status);
        }
    }

    [Fact]
    [FullCheck]
    public async Task The_lamp_shows_a_drained_node_and_a_node_that_is_alone_promises_no_writes()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os" });
        await using var browser = await Browser.StartAsync();
        using var client = cluster[1].Connect();
        var visit = await browser.OpenAsync(cluster[1].Http, "");
        await visit.SeesAsync("All is well");
        await client.DrainAsync(Cancel);
        await visit.SeesAsync(visit.Page.Locator(".lamp.warning"));
        await visit.SeesAsync(visit.Page.Locator(".findings code").GetByText("toystore drain n1 --undo", new() { Exact = true }));

        await Task.WhenAll(cluster[2].KillAsync(), cluster[3].KillAsync());
        await visit.SeesAsync("n1 reaches no other node. Writes with W = 2 are refused.");
        await visit.TakePictureAsync("alone");
        Assert.IsNotType<WriteOutcome.Done>(await client.PutAsync("key", new Value("x"u8.ToArray()), Expect.ForRefusal, Cancel));
    }

    [Fact]
    public async Task A_user_who_may_list_no_key_is_not_told_that_there_are_none()
    {
        var cluster = await StartClusterAsync(OneNode with { Token = "the-token-of-this-cluster" });
        await using var browser = await Browser.StartAsync();
        using var client = cluster[1].Connect();
        await client.PutAsync("key", new Value("x"u8.ToArray()), cancellationToken: Cancel);
        Assert.True((await client.ChangeUsersAsync(new([new("ada", ["on", ">a long password", "+%reader"])]), Cancel)).Done);
        var visit = await browser.OpenAsync(cluster[1].Http, "");
        await visit.Page.GetByLabel("User").FillAsync("ada");
        await visit.Page.GetByLabel("Secret").FillAsync("a long password");
        await visit.Page.Keyboard.PressAsync("Enter");
        await visit.SeesAsync(visit.Page.GetByRole(AriaRole.Group, new() { Name = "Keys" }).GetByText("not counted for this user"));
    }

    private static async Task<IHost> StartHostAsync(IToystore store, Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        add(builder.Services.AddSingleton(store));
        var host = builder.Build();
        await host.StartAsync(Cancel);
        return host;
    }

    [JobType("mail")]
    private sealed record Mail;

    [JobType("refund")]
    private sealed record Refund;

    private sealed class Busy<T> : IJobHandler<T>
    {
        public Task HandleAsync(Job<T> job, CancellationToken cancellationToken) => Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
    }
}
