using System.Buffers.Binary;
using Toystore.Core.Access;
using Toystore.Core.Bytes;

namespace Toystore.Core.Placement;

/// <content>Creates the first document of a cluster.</content>
internal sealed partial class Topology
{
    /// <summary>
    /// Creates the first document of a cluster: number 1 of a lineage that follows from the cluster's id, with owners from
    /// <see cref="Allocator"/>. The same arguments, in any order, give the same document everywhere.
    /// </summary>
    /// <exception cref="ArgumentException">The arguments have problems; the message lists them all.</exception>
    public static Topology Found(
        ClusterId cluster,
        IReadOnlyCollection<Member> members,
        Quorums quorums,
        IReadOnlyCollection<PolicyRule> policies
    ) => Found(cluster, members, quorums, policies, RegionLayout.None);

    /// <summary>Creates the first document of a cluster that may have regions. With regions, it begins at their level.</summary>
    /// <exception cref="ArgumentException">The arguments have problems; the message lists them all.</exception>
    public static Topology Found(
        ClusterId cluster,
        IReadOnlyCollection<Member> members,
        Quorums quorums,
        IReadOnlyCollection<PolicyRule> policies,
        RegionLayout regions
    )
    {
        if (Problems(cluster, members, quorums, policies, regions) is { Count: > 0 } problems)
        {
            throw new ArgumentException(string.Join(" ", problems));
        }

        Member[] sorted = [.. members.OrderBy(member => member.Id)];
        var since = new ulong[sorted.Length];
        Array.Fill(since, 1UL);
        var owners = RegionAllocator.Allocate(sorted, quorums.Copies, regions, previous: null, Allocator.Allocate);
        return new Topology(
            cluster,
            regions.IsNone ? ClusterLevel.Unraised : new ClusterLevel(ClusterLevel.OfRegions, 1),
            new Epoch(FirstLineage(cluster), 1),
            quorums,
            sorted,
            since,
            [],
            new ConflictPolicies(policies),
            Placements.Settled(owners, 1),
            AccessSection.Empty,
            settings: default,
            regions
        );
    }

    /// <summary>
    /// Returns everything that is wrong with the arguments for a new cluster, each in a sentence for the operator; empty if nothing is.
    /// </summary>
    public static IReadOnlyList<string> Problems(
        ClusterId cluster,
        IReadOnlyCollection<Member> members,
        Quorums quorums,
        IReadOnlyCollection<PolicyRule> policies
    ) => Problems(cluster, members, quorums, policies, RegionLayout.None);

    /// <summary>Returns everything that is wrong with the arguments for a new cluster that may have regions.</summary>
    public static IReadOnlyList<string> Problems(
        ClusterId cluster,
        IReadOnlyCollection<Member> members,
        Quorums quorums,
        IReadOnlyCollection<PolicyRule> policies,
        RegionLayout regions
    ) =>
        [
            .. TopologyProblems.Of(cluster, members, quorums, policies),
            .. RegionProblems.Of(regions, members, quorums, ClusterLevel.OfRegions),
            .. RegionProblems.OfNewVoting(regions, members),
            .. new ConflictPolicies(policies).ConflictsWith(regions),
            .. members
                .Where(member => member.Phase != MemberPhase.Present)
                .Select(member => $"{member.Id} cannot be leaving a cluster that is being founded."),
        ];

    /// <summary>Returns the same document for a cluster that is founded at a level.</summary>
    /// <exception cref="ArgumentException">This is not the first document of a cluster, or the release does not know the level.</exception>
    public Topology FoundedAt(int level) =>
        Epoch.Number == 1 && level is >= ClusterLevel.First and <= ClusterLevel.Newest
            ? Copy(Epoch, level: level == ClusterLevel.First ? ClusterLevel.Unraised : new ClusterLevel(level, 1))
            : throw new ArgumentException("A cluster is founded by its first document, at a level that the release knows.", nameof(level));

    /// <summary>Returns the first document with few owner sets, or unchanged if a layout would not have fewer.</summary>
    internal Topology LaidOut()
    {
        Invariant.Require(Epoch.Number == 1, "only a cluster without data gets other owners without a move");
        var owners = RegionAllocator.Allocate(_members, Quorums.Copies, Regions, previous: null, Allocator.LayOut);
        return OwnerSets.Of(owners).Count < OwnerSets.Of(Owners).Count ? Copy(Epoch, placements: Placements.Settled(owners, 1)) : this;
    }

    /// <summary>Returns the lineage that a cluster begins with.</summary>
    internal static ulong FirstLineage(ClusterId cluster)
    {
        Span<byte> bytes = stackalloc byte[16];
        _ = cluster.Value.TryWriteBytes(bytes, bigEndian: true, out _);
        var lineage = SplitMix.Mix(
            BinaryPrimitives.ReadUInt64BigEndian(bytes) ^ SplitMix.Mix(BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]))
        );
        return lineage == 0 ? 1 : lineage;
    }
}
