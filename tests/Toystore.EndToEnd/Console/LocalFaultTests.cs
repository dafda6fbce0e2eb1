using Microsoft.Playwright;
using Toystore.Client;
using Toystore.EndToEnd.Dev;

namespace Toystore.EndToEnd.Console;

/// <summary>The pages Play and Backups of a local cluster that has users or faults, in a real browser.</summary>
[FullCheck]
public sealed class LocalFaultTests : LocalClusterTests
{
    private Uri First => new($"http://{Members()[0].Http}");

    [Fact]
    public async Task An_admin_plays_with_a_cluster_that_has_users_and_is_told_what_works()
    {
        await StartWithAsync(["--nodes", "3", "--request-timeout", "5s"]);
        using var client = new ToystoreHttpClient(new ToystoreHttpOptions { Nodes = [First], Timeout = Browser.Limit });
        Assert.True((await client.ChangeUsersAsync(new([new("ada", ["on", ">a long password", "+%admin"])]), Cancel)).Done);
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(First, "play");
        await visit.LogInAsync("ada", "a long password");
        await visit.SeesAsync("All nodes reach each other");

        var near = Side("n1");
        var write = near.GetByRole(AriaRole.Button, new() { Name = "Write" });
        await write.ClickAsync();
        await visit.SeesAsync(near.GetByText("Type a value first."));
        await visit.SeesAsync(near.GetByText("Nothing there."));
        await near.GetByLabel("Write through n1").FillAsync("tea");
        await write.ClickAsync();
        await visit.SeesAsync(Side("n3").GetByText("tea"));

        await visit.Button("Cut between n1 and n2").ClickAsync();
        await visit.SeesAsync("refuses writes, because it has nobody to stand in");
        await visit.TakePictureAsync("play-alone");
        await visit.PressAsync("Heal");
        await visit.SeesAsync("All nodes reach each other");

        (await ToystoreAsync("dev", "kill", "n3", "--data", Data)).Expect(0);
        await visit.SeesAsync("A node does not answer");
        await visit.PressAsync("Heal");
        await visit.SeesAsync("Started n3 again.");
        await visit.SeesAsync("All nodes reach each other");
        await visit.PressAsync("Add a node");
        await visit.SeesAsync("n4 has joined.");

        ILocator Side(string node) => visit.Page.Locator("section").Filter(new() { HasText = $"Write through {node}" });
    }

    [Fact]
    public async Task A_place_that_cannot_be_read_is_not_said_to_have_no_backups()
    {
        var place = Path.Combine(Root, "backups");
        await File.WriteAllTextAsync(place, "in the way", Cancel);
        await StartWithAsync(["--nodes", "1", "--backup-to", place]);
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(First, "backups");
        await visit.SeesAsync("n1 cannot read the place");
        await visit.SeesNoMoreAsync("There is no backup yet");
        await visit.TakePictureAsync("backups-unreadable");

        File.Delete(place);
        await visit.PressAsync("Back up now");
        await visit.SeesAsync(visit.Page.GetByRole(AriaRole.Cell, new() { Name = "complete" }));
        await Assertions.Expect(visit.Page.Locator(".mud-alert")).ToHaveCountAsync(0);
    }
}
