using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Voting;

/// <summary>
/// A round's read of one key that <see cref="DigestReads"/> could not confirm. It asks all owners to hold the key, and then reads it at
/// those that do (docs/protocols/holds.md, rule 1). For one use.
/// </summary>
/// <remarks>
/// A <em>hold</em> keeps plain requests away from a key until the round ends. A <em>notice</em> announces a plain write that is under way,
/// and a new hold waits for it. Owners without the hold must not take part in the read. Say that a SET has notices at B and C, and the
/// round holds at A and B. Only B has waited for the SET, so a read of A and C would miss it.
/// </remarks>
internal sealed class HoldingRead(HoldingReadServices services, ClusterSnapshot cluster, Key key, HoldName hold)
{
    private readonly StoreKey _place = StoreKey.Data(key);
    private readonly BatchCalls _calls = new(services.BatchCallsServices, cluster) { TakesUnverified = true };
    private readonly bool _isOwnUnverified = services.DiskCheck.IsUnverified && cluster.Owns(Slot.Of(key));
    private Task<bool>? _ownHold; // null if this node is no owner

    /// <summary>The number of owners that have just answered another read. If they are enough, late owners are only busy.</summary>
    public int OwnersUp { get; init; }

    private Slot Slot => _place.Slot;

    private OwnerSet Readable => OwnerSet.First(cluster.Ring.Owners(Slot).Length);

    private int ReadsNeeded => DigestReads.HoldersNeeded(cluster, Slot);

    /// <summary>Holds a key at this node. See <see cref="Copies.HeldKeys.HoldAsync"/>.</summary>
    public static ValueTask<bool> HoldHereAsync(HoldingReadServices services, StoreKey place, HoldName hold) =>
        services.Replica.Holds.HoldAsync(place, hold, services.Limits.Timeout / 10, services.Leaders.AreOwnersUp);

    /// <summary>Holds and reads the key. Each step gets a third of the time that is left.</summary>
    public async Task<QuorumReading> RunAsync(Deadline deadline)
    {
        if (services.Reach.TooFew(cluster, Slot, OwnersNeeded.Votes(cluster, Slot), sloppy: false) is not null)
        {
            return Failure();
        }

        if (deadline.HasPassed(services.Time))
        {
            return Failure() with { Transient = Refusals.LateRequest };
        }

        var due = NextStep();
        Ask(due);
        await _calls.UntilAsync(due, CanRead);
        if (CanRead() && ExtraOwners().Count > 0)
        {
            await _calls.UntilAsync(services.ExtraOwner.Due(deadline.Remaining(services.Time)), () => ExtraOwners().Count == 0);
            services.ExtraOwner.GiveUp(cluster.Ring.Owners(Slot), ExtraOwners());
        }

        var holders = Holders();
        if (!IsQuorum(holders))
        {
            return Failure();
        }

        var reading = TryConfirmOwnCopy() ?? await ReadAtAsync(holders, NextStep());
        if (reading.Container is not null || reading.Newer.IsThere)
        {
            return reading;
        }

        // One of the first holders has failed, and a later one may take its place.
        await _calls.UntilAsync(due);
        return Holders().Count > holders.Count ? await ReadAtAsync(Holders(), NextStep()) : reading;

        Deadline NextStep() => Deadline.After(deadline.Remaining(services.Time) / 3, services.Time);
    }

    private void Ask(Deadline due)
    {
        var request = new PeerRequest.HoldKey(key, hold, Fetches: false);
        foreach (var owner in cluster.Ring.AllOwners(Slot))
        {
            if (owner != cluster.Self)
            {
                _calls.Add(owner, Slot, request);
            }
        }

        _calls.Send(due);
        if (cluster.Owns(Slot))
        {
            _ownHold = HoldHereAsync(services, _place, hold).AsTask();
            _calls.Follow(_ownHold);
        }
    }

    // This node's copy is always waited for, since a write is refused if it has missed anything there (atomic.md, rule 11).
    private bool CanRead()
    {
        var knowing = OwnersWith(static reply => reply is PeerReply.HeldDigest { Unknowing: false });
        return _ownHold is null or { IsCompleted: true } && IsQuorum(Holders()) && (knowing & Readable).Count >= ReadsNeeded;
    }

    private bool HasUnverified() => _isOwnUnverified || OwnersWith(static reply => reply is { IsUnverified: true }, own: false).Count > 0;

    // A call that has timed out counts as unanswered, so that its owner is given up.
    private OwnerSet ExtraOwners() =>
        HasUnverified() && (Holders() & Readable).Count <= ReadsNeeded
            ? services.ExtraOwner.Candidates(cluster.Ring.Owners(Slot), OwnersWith(static reply => reply is not (null or PeerReply.Lost)))
            : default;

    private bool IsQuorum(OwnerSet owners) =>
        OwnersNeeded.Votes(cluster, Slot).Missing(owners) == 0 && (owners & Readable).Count >= ReadsNeeded;

    private OwnerSet Holders() => OwnersWith(static reply => reply is PeerReply.HeldDigest);

    // Returns the other owners whose reply `suits`. With `own`, adds this node if it holds the key.
    private OwnerSet OwnersWith(Func<PeerReply?, bool> suits, bool own = true)
    {
        var owners = default(OwnerSet);
        for (var call = 0; call < _calls.Count; call++)
        {
            if (suits(_calls[call].Reply))
            {
                owners.Add(cluster.Ring.AllOwners(Slot).IndexOf(_calls[call].To));
            }
        }

        if (own && _ownHold is { IsCompletedSuccessfully: true, Result: true })
        {
            owners.Add(cluster.PositionOfSelf(Slot));
        }

        return owners;
    }

    // Saves the second round trip if the holders have answered with the digest of this node's copy.
    private QuorumReading? TryConfirmOwnCopy() =>
        _ownHold is { IsCompleted: true }
        && cluster.Ring.IsSettled(Slot)
        && services.Replica.PeekKnown(_place) is { } own
        && services.Cluster.IsSince(Slot, services.Cluster.SinceUnder(cluster, Slot))
        && AreEnoughToConfirm(OwnersWith(reply => reply is PeerReply.HeldDigest { Unknowing: false } other && other.Digest == own.Digest))
            ? new QuorumReading(own, ReadsNeeded, 0, "")
            : null;

    private bool AreEnoughToConfirm(OwnerSet agreeing) => IsQuorum(agreeing) && (!HasUnverified() || agreeing.Count == Holders().Count);

    private async Task<QuorumReading> ReadAtAsync(OwnerSet holders, Deadline due)
    {
        var reading = await services.Reader.ReadAsync(
            cluster,
            key,
            ReadsNeeded,
            sloppy: false,
            due,
            CancellationToken.None,
            without: Readable - holders
        );
        return reading with { IsBehindOwn = false }; // a strict read leaves this node out only if it is no holder
    }

    private QuorumReading Failure()
    {
        var newer = default(Newer);
        for (var call = 0; call < _calls.Count && !newer.IsThere; call++)
        {
            newer = _calls[call].Reply is PeerReply.StaleEpoch(var theirs) ? Newer.Of(cluster, _calls[call].To, theirs) : default;
        }

        var reached = OwnersWith(reply =>
            reply is PeerReply.HeldDigest or PeerReply.Overloaded || (reply is null or PeerReply.Lost && OwnersUp >= ReadsNeeded)
        );
        if (_ownHold is { IsCompleted: false })
        {
            reached.Add(cluster.PositionOfSelf(Slot));
        }

        return new QuorumReading(null, Holders().Count, 0, "too few owners could hold the key")
        {
            Newer = newer,
            Transient =
                IsQuorum(reached) ? Refusals.OwnersOverloaded
                : IsQuorum(MayBeOnlySlow()) ? Refusals.SlowOwners
                : null,
        };
    }

    // Returns the owners that have not failed, and are not known to be out of reach.
    private OwnerSet MayBeOnlySlow()
    {
        var owners = default(OwnerSet);
        var failed = OwnersWith(static reply => reply is PeerReply.Failed or PeerReply.Refused);
        foreach (var (position, owner) in cluster.Ring.AllOwners(Slot).ToArray().Index())
        {
            var hasFailed = owner == cluster.Self ? _ownHold is { IsCompletedSuccessfully: true, Result: false } : failed.Has(position);
            if (!hasFailed && !services.Reach.IsOutOfReach(cluster, owner))
            {
                owners.Add(position);
            }
        }

        return owners;
    }
}

/// <summary>The services that every <see cref="HoldingRead"/> of a node uses.</summary>
internal sealed record HoldingReadServices(
    CurrentCluster Cluster,
    Replica Replica,
    DiskCheck DiskCheck,
    LeaderCalls Leaders,
    Reach Reach,
    ExtraOwner ExtraOwner,
    QuorumReader Reader,
    BatchCallsServices BatchCallsServices,
    NodeLimits Limits,
    TimeProvider Time
);
