using Toystore.Core.Versions;

namespace Toystore.Core.Quorum;

/// <summary>The state of a quorum read.</summary>
internal enum ReadState : byte
{
    /// <summary>Undecided: more owners have to answer.</summary>
    Pending,

    /// <summary>Decided: R owners agree, and <see cref="ReadQuorum.Merged"/>, which they all hold, can be returned to the client.</summary>
    Agreed,

    /// <summary>
    /// Undecided, although R owners answered: it is not clear that they agree, or their data is not here yet. Fetch the containers of the
    /// owners for which <see cref="ReadQuorum.NeedsContainer"/> is true.
    /// </summary>
    NeedsContainers,

    /// <summary>
    /// Merged from the containers of R owners, but some lack what others hold. <see cref="ReadQuorum.Merged"/> is the answer once W owners
    /// hold it: write it back to the owners for which <see cref="ReadQuorum.IsStale"/> is true.
    /// </summary>
    NeedsRepair,

    /// <summary>Failed: fewer than R owners can still answer.</summary>
    Hopeless,
}

/// <summary>
/// The decision of a quorum read (Dynamo §4.5; read repair §5) as a fold over the owners' answers, which may come in any order: no clock,
/// no network, no allocation beyond what merging needs. Owners are positions 0..N-1 in the slot's owner list, N at most 16.
/// </summary>
/// <remarks>
/// One owner is asked for its container, R-1 more for a digest of their live dots. If all agree, the read is decided. Otherwise the
/// containers behind the digests are fetched and merged, and the result is written back to the owners that lack it. An owner that <em>does
/// not know</em> (its disk lost or damaged the record) does not count towards R: its silence about a write proves nothing. Its remaining
/// data is merged all the same, since knowing more does no harm. An owner that has given its container has answered, whatever a second
/// request to it brings.
/// <para>
/// Members that stand in for owners (Dynamo §4.6) have the positions after the owners'. They hold only what owners missed. So a container
/// from a stand-in counts as an answer and is merged, but an empty one is no answer: "there is nothing" takes R owners. A stand-in is never
/// stale, since what it holds is on its way to the owners anyway.
/// </para>
/// </remarks>
internal struct ReadQuorum
{
    private readonly int _owners;
    private readonly int _standIns;
    private readonly int _needed;
    private OwnerSet _gaveContainer;
    private OwnerSet _gaveDigest;
    private OwnerSet _unknowing;
    private OwnerSet _failed;
    private OwnerSet _gaveOnlyDigest; // and failed when they were asked for the container
    private PerOwner<ulong> _digests = new();
    private PerOwner<VersionVector> _contexts = new();

    /// <summary>
    /// Creates a read that needs <paramref name="needed"/> (R) answers from <paramref name="owners"/> (N) owners, or from
    /// <paramref name="standIns"/> members in their place.
    /// </summary>
    public ReadQuorum(int owners, int needed, int standIns = 0)
    {
        Invariant.Require(owners is >= 1 and <= OwnerSet.OwnersMax && needed >= 1 && needed <= owners, "1 <= R <= N <= 16");
        Invariant.Require(standIns >= 0 && owners + standIns <= OwnerSet.OwnersMax, "owners and stand-ins are 16 at most");
        _owners = owners;
        _standIns = standIns;
        _needed = needed;
        Merged = Container.Empty;
    }

    /// <summary>All containers received so far, merged.</summary>
    public Container Merged { get; private set; }

    /// <summary>The number of answers that count towards R.</summary>
    public readonly int Answers => _gaveContainer.Count + _gaveDigest.Count;

    /// <summary>The state of the read.</summary>
    public readonly ReadState State
    {
        get
        {
            if (Answers < _needed)
            {
                return _owners + _standIns - _failed.Count - _unknowing.Count < _needed ? ReadState.Hopeless : ReadState.Pending;
            }

            if (_gaveContainer.Count > 0 && AllHoldMerged())
            {
                return ReadState.Agreed;
            }

            return _gaveDigest.Count > 0 ? ReadState.NeedsContainers : ReadState.NeedsRepair;
        }
    }

    /// <summary>Adds the container of an owner. It replaces an earlier digest.</summary>
    public void AddContainer(int owner, Container container)
    {
        RequireOwner(owner);
        Begin(owner);
        _gaveOnlyDigest.Remove(owner);
        _gaveContainer.Add(owner);
        _digests[owner] = container.Digest;
        _contexts[owner] = container.Context;
        Merged = Merged.Merge(container);
    }

    /// <summary>Adds an owner's digest of its live dots (<see cref="Container.Digest"/>). Changes nothing after its container.</summary>
    public void AddDigest(int owner, ulong digest)
    {
        RequireOwner(owner);
        if (_gaveContainer.Has(owner))
        {
            return;
        }

        Begin(owner);
        _gaveDigest.Add(owner);
        _digests[owner] = digest;
    }

    /// <summary>Adds the answer of an owner that does not know; <paramref name="remains"/> is what it still has.</summary>
    public void AddUnknowing(int owner, Container remains)
    {
        RequireOwner(owner);
        Begin(owner);
        _unknowing.Add(owner);
        Merged = Merged.Merge(remains);
    }

    /// <summary>
    /// Adds the container that a stand-in, at position N or above, holds in place of owners. An empty one counts as a failure.
    /// </summary>
    public void AddStandIn(int standIn, Container container)
    {
        Invariant.Require(standIn >= _owners && standIn < _owners + _standIns, "stand-ins come after the owners");
        if (container.IsEmpty)
        {
            AddFailure(standIn);
            return;
        }

        Begin(standIn);
        _gaveContainer.Add(standIn);
        Merged = Merged.Merge(container);
    }

    /// <summary>The number of answers that come from stand-ins.</summary>
    public readonly int StandIns => (_gaveContainer - OwnerSet.First(_owners)).Count;

    /// <summary>
    /// Notes that an owner could not be asked, or timed out. An earlier digest of it no longer counts, since the data behind it cannot be
    /// fetched. Changes nothing after its container, or after it said that it does not know.
    /// </summary>
    public void AddFailure(int owner)
    {
        if (_gaveContainer.Has(owner) || _unknowing.Has(owner))
        {
            return;
        }

        if (_gaveDigest.Has(owner))
        {
            _gaveOnlyDigest.Add(owner);
        }

        Begin(owner);
        _failed.Add(owner);
    }

    /// <summary>The members that have answered or failed.</summary>
    internal readonly OwnerSet Heard => _gaveContainer | _gaveDigest | _unknowing | _failed;

    /// <summary>The owners that said that they do not know.</summary>
    internal readonly OwnerSet Unknowing => _unknowing;

    /// <summary>True if nothing has been heard from this owner yet.</summary>
    public readonly bool IsAwaited(int owner) => !Heard.Has(owner);

    /// <summary>True if this owner holds other values than <see cref="Merged"/>, and has given only their digest.</summary>
    public readonly bool LacksContainerOf(int owner) =>
        (_gaveDigest.Has(owner) || _gaveOnlyDigest.Has(owner)) && _digests[owner] != Merged.Digest;

    /// <summary>True if this owner knows, and has given its container.</summary>
    public readonly bool HasContainerOf(int owner) => _gaveContainer.Has(owner);

    /// <summary>True if this owner has given only a digest.</summary>
    public readonly bool NeedsContainer(int owner) => _gaveDigest.Has(owner);

    /// <summary>
    /// True if this owner is known to hold exactly the values of <see cref="Merged"/> and, if it gave its container, to have seen every
    /// write that <see cref="Merged"/> has seen, deletes included. (A digest cannot show the latter.)
    /// </summary>
    public readonly bool HoldsMerged(int owner) => HoldsMerged(owner, Merged.Digest);

    /// <summary>True if this owner answered and lacks something of <see cref="Merged"/>, or does not know.</summary>
    public readonly bool IsStale(int owner) => _unknowing.Has(owner) || (_gaveContainer.Has(owner) && !HoldsMerged(owner));

    /// <summary>
    /// True if this owner said that it does not know. Writing <see cref="Merged"/> to it is always right, but the write-back may declare
    /// its record complete again only while <see cref="CanRestore"/> is true.
    /// </summary>
    public readonly bool IsUnknowing(int owner) => _unknowing.Has(owner);

    /// <summary>
    /// True if R owners that know gave their containers, so that <see cref="Merged"/> has seen every completed write and delete (if R + W >
    /// N). Digests are not enough: two owners may hold the same siblings and have seen different ones replaced. An owner restored from one
    /// of them could then accept a value that it had acknowledged as replaced.
    /// </summary>
    public readonly bool CanRestore => (_gaveContainer & OwnerSet.First(_owners)).Count >= _needed;

    private readonly bool HoldsMerged(int owner, ulong merged) =>
        _gaveContainer.Has(owner)
            ? _digests[owner] == merged && _contexts[owner].CoversEntriesOf(Merged.Context)
            : _gaveDigest.Has(owner) && _digests[owner] == merged;

    private readonly bool AllHoldMerged()
    {
        var merged = Merged.Digest;
        for (var owner = 0; owner < _owners; owner++)
        {
            if ((_gaveContainer.Has(owner) || _gaveDigest.Has(owner)) && !HoldsMerged(owner, merged))
            {
                return false;
            }
        }

        return true;
    }

    private readonly void RequireOwner(int owner) => Invariant.Require(owner >= 0 && owner < _owners, "answers come from owners");

    private void Begin(int member)
    {
        Invariant.Require(member >= 0 && member < _owners + _standIns, "answers come from those who were asked");
        _gaveContainer.Remove(member);
        _gaveDigest.Remove(member);
        _unknowing.Remove(member);
        _failed.Remove(member);
    }
}
