using System.Diagnostics;

namespace Toystore;

/// <summary>
/// Keeps polls and heartbeats out of traces. They run in a trace that is not sampled, and whose id clients and nodes know, so they make no
/// spans whatever the sampler is.
/// </summary>
internal static class Untraced
{
    private const string TraceId = "00000000000000000000000000007075";
    private const string TraceParent = $"00-{TraceId}-0000000000007075-00";

    private static readonly ActivityTraceId Trace = ActivityTraceId.CreateFromString(TraceId);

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

    private static Activity Start() => new Activity("poll").SetParentId(TraceParent).Start();
}
