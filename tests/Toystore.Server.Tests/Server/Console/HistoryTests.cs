using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

public sealed class HistoryTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Overlapping_histories_are_joined_without_duplicates_and_old_entries_are_dropped()
    {
        var known = History.Join(null, Told("n1", 0, 10, 20, 30), Noon);
        var joined = History.Join(known, Told("n1", 20, 30, 40), Noon.AddSeconds(5));
        Assert.Equal([10, 20, 30, 40], joined["n1"].Samples.Select(sample => (sample.At - Noon).TotalSeconds));
        Assert.Equal([10, 20, 30, 40], joined["n1"].Events.Select(what => (what.At - Noon).TotalSeconds));
    }

    [Fact]
    public void The_history_of_a_silent_member_is_kept()
    {
        var joined = History.Join(History.Join(null, Told("n1", 0), Noon), Told("n2", 0), Noon);
        Assert.Equal(["n1", "n2"], joined.Keys.Order());
        Assert.Equal(joined.Keys.Order(), History.Join(joined, null, Noon).Keys.Order());
    }

    [Fact]
    public void Members_are_added_up_by_moment_though_their_clocks_are_not_quite_the_same()
    {
        var total = History.Total([Told("n1", 10, 20, 30).Members[0], Told("n2", 13, 22).Members[0]], Noon.AddSeconds(32)); // n2 has not told yet how it was at 30
        Assert.Equal([20, 20], total.Select(sample => sample.Reads));
        Assert.Equal([0.5, 0.5], total.Select(sample => sample.P99Seconds));
        Assert.Equal([7, 7], total.Select(sample => sample.BytesFree));
    }

    private static HistoryReport Told(string id, params int[] seconds) =>
        new(
            [
                new NodeHistory(
                    id,
                    10,
                    [.. seconds.Select(second => new NodeSample(Noon.AddSeconds(second), 10, 1, 0, 0.1, 0.5, 1, 5, 6, 7))],
                    [.. seconds.Select(second => new NodeEvent(Noon.AddSeconds(second), "information", "node", 1, $"{second}"))]
                ),
            ],
            []
        );
}
