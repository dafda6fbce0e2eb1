using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Requests;

namespace Toystore.Node.Jobs;

/// <summary>A conditional write or an update: reads its record with a strict quorum, and writes what follows from that.</summary>
internal sealed class ConditionalWork(
    LeaderParts parts,
    ClusterSnapshot cluster,
    Key key,
    Value? value,
    WriteOptions options,
    Deadline deadline
) : RecordWork(parts, cluster, key, options, deadline)
{
    private DigestRead _read;

    /// <summary>The versions that the client's context covers.</summary>
    public required VersionVector Seen { get; init; }

    /// <summary>The versions that <see cref="Precondition.Unchanged"/> names.</summary>
    public required VersionVector Since { get; init; }

    private bool IsLastWrite => (Options.Policy ?? Cluster.Topology.PolicyFor(Key)) == ConflictPolicy.LastWriteWins;

    private int ReadsNeeded => Cluster.Ring.QuorumsOf(Slot).Strict.Reads;

    /// <inheritdoc/>
    protected override void BeginRead(DigestReads reads) => _read = reads.Begin(Key, Slot, Deadline);

    /// <inheritdoc/>
    protected override async ValueTask<WriteSet?> PlanAsync()
    {
        var reading = _read.Record is { } agreed
            ? new QuorumReading(agreed, ReadsNeeded, 0, "")
            : await Parts.Coordinator.Reader.ReadAsync(Cluster, Key, ReadsNeeded, sloppy: false, Deadline, CancellationToken.None);
        if (reading.Container is not { } current)
        {
            return EndWith(
                await Parts.Coordinator.IsOvertakenAsync(reading.Newer, Deadline)
                    ? null
                    : reading.Transient
                        ?? new WriteOutcome.NotDone(
                            NotDoneReason.Unavailable,
                            $"A conditional write has to read {ReadsNeeded} owners first, and {reading.Answers} answered. {reading.Detail}"
                        )
            );
        }

        var isRetry = Options.RequestId is { } id && Presentation.WrittenBy(id, current) is not null;
        var now = Parts.Coordination.Time.GetUtcNow();
        if (
            !isRetry
            && Options.Precondition is { } condition
            && !Presentation.Meets(current, condition, Since, UnixTime.From(now), IsLastWrite)
        )
        {
            return EndWith(new WriteOutcome.PreconditionFailed(Coordinator.Token(Cluster, Slot, current.Context)));
        }

        if (Options.Update is { } update)
        {
            return PlanUpdate(update, current, reading.Answers, now);
        }

        // The retry of a write that is stored already must replace no more than the first try did: versions that have come beside it
        // since have passed no check.
        var replaced = Seen.Join(isRetry ? Since : current.Context);
        var covers =
            !isRetry ? Coverage.Read
            : IsLastWrite ? Coverage.All
            : Coverage.Seen;
        var write = new ClientWrite(value, replaced, covers, Options.RequestId, default);
        return SetOf(Parts.Coordinator.KeepingShares(write, current, now), isAtomic: true);
    }

    private WriteSet? PlanUpdate(Update update, Container current, int answers, DateTimeOffset now)
    {
        if (Presentation.HeadOf(current, UnixTime.From(now)) is not null)
        {
            return EndWith(new WriteOutcome.Invalid(Presentation.HoldsCollection));
        }

        var values = Presentation.Values(current, IsLastWrite ? ConflictPolicy.LastWriteWins : ConflictPolicy.Siblings, UnixTime.From(now));
        if (values.Length > 1)
        {
            return EndWith(
                new WriteOutcome.NotDone(
                    NotDoneReason.TooManySiblings,
                    $"The key has {values.Length} concurrent values, and an update needs one: read them, and write one with their context first."
                )
            );
        }

        (var updated, Result, var problem) = update.ApplyTo(values.Length == 0 ? null : values[0], now);
        var limits = Parts.Coordination.Limits;
        if (Result is null)
        {
            return EndWith(CannotAdd(problem));
        }

        if (updated?.Bytes.Length > limits.ValueBytesMax)
        {
            return EndWith(
                new WriteOutcome.NotDone(
                    NotDoneReason.TooLarge,
                    $"The value would have {updated.Value.Bytes.Length} bytes; this cluster takes {limits.ValueBytesMax}."
                )
            );
        }

        if (!Result.IsChanged)
        {
            return EndWith(
                new WriteOutcome.Done(Coordinator.Token(Cluster, Slot, current.Context), answers, Options.Durability ?? limits.Durability)
            );
        }

        var write = new ClientWrite(updated, current.Context, Coverage.Read, null, default);
        return SetOf(Parts.Coordinator.KeepingShares(write, current, now), isAtomic: true);
    }
}
