namespace Toystore;

/// <summary>Waits for asynchronous work on behalf of callers whose contract in .NET is synchronous.</summary>
internal static class Blocking
{
    private static readonly Lock PoolLimit = new(); // guards the thread pool's minimum between reading and writing it

    /// <summary>
    /// Runs asynchronous work and blocks the thread until it ends. Raises the thread pool's minimum by one thread meanwhile: the work
    /// continues on the pool, which by itself replaces blocked threads so slowly that a hundred callers at once would wait for each other
    /// until they time out. Captures no <see cref="SynchronizationContext"/>, since that of a window, for example, would wait for this
    /// thread.
    /// </summary>
    public static T Run<T>(Func<Task<T>> run)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        var isReplaced = false;
        try
        {
            var running = run();
            isReplaced = !running.IsCompleted && Thread.CurrentThread.IsThreadPoolThread && TryAddToPool(1);
            return running.GetAwaiter().GetResult();
        }
        finally
        {
            if (isReplaced)
            {
                TryAddToPool(-1);
            }

            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    /// <summary>Runs asynchronous work that has no result, as <see cref="Run{T}"/> does.</summary>
    public static void Wait(Func<Task> run) =>
        Run(async () =>
        {
            await run();
            return true;
        });

    private static bool TryAddToPool(int threads)
    {
        lock (PoolLimit)
        {
            ThreadPool.GetMinThreads(out var workers, out var completions);
            return ThreadPool.SetMinThreads(workers + threads, completions);
        }
    }
}
