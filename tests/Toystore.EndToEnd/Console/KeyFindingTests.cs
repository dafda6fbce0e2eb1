using Microsoft.Playwright;

namespace Toystore.EndToEnd.Console;

/// <summary>The pages about keys show what was asked for, all of it, and in view.</summary>
[FullCheck]
public sealed class KeyFindingTests : KeyPageTests
{
    [Fact]
    public async Task A_card_opens_in_view_and_Back_or_Close_returns_to_its_row()
    {
        await StartAsync();
        Redis.Ask(["MSET", .. Enumerable.Range(100, 120).SelectMany(static number => (string[])[$"key{number}", "v"])]);
        await Visit.GoToAsync("keys");
        await Visit.PressAsync("More");
        foreach (var leave in (Func<Task>[])[() => Page.GoBackAsync(), () => Link("Close").ClickAsync()])
        {
            await Link("key190").ClickAsync();
            await IsInViewAsync(Box("Value"));
            await IsInViewAsync(Page.GetByRole(AriaRole.Heading, new() { Name = "key190" }));
            await leave();
            await Visit.SeesNoMoreAsync("What each owner holds");
            await IsInViewAsync(Link("key190"));
        }

        Assert.Empty(Visit.Complaints);
    }

    [Fact]
    public async Task Back_keeps_a_typed_prefix_and_a_scan_of_sizes()
    {
        await StartAsync();
        Redis.Ask("MSET", "user:1", "a", "user:2", "b", "cart", "c");
        await Visit.GoToAsync("keys");
        await Box("Keys that begin with").FillAsync("us");
        await Link("user:").ClickAsync();
        await HoldsAsync("Keys that begin with", "user:");
        await Page.GoBackAsync();
        await HoldsAsync("Keys that begin with", "us");

        await Link("Slow, hot, big").ClickAsync();
        await EnterAsync("Prefix (optional)", "user:");
        await Visit.SeesAsync("Done: 2 keys");
        await Box("Largest keys").GetByText("user:1").ClickAsync();
        await Visit.SeesAsync("What each owner holds");
        await Page.GoBackAsync();
        await Visit.SeesAsync("Done: 2 keys");
        await HoldsAsync("Prefix (optional)", "user:");
        Assert.Empty(Visit.Complaints);
    }

    [Fact]
    public async Task Whatever_is_cut_off_can_be_read_to_its_end()
    {
        await StartAsync();
        Redis.Ask("HSET", "hash", new string('n', 400) + "end of the name", new string('v', 400) + "end of the value");
        await OpenAsync("hash");
        foreach (var end in (string[])["end of the name", "end of the value"])
        {
            await Visit.Button("Show the rest").First.ClickAsync();
            await Visit.SeesAsync(end);
        }

        Redis.Ask(["XADD", "stream", "1", .. Enumerable.Range(1, 25).SelectMany(static number => (string[])[$"field{number}", "v"])]);
        await OpenAsync("stream");
        await Visit.PressAsync("Show the rest");
        await Visit.SeesAsync("field25: v");

        await PutAsync("large", new string('x', 300_000) + "end of the string");
        await OpenAsync("large");
        foreach (var part in Enumerable.Range(2, 4))
        {
            await Visit.PressAsync("Next part");
            await Visit.SeesAsync($"Part {part} of 5");
        }

        await Visit.SeesAsync("end of the string");
    }

    [Fact]
    public async Task A_prefix_with_a_star_is_explained()
    {
        await StartAsync();
        Redis.Ask("SET", "user:1", "a");
        foreach (
            var (page, box) in new[]
            {
                ("keys", "Keys that begin with"),
                ("keys?view=conflicts", "Keys that begin with"),
                ("insight", "Prefix (optional)"),
            }
        )
        {
            await Visit.GoToAsync(page);
            await EnterAsync(box, "user:*");
            await Visit.SeesAsync("A prefix is not a pattern");
        }
    }

    [Fact]
    public async Task No_page_shows_database_0_in_place_of_one_that_does_not_exist()
    {
        await StartAsync();
        Redis.Ask("SET", "first", "a");
        foreach (var page in (string[])["cli?db=16", "queues?db=-1", "queues/queue?name=q&db=x", "keys?db=99"])
        {
            await Visit.GoToAsync(page);
            Assert.Equal("No such database", await Page.Locator("h1").InnerTextAsync());
        }

        await Link("Open database 0").ClickAsync();
        await Visit.SeesAsync(Link("first"));
    }

    [Fact]
    public async Task Browsing_keys_adds_nothing_to_the_slow_and_hot_reports()
    {
        await StartAsync();
        foreach (var numbers in Enumerable.Range(0, 20_000).Chunk(1000))
        {
            Redis.Ask(["MSET", .. numbers.SelectMany(static number => (string[])[$"user:{number}", "v"])]);
        }

        Redis.Ask("SLOWLOG", "RESET");
        await Visit.GoToAsync("keys?in=user:");
        await Visit.SeesAsync(Page.Locator("table.keys").GetByText("never"));
        await Link("Slow, hot, big").ClickAsync();
        await Visit.SeesAsync(Box("Busiest commands"));
        Assert.DoesNotContain("embedded", await Page.Locator(".insight").InnerTextAsync(), StringComparison.Ordinal);
        Assert.DoesNotMatch(@"\b(list|get)\b", await Box("Busiest commands").InnerTextAsync());
    }

    private static Task IsInViewAsync(ILocator element) =>
        Assertions.Expect(element).ToBeInViewportAsync(new() { Ratio = 1, Timeout = Limit });
}
