using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <summary>
/// The blocked commands of this node that wait for the same thing in one key, in the order of their arrival. Safe to call from any thread.
/// </summary>
/// <remarks>
/// Commands that take elements are served from the front until one finds nothing, which shows that the others would find nothing either. A
/// command that has left, has failed, or has taken from another key shows nothing, so the next one runs and no wake-up is lost. They run in
/// groups of 1, 1, 2, 4 and so on: one element costs two runs, and a thousand elements cost a dozen round trips. Commands that only read
/// all run at each change. If it is not a pop's turn, the queue tries again at the next change, or after a pause.
/// </remarks>
/// <param name="takes">True if the commands take the elements that they find.</param>
/// <param name="poller">The poll that holds their place in the key's line; null unless they are pops.</param>
/// <param name="hasSilentLeader">Returns true if the log's leader is silent, and not yet known to be down.</param>
/// <param name="time">The node's clock.</param>
internal sealed class WaitQueue(bool takes, long? poller, Func<bool> hasSilentLeader, TimeProvider time)
{
    private const int GroupMax = 256;
    private static readonly TimeSpan BetweenChecks = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30); // a silent member is declared dead long before
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(50);
    private static readonly Task<bool> NotKnownEmpty = Task.FromResult(false);

    private readonly Lock _lock = new(); // guards all fields below
    private readonly LinkedList<BlockedCommand> _commands = [];
    private TaskCompletionSource<bool>? _arrivals; // awaited by the commands that have arrived since the last group began
    private long _foundNothingAt = time.GetTimestamp();
    private bool _isDue; // the key may have changed since the last group began
    private bool _isServing;
    private ITimer? _alarm; // null unless time alone will give a command its reply
    private TimeSpan _pause = FirstPause;

    /// <summary>The ticket of the first command.</summary>
    public long FirstTicket
    {
        get
        {
            lock (_lock)
            {
                return _commands.First!.Value.Ticket;
            }
        }
    }

    /// <summary>Adds a command at the end, and returns its place.</summary>
    public LinkedListNode<BlockedCommand> Add(BlockedCommand command)
    {
        lock (_lock)
        {
            return _commands.AddLast(command);
        }
    }

    /// <summary>Removes a command. Returns true if it was the last one.</summary>
    public bool Remove(LinkedListNode<BlockedCommand> place)
    {
        lock (_lock)
        {
            _commands.Remove(place);
            _pause = FirstPause;
            if (_commands.Count == 0)
            {
                _alarm?.Dispose();
            }

            return _commands.Count == 0;
        }
    }

    /// <summary>
    /// Serves the commands that are waiting already, so that one that has just been added does not take their elements. Returns true if
    /// one has found nothing, and false if the new command has to look for itself.
    /// </summary>
    public Task<bool> ServeEarlierAsync()
    {
        Task<bool> foundNothing;
        lock (_lock)
        {
            if (!takes || Live().FirstOrDefault() is not { IsWaiting: true })
            {
                return NotKnownEmpty;
            }

            foundNothing = (_arrivals ??= new TaskCompletionSource<bool>()).Task;
        }

        Wake();
        return foundNothing;
    }

    /// <summary>Serves the commands, since the key may have changed.</summary>
    public void Wake()
    {
        bool wasServing;
        lock (_lock)
        {
            wasServing = _isServing;
            _isServing = true;
            _isDue = true;
        }

        if (!wasServing)
        {
            _ = ServeAsync();
        }
    }

    /// <summary>Serves the commands after a delay. Replaces the timer of an earlier call.</summary>
    public void WakeAfter(TimeSpan delay)
    {
        lock (_lock)
        {
            _alarm?.Dispose();
            _alarm =
                _commands.Count == 0 ? null : time.CreateTimer(static it => ((WaitQueue)it!).Wake(), this, delay, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>
    /// Catches up on a change that a silent leader has held up, and runs the first command every few seconds. A client thus learns that
    /// its node has lost its quorum or is leaving, and can go to another one. To be called regularly while the key does not change.
    /// </summary>
    public void Check()
    {
        BlockedCommand? first;
        bool isDue;
        lock (_lock)
        {
            first = Live().FirstOrDefault();
            isDue = _isDue;
            _foundNothingAt = Math.Max(_foundNothingAt, first?.FoundNothingAt ?? long.MinValue);
        }

        if (isDue)
        {
            Wake();
        }
        else if (first is not null && IsUncheckedFor(BetweenChecks) && (!hasSilentLeader() || IsUncheckedFor(SilenceMax)))
        {
            _ = CheckAsync(first);
        }
    }

    private async Unawaited CheckAsync(BlockedCommand first)
    {
        if (await first.RunAsync(poller) == RunResult.FoundNothing)
        {
            NoteFoundNothing();
        }
        else
        {
            Wake();
        }
    }

    private async Unawaited ServeAsync()
    {
        var arrivals = new List<TaskCompletionSource<bool>>();
        for (var served = 0; NextGroup(served, arrivals) is { } group; )
        {
            var results = await Task.WhenAll(group.ConvertAll(command => command.RunAsync(poller)));
            if (results.Contains(RunResult.NotItsTurn))
            {
                WakeAfter(NextPause());
                EndArrivals(arrivals, foundNothing: false); // they may overtake, so that a busy key does not wait for turns
                served = 0;
            }
            else if (results.Contains(RunResult.FoundNothing))
            {
                NoteFoundNothing();
                EndArrivals(arrivals, foundNothing: true);
                served = 0;
            }
            else
            {
                served = Math.Min(served + group.Count, GroupMax);
            }
        }

        EndArrivals(arrivals, foundNothing: false);
    }

    private static void EndArrivals(List<TaskCompletionSource<bool>> arrivals, bool foundNothing)
    {
        arrivals.ForEach(arrival => arrival.SetResult(foundNothing));
        arrivals.Clear();
    }

    private TimeSpan NextPause()
    {
        lock (_lock)
        {
            var pause = _pause;
            _pause = 2 * pause < PauseMax ? 2 * pause : PauseMax;
            return pause;
        }
    }

    // Returns null if serving ends. `served` counts the commands that have run since one found nothing.
    private List<BlockedCommand>? NextGroup(int served, List<TaskCompletionSource<bool>> arrivals)
    {
        // A pop that is sent to a silent leader has an unknown outcome, so the queue stays due until the leader is back or replaced.
        var isHeld = takes && hasSilentLeader() && !IsUncheckedFor(SilenceMax);
        lock (_lock)
        {
            if (_arrivals is not null)
            {
                arrivals.Add(_arrivals);
                _arrivals = null;
            }

            _isDue |= takes && served > 0;
            if (_isDue && !isHeld)
            {
                _isDue = false;
                if (Live().Take(takes ? Math.Max(1, served) : int.MaxValue).ToList() is { Count: > 0 } group)
                {
                    return group;
                }
            }

            _isServing = false;
            return null;
        }
    }

    private IEnumerable<BlockedCommand> Live() => _commands.Where(static command => !command.IsOver);

    private void NoteFoundNothing()
    {
        lock (_lock)
        {
            _foundNothingAt = time.GetTimestamp();
            _pause = FirstPause;
        }
    }

    private bool IsUncheckedFor(TimeSpan span)
    {
        lock (_lock)
        {
            return time.GetElapsedTime(_foundNothingAt) >= span;
        }
    }
}
