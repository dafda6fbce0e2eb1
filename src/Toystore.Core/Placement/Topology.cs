using Toystore.Core.Access;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;

namespace Toystore.Core.Placement;

/// <summary>
/// The document that all members agree on: who belongs to the cluster, who owns which slot, which slots move where, and what holds for
/// requests (docs/protocols/topology.md). Immutable: a change makes a new document with the next epoch. Every instance is valid. A cluster
/// that never changes has one settled document.
/// </summary>
internal sealed partial class Topology
{
    /// <summary>The most members of a cluster.</summary>
    public const int MembersMax = 4096;

    /// <summary>The number of former members that are remembered; those that owners still include come on top of it.</summary>
    public const int FormerMax = 1000;

    private readonly Member[] _members;
    private readonly NodeId[] _ids; // of the members, ascending
    private readonly ulong[] _membersSince;
    private readonly FormerMember[] _former;

    private Topology(
        ClusterId cluster,
        ClusterLevel level,
        Epoch epoch,
        Quorums quorums,
        Member[] members,
        ulong[] membersSince,
        FormerMember[] former,
        ConflictPolicies policies,
        Placements placements,
        AccessSection access,
        ClusterSettings settings,
        RegionLayout regions
    )
    {
        _ids = Array.ConvertAll(members, static member => member.Id);
        Regions = regions;
        Access = access;
        Settings = settings;
        ClusterId = cluster;
        Level = level;
        Epoch = epoch;
        Quorums = quorums;
        _members = members;
        _membersSince = membersSince;
        _former = former;
        Policies = policies;
        Placements = placements;
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            MovingCount += placements.Stages[slot] == MoveStage.Settled ? 0 : 1;
            PendingCount += placements.Goal.Owners(slot).IsEmpty ? 0 : 1;
        }

        Fingerprint = Fnv1a.Hash(TopologyCodec.Encode(this));
    }

    /// <summary>The id of the cluster.</summary>
    public ClusterId ClusterId { get; }

    /// <summary>The newest formats that the cluster may use, and the document that raised it to them.</summary>
    public ClusterLevel Level { get; }

    /// <summary>The epoch of this document.</summary>
    public Epoch Epoch { get; }

    /// <summary>N, R and W as they were configured; a slot with fewer than N owners has <see cref="Quorums.ForOwners"/>.</summary>
    public Quorums Quorums { get; }

    /// <summary>The members, both present and leaving, ascending by id.</summary>
    public ReadOnlySpan<Member> Members => _members;

    /// <summary>
    /// The former members, ascending by when they went, then by id: the last <see cref="FormerMax"/>, and those that owners still include.
    /// </summary>
    public ReadOnlySpan<FormerMember> Former => _former;

    /// <summary>The cluster's settings; the defaults below <see cref="ClusterLevel.OfOneOrder"/>.</summary>
    public ClusterSettings Settings { get; }

    /// <summary>The regions, the ones that vote, and the local prefixes.</summary>
    public RegionLayout Regions { get; }

    /// <summary>The conflict policies by prefix of the key.</summary>
    public ConflictPolicies Policies { get; }

    /// <summary>
    /// The present owners of every slot; of a slot that moves, the ones that it moves away from. The table's nodes are the members, and
    /// former members that owners still include.
    /// </summary>
    public OwnerTable Owners => Placements.Owners;

    /// <summary>The owners that each slot moves to, some of which may own it already. Sparse: a slot that does not move has none.</summary>
    public OwnerTable Gaining => Placements.Gaining;

    /// <summary>
    /// The owners that slots should have in the end, where these are neither the ones they have nor the ones they move to: moves that have
    /// not begun, and other orders of the same owners. Sparse.
    /// </summary>
    public OwnerTable Goal => Placements.Goal;

    /// <summary>The number of slots that move.</summary>
    public int MovingCount { get; }

    /// <summary>The number of slots that have a goal.</summary>
    public int PendingCount { get; }

    /// <summary>True if no slot moves or has a goal.</summary>
    public bool IsSettled => MovingCount == 0 && PendingCount == 0;

    /// <summary>
    /// The FNV-1a hash of the canonical encoding (<see cref="TopologyCodec"/>). Two nodes compare it to find out whether they were
    /// configured alike.
    /// </summary>
    public ulong Fingerprint { get; }

    /// <summary>The users and roles.</summary>
    internal AccessSection Access { get; }

    internal Placements Placements { get; }

    /// <summary>The groups of owners, the voters first. Computed at the first use.</summary>
    internal OwnerGroup[] Groups => field ??= OwnerGroup.Of(this);

    /// <summary>The number that <see cref="SinceOf(NodeId)"/> returns, for each member in order.</summary>
    internal ReadOnlySpan<ulong> MembersSince => _membersSince;

    private Epoch NextEpoch => new(Epoch.Lineage, Epoch.Number + 1);

    /// <summary>Returns the same document with another epoch, whose number is not lower than any that the document names.</summary>
    /// <exception cref="ArgumentException">The lineage or the number is 0.</exception>
    public Topology At(Epoch epoch) =>
        epoch is { Lineage: not 0, Number: not 0 }
            ? Copy(epoch)
            : throw new ArgumentException("A document has a lineage and a number.", nameof(epoch));

    /// <summary>Returns the next document, which raises the cluster to a level.</summary>
    /// <exception cref="ArgumentException">The cluster has reached the level already, or this release does not know it.</exception>
    public Topology RaisedTo(int level) =>
        level > Level.Number && level <= ClusterLevel.Newest
            ? Copy(NextEpoch, level: new ClusterLevel(level, NextEpoch.Number))
            : throw new ArgumentException("A cluster is raised to a later level that the release knows.", nameof(level));

    /// <summary>Returns the policy for the reads and writes of a key, which for a counter is that the last write wins.</summary>
    public ConflictPolicy PolicyFor(Key key) =>
        Policies.For(key) is not ConflictPolicy.Counters and var policy ? policy : ConflictPolicy.LastWriteWins;

    /// <summary>Returns the stage that the move of a slot has reached.</summary>
    public MoveStage StageOf(Slot slot) => Placements.Stages[slot.Index];

    /// <summary>
    /// Returns the number of the document in which the slot last changed in any way: owners, their order, gaining owners or stage. Neither
    /// the removal of a member that owns the slot nor a new goal counts as a change.
    /// </summary>
    public ulong SinceOf(Slot slot) => Placements.Tenures.Since[slot.Index];

    /// <summary>
    /// Returns the number of the document with which a node began to own the slot, in whatever stage; 0 if it does not own it. Logarithmic
    /// in the number of members; allocates nothing.
    /// </summary>
    public ulong BegunOf(Slot slot, NodeId node)
    {
        var index = Owners.Nodes.BinarySearch(node);
        if (index < 0)
        {
            return 0;
        }

        var owners = Owners.Owners(slot);
        var begun = Placements.Tenures.Begun(slot.Index);
        var place = owners.IndexOf((ushort)index);
        if (place >= 0)
        {
            return begun[place];
        }

        place = owners.Length;
        foreach (var gainer in Gaining.Owners(slot))
        {
            if (gainer == index)
            {
                return begun[place];
            }

            place += owners.Contains(gainer) ? 0 : 1;
        }

        return 0;
    }

    /// <summary>
    /// Returns the number of the document in which a member joined, began to leave, or came to stay, whichever was last; 0 if the node is
    /// no member.
    /// </summary>
    public ulong SinceOf(NodeId member) => PositionOf(member) is >= 0 and var position ? _membersSince[position] : 0;

    /// <summary>Returns the document's entry for a member; null for any other node.</summary>
    public Member? Member(NodeId node) => PositionOf(node) is >= 0 and var position ? _members[position] : null;

    /// <summary>Returns the region of a member or a former member; null for any other node, and without regions.</summary>
    public string? RegionOf(NodeId node) => Member(node) is { } member ? member.Region : FormerMember(node)?.Region;

    /// <summary>Returns the record of a former member; null for any other node, and for a member that went too long ago.</summary>
    public FormerMember? FormerMember(NodeId node)
    {
        foreach (var one in _former)
        {
            if (one.Id == node)
            {
                return one;
            }
        }

        return null;
    }

    /// <summary>
    /// Applies changes, taken as one. Returns the next document, or a refusal with everything that is against them. Changes that the
    /// document has already are skipped; if it has all of them, the result says so. Slots only get their goals (<see cref="Goal"/>): no
    /// move begins yet. But a move in stage 1 is called off at once if its gaining owner goes, or its losing owner stays after all. Pure:
    /// can be repeated on another document, if another change was agreed on first.
    /// </summary>
    public ChangeOutcome Change(IReadOnlyCollection<TopologyChange> changes, ChangeConsent consent = ChangeConsent.None) =>
        new Reorganization(this, consent).Make(changes);

    /// <summary>
    /// Carries the moves forward as far as <paramref name="facts"/> allow. Ends and continues moves under way, calls off those that lead
    /// elsewhere by now, begins the next ones within <paramref name="limits"/>, and drops members that have left. Null if there is nothing
    /// to do at present. Pure: can be repeated on another document, if another change was agreed on first.
    /// </summary>
    public Topology? Advance(MoveFacts facts, MoveLimits limits) => new Progress(this, facts, limits).Make();

    /// <summary>Returns the same document under the next number.</summary>
    public Topology Next() => Copy(NextEpoch);

    /// <summary>Returns the same document under the next number of a new lineage, as an operator forces it.</summary>
    /// <exception cref="ArgumentException">The lineage is 0, or the present one.</exception>
    public Topology Forced(ulong lineage) =>
        lineage == 0 || lineage == Epoch.Lineage
            ? throw new ArgumentException("A forced document begins a new lineage.", nameof(lineage))
            : Copy(new Epoch(lineage, Epoch.Number + 1));

    /// <summary>
    /// Returns the next document, with the settings of <paramref name="other"/> that move nothing: R and W, conflict policies, and the
    /// members' addresses. Both must have the same members.
    /// </summary>
    /// <exception cref="ArgumentException">The other document has other members, or another number of copies.</exception>
    public Topology WithSettingsOf(Topology other)
    {
        if (other.Quorums.Copies != Quorums.Copies || !Array.TrueForAll(_members, member => other.Member(member.Id) is not null))
        {
            throw new ArgumentException("Settings are taken from a document of the same members and copies.", nameof(other));
        }

        Member[] members =
        [
            .. _members.Select(member =>
                other.Member(member.Id)! with
                {
                    Zone = member.Zone,
                    Region = member.Region,
                    Weight = member.Weight,
                    Phase = member.Phase,
                }
            ),
        ];
        return Copy(NextEpoch, quorums: other.Quorums, members: members, policies: other.Policies.Over(Policies));
    }

    /// <inheritdoc/>
    public override string ToString() =>
        $"epoch {Epoch}, {_members.Length} member{(_members.Length == 1 ? "" : "s")}, {Quorums}{(IsSettled ? "" : FormattableString.Invariant($", {MovingCount} slots moving, {PendingCount} to come"))}";

    /// <summary>Creates a document from the parts that were decoded; null if they are not valid.</summary>
    internal static Topology? FromParts(
        ClusterId cluster,
        ClusterLevel level,
        Epoch epoch,
        Quorums quorums,
        Member[] members,
        ulong[] membersSince,
        FormerMember[] former,
        PolicyRule[] policies,
        Placements placements,
        AccessSection access,
        ClusterSettings settings,
        RegionLayout regions
    )
    {
        var isValid =
            epoch is { Lineage: not 0, Number: not 0 }
            && (access.Key is null || level.Number >= ClusterLevel.OfAccess)
            && (level.Number >= ClusterLevel.OfOneOrder ? settings.IsValid : settings == default)
            && (
                level == ClusterLevel.Unraised
                || (level.Number is > ClusterLevel.First and <= ClusterLevel.Newest && level.Since > 0 && level.Since <= epoch.Number)
            )
            && TopologyProblems.Of(cluster, members, quorums, policies).Count == 0
            && !RegionProblems.Of(regions, members, quorums, level.Number).Any()
            && AreInOrder(members, membersSince, former, epoch.Number)
            && placements.AreServedBy(members, former);
        return isValid
            ? new Topology(
                cluster,
                level,
                epoch,
                quorums,
                members,
                membersSince,
                former,
                new ConflictPolicies(policies),
                placements,
                access,
                settings,
                regions
            )
            : null;
    }

    /// <summary>Returns the document that follows with these parts, which must be valid. Old former members are forgotten.</summary>
    internal Topology With(
        Member[] members,
        ulong[] membersSince,
        IEnumerable<FormerMember> former,
        ConflictPolicies policies,
        PlacementDraft draft,
        RegionLayout regions
    )
    {
        var holders = draft.Holders();
        NodeId[] nodes = [.. members.Select(member => member.Id).Union(holders).Order()];
        return Copy(
            NextEpoch,
            members: members,
            membersSince: membersSince,
            former: MemberEdit.Remembered(former, holders),
            policies: policies,
            placements: draft.Finish(nodes, NextEpoch.Number),
            regions: regions.WithoutDeserted(members)
        );
    }

    /// <summary>Returns the next document, with other users. The cluster must be at <see cref="ClusterLevel.OfAccess"/>.</summary>
    internal Topology With(AccessSection access) => Copy(NextEpoch, access: access);

    /// <summary>Returns the same document with other settings. The cluster must be at <see cref="ClusterLevel.OfOneOrder"/>.</summary>
    internal Topology With(ClusterSettings settings) => Copy(Epoch, settings: settings);

    /// <summary>Returns the same document with other voters of its log.</summary>
    internal Topology With(Electorate electorate) =>
        electorate == Settings.Electorate ? this : With(Settings with { Electorate = electorate });

    /// <summary>Returns the same document with other policies.</summary>
    internal Topology With(ConflictPolicies policies) => Copy(Epoch, policies: policies);

    private static bool AreInOrder(Member[] members, ulong[] since, FormerMember[] former, ulong number)
    {
        var ids = new HashSet<NodeId>();
        var presentCount = 0;
        for (var i = 0; i < members.Length; i++)
        {
            presentCount += members[i].Phase == MemberPhase.Present ? 1 : 0;
            if (!ids.Add(members[i].Id) || (i > 0 && members[i].Id.CompareTo(members[i - 1].Id) < 0) || since[i] is 0 || since[i] > number)
            {
                return false;
            }
        }

        for (var i = 0; i < former.Length; i++)
        {
            var (id, gone, exit) = former[i];
            var isAfter = i == 0 || gone > former[i - 1].Gone || (gone == former[i - 1].Gone && id.CompareTo(former[i - 1].Id) > 0);
            if (!ids.Add(id) || !isAfter || id == default || gone is 0 || gone > number || exit > MemberExit.Stopped)
            {
                return false;
            }
        }

        return presentCount > 0 && since.Length == members.Length && former.Length <= FormerMax + MembersMax;
    }

    // Returns this document with the given parts replaced. The result must be valid.
    private Topology Copy(
        Epoch epoch,
        ClusterLevel? level = null,
        Quorums? quorums = null,
        Member[]? members = null,
        ulong[]? membersSince = null,
        FormerMember[]? former = null,
        ConflictPolicies? policies = null,
        Placements? placements = null,
        AccessSection? access = null,
        ClusterSettings? settings = null,
        RegionLayout? regions = null
    ) =>
        FromParts(
            ClusterId,
            level ?? Level,
            epoch,
            quorums ?? Quorums,
            members ?? _members,
            membersSince ?? _membersSince,
            former ?? _former,
            (policies ?? Policies).Rules.ToArray(),
            placements ?? Placements,
            access ?? Access,
            settings ?? Settings,
            regions ?? Regions
        ) ?? throw new InvariantException("a change of a valid document gives a valid document");

    // Negative for a node that is no member.
    private int PositionOf(NodeId member) => _ids.AsSpan().BinarySearch(member);
}
