using System.Collections.Concurrent;

namespace Toystore.Cli.Dev;

/// <summary>
/// The network of one node of a local cluster, with the faults that people have injected (<see cref="DevFaults"/>). Nothing passes between
/// the two sides of a cut: packets are lost, new connections do not open, and open ones stay silent until the cut is healed. Each node
/// delays what it sends and receives on the connections that it has opened. That is enough, because a request goes one way on them and its
/// answer the other.
/// </summary>
/// <param name="layout">The paths of the cluster's files.</param>
/// <param name="self">The peer address of the node.</param>
/// <param name="time">The clock for delays.</param>
internal sealed class DevNetwork(DevLayout layout, string self, TimeProvider time)
{
    /// <summary>The longest <c>--delay</c>. Probes time out after 300 ms.</summary>
    public static readonly TimeSpan RoundTripMax = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan LookForTheEndEvery = TimeSpan.FromMilliseconds(20);

    private readonly TimeSpan _oneWay = layout.ReadDelay() / 2;
    private readonly ConcurrentDictionary<string, string> _sites = new(StringComparer.Ordinal); // one for each peer address so far
    private volatile Seen? _last;

    /// <summary>The peer address of the node.</summary>
    public string Self => self;

    /// <summary>The clock for delays.</summary>
    public TimeProvider Time => time;

    /// <summary>The current faults, at most 5 ms old: less than it takes to type the next command.</summary>
    private DevFaults Faults
    {
        get
        {
            if (_last is not { } last || time.GetElapsedTime(last.At) >= LookEvery)
            {
                _last = last = new Seen(time.GetTimestamp(), DevFaults.Read(layout.FaultsFile));
            }

            return last.Faults;
        }
    }

    /// <summary>True if nothing passes between two members.</summary>
    public bool IsCut(string from, string to)
    {
        var faults = Faults;
        return faults.Separate(from, to) || (faults.CutLinks.Count > 0 && faults.IsLinkCut(SiteOf(from), SiteOf(to)));
    }

    /// <summary>Returns the time that bytes take from one member to another.</summary>
    public TimeSpan DelayOf(string from, string to)
    {
        var distance = _oneWay > TimeSpan.Zero && SiteOf(from) != SiteOf(to) ? _oneWay : TimeSpan.Zero;
        return distance + TimeSpan.FromMilliseconds(Faults.LateBy.GetValueOrDefault(from));
    }

    /// <summary>Waits until no cut separates two members.</summary>
    public async ValueTask UntilConnectedAsync(string from, string to, CancellationToken cancellationToken)
    {
        while (IsCut(from, to))
        {
            await Task.Delay(LookForTheEndEvery, time, cancellationToken);
        }
    }

    // Reads the file for each new peer, which may have been added since this node started.
    private string SiteOf(string peer) =>
        _sites.GetOrAdd(peer, static (peer, layout) => DevCluster.Read(layout.ClusterFile).SiteOf(peer), layout);

    private sealed record Seen(long At, DevFaults Faults);
}
