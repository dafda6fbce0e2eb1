using System.Collections.Concurrent;
using System.Text;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Regions;

/// <summary>Clients that write global keys, draw numbers from one counter, and compete for locks that are never released.</summary>
internal sealed class GlobalLoad : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50); // leaves a small machine's time to the nodes
    private static readonly WriteOptions IfAbsent = new() { Precondition = new Precondition.Absent() };

    private readonly ConcurrentQueue<(string Key, string Value, bool IsStrict)> _written = new();
    private readonly ConcurrentQueue<(string Key, string Holder)> _granted = new();
    private readonly ConcurrentQueue<string> _numbers = new();
    private readonly CancellationTokenSource _ending = new();
    private readonly Task _clients;

    /// <summary>Starts one client on each store. All their keys have the prefix.</summary>
    public GlobalLoad(string prefix, params IToystore[] stores) =>
        _clients = Task.WhenAll(stores.Select((store, index) => RunAsync(store, prefix, $"c{index}")));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Waits until ten more requests of each kind have been acknowledged.</summary>
    public Task ProgressAsync()
    {
        var written = _written.Count + 10;
        var granted = _granted.Count + 10;
        var numbers = _numbers.Count + 10;
        return Polling.UntilAsync(
            "the clients write, lock and count",
            () => _written.Count >= written && _granted.Count >= granted && _numbers.Count >= numbers,
            Cancel
        );
    }

    /// <summary>Stops the clients, and checks through a store that nothing acknowledged was lost or given out twice.</summary>
    public async Task CheckAsync(IToystore store)
    {
        await StopAsync();
        Assert.Distinct(_numbers);
        Assert.Distinct(_granted.Select(static grant => grant.Key));
        var together = new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = Cancel };
        await Parallel.ForEachAsync(_granted, together, (grant, _) => CheckKeyAsync(store, grant.Key, grant.Holder, isStrict: true));
        await Parallel.ForEachAsync(_written, together, (write, _) => CheckKeyAsync(store, write.Key, write.Value, write.IsStrict));
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _ending.Dispose();
    }

    // The calls are cancelled, since one for a lost region would wait for it until its timeout.
    private async Task StopAsync()
    {
        await _ending.CancelAsync();
        await _clients;
    }

    // The first fresh read must show a strict write. Any other write may still be in a hint.
    private static async ValueTask CheckKeyAsync(IToystore store, string key, string value, bool isStrict)
    {
        ReadOutcome? read = null;
        await Polling.UntilAsync(
            $"{key} can be read",
            async () =>
            {
                read = await store.GetAsync(key, cancellationToken: Cancel);
                return read is ReadOutcome.Found || (isStrict && read is ReadOutcome.NotFound { MayBeStale: false });
            },
            Cancel
        );
        Assert.True(read is ReadOutcome.Found, $"{key} was acknowledged, and is lost.");
        Assert.Equal([value], ((ReadOutcome.Found)read).Values.Select(TextOf).Distinct());
    }

    private static string TextOf(Value value) => Encoding.UTF8.GetString(value.Bytes.Span);

    private Task RunAsync(IToystore store, string prefix, string name)
    {
        var value = new Value(Encoding.UTF8.GetBytes(name));
        var writes = 0;
        var locks = 0;
        return Task.WhenAll(RepeatAsync(WriteAsync), RepeatAsync(LockAsync), RepeatAsync(CountAsync));

        async Task WriteAsync()
        {
            var key = $"{prefix}/orders/{name}/{writes++}";
            if (await store.PutAsync(key, value, null, _ending.Token) is WriteOutcome.Done done)
            {
                _written.Enqueue((key, name, done.StandIns == 0));
            }
        }

        // Each client tries every lock until it has an answer, so the survivors also ask for the last ones that a lost region granted.
        async Task LockAsync()
        {
            var key = $"{prefix}/locks/{locks}";
            var outcome = await store.PutAsync(key, value, IfAbsent, _ending.Token);
            locks += outcome is WriteOutcome.Done or WriteOutcome.PreconditionFailed ? 1 : 0;
            if (outcome is WriteOutcome.Done)
            {
                _granted.Enqueue((key, name));
            }
        }

        async Task CountAsync()
        {
            if (
                await store.UpdateAsync($"{prefix}/counter", new Update.Add(1), null, _ending.Token) is WriteOutcome.Done
                {
                    Update.Value: { } number
                }
            )
            {
                _numbers.Enqueue(TextOf(number));
            }
        }
    }

    private async Task RepeatAsync(Func<Task> request)
    {
        try
        {
            while (true)
            {
                await request();
                await Task.Delay(Pause, _ending.Token);
            }
        }
        catch (OperationCanceledException) when (_ending.IsCancellationRequested)
        {
            // A call that was not acknowledged promises nothing.
        }
    }
}
