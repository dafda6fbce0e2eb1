using Toystore.Node.Runtime;

namespace Toystore.Tests.Node.Runtime;

public sealed class StandstillTests
{
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(2);

    [Fact]
    public void A_long_process_pause_is_reported_only_for_a_short_time_after_it_ends()
    {
        var time = new ManualTime();
        using var standstill = new Standstill(time, Longest);
        Assert.False(standstill.IsJustOver(time.GetTimestamp()));
        time.Skip(TimeSpan.FromSeconds(7));
        Assert.True(standstill.IsJustOver(time.GetTimestamp()));
        time.Advance(Standstill.Aftermath / 2);
        Assert.True(standstill.IsJustOver(time.GetTimestamp()));
        time.Advance(Standstill.Aftermath);
        Assert.False(standstill.IsJustOver(time.GetTimestamp()));
    }

    [Fact]
    public void A_pause_is_noticed_whether_a_timer_or_a_client_comes_first()
    {
        var time = new ManualTime();
        using var standstill = new Standstill(time, Longest);
        time.Skip(TimeSpan.FromSeconds(7));
        time.Advance(TimeSpan.Zero);
        Assert.True(standstill.IsJustOver(time.GetTimestamp()));
    }

    [Fact]
    public void Time_that_passes_as_usual_and_short_pauses_make_nothing_outdated()
    {
        var time = new ManualTime();
        using var standstill = new Standstill(time, Longest);
        for (var second = 0; second < 100; second++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            time.Skip(TimeSpan.FromSeconds(1));
            Assert.False(standstill.IsJustOver(time.GetTimestamp()));
        }
    }
}
