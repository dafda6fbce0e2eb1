using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Server.Http;

/// <summary>
/// Writes and deletes on condition that the key has, or does not have, an entity tag. Nodes compare contexts, not tags. So the key is read
/// and its tag compared here, and then the store is asked to write if nothing has changed since. If something has, all of that is repeated,
/// up to four times in total.
/// </summary>
internal sealed class TaggedWrites(IToystore store, TimeProvider time, TimeSpan usualTimeout)
{
    private const int TriesMax = 4;

    /// <summary>
    /// Writes the value, or deletes the key if the value is null. Never cancelled: a client that has disconnected may still want its write.
    /// </summary>
    public async ValueTask<WriteOutcome> WriteAsync(Key key, Value? value, WriteOptions options, WriteCondition condition)
    {
        var began = time.GetTimestamp();
        var all = options.Timeout ?? usualTimeout;
        for (var tries = 1; ; tries++)
        {
            var current = await store.GetAsync(
                key,
                new ReadOptions
                {
                    Policy = options.Policy,
                    Timeout = time.Left(all, began),
                    Sloppy = false,
                },
                CancellationToken.None
            );
            if (Failure(current) is { } failure)
            {
                return failure;
            }

            var seen = (current as ReadOutcome.Found)?.Context ?? (current as ReadOutcome.NotFound)?.Context;
            var isAllowed = condition.Allows(current) || current.IsLocal.Value; // the store refuses any condition on a local key
            var precondition =
                isAllowed ? AsItWasRead(current)
                : options.RequestId is null ? null
                : Unmet(seen);
            if (precondition is null)
            {
                return new WriteOutcome.PreconditionFailed(seen);
            }

            var conditional = options with { Precondition = precondition, Timeout = time.Left(all, began) };
            var outcome = await (
                value is { } written
                    ? store.PutAsync(key, written, conditional, CancellationToken.None)
                    : store.DeleteAsync(key, conditional, CancellationToken.None)
            );
            if (outcome is not WriteOutcome.PreconditionFailed || !isAllowed || tries == TriesMax)
            {
                return outcome;
            }
        }
    }

    private static Precondition AsItWasRead(ReadOutcome current) =>
        current is ReadOutcome.Found found ? new Precondition.Unchanged(found.Context) : new Precondition.Absent();

    // The tag may differ because this same write was done before, and its answer was lost. The owners recognise that write by its request
    // id. They refuse any other, because no key matches a context that has seen nothing.
    private static Precondition.Unchanged? Unmet(ContextToken? seen) =>
        seen is { } token && CausalContext.Unseen(token.Text) is { } nothing ? new Precondition.Unchanged(new ContextToken(nothing)) : null;

    private static WriteOutcome? Failure(ReadOutcome read) =>
        read switch
        {
            ReadOutcome.Found or ReadOutcome.NotFound => null,
            ReadOutcome.Unavailable unavailable => new WriteOutcome.NotDone(
                NotDoneReason.Unavailable,
                $"A conditional write has to read the key first. {unavailable.Detail}"
            ),
            ReadOutcome.Overloaded => new WriteOutcome.NotDone(
                NotDoneReason.Overloaded,
                "A conditional write has to read the key first, and the node is overloaded. Retry after the time in Retry-After."
            ),
            ReadOutcome.Invalid invalid => new WriteOutcome.Invalid(invalid.Problem),
            _ => throw new InvariantException($"no outcome {read}"),
        };
}
