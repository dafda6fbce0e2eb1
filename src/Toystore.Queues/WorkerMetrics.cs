using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Toystore.Queues;

/// <summary>The metrics of a hosted worker.</summary>
internal sealed class WorkerMetrics(Meter meter, string queue)
{
    private static readonly InstrumentAdvice<double> Seconds = new()
    {
        HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 1800],
    };

    private readonly KeyValuePair<string, object?> _queue = new("messaging.destination.name", queue);

    private readonly Histogram<double> _duration = meter.CreateHistogram(
        "messaging.process.duration",
        "s",
        "Time that handlers took.",
        advice: Seconds
    );

    private readonly Histogram<double> _wait = meter.CreateHistogram(
        "toystore.queue.wait.duration",
        "s",
        "Time that due jobs waited for a worker.",
        advice: Seconds
    );

    private readonly Gauge<long> _jobs = meter.CreateGauge<long>("toystore.queue.jobs", "{job}", "Jobs in the whole queue, by state.");

    /// <summary>Records an attempt. <paramref name="problem"/> is null if it succeeded.</summary>
    public void Handled(TimeSpan duration, Exception? problem)
    {
        var tags = new TagList(_queue, new("messaging.system", "toystore"), new("messaging.operation.name", "process"));
        if (problem is not null)
        {
            tags.Add("error.type", problem.GetType().FullName);
        }

        _duration.Record(duration.TotalSeconds, tags);
    }

    /// <summary>Records the state of the queue from a reply.</summary>
    public void Synced(SyncReply reply)
    {
        _jobs.Record(reply.Counts.Ready, _queue, new("state", "ready"));
        _jobs.Record(reply.Counts.Delayed, _queue, new("state", "delayed"));
        _jobs.Record(reply.Counts.Leased, _queue, new("state", "leased"));
        _jobs.Record(reply.Counts.Dead, _queue, new("state", "dead"));
        foreach (var job in reply.Received)
        {
            _wait.Record(job.Waited.TotalSeconds, _queue);
        }
    }
}
