using StackExchange.Redis;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Programs;

/// <summary>
/// Makes calls again as a careful program does, and so says which failures the tests tolerate. During the outage these are a lost
/// connection, a timeout, and the errors <c>UNKNOWN</c>, <c>TRYAGAIN</c> and <c>CLUSTERDOWN</c>. Before and after it only
/// timeouts are, since the machine may be busy. A wrong answer is never tolerated.
/// </summary>
internal sealed class Retries(Outage outage)
{
    private static readonly string[] OfBusyMachine = [nameof(RedisTimeoutException), "did not answer in time", "no answer came in time"];

    private static readonly string[] OfOutage =
    [
        .. OfBusyMachine,
        nameof(RedisConnectionException),
        "Connection is being disposed", // calls that wait for a master which a Sentinel has replaced
        "cannot be issued to a replica", // calls that were queued for a node that has started, and cannot write yet
        $"{nameof(RedisServerException)}: UNKNOWN ",
        $"{nameof(RedisServerException)}: TRYAGAIN ",
        $"{nameof(RedisServerException)}: CLUSTERDOWN ",
    ];

    private int _count;

    /// <summary>The number of attempts that have failed.</summary>
    public int Count => Volatile.Read(ref _count);

    public Task CallAsync(Func<Task> call) => UntilAsync("a call succeeds", async () =>
        {
            await call();
            return true;
        });

    public async Task<T> CallAsync<T>(Func<Task<T>> call)
    {
        T result = default!;
        await CallAsync(async Task () =>
        {
            result = await call();
        });
        return result;
    }

    /// <summary>Repeats an attempt of a program that hides failures. During the outage the attempt may return false.</summary>
    public Task InsistAsync(string what, Func<Task<bool>> attempt) => UntilAsync(what, async () =>
        {
            var mark = outage.Mark;
            if (await attempt())
            {
                return true;
            }

            Assert.True(outage.WasOnSince(mark), $"All nodes are up, but it is not true that {what}.");
            Interlocked.Increment(ref _count);
            return false;
        });

    /// <summary>Sends a message and waits for its effect. It is sent again only in the outage, when messages get lost.</summary>
    public async Task DeliverAsync(string what, Func<Task> send, Func<Task<bool>> hasArrived)
    {
        var mark = outage.Mark;
        await CallAsync(send);
        await UntilAsync(what, async () =>
        {
            if (await hasArrived())
            {
                return true;
            }

            if (outage.WasOnSince(mark))
            {
                await send();
            }

            return false;
        });
    }

    /// <summary>Looks until it holds.</summary>
    public Task UntilAsync(string what, Func<Task<bool>> holds) =>
        Polling.UntilAsync(
            what,
            async () =>
            {
                var mark = outage.Mark;
                try
                {
                    return await holds();
                }
                catch (Exception failure) when (IsTolerated(failure, outage.WasOnSince(mark)))
                {
                    Interlocked.Increment(ref _count);
                    return false;
                }
            },
            TestContext.Current.CancellationToken
        );

    // Goes by the text, since programs wrap the client's exception, and Orleans keeps nothing else of it.
    private static bool IsTolerated(Exception failure, bool isOutage) =>
        (isOutage ? OfOutage : OfBusyMachine).Any(text => failure.ToString().Contains(text, StringComparison.Ordinal));
}
