using Toystore.Commands;
using Toystore.Node.Watching;

namespace Toystore.Server.Resp;

/// <summary>
/// A listener to all keys that is added to the node's feed when a client needs it, and leaves when none has for a second.
/// </summary>
/// <param name="feed">Returns the feed; null while the node is not up, or if there is none.</param>
internal abstract class OnDemandListener(Func<Feed?> feed) : FeedListener(prefix: default)
{
    private readonly Lock _lock = new(); // guards the fields below
    private volatile Feed? _joined;
    private Task _attached = Task.CompletedTask;
    private int _joining;

    /// <summary>The feed that the listener has joined; null if there is none.</summary>
    protected Feed? Feed => _joined;

    /// <summary>True while any client needs the changes.</summary>
    protected abstract bool IsNeeded { get; }

    /// <summary>Runs an action that makes the listener needed, once it misses no change.</summary>
    /// <exception cref="CommandException">The node has no feed.</exception>
    public async Task WithFeedAsync(Action begin)
    {
        if (_joined is null && feed() is { } toJoin)
        {
            await toJoin.TryFlushAsync();
        }

        Task attached;
        lock (_lock)
        {
            if (_joined is null)
            {
                var next = feed()
                    ?? throw new CommandException(Errors.Of(ErrorCause.Transient, "The node is not up, and cannot watch keys."));
                try
                {
                    _attached = next.AddAsync(this);
                    _joined = next;
                }
                catch (ToystoreException problem)
                {
                    throw new CommandException(Errors.Of(ErrorCause.Transient, problem.Message));
                }
            }

            attached = _attached;
            Interlocked.Increment(ref _joining);
        }

        await attached;
        begin();
        Interlocked.Decrement(ref _joining);
    }

    /// <inheritdoc/>
    public override void Tick()
    {
        lock (_lock)
        {
            if (_joined is { } joined && (joined.IsStopped || (Volatile.Read(ref _joining) == 0 && !IsNeeded)))
            {
                joined.Remove(this);
                _joined = null;
            }
        }
    }
}
