using Toystore.Cli.Moving;
using Toystore.Core.Placement;
using static Toystore.Tests.Cli.Moving.MovedKeys;

namespace Toystore.Tests.Cli.Moving;

public sealed class ClusterSinkTests
{
    private readonly InMemoryToystore _store = new();
    private readonly MoveReport _report = new();

    [Fact]
    public async Task Importing_a_key_twice_duplicates_no_sibling_or_item()
    {
        List<KeyPart> keys =
        [
            new KeyPart.Values(Bytes("cart"), [new Value(Bytes("eggs"), "text/plain", Later), new Value(Bytes("milk"))]),
            .. Collection("list", CollectionType.List, Enumerable.Range(0, 1300).Select(number => CollectionElement.Item($"{number % 3}"))),
        ];
        await MoveAsync([.. keys, .. keys], SinkOf(_store, _report), _report);
        Assert.Equal(Show(keys), await ContentsAsync());
    }

    [Fact]
    public async Task A_key_that_has_expired_is_counted_and_deletes_nothing()
    {
        var kept = new KeyPart.Values(Bytes("hash"), [new Value(Bytes("kept"))]);
        var past = DateTimeOffset.UnixEpoch;
        var pages = All(1001).OfType<KeyPart.Page>().Take(2).Select(page => page with { ExpiresAt = past });
        await MoveAsync([kept, .. pages, kept with { All = [new Value(default, null, past)] }], SinkOf(_store, _report), _report);
        Assert.Equal(Show([kept]), await ContentsAsync());
        Assert.Equal((1, 2), (_report.Tally.Moved, _report.Tally.Skipped));
    }

    [Fact]
    public async Task A_collection_that_is_written_in_part_is_named()
    {
        await MoveAsync([All(1001)[1], new KeyPart.Broken(Bytes("hash"), "Gone.")], SinkOf(_store, _report), _report);
        Assert.Equal("Gone. The key holds only a part of the collection.", Assert.Single(_report.LeftOut).Reason);
        Assert.Equal(0, _report.Tally.Moved);
    }

    [Fact]
    public void The_report_counts_all_and_keeps_a_bounded_number_of_reasons_and_names()
    {
        for (var number = 0; number < 3000; number++)
        {
            _report.LeaveOut($"Reason {number}.", Bytes($"{number}"));
        }

        var leftOut = _report.LeftOut;
        Assert.Equal((101, 3000, 1000), (leftOut.Count, leftOut.Sum(lost => lost.Count), leftOut[^1].Names.Count));
    }

    internal static ClusterSink SinkOf(IToystore store, MoveReport report) =>
        new(store, new MoveOptions(), new WriteOptions { Policy = ConflictPolicy.LastWriteWins }, NoRetries(report), report);

    private static Retries NoRetries(MoveReport report) => new(TimeSpan.Zero, report.Tally);

    private async Task<List<string>> ContentsAsync()
    {
        var source = new ClusterSource(_store, new MoveOptions(), new ReadOptions(), NoRetries(_report));
        var parts = await source.ReadAsync(TestContext.Current.CancellationToken).ToListAsync(TestContext.Current.CancellationToken);
        return Show(parts.OrderBy(part => Text(part.Name), StringComparer.Ordinal));
    }
}
