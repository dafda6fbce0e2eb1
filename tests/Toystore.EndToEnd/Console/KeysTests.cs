using System.Text;
using Microsoft.Playwright;
using Toystore.Client;
using Toystore.Core;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Console;

/// <summary>The page of the keys, in a real browser: what is there, what needs merging, and what happens.</summary>
public sealed class KeysTests : RealProcessTests
{
    [Fact]
    public async Task Somebody_finds_a_key_merges_another_and_sees_what_others_do()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3));
        using var client = cluster[1].Connect();
        foreach (var i in Enumerable.Range(1000, 60))
        {
            await PutAsync(client, $"user:{i}", "{}");
            await PutAsync(client, $"user:{i}:cart", "[]");
        }

        await PutAsync(client, Key.From(new byte[] { 0xff, 0 }), "bytes");
        await PutAsync(client, "img/2024/a.png", new string('x', 3000), TimeSpan.FromHours(2.5));
        await PutAsync(client, "img/2024/b.png", "");
        await PutAsync(client, "cart", "bread");
        await PutAsync(client, "cart", "milk");

        // The tree, with a way down and back.
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[2], "keys");
        await visit.SeesAsync("124 keys");
        await visit.SeesAsync(Row(visit, "user:").GetByText("120"));
        await visit.SeesAsync(Row(visit, @"\xff\x00").GetByText("5 B"));
        await Link(visit, "img/").ClickAsync();
        await Link(visit, "2024/").ClickAsync();
        await visit.SeesAsync(Row(visit, "a.png").GetByText("2.93 KiB"));
        await visit.SeesAsync(Row(visit, "a.png").GetByText("in 2 h"));
        await visit.FitsATelephoneAsync("keys");
        await visit.Page.GoBackAsync();
        await visit.SeesAsync("2 keys that begin with img/");
        await Link(visit, "All keys").ClickAsync();
        await Link(visit, "user:").ClickAsync();
        await visit.SeesAsync(Row(visit, "1000:").GetByRole(AriaRole.Link, new() { Name = "1000", Exact = true }));
        Assert.Equal(0, await Link(visit, "1059:").CountAsync());
        await visit.Button("More").ClickAsync();
        await visit.SeesAsync(Link(visit, "1059:"));

        // Several values, and the way to their merge.
        await Link(visit, "All keys").ClickAsync();
        await visit.SeesAsync(Link(visit, "img/")); // until then, the next link is that of the folder before
        await Link(visit, "With several values").ClickAsync();
        await visit.SeesAsync("All 124 keys here were looked through.");
        await Link(visit, "cart").ClickAsync();
        await visit.Page.GetByLabel("Merged value").FillAsync("bread, milk");
        await visit.Button("Save as the one value").ClickAsync();
        await visit.SeesAsync(visit.Button("Save"));
        await visit.SeesAsync("None of the 124 keys here has several values.");
        await Link(visit, "Close").ClickAsync();

        // What others do, through whichever node.
        await Link(visit, "Changes, live").ClickAsync();
        await visit.SeesAsync("Watching these keys");
        using var other = cluster[3].Connect();
        await PutAsync(other, "user:2000", "hello");
        await visit.SeesAsync(Row(visit, "user:2000").GetByText("hello"));
        Expect.Done(await other.DeleteAsync("img/2024/b.png", cancellationToken: Cancel));
        await visit.SeesAsync(Row(visit, "img/2024/b.png").GetByText("deleted"));

        // All of it fits on a telephone.
        await PutAsync(client, new string('x', 300), "a long name");
        await visit.Page.SetViewportSizeAsync(390, 800);
        foreach (
            var (view, sees) in ((string, string)[])
                [("", "125 keys"), ("?view=conflicts", "None of the 125 keys"), ("?view=changes&key=user:1000", "Watching these keys")]
        )
        {
            await visit.GoToAsync("keys" + view);
            await visit.SeesAsync(sees);
            Assert.Equal(390, await visit.Page.EvaluateAsync<int>("() => document.documentElement.scrollWidth"));
        }

        Assert.Empty(visit.Complaints);
    }

    [Fact]
    [FullCheck]
    public async Task The_keys_page_preserves_spaces_in_names_and_binary_values_and_can_refresh_its_list()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1));
        using var client = cluster[1].Connect();
        byte[] bytes = [0xff, 0xfe];
        Expect.Done(await client.PutAsync("a  b", new Value(bytes), cancellationToken: Cancel));
        await PutAsync(client, "a b", "text");

        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[1], "keys");
        await visit.SeesAsync("2 keys");
        Assert.Equal(["a  b", "a b"], await visit.Page.Locator("table.keys a").AllInnerTextsAsync());
        await visit.Page.Locator("table.keys a").First.ClickAsync();
        await visit.Page.GetByText("What each owner holds").ClickAsync();
        await visit.SeesAsync("All owners hold the same.");
        Assert.Equal("a  b", await visit.Page.Locator("h2.mono").InnerTextAsync());

        // A form that cannot hold the bytes is not taken.
        var forms = visit.Page.GetByLabel("How values are shown");
        await forms.GetByText("Text").ClickAsync();
        await visit.SeesAsync("These bytes are not UTF-8 text, and can only be edited as Hex.");
        await visit.SeesAsync(forms.Locator(".mud-toggle-item-selected").GetByText("Hex"));
        await visit.Page.GetByLabel("Content type").FillAsync("image/png");
        await visit.Button("Save").ClickAsync();
        await visit.SeesAsync("Written: 1 copy.");
        Assert.Equal(
            bytes,
            Assert.Single(Assert.IsType<ReadOutcome.Found>(await client.GetAsync("a  b", cancellationToken: Cancel)).Values).Bytes.ToArray()
        );

        await Link(visit, "Close").ClickAsync();
        await PutAsync(client, "c", "new");
        await visit.Button("List").ClickAsync();
        await visit.SeesAsync("3 keys");
        Assert.Empty(visit.Complaints);
    }

    [Fact]
    public async Task Somebody_pages_through_a_collection_changes_it_and_makes_another()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { Durability = "os" });
        using var client = cluster[1].Connect();
        var fields = Enumerable.Range(10, 51).Select(number => CollectionElement.Field($"item{number}", $"{number} in stock"));
        await client.AddElementsAsync("basket", CollectionType.Hash, [.. fields], null, Cancel);

        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[1], "keys");
        await visit.SeesAsync(Row(visit, "basket").GetByText("hash of 51 fields"));
        await Link(visit, "basket").ClickAsync();
        await visit.Page.GetByText("What each owner holds").ClickAsync();
        await visit.SeesAsync("the head of a hash");
        await visit.Button("Next page").ClickAsync();
        await visit.Button("Remove item60").ClickAsync();
        await visit.Button("Remove").ClickAsync();
        await visit.SeesAsync("A hash of 50 fields");
        await visit.Page.GetByLabel("Field", new() { Exact = true }).FillAsync("eggs");
        await visit.Page.GetByLabel("Value", new() { Exact = true }).FillAsync(@"\xff");
        await visit.Button("Add").ClickAsync();
        await visit.SeesAsync(visit.Button("Remove eggs"));
        var eggs = await client.GetElementsAsync("basket", new() { Name = "eggs"u8.ToArray() }, Cancel);
        Assert.Equal([0xff], Assert.IsType<ElementReadOutcome.Page>(eggs).Elements[0].Value.ToArray());

        await visit.GoToAsync("keys?key=scores");
        await visit.Button("Make it a collection").ClickAsync();
        await visit.Page.GetByText("Sorted").ClickAsync();
        await visit.Page.GetByLabel("Member", new() { Exact = true }).FillAsync("ann");
        await visit.Page.GetByLabel("Score", new() { Exact = true }).FillAsync("7.5");
        await visit.Button("Add").ClickAsync();
        await visit.SeesAsync("A sorted set of 1 member");
        await visit.Button("Remove ann").ClickAsync();
        await visit.Button("Remove").ClickAsync();
        await visit.SeesAsync("The key was deleted");
        Assert.Empty(visit.Complaints);
    }

    [Fact]
    [FullCheck]
    public async Task An_old_page_a_double_click_and_a_long_paste_destroy_nothing()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { Durability = "os" });
        using var client = cluster[1].Connect();
        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[1], "keys?key=basket");
        await visit.SeesAsync("There is no such key yet");
        await AddAsync(("a", "1"), ("b", "2"), ("c", "3"));
        await visit.Button("Save").ClickAsync();
        await visit.SeesAsync("Not saved: the key has changed");

        await visit.Button("Remove a").ClickAsync();
        await visit.Button("Remove").ClickAsync();
        await visit.SeesAsync("A hash of 2 fields");
        await visit.Button("Remove b").DispatchEventAsync("click", new { detail = 2 });
        await AddAsync(("c", "new"));
        await visit.Button("Remove c").ClickAsync();
        await visit.Button("Remove").ClickAsync();
        await visit.SeesAsync("It has changed since it was shown");

        var warned = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        visit.Page.Dialog += (_, dialog) => _ = warned.TrySetResult(dialog.Message) ? dialog.DismissAsync() : Task.CompletedTask;
        var value = visit.Page.GetByLabel("Value", new() { Exact = true });
        await value.FillAsync("short");
        await value.FillAsync(new string('x', 600_000));
        Assert.Contains(
            "500 KB",
            await warned.Task.WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, Cancel),
            StringComparison.Ordinal
        );
        Assert.Equal("short", await value.InputValueAsync());

        var left = Assert.IsType<ElementReadOutcome.Page>(await client.GetElementsAsync("basket", null, Cancel)).Elements;
        Assert.Equal(["2", "new"], left.Select(static field => Encoding.UTF8.GetString(field.Value.Span)));
        Assert.Empty(visit.Complaints);

        async Task AddAsync(params (string Name, string Value)[] fields) =>
            Assert.IsType<ElementWriteOutcome.Done>(
                await client.AddElementsAsync(
                    "basket",
                    CollectionType.Hash,
                    [.. fields.Select(static field => CollectionElement.Field(field.Name, field.Value))],
                    null,
                    Cancel
                )
            );
    }

    private static ILocator Link(Browser.Visit visit, string name) =>
        visit.Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    private static ILocator Row(Browser.Visit visit, string name) =>
        visit.Page.GetByRole(AriaRole.Row).Filter(new() { Has = Link(visit, name) });

    private static async Task PutAsync(ToystoreHttpClient store, Key key, string value, TimeSpan? life = null) =>
        Expect.Done(
            await store.PutAsync(
                key,
                new Value(Encoding.UTF8.GetBytes(value), "text/plain", life is { } time ? DateTimeOffset.UtcNow + time : null),
                cancellationToken: Cancel
            )
        );
}
