using Toystore.Server.Resp;

namespace Toystore.Server.Http;

/// <summary>
/// The memory of one event stream. All of it counts in the clients' share, beyond which the client that holds the most is disconnected.
/// Large values also take turns, so that many healthy watchers of one key do not exceed that share together.
/// </summary>
/// <param name="backlog">The client's part of the share.</param>
/// <param name="largeValues">The limit for the large values whose turn it is.</param>
/// <param name="time">The clock.</param>
internal sealed class StreamMemory(Backlogs.Backlog backlog, ValueMemory largeValues, TimeProvider time) : IWatcherMemory
{
    /// <summary>The time after which a turn ends anyway, so that a stalled watcher does not hold up the others.</summary>
    public static readonly TimeSpan TurnMax = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public void Add(long bytes) => backlog.Add(bytes);

    /// <inheritdoc/>
    public async ValueTask<IDisposable> ReserveAsync(long bytes, CancellationToken cancellationToken)
    {
        var place = await largeValues.TakeAsync(bytes, cancellationToken: cancellationToken);
        return place.IsThere
            ? new Turn(place, time.CreateTimer(_ => place.Dispose(), null, TurnMax, Timeout.InfiniteTimeSpan))
            : throw new OperationCanceledException(cancellationToken);
    }

    private sealed class Turn(ValuePlace place, ITimer timer) : IDisposable
    {
        public void Dispose()
        {
            timer.Dispose();
            place.Dispose();
        }
    }
}
