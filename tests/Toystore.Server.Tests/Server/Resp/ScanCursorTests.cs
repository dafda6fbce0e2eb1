using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Tests.Server.Resp;

/// <summary>The cursors of all four scans. Each test has 300 names, and the key <c>n</c>.</summary>
public sealed class ScanCursorTests : SingleNodeTests
{
    private static readonly string[] Names = [.. Enumerable.Range(0, 300).Select(static index => $"m{index}")];

    public static TheoryData<string, string, string> Scans =>
        new()
        {
            { "MSET", "# 1", "SCAN" },
            { "SADD c", "#", "SSCAN c" },
            { "HSET c", "# 1", "HSCAN c" },
            { "ZADD c", "1 #", "ZSCAN c" },
        };

    [Theory]
    [MemberData(nameof(Scans))]
    public async Task A_scan_returns_every_name_once_with_cursors_of_32_bits(string write, string each, string scan)
    {
        await using var client = await FilledAsync(write, each, Names);
        var pages = await PagesAsync(client, scan, from: 0, count: 7);
        Assert.Equal(Names.Order(), pages.SelectMany(static page => page.Names).Order());
        Assert.All(pages, static page => Assert.InRange(page.Next, 0UL, uint.MaxValue));
        Assert.InRange(pages.Count, 300 / 7, 301 / 7 + 1);
    }

    [Theory]
    [MemberData(nameof(Scans))]
    public async Task A_cursor_of_more_than_32_bits_ends_a_scan(string write, string each, string scan)
    {
        await using var client = await FilledAsync(write, each, Names);
        foreach (var cursor in (ulong[])[1UL << 32, 1UL << 33, ulong.MaxValue])
        {
            Assert.Empty(Assert.Single(await PagesAsync(client, scan, from: cursor, count: 7)).Names);
        }
    }

    [Theory]
    [MemberData(nameof(Scans))]
    public async Task Names_that_share_a_cursor_are_on_one_page(string write, string each, string scan)
    {
        var twins = Twins(name =>
            scan == "SCAN" ? ScanCursor.Of(Slot.Of(name), StoreOrder.HashOf(name)) : ScanCursor.Of(Element.Of(name.Span, default))
        );
        await using var client = await FilledAsync(write, each, [.. Names, .. twins]);
        var pages = await PagesAsync(client, scan, from: 0, count: 1);
        Assert.Equal(Names.Concat(twins).Order(), pages.SelectMany(static page => page.Names).Order());
        Assert.Single(pages, page => twins.All(page.Names.Contains));
    }

    private static string[] Twins(Func<Key, ScanCursor> cursorOf)
    {
        var seen = new Dictionary<ScanCursor, string>();
        var second = Enumerable
            .Range(0, int.MaxValue)
            .Select(static index => $"m{{t}}{index}")
            .First(name => !seen.TryAdd(cursorOf(name), name));
        return [seen[cursorOf(second)], second];
    }

    private static async Task<List<(ulong Next, string[] Names)>> PagesAsync(RespClient client, string scan, ulong from, int count)
    {
        var pages = new List<(ulong Next, string[] Names)>();
        do
        {
            var words = (await client.AskAsync($"{scan} {from} COUNT {count}")).Split(
                ['[', ']', ' '],
                StringSplitOptions.RemoveEmptyEntries
            );
            from = ulong.Parse(words[0], provider: null);
            pages.Add((from, [.. words.Where(static word => word[0] == 'm')]));
            Assert.InRange(pages.Count, 1, 400);
        } while (from != 0);

        return pages;
    }

    private async Task<RespClient> FilledAsync(string write, string each, string[] names)
    {
        var client = Server.Connect();
        await client.AskAsync($"{write} {string.Join(' ', names.Select(name => each.Replace("#", name, StringComparison.Ordinal)))}");
        return client;
    }
}
