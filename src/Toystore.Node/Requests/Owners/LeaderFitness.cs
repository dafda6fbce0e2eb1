using Toystore.Core;
using Toystore.Core.Clocks;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <summary>
/// Decides whether this node can do the work of a leader or of the hub. It cannot while its disk refuses writes, its clock is wrong, it
/// has to <see cref="CatchUp"/>, it is cut off from owners that other members reach (<see cref="Detours"/>), or it is coming back from a
/// start or a slow disk (<see cref="Deferral"/>). It then refuses requests, so that their senders ask the next node, and yields its slots
/// to that node. Safe to call from any thread.
/// </summary>
/// <remarks>
/// Senders do not remember refusals. That costs them a round trip for each batch, but they always agree on who leads.
/// </remarks>
internal sealed class LeaderFitness(IStore store, LeaderCalls leaders, CurrentCluster cluster, ClusterClock time)
{
    /// <summary>The refusal of a node that has given up leading, but still leads as a last resort.</summary>
    public static readonly PeerReply.Refused Resigned = new(StoreWrite.Overloaded, "The node has given up leading the key's slot.")
    {
        Code = RefusalCode.Resigned,
    };

    // A disk near its reserve flips between full and writable, and leadership must not move each time.
    private static readonly TimeSpan Probation = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LastResortLasts = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RefusalLasts = TimeSpan.FromMilliseconds(100);

    private DiskRefusal? _lastRefusal;
    private long _probationEnd = long.MinValue;
    private long _lastResortEnd = long.MinValue;

    /// <inheritdoc cref="Requests.CatchUp"/>
    public CatchUp CatchUp { get; } = new(time);

    /// <summary>True until this node knows whether other members should lead in its place after its start.</summary>
    public bool IsStarting
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = true;

    /// <summary>The slots that this node leaves to others for now; null if there are none.</summary>
    public Deferral? Deferral
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The reachable members that have sound disks, but cannot lead. Known only while this disk is full.</summary>
    public NodeId[] ResignedMembers
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = [];

    /// <summary>True if this node can lead all slots, and has had no trouble for ten seconds. Only then does it act as the hub.</summary>
    public bool IsSound => IsPastProbation && !IsStarting && Deferral is null;

    /// <summary>True if this node has just had to act as the hub, because no member is sound.</summary>
    public bool IsHubOfLastResort => time.GetTimestamp() < Volatile.Read(ref _lastResortEnd);

    private bool IsPastProbation => !IsInTrouble() && time.GetTimestamp() >= Volatile.Read(ref _probationEnd);

    /// <summary>True if this node may take a slot from an owner that leads it in its place.</summary>
    public bool IsSoundIn(Slot slot) => IsPastProbation && !IsStarting && !Defers(slot);

    /// <summary>True if this node can lead a slot now.</summary>
    public bool CanLead(Slot slot)
    {
        if (!IsInTrouble())
        {
            return !IsStarting && !Defers(slot);
        }

        return IsOnlyWayTo(slot) || (store.Writable == StoreWrite.Done && !IsStarting && !HasResigned(slot));
    }

    /// <summary>True if this node leaves a slot to its other owners, whether or not its disk accepts writes.</summary>
    public bool HasResigned(Slot slot) =>
        IsCutOff(slot) || Defers(slot) || (time.State == ClockState.Distrusted && HasOwnerWithRightClock(slot)) || CatchUp.IsBehindIn(slot);

    /// <summary>True if this node reaches too few owners of a slot, although enough of them are up.</summary>
    public bool IsCutOff(Slot slot) => leaders.Detours?.CutOff.Contains(slot) == true;

    /// <summary>True if this node's disk is full, but it has to lead a slot, since the owners that have room cannot.</summary>
    public bool IsOnlyWayTo(Slot slot) =>
        ResignedMembers is [_, ..] members
        && store.Writable == StoreWrite.Full
        && Reach.CanVote(cluster.Now, slot, ReachableOwnersAmong(members, slot));

    /// <summary>True if this node takes work although its disk is full. As the hub it does so only if no other member can.</summary>
    public bool LeadsWhileFull(LeaderRole role, Slot slot) =>
        role == LeaderRole.Borrower
            ? ResignedMembers.Length == cluster.Now.Topology.Members.Length - 1 && IsOnlyWayTo(slot)
            : IsOnlyWayTo(slot);

    /// <summary>True if a plain write has to go to the leader, since a cut link and a full owner leave this node too few disks.</summary>
    public bool MustWriteAtLeader(Slot slot) =>
        leaders.Detours is { } detours && detours.CutOff.Contains(slot) && ReachableOwnersAmong(detours.FullMembers, slot).Count > 0;

    /// <summary>Notes that a sender has found no better hub than this node.</summary>
    public void NoteHubOfLastResort() => Volatile.Write(ref _lastResortEnd, Deadline.After(LastResortLasts, time).Timestamp);

    /// <summary>Returns the refusal of this node's disk; null if it accepts writes, or is only full and that is allowed.</summary>
    public PeerReply.Refused? RefusalOfDisk(bool mayBeFull = false)
    {
        var disk = store.Writable;
        if (disk == StoreWrite.Done || (disk == StoreWrite.Full && mayBeFull))
        {
            return null;
        }

        // The store's state is too expensive to read for each batch.
        var last = _lastRefusal;
        if (last is null || last.Reply.Reason != disk || last.Expiry.HasPassed(time))
        {
            var reply = new PeerReply.Refused(disk, store.State.Problem ?? "The node's disk refuses writes.");
            _lastRefusal = last = new DiskRefusal(reply, Deadline.After(RefusalLasts, time));
        }

        return last.Reply;
    }

    /// <summary>Returns the reason why this node does not run a conditional write or an update; null if it does.</summary>
    /// <remarks>
    /// A full node runs one without a value, which may be a removal. If it needs space, the other owners vote for it. A node that
    /// <see cref="IsStarting"/> runs any: all owners may be starting, and these writes have no last resort.
    /// </remarks>
    public WriteOutcome.NotDone? RefusalOfWrite(Slot slot, Value? value)
    {
        var refused = CanLead(slot) ? null : RefusalOfDisk(mayBeFull: value is null) ?? (HasResigned(slot) ? Resigned : null);
        return refused is null ? null : LeaderSearch.OutcomeOf(refused);
    }

    // Also restarts the probation period if there is trouble.
    private bool IsInTrouble()
    {
        if (store.Writable == StoreWrite.Done && leaders.Detours is null && time.State != ClockState.Distrusted && !CatchUp.IsBehind)
        {
            return false;
        }

        Volatile.Write(ref _probationEnd, Deadline.After(Probation, time).Timestamp);
        return true;
    }

    // True if this node has not taken a slot back yet, and reaches another owner that is fit to lead it.
    private bool Defers(Slot slot) =>
        Deferral is { } deferral && deferral.Covers(slot) && ReachableOwnersAmong(deferral.Successors, slot).Count > 0;

    private OwnerSet ReachableOwnersAmong(NodeId[] members, Slot slot)
    {
        var found = default(OwnerSet);
        var owners = cluster.Now.Ring.Owners(slot);
        for (var position = 0; position < owners.Length; position++)
        {
            if (members.Contains(owners[position]) && leaders.CanReach(owners[position]))
            {
                found.Add(position);
            }
        }

        return found;
    }

    private bool HasOwnerWithRightClock(Slot slot) =>
        Array.Exists(cluster.Now.Ring.Owners(slot).ToArray(), owner =>
            owner != cluster.Now.Self && leaders.CanReach(owner) && !time.CorrectedMembers.Contains(owner)
        );

    private sealed record DiskRefusal(PeerReply.Refused Reply, Deadline Expiry);
}
