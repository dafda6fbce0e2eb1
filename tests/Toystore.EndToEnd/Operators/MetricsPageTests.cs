using System.Text.Json;
using System.Text.RegularExpressions;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Operators;

/// <summary>What Prometheus reads of a node, and what the dashboard and the alerts of <c>deploy</c> make of it.</summary>
public sealed partial class MetricsPageTests : RealProcessTests
{
    // Prometheus itself puts these on everything.
    private static readonly string[] OfPrometheus = ["job", "instance"];

    [Fact]
    public async Task The_dashboard_and_the_alerts_ask_for_what_the_page_has_and_the_page_has_what_is_documented()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3));
        using var client = cluster[1].Connect();
        await client.PutAsync("k", new Value("v"u8.ToArray()), cancellationToken: Cancel);
        await client.GetAsync("k", cancellationToken: Cancel);
        await PageAsync(cluster[1]); // from here on durations are measured
        await cluster[3].KillAsync();
        Dictionary<string, HashSet<string>> page = [];
        await Polling.UntilAsync(
            "what the node that is away has missed is counted, and it is held dead",
            async () =>
            {
                await client.PutAsync("k", new Value("v"u8.ToArray()), cancellationToken: Cancel);
                await client.GetAsync(
                    "k",
                    new ReadOptions
                    {
                        R = 3,
                        Sloppy = false,
                        Timeout = TimeSpan.FromMilliseconds(50),
                    },
                    Cancel
                );
                page = await PageAsync(cluster[1]);
                return page.ContainsKey("toystore_hint_age_seconds")
                    && page.ContainsKey("toystore_membership_transition_count_total")
                    && page["toystore_request_duration_seconds_count"].Contains("error_type");
            },
            Cancel
        );

        var documented = Documented();
        List<string> problems =
        [
            .. page
                .Keys.Where(name => name.StartsWith("toystore_", StringComparison.Ordinal) && !documented.ContainsKey(Plain(name)))
                .Select(name => $"docs/operations/monitoring.md does not have {name}"),
            .. Expressions()
                .SelectMany(asked =>
                    Unknown(asked.Expression, page, documented).Select(unknown => $"{asked.Where}: there is no {unknown}")
                ),
        ];
        Assert.True(problems.Count == 0, string.Join('\n', problems));
    }

    [Fact]
    public void Each_alert_names_a_runbook()
    {
        var alerts = Text("deploy/prometheus/alerts.yml"); // that the pages and headings exist is tested with all other links
        Assert.Equal(Alert().Count(alerts), Runbook().Count(alerts));
    }

    private static async Task<Dictionary<string, HashSet<string>>> PageAsync(RealNode node)
    {
        using var http = new HttpClient();
        var page = new Dictionary<string, HashSet<string>>();
        foreach (
            var line in (await http.GetStringAsync(new Uri(node.Http, "/metrics"), Cancel))
                .Split('\n')
                .Where(line => line.Length > 0 && line[0] != '#')
        )
        {
            var sample = Sample().Match(line);
            Assert.True(sample.Success, line);
            if (!page.TryGetValue(sample.Groups[1].Value, out var labels))
            {
                page.Add(sample.Groups[1].Value, labels = []);
            }

            labels.UnionWith(Label().Matches(sample.Groups[2].Value).Select(label => label.Groups[1].Value));
        }

        return page;
    }

    // Some have nothing to say on a cluster that is a minute old. Other tests hold the table to what nodes publish.
    private static IEnumerable<string> Unknown(
        string expression,
        Dictionary<string, HashSet<string>> page,
        Dictionary<string, HashSet<string>> documented
    )
    {
        HashSet<string> known = [.. OfPrometheus];
        foreach (Match metric in Metric().Matches(Grouping().Replace(expression, "")))
        {
            var name = metric.Groups[1].Value;
            var labels = name == "up" ? [] : page.GetValueOrDefault(name) ?? documented.GetValueOrDefault(Plain(name));
            if (labels is null)
            {
                yield return name;
                continue;
            }

            known.UnionWith(labels);
            foreach (
                var label in Label()
                    .Matches(metric.Groups[2].Value)
                    .Select(label => label.Groups[1].Value)
                    .Where(label => !labels.Contains(label) && !OfPrometheus.Contains(label))
            )
            {
                yield return $"{label} on {name}";
            }
        }

        foreach (
            var label in Grouping()
                .Matches(expression)
                .SelectMany(by => by.Groups[1].Value.Split(',', StringSplitOptions.TrimEntries))
                .Where(label => !known.Contains(label))
        )
        {
            yield return $"{label} to group by";
        }
    }

    private static IEnumerable<(string Where, string Expression)> Expressions()
    {
        using var dashboard = JsonDocument.Parse(Text("deploy/grafana/toystore.json"));
        var panels = dashboard
            .RootElement.GetProperty("panels")
            .EnumerateArray()
            .Where(panel => panel.TryGetProperty("targets", out _))
            .SelectMany(panel =>
                panel
                    .GetProperty("targets")
                    .EnumerateArray()
                    .Select(target => (panel.GetProperty("title").GetString()!, target.GetProperty("expr").GetString()!))
            )
            .ToList();
        var variables = dashboard
            .RootElement.GetProperty("templating")
            .GetProperty("list")
            .EnumerateArray()
            .Where(variable => variable.TryGetProperty("definition", out _))
            .Select(variable => VariableQuery().Match(variable.GetProperty("definition").GetString()!))
            .Select(query => ("a variable", $"sum by ({query.Groups[2].Value}) ({query.Groups[1].Value})"))
            .ToList();
        var alerts = AlertExpression()
            .Matches(Text("deploy/prometheus/alerts.yml"))
            .Select(match => (match.Groups[1].Value, match.Groups[2].Value))
            .ToList();
        Assert.Equal((2, Alert().Count(Text("deploy/prometheus/alerts.yml"))), (variables.Count, alerts.Count));
        Assert.NotEmpty(panels);
        return [.. panels, .. variables, .. alerts];
    }

    // The table's rows, named as on the page but for what the page adds to counters and histograms, each with its labels.
    private static Dictionary<string, HashSet<string>> Documented() =>
        Row()
            .Matches(Text("docs/operations/monitoring.md"))
            .ToDictionary(
                row =>
                    row.Groups[1].Value.Replace('.', '_')
                    + row.Groups[2].Value switch
                    {
                        "s" => "_seconds",
                        "By" => "_bytes",
                        "By/s" => "_bytes_per_second",
                        _ => "",
                    },
                row =>
                    Tag()
                        .Matches(row.Groups[3].Value)
                        .Select(tag => tag.Groups[1].Value.Replace('.', '_'))
                        .Append("service_instance_id")
                        .ToHashSet()
            );

    private static string Plain(string name) =>
        Added().Replace(name, name.StartsWith("toystore_request_duration", StringComparison.Ordinal) ? "" : "$1");

    private static string Text(string path) => File.ReadAllText(Path.Combine(Dotnet.Repository, path));

    [GeneratedRegex(@"^(\w+)(?:\{(.*)\})? \S+$")]
    private static partial Regex Sample();

    [GeneratedRegex(@"(\w+)\s*(?:=~|!~|!=|=)\s*""")]
    private static partial Regex Label();

    [GeneratedRegex(@"\b(toystore_\w+|dotnet_\w+|up)\b(?:\{([^}]*)\})?")]
    private static partial Regex Metric();

    [GeneratedRegex(@"by \(([^)]*)\)")]
    private static partial Regex Grouping();

    [GeneratedRegex(@"^label_values\((.*), (\w+)\)$")]
    private static partial Regex VariableQuery();

    [GeneratedRegex(@"(?m)^      - alert: (\w+)$")]
    private static partial Regex Alert();

    [GeneratedRegex(@"(?m)^      - alert: (\w+)\n        expr: ((?:.|\n          )+)$")]
    private static partial Regex AlertExpression();

    [GeneratedRegex(@"(?m)^          runbook: docs/\S+$")]
    private static partial Regex Runbook();

    [GeneratedRegex(@"(?m)^\| `(toystore\.[\w.]+)` \| (\S+) \|[^|]*\|([^|]*)\|")]
    private static partial Regex Row();

    [GeneratedRegex(@"`([\w.]+)`")]
    private static partial Regex Tag();

    [GeneratedRegex(@"(?:_total|(_bucket|_count|_sum))$")]
    private static partial Regex Added();
}
