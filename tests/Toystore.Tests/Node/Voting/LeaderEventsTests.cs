using Toystore.Core.Placement;
using Toystore.Node.Voting;

namespace Toystore.Tests.Node.Voting;

public sealed class LeaderEventsTests
{
    [Fact]
    public void Each_kind_of_event_is_logged_once_a_minute_with_its_total()
    {
        var logger = new FakeLogger();
        var time = new FakeTimeProvider();
        var events = new LeaderEvents(logger, time);
        for (ushort second = 0; second < 100; second++)
        {
            events.NoteRecovery(new Slot(second));
            events.NoteLoan(new Slot(second));
            time.Advance(TimeSpan.FromSeconds(1));
        }

        var logged = logger.Collector.GetSnapshot().Select(static each => $"{each.Id.Id}: {each.GetStructuredStateValue("Count")}");
        Assert.Equal(["2101: 1", "2103: 1", "2101: 61", "2103: 61"], logged);
    }
}
