using System.Diagnostics.Metrics;

namespace Toystore.Node.Voting;

/// <summary>Counts elections and recoveries. Safe to call from any thread.</summary>
internal sealed class VotingMetrics
{
    private long _elections;
    private long _takeovers;
    private long _recoveries;

    /// <summary>Counts a ballot that a quorum has promised. <paramref name="isTakeover"/>: true if it replaces a leader.</summary>
    public void CountElection(bool isTakeover)
    {
        Interlocked.Increment(ref _elections);
        Interlocked.Add(ref _takeovers, isTakeover ? 1 : 0);
    }

    /// <summary>Counts a proposal of an earlier ballot that was completed.</summary>
    public void CountRecovery() => Interlocked.Increment(ref _recoveries);

    /// <summary>Registers the metrics. <paramref name="borrowed"/>: returns the number of slots that this node leads as the hub.</summary>
    public void Publish(Meter meter, Func<long> borrowed)
    {
        meter.CreateObservableCounter(
            "toystore.leader.elections",
            () => Volatile.Read(ref _elections),
            "{slot}",
            "Ballots that this node has won, each for one slot."
        );
        meter.CreateObservableCounter(
            "toystore.leader.takeovers",
            () => Volatile.Read(ref _takeovers),
            "{slot}",
            "Elections in slots that had a leader before."
        );
        meter.CreateObservableCounter(
            "toystore.leader.recoveries",
            () => Volatile.Read(ref _recoveries),
            "{proposal}",
            "Interrupted proposals that this node has completed."
        );
        meter.CreateObservableUpDownCounter("toystore.leader.borrowed", borrowed, "{slot}", "Slots that this node leads as the hub.");
    }
}
