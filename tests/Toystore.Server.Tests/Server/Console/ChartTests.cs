using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>What stands beside the lines of a chart, and where they have gaps.</summary>
public sealed class ChartTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(0, Unit.Count, "0, 1")]
    [InlineData(0.3, Unit.Count, "0, 0.1, 0.2, 0.3")]
    [InlineData(4, Unit.Count, "0, 1, 2, 3, 4")]
    [InlineData(659, Unit.Count, "0, 200, 400, 600, 800")]
    [InlineData(12_300, Unit.Count, "0, 5,000, 10,000, 15,000")]
    [InlineData(0, Unit.Seconds, "0, 1 ms")]
    [InlineData(0.0007, Unit.Seconds, "0, 200 µs, 400 µs, 600 µs, 800 µs")]
    [InlineData(0.0287, Unit.Seconds, "0, 10 ms, 20 ms, 30 ms")]
    [InlineData(3.9, Unit.Seconds, "0, 1 s, 2 s, 3 s, 4 s")]
    [InlineData(0, Unit.Bytes, "0, 1 KiB")]
    [InlineData(794L << 20, Unit.Bytes, "0, 256 MiB, 512 MiB, 768 MiB, 1 GiB")]
    [InlineData(3L << 30, Unit.Bytes, "0, 1 GiB, 2 GiB, 3 GiB")]
    public void A_scale_has_few_round_figures_and_reaches_the_highest_value(double highest, Unit unit, string marks)
    {
        var scale = Scale.Of(highest, unit);
        Assert.Equal(marks, string.Join(", ", Enumerable.Range(0, scale.Steps + 1).Select(step => scale.Write(step * scale.Step))));
        Assert.True(scale.Top * (1 + 1e-9) >= highest);
    }

    [Fact]
    public void Minutes_without_samples_are_gaps_and_late_timers_are_not()
    {
        var line = Timeline.Of([At(0), At(10.1), At(25.2), At(35.3), At(100), At(110)], Noon.AddSeconds(112)).Line(sample => sample.Reads);
        Assert.Equal(30, line.Count); // five minutes at least
        Assert.Equal(
            [true, true, true, true, true, false, false, false, false, false, true, true],
            line.TakeLast(12).Select(value => !double.IsNaN(value))
        );
    }

    [Fact]
    public void A_node_that_is_silent_has_a_gap_up_to_now()
    {
        var past = Timeline.Of([At(0), At(10)], Noon.AddSeconds(600));
        Assert.Equal((Noon.AddSeconds(600), 61, 2), (past.Until, past.Samples.Count, past.Samples.Count(sample => sample is not null)));
        Assert.NotNull(past.Samples[0]);
        Assert.Equal(360, Timeline.Of([At(0)], Noon.AddHours(9)).Samples.Count);
    }

    [Fact]
    public void Without_requests_there_is_no_latency() =>
        Assert.All(Timeline.Of([At(0)], Noon).Latency(sample => sample.MedianSeconds), seconds => Assert.True(double.IsNaN(seconds)));

    private static NodeSample At(double seconds) => new(Noon.AddSeconds(seconds), 10, 1, 0, 0, 0, 1, 5, 6, 7);
}
