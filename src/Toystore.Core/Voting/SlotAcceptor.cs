namespace Toystore.Core.Voting;

/// <summary>
/// An owner's promise and latest vote in one slot: a Paxos acceptor for one proposal after the other (docs/protocols/atomic.md, rules 1, 3
/// and 4). The caller stores the state before it answers.
/// </summary>
/// <remarks>
/// A vote stays beside the data, and is dropped once a quorum has stored its records. Only its ballot is remembered then. Without that, an
/// old vote at a third owner could be recovered after later operations.
/// </remarks>
internal struct SlotAcceptor
{
    private (SlotBallot Ballot, ulong Number) _finished; // the notice may arrive before the vote is on the disk

    /// <summary>The highest ballot that was promised or voted under.</summary>
    public SlotBallot Promise { get; private set; }

    /// <summary>The latest vote.</summary>
    public SlotVote Vote { get; private set; }

    /// <summary>True unless a higher ballot was promised. <paramref name="fence"/>: ballots with numbers up to this are void.</summary>
    public readonly bool Admits(SlotBallot ballot, ulong fence) => ballot >= Promise && ballot.Number > fence;

    /// <summary>True if this owner was told to drop a vote, which another owner may still have.</summary>
    public readonly bool HasFinished(SlotVote vote) => vote.Ballot == _finished.Ballot && vote.Number <= _finished.Number;

    /// <summary>Promises a ballot, unless it is too low.</summary>
    public bool TryPromise(SlotBallot ballot, ulong fence)
    {
        if (!Admits(ballot, fence))
        {
            return false;
        }

        Promise = ballot;
        return true;
    }

    /// <summary>Casts a vote, unless its ballot is too low, or a later proposal of the same ballot is open.</summary>
    public bool TryVote(SlotVote vote, ulong fence)
    {
        if ((Vote.Ballot == vote.Ballot && Vote.Number > vote.Number) || !TryPromise(vote.Ballot, fence))
        {
            return false;
        }

        Vote = vote;
        Finish(_finished.Ballot, _finished.Number);
        return true;
    }

    /// <summary>Drops the vote, if it is for this proposal or an earlier one of its ballot: a quorum has stored their records.</summary>
    public void Finish(SlotBallot ballot, ulong number)
    {
        if ((ballot, number).CompareTo(_finished) > 0)
        {
            _finished = (ballot, number);
        }

        if (Vote.Ballot == ballot && Vote.Number <= number)
        {
            Vote = new SlotVote(ballot, 0, null);
        }
    }

    /// <summary>Takes a vote from the disk or from another owner, if it is the later one.</summary>
    public void Adopt(SlotVote vote)
    {
        Vote = SlotVote.Later(Vote, vote);
        if (Vote.Ballot > Promise)
        {
            Promise = Vote.Ballot;
        }
    }

    /// <summary>
    /// Forgets an open vote of a slot that has other owners now. Its ballot goes too, or it would hide an earlier vote that was chosen.
    /// <paramref name="dropped"/>: the ballot of the last vote that was dropped.
    /// </summary>
    public void Forget(SlotBallot dropped) => Vote = new SlotVote(dropped, 0, null);
}
