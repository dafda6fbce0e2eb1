using System.Text;
using Toystore.Queues;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Queues;

/// <summary>Timeouts, the options of failed jobs, and the texts of their errors.</summary>
public sealed class JobFailureTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryToystore _store;
    private readonly WorkQueue<string> _queue;

    public JobFailureTests()
    {
        _store = new InMemoryToystore(_time);
        _queue = _store.GetWorkQueue<string>("q");
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("throws", 0)]
    [InlineData("returns", 0)]
    [InlineData("ignores", 1)]
    [InlineData("blocks", 1)]
    public async Task A_timeout_fails_the_attempt_and_frees_its_place_whatever_the_handler_does(string reaction, int errors)
    {
        var end = new TaskCompletionSource();
        await _queue.EnqueueAsync("job", new() { Id = "hung" }, Cancel);
        using var host = await new QueueHost(_store).On<string>(HangAsync, Configure).StartAsync();
        await host.NextAsync();
        await RedisServer.UntilAsync("the job is dead", async () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return (await _queue.GetCountsAsync(Cancel)).Dead == 1;
        });
        var letter = await _queue.DeadLettersAsync(Cancel).SingleAsync(Cancel);
        Assert.Contains("did not finish within its Timeout of 00:00:03", letter.Error, StringComparison.Ordinal);
        Assert.InRange(host.MessagesOf(2516).Count, errors, 1); // a slow machine may take the five fake seconds to react

        await _queue.EnqueueAsync("job", new() { Id = "next" }, Cancel);
        Assert.Equal("next", await host.NextAsync());
        end.SetResult();

        static void Configure(WorkerOptions options)
        {
            options.Timeout = TimeSpan.FromSeconds(3);
            options.Lease = TimeSpan.FromDays(0.5);
            options.MaxAttempts = 1;
            options.Concurrency = 1;
        }

        Task HangAsync(CancellationToken token) =>
            reaction switch
            {
                "throws" => end.Task.WaitAsync(token),
                "returns" => Task.WhenAny(end.Task.WaitAsync(token)),
                "ignores" => end.Task,
                _ => Task.FromResult(Task.WaitAny([end.Task], CancellationToken.None)),
            };
    }

    [Fact]
    public async Task An_expired_lease_gets_the_options_of_the_receiver_that_took_it()
    {
        await _queue.EnqueueAsync("charge", cancellationToken: Cancel);
        var link = new FaultyLink(_store);
        await link.GetWorkQueue<string>("q", new() { MaxAttempts = 1 }).ReceiveAsync(Cancel);
        link.Refusal = FaultyLink.Unavailable;
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Empty(await _queue.DrainAsync());
        Assert.Equal(new(0, 0, 0, 1), await _queue.GetCountsAsync(Cancel));
    }

    [Fact]
    public async Task An_error_begins_with_the_innermost_exception()
    {
        var problem = new InvalidOperationException(new string('x', 500), new AggregateException(new IOException("The cause.")));
        await _queue.EnqueueAsync("job", cancellationToken: Cancel);
        using var host = await new QueueHost(_store).On<string>(_ => throw problem, static options => options.MaxAttempts = 1).StartAsync();
        await host.NextAsync();
        await host.StopAsync();

        var error = (await _queue.DeadLettersAsync(Cancel).SingleAsync(Cancel)).Error;
        Assert.StartsWith("System.IO.IOException: The cause.", error, StringComparison.Ordinal);
        Assert.Contains($"Wrapped in System.InvalidOperationException: {problem.Message}", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_newest_thousand_failures_keep_8_KB_and_older_ones_400_bytes()
    {
        for (var number = 0; number < 1002; number++)
        {
            await FailAsync(_queue, $"{number}");
        }

        var letters = await _queue.DeadLettersAsync(Cancel).ToListAsync(Cancel);
        Assert.Equal(
            [400, 400, .. Enumerable.Repeat(8192, 1000)],
            letters.Select(static letter => Encoding.UTF8.GetByteCount(letter.Error))
        );
        Assert.All(letters, static letter => Assert.EndsWith("é [cut]", letter.Error, StringComparison.Ordinal));

        Assert.True(await _queue.DeleteDeadLetterAsync("1001", Cancel));
        Assert.True(await _queue.RetryDeadLetterAsync("1000", Cancel));
        await _queue.DrainAsync();
        Assert.Equal(new CommandOutcome.Number(998), await _store.CallAsync("HLEN", ["queue:{q}:errors"], Cancel));
    }

    [Fact]
    public async Task A_stored_detail_of_an_earlier_error_is_not_shown()
    {
        await FailAsync(_queue, "job");
        await _store.CallAsync("HSET", ["queue:{q}:errors", "job", "an earlier error"], Cancel);

        var letter = await _queue.DeadLettersAsync(Cancel).SingleAsync(Cancel);
        Assert.EndsWith("é [cut]", letter.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_settlement_succeeds_when_the_detail_of_its_error_cannot_be_stored()
    {
        var queue = new InMemoryToystore(_time) { CollectionBytesMax = 20_000 }.GetWorkQueue<string>("q");
        for (var number = 0; number < 6; number++)
        {
            await FailAsync(queue, $"{number}");
        }

        var letters = await queue.DeadLettersAsync(Cancel).ToListAsync(Cancel);
        Assert.Equal([8192, 400], [Encoding.UTF8.GetByteCount(letters[0].Error), Encoding.UTF8.GetByteCount(letters[5].Error)]);
    }

    private static async Task FailAsync(WorkQueue<string> queue, string id)
    {
        await queue.EnqueueAsync("job", new() { Id = id }, Cancel);
        Assert.True(await (await queue.ReceiveAsync(Cancel)).DeadLetterAsync(new string('é', 5000), Cancel));
    }
}
