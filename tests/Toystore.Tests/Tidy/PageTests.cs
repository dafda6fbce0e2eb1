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
    public void The_guide_is_read_in_an_hour_and_links_into_no_internals()
    {
        var guide = string.Concat(Sources.Files(["docs/guide"], ".md").Select(Sources.Text));
        Assert.InRange(guide.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Length, 1000, 18_000);
        Assert.DoesNotMatch(@"\]\([^)]*(protocols/|decisions/|internals/|ARCHITECTURE)", guide);
    }

    [Fact]
    public void The_documentation_has_under_500_KB() =>
        Assert.InRange(Sources.Files(["docs"], ".md").Sum(static page => Sources.Text(page).Length), 1, 500_000);

    [Fact]
    public void Messages_that_are_explained_are_those_of_the_program()
    {
        var code = string.Concat(Sources.Files(["src"], ".cs").Select(Sources.Text));
        var quoted = ((string[])["docs/operations/troubleshooting.md", "docs/operations/security.md"])
            .SelectMany(page => Sources.Lines(page))
            .SelectMany(line => Quoted().Match(line).Groups[1].Captures)
            .Select(quote => quote.Value)
            .ToList();
        Assert.True(quoted.Count > 25, $"only {quoted.Count} messages were found");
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

    [GeneratedRegex(@"^\| (?:`([^`]+)`(?: \(\d+\))?(?:, )?)+")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NoAnchor();
}
