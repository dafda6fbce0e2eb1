using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Simulation.Histories;

/// <summary>The owners among which a request formed its quorum: those of a region, or by default the voters.</summary>
internal readonly record struct Group(string? Region)
{
    /// <summary>The group of global keys, and the only one without regions.</summary>
    public static Group Voters => default;

    /// <summary>A group that the history cannot name. Its quorums overlap with no others.</summary>
    public static Group Unknown => new("?");

    /// <summary>The owners in all regions, when their disks are seen to agree.</summary>
    public static Group All => new("*");

    public bool IsLocal => this != Voters && this != Unknown && this != All;

    /// <summary>Returns the ring with the owners that the group may have.</summary>
    public Ring In(Ring ring) => this == Unknown || this == All ? ring.Whole : ring.OfRegion(Region);
}

/// <summary>Finds the group that must have served a request (regions.md, rule 1), also while local prefixes change.</summary>
internal sealed class Groups(IClusterUnderTest cluster)
{
    private readonly List<(Topology Before, Topology After)> _prefixChanges = [];

    /// <summary>Returns the group of a request for a key. It is unknown if the key has become local or global meanwhile.</summary>
    public Group Of(Key key, Operation request) =>
        _prefixChanges.Exists(change =>
            change.After.Epoch.Number > request.TopologyNumber && IsLocal(key, change.Before) != IsLocal(key, change.After)
        )
            ? Group.Unknown
            : Of(key, request.Node);

    /// <summary>Returns the group that serves a key to the clients of a node, by the newest topology.</summary>
    public Group Of(Key key, int node) => IsLocal(key, cluster.Ring.Topology) ? RegionOf(node) : Group.Voters;

    /// <summary>True for a local key of a cluster without regions. It has the voters' group, but the log has no part in it.</summary>
    public bool SkipsLog(Key key) => cluster.Regions is null && IsLocal(key, cluster.Ring.Topology);

    /// <summary>Returns the group of a node's region.</summary>
    public Group RegionOf(int node) => new(cluster.Regions?.RegionOf(node));

    /// <summary>Returns the quorums of a key in a group; those of the voters unless the group is a region's.</summary>
    public Quorums QuorumsOf(Key key, Group group) => cluster.Ring.OfRegion(group.Region).QuorumsOf(Slot.Of(key));

    /// <summary>Notes that one topology has followed another.</summary>
    public void Changed(Topology before, Topology after)
    {
        if (!before.Regions.LocalPrefixes.SequenceEqual(after.Regions.LocalPrefixes))
        {
            _prefixChanges.Add((before, after));
        }
    }

    private static bool IsLocal(Key key, Topology topology) => topology.Regions.LocalPrefixOf(key.Span) is not null;
}
