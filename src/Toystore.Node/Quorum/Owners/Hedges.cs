using Toystore.Node.Cluster;

namespace Toystore.Node.Quorum;

/// <summary>
/// One <see cref="Hedging"/> for each group of owners. The latency of distant voters must not delay the hedges within a region (regions.md,
/// rule 4).
/// </summary>
internal sealed class Hedges(TimeProvider time)
{
    private readonly Hedging _inRegion = new(time);

    /// <summary>The hedging for the voters, which are all owners in a cluster without regions.</summary>
    public Hedging OfVoters { get; } = new(time);

    /// <summary>Returns the hedging for the owners of a view.</summary>
    public Hedging In(ClusterSnapshot cluster) => cluster.View is OwnerView.Local or OwnerView.Fallback ? _inRegion : OfVoters;
}
