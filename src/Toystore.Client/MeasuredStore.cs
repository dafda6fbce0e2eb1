using System.Diagnostics;
using System.Diagnostics.Metrics;
using Toystore.Core;

namespace Toystore.Client;

/// <summary>A store that reports a span and a duration for each call, by OpenTelemetry's conventions for database clients.</summary>
internal sealed class MeasuredStore(IToystore inner, ToystoreClientSettings settings) : DelegatingToystore(inner)
{
    private static readonly ActivitySource Source = new(ToystoreClientSettings.TelemetryName);
    private static readonly Histogram<double> Duration = ClientMetrics.Meter.CreateHistogram(
        "db.client.operation.duration",
        "s",
        "The duration of calls to Toystore.",
        advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] }
    );

    /// <inheritdoc/>
    public override ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
        MeasureAsync("get", () => base.GetAsync(key, options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => MeasureAsync("put", () => base.PutAsync(key, value, options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<WriteOutcome> DeleteAsync(
        Key key,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => MeasureAsync("delete", () => base.DeleteAsync(key, options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => MeasureAsync("update", () => base.UpdateAsync(key, update, options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
        MeasureAsync("list", () => base.ListAsync(options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    ) => MeasureAsync("get elements", () => base.GetElementsAsync(key, options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => MeasureAsync("add elements", () => base.AddElementsAsync(key, type, elements, options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    ) => MeasureAsync("remove elements", () => base.RemoveElementsAsync(key, names, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default) =>
        MeasureAsync(command.Name, () => base.ExecuteAsync(command, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
        MeasureAsync(request is { IsTransaction: false, Commands: [var only] } ? only.Name : "transaction", () =>
            base.RunAsync(request, cancellationToken)
        );

    /// <inheritdoc/>
    public override ValueTask<long> PublishAsync(
        string channel,
        ReadOnlyMemory<byte> message,
        CancellationToken cancellationToken = default
    ) => MeasureAsync("publish", () => base.PublishAsync(channel, message, cancellationToken));

    // All kinds of outcome have the same names for their failures.
    private static string? ErrorOf(object? outcome) =>
        outcome?.GetType().Name
            is { } name
                and (
                    nameof(WriteOutcome.NotDone)
                    or nameof(WriteOutcome.Unknown)
                    or nameof(WriteOutcome.Invalid)
                    or nameof(ReadOutcome.Unavailable)
                    or nameof(ReadOutcome.Overloaded)
                )
            ? name
            : null;

    private async ValueTask<T> MeasureAsync<T>(string operation, Func<ValueTask<T>> call)
    {
        var time = IHasClock.Of(this);
        string? error = null;
        var began = time.GetTimestamp();
        var tags = new TagList { { "db.system.name", "toystore" }, { "db.operation.name", operation } };
        using var span =
            settings.DisableTracing || !Source.HasListeners() || Untraced.IsActive
                ? null
                : Source.StartActivity(operation, ActivityKind.Client, default(ActivityContext), tags);
        try
        {
            var outcome = await call();
            error = ErrorOf(outcome);
            return outcome;
        }
        catch (Exception problem)
        {
            error = problem.GetType().Name;
            throw;
        }
        finally
        {
            if (error is not null)
            {
                tags.Add("error.type", error);
                span?.SetStatus(ActivityStatusCode.Error).SetTag("error.type", error);
            }

            if (!settings.DisableMetrics)
            {
                Duration.Record(time.GetElapsedTime(began).TotalSeconds, tags);
            }
        }
    }
}
