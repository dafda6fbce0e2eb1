using Toystore.Core.Placement;

namespace Toystore.Core.Voting;

/// <summary>
/// A ballot that a quorum has promised, in the hands of the one process that may use it (docs/protocols/atomic.md, rules 4 and 6 to 8). Its
/// first proposal is the recovery; it runs no operation before that has ended.
/// </summary>
/// <param name="slot">The slot.</param>
/// <param name="ballot">The ballot.</param>
/// <param name="found">The latest vote that the promises have shown; null if another node has recovered the slot under this ballot.</param>
/// <param name="number">The number of the last proposal under the ballot.</param>
internal sealed class SlotLead(Slot slot, SlotBallot ballot, SlotVote? found, ulong number = 0)
{
    private int _isProposing;
    private ulong? _recovered; // the name of the proposal that the recovery has completed; null if it has completed none

    /// <summary>The slot.</summary>
    public Slot Slot => slot;

    /// <summary>The ballot.</summary>
    public SlotBallot Ballot => ballot;

    /// <summary>The latest vote that the promises have shown. Its records are let go once the slot is recovered.</summary>
    public SlotVote? Found { get; private set; } = found;

    /// <summary>The number of the last proposal.</summary>
    public ulong Number { get; private set; } = number;

    /// <summary>True once the first proposal is finished.</summary>
    public bool IsRecovered { get; private set; } = found is null;

    /// <summary>True once a proposal has failed, or the ballot was given up or lent.</summary>
    public bool HasEnded
    {
        get => Volatile.Read(ref field);
        private set => Interlocked.Exchange(ref field, value);
    }

    /// <summary>True if no proposal is under way.</summary>
    public bool IsIdle => Volatile.Read(ref _isProposing) == 0;

    /// <summary>True if the next round has to read with a quorum, since this node's copies have differed from the others.</summary>
    public bool MustRead { get; set; }

    /// <summary>The timestamp at which a quorum first confirmed the ballot to this process; the highest one until then.</summary>
    public long FirstConfirmed { get; private set; } = long.MaxValue;

    /// <summary>The timestamp at which a quorum last confirmed the ballot to this process; the lowest one until then.</summary>
    public long LastConfirmed { get; private set; } = long.MinValue;

    /// <summary>The timestamp at which the slot's recovery was first left to another owner; null if it never was.</summary>
    public long? LeftToOtherAt { get; set; }

    /// <summary>True once a quorum has confirmed the ballot to this process.</summary>
    public bool WasConfirmed => LastConfirmed != long.MinValue;

    /// <summary>The slots of the open vote that has to be recovered, if it has several; otherwise none.</summary>
    public Entries<ProposedSlot> SlotsToRecover => !IsRecovered && Found?.Open is { Name: > 0 } open ? open.Slots : default;

    /// <summary>
    /// Decides how this slot is recovered. <paramref name="leadOf"/>: the lead of another slot; null if there is none. Returns the leads
    /// whose votes are proposed again, or none if this slot gets an empty proposal. Returns null if that cannot be told without more leads.
    /// </summary>
    public SlotLead[]? PlanRecovery(Func<Slot, SlotLead?> leadOf)
    {
        if (Found?.Open is not { Name: > 0 } open)
        {
            return [];
        }

        var leads = new List<SlotLead> { this };
        var areAll = true;
        foreach (var (other, proposedUnder) in open.Slots)
        {
            if (other == slot)
            {
                continue;
            }

            // Only promises that were made after the proposal show what became of it.
            if (leadOf(other) is not { } lead || lead.Ballot <= proposedUnder)
            {
                areAll = false;
            }
            else if (lead.IsRecovered || lead.Found?.Open?.Name != open.Name)
            {
                return []; // it was never chosen, or it is completely stored
            }
            else
            {
                leads.Add(lead);
            }
        }

        return areAll ? [.. leads] : null;
    }

    /// <summary>Returns what the recovery of this slot shows of an earlier proposal of this process.</summary>
    public ProposalFate FateOf(ulong name, SlotBallot proposedUnder) =>
        !IsRecovered || ballot <= proposedUnder || Found is not { } latest ? ProposalFate.Unknown
        : _recovered == name ? ProposalFate.Stored
        : latest.Open?.Name != name && latest.Ballot <= proposedUnder ? ProposalFate.NeverChosen
        : ProposalFate.Unknown;

    /// <summary>
    /// Begins the next proposal. Returns false if one is under way or the ballot has ended, and for a recovery if another thread has
    /// recovered the slot since it was planned.
    /// </summary>
    public bool TryPropose(bool isRecovery = false)
    {
        if (Interlocked.Exchange(ref _isProposing, 1) == 1)
        {
            return false;
        }

        // In this order, so that a lender that ends the ballot and then finds it idle has not missed a proposal (rule 7).
        if (HasEnded || (isRecovery && IsRecovered))
        {
            Withdraw();
            return false;
        }

        Number++;
        return true;
    }

    /// <summary>Notes that a quorum has just accepted the ballot.</summary>
    public void Confirm(long timestamp)
    {
        FirstConfirmed = Math.Min(FirstConfirmed, timestamp);
        LastConfirmed = timestamp;
    }

    /// <summary>Ends a proposal that a quorum has stored.</summary>
    public void Finish(ulong name)
    {
        if (!IsRecovered)
        {
            if (Found is { Open: { } open } vote)
            {
                Found = vote with { Open = open with { Slots = default }, Records = default };
            }

            _recovered = name == ProposalHead.NameOfEmpty ? null : name;
            IsRecovered = true;
        }

        Withdraw();
    }

    /// <summary>Ends a proposal for which no owner has voted.</summary>
    public void Withdraw() => Volatile.Write(ref _isProposing, 0);

    /// <summary>Ends the use of the ballot, for good.</summary>
    public void End() => HasEnded = true;
}

/// <summary>The things that can have become of a proposal that has failed.</summary>
internal enum ProposalFate : byte
{
    /// <summary>Another leader may have completed it.</summary>
    Unknown,

    /// <summary>The recovery has found it, and stored it.</summary>
    Stored,

    /// <summary>The proposal was not chosen and never will be, so its operations may run again.</summary>
    NeverChosen,
}
