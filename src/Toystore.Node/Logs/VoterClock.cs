using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Logs;

namespace Toystore.Node.Logs;

/// <summary>The time by which a voter judges the silence of others. It skips the pauses of the log's loop. Only for that loop.</summary>
/// <remarks>A loop that has been busy, or has overslept its alarm, may have unread messages. Their senders have not been silent.</remarks>
internal sealed class VoterClock(LogOptions options, TimeProvider time, ILogger logger)
{
    private TimeSpan _skipped;
    private long _busySince;

    /// <summary>The present time.</summary>
    public Instant Now => new((time.GetElapsedTime(0, time.GetTimestamp()) - _skipped).Ticks);

    /// <summary>Notes that the loop begins to work.</summary>
    public void BeginWork() => _busySince = time.GetTimestamp();

    /// <summary>Skips a time in which the log has rested.</summary>
    public void Skip(TimeSpan rested) => _skipped += rested;

    /// <summary>Skips the time for which the loop has worked since the last call, if that was long.</summary>
    public void SkipWork()
    {
        SkipSince(_busySince);
        BeginWork();
    }

    /// <summary>Skips the time since a timestamp at which the loop should have looked at its messages, if that was long.</summary>
    public void SkipSince(long timestamp)
    {
        var late = time.GetElapsedTime(timestamp);
        if (late > options.Heartbeat)
        {
            logger.LoopPaused(late.TotalSeconds);
            _skipped += late - options.Stagger;
        }
    }
}
