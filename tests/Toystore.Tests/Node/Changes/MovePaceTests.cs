using Toystore.Core.Placement;
using Toystore.Node.Changes;

namespace Toystore.Tests.Node.Changes;

public sealed class MovePaceTests
{
    private static readonly Epoch Epoch = new(7, 3);

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void It_is_what_was_made_between_two_looks()
    {
        var pace = new MovePace(_time);
        pace.Look(Epoch, 1000);
        Assert.Null(pace.CopiesPerSecond);
        _time.Advance(TimeSpan.FromSeconds(10));
        pace.Look(Epoch, 800);
        Assert.Equal(20, pace.CopiesPerSecond);
    }

    [Fact]
    public void After_a_minute_without_progress_nobody_knows()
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
    public void Another_change_does_not_count_against_it()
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
