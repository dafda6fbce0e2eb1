using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Requests;

namespace Toystore.Node.Voting;

/// <summary>
/// The ballots that this node holds (docs/protocols/atomic.md). <see cref="LeadClaims"/> gets them. Only the work whose turn it is in a
/// slot's queue may run operations under the slot's lead.
/// </summary>
/// <remarks>
/// A <em>ballot</em> is the right to run a slot's jobs, promised by a majority of its owners. A <em>lead</em> (<see cref="SlotLead"/>) is a
/// ballot with the leader's state under it. A lead is ready once the last proposal of the previous ballot is recovered.
/// </remarks>
internal sealed class Leads(
    DiskCheck diskCheck,
    LeaderCalls leaders,
    VoteLog voteLog,
    KnownSlots known,
    LeaderEvents events,
    Voter voter,
    VoteRefusals voteRefusals,
    TimeProvider time,
    ISlotQueues queues
)
{
    private readonly ConcurrentDictionary<Slot, bool> _wanted = new();
    private SlotLead?[]? _leads; // by slot

    private SlotLead?[] All => _leads ?? Interlocked.CompareExchange(ref _leads, new SlotLead?[Slot.Count], null) ?? _leads;

    /// <summary>Returns the lead under which a slot's operations may run now; null if there is none.</summary>
    public SlotLead? ReadyFor(ClusterSnapshot cluster, Slot slot) => Held(cluster, slot) is { IsRecovered: true } lead ? lead : null;

    /// <summary>Returns a slot's lead if its ballot is still valid, also before it is recovered; null otherwise.</summary>
    public SlotLead? Held(ClusterSnapshot cluster, Slot slot) =>
        _leads?[slot.Index] is { HasEnded: false } lead
        && lead.Ballot.Since == cluster.Topology.SinceOf(slot)
        && (!cluster.Owns(slot) || voteLog.Admits(slot, lead.Ballot))
            ? lead
            : null;

    /// <summary>
    /// True if this node is the only owner of a slot, and has never given anybody a ballot there. It then needs none itself.
    /// </summary>
    public bool IsAlone(ClusterSnapshot cluster, Slot slot) => IsSoleOwner(cluster, slot) && voter.IsLoaded && voteLog.IsUnused(slot);

    /// <summary>True if this node is the only owner of a slot. Its store then writes a round whole or not at all, without a vote.</summary>
    public static bool IsSoleOwner(ClusterSnapshot cluster, Slot slot) =>
        cluster.View == OwnerView.Voters && cluster.Ring.AllOwners(slot) is [var only] && only == cluster.Self;

    /// <summary>True if two slots are settled, and have the same owners in any order.</summary>
    public static bool HaveSameOwners(ClusterSnapshot cluster, Slot one, Slot other)
    {
        var owners = cluster.Ring.Owners(one);
        foreach (var owner in cluster.Ring.Owners(other))
        {
            if (!owners.Contains(owner))
            {
                return false;
            }
        }

        return owners.Length == cluster.Ring.Owners(other).Length && cluster.Ring.IsSettled(one) && cluster.Ring.IsSettled(other);
    }

    /// <summary>
    /// True if this node, as an owner, may put <paramref name="slot"/> into the same proposal as <paramref name="first"/>.
    /// </summary>
    public bool MayShare(ClusterSnapshot cluster, Slot first, Slot slot) =>
        cluster.Owns(slot) && !queues.IsBorrowed(slot) && HaveSameOwners(cluster, first, slot);

    /// <summary>Returns the lead under which the hub may use a slot now; null if there is none, or too few owners can vote.</summary>
    public SlotLead? ReadyAtHub(ClusterSnapshot cluster, Slot slot) =>
        queues.IsBorrowed(slot) && ReadyFor(cluster, slot) is { } lead && voteRefusals.TooFew(cluster, slot) is null ? lead : null;

    /// <summary>
    /// True if a round may run on this node's copies alone, and put their digests into its proposal: with one other owner they are a read
    /// quorum. Ask once for each round.
    /// </summary>
    public bool MaySaveRead(ClusterSnapshot cluster, SlotLead lead)
    {
        var mustRead = lead.MustRead;
        lead.MustRead = false;
        return !mustRead
            && cluster.Ring.QuorumsOf(lead.Slot).Strict.Reads == 2
            && cluster.Ring.IsSettled(lead.Slot)
            && cluster.Owns(lead.Slot)
            && !diskCheck.IsUnverified
            && !known.Missing.All.Contains(lead.Slot);
    }

    /// <summary>True if a quorum has confirmed a ballot so recently that a rival is unlikely to have replaced it.</summary>
    public bool IsConfirmedLately(SlotLead lead, long? now = null) =>
        lead.WasConfirmed && time.GetElapsedTime(lead.LastConfirmed, now ?? time.GetTimestamp()) < Voter.HeardLately;

    /// <inheritdoc cref="VoteRefusals.TooFew"/>
    public WriteOutcome.NotDone? TooFew(ClusterSnapshot cluster, Slot slot) => voteRefusals.TooFew(cluster, slot);

    /// <summary>Notes that a job of a slot has turned out to need a ballot.</summary>
    public void NoteWanted(Slot slot) => _wanted[slot] = true;

    /// <summary>Returns true, once, after <see cref="NoteWanted"/>.</summary>
    public bool TakeWanted(Slot slot) => _wanted.ContainsKey(slot) && _wanted.TryRemove(slot, out _);

    /// <summary>True if another node may lead a slot, so that operations that merge have to ask it before they run here.</summary>
    public bool MayBeLedElsewhere(ClusterSnapshot cluster, Slot slot)
    {
        var leader = voteLog.LeaderOf(slot);
        return leader != default && leader != cluster.Self && leaders.CanReach(leader);
    }

    /// <summary>Sets a slot's lead, and ends the one before.</summary>
    public void Replace(Slot slot, SlotLead? lead)
    {
        if (Interlocked.Exchange(ref All[slot.Index], lead) is { } last)
        {
            last.End();
            Invariant.Require(last.Ballot != lead?.Ballot, "a ballot is handed over only once (rule 7)");
            lead?.MustRead = last.MustRead;
        }
    }

    /// <summary>Gives a borrowed slot back. Only for work that has the slot, and is done with its keys.</summary>
    public void Return(Slot slot)
    {
        if (queues.IsBorrowed(slot))
        {
            events.NoteReturn(slot);
        }

        Interlocked.Exchange(ref All[slot.Index], null)?.End();
        queues.Return(slot);
    }

    /// <summary>
    /// Ends the idle ballots after a rival has taken one slot unasked, since it may have taken them all. New ballots come in batches, but
    /// stale ones would fail one by one. A slot in use keeps its ballot, since its work may be between two write sets.
    /// </summary>
    public void EndIdleLeads()
    {
        foreach (var lead in All)
        {
            if (lead is { HasEnded: false, IsRecovered: true, IsIdle: true } && !IsConfirmedLately(lead) && !queues.IsInUse(lead.Slot))
            {
                lead.End();
            }
        }
    }
}
