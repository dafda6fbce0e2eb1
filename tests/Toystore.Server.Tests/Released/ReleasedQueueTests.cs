using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Toystore.Queues;
using Toystore.Tests.Queues;
using Toystore.Tests.Storage.Redis;
using Run = System.Func<string, object[], System.Threading.Tasks.Task<object?>>;

namespace Toystore.Tests.Released;

/// <summary>The packages of earlier releases and of today share a queue.</summary>
public sealed class ReleasedQueueTests
{
    private readonly InMemoryToystore _store = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_release_runs_the_jobs_of_the_other_and_the_type_outlasts_an_attempt_of_the_earlier_one()
    {
        var old = new ReleasedLibraries("cecd115");
        await Calls.EnqueueAsync(RunAsync, "new");
        await old.Bind(Calls.EnqueueAsync)(RunAsync, "old");
        Assert.Equal("new", await old.Bind(Calls.RejectNextAsync)(RunAsync));
        Assert.Equal("old", await Calls.RejectNextAsync(RunAsync));

        var queue = _store.GetWorkQueue<string>("q");
        Assert.Equal(["System.String", ""], await queue.DeadLettersAsync(Cancel).Select(static letter => letter.Type).ToListAsync(Cancel));
        Assert.True(await queue.RetryDeadLetterAsync("old", Cancel));
        Assert.Equal([new("old", "old", 1)], await queue.DrainAsync());
    }

    [Theory]
    [InlineData("cecd115")]
    [InlineData("0.8.0")]
    [InlineData("0.9.0")]
    public async Task An_earlier_release_takes_and_adds_jobs_among_those_that_a_host_has_parked(string release)
    {
        var old = new ReleasedLibraries(release);
        var queue = _store.GetWorkQueue<object>("q");
        using var host = await new QueueHost(_store).On<string>().On<Uri>().StartAsync();
        await queue.EnqueueAsync(1, cancellationToken: Cancel);
        await queue.EnqueueAsync(2, cancellationToken: Cancel);
        await old.Bind(Calls.EnqueueAsync)(RunAsync, "first");
        Assert.Equal("first", await host.NextAsync());

        Assert.Equal("1", await old.Bind(Calls.RejectNextAsync)(RunAsync));
        await old.Bind(Calls.EnqueueAsync)(RunAsync, "second");
        Assert.Equal("second", await host.NextAsync());
        using var numbers = await new QueueHost(_store).On<int>().StartAsync();
        await numbers.NextAsync();
    }

    [Fact]
    public async Task Hosts_of_the_last_release_and_of_today_share_a_queue_and_each_runs_what_the_other_has_passed_over()
    {
        var old = new ReleasedLibraries("0.9.0");
        var events = _store.GetWorkQueue<OrderEvent>("q");
        await old.Bind(Calls.EnqueueEventAsync)(RunAsync, "old event");
        await events.EnqueueAsync(new Placed("17", 3), new() { Id = "new event" }, Cancel);
        await _store.GetWorkQueue<Mail>("q").EnqueueAsync(new("ann"), new() { Id = "mail", DueAt = DateTimeOffset.UnixEpoch }, Cancel);
        using var bystander = await new QueueHost(_store).On<Uri>().StartAsync();
        await UntilAsync(static report => report.Stranded.Sum(static jobs => jobs.Count) == 3);

        // The only handler of that release declines the events, and marks them.
        using var mailer = await old.Bind(Calls.StartForMailsAsync)(RunAsync);
        await UntilAsync(static report => report is { Counts: (2, 0, 0, 0), Hosts.Count: 2 });
        Assert.Equal(JobState.Completed, (await events.FindAsync("mail", Cancel))?.State);

        using var host = await new QueueHost(_store).On<OrderEvent>().StartAsync();
        Assert.Equal(["new event", "old event"], ((string[])[await host.NextAsync(), await host.NextAsync()]).Order());
        await UntilAsync(static report => report.Counts is (0, 0, 0, 0));
        await mailer.StopAsync(Cancel);
    }

    [Fact]
    public async Task The_only_handler_of_the_last_release_runs_a_derived_job_of_today()
    {
        var events = _store.GetWorkQueue<OrderEvent>("q");
        var id = await events.EnqueueAsync(new Placed("17", 3), cancellationToken: Cancel);
        using var host = await new ReleasedLibraries("0.9.0").Bind(Calls.StartForEventsAsync)(RunAsync);
        await RedisServer.UntilAsync("the job is completed", async () =>
            await events.FindAsync(id, Cancel) is { State: JobState.Completed }
        );
        await host.StopAsync(Cancel);
    }

    [Fact]
    public async Task A_job_that_the_last_release_has_taken_over_does_not_show_the_host_of_its_earlier_attempt()
    {
        var time = new FakeTimeProvider();
        var store = new InMemoryToystore(time);
        var queue = store.GetWorkQueue<string>("q", new() { RetryDelay = TimeSpan.FromMilliseconds(1) });
        await queue.EnqueueAsync("job", new() { Id = "job" }, Cancel);
        var consumer = Consumer.ToJson([new Consumer(new("System.String"), queue.Commands.Options)]);
        await queue.Commands.SyncAsync(new SyncRequest("dies", 1, 0, consumer, Wanted: [1], [], []));
        Assert.NotNull((await queue.Commands.FindAsync("job", 0, Cancel))?.Host);

        time.Advance(TimeSpan.FromMinutes(1));
        await new ReleasedLibraries("0.9.0").Bind(Calls.LeaseNextAsync)(
            async (name, arguments) => PlainOf(await store.CallAsync(name, arguments, CancellationToken.None))
        );
        var job = Assert.Single((await queue.Commands.ListJobsAsync(JobState.Running, null, 10, Cancel)).Jobs);
        Assert.True(job is { Attempts: 2, Host: null, StartedAt: null }, $"{job}");
    }

    private static object? PlainOf(CommandOutcome reply) =>
        reply switch
        {
            CommandOutcome.Number(var number) => number,
            CommandOutcome.Text(var bytes) => bytes,
            CommandOutcome.Many(var items) => items.Select(PlainOf).ToArray(),
            _ => null,
        };

    private async Task<object?> RunAsync(string name, object[] arguments) =>
        PlainOf(await _store.CallAsync(name, arguments, CancellationToken.None));

    private Task UntilAsync(Func<QueueReport, bool> holds) =>
        RedisServer.UntilAsync("the queue has that state", async () =>
            holds(await new QueueCommands(_store, new("q"), new()).DescribeAsync(Cancel))
        );

    private sealed record Mail(string To);

    [JsonDerivedType(typeof(Placed), "placed")]
    private abstract record OrderEvent(string Order);

    private sealed record Placed(string Order, int Items) : OrderEvent(Order);

    private sealed class Handler<T> : IJobHandler<T>
    {
        public Task HandleAsync(Job<T> job, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    /// <summary>The calls of an application, which run with either set of libraries.</summary>
    private static class Calls
    {
        public static async Task EnqueueAsync(Run run, string id) =>
            await new Bridge(run).GetWorkQueue<string>("q").EnqueueAsync(id, new() { Id = id });

        public static async Task<string> RejectNextAsync(Run run)
        {
            var job = await new Bridge(run).GetWorkQueue<string>("q").ReceiveAsync();
            await job.DeadLetterAsync("Rejected.");
            return job.Value;
        }

        public static async Task LeaseNextAsync(Run run) => await new Bridge(run).GetWorkQueue<string>("q").ReceiveAsync();

        public static async Task EnqueueEventAsync(Run run, string id) =>
            await new Bridge(run).GetWorkQueue<OrderEvent>("q").EnqueueAsync(new Placed("18", 1), new() { Id = id });

        public static Task<IHost> StartForMailsAsync(Run run) => StartAsync<Mail>(run);

        public static Task<IHost> StartForEventsAsync(Run run) => StartAsync<OrderEvent>(run);

        private static async Task<IHost> StartAsync<T>(Run run)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddSingleton<IToystore>(new Bridge(run)).AddToystoreWorker<T, Handler<T>>("q");
            var host = builder.Build();
            await host.StartAsync();
            return host;
        }
    }

    /// <summary>A store of either release that has its scripts run by today's.</summary>
    private sealed class Bridge(Run run) : DelegatingToystore(new InMemoryToystore())
    {
        public override async ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
            OutcomeOf(await run(request.Commands[0].Name, [.. request.Commands[0].Arguments.Cast<object>()]));

        private static CommandOutcome OutcomeOf(object? reply) =>
            reply switch
            {
                long number => new CommandOutcome.Number(number),
                ReadOnlyMemory<byte> bytes => new CommandOutcome.Text(bytes),
                object?[] items => new CommandOutcome.Many([.. items.Select(OutcomeOf)]),
                _ => new CommandOutcome.Nothing(),
            };
    }
}
