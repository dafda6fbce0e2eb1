using Toystore.Storage.Rocks;

namespace Toystore.Tests.Storage;

public sealed class WriteTallyTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void A_slow_write_is_reported_while_it_is_under_way_and_for_a_moment_after()
    {
        var tally = new WriteTally(_time);
        tally.Begin();
        Assert.Equal(700, After(tally, milliseconds: 700), tolerance: 1);
        tally.End();

        // A fast write in between does not hide it.
        tally.Begin();
        tally.End();
        Assert.Equal(700, After(tally, milliseconds: 300), tolerance: 1);
        Assert.Equal(0, After(tally, milliseconds: 200), tolerance: 1);
    }

    private double After(WriteTally tally, int milliseconds)
    {
        _time.Advance(TimeSpan.FromMilliseconds(milliseconds));
        return tally.WriteTime.TotalMilliseconds;
    }
}
