using System.Text.Json.Serialization.Metadata;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore;

/// <summary>One read-modify-write of a JSON object.</summary>
/// <remarks>
/// While a quorum of owners answers, the write is conditional, and the update starts again if another client was faster. An update that can
/// merge has a second way, Dynamo's (§4.4): it writes a sibling with the context of whatever it could read. That context covers only the
/// values that went into the new one, so the write replaces nothing unseen, however little was read. A local key has only this
/// second way (regions.md, rule 7).
/// </remarks>
internal sealed class ObjectUpdate<T>(
    IToystore store,
    Key key,
    JsonTypeInfo<T> type,
    Func<T, T, T>? merge,
    ReadOptions? readOptions,
    WriteOptions? writeOptions,
    TimeProvider time,
    Random? random = null
)
{
    private static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(5);

    private readonly ObjectFormat<T> _format = new(store, type, store.StringsAsJson);

    private readonly ReadOptions _read = readOptions?.Policy is null or ConflictPolicy.Siblings
        ? (readOptions ?? new()) with
        {
            Policy = merge is null ? ConflictPolicy.LastWriteWins : ConflictPolicy.Siblings,
            Sloppy = readOptions?.Sloppy ?? merge is not null,
        }
        : throw new ArgumentException("An update chooses the Policy of its read itself: leave it out.", nameof(readOptions));

    private readonly WriteOptions _write = writeOptions
        is null
            or { Context: null, Precondition: null, RequestId: null, Policy: null or ConflictPolicy.Siblings }
        ? (writeOptions ?? new()) with
        {
            Policy = merge is null ? writeOptions?.Policy : ConflictPolicy.Siblings,
        }
        : throw new ArgumentException(
            "An update sets Context, Precondition, RequestId and Policy itself: leave them out, or call PutAsync.",
            nameof(writeOptions)
        );

    /// <summary>Applies a change, and returns the object that was written.</summary>
    /// <exception cref="ToystoreException">The object was not changed, or the outcome is unknown.</exception>
    public async ValueTask<T> RunAsync(Func<T?, T> change, CancellationToken cancellationToken) =>
        (await ApplyAsync(present => ObjectChange.Set(change(present)), cancellationToken))!;

    /// <summary>Applies a change, and returns the object that was written; <c>default</c> after a delete.</summary>
    /// <exception cref="ToystoreException">The object was not changed, or the outcome is unknown.</exception>
    public ValueTask<T?> ApplyAsync(Func<T?, ObjectChange<T>> change, CancellationToken cancellationToken) =>
        ApplyAsync(present => ValueTask.FromResult(change(present)), cancellationToken);

    /// <inheritdoc cref="ApplyAsync(Func{T, ObjectChange{T}}, CancellationToken)"/>
    public async ValueTask<T?> ApplyAsync(Func<T?, ValueTask<ObjectChange<T>>> change, CancellationToken cancellationToken)
    {
        var backoff = new ConflictBackoff(RetryFor, time, random);
        while (true)
        {
            var (values, context, hasQuorum, isLocal) = await ReadAsync(cancellationToken);
            var changed = await change(_format.FromValues(key, values, merge));
            if (changed.LeavesNoValue && values.Count == 0 && !hasQuorum)
            {
                throw new ToystoreException(
                    $"{key} was not deleted: too few of its owners can be reached. Try again when more nodes are up."
                )
                {
                    Reason = ToystoreError.Unavailable,
                    Key = key,
                };
            }

            if (changed.Deletes && values.Count == 0)
            {
                return default;
            }

            var value = changed.Deletes ? default(Value?) : ValueOf(changed, values);
            var options = _write with { Context = context, RequestId = Guid.CreateVersion7(time.GetUtcNow()) };
            WriteOutcome? outcome = null;
            var mayBeDone = false;
            if ((hasQuorum && !isLocal) || merge is null)
            {
                Precondition unchanged = values.Count == 0 ? new Precondition.Absent() : new Precondition.Unchanged(context!.Value);

                // A value that a later delete hides was not read, so it must not fail the condition.
                var policy = merge is null && values.Count == 0 ? ConflictPolicy.LastWriteWins : options.Policy;
                var conditional = options with { Precondition = unchanged, Policy = policy };
                (outcome, mayBeDone) = await PutAsync(value, conditional, cancellationToken);

                // After an unknown outcome, starting again could apply the change twice.
                var isContended = outcome is WriteOutcome.PreconditionFailed or WriteOutcome.NotDone { Reason: NotDoneReason.Overloaded };
                if (isContended && !mayBeDone && await backoff.TryWaitAsync(cancellationToken))
                {
                    continue;
                }
            }

            // After a conflict the values that were read are already replaced, so deleting them would remove nothing.
            var wouldRemoveNothing = changed.LeavesNoValue && outcome is WriteOutcome.PreconditionFailed;
            var isInvalid = outcome is WriteOutcome.Invalid(var problem) && !LocalKeyRefusal.Is(problem);
            if (merge is not null && !wouldRemoveNothing && !isInvalid && outcome is not WriteOutcome.Done)
            {
                (outcome, var siblingMayBeDone) = await PutAsync(value, options, cancellationToken);
                mayBeDone |= siblingMayBeDone;
            }

            // Concurrent updates of a local key all become siblings. The next read merges them.
            var isCrowded = isLocal && outcome is WriteOutcome.NotDone { Reason: NotDoneReason.TooManySiblings };
            if (isCrowded && !mayBeDone && await backoff.TryWaitAsync(cancellationToken))
            {
                continue;
            }

            return outcome is WriteOutcome.Done ? changed.Value
                : mayBeDone
                    ? throw new ToystoreException(
                        $"It is not known yet whether {key} was changed. Read it before you change it again.",
                        mayBeDone: true
                    )
                    {
                        Key = key,
                    }
                : throw ToystoreException.Of(key, outcome!);
        }
    }

    private Value ValueOf(ObjectChange<T> change, IReadOnlyList<Value> values)
    {
        var value = _format.ToValue(change.Value!);
        var read = values.Select(static each => each.Bytes);
        return value with { Bytes = _format.WithNewerMembers(key, value.Bytes, read), ExpiresAt = ExpiryOf(change, values) };
    }

    private DateTimeOffset? ExpiryOf(ObjectChange<T> change, IReadOnlyList<Value> values) =>
        change.Expiry is not null ? TimeToLive.EndOf(store, change.Expiry)
        : values is [.., var last] ? last.ExpiresAt
        : null;

    // An update that may write a sibling settles for one copy if R cannot be had, and for none if that cannot be had either.
    private async ValueTask<(IReadOnlyList<Value> Values, ContextToken? Context, bool HasQuorum, bool IsLocal)> ReadAsync(
        CancellationToken cancellationToken
    )
    {
        var outcome = await store.GetAsync(key, _read, cancellationToken);
        var hasQuorum = outcome is { StandIns: 0, MayBeStale: false } and not ReadOutcome.Unavailable;
        var settlesForLess = merge is not null && _read.Sloppy == true;
        if (outcome is ReadOutcome.Unavailable && settlesForLess)
        {
            outcome = await store.GetAsync(key, _read with { R = 1 }, cancellationToken);
        }

        return outcome switch
        {
            ReadOutcome.Found found => (found.Values, found.Context, hasQuorum, outcome.IsLocal.Value),
            ReadOutcome.NotFound nothing => ([], nothing.Context, hasQuorum, outcome.IsLocal.Value),
            ReadOutcome.Unavailable when settlesForLess => ([], null, false, false),
            _ => throw ToystoreException.Of(key, outcome),
        };
    }

    // Sends a write, and once more if its outcome is unknown: by its request id it is the same write.
    private async ValueTask<(WriteOutcome Outcome, bool MayBeDone)> PutAsync(
        Value? value,
        WriteOptions options,
        CancellationToken cancellationToken
    )
    {
        var outcome = await SendAsync();
        return outcome is WriteOutcome.Unknown ? (await SendAsync(), true) : (outcome, false);

        ValueTask<WriteOutcome> SendAsync() =>
            value is { } given
                ? store.PutAsync(key, given, options, cancellationToken)
                : store.DeleteAsync(key, options, cancellationToken);
    }
}
