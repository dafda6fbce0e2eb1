using Toystore.Core.Placement;
using Toystore.Node.Changes;

namespace Toystore.Tests.Node.Changes;

public sealed class MovePaceTests
{
    private static readonly Epoch Epoch = new(7, 3);

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void The_pace_is_the_progress_between_two_samples()
    {
        var pace = new MovePace(_time);
        pace.Look(Epoch, 1000);
        Assert.Null(pace.CopiesPerSecond);
        _time.Advance(TimeSpan.FromSeconds(10));
        pace.Look(Epoch, 800);
        Assert.Equal(20, pace.CopiesPerSecond);
    }

    [Fact]
    public void The_pace_is_unknown_after_a_minute_without_progress()
    {
        var pace = new MovePace(_time);
        pace.Look(Epoch, 1000);
        _time.Advance(TimeSpan.FromMinutes(1));
        pace.Look(Epoch, 400);
        Assert.Equal(10, pace.CopiesPerSecond);
        _time.Advance(TimeSpan.FromMinutes(1));
        pace.Look(Epoch, 400);
        Assert.Null(pace.CopiesPerSecond);
    }

    [Fact]
    public void A_new_change_does_not_count_as_negative_progress()
    {
        var pace = new MovePace(_time);
        pace.Look(Epoch, 1000);
        _time.Advance(TimeSpan.FromSeconds(10));
        pace.Look(Epoch, 800);
        pace.Look(Epoch, 5000);
        _time.Advance(TimeSpan.FromSeconds(10));
        pace.Look(Epoch, 4900);
        Assert.Equal(10, pace.CopiesPerSecond);
    }
}
