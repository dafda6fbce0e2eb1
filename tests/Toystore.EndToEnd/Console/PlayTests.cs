using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Toystore.EndToEnd.Dev;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Console;

/// <summary>The page on which people break a local cluster, in a real browser.</summary>
public sealed class PlayTests : LocalClusterTests
{
    [Fact]
    public async Task Somebody_cuts_the_network_writes_on_both_sides_heals_it_and_merges()
    {
        await StartWithAsync(["--request-timeout", "5s"]); // the first atomic operation is slow on a busy machine
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(new Uri($"http://{Members()[0].Http}"), "");
        await visit.Page.GetByRole(AriaRole.Link, new() { Name = "Play" }).ClickAsync();
        await visit.SeesAsync("All nodes reach each other");
        await UntilNodesSeeAsync(visit, alive: 20, dead: 0);
        await WriteAsync(visit, "n1", "tea");
        await visit.SeesAsync(Side(visit, "n5").GetByText("tea"));
        await UseAsync(visit, "n1", "Draw a number", "Your number is 1.");
        await UseAsync(visit, "n1", "Take the lock", "You hold the lock");
        await UseAsync(visit, "n5", "Take the lock", "Somebody else holds the lock.");
        await UseAsync(visit, "n1", "Release the lock", "The lock is free.");

        await visit.Button("Cut between n2 and n3").ClickAsync();
        await visit.SeesAsync("It reaches n2.");
        await WriteAsync(visit, "n1", "tea, milk");
        await WriteAsync(visit, "n5", "tea, sugar");
        await visit.SeesAsync("Each side has its own value");
        await UntilNodesSeeAsync(visit, alive: 8, dead: 12);
        await visit.SeesAsync(visit.Page.GetByText(new Regex("^n[345] (leads|has taken over)")));
        await UseAsync(visit, "n5", "Draw a number", "Your number is 2.");
        await UseAsync(visit, "n5", "Take the lock", "You hold the lock");
        await UseAsync(visit, "n1", "Draw a number", "Refused: this node cannot reach a majority");
        await UseAsync(visit, "n1", "Take the lock", "Refused: this node cannot reach a majority");
        await UseAsync(visit, "n5", "Release the lock", "The lock is free.");
        await visit.TakePictureAsync("play-cut");

        await visit.Button("Heal").ClickAsync();
        await visit.SeesAsync("so both are kept");
        foreach (
            var (node, value) in from node in (string[])["n1", "n5"]
            from value in (string[])["tea, milk", "tea, sugar"]
            select (node, value)
        )
        {
            await visit.SeesAsync(Side(visit, node).GetByText(value, new() { Exact = true }));
        }

        await UntilNodesSeeAsync(visit, alive: 20, dead: 0);
        await visit.TakePictureAsync("play-healed");
        await WriteAsync(visit, "n5", "tea, milk, sugar");
        await visit.SeesAsync(Side(visit, "n1").GetByText("tea, milk, sugar"));
        await UseAsync(visit, "n1", "Draw a number", "Your number is 3.");

        // A delete stays deleted, whatever the other side holds.
        await visit.Button("Cut between n2 and n3").ClickAsync();
        await visit.SeesAsync("It reaches n2.");
        await Side(visit, "n1").GetByRole(AriaRole.Button, new() { Name = "Delete" }).ClickAsync();
        await visit.SeesAsync(Side(visit, "n1").GetByText("Nothing there."));
        await visit.SeesAsync(Side(visit, "n5").GetByText("tea, milk, sugar"));
        await visit.Button("Heal").ClickAsync();
        await visit.SeesAsync(Side(visit, "n5").GetByText("Nothing there."));
        await visit.SeesAsync(Side(visit, "n1").GetByText("Nothing there."));

        await UntilNodesSeeAsync(visit, alive: 20, dead: 0);
        await visit.PressAsync("Cut off the leader");
        await UntilNodesSeeAsync(visit, alive: 12, dead: 8);
        await visit.SeesAsync(" has taken over from ");
        await visit.Button("Heal").ClickAsync();

        await UntilNodesSeeAsync(visit, alive: 20, dead: 0);
        await visit.PressAsync("Add a node");
        await visit.SeesAsync("n6 has joined.");
        await visit.PressAsync("Empty the disk of n6");
        await visit.SeesAsync("n6 runs on an empty disk.");
        Assert.Empty(visit.Complaints);
    }

    [Fact]
    [FullCheck]
    public async Task Somebody_switches_off_the_link_between_regions_and_fills_the_cart_on_both_sides()
    {
        await StartWithAsync(["--regions", "2", "--voters", "east", "--delay", "80ms", "--request-timeout", "5s"]);
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(new Uri($"http://{Members()[0].Http}"), "");
        await visit.SeesAsync(visit.Page.GetByRole(AriaRole.Row, new() { Name = "n4" }).GetByText("west"));
        await visit.Page.GetByRole(AriaRole.Row, new() { Name = "n4" }).ScrollIntoViewIfNeededAsync();
        await visit.TakePictureAsync("regions-overview");
        await visit.FitsATelephoneAsync("regions-overview");

        await visit.Page.GetByRole(AriaRole.Link, new() { Name = "Play" }).ClickAsync();
        var link = visit.Page.GetByText("Link between east and west");
        var west = visit.Page.GetByRole(AriaRole.Group, new() { Name = "Region west" });
        await AddAsync("east", "tea");
        await visit.SeesAsync(CartIn("west").GetByText("tea"));

        await link.ClickAsync();
        await visit.SeesAsync("It reaches n5, n6.");
        await AddAsync("east", "milk");
        await AddAsync("west", "sugar");
        await visit.SeesAsync(west.GetByText("Lag: ").Filter(new() { HasText = " s" }));
        Assert.Equal(0, await CartIn("west").GetByText("milk").CountAsync());
        await visit.TakePictureAsync("regions-cut");
        await visit.FitsATelephoneAsync("regions-cut");

        await link.ClickAsync();
        await visit.SeesAsync(CartIn("east").GetByText("sugar"));
        await visit.SeesAsync(CartIn("west").GetByText("milk"));
        await CartIn("west").GetByRole(AriaRole.Button, new() { Name = "Empty" }).ClickAsync();
        await visit.SeesAsync(CartIn("east").GetByText("The cart is empty."));
        await visit.SeesAsync(west.GetByText("Lag: none"));
        Assert.Empty(visit.Complaints);

        ILocator CartIn(string region) => visit.Page.GetByRole(AriaRole.Region, new() { Name = $"Cart in {region}" });

        async Task AddAsync(string region, string item)
        {
            await CartIn(region).GetByLabel("Item").FillAsync(item);
            await CartIn(region).GetByRole(AriaRole.Button, new() { Name = "Add" }).ClickAsync();
            await visit.SeesAsync(CartIn(region).GetByText(item, new() { Exact = true }));
        }
    }

    [Fact]
    public async Task The_Play_page_is_available_only_for_a_local_cluster()
    {
        await using var browser = await Browser.StartAsync();
        var cluster = await StartClusterAsync(new ClusterShape(1));
        var other = await browser.OpenAsync(cluster[1], "play");
        await other.SeesAsync("You can only play with a local cluster");
        Assert.Equal(0, await other.Page.GetByRole(AriaRole.Link, new() { Name = "Play" }).CountAsync());
    }

    private static ILocator Side(Browser.Visit visit, string node) =>
        visit.Page.Locator("section").Filter(new() { Has = visit.Page.GetByRole(AriaRole.Heading, new() { Name = $"Through {node}" }) });

    // Each of the five nodes has its own view of the other four. A button is pressed only once, so all views must have settled.
    private static async Task UntilNodesSeeAsync(Browser.Visit visit, int alive, int dead)
    {
        await UntilCountAsync("dead", dead);
        await UntilCountAsync("alive", alive);

        Task UntilCountAsync(string state, int count) =>
            Assertions
                .Expect(visit.Page.GetByRole(AriaRole.Cell, new() { Name = state, Exact = true }))
                .ToHaveCountAsync(count, new() { Timeout = (float)Polling.Limit.TotalMilliseconds });
    }

    private static async Task UseAsync(Browser.Visit visit, string node, string button, string answer)
    {
        var card = visit.Page.GetByRole(AriaRole.Region, new() { Name = $"Counter and lock at {node}" });
        await card.GetByRole(AriaRole.Button, new() { Name = button }).ClickAsync();
        await visit.SeesAsync(card.GetByText(answer));
    }

    private static async Task WriteAsync(Browser.Visit visit, string node, string value)
    {
        var side = Side(visit, node);
        await side.GetByLabel($"Write through {node}").FillAsync(value);
        await side.GetByRole(AriaRole.Button, new() { Name = "Write" }).ClickAsync();
        await visit.SeesAsync(side.GetByText("Written: "));
        await visit.SeesAsync(side.GetByText(value, new() { Exact = true }));
    }
}
