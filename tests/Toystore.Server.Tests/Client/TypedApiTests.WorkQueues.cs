using Toystore.Tests.Queues;

namespace Toystore.Tests.Client;

/// <content>Work queues. <see cref="WorkQueueTests"/> has the cases that need a fake clock or a faulty network.</content>
public abstract partial class TypedApiTests
{
    [Fact]
    public async Task A_waiting_job_can_be_cancelled_and_a_leased_one_cannot()
    {
        var queue = Store.GetWorkQueue<string>("q");
        Assert.True(await queue.TryEnqueueAsync("a", new() { Id = "leased" }, Cancel));
        Assert.True(await queue.TryEnqueueAsync("b", new() { Id = "later", Delay = TimeSpan.FromDays(1) }, Cancel));
        Assert.False(await queue.TryEnqueueAsync("c", new() { Id = "later" }, Cancel));
        await using var leased = await queue.ReceiveAsync(Cancel);

        Assert.Equal((false, true), (await queue.CancelAsync("leased", Cancel), await queue.CancelAsync("later", Cancel)));
        Assert.False(await queue.CancelAsync("later", Cancel));
        Assert.Equal(new(0, 0, 1, 0), await queue.GetCountsAsync(Cancel));
        Assert.True(await queue.TryEnqueueAsync("d", new() { Id = "later" }, Cancel));
    }

    [Fact]
    public async Task A_full_queue_has_a_reason_of_its_own()
    {
        var queue = Store.GetWorkQueue<string>("q", new() { Capacity = 1 });
        await queue.EnqueueAsync("a", cancellationToken: Cancel);
        var alone = await Assert.ThrowsAsync<ToystoreException>(async () => await queue.EnqueueAsync("b", cancellationToken: Cancel));
        var together = await Assert.ThrowsAsync<ToystoreException>(async () =>
            await Store.CreateTransaction().Enqueue(queue, "b").CommitAsync(Cancel)
        );
        Assert.Equal((ToystoreError.QueueFull, ToystoreError.QueueFull), (alone.Reason, together.Reason));
    }

    [Fact]
    public async Task Jobs_are_leased_in_order_and_an_id_is_enqueued_once()
    {
        var queue = Store.GetWorkQueue<Item>("q");
        await queue.EnqueueAsync(new Item("later", 0), new() { Delay = TimeSpan.FromDays(1) }, Cancel);
        foreach (var (number, id) in ((string[])["z", "é \"1\"", "z", "7"]).Index())
        {
            Assert.Equal(id, await queue.EnqueueAsync(new Item(id, number), new() { Id = id }, Cancel));
        }

        var first = await queue.ReceiveAsync(Cancel);
        Assert.Equal(("z", new Item("z", 0), 1), (first.Id, first.Value, first.Attempt));
        Assert.Equal(new(2, 1, 1, 0), await queue.GetCountsAsync(Cancel));
        Assert.True(await first.CompleteAsync(Cancel));
        await queue.EnqueueAsync(first.Value, new() { Id = "z" }, Cancel);

        Assert.Equal(["é \"1\"", "7"], (await queue.DrainAsync()).Select(static job => job.Id));
        Assert.Equal(new(0, 1, 0, 0), await queue.GetCountsAsync(Cancel));
    }

    [Fact]
    public async Task Failed_and_unreadable_jobs_become_dead_letters_that_can_be_retried_or_deleted()
    {
        var queue = Store.GetWorkQueue<Item>("q", new() { MaxAttempts = 2, RetryDelay = TimeSpan.Zero });
        const string unreadable = "unreadable";
        await queue.Commands.EnqueueAsync(new(unreadable, new byte[] { 0, 255 }, queue.Format.Name, default), keepsReceipt: false, Cancel);
        var failing = await queue.EnqueueAsync(new Item("eggs", 1), cancellationToken: Cancel);
        await (await queue.ReceiveAsync(Cancel)).DisposeAsync();
        Assert.True(await (await queue.ReceiveAsync(Cancel)).AbandonAsync("épuisé", Cancel));

        var letters = await queue.DeadLettersAsync(Cancel).ToListAsync(Cancel);
        Assert.Equal(
            [(unreadable, 1, false), (failing, 2, true)],
            letters.Select(static each => (each.Id, each.Attempts, each.IsReadable))
        );
        Assert.Equal([0, 255], letters[0].Payload.ToArray());
        Assert.StartsWith("The payload cannot be read as Item", letters[0].Error, StringComparison.Ordinal);
        Assert.Equal((new Item("eggs", 1), "épuisé"), (letters[1].Value, letters[1].Error));

        Assert.True(await queue.DeleteDeadLetterAsync(unreadable, Cancel));
        Assert.True(await queue.RetryDeadLetterAsync(failing, Cancel));
        Assert.False(await queue.RetryDeadLetterAsync(failing, Cancel));
        Assert.False(await queue.DeleteDeadLetterAsync(failing, Cancel));
        Assert.Equal([new(failing, new Item("eggs", 1), 1)], await queue.DrainAsync());
        Assert.Equal(new CommandOutcome.Number(0), await Store.CallAsync("EXISTS", ["queue:{q}:jobs", "queue:{q}:states"], Cancel));
    }

    [Fact]
    public async Task A_job_is_enqueued_only_if_its_transaction_commits()
    {
        var store = Store.InDatabase(1);
        var queue = store.GetWorkQueue<string>("q");
        foreach (var item in (string[])["tea", "milk"])
        {
            await store.CreateTransaction().IfAbsent("order").Set("order", item).Enqueue(queue, item).CommitAsync(Cancel);
        }

        Assert.Throws<ArgumentException>(() => Store.CreateTransaction().Enqueue(queue, "eggs"));
        Assert.Empty(await Store.GetWorkQueue<string>("q").DrainAsync());
        Assert.Equal("tea", Assert.Single(await queue.DrainAsync()).Value);
    }

    [Fact]
    public async Task A_full_queue_refuses_new_jobs_until_it_is_drained()
    {
        var queue = Store.GetWorkQueue<string>("q", new() { Capacity = 1 });
        await queue.EnqueueAsync("a", new() { Id = "a" }, Cancel);
        await queue.EnqueueAsync("a", new() { Id = "a" }, Cancel);
        var order = Store.CreateTransaction().IfAbsent("order").Set("order", "b").Enqueue(queue, "b");
        var refusal = await Assert.ThrowsAsync<ToystoreException>(async () => await order.CommitAsync(Cancel));
        Assert.Contains("The queue is full", refusal.Message, StringComparison.Ordinal);

        Assert.Single(await queue.DrainAsync());
        Assert.True((await order.CommitAsync(Cancel)).IsCommitted);
        await (await queue.ReceiveAsync(Cancel)).DeadLetterAsync(new string('€', 3000), Cancel);
        Assert.Equal(new string('€', 2728) + " [cut]", (await queue.DeadLettersAsync(Cancel).SingleAsync(Cancel)).Error);
    }

    [Fact]
    public async Task A_hosted_worker_gets_a_delayed_job_and_retries_it()
    {
        await using var worker = await TestWorker.StartAsync(Store, static options => options.RetryDelay = TimeSpan.FromMilliseconds(10));
        await worker.Queue.EnqueueAsync("tea", new() { Id = "1", Delay = TimeSpan.FromMilliseconds(10) }, Cancel);
        (await worker.NextAsync()).Result.SetException(new IOException());

        var retry = await worker.NextAsync();
        retry.Result.SetResult();
        await worker.StopAsync();
        Assert.Equal(new("1", "tea", 2), retry.Job);
        Assert.Equal(new(0, 0, 0, 0), await worker.Queue.GetCountsAsync(Cancel));
    }
}
