using Toystore.Core;

namespace Toystore.Node.Changes;

/// <summary>Tells operators what a cluster below the newest level waits for, and what they can do.</summary>
internal static class PendingRaise
{
    /// <summary>The reason why a cluster that has been raised does not serve yet.</summary>
    public const string Inheriting =
        "The cluster has been raised, and its log is taking over the latest writes. That needs a majority of the nodes, and of each key's owners. Start those that are down. In the place of one that is gone for good, start a node with its id and an empty directory.";

    /// <summary>Returns the sentence with which every such message begins.</summary>
    public static string Opening(int level) =>
        $"The cluster is at level {level}, and this release serves only at level {ClusterLevel.Newest}.";

    /// <summary>Returns the state of the upgrade; null for a cluster at the newest level.</summary>
    /// <param name="level">The level of the cluster.</param>
    /// <param name="members">The members, with their answers.</param>
    /// <param name="isRefused">Returns true if this node has refused a member because its release is too old.</param>
    public static UpgradeStatus? Of(int level, IReadOnlyList<MemberStatus> members, Func<string, bool> isRefused)
    {
        if (level >= ClusterLevel.Newest)
        {
            return null;
        }

        var ready = Ids(static member => member.Node?.Level >= ClusterLevel.Newest);
        var outdated = Ids(member => member.Node is { } node ? node.Level < ClusterLevel.Newest : isRefused(member.Id));
        var away = Ids(static _ => true).Except(ready).Except(outdated).ToArray();
        return new UpgradeStatus(
            $"{Opening(level)} {NextStep(outdated, away)}",
            ClusterLevel.Newest,
            ClusterLevel.Brings(level, ClusterLevel.Newest),
            ready,
            outdated,
            away
        );

        string[] Ids(Func<MemberStatus, bool> holds) => [.. members.Where(holds).Select(static member => member.Id)];
    }

    /// <summary>Returns the sentences that say what to do about the members that hold up the raise.</summary>
    public static string NextStep(IReadOnlyList<string> outdated, IReadOnlyList<string> away)
    {
        if (outdated.Count + away.Count == 0)
        {
            return "All members are ready, so it is being raised.";
        }

        var sentences = outdated.Select(static id => $"{id} runs an older release.").ToList();
        if (outdated.Count > 0)
        {
            sentences.Add("Stop all nodes and start this release on each.");
        }

        if (away.Count > 0)
        {
            sentences.Add($"No answer from {string.Join(", ", away)}: the level is raised as soon as all members run.");
        }

        var flags = string.Join(" ", outdated.Concat(away).Select(static id => $"--without {id}"));
        sentences.Add(
            $"To go on without a member that is gone, run `toystore cluster upgrade --finish {flags}`, or set the option UpgradeWithout in an application."
        );
        return string.Join(" ", sentences);
    }
}
