using System.Data.Common;
using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Toystore.EntityFrameworkCore;
using Toystore.Queues;
using Toystore.Tests.Queues;

namespace Toystore.Tests.EntityFrameworkCore;

/// <summary>The guarantees of the outbox, for each database and model. This part is about the relay.</summary>
public abstract partial class OutboxTests<TShop>(TestDatabase database) : OutboxFixture<TShop>(database)
    where TShop : Shop
{
    private static readonly string TooLarge = new('x', 300_000);

    [Fact]
    public async Task A_commit_wakes_the_relay_and_a_job_that_is_rolled_back_never_runs()
    {
        var host = await StartIdleAsync();
        await CommitAsync(host, "saved");
        await UntilRowsAsync(0, polls: false);

        foreach (var job in (string[])["rolled back", "committed"])
        {
            await RequestAsync(host, shop => shop.Database.CreateExecutionStrategy()
                    .ExecuteAsync(async () =>
                    {
                        await using var transaction = await shop.Database.BeginTransactionAsync(Cancel);
                        shop.Enqueue(Queue, job);
                        await shop.SaveChangesAsync(Cancel);
                        await (job == "committed" ? transaction.CommitAsync(Cancel) : transaction.RollbackAsync(Cancel));
                    }));
        }

        await UntilRowsAsync(0, polls: false);
        Assert.Equal(["saved", "committed"], await JobsAsync());
    }

    [Fact]
    public async Task A_relay_polls_although_the_clock_of_the_store_stands_still()
    {
        await StartIdleAsync(register: static services => services.AddSingleton(static provider => new RelayServices(provider)));
        await CommitAsync(shop => shop.Enqueue(Queue, "job"));
        await UntilRowsAsync(0, polls: false);
        Assert.Equal(["job"], await JobsAsync());
    }

    [Fact]
    public async Task A_connection_that_reads_uncommitted_rows_shows_the_relay_none()
    {
        var host = await StartIdleAsync(new AfterOpening(Database.ReadUncommitted));
        await using var shop = Connect();
        await using var transaction = await shop.Database.BeginTransactionAsync(Cancel);
        shop.Enqueue(Queue, "rolled back");
        await shop.SaveChangesAsync(Cancel);
        Time.Advance(TimeSpan.FromHours(1));
        using var age = AgeOf(host);

        await PollAsync(host);

        Assert.All(age.GetMeasurementSnapshot(), static measured => Assert.Equal(0, measured.Value));
        await transaction.RollbackAsync(Cancel);
        Assert.Empty(await JobsAsync());
    }

    [Fact]
    public async Task Relays_make_no_transaction_of_the_application_fail_and_keep_the_order_of_each()
    {
        var hosts = await Task.WhenAll(StartAsync(), StartAsync(), StartAsync());
        var callers = Numbers(Database.HasConcurrentWriters ? 6 : 1);
        var committing = Task.WhenAll(
            callers.Select(async caller =>
            {
                foreach (var order in Numbers(20))
                {
                    await using var shop = Connect();
                    await using var transaction = await shop.Database.BeginTransactionAsync(Cancel);
                    foreach (var step in (string[])["charge", "ship"])
                    {
                        shop.AddOrder($"{caller}/{order} {step}");
                        shop.Enqueue(Queue, $"{caller}/{order} {step}");
                        await shop.SaveChangesAsync(Cancel);
                    }

                    await transaction.CommitAsync(Cancel);
                }
            })
        );
        await UntilAsync(() => committing.IsCompleted);
        await committing;

        await UntilRowsAsync(0);
        var byOrder = (await JobsAsync()).Select(static job => job.Split(' ')).ToLookup(static job => job[0], static job => job[1]);
        Assert.Equal(20 * callers.Count, byOrder.Count);
        Assert.All(byOrder, static steps => Assert.Equal(["charge", "ship"], steps));
        Assert.Equal(0, hosts.Sum(static host => WarningsOf(host)));
    }

    [Fact]
    public async Task Jobs_outlast_an_outage_of_a_day_and_keep_their_ids_their_dueTimes_and_their_traces()
    {
        Store.IsAvailable = false;
        var host = await StartAsync();
        using var age = AgeOf(host);
        using var request = new Activity("request").Start();
        await CommitAsync(shop =>
        {
            shop.Enqueue(Queue, "overdue", new() { Id = "1", Delay = TimeSpan.FromHours(1) });
            shop.Enqueue(Queue, "tomorrow", new() { Delay = TimeSpan.FromHours(36) });
        });
        Time.Advance(TimeSpan.FromDays(1));
        await UntilAsync(() => age.LastMeasurement?.Value >= 86_400 && WarningsOf(host) == 1);

        Store.IsAvailable = true;
        await UntilRowsAsync(0);
        Assert.Contains(request.Id!, $"{await Store.CallAsync("HGET", ["queue:{q}:states", "1"], Cancel)}", StringComparison.Ordinal);
        Assert.Equal([new("1", "overdue")], await Queue.DrainAsync());
        Time.Advance(TimeSpan.FromHours(12));
        Assert.Equal(["tomorrow"], await JobsAsync());
        Assert.Equal(1, WarningsOf(host));
    }

    [Fact]
    public async Task A_job_keeps_its_real_type_and_the_time_at_which_it_is_due()
    {
        var due = Time.GetUtcNow().AddDays(3);
        var queue = Store.GetWorkQueue<Notice>("q");
        await CommitAsync(shop => shop.Enqueue(queue, new Reminder("text", 2), new() { Id = "1", DueAt = due }));
        Time.Advance(TimeSpan.FromDays(1));
        await StartAsync();
        await UntilRowsAsync(0);

        var status = await queue.FindAsync("1", Cancel);
        Assert.Equal((JobState.Delayed, due, typeof(Reminder).ToString()), (status?.State, status?.DueAt, status?.Type));
        Time.Advance(TimeSpan.FromDays(2));
        Assert.Equal(new Reminder("text", 2), Assert.Single(await Store.GetWorkQueue<Reminder>("q").DrainAsync()).Value);
    }

    [Fact]
    public async Task A_relay_that_dies_before_it_deletes_its_rows_repeats_no_job()
    {
        await CommitAsync(shop => shop.Enqueue(Queue, "once"));
        var dying = await StartAsync(interceptor: new NoDeletes());
        await UntilAsync(() => WarningsOf(dying) == 1);
        await dying.StopAsync(Cancel);
        Assert.Equal(["once"], await JobsAsync());

        Time.Advance(TimeSpan.FromDays(2));
        await StartAsync();
        await UntilRowsAsync(0);
        Assert.Empty(await JobsAsync());
    }

    [Fact]
    public async Task A_relay_that_is_paused_for_longer_than_a_receipt_lasts_repeats_no_job()
    {
        await CommitAsync(shop => shop.Enqueue(Queue, "once"));
        var paused = new PausedStore(Store);
        await StartAsync(paused);
        await paused.Reached.Task.WaitAsync(Cancel);
        await StartAsync();
        await UntilRowsAsync(0);
        Assert.Equal(["once"], await JobsAsync());
        await UntilAsync(async () =>
        {
            Time.Advance(TimeSpan.FromHours(1));
            return !await Store.KeysAsync("queue:{q}:receipt:outbox:", Cancel).AnyAsync(Cancel);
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
    public async Task A_relay_that_does_not_know_a_queue_of_another_cluster_leaves_its_rows()
    {
        var other = new InMemoryToystore(Time);
        other.IsAvailable = false;
        var deployed = await StartAsync(register: services =>
            services.AddToystoreQueue<string>("q").Configure<WorkerOptions>("q", options => options.Store = _ => other)
        );
        await using (var scope = deployed.Services.CreateAsyncScope())
        {
            var shop = scope.ServiceProvider.GetRequiredService<TShop>();
            shop.Enqueue(scope.ServiceProvider.GetRequiredService<WorkQueue<string>>(), "refund");
            await shop.SaveChangesAsync(Cancel);
        }

        var old = await StartAsync();
        await UntilAsync(() => WarningsOf(old) == 1);
        other.IsAvailable = true;
        await UntilRowsAsync(0);
        Assert.Empty(await JobsAsync());
        Assert.Equal("refund", Assert.Single(await other.GetWorkQueue<string>("q").DrainAsync()).Value);
    }

    [Fact]
    public async Task The_jobs_of_a_transaction_keep_their_order_and_rows_that_are_too_large_are_passed_over()
    {
        await CommitAsync(shop =>
        {
            foreach (var (index, job) in Numbers(250).Index())
            {
                shop.Enqueue(Queue, index % 20 == 0 ? TooLarge : job);
            }
        });
        var hosts = await Task.WhenAll(StartAsync(), StartAsync());
        await UntilAsync(async () => await CountRowsAsync() == 13 && hosts.Sum(static host => WarningsOf(host, 3102)) >= 13);
        Assert.Equal(Numbers(250).Where(static (_, index) => index % 20 != 0), await JobsAsync());
    }

    [Fact]
    public async Task A_refused_row_is_enqueued_once_the_limit_is_raised_though_an_older_one_is_still_too_large()
    {
        await CommitAsync(shop =>
        {
            shop.Enqueue(Queue, TooLarge + TooLarge);
            shop.Enqueue(Queue, TooLarge);
        });
        var before = await StartAsync();
        await UntilAsync(() => WarningsOf(before, 3102) == 2);
        await before.StopAsync(Cancel);

        Store = new InMemoryToystore(Time) { ValueBytesMax = 400_000 };
        await StartAsync();
        await UntilRowsAsync(1);
        Assert.Equal([TooLarge], await JobsAsync());
    }

    [Fact]
    public async Task A_full_queue_holds_up_no_other_not_even_one_of_a_similar_name()
    {
        var full = Store.GetWorkQueue<string>("Q");
        await CommitAsync(shop =>
        {
            Numbers(3).ForEach(job => shop.Enqueue(full, job));
            shop.Enqueue(Queue, "small");
            shop.Enqueue(Store.InDatabase(3).GetWorkQueue<string>("Q"), "elsewhere");
        });
        var host = await StartAsync(register: static services =>
            services.AddToystoreQueue<string>("Q", static options => options.Capacity = 1)
        );
        await UntilAsync(async () => await CountRowsAsync() == 2 && WarningsOf(host) == 1);
        Assert.Equal(["small"], await JobsAsync());
        Assert.Equal(["elsewhere"], await JobsAsync(Store.InDatabase(3).GetWorkQueue<string>("Q")));

        List<string> ran = [];
        await UntilAsync(async () =>
        {
            ran.AddRange(await JobsAsync(full));
            return ran.Count == 3;
        });
        Assert.Equal(Numbers(3), ran);
    }

    [Fact]
    public async Task A_queue_that_has_no_memory_left_is_full_and_keeps_the_order_of_its_rows()
    {
        Store = new InMemoryToystore(Time) { CollectionBytesMax = 1 << 20 };
        var jobs = Numbers(5).ConvertAll(static number => number + TooLarge);
        await CommitAsync(shop => jobs.Append("small").ToList().ForEach(job => shop.Enqueue(Queue, job)));
        var host = await StartAsync();
        await UntilAsync(() => WarningsOf(host) == 1);

        List<string> ran = [];
        await UntilAsync(async () =>
        {
            ran.AddRange(await JobsAsync());
            return ran.Count == 6;
        });
        Assert.Equal([.. jobs, "small"], ran);
        Assert.Equal(0, WarningsOf(host, 3102));
    }

    [Fact]
    public async Task A_row_that_would_not_fit_into_an_empty_queue_is_passed_over()
    {
        Store = new InMemoryToystore(Time) { CollectionBytesMax = 1 << 20 };
        await CommitAsync(shop =>
        {
            shop.Enqueue(Queue, new string('x', 1_100_000));
            shop.Enqueue(Queue, "small");
        });
        var host = await StartAsync();
        await UntilAsync(async () => await CountRowsAsync() == 1 || WarningsOf(host) > 0);
        Assert.Equal(["small"], await JobsAsync());
        Assert.Equal(1, WarningsOf(host, 3102));
    }

    [Fact]
    public async Task A_queue_whose_cluster_hangs_holds_up_no_other()
    {
        var hung = new PausedStore(new InMemoryToystore(Time));
        var host = await StartIdleAsync(register: services =>
            services.AddToystoreQueue<string>("hung").Configure<WorkerOptions>("hung", options => options.Store = _ => hung)
        );
        await RequestAsync(host, shop =>
        {
            shop.Enqueue(host.Services.GetRequiredService<WorkQueue<string>>(), "stuck");
            return shop.SaveChangesAsync(Cancel);
        });
        await hung.Reached.Task.WaitAsync(Cancel);

        await CommitAsync(shop => shop.Enqueue(Queue, "free"));
        await UntilRowsAsync(1);
        Assert.Equal(["free"], await JobsAsync());
    }

    [Fact]
    public async Task A_queue_is_found_behind_more_stuck_queues_than_a_poll_visits()
    {
        var queues = Numbers(150).ConvertAll(name => Store.GetWorkQueue<string>(name));
        var free = queues.MaxBy(static queue => new OutboxQueue(queue.Name, 0, false).Lane)!;
        await CommitAsync(shop =>
        {
            queues.ForEach(queue => shop.Enqueue(queue, "job"));
            foreach (var row in shop.Set<OutboxRow>().Local.Where(row => row.Queue != free.Name))
            {
                row.IsInOtherStore = true;
            }
        });
        await StartAsync();
        await UntilRowsAsync(149);
        Assert.Equal(["job"], await JobsAsync(free));
    }

    [Fact]
    public async Task Commits_and_polls_do_not_read_a_backlog()
    {
        const int Backlog = 4000;
        var full = Store.GetWorkQueue<string>("Q");
        await CommitAsync(shop => Numbers(Backlog).ForEach(job => shop.Enqueue(full, job)));
        var rowsRead = 0L;
        var host = await StartIdleAsync(Database.NewMeter(rows => Interlocked.Add(ref rowsRead, rows)), static services =>
            services.AddToystoreQueue<string>("Q", static options => options.Capacity = 1)
        );

        foreach (var job in Numbers(5))
        {
            await CommitAsync(host, job);
            await UntilRowsAsync(Backlog - 1, polls: false);
        }

        await PollAsync(host, 5);
        Assert.InRange(Interlocked.Read(ref rowsRead), 1, Backlog * 3 / 4);
        Assert.Equal(Numbers(5), await JobsAsync());
    }

    [Fact]
    public async Task An_idle_relay_logs_nothing()
    {
        var host = await StartIdleAsync();
        var log = host.Services.GetFakeLogCollector();
        log.Clear();
        await PollAsync(host, 10);
        Assert.DoesNotContain(log.GetSnapshot(), static record => record.Level >= LogLevel.Information);
    }

    protected static List<string> Numbers(int count) => [.. Enumerable.Range(0, count).Select(static number => $"{number:000}")];

    private sealed class AfterOpening(string statement) : DbConnectionInterceptor
    {
        public override async Task ConnectionOpenedAsync(
            DbConnection connection,
            ConnectionEndEventData eventData,
            CancellationToken cancellationToken = default
        )
        {
            await using var command = connection.CreateCommand();
            command.CommandText = statement;
            await command.ExecuteNonQueryAsync(cancellationToken);
        }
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
