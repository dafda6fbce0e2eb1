using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Toystore.Queues;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Queues;

/// <summary>When the workers of a host begin, and the mistakes that they warn of.</summary>
public sealed class HostLifeTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryToystore _store;
    private readonly ConcurrentQueue<string> _handled = [];
    private readonly TaskCompletionSource _migration = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public HostLifeTests() => _store = new InMemoryToystore(_time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private WorkQueue<string> Queue => _store.GetWorkQueue<string>("q");

    [Fact]
    public async Task Jobs_and_schedules_wait_for_the_application_to_start_and_say_so_after_ten_seconds()
    {
        await Queue.EnqueueAsync("job", cancellationToken: Cancel);
        using var host = Build(services =>
            services
                .AddToystoreWorker<string, Handler>("q")
                .AddToystoreRecurringJob("q", "often", "* * * * * *", static _ => "recurring")
                .AddHostedService(_ => new Migration(_migration.Task))
        );
        var starting = host.StartAsync(Cancel);
        await UntilAsync(() => WarningsOf(host, 2509).Count == 2);
        Assert.Equal(new WorkQueueCounts(1, 0, 0, 0), await Queue.GetCountsAsync(Cancel));
        Assert.Contains("StartsEarly", WarningsOf(host, 2509)[0], StringComparison.Ordinal);

        _migration.SetResult();
        await starting;
        await UntilAsync(() => _handled.Contains("job") && _handled.Contains("recurring"));
    }

    [Fact]
    public async Task A_worker_that_starts_early_runs_the_job_for_which_the_start_waits()
    {
        await Queue.EnqueueAsync("job", cancellationToken: Cancel);
        using var host = Build(services =>
            services
                .AddToystoreWorker<string, Handler>("q", static options => options.StartsEarly = true)
                .AddHostedService(_ => new Migration(UntilAsync(() => !_handled.IsEmpty)))
        );
        await host.StartAsync(Cancel);
    }

    [Fact]
    public async Task A_worker_whose_host_only_calls_StartAsync_begins_then()
    {
        await Queue.EnqueueAsync("job", cancellationToken: Cancel);
        using var host = Build(static services => services.AddToystoreWorker<string, Handler>("q"));
        await Task.WhenAll(host.Services.GetServices<IHostedService>().Select(static service => service.StartAsync(Cancel)));
        await UntilAsync(() => !_handled.IsEmpty);
    }

    [Fact]
    public async Task An_exception_after_a_handler_has_returned_is_logged_and_does_not_repeat_its_job()
    {
        await Queue.EnqueueAsync("job", cancellationToken: Cancel);
        using var host = Build(static services => services.AddToystoreWorker<string, UndisposableHandler>("q"));
        await host.StartAsync(Cancel);
        await RedisServer.UntilAsync("the job is completed", async () =>
            await Queue.GetCountsAsync(Cancel) == new WorkQueueCounts(0, 0, 0, 0)
        );
        Assert.Single(WarningsOf(host, 2511));
        Assert.Single(_handled);
    }

    [Theory]
    [InlineData("RetryDelay", "5")]
    [InlineData("RetryDelay", "24:00:00")]
    [InlineData("MaxRetryDelay", "300")]
    [InlineData("DeduplicationWindow", "10")]
    [InlineData("Lease", "30")]
    [InlineData("Timeout", "20")]
    [InlineData("ShutdownTimeout", "1")]
    public async Task A_time_that_the_binder_reads_as_days_by_mistake_stops_the_start_however_it_is_bound(string name, string text)
    {
        var section = SectionOf(name, text);
        Action<IServiceCollection>[] ways =
        [
            services => services.Configure<WorkerOptions>("q", section).AddToystoreWorker<string, Handler>("q"),
            services => services.AddToystoreWorker<string, Handler>("q", section.Bind),
            services => services.AddSingleton(_store.GetWorkQueue<string>("q", section.Get<WorkerOptions>())),
        ];
        foreach (var way in ways)
        {
            var refusal = await Assert.ThrowsAnyAsync<OptionsValidationException>(async () =>
            {
                using var host = Build(way);
                await host.StartAsync(Cancel);
            });
            Assert.StartsWith($"{name} of a work queue is \"{text}\"", refusal.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("RetryDelay", "5.00:00:00")]
    [InlineData("RetryDelay", "00:00:05")]
    [InlineData("RetryDelay", "0")]
    [InlineData("Timeout", "")]
    public async Task A_time_that_is_spelt_out_or_set_in_code_is_meant(string name, string text)
    {
        using var host = Build(services =>
            services
                .Configure<WorkerOptions>("q", SectionOf(name, text))
                .AddToystoreWorker<string, Handler>("q", static options => options.MaxRetryDelay = TimeSpan.FromDays(300))
        );
        await host.StartAsync(Cancel);
        Assert.DoesNotContain(host.Services.GetFakeLogCollector().GetSnapshot(), static record => record.Id.Id is >= 2500 and < 2600);
    }

    [Fact]
    public async Task A_shutdown_timeout_that_the_host_overrides_is_warned_of()
    {
        using var host = Build(static services =>
            services.AddToystoreWorker<string, Handler>("q", static options => options.ShutdownTimeout = TimeSpan.FromMinutes(2))
        );
        await host.StartAsync(Cancel);
        Assert.Contains("the host cancels jobs after 00:00:30", Assert.Single(WarningsOf(host, 2510)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_handlers_for_one_type_stop_the_start()
    {
        using var host = Build(static services =>
            services.AddToystoreWorker<string, Handler>("q").AddToystoreWorker<string, UndisposableHandler>("q")
        );
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync(Cancel));
        Assert.Contains("two handlers, Handler and UndisposableHandler", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_list_of_the_queues_name_is_warned_of()
    {
        using var host = Build(static services =>
            services
                .AddToystoreWorker<string, Handler>("q")
                .AddToystoreWorker<string, Handler>("q")
                .AddToystoreWorker<string, UndisposableHandler>("other")
        );
        await host.StartAsync(Cancel);
        await _store.GetQueue<string>("q").EnqueueAsync("item", Cancel);
        await UntilAsync(() => WarningsOf(host, 2513).Count > 0);
        Assert.StartsWith("The list q has 1 item", Assert.Single(WarningsOf(host, 2513)), StringComparison.Ordinal);
    }

    private static IConfiguration SectionOf(string name, string text) =>
        new ConfigurationBuilder().AddInMemoryCollection([new($"Jobs:{name}", text)]).Build().GetSection("Jobs");

    private static List<string> WarningsOf(IHost host, int id) =>
        [.. host.Services.GetFakeLogCollector().GetSnapshot().Where(record => record.Id == id).Select(static record => record.Message)];

    private Task UntilAsync(Func<bool> holds) => RedisServer.UntilAsync("the host has done that", () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return Task.FromResult(holds());
        });

    private IHost Build(Action<IServiceCollection> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        register(builder.Services.AddFakeLogging().AddSingleton<IToystore>(_store).AddSingleton(_handled));
        return builder.Build();
    }

    private class Handler(ConcurrentQueue<string> handled) : IJobHandler<string>
    {
        public Task HandleAsync(Job<string> job, CancellationToken cancellationToken)
        {
            handled.Enqueue(job.Value);
            return Task.CompletedTask;
        }
    }

    private sealed class UndisposableHandler(ConcurrentQueue<string> handled) : Handler(handled), IDisposable
    {
        public void Dispose() => throw new InvalidOperationException("The connection is closed.");
    }

    private sealed class Migration(Task done) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => done;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
