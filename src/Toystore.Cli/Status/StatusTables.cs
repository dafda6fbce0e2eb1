using System.Globalization;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Toystore.Cli.Status;

/// <summary>Shows a cluster on a terminal: its state in a sentence, the members, their load, and their problems.</summary>
internal static class StatusTables
{
    /// <summary>Returns the whole picture.</summary>
    public static IRenderable Of(ClusterStatus status)
    {
        var parts = new List<IRenderable> { new Text(status.Summary, new Style(status.Healthy ? Color.Green : Color.Yellow)) };
        parts.AddRange(
            status.Members.SelectMany(Remarks).Concat(status.Warnings ?? []).Select(remark => new Text(remark, new Style(Color.Yellow)))
        );
        foreach (var problem in status.Problems ?? [])
        {
            parts.Add(new Text(problem.Summary, new Style(Color.Yellow)));
            parts.Add(new Text($"  Remedy: {problem.Remedy}"));
        }

        // A node of an earlier release does not list the upgrade as a problem.
        if (status is { Problems: null, Upgrade: { } upgrade })
        {
            parts.Add(new Text(upgrade.Summary));
        }

        parts.AddRange([
            .. status.Layout is { } layout ? (Table[])[Of(layout)] : [],
            Members(status),
            Loads(status),
            Gossip(status),
            .. status.Caches is { } caches ? (Table[])[Of(caches)] : [],
            new Text(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"cluster {status.Cluster}, epoch {status.Epoch}, N={status.N} R={status.R} W={status.W}, {status.Copies} of {status.N} copies kept{(status.Layout is null ? "" : " in the home region")}; as {status.Asked} sees it"
                )
            ),
        ]);
        return new Rows(parts);
    }

    /// <summary>Returns the table of the marked caches.</summary>
    public static Table Of(IReadOnlyList<CacheStatus> caches)
    {
        var table = TableOf("cache in db", "prefix", "size", "limit", "evicted keys");
        foreach (var cache in caches)
        {
            table.AddRow(
                new Text(Sizes.Count(cache.Database)),
                new Text(cache.Prefix.Length == 0 ? "(all keys)" : cache.Prefix),
                new Text(Sizes.Bytes(cache.Bytes)),
                new Text(Sizes.Bytes(cache.BytesMax)),
                new Text(Sizes.Count(cache.Evicted))
            );
        }

        return table;
    }

    /// <summary>Returns the table of the regions.</summary>
    public static Table Of(LayoutStatus layout)
    {
        var table = TableOf("region", "role", "members up", "votes in slots", "lag");
        foreach (var region in layout.Regions)
        {
            var up = $"{Sizes.Count(region.MembersUp)} of {Sizes.Count(region.Members)}";
            table.AddRow(
                new Text(region.Name),
                new Text(region.Role),
                region.MembersUp == region.Members ? Good(up) : Bad(up),
                new Text(Sizes.Count(region.VotingSlots)),
                new Text(region.LagSeconds is { } seconds ? Sizes.Time(seconds) : "-")
            );
        }

        return table;
    }

    // Returns the table with the essentials: whether each member is up, and where.
    private static Table Members(ClusterStatus status)
    {
        var table = TableOf("node", "is", "http", "redis", "zone", "slots", "up for", "memory", "disk free");
        foreach (var member in status.Members)
        {
            var node = member.Node;
            table.AddRow(
                new Text(member.Id),
                !member.Reachable ? Bad("away")
                    : member.IsTroubled ? Doubtful("in trouble")
                    : Good("well"),
                new Text(member.Http ?? "-"),
                new Text(member.Redis ?? "-"),
                new Text(member.Region is null ? member.Zone : $"{member.Region}/{member.Zone}"),
                new Text(Sizes.Count(member.Slots)),
                new Text(node is null ? "-" : Sizes.Time(node.UptimeSeconds)),
                new Text(node is null ? "-" : Sizes.Bytes(node.ResidentBytes)),
                new Text(node is null ? "-" : Sizes.Bytes(node.BytesFree))
            );
        }

        return table;
    }

    private static Table Loads(ClusterStatus status)
    {
        var showsTls = status.Members.Any(member => member.Node?.PeerTls is not null);
        var table = TableOf([
            "node",
            "weight",
            "processor",
            "disk used",
            "reads",
            "writes",
            "failed",
            .. showsTls ? (string[])["peer tls"] : [],
        ]);
        foreach (var member in status.Members)
        {
            var node = member.Node;
            table.AddRow([
                new Text(member.Id),
                new Text(Sizes.Count(member.Weight)),
                new Text(node is null ? "-" : Sizes.Time(node.ProcessorSeconds)),
                new Text(node is null ? "-" : Sizes.Bytes(node.BytesUsed)),
                new Text(node is null ? "-" : Sizes.Count(node.Reads)),
                new Text(node is null ? "-" : Sizes.Count(node.Writes)),
                new Text(node is null ? "-" : Sizes.Count(node.Failures)),
                .. showsTls ? (Text[])[new Text(node is null ? "-" : node.PeerTls ?? "none")] : [],
            ]);
        }

        return table;
    }

    // Returns the table with each member's state by gossip, and the quality of the link to it.
    private static Table Gossip(ClusterStatus status)
    {
        var table = TableOf("node", "state", "for", "incarnation", "says", "alive for", "link", "latency", "lost", "self");
        foreach (var member in status.Members)
        {
            var (membership, link, own) = (member.Membership, member.Link, member.Node?.Membership);
            table.AddRow(
                new Text(member.Id),
                StateOf(membership?.State),
                new Text(membership is null ? "-" : Sizes.Time(membership.ForSeconds)),
                new Text(own?.Incarnation ?? membership?.Incarnation ?? "-"),
                new Text(membership?.By ?? "-"),
                Agreement(membership?.Views),
                link is null
                    ? new Text("-")
                    : link.State switch
                    {
                        "up" => Good("up"),
                        "refusing" => Bad("refusing"),
                        "unknown" => new Text("-"),
                        var state => Doubtful(state),
                    },
                new Text(
                    link is not { LatencySeconds: > 0 }
                        ? "-"
                        : string.Create(CultureInfo.InvariantCulture, $"{link.LatencySeconds * 1000:0.0} ms")
                ),
                new Text(link is null ? "-" : Sizes.Count(link.TimedOut + link.Broken)),
                own is null ? new Text("-")
                    : own.HealthMultiplier == 1 ? Good("well")
                    : Doubtful(string.Create(CultureInfo.InvariantCulture, $"slowed x{own.HealthMultiplier}"))
            );
        }

        return table;
    }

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

    private static Table TableOf(params string[] columns)
    {
        var table = new Table().Border(TableBorder.Rounded);
        foreach (var column in columns)
        {
            table.AddColumn(new TableColumn(column).NoWrap());
        }

        return table;
    }
}
