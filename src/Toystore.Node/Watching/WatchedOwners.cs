using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Watching;

/// <summary>
/// Decides whose observations count for a key: the voters' for a global key, and those of this region's owners for a local one (regions.md,
/// rule 1). Without regions, all do. Its answers never change; the <see cref="Feed"/> replaces it, and guards it with its lock.
/// </summary>
/// <remarks>
/// While a slot has no quorum of voters, no observation of its global keys counts. None could be confirmed, so in a long cut they would
/// fill the feed, and stop the watches of local keys. The slot is not covered meanwhile, and a scan finds its changes afterwards.
/// </remarks>
/// <param name="cluster">The topology, in the voters' view.</param>
/// <param name="silent">The members whose last poll has failed.</param>
/// <param name="prefixChanges">The number of times that the feed has seen the local prefixes change.</param>
internal sealed class WatchedOwners(ClusterSnapshot cluster, HashSet<NodeId> silent, int prefixChanges)
{
    private readonly Dictionary<(NodeId, OwnerView), SlotSet> _counted = [];

    /// <summary>The topology, in the voters' view.</summary>
    public ClusterSnapshot Cluster => cluster;

    /// <summary>The number of times that the feed has seen the local prefixes change.</summary>
    public int PrefixChanges => prefixChanges;

    /// <summary>Returns the owners under a topology.</summary>
    public WatchedOwners Under(ClusterSnapshot now)
    {
        if (now == cluster)
        {
            return this;
        }

        var hasSamePrefixes = now.Topology.Regions.LocalPrefixes.SequenceEqual(cluster.Topology.Regions.LocalPrefixes);
        return new WatchedOwners(
            now,
            [.. silent.Where(member => now.Ring.Member(member) is not null)],
            prefixChanges + (hasSamePrefixes ? 0 : 1)
        );
    }

    /// <summary>Returns the owners after a poll of a member has ended.</summary>
    public WatchedOwners AfterPoll(NodeId member, bool hasFailed) =>
        silent.Contains(member) == hasFailed
            ? this
            : new WatchedOwners(cluster, hasFailed ? [.. silent, member] : [.. silent.Except([member])], prefixChanges);

    /// <summary>True if a member belongs to the group of a view; for null, to either group.</summary>
    public bool Serves(NodeId member, OwnerView? view) =>
        cluster.Region is null
        || (view is { } one ? cluster.In(one).Ring.Involves(member) : Serves(member, OwnerView.Voters) || Serves(member, OwnerView.Local));

    /// <summary>True if a listener needs a member's stream. An event comes from the node that has made the write, in any region.</summary>
    public bool Serves(NodeId member, FeedListener listener) => listener.WantsEvents || Serves(member, listener.View);

    /// <summary>True if a member serves the same keys as it did earlier.</summary>
    public bool ServesAsIn(WatchedOwners earlier, NodeId member) =>
        prefixChanges == earlier.PrefixChanges
        && Serves(member, OwnerView.Voters) == earlier.Serves(member, OwnerView.Voters)
        && Serves(member, OwnerView.Local) == earlier.Serves(member, OwnerView.Local);

    /// <summary>True if a member's observations of a key count.</summary>
    public bool Counts(NodeId member, Key key) => cluster.Region is null || Counts(member, Slot.Of(key), cluster.For(key).View);

    /// <summary>True for a global key whose voters are out of reach, so that requests fall back on this region's owners.</summary>
    public bool IsCutOff(Key key) => !cluster.IsLocal(key.Span) && !HasVoters(Slot.Of(key));

    /// <summary>
    /// Returns those of a member's known slots in which its observations count for a view. The result must not be modified.
    /// </summary>
    public SlotSet CountedOf(SlotSet known, NodeId member, OwnerView view)
    {
        if (cluster.Region is null)
        {
            return known;
        }

        if (!_counted.TryGetValue((member, view), out var counted))
        {
            counted = new SlotSet(cluster.In(view).Ring.SlotsOf(member).ToArray().Where(slot => Counts(member, slot, view)));
            _counted.Add((member, view), counted);
        }

        var both = known.Copy();
        both.IntersectWith(counted);
        return both;
    }

    private bool Counts(NodeId member, Slot slot, OwnerView view) =>
        cluster.In(view).Ring.Owners(slot).Contains(member) && (view == OwnerView.Local || HasVoters(slot));

    private bool HasVoters(Slot slot)
    {
        var answering = 0;
        foreach (var voter in cluster.Ring.Owners(slot))
        {
            answering += silent.Contains(voter) ? 0 : 1;
        }

        return answering >= cluster.Ring.QuorumsOf(slot).Reads;
    }
}
