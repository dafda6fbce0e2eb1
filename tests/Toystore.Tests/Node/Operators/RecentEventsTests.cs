using Microsoft.Extensions.Logging;
using Toystore.Node.Operators;

namespace Toystore.Tests.Node.Operators;

public sealed class RecentEventsTests
{
    private static readonly FakeTimeProvider Time = new();
    private readonly RecentEvents _events = new(Time);
    private readonly FakeLogger _output = new();

    [Fact]
    public void Events_from_Information_up_are_kept_whatever_the_log_level()
    {
        Say("Toystore.Node.ToystoreNode", LogLevel.Debug, 1112, "too small a thing");
        Say("Toystore.Node.ToystoreNode", LogLevel.Information, 1100, "n2 is there");
        Say("Toystore.Node.ToystoreNode", LogLevel.Error, 7, "This node does not start", new IOException("no disk"));
        Assert.Equal(
            [
                new NodeEvent(Time.GetUtcNow(), "information", "membership", 1100, "n2 is there"),
                new NodeEvent(Time.GetUtcNow(), "error", "node", 7, "This node does not start: no disk"),
            ],
            _events.Since(DateTimeOffset.MinValue)
        );
        Assert.Equal("This node does not start", Assert.Single(_output.Records).Message);
    }

    [Fact]
    public void Events_of_other_libraries_are_not_kept()
    {
        Say("Microsoft.AspNetCore.Server.Kestrel", LogLevel.Error, 1, "something");
        Assert.Empty(_events.Since(DateTimeOffset.MinValue));
        Assert.Single(_output.Records);
    }

    [Fact]
    public void The_oldest_events_are_dropped_first()
    {
        var time = new FakeTimeProvider();
        var events = new RecentEvents(time);
        for (var i = 0; i < RecentEvents.Most + 5; i++)
        {
            events.Add(LogLevel.Warning, i, new string('x', 2 * RecentEvents.TextCharsMax));
            time.Advance(TimeSpan.FromSeconds(1));
        }

        var kept = events.Since(DateTimeOffset.MinValue);
        Assert.Equal((RecentEvents.Most, 5, RecentEvents.TextCharsMax), (kept.Count, kept[0].Number, kept[0].Text.Length));
        Assert.Equal(10, events.Since(time.GetUtcNow() - TimeSpan.FromSeconds(10)).Count);
    }

    [Fact]
    public void Every_feature_of_the_node_has_its_area()
    {
        Assert.Equal(
            ["node", "storage", "identity", "storage", "network", "membership", "hints", "healing", "topology", "moves", "healing"],
            new[] { 1, 4, 101, 200, 1001, 1123, 1208, 1320, 1510, 1600, 1704 }.Select(RecentEvents.AreaOf)
        );
    }

    private void Say(string category, LogLevel level, int number, string text, Exception? problem = null)
    {
        using var output = LoggerFactory.Create(logging =>
            logging.SetMinimumLevel(LogLevel.Error).AddProvider(new FakeLoggerProvider(_output.Collector))
        );
        using var loggers = new RememberingLoggers(output, _events);
        var log = loggers.CreateLogger(category);
        if (log.IsEnabled(level))
        {
            log.Log(level, number, text, problem, static (said, _) => said);
        }
    }
}
