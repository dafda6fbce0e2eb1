using System.Diagnostics;

namespace Toystore;

/// <summary>
/// Keeps polls and heartbeats out of traces. They run in a trace that is not sampled, and whose id clients and nodes know, so they make no
/// spans whatever the sampler is.
/// </summary>
/// <remarks>
/// Other libraries, such as <c>HttpClient</c> and database drivers, do not know the id, and a sampler may ignore their parent. So their
/// spans in this trace are marked as not recorded when they start, as OpenTelemetry's own filters do. Its suppression of instrumentation
/// was rejected because it also drops log entries, and a listener because it would turn on every source in the process.
/// </remarks>
internal static class Untraced
{
    private const string TraceId = "00000000000000000000000000007075";
    private const string TraceParent = $"00-{TraceId}-0000000000007075-00";

    private static readonly ActivityTraceId Trace = ActivityTraceId.CreateFromString(TraceId);

    static Untraced() => Activity.CurrentChanged += static (_, change) => DropIfIncluded(change.Current);

    /// <summary>True if the calling code makes no spans.</summary>
    public static bool IsActive => Activity.Current is { Recorded: false } current && current.TraceId == Trace;

    /// <summary>Leaves the current trace until the calling async method returns.</summary>
    public static void Begin() => Start();

    /// <summary>Calls a function outside the current trace, and then returns to it.</summary>
    public static T Run<T>(Func<T> function)
    {
        using var outside = Start();
        return function();
    }

    /// <summary>True if a client has made a call after <see cref="Begin"/>.</summary>
    public static bool Includes(ActivityContext caller) => caller.TraceId == Trace;

    // A span becomes the current one before its listeners learn of it.
    private static void DropIfIncluded(Activity? span)
    {
        if (span is not null && span.TraceId == Trace)
        {
            span.IsAllDataRequested = false;
            span.ActivityTraceFlags = ActivityTraceFlags.None;
        }
    }

    private static Activity Start() => new Activity("poll").SetParentId(TraceParent).Start();
}
