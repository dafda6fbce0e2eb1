using Toystore.Core;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// Tracks the notices and the owners' verdicts for one plain write or read repair that respects holds. <see cref="PlainOrder"/> explains
/// these terms.
/// </summary>
/// <param name="services">The node's services that it uses.</param>
/// <param name="cluster">The topology under which the notices are left.</param>
/// <param name="place">The key.</param>
/// <param name="began">The timestamp before any owner was asked.</param>
internal sealed class OrderedWrite(OrderedWriteServices services, ClusterSnapshot cluster, StoreKey place, long began)
{
    private readonly List<NodeId> _witnesses = []; // the owners that have said yes; guards itself

    /// <summary>The conditions under which the write may fall back.</summary>
    public required WriteOrder Order { get; init; }

    /// <summary>The identifier of the notices that the write leaves at owners.</summary>
    public ulong Notice { get; init; } = PlainOrder.NoNotice;

    /// <summary>The W that the client has asked for; null for the cluster's.</summary>
    public int? W { get; init; }

    /// <summary>
    /// The owners whose notices may count. An answer that came too late for the write's dot may have had a higher one, so its owner is not
    /// among them.
    /// </summary>
    public OwnerSet Noticed { get; set; }

    /// <summary>The function that gives an owner's verdict on the write's try in a batch; null if there was no such try.</summary>
    public Func<NodeId, CopyCounts>? FirstVerdictOf { get; init; }

    /// <summary>True once the write is on its way to the owners, where it ends its notices.</summary>
    public bool IsSent { get; set; }

    /// <inheritdoc cref="PlainOrder.IsPrompt"/>
    public bool IsPrompt => PlainOrder.IsPrompt(began, services.Limits, services.Time);

    private HoldWatch Watch { get; } = services.Replica.Holds.Watch(place.Slot);

    /// <summary>Returns the notice to send with the write to an owner.</summary>
    public ulong NoticeAt(NodeId owner)
    {
        var position = cluster.Ring.Owners(place.Slot).IndexOf(owner);
        return position >= 0 && Noticed.Has(position) ? Notice : PlainOrder.NoNotice;
    }

    /// <summary>
    /// Takes an owner's verdict, and returns true if its copy counts. A write that is sent again finds no notice, so a yes is remembered.
    /// </summary>
    public bool AddVerdict(NodeId owner, CopyCounts verdict)
    {
        lock (_witnesses)
        {
            if (verdict == CopyCounts.Yes || FirstVerdictOf?.Invoke(owner) == CopyCounts.Yes)
            {
                _witnesses.Add(owner);
            }

            return _witnesses.Contains(owner) || verdict.IsEnough(IsPrompt);
        }
    }

    /// <summary>Ends this node's notice, and returns the verdict on its copy. See <see cref="PlainOrder.Judge"/>.</summary>
    public CopyCounts JudgeHere(bool isLast) => services.Replica.Holds.Judge(place, NoticeAt(cluster.Self), Watch, isLast);

    /// <summary>Withdraws the notices at some owners, and does not wait for their answers.</summary>
    public void Withdraw(OwnerSet positions)
    {
        var owners = cluster.Ring.Owners(place.Slot);
        for (var position = 0; position < owners.Length; position++)
        {
            if (positions.Has(position))
            {
                _ = WithdrawAsync(owners[position]);
            }
        }
    }

    private async Unawaited WithdrawAsync(NodeId owner)
    {
        if (owner == cluster.Self)
        {
            services.Replica.Holds.EndNotice(place, Notice);
            return;
        }

        var request = new PeerRequest.Withdraw(place.Key, Notice);
        var deadline = Deadline.After(services.Limits.Timeout, services.Time);
        await services.Peers.CallAsync(owner, cluster.EpochOf(place.Slot), request, deadline, CancellationToken.None);
    }
}

/// <summary>The services that every <see cref="OrderedWrite"/> of a node uses.</summary>
internal sealed record OrderedWriteServices(IPeers Peers, Replica Replica, NodeLimits Limits, TimeProvider Time);
