namespace Toystore.Node.Operators;

/// <summary>
/// Decides when a node that has just started has <em>settled</em>: it accepts writes, and the others count on it again, so that another
/// member may be stopped. Kubernetes assumes this of every ready pod.
/// </summary>
/// <remarks>
/// The time limit is for a node that cannot get there, such as the only one that runs. It would otherwise get no clients for its stale
/// reads. The limit allows for a new address that DNS and gossip each cache for 30 s, and for an election.
/// </remarks>
internal static class Settling
{
    /// <summary>The time after its start at which a node counts as settled anyway.</summary>
    public static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(2);

    /// <summary>Returns what the node that made a status still waits for, in a sentence; null if it has settled.</summary>
    /// <param name="status">The cluster as the node sees it.</param>
    /// <param name="callers">The members that have a connection to the node. The others may still dial its old address.</param>
    public static string? Problem(ClusterStatus status, IReadOnlyCollection<string> callers)
    {
        var self = status.Members.FirstOrDefault(member => member.Id == status.Asked);
        if (self?.Node is not { } node || node.UptimeSeconds >= TimeLimit.TotalSeconds)
        {
            return null;
        }

        var others = status.Members.Where(member => member.Id != self.Id).ToList();
        var answers = 1 + others.Count(static member => member.Reachable);
        var needed = Math.Max(status.W, (status.Members.Count / 2) + 1);
        if (answers < needed)
        {
            return FormattableString.Invariant($"Only {answers} of {status.Members.Count} members answer, and {needed} are needed.");
        }

        if (others.Find(static member => member is { Reachable: false, Membership.State: "alive" or "suspect" }) is { } silent)
        {
            return $"{silent.Id} does not answer, and has not been declared dead.";
        }

        if (others.Find(member => member.Node?.Membership?.Doubts.Any(doubt => doubt.Id == self.Id) == true) is { } doubter)
        {
            return $"{doubter.Id} does not consider this node alive yet.";
        }

        if (others.Find(member => member.Reachable && !callers.Contains(member.Id)) is { } unconnected)
        {
            return $"{unconnected.Id} has not connected to this node yet.";
        }

        if (others.Find(member => member.Node?.Hints?.Any(hints => hints.Target == self.Id) == true) is { } holder)
        {
            return $"{holder.Id} still delivers the writes that this node has missed.";
        }

        return node.SlotsUnknown > 0 ? "This node still refills its disk."
            : status.Log?.Awaits(self) == true ? "This node has yet to catch up with the log."
            : node.Problem;
    }
}
