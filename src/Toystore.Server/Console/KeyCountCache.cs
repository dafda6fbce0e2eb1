using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Node.Runtime;
using Toystore.Server.Access;

namespace Toystore.Server.Console;

/// <summary>
/// The number of keys in each database, shared by all open pages. It comes from the counters that owners keep for each slot, never from a
/// scan.
/// </summary>
internal sealed class KeyCountCache(IToystore store, TimeProvider time)
{
    /// <summary>The age at which pages that refresh by themselves count again.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new(); // guards the fields below
    private Task _counting = Task.CompletedTask;
    private long? _began;
    private KeyCounts? _counts;

    private Task Running
    {
        get
        {
            lock (_lock)
            {
                return _counting.IsCompleted ? Task.CompletedTask : _counting;
            }
        }
    }

    /// <summary>
    /// Returns the number of keys that a user may read in each database. A number is null if the owners cannot tell, or if the user may
    /// list only some of the keys, or none in any database.
    /// </summary>
    public async Task<long?[]> CountAsync(Permit? permit, TimeSpan ageMax, CancellationToken cancellationToken)
    {
        if (permit?.May(GuardedStore.Scan) != true || (permit.ShownWhole == DatabaseSet.None && permit.ShownInPart == DatabaseSet.None))
        {
            return new long?[Databases.Count];
        }

        await Running.WaitAsync(cancellationToken); // it may have begun before the caller's last write
        await RefreshAsync(ageMax).WaitAsync(cancellationToken);
        lock (_lock)
        {
            return [.. Enumerable.Range(0, Databases.Count).Select(Visible)];
        }

        long? Visible(int database) =>
            permit.ShownWhole.Has(database) ? _counts?.ByDatabase[database].Keys
            : permit.ShownInPart.Has(database) ? null
            : 0;
    }

    private Task RefreshAsync(TimeSpan ageMax)
    {
        lock (_lock)
        {
            if (_counting.IsCompleted && (_began is not { } began || time.GetElapsedTime(began) >= ageMax))
            {
                _began = time.GetTimestamp();
                _counting = Detached.Start(AskOwnersAsync, home: null);
            }

            return _counting;
        }
    }

    private async Task AskOwnersAsync()
    {
        await Task.Yield(); // leaves the lock
        var counts = await ReadableKeys.CountAsync(new NoTouchStore(store), Permit.Everything, CancellationToken.None);
        lock (_lock)
        {
            _counts = counts;
        }
    }
}
