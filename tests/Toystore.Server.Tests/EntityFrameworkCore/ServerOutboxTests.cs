using System.Transactions;
using Microsoft.EntityFrameworkCore;

namespace Toystore.Tests.EntityFrameworkCore;

/// <summary>The guarantees of the outbox, with those that need ambient transactions or concurrent writers, which SQLite lacks.</summary>
public abstract class ServerOutboxTests<TShop>(TestDatabase database) : OutboxTests<TShop>(database)
    where TShop : Shop
{
    [Fact]
    public async Task The_end_of_a_transaction_scope_wakes_the_relay()
    {
        var host = await StartIdleAsync();
        await RequestAsync(host, shop => shop.Database.CreateExecutionStrategy()
                .ExecuteAsync(async () =>
                {
                    using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
                    shop.Enqueue(Queue, "job");
                    await shop.SaveChangesAsync(Cancel);
                    scope.Complete();
                }));
        await UntilRowsAsync(0, polls: false);
        Assert.Equal(["job"], await JobsAsync());
    }

    [Fact]
    public Task An_attempt_that_would_complete_a_transaction_scope_without_its_job_throws() =>
        OmitJobInSecondAttemptAsync(
            static async (_, work) =>
            {
                using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
                await work();
                scope.Complete();
            }
        );

    [Fact]
    public async Task A_transaction_that_withdraws_a_committed_job_holds_up_no_other()
    {
        await CommitAsync(other => Numbers(30).ForEach(job => other.Enqueue(Queue, job, new() { Id = job })));
        await using var shop = Connect();
        await using var transaction = await shop.Database.BeginTransactionAsync(Cancel);
        Assert.True(await shop.WithdrawAsync(Queue, "000", Cancel));

        await StartAsync();
        await UntilRowsAsync(0, polls: false);
        await transaction.CommitAsync(Cancel);
        Assert.Equal(Numbers(30)[1..], await JobsAsync());
    }

    [Fact]
    public async Task An_open_transaction_holds_up_no_committed_job()
    {
        await using var shop = Connect();
        await using var transaction = await shop.Database.BeginTransactionAsync(Cancel);
        shop.Enqueue(Queue, "late");
        await shop.SaveChangesAsync(Cancel);
        await CommitAsync(other => Numbers(8).ForEach(job => other.Enqueue(Queue, job)));

        var host = await StartAsync();
        await UntilRowsAsync(0, polls: false);
        await transaction.CommitAsync(Cancel);
        await UntilRowsAsync(0);
        Assert.Equal([.. Numbers(8), "late"], await JobsAsync());
        Assert.Equal(0, WarningsOf(host));
    }
}
