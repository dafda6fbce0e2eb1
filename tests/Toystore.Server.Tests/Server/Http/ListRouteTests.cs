using System.Text;
using System.Web;
using Toystore.Client;
using Toystore.Core;

namespace Toystore.Tests.Server.Http;

public sealed class ListRouteTests
{
    [Fact]
    public async Task Keys_are_text_where_they_can_be_and_base64_where_they_cannot()
    {
        await using var door = await Door.OpenAsync();
        door.Store.NextList = new ListOutcome.Page(["plain", "caf\u00e9 \"x\"", Key.From(new byte[] { 0xFF, 0 }), "with\0zero"], null);
        var reply = await door.Get("/v1/keys");
        var keys = reply.Json.GetProperty("keys");
        Assert.Equal((200, "plain", "caf\u00e9 \"x\""), (reply.Status, keys[0].GetString(), keys[1].GetString()));
        Assert.Equal([0xFF, 0], keys[2].GetProperty("base64").GetBytesFromBase64());
        Assert.Equal("with\0zero"u8.ToArray(), keys[3].GetProperty("base64").GetBytesFromBase64());
        Assert.Equal(System.Text.Json.JsonValueKind.Null, reply.Json.GetProperty("next").ValueKind);
    }

    [Theory]
    [InlineData("plain-key_~")]
    [InlineData("cart:017")]
    [InlineData("a&\0\u00ff+ b")]
    [InlineData("/")]
    [InlineData("a%3Ab")]
    [InlineData("%2Fa")]
    [InlineData("%E4%BD%A0")]
    [InlineData("%e4%bd%a0")]
    [InlineData("100%")]
    [InlineData("\u00fe", Key.BytesMax)]
    public async Task The_next_cursor_may_be_pasted_or_given_to_a_library_or_decoded_to_its_key(string latin1, int times = 1)
    {
        await using var door = await Door.OpenAsync();
        var last = Key.From(Encoding.Latin1.GetBytes(string.Concat(Enumerable.Repeat(latin1, times))));
        door.Store.NextList = new ListOutcome.Page([], last);
        var next = (await door.Get("/v1/keys")).Json.GetProperty("next").GetString()!;
        Assert.True(PercentEncoding.TryDecodeKey(next, out var decoded, out _));
        foreach (
            var after in (string[])[next, Uri.EscapeDataString(next), HttpUtility.UrlEncode(next), PercentEncoding.Encode(decoded.Span)]
        )
        {
            Assert.Equal(200, (await door.Get("/v1/keys?after=" + after)).Status);
            Assert.Equal(last, door.Store.LastList!.After);
        }
    }

    [Fact]
    public async Task The_client_continues_after_a_key_that_looks_like_a_cursor()
    {
        await using var door = await Door.OpenAsync();
        using var client = new ToystoreHttpClient(ToystoreHttpOptions.ForCommandLine([door.Address]));
        Key last = ListCursor.Of("a:b"u8);
        await client.ListAsync(new ListOptions { After = last }, TestContext.Current.CancellationToken);
        Assert.Equal(last, door.Store.LastList!.After);
    }

    [Fact]
    public async Task The_text_format_has_one_key_per_line()
    {
        await using var door = await Door.OpenAsync();
        door.Store.NextList = new ListOutcome.Page(["a b", "c\nd"], "c\nd");
        var reply = await door.Get("/v1/keys?format=text");
        Assert.Equal(
            ("a%20b\nc%0Ad\n", "%63%0a%64", "text/plain; charset=utf-8"),
            (reply.Text, reply.Header("Toystore-Next"), reply.Header("Content-Type"))
        );
    }

    [Fact]
    public async Task One_level_of_a_tree_has_keys_and_prefixes()
    {
        await using var door = await Door.OpenAsync();
        door.Store.NextList = new ListOutcome.Page(["b", "d"], "d") { Prefixes = ["a/", "c/"] };
        var reply = await door.Get("/v1/keys?delimiter=%2F");
        Assert.Equal("""{"keys":["b","d"],"prefixes":["a/","c/"],"next":"d"}""", reply.Text);
        Assert.Equal((ListOrder.Name, "/"), (door.Store.LastList!.Order, Encoding.UTF8.GetString(door.Store.LastList.Delimiter.Span)));
        Assert.Equal("a%2F\nb\nc%2F\nd\n", (await door.Get("/v1/keys?delimiter=%2F&format=text")).Text);
    }

    [Fact]
    public async Task Every_option_of_a_listing_reaches_the_store()
    {
        await using var door = await Door.OpenAsync();
        await door.Get("/v1/keys?prefix=a%2F+%2B&after=&order=name&limit=10000&r=2&timeout=60000");
        var list = door.Store.LastList!;
        Assert.Equal("a/ +"u8.ToArray(), list.Prefix.ToArray());
        Assert.Equal(
            (null, ListOrder.Name, 10_000, 2, TimeSpan.FromMinutes(1)),
            (list.After, list.Order, list.Limit, list.R, list.Timeout)
        );
    }

    [Fact]
    public async Task A_listing_without_parameters_has_the_default_options()
    {
        await using var door = await Door.OpenAsync();
        await door.Get("/v1/keys?");
        Assert.Equal(new ListOptions(), door.Store.LastList);
    }

    [Theory]
    [InlineData("limit=0")]
    [InlineData("limit=10001")]
    [InlineData("limit=")]
    [InlineData("r=0")]
    [InlineData("order=size")]
    [InlineData("timeout=x")]
    [InlineData("format=xml")]
    [InlineData("prefix=%4")]
    [InlineData("after=%zz")]
    [InlineData("perfix=a")]
    public async Task A_listing_that_cannot_be_understood_is_invalid(string query)
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Get("/v1/keys?" + query);
        Assert.Equal((400, "invalid", 0), (reply.Status, reply.Problem, door.Store.Calls));
        Assert.Contains(query.Split('=')[0], reply.Json.GetProperty("detail").GetString(), StringComparison.OrdinalIgnoreCase);
    }
}
