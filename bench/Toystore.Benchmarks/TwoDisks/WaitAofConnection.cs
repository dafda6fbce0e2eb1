using StackExchange.Redis;

namespace Toystore.Benchmarks.TwoDisks;

/// <summary>
/// A connection to Redis whose writes wait for two disks. <c>WAITAOF</c> blocks its connection and covers all earlier writes on it, so the
/// callers that arrive during one wait share the next. With a wait for each caller, Redis would sync each write alone.
/// </summary>
internal sealed class WaitAofConnection(IDatabase database)
{
    private readonly Lock _lock = new(); // guards the two waits
    private Task _sent = Task.CompletedTask;
    private Task? _next;

    /// <summary>Returns Redis as a store whose callers are spread over the connections.</summary>
    public static DurableStore StoreOf(string name, Func<TimeSpan> processor, IDatabase[] databases)
    {
        var connections = Array.ConvertAll(databases, static database => new WaitAofConnection(database));
        return new DurableStore(
            name,
            processor,
            (caller, key) => SyncedAsync(caller, DatabaseOf(caller).StringIncrementAsync($"counter:{key}")),
            (caller, key) => SyncedAsync(caller, DatabaseOf(caller).StringSetAsync($"key:{key}", DurableStore.Value)),
            async (caller, key) => DurableStore.RequireFound((await DatabaseOf(caller).StringGetAsync($"key:{key}")).HasValue, key)
        );

        IDatabase DatabaseOf(int caller) => databases[caller % databases.Length];

        Task SyncedAsync(int caller, Task write) => Task.WhenAll(write, connections[caller % connections.Length].WaitAsync());
    }

    private Task WaitAsync()
    {
        lock (_lock)
        {
            return _next ??= SendAfterAsync(_sent);
        }
    }

    private async Task SendAfterAsync(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
        {
            _sent = _next!;
            _next = null;
        }

        // A replica answers a wait before it syncs, and then reports the sync only when it is asked again, or after a second. WAIT is
        // the first question, so that WAITAOF is the second.
        var copied = database.ExecuteAsync("WAIT", 1, 0);
        var synced = database.ExecuteAsync("WAITAOF", 1, 1, 0);
        await copied;
        if ((int[]?)await synced is not [1, >= 1])
        {
            throw new InvalidOperationException("WAITAOF did not report two disks.");
        }
    }
}
