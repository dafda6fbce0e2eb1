using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Quorum;

/// <summary>Keeps asking owners for their copies on behalf of a replacing write, after its read has missed the quorum.</summary>
/// <remarks>
/// A read gives up as soon as it cannot get R answers. The write proceeds regardless, and any version that it has not seen survives as a
/// sibling. So every owner matters, including one that is slow, one that lost data but has newer writes, and one that is overloaded or had
/// a read error.
/// </remarks>
/// <param name="services">The node's services that it uses.</param>
/// <param name="cluster">The cluster as the read saw it.</param>
/// <param name="key">The key.</param>
/// <param name="heard">The answers that the read got.</param>
/// <param name="until">The deadline after which the write proceeds with the answers so far.</param>
internal sealed class ExtendedRead(ExtendedReadServices services, ClusterSnapshot cluster, Key key, ReadQuorum heard, Deadline until)
    : AnswerSignal
{
    // The delay between retries doubles from PauseMin up to PauseMax.
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(128);

    private readonly Slot _slot = Slot.Of(key);

    // Guards the fields below.
    private readonly Lock _lock = new();
    private ReadQuorum _fold = heard;
    private int _underway;
    private bool _isOver;
    private Newer _newer;

    /// <summary>
    /// Asks all owners that have not given their containers, until the read's R have, all have answered or are out of reach, or the time is
    /// up. <paramref name="except"/>: owners to leave out. <paramref name="awaitsSuspects"/>: false to leave out those that have not
    /// answered lately, too.
    /// </summary>
    public async ValueTask<(ReadQuorum Heard, Newer Newer)> AskAsync(OwnerSet except, bool awaitsSuspects)
    {
        var before = _fold;
        for (var owner = 0; owner < cluster.Ring.Owners(_slot).Length; owner++)
        {
            var node = cluster.Ring.Owners(_slot)[owner];
            if (
                !before.HasContainerOf(owner)
                && !except.Has(owner)
                && cluster.IsMember(node)
                && (awaitsSuspects || !services.Reach.IsSuspect(node))
            )
            {
                lock (_lock)
                {
                    _underway++;
                }

                _ = AskAsync(owner, node);
            }
        }

        if (!TryEnd())
        {
            services.Wheel.Schedule(this, until);
            while (!TryEnd())
            {
                await WaitAsync();
            }

            services.Wheel.Cancel(this);
        }

        lock (_lock)
        {
            return (_fold, _newer);
        }
    }

    protected internal override void OnDue()
    {
        lock (_lock)
        {
            _isOver = true;
        }

        SignalElsewhere();
    }

    private bool TryEnd()
    {
        lock (_lock)
        {
            return _isOver |= _underway == 0 || _fold.CanRestore || _newer.IsThere;
        }
    }

    private async Unawaited AskAsync(int owner, NodeId node)
    {
        var reply = await AskOnceAsync(node);
        for (var pause = PauseMin; reply is PeerReply.Overloaded or PeerReply.Failed; pause *= 2)
        {
            if (pause > PauseMax)
            {
                pause = PauseMax;
            }

            await Task.Delay(pause, services.Time);
            lock (_lock)
            {
                if (_isOver)
                {
                    return;
                }
            }

            reply = await AskOnceAsync(node);
        }

        lock (_lock)
        {
            _underway--;
            switch (reply)
            {
                case PeerReply.Held { Unknowing: true } held:
                    _fold.AddUnknowing(owner, held.Container);
                    break;
                case PeerReply.Held held:
                    _fold.AddContainer(owner, held.Container);
                    break;
                case PeerReply.StaleEpoch(var theirs) when Newer.Of(cluster, node, theirs) is { IsThere: true } newer:
                    _newer = newer;
                    break;
                default:
                    _fold.AddFailure(owner);
                    break;
            }
        }

        Signal();
    }

    private async ValueTask<PeerReply> AskOnceAsync(NodeId node)
    {
        if (node != cluster.Self)
        {
            return await services.Peers.CallAsync(
                node,
                cluster.EpochOf(_slot),
                new PeerRequest.ReadContainer(key),
                until,
                CancellationToken.None
            );
        }

        var held = await services.Replica.ReadWithoutValuesAsync(key, CancellationToken.None);
        return !services.Cluster.IsSince(_slot, cluster.Topology.SinceOf(_slot)) ? new PeerReply.StaleEpoch(services.Cluster.Now.Epoch)
            : held.Trouble == RecordTrouble.Unreadable ? new PeerReply.Failed(HeldContainer.CannotBeRead)
            : new PeerReply.Held(held.Container, held.Unknowing);
    }
}

/// <summary>The services that every <see cref="ExtendedRead"/> of a node uses.</summary>
internal sealed record ExtendedReadServices(
    CurrentCluster Cluster,
    IPeers Peers,
    Replica Replica,
    Reach Reach,
    TimerWheel Wheel,
    TimeProvider Time
);
