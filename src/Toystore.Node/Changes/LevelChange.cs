using System.Globalization;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>
/// Raises the cluster's level, once all members know the new level. There is no way back: before a member stores anything
/// in a format of the new level, it marks its disk, so that an older release refuses the disk.
/// </summary>
/// <remarks>
/// A raise whose outcome is unknown may remain as a vote with one of the acceptors, and any proposer may still complete it. So a topology
/// of the old level is decided after it, before an operator is told that nothing has changed.
/// </remarks>
/// <param name="agreement">The part of this node that has the change agreed on.</param>
/// <param name="view">Returns the levels that the members know; null while the node serves nothing.</param>
/// <param name="time">The clock.</param>
internal sealed class LevelChange(TopologyAgreement agreement, Func<IClusterView?> view, TimeProvider time)
{
    private readonly OperatorDecisions _decisions = new(agreement, time) { ChangesLevel = true };

    /// <summary>Carries out an order to change the level, or plans it.</summary>
    public async ValueTask<ChangeReport> OrderAsync(ChangeOrder order, Topology last, CancellationToken cancellationToken)
    {
        var now = last.Level.Number;
        if (order.Changes is not [{ Level: { } wanted }])
        {
            return Report(false, "Give a level, and no other change with it.");
        }

        if (wanted == now)
        {
            return order.PlanOnly || now == ClusterLevel.Newest
                ? Report(true, $"The cluster is at level {now}.")
                : await StayAsync(now, cancellationToken);
        }

        if (wanted < now)
        {
            return Report(
                false,
                $"The cluster is at level {now} and cannot go back: the previous release may be unable to read what has been stored since."
            );
        }

        if (wanted > ClusterLevel.Newest)
        {
            return Report(false, $"This release of Toystore knows levels up to {ClusterLevel.Newest}. Upgrade the nodes first.");
        }

        wanted = ClusterLevel.Newest; // this release would serve at no level in between
        if (view() is not { } cluster || await cluster.StatusAsync(cancellationToken) is not { } status)
        {
            return Report(false, "The node is starting. Use another node, or try again in a moment.");
        }

        if (ObjectionTo(status, order.Without ?? []) is { } objection)
        {
            return Report(false, objection);
        }

        var brings = ClusterLevel.Brings(now, wanted);
        return order.PlanOnly
            ? Report(
                true,
                $"The cluster can go from level {now} to {wanted}. {brings} After that no node can go back to an earlier release. Nothing has been changed yet."
            )
            : await RaiseAsync(now, wanted, brings, order.Without ?? [], cancellationToken);

        ChangeReport Report(bool isDone, string summary) => new(isDone, summary, last.Epoch.ToString(), order.Changes, null);
    }

    /// <summary>Proposes the newest level, if the members are ready. Returns the reason why it was not raised; null if it was.</summary>
    /// <param name="without">The members that need not be ready.</param>
    /// <param name="cancellationToken">Cancelled when the node stops.</param>
    public async Task<string?> TryRaiseAsync(IReadOnlyList<string> without, CancellationToken cancellationToken)
    {
        var status = await view()!.StatusAsync(cancellationToken);
        if (status.Upgrade is null)
        {
            return null;
        }

        if (ObjectionTo(status, without) is { } objection)
        {
            return objection;
        }

        return await ProposeAsync(status.Level, ClusterLevel.Newest, without, cancellationToken) switch
        {
            { Problem: null } => null,
            { Problem: var problem } => $"{PendingRaise.Opening(status.Level)} {problem}",
            null => $"{PendingRaise.Opening(status.Level)} The acceptors have not agreed on the raise yet: see `toystore topology show`.",
        };
    }

    // Returns null if every member supports the newest level or is left out, and the others are enough to go on.
    private string? ObjectionTo(ClusterStatus status, IReadOnlyList<string> without)
    {
        if (status.Upgrade is not { } upgrade)
        {
            return null;
        }

        var opening = PendingRaise.Opening(status.Level);
        var unready = upgrade.Outdated.Concat(upgrade.Away).ToList();
        if (unready.Except(without).Any())
        {
            return $"{opening} {PendingRaise.NextStep(upgrade.Outdated, upgrade.Away)}";
        }

        var acceptors = Array.ConvertAll(agreement.Newest?.Acceptors.ToArray() ?? [], name => name.Node.ToString());
        var absent = acceptors.Intersect(unready).ToList();
        if (acceptors.Length - absent.Count < Instance.Majority(acceptors.Length))
        {
            return $"{opening} {string.Join(", ", acceptors)} decide on the topology, and a majority of them must support that level. Start or upgrade one of {string.Join(", ", absent)} first. If they are gone for good, see `toystore topology force`.";
        }

        if (unready.Count == 0)
        {
            return null;
        }

        // A member that lacks some of its copies cannot answer in the place of one that is away. One that is still starting
        // cannot say yet what it lacks.
        var refilling = status
            .Members.Where(static member => member.Node is { SlotsUnknown: > 0 } or { IsStarting: true })
            .Select(static member => member.Id);
        return !new FirstVoters(agreement.Edition!.Topology, without).CanOpenWithout([.. unready, .. refilling])
            ? $"{opening} Without {string.Join(", ", unready)}, too few nodes are left for the log, or to answer for some keys. Start more of them. If they are gone for good, remove them with the old release first."
            : null;
    }

    private ValueTask<TopologyOutcome?> ProposeAsync(
        int now,
        int wanted,
        IReadOnlyList<string> without,
        CancellationToken cancellationToken
    ) =>
        _decisions.DecideAsync(
            $"The cluster is at level {wanted}. {ClusterLevel.Brings(now, wanted)}",
            edition =>
                edition.Topology.Level.Number >= wanted
                    ? TopologyVerdict.Settled.Instance
                    : new TopologyVerdict.Next(Raised(edition.Topology, wanted, without)),
            cancellationToken
        );

    private static Topology Raised(Topology topology, int wanted, IReadOnlyList<string> without) =>
        topology.RaisedTo(wanted).With(new FirstVoters(topology, without).Electorate);

    private async ValueTask<ChangeReport> RaiseAsync(
        int now,
        int wanted,
        string brings,
        IReadOnlyList<string> without,
        CancellationToken cancellationToken
    )
    {
        var outcome = await ProposeAsync(now, wanted, without, cancellationToken);
        if (outcome is null)
        {
            var stayed = await StayAsync(now, cancellationToken);
            return stayed.Changes[0].Level == wanted
                ? stayed with
                {
                    Done = true,
                }
                : stayed with
                {
                    Done = false,
                    Summary = $"The acceptors did not agree in time. {stayed.Summary}",
                };
        }

        if (outcome.Problem is { } problem)
        {
            return Report(false, problem, now);
        }

        await _decisions.SpreadAsync(outcome.Newest!.Topology.Epoch, cancellationToken);
        return Report(true, $"The cluster is at level {wanted}. {brings} No node can go back to an earlier release.", wanted);
    }

    // Decides a topology of the old level, so that no raise proposed earlier can still be chosen. The timestamp makes each order decide a
    // topology of its own, since another raise may have been proposed after the previous order.
    private async ValueTask<ChangeReport> StayAsync(int now, CancellationToken cancellationToken)
    {
        var what = string.Create(
            CultureInfo.InvariantCulture,
            $"The cluster stays at level {now}, as ordered at {time.GetUtcNow():yyyy-MM-dd HH:mm:ss.fffffff}Z."
        );
        var outcome = await _decisions.DecideAsync(
            what,
            edition =>
                edition.Topology.Level.Number > now
                    ? new TopologyVerdict.Refuse($"The cluster is at level {edition.Topology.Level.Number}.")
                : edition.Tells(agreement.Self, what) ? TopologyVerdict.Settled.Instance
                : new TopologyVerdict.Next(edition.Topology),
            cancellationToken
        );
        var level = outcome?.Newest?.Topology.Level.Number;
        if (level > now)
        {
            return Report(false, $"The cluster is at level {level}. No node can go back to a release that does not know it.", level.Value);
        }

        if (outcome is { Problem: null })
        {
            return Report(
                true,
                $"The cluster stays at level {now}, and every node can still go back to its old release. Nodes of this release raise the level as soon as all members answer.",
                now
            );
        }

        return Report(
            false,
            $"{outcome?.Problem} The level may still be raised. Do not start an older release on any node until `toystore cluster upgrade --cancel` or `--finish` has succeeded. `toystore topology show` lists the acceptors that are down.".Trim(),
            now
        );
    }

    private ChangeReport Report(bool isDone, string summary, int level) =>
        new(isDone, summary, agreement.Epoch.ToString(), [new ClusterChange("level") { Level = level }], null);
}
