using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Queues;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <summary>
/// The result of atomic operations, on its way to the owners of their slots (<see cref="Proposer"/>). It is chosen in all its slots or in
/// none. Without records it only asks whether its ballots still stand, so that what was read under them may be answered.
/// </summary>
/// <param name="deadline">The deadline of the outcome.</param>
internal sealed class Proposal(Deadline deadline)
{
    private List<ProposalEntry>? _records;
    private Proposal? _absorbedBy;

    /// <summary>The deadline of the outcome.</summary>
    public Deadline Deadline { get; private set; } = deadline;

    /// <summary>The deadline of the step that is under way.</summary>
    public Deadline Due { get; set; }

    /// <summary>True if <see cref="Due"/> was moved up, because an owner has refused to vote.</summary>
    public bool IsHurried { get; set; }

    /// <summary>The part of each slot.</summary>
    public List<ProposalPart> Parts { get; } = new(1);

    /// <summary>The records that were read from this node's copies alone; null if there are none.</summary>
    public List<ProposalEntry>? Reads { get; set; }

    /// <summary>The requests for votes, one for each part, once it is <see cref="Seal"/>ed.</summary>
    public ArraySegment<SlotQuestion> Rows { get; private set; }

    /// <summary>The row of its first part in the calls that are under way.</summary>
    public int FirstRow { get; set; }

    /// <summary>A random number that names the proposal; 0 if it has no records.</summary>
    public ulong Name { get; set; }

    /// <summary>True if it changes anything. Otherwise it has no name, and a recovery cannot tell it from other empty proposals.</summary>
    public bool HasRecords => Name != ProposalHead.NameOfEmpty;

    /// <summary>True if the owners vote on it, although it may have no records.</summary>
    public bool IsVoted { get; set; }

    /// <summary>True if it is the first proposal of its ballots, which completes or voids the one before.</summary>
    public bool IsRecovery { get; init; }

    /// <summary>True if an owner proposes it for several of its slots, any of which a rival may have taken by itself.</summary>
    public bool IsShared { get; init; }

    /// <inheritdoc cref="QuestionTerms.HoldBy"/>
    public UnixTime? HoldBy { get; set; }

    /// <summary>The rounds that hold its keys (<see cref="HoldName.Round"/>).</summary>
    public ulong[] Holds { get; set; } = [];

    /// <summary>True if the rest of a large change follows in other proposals, so that storing this one ends no holds.</summary>
    public bool IsPartial { get; set; }

    /// <summary>The prospect of its records, or of those of the proposal that has absorbed it.</summary>
    public Prospect Prospect
    {
        get => _absorbedBy?.Prospect ?? field;
        set;
    }

    /// <summary>True if some record needs room on a disk.</summary>
    public bool NeedsRoom { get; private set; }

    /// <summary>The W that a client has asked for; null for the cluster's.</summary>
    public int? W { get; private set; }

    /// <summary>The durability of its votes and records.</summary>
    public WriteDurability Durability { get; set; } = WriteDurability.Os;

    /// <summary>See <see cref="WriteSet.IsKnown"/>.</summary>
    public Predicate<Key>? IsKnown { get; private set; }

    /// <summary>The context of the last record that was drafted.</summary>
    public VersionVector Context { get; private set; }

    /// <summary>The receiver of the outcome.</summary>
    public ICommitListener Listener { get; set; } = null!;

    /// <summary>Adds a slot. A recovery with a <see cref="Name"/> proposes the records of the vote that the lead has found.</summary>
    public void Add(SlotLead lead)
    {
        Invariant.Require(IsRecovery || lead.IsRecovered, "a leader recovers its slot before it runs anything (rule 4)");
        Parts.Add(new ProposalPart(lead));
    }

    /// <summary>
    /// Gives the writes of a set their dots, and adds them to the parts of their slots. Returns the last of them, or the first refusal.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<LocalWrite> DraftAsync(ProposalServices services, ClusterSnapshot cluster, WriteSet set)
    {
        var draft = default(LocalWrite);
        _records = new(set.Places.Length);
        for (var index = 0; index < set.Places.Length; index++)
        {
            var place = set.Places[index];
            var write = set.WriteAt(index);
            var isDrafted =
                write.Covers == Coverage.Read
                && set.ReadAloneAt is { } readAt
                && services.Replica.TryDraftUnchanged(place, write, readAt, out draft);
            if (!isDrafted)
            {
                var drafting = services.Replica.DraftAsync(place, write, cluster.Owns(place.Slot));
                draft = drafting.IsCompletedSuccessfully
                    ? drafting.Result
                    : await InTimeAsync(drafting.AsTask(), set.BeginBy, services.Wheel);
            }

            if (draft.Refusal != CopyRefusal.None)
            {
                return draft;
            }

            set.Dots[index] = draft.Newest;
            Context = draft.Result.Context;
            _records.Add(new ProposalEntry(place.Slot, place.Key, draft.Result, draft.Newest.Time));
            NeedsRoom = NeedsRoom || Grows(place.Key, write);
        }

        IsKnown = set.IsKnown;
        Begin(services, set.Options);
        return set.BeginBy.HasPassed(services.Time) ? LocalWrite.Refused(CopyRefusal.TooLate) : draft;
    }

    /// <summary>Adds a record that a quorum holds already, so that it is stored again with the W and the durability of a retry.</summary>
    public void Repeat(ProposalServices services, Key key, Container record, WriteOptions options)
    {
        _records = [new ProposalEntry(Parts[0].Slot, key, record, SlotVote.NoDot)];
        Begin(services, options);
    }

    /// <summary>
    /// Takes in another proposal of the same ballot, for other keys. Both then have the higher W and durability (rule 13).
    /// </summary>
    public void Absorb(Proposal other)
    {
        Invariant.Require(Parts.Count == 1 && other.Parts.Count == 1, "only writes of one slot share a proposal (rule 13)");
        (_records ??= []).AddRange(other._records ?? []);
        (Reads ??= []).AddRange(other.Reads ?? []);
        Name = Math.Max(Name, other.Name);
        IsVoted = IsVoted || other.IsVoted;
        NeedsRoom = NeedsRoom || other.NeedsRoom;
        if (other.W > (W ?? 0))
        {
            W = other.W;
        }

        if (other.Durability == WriteDurability.Fsync)
        {
            Durability = other.Durability;
        }

        Deadline = new Deadline(Math.Min(Deadline.Timestamp, other.Deadline.Timestamp));
        Listener = new BothListeners(Listener, other.Listener);
        Holds = [.. Holds, .. other.Holds];
        if (HoldBy is null || other.HoldBy < HoldBy)
        {
            HoldBy = other.HoldBy;
        }

        other._absorbedBy = this;
    }

    /// <summary>
    /// Makes the block: one buffer with all records and digests, and a row for each slot that refers to its own. Each vote gets the latest
    /// number of its own lead.
    /// </summary>
    public void Seal(ArraySegment<SlotQuestion> rows)
    {
        var options =
            IsRecovery ? VoteOptions.IsRecovered | VoteOptions.UsesReserve
            : NeedsRoom ? VoteOptions.None
            : VoteOptions.UsesReserve;
        var checking = Reads is null ? null : new QuestionTerms { Holds = Holds, HoldBy = HoldBy };
        var head = IsVoted ? new ProposalHead(Name, Parts.Count > 1 && HasRecords ? ListSlots() : default) : null;
        var block = new BlockWriter(Parts, _records, Reads);
        for (var index = 0; index < rows.Count; index++)
        {
            var lead = Parts[index].Lead;
            var vote = head is null
                ? new SlotVote(lead.Ballot, 0, null)
                : block.WithRecords(lead.Slot, new SlotVote(lead.Ballot, lead.Number, head));
            if (IsRecovery)
            {
                // No floor rises while the records are a vote again.
                vote = vote with { Records = HasRecords ? lead.Found!.Value.Records : default, Lowest = default };
            }

            var digests = block.DigestsOf(lead.Slot);
            rows[index] = new SlotQuestion(lead.Slot, vote, options)
            {
                Digests = digests,
                Terms = digests.IsEmpty ? QuestionTerms.None : checking!,
            };
        }

        Invariant.Require(block.HasAllRecords, "a vote has only the records of its own slot (rule 8)");
        Rows = rows;
        _records = null;
    }

    private Entries<ProposedSlot> ListSlots() =>
        ProposedSlot.ListOf(Parts.Count, Parts.Select(static part => new ProposedSlot(part.Slot, part.Lead.Ballot)));

    private static async Task<LocalWrite> InTimeAsync(Task<LocalWrite> drafting, Deadline deadline, TimerWheel wheel) =>
        await Alarm.EndsBeforeAsync(drafting, deadline, wheel) ? await drafting : LocalWrite.Refused(CopyRefusal.TooLate);

    private static bool Grows(Key key, in ClientWrite write) =>
        write.Value is not null
        && (write.Kind != ValueKind.Collection || write.Packed is { Added.IsEmpty: false })
        && ElementKeys.NameInSlot(key.Span).IsEmpty // a pop has a receipt
        && !QueueKeys.IsBookkeeping(key);

    private void Begin(ProposalServices services, WriteOptions options)
    {
        Name = services.Random.Next() | 1;
        IsVoted = true;
        W = options.W;
        Durability = options.Durability ?? services.Limits.Durability;
    }

    private sealed class BothListeners(ICommitListener first, ICommitListener second) : ICommitListener
    {
        public void Committed(WriteAttempt attempt)
        {
            first.Committed(attempt);
            second.Committed(attempt);
        }

        public void Failed(Exception problem)
        {
            first.Failed(problem);
            second.Failed(problem);
        }
    }
}

/// <summary>A leader's knowledge of whether the records of its <see cref="Proposal"/> can still be chosen.</summary>
internal enum Prospect : byte
{
    /// <summary>No owner was asked to vote for any.</summary>
    NotProposed,

    /// <summary>They are chosen, or this leader or a later one may still have them chosen.</summary>
    MayBeChosen,

    /// <summary>They were proposed, and can never be chosen.</summary>
    NeverChosen,
}

/// <summary>One slot's part of a <see cref="Proposal"/>.</summary>
/// <param name="Lead">The ballot under which the slot was read.</param>
internal record struct ProposalPart(SlotLead Lead)
{
    /// <summary>The slot.</summary>
    public Slot Slot { get; } = Lead.Slot;

    /// <summary>The owners that each step needs, once the proposal has begun.</summary>
    public OwnersNeeded Needed { get; set; }

    /// <summary>True while this node waits for another owner's vote before it casts its own.</summary>
    public bool IsOwnVoteHeld { get; set; }
}

/// <summary>A record that a <see cref="Proposal"/> stores, or has read. <paramref name="Minted"/>: the reading of its new dot.</summary>
internal readonly record struct ProposalEntry(Slot Slot, Key Key, Container Record, HybridTime Minted = default);

/// <summary>The services that <see cref="Proposal"/> uses.</summary>
internal sealed record ProposalServices(NodeRandom Random, Replica Replica, NodeLimits Limits, TimerWheel Wheel, TimeProvider Time);
