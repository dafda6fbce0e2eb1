using System.Diagnostics;

namespace Toystore.Node.Runtime;

/// <summary>
/// The sampler's decisions about the next requests of one operation, made before these begin. A batch records no spans, so it must know
/// whether a request is sampled before it accepts the request. The request then consumes that same decision, whether it runs in a batch or
/// alone.
/// </summary>
/// <remarks>
/// Asking a sampler costs about as much as a read in a batch. So a sampler that draws at random may decide about many requests at once:
/// it accepts the span, and says in <see cref="GapTag"/> how many requests go unsampled before the one that gets it. Threads that race
/// here may lose a decision or take another's, which changes only which request is traced.
/// </remarks>
/// <param name="operation">The name of the spans.</param>
internal sealed class SamplingDecisions(string operation)
{
    /// <summary>The tag in which a sampler gives the number of requests to skip, as a <see cref="long"/>. It is not exported.</summary>
    public const string GapTag = "toystore.sampling.gap";

    private long _unsampled; // the number of requests before the one that gets _next
    private Activity? _next; // not started yet

    /// <summary>True if the next request of this thread gets a span. Within a trace, it follows its parent.</summary>
    public bool IsNextSampled => Spans.AreWanted && (Activity.Current is { } parent ? parent.Recorded : Decide());

    /// <summary>Uses up a decision for a request that is not sampled.</summary>
    public void Skip()
    {
        if (Volatile.Read(ref _unsampled) > 0)
        {
            Interlocked.Decrement(ref _unsampled);
        }
    }

    /// <summary>Uses up a decision for a request without a parent. Returns its span, not started yet; null if it is not sampled.</summary>
    public Activity? Take()
    {
        if (Decide())
        {
            return Interlocked.Exchange(ref _next, null);
        }

        Skip();
        return null;
    }

    private bool Decide()
    {
        if (Volatile.Read(ref _unsampled) > 0)
        {
            return false;
        }

        if (Volatile.Read(ref _next) is not null)
        {
            return true;
        }

        var span = Spans.Create(operation, ActivityKind.Server);
        var gap = span is null ? 1 : span.GetTagItem(GapTag) as long? ?? 0;
        Volatile.Write(ref _unsampled, gap);
        Volatile.Write(ref _next, span?.SetTag(GapTag, null));
        return gap == 0;
    }
}
