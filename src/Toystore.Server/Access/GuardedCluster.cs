using Microsoft.Extensions.DependencyInjection;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Node;
using Toystore.Node.Access;

namespace Toystore.Server.Access;

/// <summary>
/// Checks a caller's rights for the operator interfaces, on behalf of HTTP routes and the console. Every call is checked, and throws
/// <see cref="NotAllowedException"/> if refused. Changes are written to the audit log before they are made.
/// </summary>
/// <param name="cluster">The wrapped interfaces. Do not call the methods of one that is null.</param>
/// <param name="caller">The caller.</param>
internal sealed class GuardedCluster(ClusterServices cluster, Caller caller)
    : IClusterView,
        IClusterInspection,
        IClusterKeys,
        IClusterTopology,
        IClusterChanges,
        IClusterAccess,
        INodeDrain
{
    /// <summary>The right to see the state of the cluster.</summary>
    public static readonly Right Info = Rights.Of("info");

    /// <summary>The right to see where a key is, and what each of its owners holds.</summary>
    public static readonly Right Copies = Rights.Of("toy|copies");

    /// <summary>The right to change members, and to repair and drain them.</summary>
    public static readonly Right Change = Rights.Of("toy|cluster");

    /// <summary>The right to see users.</summary>
    public static readonly Right ListUsers = Rights.Of("acl|list");

    /// <summary>The right to add and change users.</summary>
    public static readonly Right SetUser = Rights.Of("acl|setuser");

    /// <summary>The right to remove users.</summary>
    public static readonly Right RemoveUser = Rights.Of("acl|deluser");

    /// <summary>The right to ask what a user may do.</summary>
    public static readonly Right DryRun = Rights.Of("acl|dryrun");

    private static readonly Right Secrets = Rights.Of("toy|secrets");
    private static readonly Right Audit = Rights.Of("toy|audit");

    /// <inheritdoc/>
    public async ValueTask<ClusterStatus> StatusAsync(CancellationToken cancellationToken = default) =>
        await With(Info).View.StatusAsync(cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<RingStatus> RingAsync(CancellationToken cancellationToken = default) =>
        await With(Info).View.RingAsync(cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<HintsReport> HintsAsync(CancellationToken cancellationToken = default) =>
        await With(Info).View.HintsAsync(cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<RepairReport> RepairAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        await With(Info).View.RepairAsync(slot, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<RepairReport> RepairNowAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        OrderAsync(Change, "repair", () => cluster.View.RepairNowAsync(slot, cancellationToken), static _ => true);

    /// <inheritdoc/>
    public async ValueTask<KeyPlacement> PlacementAsync(Key key, CancellationToken cancellationToken = default) =>
        await With(Copies, key).View.PlacementAsync(key, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<HistoryReport> HistoryAsync(TimeSpan last, CancellationToken cancellationToken = default) =>
        await With(Info).Inspection!.HistoryAsync(last, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<CopiesReport> CopiesAsync(Key key, CancellationToken cancellationToken = default) =>
        await With(Copies, key).Inspection!.CopiesAsync(key, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<KeysReport> KeysAsync(CancellationToken cancellationToken = default) =>
        await With(Secrets).Keys!.KeysAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask<KeysReport> ChangeKeysAsync(KeyChange change, CancellationToken cancellationToken = default) =>
        OrderAsync(
            Secrets,
            $"{(change.Step is "add" or "use" or "remove" ? change.Step : "change")} a key of the gossip",
            () => cluster.Keys!.ChangeKeysAsync(change, cancellationToken),
            static report => report.Done
        );

    /// <summary>
    /// Returns the cluster keys in Base64, the one in use first, for a node that joins. Their holder can do everything, so the caller must
    /// have shown a credential, even where clients need none.
    /// </summary>
    public async ValueTask<string[]> ExportKeysAsync()
    {
        var ring = cluster.Node!.KeyRing;
        if (ring.Keys.IsEmpty)
        {
            caller.Require(Info);
            return [];
        }

        if (!caller.Identity.IsProved)
        {
            throw new NotAllowedException("The cluster keys go only to a client that shows the token, or logs in as an admin.");
        }

        string[] keys = [.. ring.Keys.Select(static key => Convert.ToBase64String(key.Secret))];
        return await OrderAsync(Secrets, "give the cluster keys to a joining node", () => ValueTask.FromResult(keys), static _ => true);
    }

    /// <inheritdoc/>
    public async ValueTask<TopologyReport> TopologyAsync(CancellationToken cancellationToken = default) =>
        await With(Info).Topology!.TopologyAsync(cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<TopologyHistory> TopologyHistoryAsync(CancellationToken cancellationToken = default) =>
        await With(Info).Topology!.TopologyHistoryAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ForceReport> ForceTopologyAsync(ForceOrder order, CancellationToken cancellationToken = default) =>
        OrderAsync(
            Change,
            $"force the topology {order.Epoch}",
            () => cluster.Topology!.ForceTopologyAsync(order, cancellationToken),
            static report => report.Done
        );

    /// <inheritdoc/>
    public async ValueTask<ChangeReport> ChangeAsync(ChangeOrder order, CancellationToken cancellationToken = default) =>
        order.PlanOnly
            ? await With(Change).Changes!.ChangeAsync(order, cancellationToken)
            : await OrderAsync(
                Change,
                string.Join(", ", order.Changes.Select(AuditTextOf)),
                () => cluster.Changes!.ChangeAsync(order, cancellationToken),
                static report => report.Done
            );

    /// <inheritdoc/>
    public async ValueTask<MovesReport> MovesAsync(CancellationToken cancellationToken = default) =>
        await With(Info).Changes!.MovesAsync(cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<DrainReport> DrainReportAsync(CancellationToken cancellationToken = default) =>
        await With(Info).Drain!.DrainReportAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask<DrainReport> DrainAsync(CancellationToken cancellationToken = default) =>
        OrderAsync(Change, "drain", () => cluster.Drain!.DrainAsync(cancellationToken), static _ => true);

    /// <inheritdoc/>
    public ValueTask<DrainReport> ResumeAsync(CancellationToken cancellationToken = default) =>
        OrderAsync(Change, "resume", () => cluster.Drain!.ResumeAsync(cancellationToken), static _ => true);

    /// <inheritdoc/>
    public async ValueTask<UsersReport> UsersAsync(CancellationToken cancellationToken = default) =>
        await With(ListUsers).Node!.UsersAsync(cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<UserChangeReport> ChangeUsersAsync(UserOrder order, CancellationToken cancellationToken = default)
    {
        foreach (var right in order.Changes.Select(static change => change.Rules is null ? RemoveUser : SetUser).Distinct())
        {
            caller.Require(right);
        }

        if (order.EndSessions || order.Changes.Count == 0)
        {
            caller.Require(SetUser);
        }

        return await ChangeUsersAsync(cluster.Node!, caller, order, waits: true, cancellationToken);
    }

    /// <summary>Changes users for a caller whose rights were checked (see <see cref="ClusterAccess"/>).</summary>
    public static ValueTask<UserChangeReport> ChangeUsersAsync(
        ToystoreNode node,
        Caller caller,
        UserOrder order,
        bool waits,
        CancellationToken cancellationToken
    ) =>
        !caller.Origin.IsPrivate && order.Changes.Any(ClusterAccess.HasPassword)
            ? new(
                new UserChangeReport(
                    false,
                    "Passwords are only accepted over TLS or on the node's own machine. Others may have read this one, so do not use it. `toystore user add` generates a secret and sends only its hash.",
                    []
                )
            )
            : node.Users.ChangeUsersAsync(order, caller.Entry("", ""), waits, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<RightReport> MayAsync(
        string user,
        string right,
        string? key = null,
        CancellationToken cancellationToken = default
    ) => await With(DryRun).Node!.MayAsync(user, right, key, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<AuditReport> AuditAsync(AuditQuery query, CancellationToken cancellationToken = default) =>
        await With(Audit).Node!.AuditAsync(query, cancellationToken);

    private static string AuditTextOf(ClusterChange change)
    {
        var details = change.What switch
        {
            "set" => $"{change.Setting} {change.Value}",
            "cache" or "uncache" => $"{change.Database ?? 0}/{change.Prefix} {change.BytesMax}",
            "add-region" or "remove-region" => $"{change.Region}{(change.Witness ? " witness" : "")}{(change.Lost ? " lost" : "")}",
            "voters" => string.Join(' ', change.Regions ?? []),
            "local" or "global" => change.Prefix,
            _ => change.Node,
        };
        return $"{change.What} {details}".TrimEnd();
    }

    private ClusterServices With(Right right)
    {
        caller.Require(right);
        return cluster;
    }

    private ClusterServices With(Right right, Key key)
    {
        caller.Require(right, key.Span, KeyUse.Read);
        return cluster;
    }

    private async ValueTask<T> OrderAsync<T>(Right right, string what, Func<ValueTask<T>> change, Func<T, bool> isDone)
    {
        caller.Require(right);
        var entry = caller.Entry(right.Name, "ordered") with { Detail = what };
        var outcome = "failed";
        try
        {
            var report = await caller.KeepAsync(entry) ? await change() : throw NotAllowedException.Unlogged();
            if (isDone(report))
            {
                outcome = "done";
            }

            return report;
        }
        finally
        {
            caller.Log(entry with { Outcome = outcome });
        }
    }
}

/// <summary>The operator interfaces that an application has registered. All but the first may be null.</summary>
internal sealed record ClusterServices(
    IClusterView View,
    IClusterKeys? Keys,
    IClusterTopology? Topology,
    IClusterChanges? Changes,
    IClusterInspection? Inspection,
    INodeDrain? Drain,
    ToystoreNode? Node
)
{
    /// <summary>Resolves the interfaces from an application's services.</summary>
    public static ClusterServices Of(IServiceProvider services) =>
        new(
            services.GetRequiredService<IClusterView>(),
            services.GetService<IClusterKeys>(),
            services.GetService<IClusterTopology>(),
            services.GetService<IClusterChanges>(),
            services.GetService<IClusterInspection>(),
            services.GetService<INodeDrain>(),
            services.GetService<ToystoreNode>()
        );
}
