namespace Toystore.Queues;

/// <summary>
/// A simulated clock that also supplies the thread and the random ids of work queues, so that a seed decides a whole run.
/// </summary>
internal interface IQueueSeams
{
    /// <summary>Runs something soon.</summary>
    void Post(Action work);

    /// <summary>Returns an id that no other receiver has.</summary>
    string NewId();

    /// <summary>Runs something in the thread pool, without the caller's trace and synchronization context.</summary>
    static void Post(TimeProvider time, Action work)
    {
        if (time is IQueueSeams simulated)
        {
            simulated.Post(work);
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(static work => work(), work, preferLocal: false);
        }
    }

    /// <summary>Runs the application's code in the thread pool, and not on the synchronization context that starts its host.</summary>
    static Task RunAsync(TimeProvider time, Func<Task> work) =>
#pragma warning disable RS0030 // this is the seam
        time is IQueueSeams ? work() : Task.Run(work);
#pragma warning restore RS0030

    /// <summary>Returns a random id for a receiver.</summary>
    static string NewId(TimeProvider time) => (time as IQueueSeams)?.NewId() ?? QueueCommands.NewId();
}
