using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Changes;

/// <summary>Changes one of the <see cref="ClusterSettings"/> for an operator.</summary>
internal sealed class SettingChange(TopologyAgreement agreement, OperatorDecisions decisions)
{
    /// <summary>Carries out an order to change a setting or the mark of a cache, or plans it.</summary>
    public async ValueTask<ChangeReport> OrderAsync(ChangeOrder order, Topology last, CancellationToken cancellationToken)
    {
        var parsed = order.Changes switch
        {
            [{ What: "set", Setting: { } name, Value: { } word }] => OfSetting(name, word),
            [{ What: "cache" or "uncache" } change] => OfCache(change, last.Settings.Caches),
            var changes when changes.Any(static change => change.What == "set") => new Invalid(
                "Give a setting and its value, and no other change with them."
            ),
            _ => new Invalid("Change one cache at a time, and nothing else with it."),
        };
        if (parsed is not Edit edit)
        {
            return Report(isDone: false, ((Invalid)parsed).Problem);
        }

        if (order.PlanOnly)
        {
            return Change(last) is TopologyVerdict.Refuse(var reason)
                ? Report(isDone: false, reason)
                : Report(isDone: true, $"{edit.Subject} can be {edit.Plan}. Nothing has been changed yet.");
        }

        var what = $"{edit.Subject} is {edit.Result}.";
        switch (await decisions.DecideAsync(what, edition => Change(edition.Topology), cancellationToken))
        {
            case null:
                return Report(isDone: false, OperatorDecisions.Undecided);
            case { Problem: { } problem }:
                return Report(isDone: false, problem);
            case var decided:
                await decisions.SpreadAsync(decided.Newest!.Topology.Epoch, cancellationToken);
                return Report(isDone: true, what);
        }

        // Proposes the value even if the cluster seems to have it: this node may be behind, or an undecided order may still be chosen.
        TopologyVerdict Change(Topology topology)
        {
            var settings = edit.Apply(topology.Settings);
            if (settings.Caches.All.Count > CacheMarks.CountMax)
            {
                return new TopologyVerdict.Refuse($"A cluster has at most {CacheMarks.CountMax} caches. Remove one first.");
            }

            if (settings.Caches.ConflictWith(topology.Regions.LocalPrefixes) is { } conflict)
            {
                return new TopologyVerdict.Refuse(conflict);
            }

            return settings == topology.Settings && topology.Epoch != last.Epoch
                ? TopologyVerdict.Settled.Instance
                : new TopologyVerdict.Next(topology.With(settings));
        }

        ChangeReport Report(bool isDone, string summary) => new(isDone, summary, agreement.Epoch.ToString(), order.Changes, null);
    }

    private static ParsedOrder OfSetting(string name, string word)
    {
        if (ClusterSetting.All.FirstOrDefault(setting => setting.Name == name) is not { } setting)
        {
            var names = string.Join(" or ", ClusterSetting.All.Select(static setting => setting.Name));
            return new Invalid($"\"{name}\" is not a setting of the cluster: use {names}.");
        }

        var value = Array.IndexOf(setting.Values, word);
        return value < 0
            ? new Invalid($"\"{word}\" is not a value of {name}: use {string.Join(" or ", setting.Values)}.")
            : new Edit($"The setting {name}", $"set to {word}", word, settings => setting.With(settings, value));
    }

    private static ParsedOrder OfCache(ClusterChange change, CacheMarks marks)
    {
        // An empty variable in a script must not turn all of database 0 into a cache.
        if (change is { Database: null, Prefix: null or "" })
        {
            return new Invalid("Name the cache by a database, a prefix, or both.");
        }

        var removes = change.What == "uncache";
        var mark = new CacheMark(change.Database ?? 0, change.Prefix ?? "", removes ? CacheMark.BytesMin : change.BytesMax ?? 0);
        if (mark.Problem is { } problem)
        {
            return new Invalid(problem);
        }

        var subject = $"The cache of {mark}";
        if (removes)
        {
            var result = marks.All.Any(mark.HasKeysOf) ? "no longer marked" : "not marked, so nothing has changed";
            var rest = marks.All.LastOrDefault(other => other.Encloses(mark)) is { } outer
                ? $". Its keys belong to the cache of {outer}, which may evict them"
                : "";
            return new Edit(subject, $"unmarked{rest}", result + rest, settings =>
                settings with
                {
                    Caches = settings.Caches.Without(mark),
                }
            );
        }

        if (mark.Prefix.EndsWith('*'))
        {
            return new Invalid("A prefix is not a pattern: leave out the * at its end.");
        }

        var limited = $"limited to {Figures.Bytes(mark.BytesMax)}. Beyond that, its least recently used keys are deleted";
        return new Edit(subject, limited, limited, settings => settings with { Caches = settings.Caches.With(mark) });
    }

    // An order is parsed into either a problem or an edit of the settings.
    private abstract record ParsedOrder;

    private sealed record Invalid(string Problem) : ParsedOrder;

    // Reports say "Subject can be Plan" or "Subject is Result".
    private sealed record Edit(string Subject, string Plan, string Result, Func<ClusterSettings, ClusterSettings> Apply) : ParsedOrder;
}
