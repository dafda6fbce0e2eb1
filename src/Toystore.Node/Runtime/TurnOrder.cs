namespace Toystore.Node.Runtime;

/// <summary>Lets callers take turns, in the order in which they came. Safe to call from any thread.</summary>
internal sealed class TurnOrder
{
    private Task _last = Task.CompletedTask;

    /// <summary>Takes the next turn. The caller awaits <see cref="Turn.Begun"/>, and only then disposes of it.</summary>
    public Turn Take()
    {
        var over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return new Turn(Interlocked.Exchange(ref _last, over.Task), over);
    }

    /// <summary>The turn of one caller.</summary>
    internal readonly struct Turn(Task before, TaskCompletionSource over) : IDisposable
    {
        /// <summary>The task that completes when all earlier turns are over.</summary>
        public Task Begun => before;

        /// <summary>Ends the turn.</summary>
        public void Dispose() => over.SetResult();
    }
}
