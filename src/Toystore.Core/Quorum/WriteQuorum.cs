namespace Toystore.Core.Quorum;

/// <summary>The state of a quorum write.</summary>
internal enum WriteState : byte
{
    /// <summary>Undecided: more owners have to answer.</summary>
    Pending,

    /// <summary>Successful: W owners, or stand-ins for unreachable owners, hold the write durably.</summary>
    Done,

    /// <summary>
    /// Failed: W owners cannot be reached, and every member refused before storing anything. The write did not happen and will not.
    /// </summary>
    NotDone,

    /// <summary>Unclear: W owners cannot be reached, but some member holds the write, or may hold it. The write may still spread.</summary>
    Unknown,
}

/// <summary>
/// The decision of a quorum write (Dynamo §4.5) as a fold over the owners' answers, which may come in any order. Owners are positions
/// 0..N-1 in the slot's owner list, N at most 16; while a slot moves, positions 0..31 in the list of its old and new owners.
/// </summary>
/// <remarks>
/// A write may be sent to an owner more than once, so an owner may answer more than once: stored outweighs lost, and lost outweighs
/// refused. The refusal of a second copy says nothing about the first.
/// <para>
/// Another member may stand in for an owner (Dynamo §4.6). Its copy counts towards W only if the owner cannot be reached, and only while
/// fewer than W owners can be: otherwise a reader that asks N - W + 1 owners for acknowledged writes could miss this one. An owner and its
/// stand-ins count once together, so W copies are always on W members: no member stands in for two owners of one write, and the
/// coordinator's own hint is not a stand-in's copy. The sender has to ensure that.
/// </para>
/// <para>
/// While a slot moves, a write needs W of the old owners <em>and</em> W of the new ones, each set with its own W (docs/protocols/moves.md,
/// rule 6). An owner in both sets counts in both, and a stand-in counts where its owner would.
/// </para>
/// </remarks>
internal struct WriteQuorum
{
    private readonly OwnerSet _first;
    private readonly OwnerSet _second; // the new owners, while a slot moves
    private readonly int _neededOfFirst;
    private readonly int _neededOfSecond;
    private OwnerSet _stored;
    private OwnerSet _refused;
    private OwnerSet _lost;
    private OwnerSet _unreachable;
    private OwnerSet _failed; // refused, lost or unreachable before they stored the write
    private OwnerSet _standInAsked;
    private OwnerSet _standInStored;
    private OwnerSet _standInLost;

    /// <summary>Creates a write that needs <paramref name="needed"/> (W) of <paramref name="owners"/> (N) owners.</summary>
    public WriteQuorum(int owners, int needed)
    {
        Invariant.Require(owners is >= 1 and <= OwnerSet.OwnersMax && needed >= 1 && needed <= owners, "1 <= W <= N <= 16");
        _first = OwnerSet.First(owners);
        _neededOfFirst = needed;
    }

    /// <summary>
    /// Creates a write to a slot that moves: it needs <paramref name="needed"/> of the old owners, and <paramref name="neededOfGaining"/>
    /// of the new ones. Together they are positions 0 and up, without a gap.
    /// </summary>
    public WriteQuorum(OwnerSet owners, int needed, OwnerSet gaining, int neededOfGaining)
        : this(owners.Count, needed)
    {
        Invariant.Require(
            gaining.Count is >= 1 and <= OwnerSet.OwnersMax && neededOfGaining >= 1 && neededOfGaining <= gaining.Count,
            "1 <= W <= N <= 16, of those that it is to have"
        );
        Invariant.Require(
            ((owners | gaining) - OwnerSet.First((owners | gaining).Count)).Count == 0,
            "the owners of both sets are positions 0 and on"
        );
        _first = owners;
        _second = gaining;
        _neededOfSecond = neededOfGaining;
    }

    /// <summary>The number of members that hold the write: owners, and stand-ins for unreachable owners.</summary>
    public readonly int Stored => Holders.Count;

    /// <summary>The number of these that are stand-ins, whose owners are not known to hold the write.</summary>
    public readonly int StandIns => (Holders - _stored).Count;

    /// <summary>
    /// The state of the write. <see cref="WriteState.Unknown"/> can still become <see cref="WriteState.Done"/>, but only through late
    /// answers after a loss.
    /// </summary>
    public readonly WriteState State
    {
        get
        {
            // Step 9 of a PUT (quorum-requests.md): the answers so far decide.
            var holders = Holders;
            if (AreEnough(holders, _first, _neededOfFirst) && AreEnough(holders, _second, _neededOfSecond))
            {
                return WriteState.Done;
            }

            var awaited = (((_first | _second) - _refused - _lost - _unreachable) | (_standInAsked & _unreachable)) - holders;
            if (((holders | awaited) & _first).Count >= _neededOfFirst && ((holders | awaited) & _second).Count >= _neededOfSecond)
            {
                return WriteState.Pending;
            }

            if ((_stored | _lost | _standInStored | _standInLost).Count > 0)
            {
                return WriteState.Unknown;
            }

            // A stand-in that was asked may still store the write, even if its owner has refused meanwhile and the stand-in no longer
            // counts.
            return (awaited | _standInAsked).Count > 0 ? WriteState.Pending : WriteState.NotDone;
        }
    }

    private readonly bool AreEnough(OwnerSet holders, OwnerSet owners, int needed) =>
        (_stored & owners).Count >= needed || ((owners - _failed).Count < needed && (holders & owners).Count >= needed);

    private readonly OwnerSet Holders => _stored | (_standInStored & _unreachable);

    /// <summary>Notes that an owner holds the write, as durably as requested.</summary>
    public void AddStored(int owner)
    {
        RequireOwner(owner);
        _refused.Remove(owner);
        _lost.Remove(owner);
        _stored.Add(owner);
    }

    /// <summary>Notes that an owner refused, and so does not hold the write.</summary>
    public void AddRefused(int owner)
    {
        RequireOwner(owner);
        if (IsAwaited(owner))
        {
            _refused.Add(owner);
            _failed.Add(owner);
        }
    }

    /// <summary>
    /// Notes that an owner is dead, or cannot be reached: a message sent now cannot arrive, but an earlier one may have. From now on a
    /// stand-in counts in its place.
    /// </summary>
    public void AddUnreachable(int owner)
    {
        RequireOwner(owner);
        _unreachable.Add(owner);
        if (!_stored.Has(owner))
        {
            _failed.Add(owner);
        }
    }

    /// <summary>Notes that an owner was sent the write and timed out, or failed midway: it may hold the write.</summary>
    public void AddLost(int owner)
    {
        RequireOwner(owner);
        if (!_stored.Has(owner))
        {
            _refused.Remove(owner);
            _lost.Add(owner);
            _failed.Add(owner);
        }
    }

    /// <summary>
    /// Stops waiting for the owners that have not answered yet: stand-ins are enough from now on. Late answers still count.
    /// </summary>
    public void GiveUpWaiting() => _failed |= (_first | _second) - _stored;

    /// <summary>Notes that a member was asked to stand in for an owner; perhaps another one, after the first refused.</summary>
    public void AddStandInAsked(int owner)
    {
        RequireOwner(owner);
        _standInAsked.Add(owner);
    }

    /// <summary>Notes that the stand-in holds the write, as durably as requested.</summary>
    public void AddStandInStored(int owner)
    {
        RequireOwner(owner);
        _standInAsked.Remove(owner);
        _standInStored.Add(owner);
    }

    /// <summary>Notes that the stand-in refused, or could not be reached: it does not hold the write.</summary>
    public void AddStandInRefused(int owner)
    {
        RequireOwner(owner);
        _standInAsked.Remove(owner);
    }

    /// <summary>Notes that the stand-in may hold the write.</summary>
    public void AddStandInLost(int owner)
    {
        RequireOwner(owner);
        _standInAsked.Remove(owner);
        _standInLost.Add(owner);
    }

    /// <summary>True if nothing has been heard from this owner yet.</summary>
    public readonly bool IsAwaited(int owner) =>
        !_stored.Has(owner) && !_refused.Has(owner) && !_lost.Has(owner) && !_unreachable.Has(owner);

    /// <summary>True if this owner holds the write.</summary>
    public readonly bool IsStored(int owner) => _stored.Has(owner);

    private readonly void RequireOwner(int owner) =>
        Invariant.Require(owner >= 0 && owner < (_first | _second).Count, "answers come from owners");
}
