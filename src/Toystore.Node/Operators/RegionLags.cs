using System.Diagnostics.Metrics;
using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Healing;
using Toystore.Node.Quorum;

namespace Toystore.Node.Operators;

/// <summary>
/// Adds up the writes that this node owes each other region: those on their way, its hints, those left to repair, and as the leader the
/// log's records.
/// </summary>
internal sealed class RegionLags(
    CurrentCluster current,
    Followers followers,
    HintStore hintStore,
    ExchangeResults exchanges,
    LogView log,
    TimeProvider time
)
{
    /// <summary>Returns the lag of each other region; null without regions, and until the hints on the disk are counted.</summary>
    public RegionLag[]? Measure()
    {
        var cluster = current.Now;
        if (cluster.Topology.Regions.IsEmpty || !hintStore.IsLoaded)
        {
            return null;
        }

        var now = UnixTime.From(time.GetUtcNow());
        var owed = followers
            .Owed()
            .Concat(hintStore.Tallies().Select(tally => new OwedWrites(tally.Target, tally.Count, tally.AgeAt(now))))
            .Concat(exchanges.Unrepaired())
            .ToLookup(writes => cluster.Topology.RegionOf(writes.Owner));
        var logged = log.Owed.ToLookup(writes => cluster.Topology.RegionOf(writes.Owner));

        // A quorum write of a global key is in both.
        return
        [
            .. from region in cluster.Topology.Regions.All
            where region.Name != cluster.Region
            let oldest = owed[region.Name].Concat(logged[region.Name]).Select(static writes => writes.Age).DefaultIfEmpty().Max()
            select new RegionLag(region.Name, Math.Max(CountOf(owed[region.Name]), CountOf(logged[region.Name])), oldest.TotalSeconds),
        ];

        static long CountOf(IEnumerable<OwedWrites> all) => all.Sum(static writes => writes.Count);
    }

    /// <summary>Registers the metrics; docs/operations/monitoring.md explains each.</summary>
    public void Publish(Meter meter)
    {
        meter.CreateObservableGauge(
            "toystore.region.lag",
            () => (Measure() ?? []).Select(static lag => new Measurement<double>(lag.OldestSeconds, Tag(lag))),
            "s",
            "Age of the oldest write that this node still owes another region."
        );
        meter.CreateObservableUpDownCounter(
            "toystore.region.backlog",
            () => (Measure() ?? []).Select(static lag => new Measurement<long>(lag.Writes, Tag(lag))),
            "{write}",
            "Writes that this node still owes another region, once for each owner that lacks them."
        );
    }

    private static KeyValuePair<string, object?> Tag(RegionLag lag) => new("toystore.region.target", lag.Region);
}
