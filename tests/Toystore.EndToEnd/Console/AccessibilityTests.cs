using System.ComponentModel;
using System.Text;
using Microsoft.Playwright;
using Toystore.Client;
using Toystore.Core.Placement;
using Toystore.EndToEnd.Dev;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Console;

/// <summary>
/// Every page of the console on a telephone and on a large screen, in light and dark: axe-core, from npm, has nothing to say about it, and
/// nothing is cut off.
/// </summary>
[FullCheck]
public sealed class AccessibilityTests : LocalClusterTests
{
    private const string Axe = "axe-core@4.14.1";

    private static readonly int[] Widths = [390, 1400];

    // A page, and what is on it once it is drawn.
    private static readonly (string Path, string Text)[] Pages =
    [
        ("", "All is well"),
        ("ring", "Each slot has the colour"),
        ("nodes/n2", "Hints kept by it and for it"),
        ("keys", "cart:7"),
        ("keys?key=cart%3A7", "bread"),
        ("keys?view=conflicts", "with several values"),
        ("keys?view=changes", "Watching these keys"),
        ("keys?key=events", "mailers"),
        ("queues", "Load groups"),
        ("queues/queue?name=mail&state=Delayed", "Run now"),
        ("insight", "Largest keys and prefixes"),
        ("healing", "owners compare their data"),
        ("events", "is up (incarnation"),
        ("play", "alive"),
        ("docs/operations", "Troubleshooting"),
        ("no-such-page", "There is no such page"),
        ("nodes?gone=n9", "You see the cluster through another node"),
    ];

    private readonly List<string> _findings = [];
    private Browser.Visit _visit = null!;

    [Fact]
    public async Task Every_page_passes_the_accessibility_checks_even_with_a_dead_node_a_dialog_or_siblings()
    {
        var axe = await InstallAxeAsync();
        await StartAsync();
        foreach (var (value, member) in ((string[])["bread", "milk"]).Zip(Members()))
        {
            using var store = new ToystoreHttpClient(new ToystoreHttpOptions { Nodes = [new Uri($"http://{member.Http}")] });
            Expect.Done(
                await store.PutAsync(
                    "cart:7",
                    new Value(Encoding.UTF8.GetBytes(value), "text/plain"),
                    new WriteOptions { Policy = ConflictPolicy.Siblings },
                    Cancel
                )
            );
            await store.GetWorkQueue<string>("mail").EnqueueAsync(value, new() { Delay = TimeSpan.FromDays(1) }, Cancel);
        }

        await using var browser = await Browser.StartAsync();
        _visit = await browser.OpenAsync(new Uri($"http://{Members()[0].Http}"), "");
        await _visit.Page.AddInitScriptAsync(axe);
        await _visit.GoToAsync("cli");
        await _visit.RunAsync("HSET basket bread 2", "(integer) 1");
        await _visit.RunAsync("XGROUP CREATE events mailers 0 MKSTREAM", "OK");
        await _visit.RunAsync("GET basket", "WRONGTYPE");
        await JudgeAsync("cli");
        await LookAsync("keys?key=basket", "bread");
        await _visit.Button("Edit bread").ClickAsync();
        await _visit.SeesAsync(_visit.Page.GetByLabel("New value"));
        await _visit.Page.GetByText("What each owner holds").ClickAsync();
        await JudgeAsync("keys with an editor");
        await _visit.Button("Delete").ClickAsync();
        await _visit.SeesAsync("Delete this key?");
        await JudgeAsync("keys with a confirmation");
        foreach (var (path, text) in Pages)
        {
            await LookAsync(path, text);
        }

        (await ToystoreAsync("dev", "kill", "n5", "--data", Data)).Expect(0);
        await LookAsync("", "n5 does not answer");
        await LookAsync("play", "dead");
        await _visit.Button("Cut between n2 and n3").ClickAsync();
        await _visit.SeesAsync("It reaches n2.");
        await JudgeAsync("play with a cut");
        await LookAsync("nodes/n5", "dead");
        await _visit.Button("Remove…").ClickAsync();
        await _visit.SeesAsync(_visit.Page.GetByRole(AriaRole.Dialog));
        await JudgeAsync("nodes/n5 with a dialog");
        Assert.Empty(_visit.Complaints);
        Assert.True(_findings.Count == 0, string.Join('\n', _findings));
    }

    private async Task LookAsync(string path, string text)
    {
        await _visit.GoToAsync(path);
        await _visit.SeesAsync(_visit.Page.Locator("main").GetByText(text));
        await JudgeAsync(path);
    }

    // The page as it is, in every width and in both themes.
    private async Task JudgeAsync(string name)
    {
        foreach (var (width, theme) in from width in Widths from theme in (string[])["Dark", "Light"] select (width, theme))
        {
            await _visit.Page.SetViewportSizeAsync(width, 800);
            var found = await _visit.Page.EvaluateAsync<string[]>(
                """
                async theme => {
                  const other = () => document.querySelector(`[aria-label='${theme} colours']`);
                  // A script has no timeout of its own, and a click is lost while the page connects again.
                  for (let clicks = 0; other(); clicks++) {
                    if (clicks === 4) throw new Error(`Four clicks have not made ${location.href} ${theme}: try the button in a browser.`);
                    other().click(); // also below a dialog
                    for (const end = Date.now() + 10000; other() && Date.now() < end; ) await new Promise(requestAnimationFrame);
                  }
                  document.getAnimations().filter(each => each instanceof CSSTransition).forEach(each => each.finish());
                  const { violations } = await axe.run({ runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'], resultTypes: ['violations'] });
                  const wide = document.documentElement.scrollWidth - innerWidth;
                  return [
                    ...violations.flatMap(({ id, help, nodes }) => nodes.slice(0, 3).map(node => `${id}: ${help}: ${node.target} ${node.html}`)),
                    ...(wide > 0 ? [`the page is ${wide} pixels too wide`] : []),
                  ];
                }
                """,
                theme
            );
            _findings.AddRange(found.Select(finding => $"/{name}, {width} pixels, {theme.ToLowerInvariant()}: {finding}"));
            await _visit.TakePictureAsync(
                $"{(name.Length == 0 ? "overview" : string.Concat(name.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-')))}-{width}-{theme.ToLowerInvariant()}"
            );
        }
    }

    private async Task<string> InstallAxeAsync()
    {
        var folder = Path.Combine(Root, "axe");
        try
        {
            (
                await Keep(RunningProcess.Start("npm", ["install", "--prefix", folder, "--no-audit", "--no-fund", "--prefer-offline", Axe]))
                    .EndAsync(Cancel)
            ).Expect(0);
        }
        catch (Win32Exception)
        {
            throw new InvalidOperationException("This test needs the command 'npm': apt-get install -y nodejs npm");
        }

        return await File.ReadAllTextAsync(Path.Combine(folder, "node_modules", "axe-core", "axe.min.js"), Cancel);
    }
}
