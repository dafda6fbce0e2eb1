using System.Text.Json.Serialization;
using Microsoft.Extensions.Hosting;
using Toystore.Queues;
using Toystore.Tests.Queues;
using Toystore.Tests.Storage.Redis;
using Toystore.Tests.Tidy;
using Run = System.Func<string, object[], System.Threading.Tasks.Task<object?>>;

namespace Toystore.Tests.Released;

/// <summary>Today's packages read the queue that each release writes, and share one with the previous release.</summary>
[Slow]
public sealed class ReleasedQueueTests
{
    private readonly InMemoryToystore _store = new();

    /// <summary>An application with the libraries of a release: <c>tests/Released/Programs/Queues.cs</c>.</summary>
    public interface IApplication
    {
        Task EnqueueAsync<T>(Run run, T job, string id);

        Task<string> RejectNextAsync(Run run);

        Task LeaseNextAsync(Run run);

        Task<IHost> StartWorkerAsync<T>(Run run);
    }

    private static IApplication Previous => ApplicationOf(ReleasedLibraries.Previous);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("cecd115", "")]
    [InlineData("0.8.0", "System.String")]
    [InlineData("0.9.0", "System.String")]
    [InlineData("0.10.0", "System.String")]
    public async Task The_dead_leased_and_ready_jobs_of_a_release_all_run(string release, string type)
    {
        var time = new FakeTimeProvider();
        var store = new InMemoryToystore(time);
        var old = ApplicationOf(release);
        await old.EnqueueAsync(RunOn(store), "dead", "dead");
        Assert.Equal("dead", await old.RejectNextAsync(RunOn(store)));
        await old.EnqueueAsync(RunOn(store), "leased", "leased");
        await old.LeaseNextAsync(RunOn(store));
        await old.EnqueueAsync(RunOn(store), "ready", "ready");

        var queue = store.GetWorkQueue<string>("q");
        Assert.Equal(new WorkQueueCounts(1, 0, 1, 1), await queue.GetCountsAsync(Cancel));
        Assert.Equal([type], await queue.DeadLettersAsync(Cancel).Select(static letter => letter.Type).ToListAsync(Cancel));
        Assert.True(await queue.RetryDeadLetterAsync("dead", Cancel));
        time.Advance(TimeSpan.FromMinutes(1));
        using var host = await new QueueHost(store).On<string>().StartAsync();
        Assert.Equal(
            ["dead", "leased", "ready"],
            ((string[])[await host.NextAsync(), await host.NextAsync(), await host.NextAsync()]).Order()
        );
    }

    [Theory]
    [InlineData(ReleasedLibraries.Previous)]
    [InlineData(ReleasedLibraries.Last)]
    public async Task A_release_and_today_each_take_the_jobs_of_the_other_and_keep_their_type(string release)
    {
        var old = ApplicationOf(release);
        var queue = _store.GetWorkQueue<string>("q");
        await queue.EnqueueAsync("new", new() { Id = "new" }, Cancel);
        Assert.Equal("new", await old.RejectNextAsync(RunAsync));
        await old.EnqueueAsync(RunAsync, "old", "old");
        var job = await queue.ReceiveAsync(Cancel);
        Assert.Equal("old", job.Value);
        await job.DeadLetterAsync("Rejected.", Cancel);

        var types = await queue.DeadLettersAsync(Cancel).Select(static letter => letter.Type).ToListAsync(Cancel);
        Assert.Equal(["System.String", "System.String"], types);
        Assert.True(await queue.RetryDeadLetterAsync("old", Cancel));
        Assert.Equal([new("old", "old", 1)], await queue.DrainAsync());
    }

    [Fact]
    public async Task The_previous_release_takes_and_adds_jobs_among_those_that_a_host_has_parked()
    {
        var queue = _store.GetWorkQueue<object>("q");
        using var host = await new QueueHost(_store).On<string>().On<Uri>().StartAsync();
        await queue.EnqueueAsync(1, cancellationToken: Cancel);
        await queue.EnqueueAsync(2, cancellationToken: Cancel);
        await Previous.EnqueueAsync(RunAsync, "first", "first");
        Assert.Equal("first", await host.NextAsync());

        Assert.Equal("1", await Previous.RejectNextAsync(RunAsync));
        await Previous.EnqueueAsync(RunAsync, "second", "second");
        Assert.Equal("second", await host.NextAsync());
        using var numbers = await new QueueHost(_store).On<int>().StartAsync();
        await numbers.NextAsync();
    }

    [Fact]
    public async Task Hosts_of_the_previous_release_and_of_today_share_a_queue_and_each_runs_what_the_other_has_passed_over()
    {
        var events = _store.GetWorkQueue<OrderEvent>("q");
        await Previous.EnqueueAsync<OrderEvent>(RunAsync, new Placed("18", 1), "old event");
        await events.EnqueueAsync(new Placed("17", 3), new() { Id = "new event" }, Cancel);
        await _store.GetWorkQueue<Mail>("q").EnqueueAsync(new("ann"), new() { Id = "mail", DueAt = DateTimeOffset.UnixEpoch }, Cancel);
        using var bystander = await new QueueHost(_store).On<Uri>().StartAsync();
        await UntilAsync(static report => report.Stranded.Sum(static jobs => jobs.Count) == 3);

        // The only handler of that release declines the events, and marks them.
        using var mailer = await Previous.StartWorkerAsync<Mail>(RunAsync);
        await UntilAsync(static report => report is { Counts: (2, 0, 0, 0), Hosts.Count: 2 });
        Assert.Equal(JobState.Completed, (await events.FindAsync("mail", Cancel))?.State);

        using var host = await new QueueHost(_store).On<OrderEvent>().StartAsync();
        Assert.Equal(["new event", "old event"], ((string[])[await host.NextAsync(), await host.NextAsync()]).Order());
        await UntilAsync(static report => report.Counts is (0, 0, 0, 0));
        await mailer.StopAsync(Cancel);
    }

    [Fact]
    public async Task The_only_handler_of_the_previous_release_runs_a_derived_job_of_today()
    {
        var events = _store.GetWorkQueue<OrderEvent>("q");
        var id = await events.EnqueueAsync(new Placed("17", 3), cancellationToken: Cancel);
        using var host = await Previous.StartWorkerAsync<OrderEvent>(RunAsync);
        await RedisServer.UntilAsync("the job is completed", async () =>
            await events.FindAsync(id, Cancel) is { State: JobState.Completed }
        );
        await host.StopAsync(Cancel);
    }

    [Fact]
    public async Task A_job_that_the_previous_release_has_taken_over_does_not_show_the_host_of_its_earlier_attempt()
    {
        var time = new FakeTimeProvider();
        var store = new InMemoryToystore(time);
        var queue = store.GetWorkQueue<string>("q", new() { RetryDelay = TimeSpan.FromMilliseconds(1) });
        await queue.EnqueueAsync("job", new() { Id = "job" }, Cancel);
        var consumer = Consumer.ToJson([new Consumer(new("System.String"), queue.Commands.Options)]);
        await queue.Commands.SyncAsync(new SyncRequest("dies", 1, 0, consumer, Wanted: [1], [], []));
        Assert.NotNull((await queue.Commands.FindAsync("job", 0, Cancel))?.Host);

        time.Advance(TimeSpan.FromMinutes(1));
        await Previous.LeaseNextAsync(RunOn(store));
        var job = Assert.Single((await queue.Commands.ListJobsAsync(JobState.Running, null, 10, Cancel)).Jobs);
        Assert.True(job is { Attempts: 2, Host: null, StartedAt: null }, $"{job}");
    }

    private static IApplication ApplicationOf(string release) => ReleasedLibraries.Create<IApplication>(Sources.Root, release, "Queues");

    private static Run RunOn(IToystore store) =>
        async (name, arguments) => PlainOf(await store.CallAsync(name, arguments, CancellationToken.None));

    private static object? PlainOf(CommandOutcome reply) =>
        reply switch
        {
            CommandOutcome.Number(var number) => number,
            CommandOutcome.Text(var bytes) => bytes,
            CommandOutcome.Many(var items) => items.Select(PlainOf).ToArray(),
            _ => null,
        };

    private Task<object?> RunAsync(string name, object[] arguments) => RunOn(_store)(name, arguments);

    private Task UntilAsync(Func<QueueReport, bool> holds) =>
        RedisServer.UntilAsync("the queue has that state", async () =>
            holds(await new QueueCommands(_store, new("q"), new()).DescribeAsync(Cancel))
        );

    private sealed record Mail(string To);

    [JsonDerivedType(typeof(Placed), "placed")]
    private abstract record OrderEvent(string Order);

    private sealed record Placed(string Order, int Items) : OrderEvent(Order);
}
