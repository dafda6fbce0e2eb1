using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <summary>
/// The rules that order plain reads and writes with rounds, for batches and single requests alike (docs/protocols/holds.md).
/// </summary>
/// <remarks>
/// Plain requests need no leader, so one could come between a round's read and its store. To prevent that, a round <em>holds</em> (locks)
/// its keys at a quorum of the owners, and every plain request meets one of these owners. A read that finds the key held goes to the
/// leader. A write first asks owners for their last dots. That <em>question</em> leaves a <em>notice</em> at each of them, and rounds wait
/// until the notice ends. If the key is held already, the write has no dot yet, and goes to the leader too. Only a request without a
/// majority ignores holds: it falls back (<see cref="Reach"/>).
/// <para>A write takes these steps, whether <c>BatchedWrites</c> sends it with others or <c>WriteCoordinator</c> sends it alone:</para>
/// <list type="number">
/// <item>Ask other owners for their last dots. Only an answer that <see cref="HasLeftNotice"/> counts, and only if it is prompt.</item>
/// <item>Leave the notice here last, so that no round waits for it while another owner is slow. Then mint the dot.</item>
/// <item>Send the write. Each owner ends its notice, and gives a <em>verdict</em>: its copy counts only if no round can have missed the
/// write there (<see cref="Judge"/>).</item>
/// <item>Acknowledge the write once W owners hold it, and those whose verdicts are enough <see cref="AreWitnesses"/>.</item>
/// <item>If the write is not sent, withdraw the notice from each owner that <see cref="MayHaveNotice"/>.</item>
/// </list>
/// </remarks>
internal static class PlainOrder
{
    /// <summary>The placeholder for a write that has left no notice. Names of real notices are odd.</summary>
    public const ulong NoNotice = 2;

    /// <summary>True if plain requests of a slot respect holds.</summary>
    public static bool AppliesTo(ClusterSnapshot cluster, Slot slot) => cluster.UsesHolds && cluster.Ring.QuorumsOf(slot).Overlap;

    /// <summary>True if plain requests of a key respect holds. Those of a counter that merges do not.</summary>
    public static bool AppliesTo(ClusterSnapshot cluster, Slot slot, Key key) =>
        AppliesTo(cluster, slot) && cluster.Topology.Policies.For(key) != ConflictPolicy.Counters;

    /// <summary>True if a request can go to the leader without asking other owners, because a round holds its key here.</summary>
    public static bool IsHeldHere(HeldKeys holds, Reach reach, ClusterSnapshot cluster, in StoreKey place) =>
        holds.StateOf(place) == HoldState.Held && cluster.Owns(place.Slot) && reach.ReachesMajority(cluster, place.Slot);

    /// <summary>True if the request that began at this timestamp is so recent that no hold taken since can have expired.</summary>
    public static bool IsPrompt(long began, NodeLimits limits, TimeProvider time) => time.GetElapsedTime(began) <= limits.Timeout;

    /// <summary>True if an owner's answer says that no round holds the key, and that it has the write's notice.</summary>
    public static bool HasLeftNotice(PeerReply? answer) => answer is PeerReply.OfCopy { Hold: HoldState.Free };

    /// <summary>True unless an owner has refused the notice, or never got the question. Null stands for an answer that is late.</summary>
    public static bool MayHaveNotice(PeerReply? answer) =>
        HasLeftNotice(answer) || answer is not (PeerReply.OfCopy or PeerReply.Unreachable);

    /// <summary>True if so many copies count that no round can miss the write. <paramref name="w"/>: the client's own W, if any.</summary>
    public static bool AreWitnesses(int copies, Quorums quorums, int? w = null) =>
        copies >= Math.Min(OwnersNeeded.Witnesses(quorums), w ?? Quorums.CopiesMax);

    /// <summary>True if a copy with this verdict counts.</summary>
    public static bool IsEnough(this CopyCounts verdict, bool isPrompt) =>
        verdict == CopyCounts.Yes || (verdict == CopyCounts.IfPrompt && isPrompt);

    /// <summary>
    /// Ends the notice of a write that this owner can now read, and returns the verdict on its copy. <paramref name="watch"/>: from before
    /// the merge. <paramref name="isLast"/>: true if the merged copy has no higher dot.
    /// </summary>
    public static CopyCounts Judge(this HeldKeys holds, in StoreKey place, ulong notice, HoldWatch watch, bool isLast)
    {
        if (holds.EndNotice(place, notice))
        {
            return CopyCounts.Yes;
        }

        if (holds.StateSince(place, watch) != HoldState.Free)
        {
            return CopyCounts.No;
        }

        // If no hold was ever released in this slot, a higher dot cannot come from a round that read this copy.
        return watch.Releases == 0 ? CopyCounts.Yes
            : isLast ? CopyCounts.IfPrompt
            : CopyCounts.No;
    }

    /// <summary>True if a copy has no higher dot than a container that was merged into it.</summary>
    public static bool IsLast(Container stored, Container copy) => copy.LastWrite?.Dot == stored.LastWrite?.Dot;
}
