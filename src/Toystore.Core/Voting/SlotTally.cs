using System.Numerics;
using Toystore.Core.Quorum;

namespace Toystore.Core.Voting;

/// <summary>The answers of one slot's owners to a request to vote or to store.</summary>
/// <param name="quorum">The owners that have to agree.</param>
internal struct SlotTally(WriteQuorum quorum)
{
    private WriteQuorum _quorum = quorum;
    private uint _verdicts; // a bit for each verdict that some owner has given

    /// <summary>The number of owners that have not answered.</summary>
    public int Awaited { get; private set; }

    /// <summary>The number of owners that have agreed.</summary>
    public readonly int Agreed => _quorum.Stored;

    /// <summary>True if a quorum has agreed.</summary>
    public readonly bool HasQuorum => _quorum.State == WriteState.Done;

    /// <summary>True if the quorum depends on answers that have not arrived.</summary>
    public readonly bool IsPending => _quorum.State == WriteState.Pending;

    /// <summary>The refusal that explains a failure best; <see cref="VoteVerdict.Unsure"/> if no owner has refused.</summary>
    /// <remarks>An owner that is busy or on another topology will soon count again, so a refill at a third one is not the reason.</remarks>
    public readonly VoteVerdict Reason
    {
        get
        {
            var refusals = _verdicts & ~BitOf(VoteVerdict.Yes);
            if (Has(VoteVerdict.Busy) || Has(VoteVerdict.Overtaken))
            {
                refusals &= ~BitOf(VoteVerdict.Refilling);
            }

            return (VoteVerdict)BitOperations.TrailingZeroCount(refusals | BitOf(VoteVerdict.Unsure));
        }
    }

    /// <summary>True if some owner has given this verdict.</summary>
    public readonly bool Has(VoteVerdict verdict) => (_verdicts & BitOf(verdict)) != 0;

    /// <summary>Adds the owner at a position of the owner list. <paramref name="answer"/>: null if it has not answered.</summary>
    public void Add(int owner, VoteVerdict? answer)
    {
        if (answer is not { } verdict)
        {
            Awaited++;
            return;
        }

        _verdicts |= BitOf(verdict);
        if (verdict == VoteVerdict.Yes)
        {
            _quorum.AddStored(owner);
        }
        else
        {
            _quorum.AddLost(owner); // after a mere refusal, a quorum that is out of reach would wait for the other answers
        }
    }

    private static uint BitOf(VoteVerdict verdict) => 1u << (int)verdict;
}
