namespace Toystore.Node.Runtime;

/// <summary>
/// Starts a loop that outlives the request that happened to need it first. The loop runs in the context that it belongs to, not in that of
/// the request, which may belong to a window of the host. It does not inherit the request's ambient values, which it would keep alive.
/// </summary>
internal static class Detached
{
    /// <summary>Starts work that nobody waits for, and that goes on in the thread pool.</summary>
    public static void Run(Func<Task> work) => _ = Start(work, home: null);

    /// <param name="loop">The loop to start.</param>
    /// <param name="home">The context that the loop belongs to; null for the thread pool.</param>
    public static Task Start(Func<Task> loop, SynchronizationContext? home)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(home);
        try
        {
            if (ExecutionContext.IsFlowSuppressed())
            {
                return loop();
            }

            using (ExecutionContext.SuppressFlow())
            {
                return loop();
            }
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }
}
