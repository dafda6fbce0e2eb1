using System.Runtime.CompilerServices;

namespace Toystore.Queues;

/// <summary>Waits for tasks whose outcome does not matter.</summary>
internal static class QuietEnd
{
    /// <summary>Waits until a task has ended, even if it fails or is cancelled, and continues in the caller's context.</summary>
    public static ConfiguredTaskAwaitable EndedAsync(this Task task) =>
        task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
}
