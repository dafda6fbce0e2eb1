using Toystore.Node.Operators;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Tests.Node.Operators;

public sealed class LoadHistoryTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly NodeCounters _counters = new();
    private readonly LatencyCounts _latencies = new();
    private readonly MemoryStore _store = new();
    private ProcessFigures _process = new(7, 3, 1000, 0);

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public void A_sample_says_what_happened_since_the_one_before()
    {
        _counters.CountRequests(areWrites: false, 1, haveFailed: false);
        using var events = new LoadHistory(_counters, _latencies, _store, () => _process, _time);
        for (var i = 0; i < 20; i++)
        {
            _counters.CountRequests(areWrites: false, 1, haveFailed: false);
            _counters.CountRequests(areWrites: true, 1, haveFailed: i == 0);
            _latencies.Count(TimeSpan.FromMicroseconds(i < 11 ? 10 : 15));
        }

        _process = new ProcessFigures(7, 8, 2000, 0);
        _time.Advance(LoadHistory.Interval * 2);
        var samples = events.Since(DateTimeOffset.MinValue);
        Assert.Equal(2, samples.Count);
        Assert.Equal(
            new NodeSample(
                _time.GetUtcNow() - LoadHistory.Interval,
                2,
                2,
                0.1,
                10e-6,
                15e-6,
                0.5,
                2000,
                _store.State.BytesUsed,
                _store.State.BytesFree
            ),
            samples[0]
        );
        Assert.Equal(
            (0, 0, 0, 0, 0),
            (samples[1].Reads, samples[1].Writes, samples[1].Failures, samples[1].P99Seconds, samples[1].Processor)
        );
    }

    [Fact]
    public void An_hour_is_kept_and_no_more()
    {
        using var events = new LoadHistory(_counters, _latencies, _store, () => _process, _time);
        _time.Advance(TimeSpan.FromHours(2));
        Assert.Equal(LoadHistory.Most, events.Since(DateTimeOffset.MinValue).Count);
        Assert.Equal(7, events.Since(_time.GetUtcNow() - TimeSpan.FromMinutes(1)).Count);
    }

    [Fact]
    public void No_timer_is_left_behind()
    {
        var events = new LoadHistory(_counters, _latencies, _store, () => _process, _time);
        _time.Advance(LoadHistory.Interval);
        Assert.Equal(1, _time.Armed);
        events.Dispose();
        Assert.Equal(0, _time.Armed);
    }
}
