using Toystore.Core.Healing;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Copies;

/// <summary>
/// Sets the pace at which others deliver the hints that they kept for this node. After this node was away, all senders want to deliver at
/// once, so the receiver sets one rate for all of them together. Each sender asks for room for one page. Start times are assigned in the
/// order of the requests, one page after another, as quickly as the rate allows. Near senders have one page under way, and come
/// first. Distant ones have many large pages, and get what is left. The rate drops while clients would notice the
/// load, here or at the sender (<see cref="Foreground"/>).
/// </summary>
internal sealed class HintPace(long bytesPerSecond, TimeProvider time, Foreground? foreground = null)
{
    /// <summary>The maximum number of hints in a page from a near sender that has no backlog.</summary>
    public const int SmallPageHints = 16;

    /// <summary>The maximum number of hints in a page from a distant sender.</summary>
    public const int WidePageHints = 64;

    /// <summary>The cost of merging and writing a hint, as a number of bytes that is added to its size.</summary>
    private const int BytesEach = 1024;

    // The least share of the rate for a backlog. Until the backlog is delivered, this node's copies are stale, so catching up must
    // not take longer than the absence did.
    private const double BacklogShareMin = 0.25;

    private static readonly TimeSpan AheadMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);

    // Guards all fields below.
    private readonly Lock _lock = new();
    private long _bytesPerSecond = bytesPerSecond;
    private long _bookedUntil; // the timestamp at which all granted pages end
    private long _nearBookedUntil; // the same, for the pages of near senders only

    /// <summary>The rate, in bytes per second; at least 1.</summary>
    public long BytesPerSecond
    {
        get
        {
            lock (_lock)
            {
                return _bytesPerSecond;
            }
        }
        set
        {
            lock (_lock)
            {
                _bytesPerSecond = Math.Max(1, value);
            }
        }
    }

    /// <summary>True if a page is part of the many hints that a near sender has kept while this node was away.</summary>
    public static bool IsBacklog(PeerRequest.AskRoom ask) => ask.Hints > WidePageHints;

    /// <summary>Assigns a start time to a page of hints; refuses the page if that time is too far ahead.</summary>
    public PeerReply.Room Ask(PeerRequest.AskRoom ask)
    {
        var bytes = Math.Max(0, Math.Min(ask.Bytes, long.MaxValue / 4)) + ((long)BytesEach * Math.Max(0, ask.Hints));
        var now = time.GetTimestamp();
        var share = Math.Min(foreground?.Spend(0) ?? 1, Math.Clamp(ask.Share / 64.0, BackgroundShare.Least, 1));
        if (IsBacklog(ask))
        {
            share = Math.Max(share, BacklogShareMin);
        }

        lock (_lock)
        {
            var isNear = IsBacklog(ask) || ask.Hints <= SmallPageHints;
            var begin = Math.Max(now, isNear ? _nearBookedUntil : _bookedUntil);
            var wait = time.GetElapsedTime(now, begin);
            if (wait > AheadMax)
            {
                return new PeerReply.Room(Granted: false, wait < WaitMax ? wait : WaitMax);
            }

            // No page, however large, delays the others for longer than a refused sender waits.
            var seconds = Math.Min(bytes / (_bytesPerSecond * share), WaitMax.TotalSeconds);
            foreground?.Spend(bytes);
            var ticks = (long)(seconds * time.TimestampFrequency);
            _bookedUntil = Math.Max(now, _bookedUntil) + ticks;
            if (isNear)
            {
                _nearBookedUntil = begin + ticks;
            }

            return new PeerReply.Room(Granted: true, wait);
        }
    }
}
