using System.Diagnostics;
using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Node.Runtime;

/// <summary>
/// Counts, times and traces the requests of this node's clients, whichever way they take. The node that the client has asked observes a
/// request once; other nodes only add spans below it. Only spans and their sampling allocate memory. Safe to use from any thread.
/// </summary>
/// <param name="self">This node.</param>
/// <param name="counters">The counters of reads, writes and failures.</param>
/// <param name="foreground">The latencies by which background work is paced.</param>
/// <param name="metrics">The metrics to record; null for none.</param>
/// <param name="time">The clock that times the requests.</param>
internal sealed class RequestObserver(NodeId self, NodeCounters counters, Foreground foreground, RequestMetrics? metrics, TimeProvider time)
{
    /// <summary>The sampler's decisions about the next reads of single values.</summary>
    public SamplingDecisions Gets { get; } = new(RequestKind.Get.Name!);

    /// <summary>True if anybody listens to metrics or spans. Otherwise a request needs no name and no key.</summary>
    public bool HasListeners => metrics is { AreWanted: true } || Spans.AreWanted;

    /// <summary>
    /// Begins a request, which the caller has to end once. If it is sampled, its span is current until then, so call this in the async
    /// method that carries it out.
    /// </summary>
    public Request Begin(RequestKind kind, Key? key = null) =>
        new(this, kind, time.GetTimestamp(), Spans.AreWanted && kind.Name is not null ? StartSpan(kind, key) : null);

    /// <summary>Records requests that have ended alike, and had begun together at the timestamp <paramref name="began"/>.</summary>
    public void Record(RequestKind kind, int requests, long began, RequestError? error)
    {
        if (requests == 0)
        {
            return;
        }

        counters.CountRequests(kind.Writes, requests, haveFailed: error is { IsFailure: true });

        // Listings and refusals do not steer background work: listings are slow and refusals are fast, whatever that work does.
        var isRefusal = error is not null && (error == RequestError.Overloaded || error == RequestError.Invalid);
        if (kind != RequestKind.List && !isRefusal)
        {
            foreground.Observe(began);
        }

        if (metrics is { AreWanted: true } && kind.Name is { } name)
        {
            metrics.Record(name, requests, time.GetElapsedTime(began).TotalSeconds, error?.Name);
        }
    }

    private Activity? StartSpan(RequestKind kind, Key? key)
    {
        var span =
            Activity.Current is not null ? Spans.Create(kind.Name!, ActivityKind.Internal)
            : kind == RequestKind.Get ? Gets.Take()
            : Spans.Create(kind.Name!, ActivityKind.Server);
        return span?.StartRequest(self, key);
    }

    /// <summary>A request that has begun. The default value stands for work that is not observed.</summary>
    internal readonly struct Request(RequestObserver? observer, RequestKind kind, long began, Activity? span)
    {
        /// <summary>Ends a read, and returns its outcome.</summary>
        public ReadOutcome End(ReadOutcome outcome) => End(outcome, RequestError.Of(outcome));

        /// <summary>Ends a write, and returns its outcome.</summary>
        public WriteOutcome End(WriteOutcome outcome) => End(outcome, RequestError.Of(outcome));

        /// <summary>Ends a listing, and returns its outcome.</summary>
        public ListOutcome End(ListOutcome outcome) => End(outcome, RequestError.Of(outcome));

        /// <summary>Ends a command, and returns its reply.</summary>
        public Reply End(Reply reply) => End(reply, RequestError.Of(reply));

        /// <summary>Ends a request that has thrown an exception.</summary>
        public void End(Exception problem) =>
            End(problem, problem is OperationCanceledException ? RequestError.Cancelled : RequestError.Unknown);

        /// <summary>Ends a request, and returns its result. <paramref name="error"/>: null if the request was done.</summary>
        public T End<T>(T result, RequestError? error)
        {
            observer?.Record(kind, requests: 1, began, error);
            if (error is not null)
            {
                span.Fail(error.Name);
            }

            span?.Dispose();
            return result;
        }
    }
}
