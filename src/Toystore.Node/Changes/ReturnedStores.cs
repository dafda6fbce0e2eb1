using System.Globalization;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Healing;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Changes;

/// <summary>
/// Offers the stores of former members on this machine to the present owners, one after the other, until the owners have answered for
/// everything. Continues after a restart where it was.
/// </summary>
internal sealed class ReturnedStores(
    IReadOnlyList<FormerStore> stores,
    CurrentCluster cluster,
    IPeers peers,
    Replica replica,
    HealingPace pace,
    TimeProvider time,
    ILogger logger
) : BackgroundLoop
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    /// <summary>Offers a container to all present owners of its key.</summary>
    public async Task<OfferAnswer> OfferAsync(Key key, Container container, CancellationToken cancellationToken)
    {
        var now = cluster.Now.Whole;
        var slot = Slot.Of(key);
        var asked = new List<Task<OfferAnswer>>();
        foreach (var owner in now.Ring.AllOwners(slot).ToArray())
        {
            if (now.IsMember(owner))
            {
                asked.Add(
                    owner == now.Self
                        ? OfferHereAsync(key, container, now.Topology.SinceOf(slot))
                        : OfferToAsync(owner, now.EpochOf(slot), key, container, cancellationToken)
                );
            }
        }

        var isTaken = false;
        var isAnswered = asked.Count > 0;
        foreach (var answering in asked)
        {
            var answer = await answering;
            isTaken |= answer == OfferAnswer.Taken;
            isAnswered &= answer != OfferAnswer.None;
        }

        return !isAnswered ? OfferAnswer.None
            : isTaken ? OfferAnswer.Taken
            : OfferAnswer.SetAside;
    }

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        await Task.Yield();
        foreach (var store in stores)
        {
            logger.Offers(store.Name);
            for (var pause = FirstPause; !await TryAsync(store); pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
            {
                await Task.Delay(pause, time, Stopping);
            }
        }
    }

    // False if something is left to offer.
    private async Task<bool> TryAsync(FormerStore former)
    {
        try
        {
            await using var store = former.Open();
            var offering = new Offering(store, OfferAsync, former.Refused, pace.SpendAsync);
            await offering.LoadAsync(Stopping);
            await offering.GoThroughAsync(Stopping);
            var (taken, setAside, unreadable) = offering.Progress.Tally;
            if (!offering.IsDone)
            {
                logger.HasOffered(offering.Progress.Slots.Count, former.Name, taken, setAside);
                return false;
            }

            var outcome = string.Create(
                CultureInfo.InvariantCulture,
                $"All that a former member had has been offered: {taken} records are with their owners, {setAside} were refused, since they may have been outdated, and {unreadable} could not be read."
            );
            former.Offered(outcome);
            if (setAside + unreadable == 0)
            {
                logger.Offered(outcome, former.Name);
            }
            else
            {
                logger.OfferedInPart(outcome, former.Name);
            }

            return true;
        }
        catch (Exception problem) when (problem is StoreException or IOException or UnauthorizedAccessException)
        {
            logger.CannotOffer(former.Name, problem.Message);
            return false;
        }
    }

    // The offer carries no stamp and names no new write, so the owner checks it like any copy that may be outdated.
    private async Task<OfferAnswer> OfferToAsync(
        NodeId owner,
        Epoch epoch,
        Key key,
        Container container,
        CancellationToken cancellationToken
    )
    {
        var request = new PeerRequest.Store(key, container, Durability.Fsync, TellHigher: false, Completes: false) { IsOffer = true };
        switch (await peers.CallAsync(owner, epoch, request, Deadline.After(WaitTimeout, time), cancellationToken))
        {
            case PeerReply.Stored:
                return OfferAnswer.Taken;
            case PeerReply.Stale:
                return OfferAnswer.SetAside;
            case PeerReply.StaleEpoch(var newer):
                cluster.HeardOf(owner, newer);
                return OfferAnswer.None;
            default:
                return OfferAnswer.None;
        }
    }

    private async Task<OfferAnswer> OfferHereAsync(Key key, Container container, ulong since)
    {
        var local = await replica.MergeAsync(
            key,
            container,
            Durability.Fsync,
            completes: false,
            new Arrival(IsForeign: true, default, 0) { Since = since, IsOffer = true }
        );
        if (local.Refusal == CopyRefusal.Stale)
        {
            return OfferAnswer.SetAside;
        }

        return local.Refusal == CopyRefusal.None && await local.Stored == StoreWrite.Done ? OfferAnswer.Taken : OfferAnswer.None;
    }
}
