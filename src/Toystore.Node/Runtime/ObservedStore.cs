using System.Diagnostics;
using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Tasks;

namespace Toystore.Node.Runtime;

/// <summary>Measures and traces clients' requests to this node if anybody listens; otherwise passes them on unchanged.</summary>
/// <param name="store">The store that carries out the requests.</param>
/// <param name="metrics">The metrics to record; null for none.</param>
/// <param name="self">This node.</param>
/// <param name="time">The clock that measures the requests.</param>
internal sealed class ObservedStore(IToystore store, RequestMetrics? metrics, NodeId self, TimeProvider time) : IToystore
{
    private bool IsWanted => metrics is { AreWanted: true } || Spans.AreWanted;

    /// <inheritdoc/>
    public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
        IsWanted ? ReadAsync(key, options, cancellationToken) : store.GetAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        IsWanted
            ? WriteAsync(Asked.Put, key, value, null, options, cancellationToken)
            : store.PutAsync(key, value, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
        IsWanted
            ? WriteAsync(Asked.Delete, key, default, null, options, cancellationToken)
            : store.DeleteAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        IsWanted
            ? WriteAsync(Asked.Update, key, default, update, options, cancellationToken)
            : store.UpdateAsync(key, update, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
        IsWanted ? ListKeysAsync(options, cancellationToken) : store.ListAsync(options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    ) => ObserveAsync(Asked.GetElements, key, () => store.GetElementsAsync(key, options, cancellationToken), ErrorOf);

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => ObserveAsync(Asked.AddElements, key, () => store.AddElementsAsync(key, type, elements, options, cancellationToken), ErrorOf);

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    ) => ObserveAsync(Asked.RemoveElements, key, () => store.RemoveElementsAsync(key, names, cancellationToken), ErrorOf);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<ReadOutcome> ReadAsync(Key key, ReadOptions? options, CancellationToken cancellationToken)
    {
        using var span = Spans.OfRequest(Asked.Get, self, key);
        var began = time.GetTimestamp();
        var error = "cancelled";
        try
        {
            var outcome = await store.GetAsync(key, options, cancellationToken);
            error = ErrorOf(outcome);
            return outcome;
        }
        finally
        {
            End(span, Asked.Get, began, error);
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<WriteOutcome> WriteAsync(
        string operation,
        Key key,
        Value value,
        Update? update,
        WriteOptions? options,
        CancellationToken cancellationToken
    )
    {
        using var span = Spans.OfRequest(operation, self, key);
        var began = time.GetTimestamp();
        var error = "cancelled";
        try
        {
            var outcome = operation switch
            {
                Asked.Put => await store.PutAsync(key, value, options, cancellationToken),
                Asked.Delete => await store.DeleteAsync(key, options, cancellationToken),
                _ => await store.UpdateAsync(key, update!, options, cancellationToken),
            };
            error = ErrorOf(outcome);
            return outcome;
        }
        finally
        {
            End(span, operation, began, error);
        }
    }

    private async ValueTask<ListOutcome> ListKeysAsync(ListOptions? options, CancellationToken cancellationToken)
    {
        using var span = Spans.OfRequest(Asked.List, self, key: null);
        var began = time.GetTimestamp();
        var error = "cancelled";
        try
        {
            var outcome = await store.ListAsync(options, cancellationToken);
            error = outcome switch
            {
                ListOutcome.Page => null,
                ListOutcome.Overloaded => "overloaded",
                ListOutcome.Invalid => "invalid",
                _ => "unavailable",
            };
            return outcome;
        }
        finally
        {
            End(span, Asked.List, began, error);
        }
    }

    private async ValueTask<T> ObserveAsync<T>(string operation, Key key, Func<ValueTask<T>> call, Func<T, string?> errorOf)
    {
        if (!IsWanted)
        {
            return await call();
        }

        using var span = Spans.OfRequest(operation, self, key);
        var began = time.GetTimestamp();
        var error = "cancelled";
        try
        {
            var outcome = await call();
            error = errorOf(outcome);
            return outcome;
        }
        finally
        {
            End(span, operation, began, error);
        }
    }

    private void End(Activity? span, string operation, long began, string? error)
    {
        metrics?.Record(operation, time.GetElapsedTime(began).TotalSeconds, error);
        if (error is not null)
        {
            span.Fail(error);
        }
    }

    private static string? ErrorOf(ElementReadOutcome outcome) => outcome is ElementReadOutcome.Page ? null : ErrorOf(outcome.AsFailure());

    private static string? ErrorOf(ElementWriteOutcome outcome) =>
        outcome is ElementWriteOutcome.Done ? null : ErrorOf(outcome.AsFailure());

    private static string? ErrorOf(ReadOutcome outcome) =>
        outcome switch
        {
            ReadOutcome.Found or ReadOutcome.NotFound => null,
            ReadOutcome.Overloaded => "overloaded",
            ReadOutcome.Invalid => "invalid",
            _ => "unavailable",
        };

    private static string? ErrorOf(WriteOutcome outcome) =>
        outcome switch
        {
            WriteOutcome.Done => null,
            WriteOutcome.PreconditionFailed => "precondition_failed",
            WriteOutcome.Invalid => "invalid",
            WriteOutcome.NotDone(var reason, _) => reason switch
            {
                NotDoneReason.Unavailable => "unavailable",
                NotDoneReason.Overloaded => "overloaded",
                NotDoneReason.DiskFull => "disk_full",
                NotDoneReason.ReadOnly => "read_only",
                _ => "invalid",
            },
            _ => "unknown",
        };

    // The names of operations in metrics and traces.
    private static class Asked
    {
        public const string Get = RequestMetrics.Get;
        public const string Put = RequestMetrics.Put;
        public const string Delete = "delete";
        public const string Update = "update";
        public const string List = "list";
        public const string GetElements = "get_elements";
        public const string AddElements = "add_elements";
        public const string RemoveElements = "remove_elements";
    }
}
