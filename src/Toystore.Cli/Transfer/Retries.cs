using Toystore.Core;

namespace Toystore.Cli.Transfer;

/// <summary>
/// Repeats a request that has failed for the moment, with the waits of a <see cref="Backoff"/>, and counts that in the tally.
/// </summary>
internal sealed class Retries(Backoff backoff, TimeProvider time, Tally tally)
{
    private const string NoQuorum = "Too few owners of the key can be reached, and their copies may be stale.";

    /// <summary>True if a write that ended like this may be done when it is sent again.</summary>
    public static bool MayHelp(WriteOutcome outcome) =>
        outcome is WriteOutcome.Unknown or WriteOutcome.NotDone { Reason: NotDoneReason.Unavailable or NotDoneReason.Overloaded };

    /// <summary>Writes a value, under one request id, so that it counts as one write however often it arrives.</summary>
    public Task<WriteOutcome> PutAsync(IToystore store, Key key, Value value, WriteOptions options, CancellationToken cancellationToken)
    {
        var named = options with { RequestId = Seeds.NewGuid() };
        return RunAsync(TryAsync, MayHelp, cancellationToken);

        async ValueTask<WriteOutcome> TryAsync()
        {
            var outcome = await store.PutAsync(key, value, named, cancellationToken);
            if (outcome is WriteOutcome.Unknown { Context: { } seen })
            {
                named = named with { Context = seen }; // so that the retry replaces nothing newer
            }

            return outcome;
        }
    }

    /// <summary>Writes elements. They must have names, so that they can be sent twice.</summary>
    public Task<ElementWriteOutcome> AddAsync(
        IToystore store,
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions options,
        CancellationToken cancellationToken
    ) =>
        RunAsync(
            () => store.AddElementsAsync(key, type, elements, options, cancellationToken),
            static outcome => outcome is not ElementWriteOutcome.Done && MayHelp(outcome.AsFailure()),
            cancellationToken
        );

    /// <summary>Reads a page of keys.</summary>
    public Task<ListOutcome> ListAsync(IToystore store, ListOptions options, CancellationToken cancellationToken) =>
        RunAsync(
            () => store.ListAsync(options, cancellationToken),
            static outcome => outcome is ListOutcome.Unavailable or ListOutcome.Overloaded,
            cancellationToken
        );

    /// <summary>Reads the values of a key. An answer that may be stale counts as none.</summary>
    public Task<ReadOutcome> GetAsync(IToystore store, Key key, ReadOptions options, CancellationToken cancellationToken) =>
        RunAsync(
            async () =>
                await store.GetAsync(key, options with { IsNoTouch = true }, cancellationToken) is { MayBeStale: false } outcome
                    ? outcome
                    : new ReadOutcome.Unavailable(0, 0, NoQuorum),
            static outcome => outcome is ReadOutcome.Unavailable or ReadOutcome.Overloaded,
            cancellationToken
        );

    /// <summary>Reads a page of a collection as it is stored. <paramref name="after"/> is null for the first.</summary>
    public Task<ElementReadOutcome> GetRawPageAsync(IToystore store, Key key, string? after, CancellationToken cancellationToken) =>
        RunAsync(
            async () =>
                await store.GetElementsAsync(
                    key,
                    new ElementReadOptions
                    {
                        After = after,
                        IsRaw = true,
                        IsNoTouch = true,
                    },
                    cancellationToken
                )
                    is { MayBeStale: false } outcome
                    ? outcome
                    : new ElementReadOutcome.Unavailable(NoQuorum),
            static outcome => outcome is ElementReadOutcome.Unavailable or ElementReadOutcome.Overloaded,
            cancellationToken
        );

    /// <summary>Returns the first outcome for which no retry may help, or the last one when the time is up.</summary>
    public async Task<T> RunAsync<T>(Func<ValueTask<T>> request, Func<T, bool> mayHelp, CancellationToken cancellationToken)
    {
        var begun = time.GetTimestamp();
        for (var tries = 1; ; tries++)
        {
            var outcome = await request();
            if (!mayHelp(outcome) || backoff.Next(tries, time.GetElapsedTime(begun)) is not { } wait)
            {
                return outcome;
            }

            tally.Retried();
            await Task.Delay(wait, time, cancellationToken);
        }
    }
}
