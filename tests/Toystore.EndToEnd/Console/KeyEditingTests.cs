using System.Text;
using Microsoft.Playwright;

namespace Toystore.EndToEnd.Console;

/// <summary>A key's card changes only what the visitor has changed, and only in the state that it has shown.</summary>
[FullCheck]
public sealed class KeyEditingTests : KeyPageTests
{
    private const string Document = """{"id":7,"name":"Ann 😀","city":"K\u00f6ln"}""";

    [Fact]
    public async Task Every_form_shows_the_stored_bytes_and_an_edit_changes_no_others()
    {
        await StartAsync();
        await PutAsync("json", Document);
        await OpenAsync("json");
        await ShowAsync("Hex");
        Assert.Equal(
            Encoding.UTF8.GetBytes(Document),
            Convert.FromHexString(string.Concat((await Box("Value").InputValueAsync()).Split()))
        );
        await ShowAsync("Text");
        await HoldsAsync("Value", Document);
        await ShowAsync("JSON");
        await ReplaceAndSaveAsync("\"id\": 7", "\"id\": 8");
        Assert.Equal(Document.Replace('7', '8'), await StoredAsync("json"));

        await PutAsync("lines", "one\r\ntwo\nthree\r\n");
        await OpenAsync("lines");
        await ReplaceAndSaveAsync("two", "2");
        Assert.Equal("one\r\n2\nthree\r\n", await StoredAsync("lines"));
        Assert.Empty(Visit.Complaints);
    }

    [Fact]
    public async Task No_form_traps_the_editor()
    {
        await StartAsync();
        await PutAsync("plain", "hello");
        await OpenAsync("plain");
        await Box("How values are shown").GetByText("JSON").ClickAsync();
        await Visit.SeesAsync("This is not valid JSON");
        await ShowAsync("Hex");
        await ShowAsync("Text");
        await ReplaceAndSaveAsync("hello", "[1]");

        await OpenAsync("plain");
        await Box("Value").FillAsync("[1");
        await Visit.PressAsync("Save");
        await Visit.SeesAsync("This is not valid JSON");
        await ShowAsync("Text");
        await ReplaceAndSaveAsync("1", "2");
        Assert.Equal("[2", await StoredAsync("plain"));
    }

    [Fact]
    public async Task An_expiry_is_set_by_itself_for_a_key_of_any_type_and_size()
    {
        await StartAsync();
        var large = new string('x', 300_000);
        await PutAsync("json", Document);
        await PutAsync("large", large);
        Redis.Ask("SET", "counter", "10");
        Redis.Ask("HSET", "hash", "f", "v");
        Redis.Ask("XADD", "stream", "1", "f", "v");
        foreach (var key in (string[])["json", "large", "hash", "stream", "counter"])
        {
            await OpenAsync(key);
            Redis.Ask("INCR", "counter");
            await EnterAsync("Expires in", "1h");
            await Visit.SeesAsync("The key expires at");
            Assert.InRange(Number("TTL", key), 3400, 3600);
        }

        Assert.Equal([Document, large, "15"], [await StoredAsync("json"), await StoredAsync("large"), await StoredAsync("counter")]);
        foreach (var unreadable in (string[])["-5", "0", "soon", "1h30"])
        {
            await OpenAsync("counter");
            await EnterAsync("Expires in", unreadable);
            await Visit.SeesAsync("Not changed.");
            Assert.InRange(Number("TTL", "counter"), 3000, 3600);
        }

        await EnterAsync("Expires in", "never");
        await Visit.SeesAsync("The key never expires.");
        Assert.Equal(-1, Number("TTL", "counter"));
    }

    [Fact]
    public async Task A_save_over_an_unseen_write_is_refused_and_keeps_the_typed_text()
    {
        await StartAsync();
        Redis.Ask("SET", "counter", "10");
        await OpenAsync("counter");
        await Box("Value").FillAsync("11");
        Redis.Ask("INCRBY", "counter", "5");
        await Visit.PressAsync("Save");
        await Visit.SeesAsync(Page.Locator(".conflict").GetByText("15"));
        await HoldsAsync("Value", "11");
        Assert.Equal("15", await StoredAsync("counter"));
        await Visit.TakePictureAsync("key-conflict");
        await Visit.PressAsync("Overwrite it");
        await Visit.SeesAsync("Written");
        Assert.Equal("11", await StoredAsync("counter"));

        await OpenAsync("counter");
        await Box("Value").FillAsync("12");
        Redis.Ask("DEL", "counter");
        await Visit.PressAsync("Save");
        await Visit.SeesAsync(Visit.Button("Create it again"));
        Assert.Equal(0, Number("EXISTS", "counter"));

        Redis.Ask("SET", "retyped", "1");
        await OpenAsync("retyped");
        await Box("Value").FillAsync("2");
        Redis.Ask("DEL", "retyped");
        Redis.Ask("SADD", "retyped", "m");
        await Visit.PressAsync("Save");
        await Visit.SeesAsync("another client has made the key a set");
        await HoldsAsync("Value", "2");
        Assert.Equal(1, Number("SCARD", "retyped"));
    }

    [Fact]
    public async Task A_delete_of_an_unseen_write_is_refused()
    {
        await StartAsync();
        foreach (
            var write in (string[][])
                [
                    ["SET", "string"],
                    ["HSET", "hash", "f"],
                    ["RPUSH", "list"],
                ]
        )
        {
            var key = write[1];
            Redis.Ask([.. write, "1"]);
            await OpenAsync(key);
            Redis.Ask([.. write, "2"]);
            await Visit.PressAsync("Delete");
            await ConfirmAsync("Delete");
            await Visit.SeesAsync("Not deleted");
            Assert.Equal(1, Number("EXISTS", key));

            await Visit.PressAsync("Delete");
            await ConfirmAsync("Delete");
            await Visit.SeesAsync("The key was deleted");
            Assert.IsType<ReadOutcome.NotFound>(await Client.GetAsync(key, cancellationToken: Cancel));
        }
    }

    [Fact]
    public async Task A_merge_begins_with_the_sibling_that_Redis_reads_and_takes_one_of_any_size_as_it_is()
    {
        await StartAsync();
        await PutAsync("cart", "older", DateTimeOffset.UtcNow.AddMinutes(5));
        await PutAsync("cart", Document);
        await OpenAsync("cart");
        await Visit.SeesAsync(Page.Locator(".versions .card", new() { HasText = "which Redis clients read" }).GetByText("Ann"));
        await Visit.TakePictureAsync("key-siblings");
        await Visit.PressAsync("Save as the one value");
        await Visit.SeesAsync("Written");
        Assert.Equal((Document, -1), (await StoredAsync("cart"), Number("TTL", "cart")));

        var large = new string('x', 300_000);
        await PutAsync("large", large);
        await PutAsync("large", "small");
        await OpenAsync("large");
        await Visit.Button("Take this one").First.ClickAsync();
        await Visit.SeesAsync("The value to save: 300,000 bytes");
        await Visit.PressAsync("Save as the one value");
        await Visit.SeesAsync("Written");
        Assert.Equal(large, await StoredAsync("large"));
    }

    [Fact]
    public async Task Adding_an_element_replaces_none()
    {
        await StartAsync();
        Redis.Ask("HSETEX", "hash", "EX", "9000", "FIELDS", "1", "f", "old");
        await OpenAsync("hash");
        await Visit.SeesAsync(Box("Elements").GetByText("expires in 2 h"));
        await Assertions.Expect(Visit.Button("Add")).ToBeEnabledAsync(); // or a quick Enter would be lost
        await Box("Field").FillAsync("f");
        await EnterAsync("Value", "new");
        await Visit.SeesAsync("Not added: this field exists already.");
        await HoldsAsync("Value", "new");
        Assert.Equal("$3\r\nold\r\n", Redis.Ask("HGET", "hash", "f"));
        Assert.InRange(Number("HTTL", "hash", "FIELDS", "1", "f"), 8000, 9000);

        Redis.Ask("ZADD", "scores", "1", "ann");
        await OpenAsync("scores");
        await Box("Member").FillAsync("ann");
        await EnterAsync("Score", "2");
        await Visit.SeesAsync("Not added: this member exists already.");
        Assert.Equal("$1\r\n1\r\n", Redis.Ask("ZSCORE", "scores", "ann"));
    }

    [Fact]
    public async Task An_entry_is_removed_from_a_stream()
    {
        await StartAsync();
        Redis.Ask("XADD", "orders", "1", "item", "tea");
        Redis.Ask("XADD", "orders", "2", "item", "rum");
        await OpenAsync("orders");
        await Visit.PressAsync("Remove 1-0");
        await ConfirmAsync("Remove");
        await Visit.SeesAsync("A stream of 1 entry");
        Assert.Equal((1, 1), (Number("XLEN", "orders"), Number("XDEL", "orders", "2")));
    }

    private async Task ShowAsync(string form)
    {
        await Box("How values are shown").GetByText(form).ClickAsync();
        await Visit.SeesAsync(Box("How values are shown").Locator(".mud-toggle-item-selected").GetByText(form));
        await Visit.SeesNoMoreAsync("This is not valid JSON");
    }

    private async Task ReplaceAndSaveAsync(string old, string typed)
    {
        await Box("Value").FillAsync((await Box("Value").InputValueAsync()).Replace(old, typed, StringComparison.Ordinal));
        await Visit.PressAsync("Save");
        await Visit.SeesAsync("Written");
    }
}
