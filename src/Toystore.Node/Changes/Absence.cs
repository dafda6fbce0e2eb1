using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>The time for which this node has considered a member dead.</summary>
/// <param name="Total">The time over all processes of this node. Time in which the node did not run, or did not see most members alive,
/// does not count. Nor does time in which most of the member's region was away.</param>
/// <param name="Here">The part of that time in this process.</param>
/// <param name="Since">The moment since which this process holds the member dead (<see cref="Membership.MemberVerdict.Since"/>); 0 if it
/// has no verdict yet.</param>
internal readonly record struct Absence(TimeSpan Total, TimeSpan Here, long Since);

/// <summary>Decides when a dead member counts as lost for good, so that it is removed automatically.</summary>
/// <remarks>
/// The node that removes the member must have considered it dead for the required time. That node must not have restarted in the last hour
/// of that time (or in its last half, if that is shorter). More than half of all members must also have considered the member dead for the
/// required time, each by its own count. So a node that has just started, or was cut off, removes no member, and a restart delays a removal
/// by an hour at most.
/// </remarks>
internal static class LossRule
{
    private static readonly TimeSpan WatchedMax = TimeSpan.FromHours(1);

    /// <summary>True if the member is lost by this node's own count.</summary>
    public static bool IsLost(in Absence absence, TimeSpan after) =>
        absence.Total >= after && absence.Here >= (after / 2 < WatchedMax ? after / 2 : WatchedMax);

    /// <summary>
    /// True if most members of a dead member's region are up, or there are no regions. Otherwise the region may only be cut off, and still
    /// serve its clients: only an operator removes it (regions.md, rule 12).
    /// </summary>
    public static bool IsRegionUp(Topology topology, NodeId member, Func<NodeId, bool> isUp)
    {
        if (topology.RegionOf(member) is not { } region)
        {
            return true;
        }

        var neighbours = Array.FindAll(topology.Members.ToArray(), other => other.Region == region);
        return neighbours.Count(other => isUp(other.Id)) * 2 > neighbours.Length;
    }

    /// <summary>
    /// Returns the reason to keep a dead member that may only be cut off, together with enough others to take writes; null if there are too
    /// few of those. A removed member's records are refused when it comes back, so such writes would be lost.
    /// </summary>
    public static string? MayTakeWrites(Topology topology, NodeId member, Func<NodeId, bool> isUp)
    {
        var region = topology.RegionOf(member);
        var away = Array.FindAll(topology.MemberIds(), other => !isUp(other) && topology.RegionOf(other) == region);
        return away.Length >= topology.Quorums.Writes
            ? $"{string.Join(" and ", away)} may only be cut off, and be taking writes that no other member has. If {member} is lost for good, run `toystore cluster remove {member}`."
            : null;
    }

    /// <summary>Returns the number of members whose reports say that this member has been dead for the required time.</summary>
    public static int Agreeing(NodeId member, IEnumerable<RoundsAnswer.Standing> words, TimeSpan after) =>
        words.Count(word => word.Absent.Any(absent => absent.Member == member && TimeSpan.FromSeconds(absent.Seconds) >= after));
}
