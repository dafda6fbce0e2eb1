using System.Text.Json.Serialization;

namespace Toystore;

/// <summary>
/// Shows the agreed topology and the decisions before it, for operators. Offers recovery after the majority that decides on it is lost.
/// </summary>
public interface IClusterTopology
{
    /// <summary>
    /// Returns the topology in force, and the newest topology that each member has heard of. A member that does not answer within half a
    /// second is reported as away.
    /// </summary>
    ValueTask<TopologyReport> TopologyAsync(CancellationToken cancellationToken = default);

    /// <summary>Returns the last hundred decisions on the topology.</summary>
    ValueTask<TopologyHistory> TopologyHistoryAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Continues from the newest topology under a new lineage, for when the majority of the acceptors is lost for good. Refused unless the
    /// order names that topology and every member that does not answer, and there is no safer alternative. An order repeated for the same
    /// topology tells the members that were not reached before.
    /// </summary>
    ValueTask<ForceReport> ForceTopologyAsync(ForceOrder order, CancellationToken cancellationToken = default);
}

/// <summary>The topology, as one member knows it.</summary>
/// <param name="ClusterId">The cluster id.</param>
/// <param name="Epoch">The epoch of the topology, its lineage and number; null before the cluster is founded.</param>
/// <param name="Self">The id of the node that answers.</param>
/// <param name="Decides">True if a majority of the acceptors answers, so that the topology can be changed.</param>
/// <param name="Summary">The state of the topology in a few sentences, and what to do.</param>
/// <param name="N">The configured number of copies of each key.</param>
/// <param name="R">The configured number of answers that a read needs.</param>
/// <param name="W">The configured number of answers that a write needs.</param>
/// <param name="Members">Every member, by id.</param>
/// <param name="Policies">The policies for concurrent writes, by key prefix.</param>
public sealed record TopologyReport(
    string ClusterId,
    string? Epoch,
    string Self,
    bool Decides,
    string Summary,
    int N,
    int R,
    int W,
    IReadOnlyList<TopologyMember> Members,
    IReadOnlyList<TopologyPolicy> Policies
)
{
    /// <summary>An id for the next node that joins: no member has it or ever had it.</summary>
    public string? FreeId { get; init; }

    /// <summary>The ids of former members: the last 1,000, and all that slots still name as owners.</summary>
    public IReadOnlyList<string> Gone { get; init; } = [];
}

/// <summary>A member in the topology.</summary>
/// <param name="Id">The node id.</param>
/// <param name="Zone">The zone: the member's failure domain, such as a rack.</param>
/// <param name="Weight">The member's share of the data, relative to the shares of others.</param>
/// <param name="Peer">The address for other nodes.</param>
/// <param name="Http">The address for HTTP clients; null if there is none.</param>
/// <param name="Redis">The address for Redis clients; null if there is none.</param>
/// <param name="Acceptor">True if the member is an acceptor: one of those that decide on the next topology.</param>
/// <param name="NamedDisk">The id of the disk that the member had when it was named an acceptor; null if it is none.</param>
/// <param name="Disk">The id of the member's present disk; null if it did not answer. An acceptor whose disk is not the named one has no
/// vote.</param>
/// <param name="Heard">The epoch of the newest topology that the member has; null if it did not answer, or has none.</param>
/// <param name="Away">True if the member did not answer.</param>
public sealed record TopologyMember(
    string Id,
    string Zone,
    int Weight,
    string Peer,
    string? Http,
    string? Redis,
    bool Acceptor,
    string? NamedDisk,
    string? Disk,
    string? Heard,
    bool Away
)
{
    /// <summary>The name of the member's region; null in a cluster without regions.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Region { get; init; }
}

/// <summary>A policy for concurrent writes to some keys.</summary>
/// <param name="Prefix">The prefix of these keys, as text.</param>
/// <param name="Policy"><c>replace</c>, <c>siblings</c>, <c>lww</c> or <c>counters</c>.</param>
public sealed record TopologyPolicy(string Prefix, string Policy);

/// <summary>The recent decisions on the topology.</summary>
/// <param name="Epoch">The epoch of the newest topology; null before the cluster is founded.</param>
/// <param name="Decisions">The last hundred decisions, oldest first.</param>
public sealed record TopologyHistory(string? Epoch, IReadOnlyList<TopologyDecision> Decisions);

/// <summary>One decision on the topology.</summary>
/// <param name="Epoch">The epoch of the topology that the decision made.</param>
/// <param name="At">The time of the decision, by the proposer's clock.</param>
/// <param name="By">The node that proposed the topology.</param>
/// <param name="What">The change, in words.</param>
public sealed record TopologyDecision(string Epoch, DateTimeOffset At, string By, string What);

/// <summary>An operator's order to continue with a topology without the members that are lost.</summary>
/// <param name="Epoch">The epoch of the newest topology, as in <see cref="TopologyReport.Epoch"/>.</param>
/// <param name="Lost">Members that will never come back with their data.</param>
public sealed record ForceOrder(string Epoch, IReadOnlyList<string>? Lost = null);

/// <summary>The outcome of forcing a topology.</summary>
/// <param name="Done">True if the topology is forced, and all members that answer have it.</param>
/// <param name="Summary">The outcome in words, and the next step.</param>
/// <param name="Epoch">The epoch in force now; null if nothing was forced.</param>
/// <param name="Told">Members that have the forced topology.</param>
/// <param name="NotTold">Members that do not have the forced topology. They stay out of the cluster until they have it.</param>
public sealed record ForceReport(bool Done, string Summary, string? Epoch, IReadOnlyList<string> Told, IReadOnlyList<string> NotTold);
