using System.Text.Json.Serialization;

namespace Toystore;

/// <summary>The state of the cluster as one node sees it, as <c>toystore status</c> and <c>GET /v1/cluster/status</c> show it.</summary>
/// <param name="Cluster">The cluster id.</param>
/// <param name="Epoch">The epoch of the topology in force.</param>
/// <param name="Asked">The id of the node that answers.</param>
/// <param name="Healthy">True if the log has a leader, every member answered, and none reports a problem or a wrong clock.</param>
/// <param name="Summary">The state of the cluster in one sentence, and what to do if something is wrong.</param>
/// <param name="N">The configured number of copies of each key.</param>
/// <param name="Copies">The number of copies kept: fewer than configured while the cluster has fewer members.</param>
/// <param name="R">The number of answers that a read needs, unless the read says otherwise.</param>
/// <param name="W">The number of copies that a write needs, unless the write says otherwise.</param>
/// <param name="Members">Every member, by id.</param>
public sealed record ClusterStatus(
    string Cluster,
    string Epoch,
    string Asked,
    bool Healthy,
    string Summary,
    int N,
    int Copies,
    int R,
    int W,
    IReadOnlyList<MemberStatus> Members
)
{
    /// <summary>
    /// The level of the cluster: the newest storage and message formats that it uses. Releases that know only earlier levels cannot take
    /// part.
    /// </summary>
    public int Level { get; init; }

    /// <summary>The cluster's settings, <c>order</c> and <c>without-majority</c>, by name; null below level 7.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Settings { get; init; }

    /// <summary>The log's leader and voters; null until the cluster of an earlier release has been raised.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LogStatus? Log { get; init; }

    /// <summary>The upgrade that can be finished; null if the cluster is at the newest level that the answering node knows.</summary>
    public UpgradeStatus? Upgrade { get; init; }

    /// <summary>Problems with their remedies, the most urgent first; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ClusterProblem>? Problems { get; init; }

    /// <summary>Configuration problems with their remedies; null if there are none. They do not affect <see cref="Healthy"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>The databases and prefixes that are marked as caches; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<CacheStatus>? Caches { get; init; }

    /// <summary>The prefixes of the local keys, with or without regions; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? LocalPrefixes { get; init; }

    /// <summary>The regions, the ones that vote, and the local prefixes; null in a cluster without regions.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LayoutStatus? Layout { get; init; }
}

/// <summary>The replicated log, whose leader runs the cluster's commands.</summary>
/// <param name="Leader">The id of the leader; null if no member that answered knows one.</param>
/// <param name="Voters">The ids of the members that keep the log and elect its leader.</param>
/// <param name="Needed">The number of voters that a write needs: a majority, and at least W.</param>
public sealed record LogStatus(string? Leader, IReadOnlyList<string> Voters, int Needed)
{
    /// <summary>Returns <c>leader</c> or <c>voter</c> for a member's id; null if it is neither.</summary>
    internal string? RoleOf(string id) =>
        id == Leader ? "leader"
        : Voters.Contains(id) ? "voter"
        : null;

    /// <summary>True if a member is a voter that answers, but does not take the leader's entries yet.</summary>
    internal bool Awaits(MemberStatus member) => Voters.Contains(member.Id) && member.Node is { Leader: null } or { CannotVote: true };
}

/// <summary>A database or prefix whose least recently used keys are evicted. The figures are of the whole cluster.</summary>
/// <param name="Database">The database of the keys.</param>
/// <param name="Prefix">The beginning of their names; empty for the whole database.</param>
/// <param name="Bytes">The estimated size of one copy of the keys, about a second ago.</param>
/// <param name="BytesMax">The size beyond which keys are evicted.</param>
/// <param name="Evicted">The number of keys that were evicted. It is not stored, so it may fall when nodes restart.</param>
public sealed record CacheStatus(int Database, string Prefix, long Bytes, long BytesMax, long Evicted);

/// <summary>
/// The next level of the cluster, and the members that are ready for it. Until it is raised, nodes serve no requests, and every
/// member can go back to its old release.
/// </summary>
/// <param name="Summary">A few sentences: the benefits of the level, the members that are ready, and the next step.</param>
/// <param name="Level">The number of the next level.</param>
/// <param name="Brings">The benefits of the level, in one sentence.</param>
/// <param name="Ready">Members whose release knows the level.</param>
/// <param name="Outdated">Members that run an older release and must be upgraded first.</param>
/// <param name="Away">Members that did not answer.</param>
public sealed record UpgradeStatus(
    string Summary,
    int Level,
    string Brings,
    IReadOnlyList<string> Ready,
    IReadOnlyList<string> Outdated,
    IReadOnlyList<string> Away
);

/// <summary>One member, as the answering node sees it.</summary>
/// <param name="Id">The node id.</param>
/// <param name="Zone">The zone: the member's failure domain, such as a rack.</param>
/// <param name="Weight">The member's share of the data, relative to the shares of others.</param>
/// <param name="Peer">The address for other nodes.</param>
/// <param name="Http">The address for HTTP clients; null if not known.</param>
/// <param name="Redis">The address for Redis clients; null if not known.</param>
/// <param name="Slots">The number of slots that the member owns, 0 to 16384.</param>
/// <param name="Reachable">True if the member answered just now.</param>
/// <param name="Problem">The member's problem in one sentence; null if all is well.</param>
/// <param name="Node">The member's own report; null if it did not answer.</param>
public sealed record MemberStatus(
    string Id,
    string Zone,
    int Weight,
    string Peer,
    string? Http,
    string? Redis,
    int Slots,
    bool Reachable,
    string? Problem,
    NodeStatus? Node
)
{
    /// <summary>
    /// The state of the member according to the answering node's membership protocol; null if that has not heard of it yet.
    /// </summary>
    public MembershipStatus? Membership { get; init; }

    /// <summary>
    /// The answering node's own experience with its connection to the member. Null for the answering node itself, and if the node does not
    /// report it.
    /// </summary>
    public LinkStatus? Link { get; init; }

    /// <summary>The name of the member's region; null in a cluster without regions.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Region { get; init; }

    /// <summary>True if the member has a problem, or a clock that may be wrong.</summary>
    internal bool IsTroubled => (Problem ?? Node?.Problem) is not null || Node?.Clock is { IsCorrected: true } or { IsDisputed: true };
}

/// <summary>
/// The state of a member according to the membership protocol: the cluster's opinion, spread by gossip.
/// <see cref="MemberStatus.Reachable"/> says whether the answering node itself can reach the member.
/// </summary>
/// <param name="State"><c>alive</c>, <c>suspect</c> (a node could not reach the member: it gets requests last), <c>dead</c> (the member did
/// not refute the suspicion: it gets no requests until it is seen alive again) or <c>left</c> (the member announced its stop).</param>
/// <param name="ForSeconds">The time for which the answering node has known this state, in seconds.</param>
/// <param name="By">The node that reported the member as suspect or dead; otherwise null.</param>
public sealed record MembershipStatus(string State, double ForSeconds, string? By)
{
    /// <summary>
    /// The incarnation of the member that the state refers to: two numbers with a dot between them, growing with every start and every
    /// refutation. Null from a node that does not report it.
    /// </summary>
    public string? Incarnation { get; init; }

    /// <summary>The opinions of all other nodes about the member; null from a node that does not report them.</summary>
    public MemberViews? Views { get; init; }
}

/// <summary>
/// The opinions of the nodes that answered about a member, without the member's own. They may differ for some seconds after an event, and
/// for longer only during a network partition.
/// </summary>
/// <param name="Alive">The number of nodes that consider the member alive.</param>
/// <param name="Suspect">The number of nodes that suspect the member.</param>
/// <param name="Dead">The number of nodes that consider the member dead.</param>
/// <param name="Left">The number of nodes that know that the member has stopped.</param>
/// <param name="Unknown">The number of nodes that have never heard of the member.</param>
/// <param name="Differing">The nodes whose opinion differs from that of the answering node, by id: 16 at most.</param>
public sealed record MemberViews(int Alive, int Suspect, int Dead, int Left, int Unknown, IReadOnlyList<DifferingView> Differing);

/// <summary>A node whose opinion about a member differs from that of the answering node.</summary>
/// <param name="Id">The id of the node.</param>
/// <param name="State">The state according to that node: as <see cref="MembershipStatus.State"/>, or <c>unknown</c>.</param>
/// <param name="By">The node that reported the member as suspect or dead; null if there is none.</param>
public sealed record DifferingView(string Id, string State, string? By);

/// <summary>
/// A node's own experience with its connection to another node. It steers requests before membership has a verdict. The counters cover
/// client requests that needed the other node, since this node started.
/// </summary>
/// <param name="State"><c>up</c>, <c>suspect</c> (timeouts, or a broken connection: the other node gets requests last), <c>refusing</c>
/// (the other node accepts no connection, or is considered dead or gone: it gets no requests) or <c>unknown</c> (not tried yet).</param>
/// <param name="LatencySeconds">The smoothed latency of recent answers, in seconds; 0 if there were none.</param>
/// <param name="Asked">Requests that were sent to the other node, or waited for a connection to it.</param>
/// <param name="Answered">Those requests that got an answer.</param>
/// <param name="TimedOut">Those requests that timed out.</param>
/// <param name="Broken">Those requests that were lost because a connection broke.</param>
/// <param name="Unreachable">Requests that were not sent because the other node accepted no connection. They cost no time.</param>
/// <param name="Withheld">Requests that were not even tried because the other node is considered dead or gone.</param>
/// <param name="Problem">The reason why the state is not <c>up</c>, in one sentence; null if it is.</param>
public sealed record LinkStatus(
    string State,
    double LatencySeconds,
    long Asked,
    long Answered,
    long TimedOut,
    long Broken,
    long Unreachable,
    long Withheld,
    string? Problem
);

/// <summary>A node's report on itself. Counters start at 0 with its process.</summary>
/// <param name="Version">The release that the node runs.</param>
/// <param name="ProcessId">The id of the node's process.</param>
/// <param name="UptimeSeconds">The time since the start, in seconds.</param>
/// <param name="ProcessorSeconds">Processor time used since the start, in seconds.</param>
/// <param name="ResidentBytes">Resident memory of the process, in bytes.</param>
/// <param name="AllocatedBytes">Managed memory allocated since the start, in bytes.</param>
/// <param name="Reads">Client reads that the node coordinated.</param>
/// <param name="Writes">Client writes and deletes that the node coordinated.</param>
/// <param name="Failures">Those reads and writes that ended unavailable, not done or unknown.</param>
/// <param name="ReadRepairs">Coordinated reads that found different copies among the owners.</param>
/// <param name="Hedges">Coordinated reads that asked one more owner because an answer was late: at most one in twenty, apart from a few in
/// a row.</param>
/// <param name="CorruptRecords">Records that failed their checksum.</param>
/// <param name="BytesUsed">The estimated size of the node's store, in bytes.</param>
/// <param name="BytesFree">Free space on the node's disk, in bytes.</param>
/// <param name="Durability">The durability of writes that do not ask for another one: <c>fsync</c> or <c>os</c>.</param>
/// <param name="Problem">The node's problem in one sentence; null if all is well.</param>
public sealed record NodeStatus(
    string Version,
    int ProcessId,
    double UptimeSeconds,
    double ProcessorSeconds,
    long ResidentBytes,
    long AllocatedBytes,
    long Reads,
    long Writes,
    long Failures,
    long ReadRepairs,
    long Hedges,
    long CorruptRecords,
    long BytesUsed,
    long BytesFree,
    string Durability,
    string? Problem
)
{
    /// <summary>The newest cluster level that the node's release knows.</summary>
    public int Level { get; init; }

    /// <summary>True until the node has read which data its disk lacks. Before that, <see cref="SlotsUnknown"/> is 0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsStarting { get; init; }

    /// <summary>True while the node asks its clients to go elsewhere (<see cref="INodeDrain"/>).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDraining { get; init; }

    /// <summary>True while the node cannot write (<see cref="INodeHealth.WriteProblem"/>).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CannotWrite { get; init; }

    /// <summary>The time of the slowest write to the node's disk in the last second, in seconds; 0 if all were fast.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public double SlowWriteSeconds { get; init; }

    /// <summary>True while the node's disk hangs or crawls, and for 30 seconds after that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasSlowDisk { get; init; }

    /// <summary>True while the node's disk is full.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasFullDisk { get; init; }

    /// <summary>The id of the leader that the node follows, or its own if it leads; null if it has none, or is no voter.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Leader { get; init; }

    /// <summary>True while the node is a voter that has lost its log, or whose disk refuses entries.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CannotVote { get; init; }

    /// <summary>The ids of the owners for which this leader makes writes wait; null if none wait, or the node does not lead.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? LaggingOwners { get; init; }

    /// <summary>The share of the last ten seconds that the main log's thread has spent leading, from 0 to 1; null at a follower.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? LeaderLoad { get; init; }

    /// <summary>The node's part of <see cref="HintsReport.SecondsBehind"/>: on itself, and as the leader on all owners.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, double>? SecondsBehind { get; init; }

    /// <summary>The address of the node's Redis Sentinel; null if it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Sentinel { get; init; }

    /// <summary>The settings on which all members must agree, by the name of their flag; null if the node does not report them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Settings { get; init; }

    /// <summary>The node's report on itself as a member; null if it has no membership protocol, or has not started it yet.</summary>
    public NodeMembership? Membership { get; init; }

    /// <summary>The hints that the node keeps for other owners, by owner; null while the node still counts them after a start.</summary>
    public IReadOnlyList<HintStatus>? Hints { get; init; }

    /// <summary>The writes that the node still owes each other region; null without regions, or while it counts its hints.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RegionLag>? Lag { get; init; }

    /// <summary>Hints delivered since the start.</summary>
    public long HintsDelivered { get; init; }

    /// <summary>
    /// Writes that an owner missed and that have no hint, because hints were too many, too old or lost. Anti-entropy has to
    /// repair them.
    /// </summary>
    public long HintsDropped { get; init; }

    /// <summary>
    /// Slots in which the node may have lost data, 0 to 16384. It answers reads there with "unknown" until other owners have restored the
    /// data.
    /// </summary>
    public int SlotsUnknown { get; init; }

    /// <summary>The node's use of TLS with the other nodes: <c>accept</c>, <c>prefer</c> or <c>require</c>; null if it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PeerTls { get; init; }

    /// <summary>The number of open connections to the node's Redis and Sentinel ports; null if the node does not count them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? RedisClients { get; init; }

    /// <summary>The number of open connections to the node's HTTP port; null if the node does not count them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? HttpClients { get; init; }

    /// <summary>The measurements from which problems are detected; null if the node does not report them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NodeVitals? Vitals { get; init; }

    /// <summary>The node's clock; null if the node does not report it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ClockStatus? Clock { get; init; }
}

/// <summary>A node's system clock, compared with those of the other members.</summary>
/// <param name="SystemTime">The reading of the clock.</param>
/// <param name="SkewSeconds">The time by which it is ahead of the majority, in seconds; negative if it is behind.</param>
public sealed record ClockStatus(DateTimeOffset SystemTime, double SkewSeconds)
{
    /// <summary>True if the time that the node uses has agreed with a majority since the node started.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>True if the skew is too large, so that the node uses the majority's time.</summary>
    public bool IsCorrected { get; init; }

    /// <summary>True if clocks differ too much, and no majority says which is right. The skew is then the largest difference.</summary>
    public bool IsDisputed { get; init; }
}

/// <summary>A node's report on itself as a member, and its opinion of the others.</summary>
/// <param name="Incarnation">The node's current incarnation.</param>
/// <param name="HealthMultiplier">The factor by which the node stretches its probe interval and timeout while it doubts its own health: 1
/// is healthy, 9 the worst by default.</param>
/// <param name="Doubts">The members that the node does not consider alive, by id. It considers all others alive.</param>
public sealed record NodeMembership(string Incarnation, int HealthMultiplier, IReadOnlyList<MemberDoubt> Doubts);

/// <summary>A member that a node does not consider alive.</summary>
/// <param name="Id">The id of the member.</param>
/// <param name="State"><c>suspect</c>, <c>dead</c>, <c>left</c> or <c>unknown</c>.</param>
/// <param name="Incarnation">The incarnation of the member that the state refers to; null if unknown.</param>
/// <param name="ForSeconds">The time for which the node has known this state, in seconds.</param>
/// <param name="By">The node that reported the member as suspect or dead; null if there is none.</param>
public sealed record MemberDoubt(string Id, string State, string? Incarnation, double ForSeconds, string? By);

/// <summary>The hints that one node keeps for one owner.</summary>
/// <param name="Target">The owner that missed the writes.</param>
/// <param name="Count">The number of hints: one for each key.</param>
/// <param name="Bytes">Bytes of the keys and records.</param>
/// <param name="OldestSeconds">The age of the oldest hint, in seconds, or a little more.</param>
public sealed record HintStatus(string Target, long Count, long Bytes, double OldestSeconds);

/// <summary>The owners of all slots, as <c>toystore ring</c> and <c>GET /v1/cluster/ring</c> show them.</summary>
/// <param name="Epoch">The epoch of the topology in force.</param>
/// <param name="Slots">The number of slots: 16384.</param>
/// <param name="Ranges">Runs of slots with the same owners, ascending, without gaps.</param>
public sealed record RingStatus(string Epoch, int Slots, IReadOnlyList<SlotRange> Ranges)
{
    /// <summary>The members, by id, with their addresses for clients.</summary>
    public IReadOnlyList<RingMember> Members { get; init; } = [];
}

/// <summary>A member with its addresses for clients. A node reports none for the members of other regions.</summary>
/// <param name="Id">The node id.</param>
/// <param name="Http">The address for HTTP clients; null if there is none.</param>
/// <param name="Redis">The address for Redis clients; null if there is none.</param>
/// <param name="Up">False if the answering node considers the member dead, or cannot connect to it.</param>
public sealed record RingMember(string Id, string? Http, string? Redis, bool Up)
{
    /// <summary>
    /// True if the answering node gets no answers from the member at present. The member may still be alive: ask it last.
    /// </summary>
    public bool Suspect { get; init; }
}

/// <summary>A run of slots with the same owners.</summary>
/// <param name="First">The first slot.</param>
/// <param name="Last">The last slot, inclusive.</param>
/// <param name="Owners">Node ids, in order of preference.</param>
public sealed record SlotRange(int First, int Last, IReadOnlyList<string> Owners)
{
    /// <summary>The owners after the move that is under way; null if the slots do not move.</summary>
    public IReadOnlyList<string>? Becoming { get; init; }

    /// <summary>The id of the member that usually runs the commands of these slots; null if none is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Leader { get; init; }
}

/// <summary>The hints that wait for their owners, as <c>toystore hints</c> and <c>GET /v1/cluster/hints</c> show them.</summary>
/// <param name="Kept">The hints, by holder, then by owner; empty if every owner has received all its writes.</param>
/// <param name="Unknown">Members that did not answer, or still count their hints: they may keep some too.</param>
public sealed record HintsReport(IReadOnlyList<KeptHints> Kept, IReadOnlyList<string> Unknown)
{
    /// <summary>
    /// The members whose copies lack committed records of the log, or have writes that the log lacks: by id, the age of the oldest such
    /// write, in seconds. Null if there are none.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, double>? SecondsBehind { get; init; }

    /// <summary>The ids of the members that are further behind than writes under way explain.</summary>
    internal IEnumerable<string> Behind =>
        SecondsBehind?.Where(static each => each.Value > 2).Select(static each => each.Key).Order(StringComparer.Ordinal).ToList() ?? [];
}

/// <summary>The hints that one member keeps for one owner.</summary>
/// <param name="Holder">The member that keeps the hints.</param>
/// <param name="Target">The owner that missed the writes.</param>
/// <param name="Count">The number of hints: one for each key.</param>
/// <param name="Bytes">Bytes of the keys and records.</param>
/// <param name="OldestSeconds">The age of the oldest hint, in seconds, or a little more.</param>
public sealed record KeptHints(string Holder, string Target, long Count, long Bytes, double OldestSeconds);

/// <summary>The placement of one key, as <c>GET /v1/cluster/keys/{key}</c> shows it.</summary>
/// <param name="Slot">The slot of the key.</param>
/// <param name="Owners">The ids of the owners, in order of preference.</param>
/// <param name="StandIns">The ids of the members that take writes in place of unavailable owners, in order.</param>
public sealed record KeyPlacement(int Slot, IReadOnlyList<string> Owners, IReadOnlyList<string> StandIns)
{
    /// <summary>The id of the log's leader; null for a local key, or if the node that was asked reaches no leader.</summary>
    public string? Leader { get; init; }
}
