using System.Runtime.CompilerServices;

namespace Toystore.Queues;

/// <summary>Waits for tasks whose outcome does not matter.</summary>
internal static class QuietEnd
{
    /// <summary>Waits until a task has ended, even if it fails or is cancelled, and continues in the caller's context.</summary>
    public static ConfiguredTaskAwaitable EndedAsync(this Task task) =>
        task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    /// <summary>Waits until a task has ended in any way, or for some time at most. Returns true if it has ended.</summary>
    public static async Task<bool> EndsWithinAsync(this Task task, TimeSpan limit, TimeProvider time)
    {
        await task.WaitAsync(limit, time).EndedAsync();
        return task.IsCompleted;
    }
}
