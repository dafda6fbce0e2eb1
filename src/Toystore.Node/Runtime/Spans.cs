using System.Diagnostics;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Node.Runtime;

/// <summary>
/// Creates a node's tracing spans: one for each request of a client, below it one for each call of another node, on that node one for the
/// same call, and one for each operation of a store.
/// </summary>
/// <remarks>
/// While nobody listens to the source, the only cost for a request is to check that. Names and tags follow OpenTelemetry's conventions for
/// databases, except for the key: it may be a secret, so the spans name its slot. Only the first span asks whether the trace is wanted;
/// those below it follow, here and on the other nodes.
/// </remarks>
internal static class Spans
{
    private const string Node = "toystore.node.id";

    /// <summary>The name of the source, by which applications subscribe to the spans.</summary>
    public const string SourceName = "Toystore";

    private static readonly ActivitySource Source = new(SourceName, ThisRelease.Version);

    /// <summary>True if anybody listens to the spans.</summary>
    public static bool AreWanted => Source.HasListeners();

    /// <summary>The span that this code runs for; null if there is none, or if nobody records it.</summary>
    public static Activity? Current =>
        Source.HasListeners() && Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C } span ? span : null;

    /// <summary>Asks the sampler, and returns a span that is not started yet; null if nobody wants it.</summary>
    public static Activity? Create(string name, ActivityKind kind) =>
        !Untraced.IsActive && Source.CreateActivity(name, kind) is { IsAllDataRequested: true } span ? span : null;

    /// <summary>Starts the span of a client's request. Dispose of the span when the request has ended, here and below.</summary>
    /// <param name="span">A span from <see cref="Create"/>, with the name of the operation.</param>
    /// <param name="self">This node.</param>
    /// <param name="key">The key of the request; null if it has none.</param>
    public static Activity StartRequest(this Activity span, NodeId self, Key? key)
    {
        span.SetTag("db.system.name", "toystore").SetTag(RequestMetrics.Operation, span.OperationName).SetTag(Node, self.ToString());
        if (key is { Length: > 0 } named)
        {
            span.SetSlot(Slot.Of(named));
        }

        return span.Start();
    }

    /// <summary>Starts the span of a call from this node to another one.</summary>
    public static Activity? OfCall(string name, NodeId to) =>
        Source.StartActivity(name, ActivityKind.Client)?.SetTag("toystore.peer.id", to.ToString());

    /// <summary>Starts the span of a call that this node serves, below the span of the node that called.</summary>
    public static Activity? OfService(string name, NodeId self, ActivityContext caller) =>
        Source.StartActivity(name, ActivityKind.Server, caller)?.SetTag(Node, self.ToString());

    /// <summary>Reads a record as <see cref="IStore.GetAsync"/> does, in a span of its own if it belongs to one that is recorded.</summary>
    public static ValueTask<StoreRead> TracedGetAsync(this IStore store, StoreKey key, CancellationToken cancellationToken) =>
        Current is null ? store.GetAsync(key, cancellationToken) : ReadAsync(store, key, cancellationToken);

    /// <summary>
    /// Writes a batch as <see cref="IStore.WriteAsync"/> does, in a span of its own if it belongs to one that is recorded.
    /// </summary>
    public static ValueTask<StoreWrite> TracedWriteAsync(this IStore store, StoreBatch batch, Durability durability) =>
        Current is null || batch.Changes.Length == 0
            ? store.WriteAsync(batch, durability, CancellationToken.None)
            : WriteAsync(store, batch, durability);

    /// <summary>Marks a span as failed.</summary>
    /// <param name="span">The span; null to do nothing.</param>
    /// <param name="error">The reason, one of a few fixed words.</param>
    public static void Fail(this Activity? span, string error) =>
        span?.SetTag(RequestMetrics.Error, error).SetStatus(ActivityStatusCode.Error);

    private static void SetSlot(this Activity span, Slot slot) => span.SetTag("toystore.slot", (int)slot.Index);

    private static async ValueTask<StoreRead> ReadAsync(IStore store, StoreKey key, CancellationToken cancellationToken)
    {
        using var span = OfStore("store.read", key.Slot);
        var read = await store.GetAsync(key, cancellationToken);
        if (read.Status is StoreReadStatus.Unreadable or StoreReadStatus.Garbled)
        {
            span.Fail(read.Status == StoreReadStatus.Garbled ? "garbled" : "unreadable");
        }

        return read;
    }

    private static async ValueTask<StoreWrite> WriteAsync(IStore store, StoreBatch batch, Durability durability)
    {
        using var span = OfStore("store.write", batch.Changes[0].Key.Slot);
        span?.SetTag("toystore.durability", durability == Durability.Fsync ? "fsync" : "os");
        var written = await store.WriteAsync(batch, durability, CancellationToken.None);
        var error = written switch
        {
            StoreWrite.Done => null,
            StoreWrite.Full => "disk_full",
            StoreWrite.ReadOnly => "read_only",
            StoreWrite.Overloaded => "overloaded",
            _ => "failed",
        };
        if (error is not null)
        {
            span.Fail(error);
        }

        return written;
    }

    private static Activity? OfStore(string name, Slot slot)
    {
        var span = Source.StartActivity(name);
        span?.SetSlot(slot);
        return span;
    }
}
