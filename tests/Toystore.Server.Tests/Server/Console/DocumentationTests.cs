using System.Text.RegularExpressions;
using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>The console has the whole documentation, and no link in it leads nowhere.</summary>
public sealed partial class DocumentationTests
{
    [Fact]
    public void Every_link_leads_to_a_heading_that_is_there()
    {
        var pages = new Dictionary<string, string>(StringComparer.Ordinal);
        var waiting = new Queue<string>(
            Documentation.Areas.Select(Documentation.PageOf).Concat(PlayStep.All.Select(step => step.Page)).Append("docs/README")
        );
        var dead = new List<string>();
        while (waiting.TryDequeue(out var link))
        {
            var (name, heading) = link["docs/".Length..].Split('#') is [var page, var id] ? (page, id) : (link["docs/".Length..], null);
            if (!pages.TryGetValue(name, out var html))
            {
                if (Documentation.Read(name) is not { } read)
                {
                    dead.Add(link);
                    continue;
                }

                pages[name] = html = read;
                foreach (Match match in Links().Matches(html))
                {
                    waiting.Enqueue(match.Groups[1].Value);
                }
            }

            if (heading is not null && !html.Contains($"id=\"{heading}\"", StringComparison.Ordinal))
            {
                dead.Add(link);
            }
        }

        Assert.Empty(dead.Distinct());
        Assert.True(pages.Count > 10, $"only {string.Join(", ", pages.Keys)} are led to");
    }

    [GeneratedRegex("href=\"(docs/[^\"]*)\"")]
    private static partial Regex Links();
}
