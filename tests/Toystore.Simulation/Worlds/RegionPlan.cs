using System.Collections.Concurrent;
using System.Globalization;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Simulation.Worlds;

/// <summary>The regions of a simulated cluster: the number of founders in each. Nodes are numbered in this order, joiners last.</summary>
internal sealed record RegionPlan(int InEast = 3, int InWest = 3, int InNorth = 0)
{
    public const string East = "east";
    public const string West = "west";
    public const string North = "north";

    /// <summary>The prefix of local keys, unless a plan has others.</summary>
    public const string LocalPrefix = "local/";

    private static readonly ConcurrentDictionary<(ulong Topology, string Layout), NodeSetup> Made = new();

    /// <summary>The regions that vote, the home first.</summary>
    public IReadOnlyList<string> Voting { get; init; } = [East];

    public IReadOnlyList<string> LocalPrefixes { get; init; } = [LocalPrefix];

    /// <summary>True if north is a witness.</summary>
    public bool HasWitness { get; init; }

    /// <summary>The region of each node that may join later.</summary>
    public IReadOnlyList<string> Joiners { get; init; } = [];

    /// <summary>True if the cluster is founded without regions, so that an operator can name the first one.</summary>
    public bool IsUnnamed { get; init; }

    /// <summary>The delay between two regions, one way.</summary>
    public TimeSpan Delay { get; init; } = TimeSpan.FromMilliseconds(40);

    /// <summary>True if only the links between regions fail or stall, so that every local request must succeed at once.</summary>
    public bool AreHealthyWithin { get; init; }

    /// <summary>The region that a <see cref="Workloads.LongCut"/> cuts off; null if there is none.</summary>
    public string? CutOff { get; init; }

    public int Founders => InEast + InWest + InNorth;

    private string Layout =>
        $"regions of {InEast}+{InWest}+{InNorth}{(HasWitness ? " with a witness" : "")}{(IsUnnamed ? ", unnamed" : "")}, "
        + $"voters [{string.Join(' ', Voting)}], local [{string.Join(' ', LocalPrefixes)}], joiners [{string.Join(' ', Joiners)}]";

    /// <summary>Returns the region of a node, by its index.</summary>
    public string RegionOf(int node) =>
        node < InEast ? East
        : node < InEast + InWest ? West
        : node < Founders ? North
        : Joiners[node - Founders];

    /// <summary>Returns the indexes of a region's nodes, including those that may join it.</summary>
    public int[] NodesIn(string region) => [.. Enumerable.Range(0, Founders + Joiners.Count).Where(node => RegionOf(node) == region)];

    /// <summary>Returns the nodes of a region as one side of a partition.</summary>
    public int MaskOf(string region) => NodesIn(region).Sum(static node => 1 << node);

    /// <summary>Drops the topologies that runs share, because a planted bug may change how they are founded.</summary>
    public static void ForgetTopologies() => Made.Clear();

    /// <summary>Returns a node's setup with all members in their regions.</summary>
    public NodeSetup Spread(NodeSetup setup) =>
        IsUnnamed && !setup.Joins
            ? setup
            : Made.GetOrAdd((setup.Topology.Fingerprint, Layout), _ => new NodeSetup(setup.Self, Spread(setup.Topology))
            {
                Joins = setup.Joins,
            });

    /// <summary>True for a node of the region that only votes.</summary>
    public bool IsWitness(int node) => HasWitness && RegionOf(node) == North;

    /// <summary>Describes the plan in part of a line.</summary>
    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Layout}, {Delay.TotalMilliseconds:0} ms apart{(CutOff is null ? "" : $", {CutOff} cut off for long")}"
        );

    private Topology Spread(Topology topology)
    {
        Member[] members = [.. topology.Members.ToArray().Select(member => member with { Region = RegionOf((int)member.Id.Value - 1) })];
        var regions = members.Select(member => new Region(member.Region!, HasWitness && member.Region == North)).Distinct();
        var layout = new RegionLayout(regions, Voting, LocalPrefixes);
        return Topology.Found(topology.ClusterId, members, topology.Quorums, topology.Policies.Rules.ToArray(), layout);
    }
}
