using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Eviction;
using Toystore.Node.Healing;
using Toystore.Node.Membership;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Operators;

/// <summary>The cluster as this node sees it, for operators.</summary>
internal sealed class ClusterView(
    Func<ClusterSnapshot> cluster,
    IPeers peers,
    MembershipLoop? membership,
    Func<NodeStatus> self,
    RepairOrders repairs,
    LogView log,
    MarkedCaches caches,
    TimeProvider time
) : IClusterView
{
    private const int DifferingMax = 16;
    private const int ElectionLooksMax = 10;

    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(100);

    private readonly MemberCalls _calls = new(peers, time);
    private volatile RangesOfRing? _ranges; // clients ask for the ring far more often than it changes

    /// <inheritdoc cref="LogView"/>
    public LogView Log => log;

    /// <inheritdoc/>
    public async ValueTask<ClusterStatus> StatusAsync(CancellationToken cancellationToken = default)
    {
        // An election takes a moment after a start or a handover, and is no problem if it is over by then.
        var status = await StatusAsync(onlyNear: false, cancellationToken);
        for (var looks = 0; looks < ElectionLooksMax && IsElecting(status); looks++)
        {
            await Task.Delay(BetweenLooks, time, cancellationToken);
            status = await StatusAsync(onlyNear: false, cancellationToken);
        }

        return status;

        static bool IsElecting(ClusterStatus status) =>
            status is { Log.Leader: null, Upgrade: null } && status.Members.All(static member => member.Reachable);
    }

    /// <summary>Returns the status of all members, or of those in this node's region as if there were no others.</summary>
    public async ValueTask<ClusterStatus> StatusAsync(bool onlyNear, CancellationToken cancellationToken)
    {
        var snapshot = cluster();
        var replies = await _calls.AskAsync(
            snapshot,
            member => !onlyNear || snapshot.IsNear(member.Id),
            PeerRequest.HowAreYou.Instance,
            () => new PeerReply.Status(self()),
            cancellationToken
        );
        var answers = replies.ConvertAll<(Member Member, NodeStatus? Node)>(each => (each.Member, (each.Reply as PeerReply.Status)?.Node));
        var members = answers.ConvertAll(answer => StatusOf(snapshot, answer.Member, answer.Node, answers));
        var wanted = snapshot.Topology.Quorums;
        var atHome = snapshot.Topology.Members.ToArray().Count(member => member.Region == snapshot.Topology.Regions.Home);
        var kept = wanted.ForOwners(Math.Clamp(onlyNear ? members.Count : atHome, 1, wanted.Copies));
        var upgrade = PendingRaise.Of(snapshot.Topology.Level.Number, members, id =>
            NodeId.TryParse(id, out var node) && peers.Health(node).IsOutdated
        );
        var ofLog = snapshot.Electorate is { } electorate && !onlyNear ? LogView.StatusOf(electorate, members) : null;
        var lacksLeader = ofLog is { Leader: null };
        var status = new ClusterStatus(
            snapshot.ClusterId.ToString(),
            snapshot.Epoch.ToString(),
            snapshot.Self.ToString(),
            upgrade is null && !lacksLeader && !members.Exists(member => member.IsTroubled),
            upgrade?.Summary ?? Summary(members, wanted, kept) + (lacksLeader ? " The log has no leader." : ""),
            wanted.Copies,
            kept.Copies,
            kept.Reads,
            kept.Writes,
            members
        )
        {
            Level = snapshot.Topology.Level.Number,
            Settings = snapshot.AwaitsRaise ? null : ClusterSetting.Describe(snapshot.Topology.Settings),
            Log = ofLog,
            Caches = caches.Status(),
            LocalPrefixes = snapshot.Topology.Regions is { HasLocalKeys: true } layout ? layout.LocalPrefixes : null,
            Layout = onlyNear ? null : LayoutReport.Of(snapshot.Topology, members),
            Upgrade = upgrade,
            Warnings = MemberSettings.Warnings(members) is { Count: > 0 } warnings ? warnings : null,
        };
        var problems = ProblemRules.Find(status, snapshot.Topology, time.GetUtcNow());
        return problems.Count > 0 ? status with { Problems = problems } : status;
    }

    /// <inheritdoc/>
    public ValueTask<RingStatus> RingAsync(CancellationToken cancellationToken = default)
    {
        var snapshot = cluster().Whole;
        var leader = log.KnownLeader;
        if (_ranges is not { } known || known.Ring != snapshot.Ring || known.Leader != leader)
        {
            _ranges = known = new RangesOfRing(snapshot.Ring, leader, RangesOf(snapshot, leader));
        }

        var members = snapshot
            .Topology.Members.ToArray()
            .Select(member =>
            {
                var state = member.Id == snapshot.Self ? PeerState.Up : peers.Health(member.Id).State;

                // Omit the addresses of other regions' members. All clients find their nodes here, so they stay in their own region without
                // knowing of regions (regions.md, rule 14).
                var isNear = snapshot.IsNear(member.Id);
                return new RingMember(
                    member.Id.ToString(),
                    isNear ? member.HttpEndpoint?.ToString() : null,
                    isNear ? member.RedisEndpoint?.ToString() : null,
                    state != PeerState.Refusing
                )
                {
                    Suspect = state == PeerState.Suspect,
                };
            });
        return new ValueTask<RingStatus>(new RingStatus(snapshot.Epoch.ToString(), Slot.Count, known.Ranges) { Members = [.. members] });
    }

    /// <inheritdoc/>
    public async ValueTask<HintsReport> HintsAsync(CancellationToken cancellationToken = default)
    {
        var status = await StatusAsync(cancellationToken);
        var kept =
            from member in status.Members
            from hints in member.Node?.Hints ?? []
            select new KeptHints(member.Id, hints.Target, hints.Count, hints.Bytes, hints.OldestSeconds);
        var unknown = status.Members.Where(static member => member.Node?.Hints is null).Select(static member => member.Id);
        var behind = status
            .Members.SelectMany(static member => member.Node?.SecondsBehind?.AsEnumerable() ?? [])
            .GroupBy(static each => each.Key, static each => each.Value)
            .ToDictionary(static ages => ages.Key, static ages => ages.Max());
        return new HintsReport(kept.ToList(), unknown.ToList()) { SecondsBehind = behind.Count > 0 ? behind : null };
    }

    /// <inheritdoc/>
    public ValueTask<RepairReport> RepairAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        RepairAsync(slot, begins: false, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<RepairReport> RepairNowAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        RepairAsync(slot, begins: true, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<KeyPlacement> PlacementAsync(Key key, CancellationToken cancellationToken = default)
    {
        var snapshot = cluster().For(key);
        var slot = Slot.Of(key);
        var standIns = new List<string>();
        foreach (var node in snapshot.Ring.PreferenceList(slot).StandIns)
        {
            standIns.Add(node.ToString());
        }

        var leader = snapshot.IsLocal(key.Span)
            ? null
            : snapshot.SetLogOf(slot)?.Leader.ToString() ?? log.OwnLeader ?? (await StatusAsync(cancellationToken)).Log?.Leader;
        return new KeyPlacement(slot.Index, Names(snapshot.Ring.Owners(slot)), standIns) { Leader = leader };
    }

    private async ValueTask<RepairReport> RepairAsync(int? number, bool begins, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(number ?? 0, nameof(number));
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(number ?? 0, Slot.Count, nameof(number));
        var snapshot = cluster();
        var slot = number is { } index ? new Slot((ushort)index) : default(Slot?);
        var replies = await _calls.AskAsync(
            snapshot,
            member => slot is not { } one || snapshot.Ring.Whole.IsOwner(one, member.Id),
            new PeerRequest.Repair(begins, slot),
            () => new PeerReply.Repair(repairs.Look(slot, begins)),
            cancellationToken
        );
        var (answers, unknown) = MemberCalls.Split<PeerReply.Repair>(replies);
        var members = answers.ConvertAll(static answer => answer.Node);

        // The two Merkle hashes that each pair of members reports for their shared slots. A pair is listed once, under its lower id, or
        // under the member that has answered.
        var pairs = members
            .SelectMany(member =>
                member
                    .Peers.Where(peer => string.CompareOrdinal(member.Id, peer.Id) < 0 || unknown.Contains(peer.Id))
                    .Select(peer =>
                        (
                            One: peer.Trees,
                            Other: members.Find(other => other.Id == peer.Id)?.Peers.FirstOrDefault(back => back.Id == member.Id)?.Trees
                        )
                    )
            )
            .ToList();
        return new RepairReport(
            pairs.Count(pair => pair.One is not null && pair.One == pair.Other),
            pairs.Count(pair => pair.One is not null && pair.Other is not null && pair.One != pair.Other),
            pairs.Count(pair => pair.One is null || pair.Other is null),
            members,
            unknown
        );
    }

    private MemberStatus StatusOf(
        ClusterSnapshot snapshot,
        Member member,
        NodeStatus? node,
        List<(Member Member, NodeStatus? Node)> answers
    )
    {
        var problem = node is not null ? node.Problem : peers.Health(member.Id).Problem ?? "It does not answer.";
        return new MemberStatus(
            member.Id.ToString(),
            member.Zone,
            member.Weight,
            member.PeerEndpoint.ToString(),
            member.HttpEndpoint?.ToString(),
            member.RedisEndpoint?.ToString(),
            snapshot.Ring.Whole.SlotsOf(member.Id).Length,
            node is not null,
            problem,
            node
        )
        {
            Region = member.Region,
            Membership = MembershipOf(member.Id, answers),
            Link = member.Id == snapshot.Self ? null : LinkTo(member.Id),
        };
    }

    private MembershipStatus? MembershipOf(NodeId node, List<(Member Member, NodeStatus? Node)> answers)
    {
        if (membership?.VerdictOf(node) is not { } verdict)
        {
            return null;
        }

        var state = MembershipLoop.NameOf(verdict.State);
        return new MembershipStatus(state, membership.Lasting(verdict).TotalSeconds, verdict.By.Value == 0 ? null : verdict.By.ToString())
        {
            Incarnation = verdict.Incarnation.ToString(),
            Views = ViewsOf(node, state, answers),
        };
    }

    private static MemberViews ViewsOf(NodeId node, string state, List<(Member Member, NodeStatus? Node)> answers)
    {
        var views = new List<DifferingView>();
        foreach (var (other, said) in answers)
        {
            if (other.Id != node && said?.Membership is { } opinion)
            {
                var doubt = opinion.Doubts.FirstOrDefault(doubt => doubt.Id == node.ToString());
                views.Add(new DifferingView(other.Id.ToString(), doubt?.State ?? "alive", doubt?.By));
            }
        }

        return new MemberViews(
            Count("alive"),
            Count("suspect"),
            Count("dead"),
            Count("left"),
            Count("unknown"),
            [.. views.Where(view => view.State != state).Take(DifferingMax)]
        );

        int Count(string what) => views.Count(view => view.State == what);
    }

    private LinkStatus LinkTo(NodeId node)
    {
        var health = peers.Health(node);
        var evidence = peers.Evidence(node);
        var state = health.State switch
        {
            PeerState.Unknown => "unknown",
            PeerState.Up => "up",
            PeerState.Suspect => "suspect",
            PeerState.Refusing => "refusing",
            _ => throw new InvariantException($"no such state: {health.State}"),
        };
        return new LinkStatus(
            state,
            health.Latency.TotalSeconds,
            evidence.Asked,
            evidence.Answered,
            evidence.TimedOut,
            evidence.Broken,
            evidence.Unreachable,
            evidence.Withheld,
            health.Problem
        );
    }

    private static string Summary(List<MemberStatus> members, Quorums wanted, Quorums kept)
    {
        var away = members.Where(member => !member.Reachable).Select(member => member.Id).ToList();
        var troubled = members.Where(member => member.Reachable && member.IsTroubled).Select(member => member.Id).ToList();
        var copies =
            kept.Copies < wanted.Copies && members.TrueForAll(static member => member.Region is null) // ProblemRules reports small regions
                ? $" It keeps {kept.Copies} of {wanted.Copies} copies, because it has {members.Count} member{(members.Count == 1 ? "" : "s")}."
                : "";
        if (away.Count == 0 && troubled.Count == 0)
        {
            return $"{(members.Count == 1 ? "The only node is" : $"All {members.Count} nodes are")} up.{copies}";
        }

        var parts = new List<string>();
        if (away.Count > 0)
        {
            parts.Add(
                $"{away.Count} of {members.Count} nodes cannot be reached ({string.Join(", ", away)}): start them or check the network."
            );
        }

        if (troubled.Count > 0)
        {
            parts.Add($"{string.Join(", ", troubled)} {(troubled.Count == 1 ? "has a problem" : "have problems")}, see below.");
        }

        return string.Join(" ", parts) + copies;
    }

    private static List<SlotRange> RangesOf(ClusterSnapshot snapshot, NodeId? mainLeader)
    {
        var ring = snapshot.Ring;
        var ranges = new List<SlotRange>();
        for (var first = 0; first < Slot.Count; )
        {
            var placement = ring.Placement(new Slot((ushort)first));
            var next = first + 1;
            while (next < Slot.Count && AreAlike(placement, ring.Placement(new Slot((ushort)next))))
            {
                next++;
            }

            ranges.Add(
                new SlotRange(first, next - 1, Names(placement.Readable))
                {
                    Becoming = placement.Stage == MoveStage.Settled ? null : Names(placement.New),
                    Leader = (snapshot.SetLogOf(new Slot((ushort)first))?.Leader ?? mainLeader)?.ToString(),
                }
            );
            first = next;
        }

        return ranges;
    }

    private static bool AreAlike(in SlotPlacement one, in SlotPlacement other) =>
        one.Stage == other.Stage && one.Readable.SequenceEqual(other.Readable) && one.New.SequenceEqual(other.New);

    private static string[] Names(ReadOnlySpan<NodeId> nodes) => Array.ConvertAll(nodes.ToArray(), static node => node.ToString());

    /// <summary>The ranges of slots with the same owners, in one ring.</summary>
    private sealed record RangesOfRing(Ring Ring, NodeId? Leader, IReadOnlyList<SlotRange> Ranges);
}
