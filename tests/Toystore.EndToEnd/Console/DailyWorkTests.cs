using Microsoft.Playwright;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Console;

/// <summary>The command line, the editor of collections, the queues and the totals, in a real browser.</summary>
public sealed class DailyWorkTests : RealProcessTests
{
    private const string Markup = "<b id=bold>hi</b>";

    private Browser.Visit _visit = null!;
    private RawRedis _redis = null!;

    private IPage Page => _visit.Page;

    private ILocator Database => Page.GetByRole(AriaRole.Combobox, new() { Name = "Database" });

    [Fact]
    [FullCheck]
    public async Task An_operator_runs_commands_edits_a_hash_and_checks_backlogs_on_a_desktop_and_a_phone()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { Durability = "os", IsStandalone = true });
        await using var browser = await Browser.StartAsync();
        using var redis = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        using var client = cluster[1].Connect();
        _redis = redis;
        foreach (var width in (int[])[1280, 390])
        {
            _visit = await browser.OpenAsync(cluster[1].Http, "cli", width: width);
            await RunCommandsAsync();
            await EditAHashAsync();
            await CheckTotalsAsync();
            await CheckBacklogsAsync(client);
            Assert.Empty(_visit.Complaints);
            await Page.CloseAsync();
        }
    }

    private async Task RunCommandsAsync()
    {
        var input = Page.GetByLabel("Command", new() { Exact = true });
        await _visit.RunAsync($"RPUSH list \"{Markup}\" 'a b'", "(integer) 2");
        await _visit.RunAsync("FLUSHALL");
        await _visit.SeesAsync("It deletes all keys in all databases");
        await HasFocusAsync(_visit.Button("Cancel"));
        await LookAsync("flush");
        await _visit.PressAsync("Cancel");
        await _visit.SeesAsync("The command was not run.");
        await HasFocusAsync(input);
        await _visit.RunAsync("LRANGE list 0 -1", $"1) \"{Markup}\"");
        await _visit.RunAsync("flushall");
        await _visit.Button("Run it").ClickAsync();
        await _visit.SeesAsync(Page.GetByText("OK", new() { Exact = true }));
        Assert.Equal(":0\r\n", _redis.Ask("DBSIZE"));

        await _visit.RunAsync("SELECT 3", "OK");
        await _visit.RunAsync("AUTH hunter2", "needs a connection of its own");
        await _visit.RunAsync("SET elsewhere 1", "OK");
        await Page.WaitForURLAsync("**/cli?db=3");
        await input.PressAsync("ArrowUp");
        Assert.Equal("SET elsewhere 1", await input.InputValueAsync());
        await _visit.Button("Previous command").ClickAsync();
        Assert.Equal("SELECT 3", await input.InputValueAsync());
        Assert.DoesNotContain("hunter2", await Page.ContentAsync(), StringComparison.Ordinal);
        Assert.Equal("3", await Database.InputValueAsync());
        await LookAsync("cli");
    }

    private async Task EditAHashAsync()
    {
        _redis.Ask(["HSET", "stock", .. Enumerable.Range(100, 200).SelectMany(static each => (string[])[$"item{each}", $"{each} left"])]);
        var binary = "\u00ef\u00bb\u00bf\u00ff\0\r\n\\"; // one byte for each character, beginning with a byte order mark
        _redis.Ask("HSET", "stock", Markup, Markup, "binary", binary, "tea", "Green Sencha");
        await _visit.GoToAsync("keys?key=stock");
        await _visit.SeesAsync("What each owner holds");
        Assert.False(await Page.GetByText("All owners hold the same.").IsVisibleAsync());
        await _visit.SeesAsync(_visit.Button("Edit binary"));
        await LookAsync("hash");

        var editor = Page.GetByLabel("New value");
        await _visit.PressAsync("Edit binary");
        await HasFocusAsync(editor);
        await editor.FillAsync(await editor.InputValueAsync() + "!");
        await editor.PressAsync("Enter");
        await HasFocusAsync(_visit.Button("Edit binary"));
        Assert.Equal(":1\r\n", _redis.Ask("EVAL", "return redis.call('HGET', KEYS[1], 'binary') == ARGV[1]", "1", "stock", binary + "!"));

        await _visit.PressAsync($"Remove {Markup}");
        await _visit.SeesAsync(Page.GetByRole(AriaRole.Dialog).GetByText(Markup));
        await HasFocusAsync(_visit.Button("Cancel"));
        await LookAsync("remove");
        await _visit.Button("Cancel").PressAsync("Escape");
        await _visit.SeesNoMoreAsync("Remove this field?");

        await Page.GetByLabel("Search this collection").FillAsync("sencha");
        await _visit.PressAsync("Search");
        await _visit.SeesAsync("1 match.");
        await _visit.PressAsync("Edit tea");
        await editor.FillAsync("discarded");
        await editor.PressAsync("Escape");
        await HasFocusAsync(_visit.Button("Edit tea"));
        await _visit.PressAsync("Edit tea");
        await editor.FillAsync("my sencha");
        _redis.Ask("HSET", "stock", "tea", "their sencha");
        await _visit.PressAsync("Save");
        await _visit.SeesAsync(Page.GetByRole(AriaRole.Alert).GetByText("their sencha"));
        Assert.Contains("their sencha", _redis.Ask("HGET", "stock", "tea"), StringComparison.Ordinal);
        await LookAsync("conflict");
        await _visit.PressAsync("Overwrite it");
        await HasFocusAsync(_visit.Button("Edit tea"));
        Assert.Contains("my sencha", _redis.Ask("HGET", "stock", "tea"), StringComparison.Ordinal);
        Assert.Equal(":203\r\n", _redis.Ask("HLEN", "stock"));
    }

    private async Task CheckTotalsAsync()
    {
        Assert.Equal(["0 (1 key)", "3 (1 key)", "Show empty databases"], await Database.Locator("option").AllTextContentsAsync());
        await Database.SelectOptionAsync("3");
        await _visit.SeesAsync("elsewhere");
        await Database.SelectOptionAsync("Show empty databases");
        await _visit.SeesNoMoreAsync("Show empty databases");
        Assert.Equal((16, "3"), (await Database.Locator("option").CountAsync(), await Database.InputValueAsync()));

        await _visit.GoToAsync("");
        await _visit.SeesAsync("2 in 2 databases");
        await _visit.SeesAsync(Page.GetByLabel("Redis clients").GetByText("1 connected"));
        await LookAsync("totals");
    }

    private async Task CheckBacklogsAsync(IToystore store)
    {
        var queue = store.GetWorkQueue<string>("emails");
        foreach (var hours in (int[])[0, 0, 0, 0, 1, 1])
        {
            await queue.EnqueueAsync("welcome", new() { Delay = TimeSpan.FromHours(hours) }, Cancel);
        }

        await using var leased = await queue.ReceiveAsync(Cancel);
        _redis.Ask("XGROUP", "CREATE", "orders", Markup, "0", "MKSTREAM");
        foreach (var id in Enumerable.Range(1, 5))
        {
            _redis.Ask("XADD", "orders", $"{id}", "item", "tea");
        }

        _redis.Ask("XREADGROUP", "GROUP", Markup, "worker", "COUNT", "2", "STREAMS", "orders", ">");
        _redis.Ask("ZADD", "queue:{emails}:leased", "1", "job-of-a-dead-worker");
        await _visit.GoToAsync("queues");
        await SeesRowAsync("Work queues", "emails", "3", "2", "1", "1", "0");
        await _visit.PressAsync("Load groups");
        await SeesRowAsync("Consumer groups", "orders", Markup, "3", "2", "1", "2-0");
        await LookAsync("queues");
        _redis.Ask("XACK", "orders", Markup, "1", "2");
        await _visit.PressAsync("Refresh");
        await SeesRowAsync("Consumer groups", "orders", Markup, "3", "0", "1", "2-0");
        await Page.GetByRole(AriaRole.Link, new() { Name = "orders" }).ClickAsync();
        await SeesRowAsync("Consumer groups", Markup, "3", "0", "1", "2-0");
        await LookAsync("stream");
        await CheckDeadLettersAsync(store);
    }

    private async Task CheckDeadLettersAsync(IToystore store)
    {
        var queue = store.GetWorkQueue<string>("a&b");
        foreach (var id in (string[])["retried", "deleted", "third", "fourth"])
        {
            await queue.EnqueueAsync($"{Markup} of {id}", new() { Id = id }, Cancel);
            await (await queue.ReceiveAsync(Cancel)).DeadLetterAsync($"{Markup} failed", Cancel);
        }

        await _visit.GoToAsync("queues");
        await Page.GetByRole(AriaRole.Link, new() { Name = "4", Exact = true }).ClickAsync();
        await _visit.SeesAsync($"{Markup} of retried");
        await LookAsync("dead-letters");
        await PressAsync(Page.GetByLabel("retried", new() { Exact = true }), "Retry");
        await _visit.SeesAsync("3 dead letters");
        await PressAsync(Page.GetByLabel("deleted", new() { Exact = true }), "Delete");
        await PressAsync(Page.GetByRole(AriaRole.Dialog), "Delete");
        await _visit.SeesAsync("2 dead letters");
        await _visit.PressAsync("Retry all");
        await PressAsync(Page.GetByRole(AriaRole.Dialog), "Retry");
        await _visit.SeesAsync("This queue has no dead letters.");
        Assert.Equal(new(3, 0, 0, 0), await queue.GetCountsAsync(Cancel));

        static Task PressAsync(ILocator within, string name) =>
            within.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();
    }

    private Task SeesRowAsync(string table, params string[] firstCells) =>
        Assertions
            .Expect(Page.GetByLabel(table).Locator($"td:nth-child(-n+{firstCells.Length})"))
            .ToHaveTextAsync(firstCells, new() { Timeout = (float)Browser.Limit.TotalMilliseconds });

    private static Task HasFocusAsync(ILocator element) =>
        Assertions.Expect(element).ToBeFocusedAsync(new() { Timeout = (float)Browser.Limit.TotalMilliseconds });

    // Checks that nothing scrolls sideways, and that no stored text has become HTML.
    private async Task LookAsync(string picture)
    {
        await Page.WaitForFunctionAsync(
            "() => [...document.querySelectorAll('html, .scroll, .output')].every(box => !box.checkVisibility() || box.scrollWidth <= box.clientWidth)"
        );
        Assert.Equal(0, await Page.Locator("#bold").CountAsync());
        await _visit.TakePictureAsync($"daily-{picture}-{Page.ViewportSize!.Width}");
    }
}
