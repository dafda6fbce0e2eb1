using System.Globalization;
using System.Text.RegularExpressions;

namespace Toystore.Tests.Tidy;

/// <summary>The pages of the documentation, held to each other and to the code.</summary>
public sealed partial class PageTests
{
    private static readonly Lazy<Dictionary<string, HashSet<string>>> Headings = new(() =>
        Sources.Files(["."], ".md").ToDictionary(Plain, path => Anchors(Sources.Lines(path)), StringComparer.Ordinal)
    );

    [Fact]
    public void Links_between_pages_lead_to_a_file_and_a_heading() =>
        Nothing(
            from path in Sources.Files(["."], ".md")
            from Match link in Link().Matches(Sources.Text(path))
            let target = link.Groups[1].Value
            where !target.Contains("://", StringComparison.Ordinal)
            let parts = target.Split('#')
            let file = parts[0].Length == 0 ? Plain(path) : Plain(Path.Combine(Path.GetDirectoryName(path)!, parts[0]))
            where !LeadsSomewhere(file, parts.Length > 1 ? parts[1] : null)
            select $"{path}: {target}",
            "the link leads nowhere"
        );

    [Fact]
    public void Pages_that_the_code_names_are_there() =>
        Nothing(
            from path in Sources.Files(["src", "tests", "bench", "deploy", "samples"], ".cs", ".razor", ".csproj", ".yml", ".json")
            from Match page in Page().Matches(Sources.Text(path))
            where !LeadsSomewhere(page.Groups[1].Value, page.Groups[2].Success ? page.Groups[2].Value : null)
            select $"{path}: {page.Value}",
            "the page or heading is not there"
        );

    [Fact]
    public void The_first_program_for_applications_is_the_sample_and_short()
    {
        var program = Sources.Text("samples/Cart/Program.cs");
        Assert.Contains($"```csharp\n{program}```", Sources.Text("docs/dotnet.md"), StringComparison.Ordinal);
        Assert.InRange(Sources.Lines("samples/Cart/Program.cs").Length, 1, 15);
    }

    [Fact]
    public void Every_event_that_a_node_logs_is_explained_under_its_level()
    {
        var explained = EventRow()
            .Matches(Sources.Text("docs/operations/events.md"))
            .SelectMany(row => Numbers(row.Groups[1].Value).Select(number => (number, row.Groups[2].Value)))
            .ToDictionary();
        var logged = Sources
            .Files(["src/Toystore.Node", "src/Toystore.Server"], "Log.cs")
            .SelectMany(path => Logged().Matches(Sources.Text(path)))
            .ToDictionary(message => int.Parse(message.Groups[1].Value, CultureInfo.InvariantCulture), message => message.Groups[2].Value);
        Assert.True(logged.Count > 90, $"only {logged.Count} messages were found");
        Assert.Equal(logged.Keys.Order(), explained.Keys.Order());
        Nothing(
            logged
                .Where(message => !explained[message.Key].Contains(message.Value, StringComparison.Ordinal))
                .Select(message => $"{message.Key}: {message.Value}"),
            "docs/operations/events.md says another level"
        );
    }

    [Fact]
    public void Messages_that_are_explained_are_those_of_the_program()
    {
        var code = string.Concat(Sources.Files(["src"], ".cs").Select(Sources.Text));
        var quoted = ((string[])["docs/operations/troubleshooting.md", "docs/operations/security.md"])
            .SelectMany(page => Sources.Lines(page))
            .SelectMany(line => Quoted().Match(line).Groups[1].Captures)
            .Select(quote => quote.Value)
            .ToList();
        Assert.True(quoted.Count > 40, $"only {quoted.Count} messages were found");
        Nothing(
            from message in quoted
            from part in message.Split("...", StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            where !code.Contains(part, StringComparison.Ordinal)
            select $"{message}: {part}",
            "no message of the program has these words"
        );
    }

    private static bool LeadsSomewhere(string file, string? heading) =>
        Path.Exists(Path.Combine(Sources.Root, file))
        && (heading is null || (Headings.Value.TryGetValue(file, out var headings) && headings.Contains(heading)));

    // As GitHub and the console make them.
    private static HashSet<string> Anchors(string[] lines)
    {
        var anchors = new HashSet<string>(StringComparer.Ordinal);
        var isCode = false;
        foreach (var line in lines)
        {
            isCode ^= line.TrimStart().StartsWith("```", StringComparison.Ordinal);
            if (!isCode && line.StartsWith('#'))
            {
                var anchor = NoAnchor().Replace(line.TrimStart('#').Trim().ToLowerInvariant(), "").Replace(' ', '-');
                var name = anchor;
                for (var again = 0; !anchors.Add(name); name = FormattableString.Invariant($"{anchor}-{again}"))
                {
                    again++;
                }
            }
        }

        return anchors;
    }

    // "1, 2" and "10 to 12".
    private static IEnumerable<int> Numbers(string text) =>
        from part in text.Split(", ")
        let ends = part.Split(" to ").Select(end => int.Parse(end, CultureInfo.InvariantCulture)).ToArray()
        from number in Enumerable.Range(ends[0], ends[^1] - ends[0] + 1)
        select number;

    private static string Plain(string path) => Path.GetRelativePath(Sources.Root, Path.GetFullPath(path, Sources.Root)).Replace('\\', '/');

    private static void Nothing(IEnumerable<string> offenders, string rule)
    {
        var found = offenders.ToList();
        Assert.True(found.Count == 0, $"{rule}\n{string.Join('\n', found)}");
    }

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"\b(docs/[\w/-]+\.md)(?:#([\w-]+))?")]
    private static partial Regex Page();

    [GeneratedRegex(@"(?m)^\| ([\d, to]+) \| ([\w, ]+) \|")]
    private static partial Regex EventRow();

    [GeneratedRegex(@"\[LoggerMessage\(\s*(\d+),\s*LogLevel\.(\w+)")]
    private static partial Regex Logged();

    [GeneratedRegex(@"^\| (?:`([^`]+)`(?: \(\d+\))?(?:, )?)+")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NoAnchor();
}
