using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Quorum;

/// <summary>The numbers of owners that a plain request needs.</summary>
internal static class RequestQuorums
{
    /// <summary>Returns the problem of an R or W that a client has asked for; null if it is possible.</summary>
    public static string? ProblemOf(int asked, string name, Quorums quorums, ClusterSnapshot cluster)
    {
        if (asked >= 1 && asked <= quorums.Copies)
        {
            return null;
        }

        var kept =
            quorums.Copies < cluster.Topology.Quorums.Copies
                ? $"the cluster has {quorums.Copies} member{(quorums.Copies == 1 ? "" : "s")} and therefore keeps {quorums.Copies} {(quorums.Copies == 1 ? "copy" : "copies")} instead of {cluster.Topology.Quorums.Copies}"
                : $"the cluster keeps {quorums.Copies} {(quorums.Copies == 1 ? "copy" : "copies")}";
        return $"{name} = {asked} is not possible: {kept}. Ask for 1 to {quorums.Copies}.";
    }

    /// <summary>The number of owners that a last-write-wins write asks for the key's highest dot.</summary>
    public static int AskedBefore(Quorums quorums, int? w) => Math.Max(quorums.Overlap ? quorums.Covering : 1, w ?? quorums.Writes);
}
