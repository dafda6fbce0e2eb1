using System.Runtime.CompilerServices;
using Toystore.Core;

namespace Toystore.Cli.Moving;

/// <summary>
/// The requests that imports and exports send to the cluster. Repeats those that have failed for the moment, with the waits of a
/// <see cref="Backoff"/>, and counts that in the tally.
/// </summary>
internal sealed class Retries(TimeSpan retryFor, Tally tally)
{
    private const string NoQuorum = "Too few owners of the key can be reached, and their copies may be stale.";

    private readonly Backoff _backoff = new(retryFor, Seeds.NewRandom());

    /// <summary>True if a write that ended like this may be done when it is sent again.</summary>
    public static bool MayHelp(WriteOutcome outcome) =>
        outcome is WriteOutcome.Unknown or WriteOutcome.NotDone { Reason: NotDoneReason.Unavailable or NotDoneReason.Overloaded };

    /// <summary>True if a command that ended like this may be done when it is sent again.</summary>
    public static bool MayHelp(CommandOutcome outcome) =>
        outcome is CommandOutcome.Unknown or CommandOutcome.NotDone { Reason: NotDoneReason.Unavailable or NotDoneReason.Overloaded };

    /// <summary>Runs a script, which must be safe to repeat.</summary>
    public Task<CommandOutcome> EvaluateAsync(IToystore store, ToystoreCommand script, CancellationToken cancellationToken) =>
        RunAsync(() => store.RunAsync(new CommandRequest([script]), cancellationToken), MayHelp, cancellationToken);

    /// <summary>Deletes a key of any type.</summary>
    public Task<WriteOutcome> DeleteAsync(IToystore store, Key key, CancellationToken cancellationToken) =>
        RunAsync(() => store.DeleteAsync(key, null, cancellationToken), MayHelp, cancellationToken);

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

    /// <summary>Lists all keys with a prefix, page by page.</summary>
    /// <exception cref="MoveStoppedException">A page cannot be read.</exception>
    public async IAsyncEnumerable<IReadOnlyList<Key>> ListAsync(
        IToystore store,
        ReadOnlyMemory<byte> prefix,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        Key? after = null;
        do
        {
            var outcome = await RunAsync(
                () => store.ListAsync(new ListOptions { Prefix = prefix, After = after }, cancellationToken),
                static outcome => outcome is ListOutcome.Unavailable or ListOutcome.Overloaded,
                cancellationToken
            );
            if (outcome is not ListOutcome.Page page)
            {
                var (sentence, exitCode) = OutcomeSentences.Of(outcome);
                throw new MoveStoppedException($"Not all keys could be listed. {sentence}", exitCode);
            }

            yield return page.Keys;
            after = page.Next;
        } while (after is not null);
    }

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

    /// <summary>
    /// Reads the page of a collection that follows <paramref name="last"/>, as it is stored. If the key has changed its type since, the
    /// outcome is invalid with <see cref="ElementReadOutcome.Invalid.IsWrongType"/>.
    /// </summary>
    public async Task<ElementReadOutcome> NextPageAsync(
        IToystore store,
        Key key,
        ElementReadOutcome.Page? last,
        CancellationToken cancellationToken
    )
    {
        var options = new ElementReadOptions
        {
            After = last?.Next,
            IsRaw = true,
            IsNoTouch = true,
        };
        var next = await RunAsync(
            async () =>
                await store.GetElementsAsync(key, options, cancellationToken) is { MayBeStale: false } outcome
                    ? outcome
                    : new ElementReadOutcome.Unavailable(NoQuorum),
            static outcome => outcome is ElementReadOutcome.Unavailable or ElementReadOutcome.Overloaded,
            cancellationToken
        );
        return next is ElementReadOutcome.Page page && last is not null && page.Type != last.Type
            ? new ElementReadOutcome.Invalid("The key has changed its type.") { IsWrongType = true }
            : next;
    }

    /// <summary>Returns the first outcome for which no retry may help, or the last one when the time is up.</summary>
    private async Task<T> RunAsync<T>(Func<ValueTask<T>> request, Func<T, bool> mayHelp, CancellationToken cancellationToken)
    {
        var time = TimeProvider.System;
        var begun = time.GetTimestamp();
        for (var tries = 1; ; tries++)
        {
            var outcome = await request();
            if (!mayHelp(outcome) || _backoff.Next(tries, time.GetElapsedTime(begun)) is not { } wait)
            {
                return outcome;
            }

            tally.Retried();
            await Task.Delay(wait, time, cancellationToken);
        }
    }
}
