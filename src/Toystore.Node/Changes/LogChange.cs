using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>The change of the topology by which the main log's leader replaces its voters, or begins and ends set logs.</summary>
internal static class LogChange
{
    /// <summary>Returns the change in words, for the history.</summary>
    public static string Describe(Topology present, ClusterSettings next) =>
        next.SetLogs.SequenceEqual(present.Settings.SetLogs) ? $"The log's voters are {string.Join(", ", next.Electorate!.Voters.Members)}."
        : next.SetLogs.Where(static log => !log.IsEnding).Select(static log => log.Leader).Order().ToList() is [_, ..] leaders
            ? $"The set logs are led by {string.Join(", ", leaders)}."
        : "The main log runs all slots.";

    /// <summary>Applies the change to the latest topology, unless that has outdated it.</summary>
    /// <param name="present">The topology under which the change was planned.</param>
    /// <param name="next">Its settings after the change.</param>
    /// <param name="latest">The latest topology.</param>
    public static TopologyVerdict Judge(Topology present, ClusterSettings next, Topology latest)
    {
        var planned = present.Settings.Electorate!;
        var found = latest.Settings.Electorate!;
        if (found.Generation != planned.Generation || found.Former.Length != planned.Former.Length)
        {
            return TopologyVerdict.Settled.Instance;
        }

        // New set logs are named after the next topology.
        return next.SetLogs.SequenceEqual(present.Settings.SetLogs) ? Next(latest.With(next.Electorate!))
            : latest.Epoch == present.Epoch ? Next(latest.With(next))
            : TopologyVerdict.Settled.Instance;

        static TopologyVerdict Next(Topology topology) => new TopologyVerdict.Next(topology) { IsProgress = true };
    }
}
