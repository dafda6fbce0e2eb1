using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Toystore.Queues;

/// <summary>The spans of work queues, named by OpenTelemetry's conventions for messaging.</summary>
internal static class QueueTraces
{
    /// <summary>The name of the activity source.</summary>
    public const string Name = "Toystore.Queues";

    private static readonly ActivitySource Source = new(Name);

    /// <summary>Returns the logger of an application's work queues.</summary>
    public static ILogger LoggerOf(IServiceProvider services) =>
        services.GetService<ILoggerFactory>()?.CreateLogger(Name) ?? NullLogger.Instance;

    /// <summary>Starts the span of an enqueue; null if nobody listens.</summary>
    public static Activity? StartSend(string queue, string id) => Start("send", ActivityKind.Producer, default, queue, id);

    /// <summary>Starts the span of an attempt, in the trace that enqueued the job; null if nobody listens.</summary>
    public static Activity? StartProcess(string queue, Delivery job)
    {
        var state = job.TraceState.Length > 0 ? job.TraceState : null;
        var parent = ActivityContext.TryParse(job.TraceParent, state, isRemote: true, out var context) ? context : default;
        return Start("process", ActivityKind.Consumer, parent, queue, job.Id)?.SetTag("toystore.queue.attempt", job.Attempt);
    }

    /// <summary>Marks a span as failed, and returns it.</summary>
    public static Activity Fail(this Activity span, Exception problem) =>
        span.SetStatus(ActivityStatusCode.Error, problem.Message).SetTag("error.type", problem.GetType().FullName);

    private static Activity? Start(string operation, ActivityKind kind, ActivityContext parent, string queue, string id) =>
        Source
            .StartActivity($"{operation} {queue}", kind, parent)
            ?.SetTag("messaging.system", "toystore")
            .SetTag("messaging.operation.name", operation)
            .SetTag("messaging.destination.name", queue)
            .SetTag("messaging.message.id", id);
}
