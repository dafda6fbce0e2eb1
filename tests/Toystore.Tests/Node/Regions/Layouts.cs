using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Regions;

/// <summary>Clusters for the tests of global keys. Nodes 0 to 2 are in east, 3 to 5 in west, and 6 is the witness north.</summary>
internal static class Layouts
{
    public const string OneVotes = "east";
    public const string TwoVote = "east west";
    public const string ThreeVote = "east west north";

    /// <summary>More members than a packed set has.</summary>
    public static readonly string Twenty = string.Join(' ', Enumerable.Range(1, 20));

    /// <summary>Returns the plan with these voting regions.</summary>
    public static RegionPlan PlanOf(string voting, int roundTripMs = 80) =>
        new(3, 3, voting == ThreeVote ? 1 : 0)
        {
            Voting = voting.Split(' '),
            HasWitness = voting == ThreeVote,
            Delay = TimeSpan.FromMilliseconds(roundTripMs / 2),
        };

    /// <summary>Returns a shape with stale reads, as <c>toystore init</c> sets them.</summary>
    public static ClusterShape ShapeOf(string voting, int roundTripMs = 80) =>
        ClusterShape.Of(PlanOf(voting, roundTripMs)) with
        {
            Set = static options => options.StaleReads = true,
        };
}
