using Microsoft.Playwright;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Console;

/// <summary>The dialogs that change a member, and the manual, in a real browser.</summary>
[FullCheck]
public sealed class NodePageTests : RealProcessTests
{
    [Fact]
    public async Task A_dialog_offers_only_what_can_be_done_and_removes_no_node_without_consent()
    {
        var cluster = await StartClusterAsync(new ClusterShape(4) { Durability = "os" });
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[1], "nodes/n4");
        var dialog = visit.Page.GetByRole(AriaRole.Dialog);
        await OpenDialogAsync("Zone…");
        await visit.PressAsync("Show the plan");
        await visit.SeesAsync("Nothing to change.");
        Assert.Equal(0, await visit.Button("Do it").CountAsync());
        await dialog.GetByLabel("Zone", new() { Exact = true }).FillAsync("no such zone!");
        await visit.PressAsync("Show the plan");
        await visit.SeesAsync(dialog.Locator(".mud-alert").GetByText("no such zone!"));
        Assert.Equal(0, await dialog.GetByRole(AriaRole.Checkbox).CountAsync());
        await visit.PressAsync("Cancel");

        await cluster[4].KillAsync();
        await OpenDialogAsync("Remove…");
        await visit.PressAsync("Show the plan");
        await visit.SeesAsync("Nothing has been changed yet.");
        await visit.TakePictureAsync("remove-plan");
        await visit.SeesNoMoreAsync("n4 is removed");
        await Assertions.Expect(visit.Button("Do it")).ToBeDisabledAsync();
        await dialog.GetByLabel("It is stopped for good").CheckAsync();
        await visit.PressAsync("Do it");
        await visit.SeesAsync(visit.Button("Close"));
        await visit.TakePictureAsync("remove-done");
        await visit.Page.Keyboard.PressAsync("Escape");
        await Assertions.Expect(dialog).ToHaveCountAsync(0, new() { Timeout = (float)Browser.Limit.TotalMilliseconds });
        await visit.SeesAsync("n4 is not a member of this cluster.");
        Assert.Empty(visit.Complaints);

        // A dialog takes the focus a moment after it has appeared, and would swallow a key that is pressed before that.
        async Task OpenDialogAsync(string button)
        {
            await visit.PressAsync(button);
            await visit.SeesAsync(visit.Page.Locator(".mud-dialog:focus-within"));
        }
    }

    [Fact]
    public async Task An_anchor_of_the_manual_lands_below_the_top_bar_and_paragraphs_have_a_gap()
    {
        const string IsBelowTheBar = """
            () => {
              const gap = document.querySelector(location.hash)?.getBoundingClientRect().top - document.querySelector('.bar').getBoundingClientRect().bottom;
              return gap >= 0 && gap < 50;
            }
            """;
        var cluster = await StartClusterAsync(new ClusterShape(1));
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[1], "docs/operations/console#command-line");
        await visit.Page.WaitForFunctionAsync(IsBelowTheBar);
        await visit.Page.GetByRole(AriaRole.Link, new() { Name = "log in" }).First.ClickAsync();
        await visit.SeesAsync(visit.Page.Locator("#authentication"));
        await visit.Page.WaitForFunctionAsync(IsBelowTheBar);
        await visit.TakePictureAsync("manual");
        Assert.True(
            await visit.Page.Locator(".prose > p").First.EvaluateAsync<double>("p => parseFloat(getComputedStyle(p).marginBottom)") >= 8
        );
    }
}
