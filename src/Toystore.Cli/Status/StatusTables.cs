using System.Globalization;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Toystore.Cli.Status;

/// <summary>Shows a cluster on a terminal: its state in a sentence, its problems, and its members.</summary>
internal static class StatusTables
{
    /// <summary>Returns the whole picture. It has the members' views of each other only if something is wrong.</summary>
    public static IRenderable Of(ClusterStatus status)
    {
        var isWell = status.Healthy && status.Members.All(IsWell);
        return new Rows([
            .. Verdict(status),
            .. status.Layout is { } layout ? (Table[])[Of(layout)] : [],
            Members(status),
            .. isWell ? [] : (Table[])[Gossip(status)],
            .. status.Caches is { } caches ? (Table[])[Of(caches)] : [],
            .. status.Log is { } log ? (Text[])[new($"leader {log.Leader ?? "none"}, voters {string.Join(", ", log.Voters)}")] : [],
            isWell ? new Text($"cluster {status.Cluster}; as {status.Asked} sees it") : Footer(status),
        ]);
    }

    /// <summary>Returns the table of the marked caches.</summary>
    public static Table Of(IReadOnlyList<CacheStatus> caches) =>
        TableOf(
            caches,
            ("cache in db", cache => new Text(Figures.Count(cache.Database))),
            ("prefix", cache => new Text(cache.Prefix.Length == 0 ? "(all keys)" : cache.Prefix)),
            ("size", cache => new Text(Figures.Bytes(cache.Bytes))),
            ("limit", cache => new Text(Figures.Bytes(cache.BytesMax))),
            ("evicted keys", cache => new Text(Figures.Count(cache.Evicted)))
        );

    /// <summary>Returns the table of the regions.</summary>
    public static Table Of(LayoutStatus layout) =>
        TableOf(
            layout.Regions,
            ("region", region => new Text(region.Name)),
            ("role", region => new Text(region.Role)),
            ("members up", region => MembersUp(region)),
            ("votes in slots", region => new Text(Figures.Count(region.VotingSlots))),
            ("lag", region => new Text(region.LagSeconds is { } seconds ? Figures.Duration(seconds) : "-"))
        );

    // Returns the lines above the tables: the state in a sentence, and then everything that needs attention.
    private static List<IRenderable> Verdict(ClusterStatus status)
    {
        var problems = status.Problems ?? [];
        var upgrade = problems.FirstOrDefault(static problem => problem.Kind == ClusterProblem.UnfinishedUpgrade);
        List<IRenderable> lines = [.. status.Members.SelectMany(Remarks).Concat(status.Warnings ?? []).Select(Doubtful)];
        lines.AddRange(problems.Where(problem => problem != upgrade).SelectMany(LinesOf));

        // The summary of a cluster that awaits its upgrade would repeat that problem and its remedy.
        var isWell = status.Healthy && lines.Count == 0;
        lines.InsertRange(0, upgrade is null ? [isWell ? Good(status.Summary) : Doubtful(status.Summary)] : LinesOf(upgrade));

        if (DifferentVersions(status) is { } versions)
        {
            lines.Add(Doubtful($"The nodes run different versions: {versions}."));
        }

        if (HasNoBackupSchedule(status))
        {
            lines.Add(Doubtful("No backups are scheduled."));
            lines.Add(new Text("  Remedy: Start all nodes with --backup-to PLACE, or run `toystore backup PLACE` regularly yourself."));
        }

        return lines;

        static Text[] LinesOf(ClusterProblem problem) => [Doubtful(problem.Summary), new Text($"  Remedy: {problem.Remedy}")];
    }

    // Returns null if all nodes that have answered run one build. Builds of one release are told apart by their commits.
    private static string? DifferentVersions(ClusterStatus status)
    {
        var builds = status.Members.Where(static member => member.Node is not null).GroupBy(static member => member.Node!.Version).ToList();
        if (builds.Count < 2)
        {
            return null;
        }

        var needsCommits = builds.DistinctBy(static build => ReleaseOf(build.Key)).Count() < builds.Count;
        return string.Join(
            ", ",
            builds.Select(build =>
                $"{(needsCommits ? build.Key : ReleaseOf(build.Key))} ({string.Join(", ", build.Select(static member => member.Id))})"
            )
        );

        static string ReleaseOf(string version) => version.Split('+')[0];
    }

    // The nodes do not know of backups that a client makes, so this is a remark, and no problem that scripts would act on.
    private static bool HasNoBackupSchedule(ClusterStatus status)
    {
        var reported = status.Members.Select(static member => member.Node?.Vitals).OfType<NodeVitals>().ToList();
        return reported.Count > 0 && reported.TrueForAll(static vitals => vitals.Backup is null);
    }

    private static bool IsWell(MemberStatus member) =>
        member is { Membership: null or { State: "alive" }, Node.Membership: null or { HealthMultiplier: 1 } } && !Remarks(member).Any();

    private static Text Footer(ClusterStatus status) =>
        new(
            string.Create(
                CultureInfo.InvariantCulture,
                $"cluster {status.Cluster}, epoch {status.Epoch}, N={status.N} R={status.R} W={status.W}, {status.Copies} of {status.N} copies kept{(status.Layout is null ? "" : " in the home region")}; as {status.Asked} sees it"
            )
        );

    // Returns the table with the essentials: whether each member is up, and where.
    private static Table Members(ClusterStatus status)
    {
        (string, Func<MemberStatus, Text>)[] columns =
        [
            ("node", member => new Text(member.Id)),
            ("is", member => HealthOf(member)),
            ("http", member => new Text(member.Http ?? "-")),
            ("redis", member => new Text(member.Redis ?? "-")),
            ("zone", member => new Text(member.Region is null ? member.Zone : $"{member.Region}/{member.Zone}")),
            ("slots", member => new Text(Figures.Count(member.Slots))),
            ("up for", Reported(node => Figures.Duration(node.UptimeSeconds))),
            ("memory", Reported(node => Figures.Bytes(node.ResidentBytes))),
            ("disk free", Reported(node => Figures.Bytes(node.BytesFree))),
        ];
        return status.Members.Any(member => member.Node?.PeerTls is not null)
            ? TableOf(status.Members, [.. columns, ("peer tls", Reported(node => node.PeerTls ?? "none"))])
            : TableOf(status.Members, columns);
    }

    // Returns the table with each member's state by gossip, and the quality of the link to it.
    private static Table Gossip(ClusterStatus status) =>
        TableOf(
            status.Members,
            ("node", member => new Text(member.Id)),
            ("state", member => StateOf(member.Membership?.State)),
            ("for", member => new Text(member.Membership is { } membership ? Figures.Duration(membership.ForSeconds) : "-")),
            ("incarnation", member => new Text(member.Node?.Membership?.Incarnation ?? member.Membership?.Incarnation ?? "-")),
            ("says", member => new Text(member.Membership?.By ?? "-")),
            ("alive for", member => Agreement(member.Membership?.Views)),
            ("link", member => LinkOf(member.Link?.State)),
            ("latency", member => Latency(member.Link?.LatencySeconds)),
            ("lost", member => new Text(member.Link is { } link ? Figures.Count(link.TimedOut + link.Broken) : "-")),
            ("self", member => Slowdown(member.Node?.Membership?.HealthMultiplier))
        );

    // Returns sentences for what does not fit into a row: a member's problem, and the members that see it in another state than the asked
    // node does.
    private static IEnumerable<string> Remarks(MemberStatus member)
    {
        if ((member.Problem ?? member.Node?.Problem) is { } problem)
        {
            yield return $"{member.Id}: {problem}";
        }

        if (member.Membership?.Views?.Differing is { Count: > 0 } differing)
        {
            yield return $"{member.Id} is {string.Join(", ", differing.GroupBy(view => (view.State, view.By)).Select(view => $"{view.Key.State} for {string.Join(" and ", view.Select(each => each.Id))}{(view.Key.By is { } by ? $" (says {by})" : "")}"))}.";
        }
    }

    // Returns the cells of a figure that a member reports about itself.
    private static Func<MemberStatus, Text> Reported(Func<NodeStatus, string> figure) =>
        member => new Text(member.Node is { } node ? figure(node) : "-");

    private static Text MembersUp(RegionStatus region)
    {
        var up = $"{Figures.Count(region.MembersUp)} of {Figures.Count(region.Members)}";
        return region.MembersUp == region.Members ? Good(up) : Bad(up);
    }

    private static Text HealthOf(MemberStatus member) =>
        !member.Reachable ? Bad("away")
        : member.IsTroubled ? Doubtful("in trouble")
        : Good("well");

    private static Text LinkOf(string? state) =>
        state switch
        {
            null or "unknown" => new Text("-"),
            "up" => Good(state),
            "refusing" => Bad(state),
            _ => Doubtful(state),
        };

    private static Text Latency(double? seconds) =>
        new(seconds > 0 ? string.Create(CultureInfo.InvariantCulture, $"{seconds * 1000:0.0} ms") : "-");

    private static Text Slowdown(int? multiplier) =>
        multiplier is null ? new Text("-")
        : multiplier == 1 ? Good("well")
        : Doubtful(string.Create(CultureInfo.InvariantCulture, $"slowed x{multiplier}"));

    private static Text Agreement(MemberViews? views)
    {
        if (views is null)
        {
            return new Text("-");
        }

        var all = views.Alive + views.Suspect + views.Dead + views.Left + views.Unknown;
        var text = string.Create(CultureInfo.InvariantCulture, $"{views.Alive} of {all}");
        return views.Alive == all ? Good(text)
            : views.Alive == 0 ? Bad(text)
            : Doubtful(text);
    }

    private static Text StateOf(string? state) =>
        state switch
        {
            null => new Text("-"),
            "alive" => Good(state),
            "suspect" => Doubtful(state),
            "dead" => Bad(state),
            _ => new Text(state),
        };

    private static Text Good(string text) => new(text, new Style(Color.Green));

    private static Text Doubtful(string text) => new(text, new Style(Color.Yellow));

    private static Text Bad(string text) => new(text, new Style(Color.Red));

    private static Table TableOf<T>(IEnumerable<T> rows, params (string Head, Func<T, Text> Cell)[] columns)
    {
        var table = new Table().Border(TableBorder.Rounded);
        table.AddColumns(Array.ConvertAll(columns, static column => new TableColumn(column.Head).NoWrap()));
        foreach (var row in rows)
        {
            table.AddRow(columns.Select(column => column.Cell(row)));
        }

        return table;
    }
}
