using Toystore.Node.Copies;

namespace Toystore.Node.Healing;

/// <summary>
/// The number of hints that one pass keeps in flight. On a LAN that is one small page, since clients' requests wait behind it. A page takes
/// up to three round trips, so a distant owner gets larger pages, and up to one for every 2.5 ms of its round trip: 2,048 hints at 80 ms.
/// The shortest round trip of the pass decides, so that a busy owner is not taken for a distant one. Safe to use from any thread.
/// </summary>
internal sealed class HintWindow
{
    /// <summary>The maximum size of a page that has more than one hint, in bytes.</summary>
    public const int PageBytes = 64 << 10;

    private const int BacklogPageHints = 2 * HintPace.WidePageHints;
    private const int BacklogMin = 1024;
    private const int PagesMax = 32; // half of the calls that a link takes
    private const int SamplesMin = 4;
    private static readonly TimeSpan DistantMin = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RoundTripPerPage = TimeSpan.FromMilliseconds(2.5);

    private readonly Lock _lock = new(); // guards changes of all fields below
    private TimeSpan _shortest = TimeSpan.MaxValue;
    private long _samples;
    private volatile int _pages = 1;

    /// <summary>True if the owner has turned out to be distant.</summary>
    public bool IsWide => _pages > 1;

    /// <summary>
    /// Returns the maximum number of hints in the next page. <paramref name="backlog"/>: the hints that are left for an owner that has been
    /// away. The largest page tells the owner that it is far behind.
    /// </summary>
    public int PageHints(long backlog) =>
        IsWide ? HintPace.WidePageHints
        : backlog >= BacklogMin ? BacklogPageHints
        : HintPace.SmallPageHints;

    /// <summary>True if the next page has to wait for one of those in flight.</summary>
    public bool IsFull(int pages, long bytes) => pages >= _pages || bytes >= _pages * PageBytes;

    /// <summary>Notes the time that the owner took to answer a request for room, and the wait that it has assigned.</summary>
    public void Observe(TimeSpan roundTrip, TimeSpan wait)
    {
        lock (_lock)
        {
            _samples++;
            if (roundTrip < _shortest)
            {
                _shortest = roundTrip;
            }

            // A long wait shrinks the window: pages that are booked far ahead would keep the old pace after the clients' load has changed.
            var wanted = wait > WaitMax ? _pages - 1 : _pages + 1;
            var isDistant = _samples >= SamplesMin && _shortest >= DistantMin;
            _pages = isDistant ? Math.Clamp(wanted, 2, (int)Math.Min(_shortest / RoundTripPerPage, PagesMax)) : 1;
        }
    }
}
