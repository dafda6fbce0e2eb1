using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;

namespace Toystore.Node.Requests;

/// <summary>Coordinates conditional writes and updates: each reads with a strict quorum, and writes, under the lock of its key.</summary>
internal sealed partial class Coordinator
{
    private static readonly WriteOutcome.NotDone ChangedMeanwhile = new(
        NotDoneReason.Overloaded,
        "Others have written the key again and again while a new value was made of it."
    );

    private static readonly TimeSpan UntilWritten = TimeSpan.FromMilliseconds(1);

    private async ValueTask<WriteOutcome?> WriteConditionallyAsync(CoordinatedWrite request, VersionVector seen)
    {
        var (cluster, key, slot) = (request.Cluster, request.Key, request.Slot);
        var since = default(VersionVector);
        if (request.Options.Precondition is Precondition.Unchanged unchanged)
        {
            if (ReadToken(cluster, slot, unchanged.Since, out since) is { } problem)
            {
                return new WriteOutcome.Invalid(problem);
            }
        }

        if (!await _locks.AcquireAsync(key, request.Deadline))
        {
            return new WriteOutcome.NotDone(
                NotDoneReason.Overloaded,
                "Other conditional writes of this key were before it, and its time was up."
            );
        }

        try
        {
            while (true)
            {
                var outcome = await WriteIfItIsSoAsync(request, seen, since);
                if (!ReferenceEquals(outcome, ChangedMeanwhile) || request.Deadline.HasPassed(parts.Time))
                {
                    return outcome;
                }

                await Task.Delay(UntilWritten, parts.Time); // writes that came meanwhile can be read once they are on the disk
            }
        }
        finally
        {
            _locks.Release(key);
        }
    }

    private async ValueTask<WriteOutcome?> WriteIfItIsSoAsync(CoordinatedWrite request, VersionVector seen, VersionVector since)
    {
        var (cluster, key, slot) = (request.Cluster, request.Key, request.Slot);
        var reading = await _reader.ReadAsync(
            cluster,
            key,
            request.Quorums.Strict.Reads,
            sloppy: false,
            request.Deadline,
            CancellationToken.None
        );
        if (reading.Container is not { } current)
        {
            return await IsOvertakenAsync(reading.Newer, request.Deadline)
                ? null
                : new WriteOutcome.NotDone(
                    NotDoneReason.Unavailable,
                    $"A conditional write has to read {request.Quorums.Strict.Reads} owners first, and {reading.Answers} answered. {reading.Detail}"
                );
        }

        var isRetry = request.Options.RequestId is { } id && Presentation.WrittenBy(id, current) is not null;
        var now = parts.Time.GetUtcNow();
        if (
            !isRetry
            && request.Options.Precondition is { } precondition
            && !Presentation.Meets(current, precondition, since, UnixTime.From(now), request.IsLastWrite)
        )
        {
            return new WriteOutcome.PreconditionFailed(Token(cluster, slot, current.Context));
        }

        var strict = request with { Needed = OwnersNeeded.Of(cluster, slot, request.Options.W, isStrict: true) };
        if (request.Options.Update is { } update)
        {
            return await UpdateAsync(strict, update, reading.Answers, current, now);
        }

        // The retry of a write that is there already must replace no more than the first try did: versions that have come beside it since
        // passed no check.
        var replaced = seen.Join(isRetry ? since : current.Context);
        var write = new ClientWrite(request.Value, replaced, request.IsLastWrite, request.Options.RequestId, default)
        {
            MadeOf = isRetry ? null : current.Context,
        };
        return await SpreadAsync(strict, KeepingShares(write, current, now));
    }

    private async ValueTask<WriteOutcome?> UpdateAsync(
        CoordinatedWrite request,
        Update update,
        int answers,
        Container current,
        DateTimeOffset now
    )
    {
        if (Presentation.HeadOf(current, UnixTime.From(now)) is not null)
        {
            return new WriteOutcome.Invalid(Presentation.HoldsCollection);
        }

        var values = Presentation.Values(
            current,
            request.IsLastWrite ? ConflictPolicy.LastWriteWins : ConflictPolicy.Siblings,
            UnixTime.From(now)
        );
        if (values.Length > 1)
        {
            return new WriteOutcome.NotDone(
                NotDoneReason.TooManySiblings,
                $"The key has {values.Length} values, written without having seen each other, and an update makes one of one: read them, and write one with their context first."
            );
        }

        var (value, result, problem) = update.ApplyTo(values.Length == 0 ? null : values[0], now);
        if (result is null)
        {
            return CannotAdd(problem);
        }

        if (value?.Bytes.Length > parts.Limits.ValueBytesMax)
        {
            return new WriteOutcome.NotDone(
                NotDoneReason.TooLarge,
                $"The value would have {value.Value.Bytes.Length} bytes; this cluster takes {parts.Limits.ValueBytesMax}."
            );
        }

        if (!result.IsChanged)
        {
            return new WriteOutcome.Done(
                Token(request.Cluster, request.Slot, current.Context),
                answers,
                request.Options.Durability ?? parts.Limits.Durability
            )
            {
                Update = result,
            };
        }

        var write = new ClientWrite(value, current.Context, request.IsLastWrite, null, default) { MadeOf = current.Context };
        var outcome = await SpreadAsync(request with { Value = value }, KeepingShares(write, current, now));
        return outcome is WriteOutcome.Done done ? done with { Update = result } : outcome;
    }

    private static WriteOutcome.NotDone CannotAdd(NotDoneReason problem) =>
        new(
            problem,
            problem == NotDoneReason.NotANumber
                ? "The value that is there is no number that could be added to."
                : "The sum would be out of range."
        );
}
