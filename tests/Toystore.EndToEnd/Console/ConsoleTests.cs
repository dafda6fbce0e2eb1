using System.Text;
using Microsoft.Playwright;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Console;

/// <summary>The web console, in a real browser on real nodes: what a new user looks for is found, and it says what is wrong.</summary>
public sealed class ConsoleTests : RealProcessTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [FullCheck]
    public async Task The_first_paint_already_has_the_final_colours(bool isDark)
    {
        var cluster = await StartClusterAsync(new ClusterShape(1));
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[1], "", isDark);
        await visit.Page.AddInitScriptAsync(
            """
            const background = () => getComputedStyle(document.documentElement).getPropertyValue('--mud-palette-background');
            new MutationObserver(() => { if (document.querySelector('.mud-layout')) window.drawnFirst ??= background(); }).observe(document, { childList: true, subtree: true });
            """
        );
        await visit.GoToAsync("nodes");
        await visit.SeesAsync(visit.Button(isDark ? "Light colours" : "Dark colours")); // the way to the others
        var drawn = await visit.Page.EvaluateAsync<string[]>(
            "() => [window.drawnFirst, getComputedStyle(document.documentElement).getPropertyValue('--mud-palette-background')]"
        );
        Assert.NotEmpty(drawn[0]);
        Assert.Equal(drawn[1], drawn[0]);
    }

    [Fact]
    [FullCheck]
    public async Task A_chart_shows_its_values_at_the_time_chosen_with_the_pointer_or_the_arrow_keys()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1));
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[1], "");
        var tile = visit.Page.Locator(".tile").Filter(new() { HasText = "Latency" });
        var slider = tile.GetByRole(AriaRole.Slider);
        await slider.HoverAsync();
        await visit.SeesAsync(tile.GetByText(" UTC"));
        await visit.Page.GetByRole(AriaRole.Heading, new() { Name = "Overview" }).HoverAsync();
        await Assertions.Expect(tile.GetByText(" UTC")).ToHaveCountAsync(0);

        await slider.PressAsync("ArrowLeft");
        await visit.SeesAsync(tile.GetByText(" UTC"));
        await Assertions
            .Expect(slider)
            .ToHaveAttributeAsync("aria-valuetext", new System.Text.RegularExpressions.Regex("UTC: .+ median, .+ p99$"));
        Assert.Empty(visit.Complaints);
    }

    [Fact]
    public async Task A_dead_node_is_shown_as_dead_and_as_healthy_after_its_restart()
    {
        var cluster = await StartClusterAsync(new ClusterShape(5));
        await using var browser = await Browser.StartAsync();
        var overview = await browser.OpenAsync(cluster[1], "");
        var nodes = await browser.OpenAsync(cluster[2], "nodes");
        await overview.SeesAsync("All is well: all 5 nodes are up");

        var killed = TimeProvider.System.GetTimestamp();
        await cluster[3].KillAsync();
        await overview.SeesAsync("n3 does not answer");
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"The overview said so after {TimeProvider.System.GetElapsedTime(killed).TotalSeconds:0.0} s (wanted: within 10)."
        );
        await nodes.SeesAsync(nodes.Page.GetByRole(AriaRole.Row).Filter(new() { HasText = "n3" }).GetByText("dead"));
        await overview.TakePictureAsync("overview-dead");
        foreach (var i in Enumerable.Range(1, 30))
        {
            await PutAsync(cluster[1], $"new:{i}", "x");
        }

        await nodes.GoToAsync("healing");
        await nodes.SeesAsync(
            nodes.Page.GetByRole(AriaRole.Row).Filter(new() { HasText = "n3" }).GetByRole(AriaRole.Link, new() { Name = "n3" })
        );
        await nodes.SeesAsync("Waiting for n3.");
        await nodes.TakePictureAsync("healing-dead");

        await cluster[3].StartAsync(Cancel);
        await overview.SeesAsync("All is well: all 5 nodes are up");
        await nodes.SeesAsync("No hints are waiting to be delivered.");
        Assert.Empty(overview.Complaints);
    }

    [Fact]
    [FullCheck]
    public async Task A_page_whose_own_node_dies_says_so_and_goes_on_through_another()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3));
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[1], "nodes");
        await visit.SeesAsync("seen from n1");

        await cluster[1].KillAsync();
        await visit.SeesAsync("n1 does not answer.");
        await visit.TakePictureAsync("own-node-dead");
        await visit.Page.WaitForURLAsync(url => url.Contains("gone=n1", StringComparison.Ordinal));
        await visit.SeesAsync("n1 does not answer. You see the cluster through another node");
        Assert.EndsWith("/console/nodes", new Uri(visit.Page.Url).AbsolutePath, StringComparison.Ordinal);
        await visit.SeesAsync(visit.Page.GetByRole(AriaRole.Row).Filter(new() { HasText = "n1" }).GetByText("dead"));
        await visit.TakePictureAsync("through-another-node");

        await cluster[1].StartAsync(Cancel);
        await visit.SeesNoMoreAsync("n1 does not answer");
        await visit.GoToAsync("nodes?gone=n1");
        await visit.SeesAsync("seen from");
        await visit.SeesNoMoreAsync("n1 does not answer");
    }

    [Fact]
    [FullCheck]
    public async Task A_page_reloads_when_its_only_node_returns_even_after_Blazor_has_given_up()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1));
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(new UriBuilder(cluster[1].Http) { Host = "localhost" }.Uri, "nodes");
        await visit.SeesAsync("seen from n1");
        await visit.Page.EvaluateAsync("() => window.isOld = true");

        await cluster[1].KillAsync();
        await visit.SeesAsync("n1 does not answer, and it is the only one.");
        await visit.Page.RouteAsync(url => url.Contains("/_blazor", StringComparison.Ordinal), route => route.AbortAsync()); // as if Blazor had given up
        await visit.Page.EvaluateAsync(
            """
            () => document.getElementById('components-reconnect-modal').dispatchEvent(new CustomEvent('components-reconnect-state-changed', { detail: { state: 'failed' } }))
            """
        );
        await cluster[1].StartAsync(Cancel);
        await visit.Page.WaitForFunctionAsync("() => !window.isOld");
        await visit.Page.UnrouteAllAsync();
        await visit.GoToAsync(visit.Page.Url);
        await visit.SeesAsync("seen from n1");
        Assert.Equal(("localhost", ""), (new Uri(visit.Page.Url).Host, new Uri(visit.Page.Url).Query));
    }

    [Fact]
    public async Task A_user_can_merge_siblings_into_one_value()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3));
        await using var browser = await Browser.StartAsync();
        await PutAsync(cluster[1], "cart:7", "bread");
        await PutAsync(cluster[2], "cart:7", "milk");

        var visit = await browser.OpenAsync(cluster[3], "keys");
        await visit.Page.GetByRole(AriaRole.Link, new() { Name = "cart:7" }).ClickAsync();
        await visit.SeesAsync("2 concurrent values (siblings).");
        await visit.Page.GetByText("What each owner holds").ClickAsync();
        await visit.SeesAsync("All owners hold the same.");
        await visit.TakePictureAsync("siblings");
        await visit.Page.GetByLabel("Merged value").FillAsync("bread, milk");
        await visit.PressAsync("Save as the one value");

        await visit.SeesAsync(visit.Button("Save"));
        using var client = cluster[1].Connect();
        var found = Assert.IsType<ReadOutcome.Found>(await client.GetAsync("cart:7", cancellationToken: Cancel));
        Assert.Equal("bread, milk", Encoding.UTF8.GetString(Assert.Single(found.Values).Bytes.Span));

        // What is not changed stays: when it expires.
        var until = DateTimeOffset.UtcNow.AddHours(1);
        Expect.Done(
            await client.PutAsync(
                "cart:7",
                new Value(found.Values[0].Bytes, null, until),
                new WriteOptions { Context = found.Context },
                Cancel
            )
        );
        await visit.Button("Read again").ClickAsync();
        await visit.SeesAsync("The key expires at");
        await visit.Page.GetByLabel("Value", new() { Exact = true }).FillAsync("bread");
        await visit.Button("Save").ClickAsync();
        await Polling.UntilAsync(
            "it is saved",
            async () =>
                await client.GetAsync("cart:7", cancellationToken: Cancel) is ReadOutcome.Found([{ ExpiresAt: { } at } value], _)
                && value.Bytes.Span.SequenceEqual("bread"u8)
                && (at - until).Duration() < TimeSpan.FromSeconds(1),
            Cancel,
            Browser.Limit
        );

        await visit.Button("Delete").ClickAsync();
        await visit.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Delete" }).ClickAsync();
        await visit.SeesAsync("The key was deleted, or has expired.");
    }

    [Fact]
    [FullCheck]
    public async Task A_node_that_is_gone_for_good_is_replaced_and_the_plan_is_shown_first()
    {
        var cluster = await StartClusterAsync(new ClusterShape(4));
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[1], "ring");
        await visit.Page.GetByLabel("Where does this key live?").FillAsync("toy:1");
        await visit.Button("Find").ClickAsync();
        await visit.SeesAsync("toy:1: slot 4873");
        await visit.SeesAsync("The slots have 4 owner sets.");
        await visit.SeesAsync("n1, n2, n4");

        await cluster[4].KillAsync();
        await visit.GoToAsync("");
        await visit.SeesAsync("n4 does not answer");
        await cluster.NewNode(by: cluster[1], isNamed: true).StartAsync(Cancel);
        await visit.Page.GetByRole(AriaRole.Link, new() { Name = "n4", Exact = true }).ClickAsync();
        await visit.Button("Replace…").ClickAsync();
        var dialog = visit.Page.GetByRole(AriaRole.Dialog);
        await dialog.GetByLabel("It is stopped for good").CheckAsync();
        await dialog.GetByLabel("Writes that only it has may be lost").CheckAsync();
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Show the plan" }).ClickAsync();
        await visit.SeesAsync("Slot copies to make");
        await visit.TakePictureAsync("replace");
        Assert.Contains((await cluster[1].Connect().StatusAsync(Cancel)).Members, member => member.Id == "n4");

        await dialog.GetByRole(AriaRole.Button, new() { Name = "Do it" }).ClickAsync();
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Close" }).ClickAsync();
        await visit.SeesAsync("n4 is not a member of this cluster.");
        await visit.GoToAsync("healing");
        await visit.SeesAsync("Everything is where it belongs.");
    }

    [Fact]
    [FullCheck]
    public async Task A_ring_of_a_hundred_members_is_drawn_after_a_login_with_the_token()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { N = 1, Token = "a-token-that-nobody-guesses" });
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[1], "ring");
        await visit.SeesAsync("Each slot has the colour of the owner that is listed first");

        // Every slot another range, so more than any real ring has, and a tenth of them moving.
        var (milliseconds, colours) = await visit.Page.EvaluateAsync<double[]>(
            """
            () => {
              const canvas = document.querySelector('.ring canvas'), members = [...Array(100).keys()];
              const ranges = [...Array(16384).keys()].map(slot => [slot, slot * 7 % 100, (slot * 7 + 31) % 100, (slot * 7 + 62) % 100]);
              const moves = Object.fromEntries(ranges.filter((_, i) => i % 10 === 0).map(range => [range[0], [range[1], range[2], (range[3] + 5) % 100]]));
              const begun = performance.now();
              toystore.ring.show(canvas, { picture: { members: members.map(i => 'n' + i), ranges, moves }, marked: null, chosen: null });
              const pixels = new Uint32Array(canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.buffer);
              return [performance.now() - begun, new Set(pixels).size];
            }
            """
        )
            is [var took, var seen]
            ? (took, seen)
            : default;
        Assert.True(colours > 100, $"{colours} colours are seen");
        TestContext.Current.TestOutputHelper?.WriteLine($"The ring of 100 members was drawn within {milliseconds:0} ms (wanted: 500).");
        Assert.Empty(visit.Complaints);
    }

    private static async Task PutAsync(RealNode node, string key, string value)
    {
        using var client = node.Connect();
        Expect.Done(await client.PutAsync(key, new Value(Encoding.UTF8.GetBytes(value), "text/plain"), cancellationToken: Cancel));
    }
}
