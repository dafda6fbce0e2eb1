using Microsoft.Playwright;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Console;

/// <summary>One click is one action, and the keyboard keeps its place, in a real browser.</summary>
[FullCheck]
public sealed class OneClickTests : RealProcessTests
{
    // The page's own clock spaces the clicks, because a busy machine could stretch a pause between two calls of the test. The second one
    // goes to whatever is under the pointer by then.
    private const string ClickTwice = """
        async (button, [pause, detail]) => {
          while (document.querySelector('.shield')) await new Promise(done => setTimeout(done, 50));
          button.scrollIntoView({ block: 'center' });
          const { x, y, width, height } = button.getBoundingClientRect(), at = { clientX: x + width / 2, clientY: y + height / 2 };
          const click = detail => document.elementFromPoint(at.clientX, at.clientY)
            .dispatchEvent(new MouseEvent('click', { ...at, detail, bubbles: true, cancelable: true }));
          const second = new Promise(done => setTimeout(() => done(click(detail)), pause));
          click(1);
          await second;
        }
        """;

    [Fact]
    public async Task A_double_click_acts_once_also_where_the_next_card_slides_under_the_pointer()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { Durability = "os" });
        using var client = cluster[1].Connect();
        var queue = client.GetWorkQueue<string>("mail");
        foreach (var id in Enumerable.Range(1, 9))
        {
            await queue.EnqueueAsync("hello", new() { Id = $"job{id}" }, Cancel);
            await (await queue.ReceiveAsync(Cancel)).DeadLetterAsync("failed", Cancel);
        }

        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[1], "queues");
        await visit.Page.GetByRole(AriaRole.Link, new() { Name = "9", Exact = true }).ClickAsync();
        var retry = visit.Button("Retry").First;
        var left = 9;
        foreach (var (pause, detail) in ((int, int)[])[(0, 1), (120, 1), (250, 2), (450, 1), (900, 2)])
        {
            await ClickTwiceAsync(retry, pause, detail);
            await visit.SeesAsync($"{--left} dead letters");
        }

        await retry.DblClickAsync(new() { Delay = 60 });
        await visit.SeesAsync("3 dead letters");

        await visit.GoToAsync("queues/queue?name=mail");
        await ClickTwiceAsync(visit.Button("Pause the queue"), pause: 250, detail: 1);
        await UntilReadyAsync(visit.Button("Resume the queue"));

        await visit.GoToAsync("keys?key=cart");
        await visit.Page.GetByLabel("Value", new() { Exact = true }).FillAsync("tea");
        await ClickTwiceAsync(visit.Button("Save"), pause: 0, detail: 1);
        await visit.SeesAsync("Written");
        await UntilReadyAsync(visit.Button("Save"));
        Assert.Single(Assert.IsType<ReadOutcome.Found>(await client.GetAsync("cart", cancellationToken: Cancel)).Values);
        Assert.Equal(new(6, 0, 0, 3), await queue.GetCountsAsync(Cancel));
        Assert.Empty(visit.Complaints);
    }

    [Fact]
    public async Task A_button_ignores_clicks_until_a_slow_node_has_answered_and_the_keyboard_keeps_its_place()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { Durability = "os" });
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[1], "nodes/n1");
        var drain = visit.Button("Drain");
        await drain.FocusAsync();

        cluster[1].Process.Pause();
        await drain.EvaluateAsync("async button => { button.click(); await new Promise(done => setTimeout(done, 1000)); button.click(); }");
        await Assertions.Expect(drain).ToHaveAttributeAsync("aria-disabled", "true");
        cluster[1].Process.Continue();

        var undo = visit.Button("Take clients again");
        await UntilReadyAsync(undo);
        await Assertions.Expect(undo).ToBeFocusedAsync();
        await visit.SeesAsync(visit.Page.Locator(".warning").GetByText("drained"));
        await visit.PressAsync("Take clients again");
        await visit.SeesAsync(visit.Page.Locator(".good").GetByText("up"));

        // This button is disabled while it works.
        await visit.PressAsync("Zone…");
        await visit.SeesAsync(visit.Page.Locator(".mud-dialog:focus-within")); // a dialog takes the focus a moment after it opens
        await visit.PressAsync("Show the plan");
        await visit.SeesAsync("Nothing to change.");
        await Assertions.Expect(visit.Button("Show the plan")).ToBeFocusedAsync(new() { Timeout = (float)Browser.Limit.TotalMilliseconds });
        Assert.Empty(visit.Complaints);
    }

    private static async Task ClickTwiceAsync(ILocator button, int pause, int detail)
    {
        await UntilReadyAsync(button);
        await button.EvaluateAsync(ClickTwice, (int[])[pause, detail]);
    }

    private static async Task UntilReadyAsync(ILocator button)
    {
        await Assertions.Expect(button).ToBeEnabledAsync(new() { Timeout = (float)Browser.Limit.TotalMilliseconds });
        await button.Page.WaitForFunctionAsync("() => !document.querySelector('.shield, button[aria-disabled=true]')");
    }
}
