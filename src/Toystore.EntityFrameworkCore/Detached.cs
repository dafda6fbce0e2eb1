using Toystore.Queues;

namespace Toystore.EntityFrameworkCore;

/// <summary>Runs a relay's work in the thread pool, without the tenant, transaction or trace of the code that asks for it.</summary>
internal static class Detached
{
    /// <summary>Starts some work.</summary>
    public static Task RunAsync(Func<Task> work)
    {
        using var suppressed = ExecutionContext.SuppressFlow();
        return IQueueSeams.RunAsync(TimeProvider.System, async () =>
        {
            Untraced.Begin();
            await work();
        });
    }

    /// <summary>Does some work, and blocks until it has ended.</summary>
    public static void Run(Func<Task> work) => RunAsync(work).GetAwaiter().GetResult();
}
