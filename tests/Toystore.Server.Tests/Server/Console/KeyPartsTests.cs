using Toystore.Server.Console;
using Toystore.Server.Console.Parts;

namespace Toystore.Tests.Server.Console;

/// <summary>The lists of keys, as their page draws them again and again.</summary>
public sealed class KeyPartsTests
{
    private readonly ScriptedKeys _store = new();

    [Fact]
    public async Task Large_values_are_read_for_their_size_up_to_a_limit_however_often_the_page_is_drawn()
    {
        var lines = Enumerable.Range(0, 40).Select(i => new FolderLine(null, 0, $"k{i}")).ToList();
        var value = new byte[9 << 20];
        lines.ForEach(line => _store.Put(line.Key!.Value, value));

        await using var rows = await DrawnPart.DrawAsync<KeyRows>(
            _store,
            new() { ["Place"] = new KeyPlace("", "", null), ["Lines"] = lines[..20] }
        );
        await rows.DrawAgainAsync();
        await rows.DrawAgainAsync("Lines", lines[..20]);
        Assert.Equal(4, _store.Reads);
        Assert.Contains("some sizes were not read", await rows.HtmlAsync(), StringComparison.Ordinal);
        await rows.DrawAgainAsync("Lines", lines);
        Assert.Equal(8, _store.Reads);
        await rows.DrawAgainAsync("Edition", 1);
        Assert.Equal(12, _store.Reads);
    }

    [Fact]
    public async Task A_listing_that_has_failed_is_not_shown_as_no_keys()
    {
        var store = new Toystore.Node.WaitingStore("Too few owners answered.");
        Dictionary<string, object?> parameters = new() { ["Place"] = new KeyPlace("", "", null), ["Prefix"] = Array.Empty<byte>() };
        await using var tree = await DrawnPart.DrawAsync<KeyTree>(store, parameters);
        await using var conflicts = await DrawnPart.DrawAsync<KeyConflicts>(store, parameters);
        Assert.All([await tree.HtmlAsync(), await conflicts.HtmlAsync()], html =>
        {
            Assert.Contains("The keys could not be listed", html, StringComparison.Ordinal);
            Assert.Contains("Too few owners answered.", html, StringComparison.Ordinal);
            Assert.DoesNotContain("so far", html, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task A_merged_key_disappears_from_the_list_of_conflicts()
    {
        _store.Put("cart", "bread"u8.ToArray(), "milk"u8.ToArray());
        _store.Put("user", "{}"u8.ToArray());
        await using var conflicts = await DrawnPart.DrawAsync<KeyConflicts>(
            _store,
            new() { ["Place"] = new KeyPlace("", "conflicts", null), ["Prefix"] = Array.Empty<byte>() }
        );
        Assert.Contains("1 key with several values", await conflicts.HtmlAsync(), StringComparison.Ordinal);
        _store.Put("cart", "bread, milk"u8.ToArray());
        await conflicts.DrawAgainAsync("Edition", 1);
        Assert.Contains("None of the 2 keys here has several values.", await conflicts.HtmlAsync(), StringComparison.Ordinal);
    }
}
