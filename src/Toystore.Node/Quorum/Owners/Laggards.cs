using Toystore.Core;
using Toystore.Node.Copies;

namespace Toystore.Node.Quorum;

/// <summary>
/// Owners that lack data, as far as this node knows: it keeps hints for them, or they recently reported lost data. A read from such an
/// owner finds that the owners differ, asks again and writes back. So these owners are asked last, and catch up without making clients
/// wait.
/// </summary>
internal sealed class Laggards(HintStore hintStore, TimeProvider time)
{
    private static readonly TimeSpan Lately = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new(); // guards changes; readers take no lock
    private (NodeId Owner, long At)[] _lossReports = [];

    /// <summary>Notes that an owner has reported that it may have lost data.</summary>
    public void SaidUnknowing(NodeId owner)
    {
        lock (_lock)
        {
            if (!IsNoted(owner, Lately / 2))
            {
                Volatile.Write(
                    ref _lossReports,
                    [
                        .. _lossReports.Where(each => each.Owner != owner && time.GetElapsedTime(each.At) < Lately),
                        (owner, time.GetTimestamp()),
                    ]
                );
            }
        }
    }

    /// <summary>True if an owner lacks data, as far as this node knows. Takes no lock, and allocates nothing.</summary>
    public bool Has(NodeId owner) => hintStore.HasFor(owner) || IsNoted(owner, Lately);

    private bool IsNoted(NodeId owner, TimeSpan within)
    {
        foreach (var (noted, at) in Volatile.Read(ref _lossReports))
        {
            if (noted == owner)
            {
                return time.GetElapsedTime(at) < within;
            }
        }

        return false;
    }
}
