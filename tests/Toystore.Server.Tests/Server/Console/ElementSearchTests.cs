using System.Text;
using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>Searching within a collection.</summary>
public sealed class ElementSearchTests
{
    private readonly InMemoryToystore _store = new();
    private readonly FakeTimeProvider _time = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("7", 0)]
    [InlineData("CAFÉ 2", 0)]
    [InlineData("99", 0)]
    [InlineData("f3499", 5)]
    public async Task The_pages_have_each_match_once(string text, int secondsPerBatch)
    {
        var numbers = Enumerable.Range(1000, 2500).ToList();
        await _store.AddElementsAsync(
            "k",
            CollectionType.Hash,
            numbers.ConvertAll(static n => CollectionElement.Field($"f{n}", $"café {n}")),
            null,
            Cancel
        );
        _time.AutoAdvanceAmount = TimeSpan.FromSeconds(secondsPerBatch);
        var pages = new List<ElementReadOutcome.Page>();
        do
        {
            pages.Add(await SearchAsync(Encoding.UTF8.GetBytes(text), pages.LastOrDefault()?.Next));
        } while (pages[^1].Next is not null);

        Assert.Equal(
            numbers.Where(n => $"f{n} CAFÉ {n}".Contains(text, StringComparison.Ordinal)).Select(static n => $"f{n}"),
            pages.SelectMany(static page => page.Elements).Select(static field => Encoding.UTF8.GetString(field.Name.Span))
        );
        Assert.All(pages, static page => Assert.InRange(page.Elements.Count, 0, 50));
        Assert.Equal(secondsPerBatch > 0, pages[0].Elements.Count == 0);
    }

    [Fact]
    public async Task A_list_is_searched_by_the_bytes_of_its_items_and_not_by_their_positions()
    {
        await _store.AddElementsAsync(
            "k",
            CollectionType.List,
            [new(default, new byte[] { 1, 0xff }), new(default, new byte[] { 0xfe })],
            null,
            Cancel
        );
        var item = Assert.Single((await SearchAsync([0xff])).Elements);
        Assert.Empty((await SearchAsync(item.Name.ToArray())).Elements);
    }

    private async Task<ElementReadOutcome.Page> SearchAsync(byte[] wanted, string? after = null) =>
        Assert.IsType<ElementReadOutcome.Page>(
            await new ElementSearch(wanted, _time).ReadAsync(_store, "k", new() { Limit = 50, After = after }, Cancel)
        );
}
