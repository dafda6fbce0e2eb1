using System.Data.Common;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Hosting;
using Toystore.EntityFrameworkCore;
using Toystore.Queues;
using Toystore.Tests.Queues;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.EntityFrameworkCore;

/// <summary>
/// An outbox in a real database, with a store in memory. Its clock stands still, so relays poll only when a test moves it.
/// </summary>
public abstract class OutboxTests : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly InMemoryToystore _store;
    private readonly List<IHost> _hosts = [];

    protected OutboxTests() => _store = new InMemoryToystore(_time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private WorkQueue<string> Queue => _store.GetWorkQueue<string>("q");

    public async ValueTask InitializeAsync()
    {
        await using var shop = Connect();
        await shop.Database.EnsureCreatedAsync(Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.StopAsync(Cancel);
            host.Dispose();
        }

        await using var shop = Connect();
        await shop.Database.EnsureDeletedAsync(Cancel);
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task A_commit_wakes_the_relay_and_a_job_that_is_rolled_back_never_runs()
    {
        var host = await StartAsync();
        await using var scope = host.Services.CreateAsyncScope();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();
        shop.Enqueue(Queue, "saved");
        await shop.SaveChangesAsync(Cancel);
        await UntilRowsAsync(0, polls: false);

        foreach (var job in (string[])["rolled back", "committed"])
        {
            await using var transaction = await shop.Database.BeginTransactionAsync(Cancel);
            shop.Enqueue(Queue, job);
            await shop.SaveChangesAsync(Cancel);
            if (job == "committed")
            {
                await transaction.CommitAsync(Cancel);
            }
            else
            {
                await transaction.RollbackAsync(Cancel);
            }
        }

        await UntilRowsAsync(0, polls: false);
        Assert.Equal(["saved", "committed"], await JobsAsync());
    }

    [Fact]
    public async Task Jobs_outlast_an_outage_of_a_day_and_keep_their_ids_their_due_times_and_their_traces()
    {
        _store.IsAvailable = false;
        var host = await StartAsync();
        using var age = new MetricCollector<double>(
            host.Services.GetRequiredService<IMeterFactory>(),
            "Toystore.Queues",
            "toystore.outbox.age"
        );
        using var request = new Activity("request").Start();
        await CommitAsync(shop =>
        {
            shop.Enqueue(Queue, "overdue", new() { Id = "1", Delay = TimeSpan.FromHours(1) });
            shop.Enqueue(Queue, "tomorrow", new() { Delay = TimeSpan.FromHours(36) });
        });
        _time.Advance(TimeSpan.FromDays(1));
        await UntilAsync(() => Task.FromResult(age.LastMeasurement?.Value >= 86_400 && WarningsOf(host) == 1));

        _store.IsAvailable = true;
        await UntilRowsAsync(0);
        Assert.Contains(request.Id!, $"{await _store.CallAsync("HGET", ["queue:{q}:states", "1"], Cancel)}", StringComparison.Ordinal);
        Assert.Equal([new("1", "overdue")], await Queue.DrainAsync());
        _time.Advance(TimeSpan.FromHours(12));
        Assert.Equal(["tomorrow"], await JobsAsync());
        Assert.Equal(1, WarningsOf(host));
    }

    [Fact]
    public async Task A_relay_that_dies_before_it_deletes_its_rows_repeats_no_job()
    {
        await CommitAsync(shop => shop.Enqueue(Queue, "once"));
        var dying = await StartAsync(interceptor: new NoDeletes());
        await UntilAsync(() => Task.FromResult(WarningsOf(dying) == 1));
        await dying.StopAsync(Cancel);
        Assert.Equal(["once"], await JobsAsync());

        _time.Advance(TimeSpan.FromDays(2));
        await StartAsync();
        await UntilRowsAsync(0);
        Assert.Empty(await JobsAsync());
    }

    [Fact]
    public async Task A_relay_that_is_paused_for_longer_than_a_receipt_lasts_repeats_no_job()
    {
        await CommitAsync(shop => shop.Enqueue(Queue, "once"));
        var paused = new PausedStore(_store);
        await StartAsync(paused);
        await paused.Reached.Task.WaitAsync(Cancel);
        await StartAsync();
        await UntilRowsAsync(0);
        Assert.Equal(["once"], await JobsAsync());
        await UntilAsync(async () =>
        {
            _time.Advance(TimeSpan.FromHours(1));
            return !await _store.KeysAsync("queue:{q}:receipt:outbox:", Cancel).AnyAsync(Cancel);
        });

        paused.Resumed.SetResult();
        await paused.Answered.Task.WaitAsync(Cancel);
        Assert.Empty(await JobsAsync());
    }

    [Fact]
    public async Task Several_relays_enqueue_each_job_once_though_its_id_is_freed_at_once()
    {
        var expected = Enumerable.Range(0, 350).Select(static number => $"{number:000}").ToList();
        await CommitAsync(shop => expected.ForEach(job => shop.Enqueue(Queue, job, new() { Id = job })));
        await Task.WhenAll(StartAsync(), StartAsync(), StartAsync());
        List<string> cancelled = [];
        await UntilAsync(async () =>
        {
            var isDone = await CountRowsAsync() == 0;
            foreach (var id in expected)
            {
                cancelled.AddRange(await Queue.CancelAsync(id, Cancel) ? [id] : []);
            }

            return isDone;
        });
        Assert.Equal(expected, cancelled.Order());
    }

    [Fact]
    public async Task A_full_queue_or_a_row_that_is_too_large_holds_up_no_other()
    {
        var full = _store.GetWorkQueue<string>("full");
        await CommitAsync(shop =>
        {
            shop.Enqueue(full, "first");
            shop.Enqueue(full, "second");
            shop.Enqueue(Queue, new string('x', 17 << 20));
            shop.Enqueue(Queue, "small");
            shop.Enqueue(_store.InDatabase(3).GetWorkQueue<string>("q"), "elsewhere");
        });
        var host = await StartAsync(register: static services =>
            services.AddToystoreQueue<string>("full", static options => options.Capacity = 1)
        );
        await UntilAsync(async () => await CountRowsAsync() == 2 && WarningsOf(host) == 2);
        Assert.Equal(["small"], await JobsAsync());
        Assert.Equal("elsewhere", Assert.Single(await _store.InDatabase(3).GetWorkQueue<string>("q").DrainAsync()).Value);

        Assert.Single(await full.DrainAsync());
        await UntilRowsAsync(1);
    }

    [Fact]
    public async Task A_relay_that_does_not_know_a_queue_of_another_cluster_leaves_its_rows()
    {
        var other = new InMemoryToystore(_time);
        other.IsAvailable = false;
        var deployed = await StartAsync(register: services =>
            services.AddToystoreQueue<string>("q").Configure<WorkerOptions>("q", options => options.Store = _ => other)
        );
        await using (var scope = deployed.Services.CreateAsyncScope())
        {
            var shop = scope.ServiceProvider.GetRequiredService<Shop>();
            shop.Enqueue(scope.ServiceProvider.GetRequiredService<WorkQueue<string>>(), "refund");
            await shop.SaveChangesAsync(Cancel);
        }

        var old = await StartAsync();
        await UntilAsync(() => Task.FromResult(WarningsOf(old) == 1));
        other.IsAvailable = true;
        await UntilRowsAsync(0);
        Assert.Empty(await JobsAsync());
        Assert.Equal("refund", Assert.Single(await other.GetWorkQueue<string>("q").DrainAsync()).Value);
    }

    [Fact]
    public void A_context_without_the_outbox_in_its_model_says_what_to_add()
    {
        var options = new DbContextOptionsBuilder();
        UseDatabase(options);
        using var context = new DbContext(options.Options);
        var problem = Assert.Throws<InvalidOperationException>(() => context.Enqueue(Queue, "job"));
        Assert.Contains("AddToystoreOutbox()", problem.Message, StringComparison.Ordinal);
    }

    /// <summary>Chooses a database that is the same for one test, and differs from that of any other.</summary>
    protected abstract void UseDatabase(DbContextOptionsBuilder options);

    private static int WarningsOf(IHost host) =>
        host.Services.GetFakeLogCollector().GetSnapshot().Count(static record => record.Id == 3100);

    private Shop Connect()
    {
        var options = new DbContextOptionsBuilder<Shop>();
        UseDatabase(options);
        return new Shop(options.Options);
    }

    private async Task CommitAsync(Action<Shop> add)
    {
        await using var shop = Connect();
        add(shop);
        await shop.SaveChangesAsync(Cancel);
    }

    private async Task<int> CountRowsAsync()
    {
        await using var shop = Connect();
        return await shop.Set<OutboxRow>().CountAsync(Cancel);
    }

    private async Task<IEnumerable<string>> JobsAsync() => (await Queue.DrainAsync()).Select(static job => job.Value);

    private Task UntilRowsAsync(int rows, bool polls = true) => UntilAsync(async () => await CountRowsAsync() == rows, polls);

    private Task UntilAsync(Func<Task<bool>> holds, bool polls = true) => RedisServer.UntilAsync("the relay has done that", () =>
        {
            _time.Advance(TimeSpan.FromSeconds(polls ? 0.1 : 0));
            return holds();
        });

    private async Task<IHost> StartAsync(
        IToystore? store = null,
        IInterceptor? interceptor = null,
        Action<IServiceCollection>? register = null
    )
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddFakeLogging().AddSingleton(store ?? _store).AddToystoreOutbox<Shop>();
        builder.Services.AddDbContext<Shop>(options => UseDatabase(options.AddInterceptors(interceptor is null ? [] : [interceptor])));
        register?.Invoke(builder.Services);
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync(Cancel);
        return host;
    }

    private sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddToystoreOutbox();
    }

    private sealed class NoDeletes : DbCommandInterceptor
    {
        public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
            DbCommand command,
            CommandEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        ) => throw new IOException("The process has died.");
    }

    /// <summary>Holds the first batch of a relay back, after the relay has read its rows.</summary>
    private sealed class PausedStore(IToystore inner) : DelegatingToystore(inner)
    {
        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Resumed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Answered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default)
        {
            if (request.Commands[0].Arguments[0].Span.IndexOf("rowReceipt"u8) < 0 || !Reached.TrySetResult())
            {
                return await base.RunAsync(request, cancellationToken);
            }

            await Resumed.Task.WaitAsync(cancellationToken);
            var outcome = await base.RunAsync(request, cancellationToken);
            Answered.SetResult();
            return outcome;
        }
    }
}
