using System.Diagnostics.Metrics;

namespace Toystore.Node.Runtime;

/// <summary>Metrics of clients' requests to a node; docs/operations/monitoring.md explains each.</summary>
internal sealed class RequestMetrics
{
    /// <summary>The tag that names the operation.</summary>
    public const string Operation = "db.operation.name";

    /// <summary>The tag that gives the reason of a failure; absent after a success.</summary>
    public const string Error = "error.type";

    // The boundaries of OpenTelemetry's db.client.operation.duration, and some between them: most requests take less than a millisecond.
    private static readonly double[] Seconds = [0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    private readonly Histogram<double> _duration;

    /// <param name="meter">The node's meter. Disposing of it ends these metrics, too.</param>
    /// <param name="underway">Returns the number of requests that have not ended.</param>
    /// <param name="underwayMax">The maximum number of such requests.</param>
    /// <param name="counters">The counters of the node, for hedged and stale reads.</param>
    public RequestMetrics(Meter meter, Func<int> underway, int underwayMax, NodeCounters counters)
    {
        _duration = meter.CreateHistogram(
            "toystore.request.duration",
            "s",
            "Client requests at this node, and their duration.",
            tags: null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = Seconds }
        );
        meter.CreateObservableUpDownCounter("toystore.request.active", () => (long)underway(), "{request}", "Client requests in progress.");
        meter.CreateObservableUpDownCounter(
            "toystore.request.limit",
            () => (long)underwayMax,
            "{request}",
            "Limit on client requests in progress; further ones are refused."
        );
        meter.CreateObservableCounter(
            "toystore.request.hedged",
            () => counters.Hedges,
            "{read}",
            "Hedged reads: one more owner was asked because another was slow."
        );
        meter.CreateObservableCounter(
            "toystore.request.fallbacks",
            () => counters.Fallbacks,
            "{command}",
            "Commands that this node ran without the log, because that or their key was out of reach."
        );
        meter.CreateObservableCounter(
            "toystore.script.runs",
            () => counters.ScriptRuns,
            "{run}",
            "Runs of scripts and transactions at this node, including those that were undone to open more keys."
        );
        meter.CreateObservableCounter(
            "toystore.request.stale",
            () => counters.StaleReads,
            "{read}",
            "Reads that missed their quorum, and were answered by the owners that could be reached."
        );
    }

    /// <summary>True if anybody listens to these metrics.</summary>
    public bool AreWanted => _duration.Enabled;

    /// <summary>Records requests that have ended alike.</summary>
    /// <param name="operation">The name of the operation.</param>
    /// <param name="requests">The number of requests.</param>
    /// <param name="seconds">The duration of each, in seconds.</param>
    /// <param name="error">The reason of a failure; null after a success.</param>
    public void Record(string operation, int requests, double seconds, string? error)
    {
        ReadOnlySpan<KeyValuePair<string, object?>> tags = [new(Operation, operation), new(Error, error)];
        for (var request = 0; request < requests; request++)
        {
            _duration.Record(seconds, error is null ? tags[..1] : tags);
        }
    }
}
