using System.Text.Json.Serialization;

namespace Toystore;

/// <summary>
/// Adds, removes and changes members while the cluster runs, for operators, and shows how far the data has moved. The members first
/// agree on each change; then they move the data automatically.
/// </summary>
public interface IClusterChanges
{
    /// <summary>
    /// Makes several changes as one, or only reports what they would mean (<see cref="ChangeOrder.PlanOnly"/>). Returns as soon as the
    /// change is agreed on; <see cref="MovesAsync"/> reports its progress. A change that is already made is no error, so an order whose
    /// outcome is unknown can simply be repeated.
    /// </summary>
    ValueTask<ChangeReport> ChangeAsync(ChangeOrder order, CancellationToken cancellationToken = default);

    /// <summary>Returns the slots that move, those that are still to move, and what they wait for.</summary>
    ValueTask<MovesReport> MovesAsync(CancellationToken cancellationToken = default);
}

/// <summary>An operator's order to change the cluster.</summary>
/// <param name="Changes">One or several changes, made together or not at all.</param>
public sealed record ChangeOrder(IReadOnlyList<ClusterChange> Changes)
{
    /// <summary>True to change nothing: the report says what the changes would mean.</summary>
    public bool PlanOnly { get; init; }

    /// <summary>True to accept that more copies of a key share a zone than now.</summary>
    public bool CrowdedZones { get; init; }

    /// <summary>
    /// True to confirm that the removed members are stopped, and will not start again before their data directories are emptied.
    /// </summary>
    public bool StoppedForGood { get; init; }

    /// <summary>True to accept the loss of acknowledged writes that only the removed members have.</summary>
    public bool LostWrites { get; init; }

    /// <summary>
    /// Members that may be down, or run an older release, when the cluster's level is raised. They stay out of the cluster until they are
    /// upgraded.
    /// </summary>
    public IReadOnlyList<string>? Without { get; init; }
}

/// <summary>One change. <paramref name="What"/> decides which of the properties count.</summary>
/// <param name="What"><c>join</c> (a node becomes a member: <see cref="Peer"/>, and optionally <see cref="Http"/>, <see cref="Redis"/>,
/// <see cref="Zone"/>, <see cref="Weight"/>), <c>leave</c> (a member hands its copies to the others and goes), <c>stay</c> (a leaving
/// member stays after all), <c>remove</c> (a member is removed, and its data counts as lost), <c>replace</c> (<see cref="By"/> takes over
/// the copies of a member: another member, or a node that joins with this change and has the properties of <c>join</c>), <c>weight</c>
/// (<see cref="Weight"/>), <c>zone</c> (<see cref="Zone"/>), <c>address</c> (<see cref="Peer"/>, <see cref="Http"/>, <see cref="Redis"/>),
/// <c>relayout</c> (the slots move to few owner sets: without a node),
/// <c>set</c> (the cluster's <see cref="Setting"/> gets <see cref="Value"/>: alone and without a node),
/// <c>cache</c> (the keys of <see cref="Database"/> and <see cref="Prefix"/> become a cache of <see cref="BytesMax"/>, beyond which they
/// are evicted) and <c>uncache</c> (that mark is removed), each alone and without a node,
/// <c>add-region</c> (<see cref="Region"/>, <see cref="Witness"/>; the first region consists of the present members),
/// <c>remove-region</c> (<see cref="Region"/>, <see cref="Lost"/>), <c>voters</c> (<see cref="Regions"/>), <c>local</c> and <c>global</c>
/// (<see cref="Prefix"/>), each alone and without a node,
/// <c>level</c> (the cluster is raised to <see cref="Level"/>, or certainly stays there: alone and without a node) or <c>cancel</c> (undoes
/// the last change that is still in progress: only to be planned, alone and without a node; then order the
/// <see cref="ChangeReport.Changes"/> that the plan names).</param>
/// <param name="Node">The id of the node to change, like <c>n2</c>; null for a change of the whole cluster.</param>
public sealed record ClusterChange(string What, string? Node = null)
{
    /// <summary>The id of the node that takes over, for <c>replace</c>.</summary>
    public string? By { get; init; }

    /// <summary>True if the replaced member or the removed region will not come back: its data counts as lost.</summary>
    public bool Lost { get; init; }

    /// <summary>The address for other nodes: <c>host:port</c>. Null leaves it unchanged.</summary>
    public string? Peer { get; init; }

    /// <summary>The address for HTTP clients. Null leaves it unchanged, an empty string removes it.</summary>
    public string? Http { get; init; }

    /// <summary>The address for Redis clients. Null leaves it unchanged, an empty string removes it.</summary>
    public string? Redis { get; init; }

    /// <summary>
    /// The zone, which is the node's failure domain: 1 to 64 letters, digits, <c>-</c>, <c>.</c> and <c>_</c>. A node that joins
    /// without one is in the zone <c>default</c>.
    /// </summary>
    public string? Zone { get; init; }

    /// <summary>The node's share of the data relative to the shares of others, 1 to 1000. A node that joins without one gets 1.</summary>
    public int? Weight { get; init; }

    /// <summary>The cluster's new level, for <c>level</c>.</summary>
    public int? Level { get; init; }

    /// <summary>The name of a setting, for <c>set</c>: <c>order</c> or <c>without-majority</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Setting { get; init; }

    /// <summary>The setting's new value: <c>all</c> or <c>slot</c> for the order, and otherwise <c>merge</c> or <c>refuse</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Value { get; init; }

    /// <summary>The database of a cache, from 0 to 15. Null means 0 if there is a <see cref="Prefix"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Database { get; init; }

    /// <summary>The beginning of local keys, or of the keys of a cache; null for a cache of the whole <see cref="Database"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Prefix { get; init; }

    /// <summary>The size of a cache in bytes, at least 64 KiB. It counts one copy of each key.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? BytesMax { get; init; }

    /// <summary>The name of the region to add or remove, or of the one that a node joins.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Region { get; init; }

    /// <summary>True if the added region only breaks ties: it keeps one copy of each key, and has no clients.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Witness { get; init; }

    /// <summary>The names of the one to three regions that vote, the home first, for <c>voters</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Regions { get; init; }
}

/// <summary>The outcome of an order.</summary>
/// <param name="Done">True if the cluster is now as ordered; for a plan, true if the changes could be made.</param>
/// <param name="Summary">The next steps of the cluster, or the reason for a refusal and what to do about it.</param>
/// <param name="Epoch">The epoch of the newest topology; null if there is none yet.</param>
/// <param name="Changes">The changes that were made or planned: those of the order, or those that <c>cancel</c> translates to.</param>
/// <param name="Plan">The moves that the changes cause; null if there was nothing to do, or if the order was refused before they were
/// worked out.</param>
public sealed record ChangeReport(bool Done, string Summary, string? Epoch, IReadOnlyList<ClusterChange> Changes, ChangePlan? Plan);

/// <summary>The work that a change causes. A copy is the copy of one slot, a 16384th part of the keys.</summary>
/// <param name="Slots">Slots that are to move and do not move yet.</param>
/// <param name="Copies">Copies that have to be made for these slots.</param>
/// <param name="LeastPossible">The smallest number of copies that the members' weights allow.</param>
/// <param name="Bytes">The estimated size of the copies, in bytes.</param>
/// <param name="Seconds">The estimated duration, in seconds, if the members that gain copies are up.</param>
/// <param name="UnderWay">Slots that move already, and continue.</param>
/// <param name="CalledOff">Slots whose move is cancelled.</param>
/// <param name="FewerThanN">Slots that have one copy less than they should until they have moved.</param>
/// <param name="FewerThanW">Those slots that need stand-ins for writes until they have moved.</param>
/// <param name="CrowdedNow">Slots that have two copies in one zone now.</param>
/// <param name="CrowdedThen">Slots that will have two copies in one zone in the end.</param>
/// <param name="Members">The consequences for each member, including removed ones, by id.</param>
/// <param name="Risks">The risks until the change is complete, and what the change waits for, one sentence each; empty if all is
/// well.</param>
public sealed record ChangePlan(
    int Slots,
    int Copies,
    int LeastPossible,
    long Bytes,
    double Seconds,
    int UnderWay,
    int CalledOff,
    int FewerThanN,
    int FewerThanW,
    int CrowdedNow,
    int CrowdedThen,
    IReadOnlyList<PlannedMember> Members,
    IReadOnlyList<string> Risks
);

/// <summary>The consequences of a plan for one member.</summary>
/// <param name="Id">The node id.</param>
/// <param name="CopiesNow">Copies that the member has, or is already receiving.</param>
/// <param name="CopiesThen">Copies that the member will have in the end.</param>
/// <param name="Gains">Copies that the member is to receive.</param>
/// <param name="Gives">Copies that the member gives away.</param>
/// <param name="BytesGained">The estimated bytes to receive.</param>
/// <param name="BytesGiven">The estimated bytes to give away.</param>
/// <param name="BytesFree">Free space on the member's disk, in bytes, without its reserve; null if the member did not report it.</param>
public sealed record PlannedMember(
    string Id,
    int CopiesNow,
    int CopiesThen,
    int Gains,
    int Gives,
    long BytesGained,
    long BytesGiven,
    long? BytesFree
);

/// <summary>The progress of the data moves that follow changes of the cluster.</summary>
/// <param name="Epoch">The epoch of the newest topology; null if there is none yet.</param>
/// <param name="Settled">True if no slot moves or has to move, and no member is leaving.</param>
/// <param name="Summary">The progress in a few sentences, and what to do if there is none.</param>
/// <param name="SlotsMoving">Slots that move, 0 to 16384.</param>
/// <param name="SlotsPending">Slots that are to get other owners, or another order of owners, and whose move has not begun.</param>
/// <param name="Copies">Copies that are still to be made. This is the measure of progress: it falls to 0 unless the cluster is changed
/// meanwhile.</param>
/// <param name="Bytes">The estimated size of these copies, in bytes.</param>
/// <param name="Seconds">The estimated time that these copies take, in seconds; null if there are none, or if the speed is not
/// known.</param>
/// <param name="Leaving">Members that are leaving.</param>
/// <param name="WaitsFor">The reasons for a delay, one sentence each; empty if there is none.</param>
/// <param name="Members">Every member, and removed members whose copies are not replaced yet, by id.</param>
public sealed record MovesReport(
    string? Epoch,
    bool Settled,
    string Summary,
    int SlotsMoving,
    int SlotsPending,
    int Copies,
    long Bytes,
    double? Seconds,
    IReadOnlyList<string> Leaving,
    IReadOnlyList<string> WaitsFor,
    IReadOnlyList<MovingMember> Members
);

/// <summary>The copies that move to and from one member.</summary>
/// <param name="Id">The node id.</param>
/// <param name="State"><c>present</c>, <c>leaving</c> or <c>removed</c>.</param>
/// <param name="Copies">Copies that the member has, without those on their way to it.</param>
/// <param name="Gains">Copies that the member is still to receive.</param>
/// <param name="Gives">Copies that the member is still to give away.</param>
/// <param name="BytesGained">The estimated bytes still to receive.</param>
/// <param name="Away">True if the member does not answer.</param>
public sealed record MovingMember(string Id, string State, int Copies, int Gains, int Gives, long BytesGained, bool Away);
