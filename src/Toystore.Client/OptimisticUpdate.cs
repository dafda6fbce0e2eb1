using Toystore.Core;

namespace Toystore.Client;

/// <summary>
/// Applies an update over HTTP, which has no request for it: reads, changes, and writes on condition that nobody else has written
/// meanwhile. Starts again if somebody has, until the time is up.
/// </summary>
internal static class OptimisticUpdate
{
    private static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(2);

    public static async ValueTask<WriteOutcome> RunAsync(
        IToystore store,
        Key key,
        Update update,
        WriteOptions options,
        ToystoreHttpOptions client,
        CancellationToken cancellationToken
    )
    {
        if (RequestRules.Check(update, options) is { } mistake)
        {
            return new WriteOutcome.Invalid(mistake);
        }

        if (RequestRules.BytesOf(null, update) > client.AnswerBytesMax)
        {
            return new WriteOutcome.NotDone(NotDoneReason.TooLarge, $"The value would have more than {client.AnswerBytesMax} bytes.");
        }

        var time = client.TimeProvider;
        var expected = options.Precondition as Precondition.Unchanged;
        var reads = new ReadOptions
        {
            Policy = options.Policy,
            Timeout = options.Timeout,
            Sloppy = false,
        };
        var backoff = new ConflictBackoff(options.Timeout ?? RetryFor, time);
        while (true)
        {
            var read = await store.GetAsync(key, reads, cancellationToken);
            var (values, context) = read switch
            {
                ReadOutcome.Found found => (found.Values, (ContextToken?)found.Context),
                ReadOutcome.NotFound nothing => ([], nothing.Context),
                _ => (default(IReadOnlyList<Value>), default(ContextToken?)),
            };
            if (values is null)
            {
                return read switch
                {
                    ReadOutcome.Invalid invalid => new WriteOutcome.Invalid(invalid.Problem) { IsDenied = invalid.IsDenied },
                    ReadOutcome.Unavailable unavailable => new WriteOutcome.NotDone(NotDoneReason.Unavailable, unavailable.Detail),
                    _ => new WriteOutcome.NotDone(NotDoneReason.Overloaded, "The value could not be read: the cluster is overloaded."),
                };
            }

            if (values.Count > 1)
            {
                return new WriteOutcome.NotDone(
                    NotDoneReason.TooManySiblings,
                    $"The key has {values.Count} concurrent values, and an update needs a single one. Write one value with their context first."
                );
            }

            if (
                (options.Precondition is Precondition.Absent && values.Count > 0)
                || (options.Precondition is Precondition.Present or Precondition.Unchanged && values.Count == 0)
            )
            {
                return new WriteOutcome.PreconditionFailed(context);
            }

            var (value, result, problem) = update.ApplyTo(values.Count == 0 ? null : values[0], time.GetUtcNow());
            if (result is null)
            {
                return new WriteOutcome.NotDone(problem, "This update cannot be applied to the current value.");
            }

            // Only a node can compare two different contexts, so in that case the unchanged value is written.
            if (!result.IsChanged && (expected is null || expected.Since == context))
            {
                return new WriteOutcome.Done(context ?? default, 0, options.Durability ?? WriteDurability.Fsync) { Update = result };
            }

            var writes = options with
            {
                Precondition = values.Count == 0 ? new Precondition.Absent() : expected ?? new Precondition.Unchanged(context!.Value),
            };
            var written = value is { } given
                ? await store.PutAsync(key, given, writes, cancellationToken)
                : await store.DeleteAsync(key, writes, cancellationToken);
            switch (written)
            {
                case WriteOutcome.Done done:
                    return done with { Update = result };
                case WriteOutcome.PreconditionFailed when expected is not null:
                    return written;
                case WriteOutcome.PreconditionFailed when await backoff.TryWaitAsync(cancellationToken):
                    continue;
                case WriteOutcome.PreconditionFailed:
                    return new WriteOutcome.NotDone(NotDoneReason.Overloaded, "Other clients kept writing the key during the update.");
                default:
                    return written;
            }
        }
    }
}
