using Toystore.Core;
using Toystore.Node.Runtime;

namespace Toystore.Node;

/// <summary>Answers the questions of operators about the cluster, and takes their orders.</summary>
public sealed partial class ToystoreNode
{
    private IClusterView View => Node.View ?? Waiting;

    private IClusterInspection Inspection => Running?.Inspection ?? Waiting;

    private IClusterKeys Keys => (IClusterKeys?)Running?.Keys ?? Waiting;

    private WaitingView Waiting => new(Node, WhyNotRunning);

    /// <inheritdoc/>
    public ValueTask<ClusterStatus> StatusAsync(CancellationToken cancellationToken = default) =>
        View.StatusAsync(cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<RingStatus> RingAsync(CancellationToken cancellationToken = default) => View.RingAsync(cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<RepairReport> RepairAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        View.RepairAsync(slot, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<RepairReport> RepairNowAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        View.RepairNowAsync(slot, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<HintsReport> HintsAsync(CancellationToken cancellationToken = default) =>
        View.HintsAsync(cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<KeyPlacement> PlacementAsync(Key key, CancellationToken cancellationToken = default) =>
        View.PlacementAsync(key, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<HistoryReport> HistoryAsync(TimeSpan last, CancellationToken cancellationToken = default) =>
        Inspection.HistoryAsync(last, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<CopiesReport> CopiesAsync(Key key, CancellationToken cancellationToken = default) =>
        Inspection.CopiesAsync(key, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<TopologyReport> TopologyAsync(CancellationToken cancellationToken = default) =>
        Node.ClusterTopology.TopologyAsync(cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<TopologyHistory> TopologyHistoryAsync(CancellationToken cancellationToken = default) =>
        Node.ClusterTopology.TopologyHistoryAsync(cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<ForceReport> ForceTopologyAsync(ForceOrder order, CancellationToken cancellationToken = default) =>
        Node.ClusterTopology.ForceTopologyAsync(order, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<ChangeReport> ChangeAsync(ChangeOrder order, CancellationToken cancellationToken = default) =>
        Node.Changes.ChangeAsync(order, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<MovesReport> MovesAsync(CancellationToken cancellationToken = default) =>
        Node.Changes.MovesAsync(cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<KeysReport> KeysAsync(CancellationToken cancellationToken = default) => Keys.KeysAsync(cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<KeysReport> ChangeKeysAsync(KeyChange change, CancellationToken cancellationToken = default) =>
        Keys.ChangeKeysAsync(change, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<UsersReport> UsersAsync(CancellationToken cancellationToken = default) =>
        Users.UsersAsync(cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<UserChangeReport> ChangeUsersAsync(UserOrder order, CancellationToken cancellationToken = default) =>
        Users.ChangeUsersAsync(order, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<RightReport> MayAsync(string user, string right, string? key = null, CancellationToken cancellationToken = default) =>
        Users.MayAsync(user, right, key, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<AuditReport> AuditAsync(AuditQuery query, CancellationToken cancellationToken = default) =>
        Users.AuditAsync(query, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<DrainReport> DrainReportAsync(CancellationToken cancellationToken = default) =>
        new(new DrainReport(Node.Self.ToString(), _isDraining, Node.Engine?.Underway ?? 0, Node.Engine?.Requests ?? 0));

    /// <inheritdoc/>
    public ValueTask<DrainReport> DrainAsync(CancellationToken cancellationToken = default) => SetDraining(true);

    /// <inheritdoc/>
    public ValueTask<DrainReport> ResumeAsync(CancellationToken cancellationToken = default) => SetDraining(false);

    private ValueTask<DrainReport> SetDraining(bool isDraining)
    {
        if (_isDraining != isDraining)
        {
            _isDraining = isDraining;
            Log.Drains(
                _logger,
                Node.Self,
                isDraining ? "is draining: it asks its clients to use other nodes" : "is ready for clients again"
            );
        }

        return DrainReportAsync();
    }
}
