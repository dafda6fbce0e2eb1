namespace Toystore.Node.Backup;

/// <summary>A cluster whose calls are retried after transient failures, up to a timeout.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="timeout">The time after which a call that keeps failing is given up.</param>
/// <param name="time">The clock.</param>
internal sealed class RetryingCluster(IClusterBackup cluster, TimeSpan timeout, TimeProvider time)
{
    /// <summary>The time for which calls are repeated unless somebody says otherwise.</summary>
    public static readonly TimeSpan UsualTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The pause between two tries.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>The time after which a call that keeps failing is given up.</summary>
    public TimeSpan WaitTimeout => timeout;

    /// <summary>The clock.</summary>
    public TimeProvider Time => time;

    /// <summary>Makes a call until it succeeds.</summary>
    public async Task<T> AskAsync<T>(Func<IClusterBackup, Task<T>> call, CancellationToken cancellationToken)
    {
        for (var began = time.GetTimestamp(); ; await Task.Delay(Pause, time, cancellationToken))
        {
            try
            {
                return await call(cluster);
            }
            catch (BackupException problem) when (problem.IsTransient && time.GetElapsedTime(began) < timeout)
            {
                // The next try may find the node back, or go to another one.
            }
        }
    }

    /// <summary>Returns all pages of some slots of one row.</summary>
    public async IAsyncEnumerable<SlotPage> PagesAsync(
        SlotQuery query,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        while (query.Slots.Length > 0)
        {
            var page = await AskAsync(its => its.ReadSlotsAsync(query, cancellationToken), cancellationToken);
            yield return page;
            query = query with { Slots = page.Next is null ? [] : query.Slots[(page.Slots.Length - 1)..], After = page.Next };
        }
    }
}
