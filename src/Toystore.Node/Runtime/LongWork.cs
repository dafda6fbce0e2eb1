namespace Toystore.Node.Runtime;

/// <summary>
/// Runs long computations, such as scripts and the sorting of large collections, away from the threads that serve sockets, peers and
/// pings. Safe to call from any thread.
/// </summary>
/// <param name="runAside">Runs an action on another thread.</param>
/// <param name="threads">Bounds the number of computations that run at a time.</param>
internal sealed class LongWork(Func<Action, Task> runAside, Turnstile threads)
{
    /// <summary>Runs an action. Returns false, and never runs it, if no thread is free before <paramref name="beginBy"/>.</summary>
    public async Task<bool> TryRunAsync(Action action, Deadline? beginBy = null)
    {
        if (!await threads.TryEnterAsync(beginBy))
        {
            return false;
        }

        try
        {
            await runAside(action);
            return true;
        }
        finally
        {
            threads.Leave();
        }
    }
}
