namespace Toystore.Core.Voting;

/// <summary>
/// Decides what the owners' answers mean for a proposal (docs/protocols/atomic.md, rules 3, 6 and 8). Add each of its slots, then ask for
/// the next step.
/// </summary>
/// <remarks>
/// Take three owners. After "yes, yes" the proposal is chosen. After "full, full, full" it is refused, and the ballot goes on. After "yes,
/// full, full" it has failed too, but the next leader may find the one vote and complete it, so only a recovery can tell its outcome.
/// </remarks>
/// <param name="isVoted">False if the owners only confirm the ballot.</param>
/// <param name="hasRecords">True if the proposal changes anything.</param>
/// <param name="isRecovery">True for the first proposal of a ballot.</param>
internal struct ProposalTally(bool isVoted, bool hasRecords, bool isRecovery)
{
    private int _slots;
    private int _agreed; // slots that have a quorum
    private int _pending; // slots that may still get one
    private int _unvoted; // slots in which all answers so far are refusals
    private int _refused; // slots in which every owner that was asked has refused

    /// <summary>The number of owners that have agreed in the first slot.</summary>
    public int Copies { get; private set; }

    /// <summary>The refusal that best explains why some slot has no quorum.</summary>
    public VoteVerdict Reason { get; private set; } = VoteVerdict.Unsure;

    /// <summary>
    /// True if a failed vote ends the proposal's ballots (rule 6). They go on if all owners of one slot have refused: no recovery completes
    /// the proposal then, whatever votes it has in its other slots (rule 8).
    /// </summary>
    public readonly bool EndsBallots =>
        isRecovery
        || (isVoted && _refused == 0)
        || Reason is VoteVerdict.Outvoted or VoteVerdict.Overtaken or VoteVerdict.Refilling or >= VoteVerdict.Unreachable;

    /// <summary>True if the operations of a proposal that was never chosen should run again, rather than be refused.</summary>
    public readonly bool MayRunAgain =>
        Reason is VoteVerdict.Outvoted or VoteVerdict.Overtaken or VoteVerdict.Differs or VoteVerdict.TooLow;

    private readonly bool HasQuorums => _agreed == _slots;

    private readonly bool MayGetQuorums => _agreed + _pending == _slots;

    /// <summary>Adds a slot. <paramref name="isOwnVoteHeld"/>: true if the leader waits for another owner's vote before its own.</summary>
    public void Add(in SlotTally slot, bool isOwnVoteHeld = false)
    {
        if (_slots == 0)
        {
            Copies = slot.Agreed;
        }

        _slots++;
        if (slot.HasQuorum)
        {
            _agreed++;
            return;
        }

        _pending += slot.IsPending ? 1 : 0;
        if (slot.Reason < Reason)
        {
            Reason = slot.Reason;
        }

        if (!slot.Has(VoteVerdict.Yes) && !slot.Has(VoteVerdict.Unsure))
        {
            var unasked = isOwnVoteHeld ? 1 : 0;
            _unvoted++;
            _refused += slot.Awaited == unasked ? 1 : 0;
        }
    }

    /// <summary>Returns the step after a request to vote. <paramref name="mayWait"/>: false if no more answers will count.</summary>
    public readonly ProposalStep AfterVoting(bool mayWait)
    {
        if (HasQuorums)
        {
            return hasRecords ? ProposalStep.Chosen : ProposalStep.Stored;
        }

        // A proposal can never be chosen if one of its slots has no vote for it. The last answers are worth waiting for to learn that.
        if (mayWait && _refused == 0 && (MayGetQuorums || (isVoted && _unvoted > 0)))
        {
            return ProposalStep.Wait;
        }

        // A recovery checks no digests, so it cannot confirm the reads of a proposal without records.
        return isRecovery || !hasRecords || _refused > 0 ? ProposalStep.Refused : ProposalStep.Recover;
    }

    /// <summary>Returns the step after a request to store. <paramref name="mayWait"/>: false if no more answers will count.</summary>
    public readonly ProposalStep AfterStoring(bool mayWait) =>
        HasQuorums ? ProposalStep.Stored
        : mayWait && MayGetQuorums ? ProposalStep.Wait
        : isRecovery ? ProposalStep.Refused
        : ProposalStep.Recover;
}

/// <summary>The decisions of a <see cref="ProposalTally"/>.</summary>
internal enum ProposalStep : byte
{
    /// <summary>More answers are needed.</summary>
    Wait,

    /// <summary>A quorum of each slot has voted. The records have to be stored next.</summary>
    Chosen,

    /// <summary>A quorum of each slot holds the records, if there are any. The clients may be answered.</summary>
    Stored,

    /// <summary>The proposal has failed, and the operations that wait for it have had no effect.</summary>
    Refused,

    /// <summary>The proposal has failed, but may still be completed. Only a recovery can tell.</summary>
    Recover,
}
