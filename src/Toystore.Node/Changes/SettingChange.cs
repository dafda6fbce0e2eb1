using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Changes;

/// <summary>Changes one of the <see cref="ClusterSettings"/> for an operator.</summary>
internal sealed class SettingChange(TopologyAgreement agreement, OperatorDecisions decisions)
{
    /// <summary>Carries out an order to change a setting, or plans it.</summary>
    public async ValueTask<ChangeReport> OrderAsync(ChangeOrder order, Topology last, CancellationToken cancellationToken)
    {
        if (order.Changes is not [{ Setting: { } name, Value: { } word }])
        {
            return Report(isDone: false, "Give a setting and its value, and no other change with them.");
        }

        if (ClusterSetting.All.FirstOrDefault(setting => setting.Name == name) is not { } setting)
        {
            var names = string.Join(" or ", ClusterSetting.All.Select(static setting => setting.Name));
            return Report(isDone: false, $"\"{name}\" is not a setting of the cluster: use {names}.");
        }

        var value = Array.IndexOf(setting.Values, word);
        if (value < 0)
        {
            return Report(isDone: false, $"\"{word}\" is not a value of {name}: use {string.Join(" or ", setting.Values)}.");
        }

        if (last.Level.Number < ClusterLevel.OfOneOrder)
        {
            return Report(
                isDone: false,
                $"The setting {name} needs level {ClusterLevel.OfOneOrder}, and the cluster is at level {last.Level.Number}. "
                    + "Run `toystore cluster upgrade --finish` first."
            );
        }

        if (order.PlanOnly)
        {
            return Report(isDone: true, $"The setting {name} can be set to {word}. Nothing has been changed yet.");
        }

        var what = $"The setting {name} is {word}.";
        switch (await decisions.DecideAsync(what, Change, cancellationToken))
        {
            case null:
                return Report(isDone: false, OperatorDecisions.Undecided);
            case { Problem: { } problem }:
                return Report(isDone: false, problem);
            case var decided:
                await decisions.SpreadAsync(decided.Newest!.Topology.Epoch, cancellationToken);
                return Report(isDone: true, what);
        }

        // A value that the cluster seems to have is decided again: this node may be behind, or an undecided order may still come through.
        TopologyVerdict Change(Edition edition) =>
            setting.Read(edition.Topology.Settings) == value && edition.Topology.Epoch != last.Epoch
                ? TopologyVerdict.Settled.Instance
                : new TopologyVerdict.Next(edition.Topology.With(setting.With(edition.Topology.Settings, value)));

        ChangeReport Report(bool isDone, string summary) => new(isDone, summary, agreement.Epoch.ToString(), order.Changes, null);
    }
}
