using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Peers;

/// <summary>Distinguishes an unreachable peer from a slow one. Safe to call from any thread.</summary>
/// <remarks>
/// A timeout proves neither: the peer may be busy, or this process may have been paused with the answer waiting in its socket. So a timeout
/// only starts a watch. The peer is pinged until anything arrives from it, however late, and only time in which this process ran counts.
/// </remarks>
internal sealed class LinkSilence(PeerLink link)
{
    private const int SilentTicksMin = 5;

    private bool _isWatching;
    private long _silentSince = long.MinValue; // the start of the watch, once it has lasted long enough

    /// <summary>True if nothing has arrived for <see cref="PeerOptions.OutOfReachAfter"/> of a watch, and nothing since.</summary>
    public bool HasLasted(long lastHeard) => lastHeard < Volatile.Read(ref _silentSince);

    /// <summary>Starts a watch after a timeout, unless one is under way.</summary>
    public void Watch()
    {
        if (!Interlocked.Exchange(ref _isWatching, true))
        {
            _ = WatchAsync();
        }
    }

    private async Unawaited WatchAsync()
    {
        var time = link.Time;
        var tick = link.Options.OutOfReachAfter / SilentTicksMin;
        var began = time.GetTimestamp();
        var silentTicks = 0;
        while (
            !link.Stopping.IsCancellationRequested && link.Health is { State: not PeerState.Refusing } health && health.LastHeard < began
        )
        {
            if (silentTicks >= SilentTicksMin)
            {
                Volatile.Write(ref _silentSince, began);
            }

            // The first tick is for the answer that has timed out.
            if (silentTicks > 0)
            {
                _ = PingAsync(Deadline.After(tick, time));
            }

            var asleepAt = time.GetTimestamp();
            await Task.Delay(tick, time);

            // A tick that took much too long does not count: this process was paused.
            silentTicks += time.GetElapsedTime(asleepAt) < 1.5 * tick ? 1 : 0;
        }

        Volatile.Write(ref _silentSince, long.MinValue);
        Volatile.Write(ref _isWatching, false);
    }

    private async Unawaited PingAsync(Deadline deadline) =>
        await link.CallAsync(link.Directory().Epoch, PeerRequest.Probe.Instance, deadline, CancellationToken.None);
}
