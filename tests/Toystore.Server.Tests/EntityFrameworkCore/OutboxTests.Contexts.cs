using System.Data.Common;
using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Tests.Queues;

namespace Toystore.Tests.EntityFrameworkCore;

/// <content>The application's side: retries, withdrawing, and tenants.</content>
public abstract partial class OutboxTests<TShop>
{
    [Fact]
    public async Task Long_names_and_whatever_a_caller_sends_as_its_trace_fit_the_table()
    {
        var queue = Store.GetWorkQueue<Dictionary<string, List<string>>>(new string('ü', 200));
        var id = new string('é', 256);
        foreach (var state in (string[])[new('a', 512), new('a', 300_000), "a=\0"])
        {
            using var request = new Activity("request") { TraceStateString = state }.Start();
            await CommitAsync(shop =>
                shop.Enqueue(queue, new() { ["a long key"] = [state[..2]] }, state.Length == 512 ? new() { Id = id } : null)
            );
        }

        await StartAsync();
        await UntilRowsAsync(0);
        Assert.Contains(
            new string('a', 512),
            $"{await Store.CallAsync("HGET", [$"queue:{{{queue.Name}}}:states", id], Cancel)}",
            StringComparison.Ordinal
        );
        Assert.Equal(3, (await queue.DrainAsync()).Count);
    }

    [Theory]
    [InlineData(Fault.Save, false)]
    [InlineData(Fault.Save, true)]
    [InlineData(Fault.Commit, false)]
    [InlineData(Fault.Commit, true)]
    public async Task A_strategy_that_repeats_a_transaction_commits_only_the_jobs_of_its_last_attempt(Fault fault, bool clears)
    {
        var outage = new Outage();
        var host = await StartIdleAsync(outage);
        var attempt = 0;
        await RequestAsync(host, shop =>
        {
            shop.Enqueue(Queue, "before");
            shop.SaveChanges();
            return RetryAsync(shop, async () =>
            {
                attempt++;
                if (clears)
                {
                    shop.ChangeTracker.Clear();
                }

                await using var transaction = await shop.Database.BeginTransactionAsync(Cancel);
                shop.AddOrder($"{attempt}");
                await shop.SaveChangesAsync(Cancel);
                shop.Enqueue(Queue, "same");
                shop.Enqueue(Queue, "same");
                shop.Enqueue(Queue, $"attempt {attempt}");
                outage.Strike(attempt < 3 ? shop : null, fault);
                await shop.SaveChangesAsync(acceptAllChangesOnSuccess: false, Cancel);
                await transaction.CommitAsync(Cancel);
            });
        });
        await UntilRowsAsync(0, polls: false);
        Assert.Equal(["before", "same", "same", "attempt 3"], await JobsAsync());
    }

    [Fact]
    public async Task A_strategy_that_repeats_a_commit_whose_reply_was_lost_runs_its_job_once()
    {
        var outage = new Outage();
        var host = await StartIdleAsync(outage);
        List<string> ids = [];
        await RequestAsync(host, shop => RetryAsync(shop, async () =>
            {
                await using var transaction = await shop.Database.BeginTransactionAsync(Cancel);
                ids.Add(shop.Enqueue(Queue, "job"));
                await shop.SaveChangesAsync(Cancel);
                outage.Strike(ids.Count == 1 ? shop : null, Fault.Reply);
                await transaction.CommitAsync(Cancel);
            }));
        await UntilRowsAsync(0);
        Assert.Equal([ids[0], ids[0]], ids);
        Assert.Equal(["job"], await JobsAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task An_attempt_that_would_commit_a_change_without_its_job_throws(bool hasTransaction) =>
        OmitJobInSecondAttemptAsync(
            async (shop, work) =>
            {
                await using var transaction = hasTransaction ? await shop.Database.BeginTransactionAsync(Cancel) : null;
                await work();
                await (transaction?.CommitAsync(Cancel) ?? Task.CompletedTask);
            }
        );

    [Fact]
    public Task An_attempt_that_omits_its_job_throws_although_no_interceptor_sees_its_commit() =>
        OmitJobInSecondAttemptAsync(
            static async (shop, work) =>
            {
                await using var transaction = await shop.Database.BeginTransactionAsync(Cancel);
                await work();
                await transaction.CommitAsync(Cancel);
            },
            isMadeByHand: true
        );

    [Fact]
    public async Task A_later_save_does_not_commit_the_job_of_a_failed_attempt_whose_repetition_had_nothing_to_do()
    {
        var outage = new Outage();
        var host = await StartIdleAsync(outage);
        var attempt = 0;
        await RequestAsync(host, async shop =>
        {
            await RetryAsync(shop, async () =>
            {
                attempt++;
                if (attempt == 1)
                {
                    shop.Enqueue(Queue, "of the failed attempt");
                    outage.Strike(shop, Fault.Save);
                    await shop.SaveChangesAsync(Cancel);
                }
            });

            await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Cancel));
            shop.ChangeTracker.Clear();
            shop.Enqueue(Queue, "later");
            await shop.SaveChangesAsync(Cancel);
        });
        await UntilRowsAsync(0);
        Assert.Equal(["later"], await JobsAsync());
    }

    [Fact]
    public async Task The_job_of_the_last_attempt_is_kept_when_a_strategy_gives_up()
    {
        var outage = new Outage();
        var host = await StartIdleAsync(outage);
        await RequestAsync(host, async shop =>
        {
            await Assert.ThrowsAsync<RetryLimitExceededException>(() => RetryAsync(shop, () =>
                {
                    shop.Enqueue(Queue, "job");
                    outage.Strike(shop, Fault.Save);
                    return shop.SaveChangesAsync(Cancel);
                }));
            await shop.SaveChangesAsync(Cancel);
        });
        await UntilRowsAsync(0);
        Assert.Equal(["job"], await JobsAsync());
    }

    [Fact]
    public async Task A_job_that_is_added_at_the_end_of_a_save_can_be_withdrawn()
    {
        await using var shop = Connect();
        shop.SavedChanges += EnqueueOnce;
        shop.Enqueue(Queue, "kept");
        await shop.SaveChangesAsync(Cancel);

        Assert.True(await shop.WithdrawAsync(Queue, "late", Cancel));

        await shop.SaveChangesAsync(Cancel);
        Assert.Equal(1, await CountRowsAsync());

        void EnqueueOnce(object? sender, SavedChangesEventArgs saved)
        {
            shop.SavedChanges -= EnqueueOnce;
            shop.Enqueue(Queue, "withdrawn", new() { Id = "late" });
        }
    }

    [Fact]
    public async Task A_job_is_kept_if_only_its_save_is_repeated()
    {
        var outage = new Outage();
        var host = await StartIdleAsync(outage);
        var attempt = 0;
        await RequestAsync(host, shop =>
        {
            shop.Enqueue(Queue, "job");
            return RetryAsync(shop, () =>
            {
                outage.Strike(attempt++ == 0 ? shop : null, Fault.Save);
                return shop.SaveChangesAsync(Cancel);
            });
        });
        await UntilRowsAsync(0, polls: false);
        Assert.Equal(2, attempt);
        Assert.Equal(["job"], await JobsAsync());
    }

    [Fact]
    public async Task A_job_is_withdrawn_before_its_commit_without_the_cluster()
    {
        Store.IsAvailable = false;
        await using var shop = Connect();
        await using var transaction = await shop.Database.BeginTransactionAsync(Cancel);
        var saved = shop.Enqueue(Queue, "saved");
        shop.Enqueue(Queue, "kept");
        await shop.SaveChangesAsync(Cancel);
        var added = shop.Enqueue(Queue, "added");

        Assert.True(await shop.WithdrawAsync(Queue, saved, Cancel));
        Assert.True(await shop.WithdrawAsync(Queue, added, Cancel));

        await shop.SaveChangesAsync(Cancel);
        await transaction.CommitAsync(Cancel);
        Store.IsAvailable = true;
        await StartAsync();
        await UntilRowsAsync(0);
        Assert.Equal(["kept"], await JobsAsync());
    }

    [Fact]
    public async Task A_committed_job_is_withdrawn_although_a_relay_has_read_its_row()
    {
        await CommitAsync(shop =>
        {
            shop.Enqueue(Queue, "withdrawn", new() { Id = "a" });
            shop.Enqueue(Queue, "kept", new() { Id = "A" });
        });
        var paused = new PausedStore(Store);
        await StartAsync(paused);
        await paused.Reached.Task.WaitAsync(Cancel);

        await using var other = Connect();
        Assert.False(await other.WithdrawAsync(Store.GetWorkQueue<string>("Q"), "a", Cancel));
        Assert.True(await other.WithdrawAsync(Queue, "a", Cancel));
        Assert.Equal(1, await CountRowsAsync());

        paused.Resumed.SetResult();
        await UntilRowsAsync(0);
        Assert.Equal(["kept"], await JobsAsync());
    }

    [Fact]
    public async Task A_committed_job_stays_withdrawn_after_a_rollback_and_its_row_goes_even_if_it_is_too_large()
    {
        await CommitAsync(shop =>
        {
            shop.Enqueue(Queue, "small", new() { Id = "small" });
            shop.Enqueue(Queue, TooLarge, new() { Id = "large" });
        });
        await using var other = Connect();
        await using var transaction = await other.Database.BeginTransactionAsync(Cancel);
        Assert.True(await other.WithdrawAsync(Queue, "small", Cancel));
        Assert.True(await other.WithdrawAsync(Queue, "large", Cancel));
        await transaction.RollbackAsync(Cancel);

        var host = await StartAsync();
        await UntilAsync(async () => await CountRowsAsync() == 0 || WarningsOf(host, 3102) > 0);
        Assert.Equal(0, await CountRowsAsync());
        Assert.Empty(await JobsAsync());
    }

    [Fact]
    public async Task An_enqueued_job_is_withdrawn_unless_a_worker_has_it()
    {
        var host = await StartAsync(interceptor: new NoDeletes()); // so the rows are still there
        await using var shop = Connect();
        var running = shop.Enqueue(Queue, "running");
        var waiting = shop.Enqueue(Queue, "waiting");
        await shop.SaveChangesAsync(Cancel);
        await UntilAsync(() => WarningsOf(host) == 1);
        var job = await Queue.ReceiveAsync(Cancel);

        Assert.False(await shop.WithdrawAsync(Queue, running, Cancel));
        Assert.True(await shop.WithdrawAsync(Queue, waiting, Cancel));

        await job.CompleteAsync(Cancel);
        await StartAsync();
        await UntilRowsAsync(0);
        Assert.Empty(await JobsAsync());
    }

    [Fact]
    public async Task The_jobs_of_every_named_database_run_though_another_is_down_and_a_new_one_needs_no_restart()
    {
        string[] tenants = ["missing", "north"];
        await CreateAsync("north");
        await CreateAsync("south");
        await CommitAsync(shop => shop.Enqueue(Queue, "left over"), "north");
        var host = await StartAsync(register: services => services.AddToystoreOutbox(_ => tenants, (_, name) => ShopOfTenant(name)));
        await UntilAsync(async () => await CountRowsAsync("north") == 0 && WarningsOf(host) == 1);

        await using var south = ShopOfTenant("south");
        var problem = Assert.Throws<InvalidOperationException>(() => south.Enqueue(Queue, "unnamed"));
        Assert.Contains("(databases, open)", problem.Message, StringComparison.Ordinal);
        tenants = [.. tenants, "south"];
        south.Enqueue(Queue, "new");
        await south.SaveChangesAsync(Cancel);

        await UntilAsync(async () => await CountRowsAsync("south") == 0, polls: false);
        Assert.Equal(["left over", "new"], await JobsAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_job_is_not_committed_in_a_database_that_is_chosen_after_it_was_added(bool byInterceptor)
    {
        await CreateAsync("north");
        await using var north = Connect("north");
        var tenant = new TenantSwitch();
        var host = await StartIdleAsync(tenant);
        var problem = await Assert.ThrowsAnyAsync<Exception>(() => RequestAsync(host, shop =>
            {
                shop.Enqueue(Queue, "job");
                tenant.ConnectionString.Value = north.Database.GetConnectionString();
                if (!byInterceptor)
                {
                    shop.Database.SetConnectionString(tenant.ConnectionString.Value);
                }

                return shop.SaveChangesAsync(Cancel);
            }));
        Assert.StartsWith("No relay reads", problem.GetBaseException().Message, StringComparison.Ordinal);
        Assert.Equal(0, await CountRowsAsync("north"));
    }

    [Fact]
    public async Task Jobs_that_are_committed_before_the_start_run_after_it()
    {
        var host = Build();
        await CommitAsync(host, "seeded");
        Assert.Equal(1, await CountRowsAsync());
        await host.StartAsync(Cancel);
        await UntilRowsAsync(0, polls: false);
        Assert.Equal(["seeded"], await JobsAsync());
    }

    /// <summary>Checks that a change is not committed without its job, given a function that runs an attempt in a transaction.</summary>
    protected async Task OmitJobInSecondAttemptAsync(Func<TShop, Func<Task>, Task> inTransaction, bool isMadeByHand = false)
    {
        var outage = new Outage();
        var host = await StartIdleAsync(outage);
        await CommitAsync(static shop => shop.AddOrder("1"));
        await using var scope = host.Services.CreateAsyncScope();
        await using var byHand = ShopOf(Configure(new DbContextOptionsBuilder()).AddInterceptors(outage));
        var shop = isMadeByHand ? byHand : scope.ServiceProvider.GetRequiredService<TShop>();

        var problem = await Assert.ThrowsAsync<InvalidOperationException>(() => RetryAsync(shop, () => inTransaction(shop, PayAsync)));

        Assert.Contains("ChangeTracker.Clear()", problem.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<InvalidOperationException>(() => shop.SaveChangesAsync(Cancel)); // as a handler of errors might
        await using var after = Connect();
        Assert.Equal("new", (await after.Set<Order>().SingleAsync(Cancel)).State);

        async Task PayAsync()
        {
            var order = await shop.Set<Order>().AsTracking().SingleAsync(Cancel);
            if (order.State == "new")
            {
                order.State = "paid";
                shop.Enqueue(Queue, "ship");
                outage.Strike(shop, Fault.Save);
            }

            await shop.SaveChangesAsync(Cancel);
        }
    }

    private static Task RetryAsync(TShop shop, Func<Task> work) =>
        new Retrying(shop.GetService<ExecutionStrategyDependencies>()).ExecuteAsync(work);

    private TShop ShopOfTenant(string name) => ShopOf(Configure(new DbContextOptionsBuilder(), name));

    private sealed class TenantSwitch : DbConnectionInterceptor
    {
        public AsyncLocal<string?> ConnectionString { get; } = new();

        public override ValueTask<InterceptionResult> ConnectionOpeningAsync(
            DbConnection connection,
            ConnectionEventData eventData,
            InterceptionResult result,
            CancellationToken cancellationToken = default
        )
        {
            if (ConnectionString.Value is { } chosen)
            {
                connection.ConnectionString = chosen;
            }

            return new(result);
        }
    }

    /// <summary>Fails the next save or commit of one context.</summary>
    private sealed class Outage : DbTransactionInterceptor, IDbCommandInterceptor
    {
        private DbContext? _victim;
        private Fault _fault;

        public void Strike(DbContext? victim, Fault fault)
        {
            _victim = victim;
            _fault = fault;
        }

        public ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
            DbCommand command,
            CommandEventData eventData,
            InterceptionResult<DbDataReader> result,
            CancellationToken cancellationToken = default
        ) => Strikes(eventData, Fault.Save) ? throw new TimeoutException() : new(result);

        public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
            DbTransaction transaction,
            TransactionEventData eventData,
            InterceptionResult result,
            CancellationToken cancellationToken = default
        )
        {
            if (Strikes(eventData, Fault.Reply))
            {
                await transaction.CommitAsync(cancellationToken);
                throw new TimeoutException();
            }

            return Strikes(eventData, Fault.Commit) ? throw new TimeoutException() : result;
        }

        private bool Strikes(DbContextEventData eventData, Fault fault) =>
            fault == _fault && Interlocked.CompareExchange(ref _victim, null, eventData.Context) == eventData.Context;
    }
}

/// <summary>The step of a transaction that fails.</summary>
public enum Fault
{
    Save,
    Commit,
    Reply,
}
