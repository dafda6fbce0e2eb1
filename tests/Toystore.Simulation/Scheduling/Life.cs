namespace Toystore.Simulation.Scheduling;

/// <summary>
/// One simulated process, from its start until it exits or is killed. All code of a node runs in this synchronization context, which stops
/// running it, wherever it is, when the life ends.
/// </summary>
internal sealed class Life(EventLoop loop, string name) : SynchronizationContext
{
    private readonly LinkedList<Action> _waiting = new();
    private readonly List<(long From, long Until)> _pauses = [];

    /// <summary>Whose life it is, for the trace.</summary>
    public string Name => name;

    public EventLoop Loop => loop;

    /// <summary>True when nothing of it runs any more.</summary>
    public bool IsOver { get; private set; }

    /// <summary>The moment (<see cref="EventLoop.Now"/>) until which none of its code runs. Its clocks go on.</summary>
    public long PausedUntil => _pauses is [.., var last] ? last.Until : 0;

    /// <summary>Called once, at the end, outside of this life: connections break, disks lose power.</summary>
    public event Action? Ended;

    /// <summary>Keeps its code from running for a while.</summary>
    public void Pause(TimeSpan duration) => _pauses.Add((loop.Now, loop.Now + duration.Ticks));

    /// <summary>Returns how long it has been paused between a time and now.</summary>
    public TimeSpan PausedSince(TimeSpan since) =>
        TimeSpan.FromTicks(_pauses.Sum(pause => Math.Max(0, Math.Min(pause.Until, loop.Now) - Math.Max(pause.From, since.Ticks))));

    /// <summary>Kills it.</summary>
    public void End()
    {
        if (IsOver)
        {
            return;
        }

        IsOver = true;
        Ended?.Invoke();
        foreach (var gone in _waiting.ToArray())
        {
            gone();
        }
    }

    /// <summary>
    /// Runs something in this life, from outside of it. If the life ends first, the result is <paramref name="whenGone"/>.
    /// </summary>
    public Task<T> RunAsync<T>(Func<Task<T>> run, T whenGone)
    {
        var ended = new TaskCompletionSource<T>();
        if (IsOver)
        {
            ended.SetResult(whenGone);
            return ended.Task;
        }

        void Gone() => EventLoop.Outside(() => ended.TrySetResult(whenGone));
        _waiting.AddLast(Gone);
        Post(
            async _ =>
            {
                try
                {
                    var result = await run();
                    EventLoop.Outside(() => ended.TrySetResult(result));
                }
                catch (Exception e)
                {
                    EventLoop.Outside(() => ended.TrySetException(e));
                }

                _waiting.Remove(Gone);
            },
            null
        );
        return ended.Task;
    }

    public override SynchronizationContext CreateCopy() => this;

    public override void Post(SendOrPostCallback d, object? state) => loop.Post(this, d, state);

    public override void Send(SendOrPostCallback d, object? state) => d(state);
}
