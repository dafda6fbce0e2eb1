namespace Toystore.Node.Runtime;

/// <summary>Runs work that blocks, or computes for long, on a thread of its own: others read sockets, and must not wait for it.</summary>
internal static class OwnThread
{
    /// <summary>Runs a function on a new thread. The caller bounds the number of these.</summary>
    public static Task<T> RunAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(
            work,
            CancellationToken.None,
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
            TaskScheduler.Default
        );

    /// <inheritdoc cref="RunAsync{T}"/>
    public static Task RunAsync(Action work) =>
        RunAsync(() =>
        {
            work();
            return true;
        });
}
