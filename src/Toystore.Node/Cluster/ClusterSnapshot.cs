using System.Diagnostics.CodeAnalysis;
using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Core.Versions;

namespace Toystore.Node.Cluster;

/// <summary>
/// An immutable snapshot of the cluster under one topology, as this node sees it. With regions it is one of several <em>views</em>, each of
/// which shows only some of a slot's owners (docs/protocols/regions.md). A request picks a view once, and quorum code sees nothing else.
/// Without regions, all views are one object.
/// </summary>
/// <remarks>The cluster's <em>level</em> is the version of the storage and message formats that its members have agreed to use.</remarks>
internal sealed class ClusterSnapshot
{
    private readonly ulong[] _owned; // one bit per slot: 2 KiB, which stay in the processor's cache, unlike the ring
    private readonly ClusterSnapshot? _local; // these three are set only in the voters' view, and only if they differ from it
    private readonly ClusterSnapshot? _fallback;
    private readonly ClusterSnapshot? _whole;
    private readonly SetLog?[]? _homes; // by slot; null if the main log is the home of all
    private readonly Dictionary<LogId, Electorate> _setVoters;

    /// <summary>Creates the voters' view, from which the others can be reached.</summary>
    public ClusterSnapshot(NodeId self, Topology topology, Ring ring)
        : this(self, topology, ring.Voters, OwnerView.Voters, voters: null)
    {
        if (!topology.Regions.IsNone)
        {
            _local = new ClusterSnapshot(self, topology, ring.OfRegion(Region), OwnerView.Local, this);
        }

        if (!topology.Regions.IsEmpty)
        {
            _fallback = new ClusterSnapshot(self, topology, Local.Ring, OwnerView.Fallback, this);
            _whole = new ClusterSnapshot(self, topology, ring.Whole, OwnerView.Whole, this);
        }
    }

    private ClusterSnapshot(NodeId self, Topology topology, Ring ring, OwnerView view, ClusterSnapshot? voters)
    {
        Self = self;
        Topology = topology;
        Ring = ring;
        View = view;
        Voters = voters ?? this;
        Region = topology.RegionOf(self);
        Electorate = topology.Settings.Electorate is { } electorate ? electorate with { Copies = topology.Quorums.Writes } : null;
        _homes = voters is null ? SetLogChoice.HomesOf(ring) : voters._homes;
        _setVoters = voters?._setVoters
            ?? topology.Settings.SetLogs.ToDictionary(
                static log => log.Id,
                log => log.Electorate with { Copies = topology.Quorums.Writes }
            );
        IsWitness = topology.Regions.Find(Region) is { IsWitness: true };
        StandsIn = topology.Member(self) is not { Phase: MemberPhase.Leaving } || ring.Whole.SlotsOf(self).Length > 0;
        _owned = ring.OwnedWords(self).ToArray();
    }

    /// <summary>This node.</summary>
    public NodeId Self { get; }

    /// <summary>The topology, which is the same in all views.</summary>
    public Topology Topology { get; }

    /// <summary>The owners in this view.</summary>
    public Ring Ring { get; }

    /// <summary>The purpose of this view.</summary>
    public OwnerView View { get; }

    /// <summary>The name of this node's region; null without regions.</summary>
    public string? Region { get; }

    /// <summary>True if this node's region is a witness, which serves no clients.</summary>
    public bool IsWitness { get; }

    /// <summary>The view for global keys.</summary>
    public ClusterSnapshot Voters { get; }

    /// <summary>The view for local keys: the owners in this node's region, or all without regions.</summary>
    public ClusterSnapshot Local => Voters._local ?? this;

    /// <summary>The view for global keys whose voters are out of reach: the owners in this node's region.</summary>
    public ClusterSnapshot Fallback => Voters._fallback ?? this;

    /// <summary>The view for copies, hints, repair and floors: the owners in all regions.</summary>
    public ClusterSnapshot Whole => Voters._whole ?? this;

    /// <summary>The voters of the cluster's log; null until the cluster has been raised.</summary>
    public Electorate? Electorate { get; }

    /// <summary>True if the cluster orders its operations with a log.</summary>
    [MemberNotNullWhen(true, nameof(Electorate))]
    public bool HasLog => Electorate is not null;

    /// <summary>True if some slots have a set log as their home (docs/protocols/loans.md).</summary>
    public bool HasSetLogs => _homes is not null;

    /// <summary>The epoch of the topology.</summary>
    public Epoch Epoch => Topology.Epoch;

    /// <summary>
    /// True if this node may keep copies for other members. False once it is leaving and owns no slots: a copy accepted then would make its
    /// report that it has nothing left untrue, and acknowledged writes would go with the node.
    /// </summary>
    public bool StandsIn { get; }

    /// <summary>The identity of the cluster.</summary>
    public ClusterId ClusterId => Topology.ClusterId;

    /// <summary>Returns the log that should run a slot.</summary>
    public LogId HomeOf(Slot slot) => SetLogOf(slot)?.Id ?? LogId.Main;

    /// <summary>Returns the home of a slot; null if that is the main log.</summary>
    public SetLog? SetLogOf(Slot slot) => _homes?[slot.Index];

    /// <summary>Returns the voters of a log; null if the topology has no such log.</summary>
    public Electorate? ElectorateOf(LogId log) => log.IsMain ? Electorate : _setVoters.GetValueOrDefault(log);

    /// <summary>Returns the view in which a key is served: <see cref="Local"/> or <see cref="Voters"/>.</summary>
    public ClusterSnapshot For(Key key) => IsLocal(key.Span) ? Local : Voters;

    /// <summary>
    /// Returns the view in which this node coordinates a request for another node: the quorum is counted among the owners that the other
    /// node would use.
    /// </summary>
    public ClusterSnapshot ForClientOf(NodeId node, Key key, bool fallsBack) =>
        Region is null ? For(key) : For(key, fallsBack, Topology.RegionOf(node));

    /// <summary>Returns a hash of a slot's owners, and of which comes first. The slots of one lane can share a message.</summary>
    public ulong LaneOf(Slot slot)
    {
        var owners = Ring.Owners(slot);
        var lane = owners[0].Value;
        foreach (var owner in owners)
        {
            var spread = owner.Value * 0x9e3779b97f4a7c15;
            lane += spread ^ (spread >> 29);
        }

        return lane;
    }

    /// <summary>Returns the view of a newer topology in which a request goes on. Its key may have become local or global.</summary>
    public ClusterSnapshot ContinueIn(ClusterSnapshot newer, Key key) =>
        View == OwnerView.Whole ? newer.Whole
        : View == OwnerView.Voters ? newer.For(key)
        : newer.For(key, View == OwnerView.Fallback, Ring.Region);

    /// <summary>Returns the views that serve the keys with a prefix: <see cref="Voters"/>, <see cref="Local"/>, or both in turn.</summary>
    public ClusterSnapshot[] ViewsOf(ReadOnlySpan<byte> prefix) =>
        IsLocal(prefix) ? [Local]
        : Topology.Regions.HasLocalPrefixWithin(prefix) ? [Voters, Local]
        : [Voters];

    /// <summary>Returns the members that take part in the quorums of any of some views, ascending.</summary>
    public List<NodeId> MembersOf(params ClusterSnapshot[] views) =>
        [.. Topology.Members.ToArray().Select(static member => member.Id).Where(id => views.Any(view => view.Ring.Involves(id)))];

    /// <summary>True if a key has a local prefix.</summary>
    public bool IsLocal(ReadOnlySpan<byte> key) => Topology.Regions.HasLocalKeys && Topology.Regions.LocalPrefixOf(key) is not null;

    /// <summary>True if the log has the writes of a key before its copies do.</summary>
    public bool IsLogged(Key key) => HasLog && !IsLocal(key.Span);

    /// <summary>Returns a view of this topology.</summary>
    public ClusterSnapshot In(OwnerView view) =>
        view switch
        {
            OwnerView.Voters => Voters,
            OwnerView.Local => Local,
            OwnerView.Fallback => Fallback,
            OwnerView.Whole => Whole,
            _ => throw new ArgumentOutOfRangeException(nameof(view)),
        };

    /// <summary>True if a node is in this node's region, or the cluster has no regions.</summary>
    public bool IsNear(NodeId node) => Region is null || Topology.RegionOf(node) == Region;

    /// <summary>
    /// Returns the epoch that every request about a slot carries: that of the topology in which the slot last changed
    /// (docs/protocols/moves.md, rule 4), or that of the topology which raised the cluster's level, if it is later.
    /// </summary>
    public Epoch EpochOf(Slot slot) => NoEarlierThanLevel(Epoch with { Number = Topology.SinceOf(slot) });

    /// <summary>
    /// Raises an epoch to the one that set the cluster's level, so that the receiver of a request learns that level first.
    /// </summary>
    public Epoch NoEarlierThanLevel(Epoch epoch) => new(Epoch.Lineage, Math.Max(epoch.Number, Topology.Level.Since));

    /// <summary>True while the cluster is at an old level. The node then serves nothing (docs/protocols/levels.md).</summary>
    public bool AwaitsRaise => Topology.Level.Number < ClusterLevel.Newest;

    /// <summary>True from the raise until the log has taken over what the ballots have left. No client is served meanwhile.</summary>
    public bool IsInheriting => Electorate is { IsOpen: false };

    /// <summary>True if Redis clients get neither fallbacks nor stale reads. Local keys have no order that this could protect.</summary>
    public bool RefusesWithoutMajority => Topology.Settings.WithoutMajority == WithoutMajority.Refuse && View != OwnerView.Local;

    /// <summary>True if this node owns a slot in any stage of a move.</summary>
    public bool Owns(Slot slot) => _owned.Length > 0 ? (_owned[slot.Index >> 6] & (1UL << slot.Index)) != 0 : PositionOfSelf(slot) >= 0;

    /// <summary>
    /// Returns this node's position among all owners of a slot (<see cref="Ring.AllOwners"/>), in which the owners that answer reads come
    /// first; -1 if it is an owner in no stage of a move.
    /// </summary>
    public int PositionOfSelf(Slot slot) => Ring.AllOwners(slot).IndexOf(Self);

    /// <summary>
    /// Returns this node's position among the owners that answer reads of a slot (<see cref="Ring.Owners"/>); -1 if it is none of them.
    /// Equals <see cref="PositionOfSelf"/> while the slot is settled.
    /// </summary>
    public int PositionToRead(Slot slot) => Ring.Owners(slot).IndexOf(Self);

    /// <summary>True if an owner is still a member of the cluster. A removed owner gets no requests, and nothing is kept for it.</summary>
    public bool IsMember(NodeId owner) => !HasRemovedOwners || Ring.Member(owner) is not null;

    /// <summary>Encodes a context as a token for clients.</summary>
    public ContextToken TokenOf(Slot slot, VersionVector seen) => new(new CausalContext(slot, seen).ToToken(ClusterId));

    /// <summary>True if a node is a member, and is not this one.</summary>
    public bool IsOtherMember(NodeId node) => node != Self && IsMember(node);

    /// <summary>Returns the positions of removed owners among <see cref="Ring.AllOwners"/>.</summary>
    public OwnerSet RemovedOf(Slot slot)
    {
        var removed = default(OwnerSet);
        if (HasRemovedOwners)
        {
            var owners = Ring.AllOwners(slot);
            for (var owner = 0; owner < owners.Length; owner++)
            {
                if (Ring.Member(owners[owner]) is null)
                {
                    removed.Add(owner);
                }
            }
        }

        return removed;
    }

    /// <summary>
    /// True if this topology is the given one or a later one, or belongs to another lineage, with which it cannot be compared. A caller
    /// that waited for the given one then has to look again.
    /// </summary>
    public bool HasReached(Epoch epoch) => Epoch.Lineage != epoch.Lineage || Epoch.Number >= epoch.Number;

    // Only a region that lacks owners of its own has requests coordinated elsewhere, so the views of other regions are not kept.
    private ClusterSnapshot For(Key key, bool fallsBack, string? region)
    {
        var own = fallsBack && !IsLocal(key.Span) ? Fallback : For(key);
        return own == Voters || region == Region ? own : new ClusterSnapshot(Self, Topology, Ring.OfRegion(region), own.View, Voters);
    }

    // The nodes of a topology are its members and any removed nodes that it still names as owners.
    private bool HasRemovedOwners => Topology.Owners.Nodes.Length > Topology.Members.Length;
}
