using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;

namespace Toystore.Node.Rounds;

/// <summary>A conditional write or an update: reads its record with a strict quorum, and writes what follows from that.</summary>
internal sealed class ConditionalWork(
    RecordWorkServices services,
    ClusterSnapshot cluster,
    Key key,
    Value? value,
    WriteOptions options,
    Deadline deadline
) : RecordWork(services, cluster, key, options, deadline)
{
    private DigestRead _read;
    private ContextToken _context; // of a write that is voted on

    /// <summary>The role in which this node is asked.</summary>
    public required LeaderRole Role { get; init; }

    /// <summary>The node that has to run the operation; null if none was named.</summary>
    public Redirect? Redirect { get; private set; }

    /// <summary>The versions that the client's context covers.</summary>
    public required VersionVector Seen { get; init; }

    /// <summary>The versions that <see cref="Precondition.Unchanged"/> names.</summary>
    public required VersionVector Since { get; init; }

    private bool IsLastWrite => (Options.Policy ?? Cluster.Topology.PolicyFor(Key)) == ConflictPolicy.LastWriteWins;

    private int ReadsNeeded => Cluster.Ring.QuorumsOf(Slot).Strict.Reads;

    /// <inheritdoc/>
    public override bool MayGoToOwners => Role != LeaderRole.Borrower;

    /// <inheritdoc/>
    public override LeadNeed TakeNeed() => LeadNeed.Ballot;

    /// <inheritdoc/>
    public override IEnumerable<Slot> SlotsToBorrow() => Queues!.BelongsToHub(Slot, Role) ? [Slot] : [];

    /// <inheritdoc/>
    protected override void BeginRead(DigestReads reads)
    {
        if (Authority.IsExclusiveIn(Slot))
        {
            Authority.SaveReadIfPossible();
            _read = Authority.BeginRead(reads, Key, Deadline);
        }
    }

    /// <inheritdoc/>
    protected override void Conclude(WriteAttempt attempt) =>
        base.Conclude(Commit.IsProposed && attempt.Outcome is WriteOutcome.Done done ? done with { Context = _context } : attempt);

    /// <inheritdoc/>
    protected override async ValueTask<Ending> PlanAsync()
    {
        var admission = Authority.Admit(Role);
        if (admission is not Admission.Admitted)
        {
            Redirect = (admission as Admission.Redirected)?.To;
            return admission is Admission.Refused(var reason) ? Ending.Decided(reason) : Ending.RunAgain;
        }

        Authority.NoteAtomic();
        var reading = await Services.KeyReader.ReadStrictlyAsync(Cluster, Key, _read, Deadline);
        if (reading.Container is not { } current)
        {
            if (await Services.Learner.IsOvertakenAsync(reading.Newer, Deadline))
            {
                return Ending.RunAgain;
            }

            return Ending.Decided(
                reading.Transient
                    ?? new WriteOutcome.NotDone(
                        NotDoneReason.Unavailable,
                        $"A conditional write has to read {ReadsNeeded} owners first, and {reading.Answers} answered. {reading.Detail}"
                    )
            );
        }

        var isRetry = Options.RequestId is { } id && Presentation.WrittenBy(id, current) is not null;
        var now = Services.Time.GetUtcNow();
        if (
            !isRetry
            && Options.Precondition is { } condition
            && !Presentation.Meets(current, condition, Since, UnixTime.From(now), IsLastWrite)
        )
        {
            return Commit.Confirm(new WriteOutcome.PreconditionFailed(Cluster.TokenOf(Slot, current.Context)));
        }

        if (Options.Update is { } update)
        {
            return await PlanUpdateAsync(update, current, reading.Answers, now);
        }

        if (isRetry && Authority.IsVoted)
        {
            var written = Presentation.WrittenBy(Options.RequestId!.Value, current)!.Dot;
            _context = ContextOf(Presentation.SeenByWriter(current, written, Seen.Join(Since), isLastWrite: false));
            return Commit.StoreAgain(Key, current, Options);
        }

        // The retry of a write that is stored already must replace no more than the first try did: versions that have come beside it
        // since have passed no check.
        var replaced = Seen.Join(isRetry ? Since : current.Context);
        var covers =
            !isRetry ? Coverage.Read
            : IsLastWrite ? Coverage.All
            : Coverage.Seen;
        var write = new ClientWrite(value, replaced, covers, Options.RequestId, default);
        return await WriteAsync(write, current, now);
    }

    private async ValueTask<Ending> WriteAsync(ClientWrite write, Container current, DateTimeOffset now)
    {
        if (Authority.HasSnapshotIn(Slot))
        {
            // The record may be the head of a collection, whose image has the elements too.
            var before = await Services.Opener.OpenAsync(Authority, Key, new DigestRead(current), now, Deadline);
            if (!before.IsOpen)
            {
                return Ending.RunAgain;
            }

            Commit.KeepImage(before.Key);
        }

        var set = SetOf(Services.CounterWrites.KeepingShares(write, current, now), write.Value, isAtomic: true);
        var ending = await Commit.StoreAsync(set);
        if (ending.Kind == EndingKind.Propose)
        {
            _context = ContextOf(ending.Proposal.Context);
        }

        return ending;
    }

    private ContextToken ContextOf(VersionVector seen) => Options.OmitsContext ? default : Cluster.TokenOf(Slot, seen);

    private async ValueTask<Ending> PlanUpdateAsync(Update update, Container current, int answers, DateTimeOffset now)
    {
        if (Presentation.HeadOf(current, UnixTime.From(now)) is not null)
        {
            return Commit.Confirm(new WriteOutcome.Invalid(RequestRules.HoldsCollection));
        }

        var values = Presentation.Values(current, IsLastWrite ? ConflictPolicy.LastWriteWins : ConflictPolicy.Siblings, UnixTime.From(now));
        if (values.Length > 1)
        {
            return Commit.Confirm(
                new WriteOutcome.NotDone(
                    NotDoneReason.TooManySiblings,
                    $"The key has {values.Length} concurrent values, and an update needs one: read them, and write one with their context first."
                )
            );
        }

        (var updated, Result, var problem) = update.ApplyTo(values.Length == 0 ? null : values[0], now);
        var limits = Services.Limits;
        if (Result is null)
        {
            return Commit.Confirm(CannotAdd(problem));
        }

        if (updated?.Bytes.Length > limits.ValueBytesMax)
        {
            return Commit.Confirm(
                new WriteOutcome.NotDone(
                    NotDoneReason.TooLarge,
                    $"The value would have {updated.Value.Bytes.Length} bytes; this cluster's limit is {limits.ValueBytesMax}."
                )
            );
        }

        if (!Result.IsChanged)
        {
            return Commit.Confirm(
                new WriteOutcome.Done(Cluster.TokenOf(Slot, current.Context), answers, Options.Durability ?? limits.Durability)
            );
        }

        var write = new ClientWrite(updated, current.Context, Coverage.Read, null, default);
        return await WriteAsync(write, current, now);
    }
}
