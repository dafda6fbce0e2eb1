using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Quorum;

/// <summary>
/// Coordinates the write of a key that this node owns (Dynamo §4.5): finds out what the write replaces, and hands it to the
/// <see cref="WriteSpreader"/>. If no owner can be reached, this node coordinates as a stand-in (§4.6). The caller has checked all options
/// except those that depend on the key's owners.
/// </summary>
internal sealed class WriteCoordinator(
    Replica replica,
    Reach reach,
    TopologyLearner learner,
    QuorumReader reader,
    WriteSpreader spreader,
    CounterWrites counterWrites,
    NodeLimits limits
)
{
    /// <summary>
    /// Writes a key without a condition, or deletes it if there is no value. It starts again if the slot has changed and nothing is stored:
    /// this node then has the newer topology, under which another node may have to coordinate the write. If something was stored already,
    /// the write goes on to the key's current owners.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<WriteAttempt> CoordinateWriteAsync(
        ClusterSnapshot cluster,
        Key key,
        Value? value,
        WriteOptions options,
        Deadline deadline
    )
    {
        // Step 3 of a PUT (quorum-requests.md): some writes ask the owners first.
        var slot = Slot.Of(key);
        if (Check(cluster, slot, options, out var seen, out _) is { } refused)
        {
            return refused;
        }

        // Under the Replace policy, a last-write-wins write replaces all values, or readers of siblings would still see the earlier ones.
        // With a context it replaces only the versions in that context, so that retrying an unknown write cannot erase newer data.
        //
        //   policy         keyPolicy  context  isLastWrite  replaces  The write supersedes
        //   LastWriteWins  Replace    no       true         true      all versions, which it reads first
        //   LastWriteWins  Replace    yes      false        false     the versions in its context
        //   LastWriteWins  any other  either   true         false     all versions, by getting a higher dot
        //   Replace        any        no       false        true      all versions, which it reads first
        //   all other cases                    false        false     the versions in its context; a delete without one reads them first
        var keyPolicy = cluster.Topology.PolicyFor(key);
        var policy = options.Policy ?? keyPolicy;
        var isLastWrite = policy == ConflictPolicy.LastWriteWins && (keyPolicy != ConflictPolicy.Replace || options.Context is null);
        var replaces = isLastWrite ? keyPolicy == ConflictPolicy.Replace : policy == ConflictPolicy.Replace && options.Context is null;

        var needed = OwnersNeeded.Of(cluster, slot, options.W);
        var quorums = cluster.Ring.QuorumsOf(slot);
        var request = new CoordinatedWrite(cluster, key, slot, value, options, needed, quorums, options.Sloppy != false, deadline)
        {
            Replaces = replaces,
        };
        return await WriteAsync(request, seen, isLastWrite);
    }

    /// <summary>
    /// Returns the outcome of a write whose W or contexts are invalid, or for which too few members can be reached; null if it may begin.
    /// <paramref name="seen"/>: the versions of its context. <paramref name="since"/>: those of <see cref="Precondition.Unchanged"/>.
    /// </summary>
    public WriteOutcome? Check(ClusterSnapshot cluster, Slot slot, WriteOptions options, out VersionVector seen, out VersionVector since)
    {
        var problem = ProblemOf(cluster, slot, options, out seen, out since);
        return problem is not null
            ? new WriteOutcome.Invalid(problem)
            : reach.TooFew(
                cluster,
                slot,
                OwnersNeeded.Of(cluster, slot, options.W),
                sloppy: options.Sloppy != false && !options.DependsOnValue
            );
    }

    /// <summary>Returns what is wrong with the W or the contexts of a write; null if nothing is. See <see cref="Check"/>.</summary>
    public string? ProblemOf(ClusterSnapshot cluster, Slot slot, WriteOptions options, out VersionVector seen, out VersionVector since)
    {
        seen = default;
        since = default;
        var quorums = cluster.Ring.QuorumsOf(slot);
        return RequestQuorums.ProblemOf(options.W ?? quorums.Writes, "W", quorums, cluster)
            ?? (options.Context is { } token ? ReadToken(cluster, slot, token, out seen) : null)
            ?? (options.Precondition is Precondition.Unchanged unchanged ? ReadToken(cluster, slot, unchanged.Since, out since) : null);
    }

    // Chooses what a write has to ask the owners first.
    private ValueTask<WriteAttempt> WriteAsync(in CoordinatedWrite request, VersionVector seen, bool isLastWrite)
    {
        if (request.Replaces)
        {
            return ReplaceAsync(request, seen);
        }

        if (isLastWrite)
        {
            var isCounter = request.Cluster.Topology.Policies.For(request.Key) == ConflictPolicy.Counters;
            return isCounter ? counterWrites.ResetAsync(request, seen) : WriteLastAsync(request, seen);
        }

        return request.Value is null && request.Options.Context is null ? DeleteCurrentAsync(request) : WriteOverAsync(request, seen);
    }

    // Replaces the versions in `seen`, and leaves any others as siblings.
    private ValueTask<WriteAttempt> WriteOverAsync(in CoordinatedWrite request, VersionVector seen) =>
        spreader.SpreadAsync(request, new ClientWrite(request.Value, seen, Coverage.Seen, request.Options.RequestId, default));

    // A last-write-wins write needs a dot above that of every acknowledged write, whatever the clocks say. Any N - W + 1 owners include one
    // that has it. To write at once, and mint again if an owner objects, would lose writes (docs/decisions/0013).
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<WriteAttempt> WriteLastAsync(CoordinatedWrite request, VersionVector seen)
    {
        var cluster = request.Cluster;
        var write = new ClientWrite(request.Value, seen, Coverage.All, request.Options.RequestId, default);
        var covering = RequestQuorums.AskedBefore(request.Quorums, request.Options.W);
        var answersReads = cluster.PositionToRead(request.Slot) >= 0;
        var isMoving = cluster.PositionOfSelf(request.Slot) >= 0 && !answersReads; // its own copy then counts as no answer
        if (covering == 1 && !isMoving)
        {
            // A stand-in does not know what the owners hold. An owner that turns out to be reachable may report a higher dot.
            return await spreader.SpreadAsync(request with { OwnerMayHaveHigherDot = !answersReads }, write);
        }

        var reading = await reader.AskAsync(cluster, request.Key, covering, sloppy: false, request.Deadline);
        if (await learner.IsOvertakenAsync(reading.Newer, request.Deadline))
        {
            return WriteAttempt.StartAgain;
        }

        return await spreader.SpreadAsync(
            request with
            {
                OwnerMayHaveHigherDot = reading.Answers < covering || reading.IsPartial,
            },
            write with
            {
                Last = reading.Container!.LastWrite?.Dot ?? default,
            }
        );
    }

    // A delete without a context removes the versions that a quorum holds now.
    private async ValueTask<WriteAttempt> DeleteCurrentAsync(CoordinatedWrite request)
    {
        var cluster = request.Cluster;
        var key = request.Key;
        var deadline = request.Deadline;
        var asked = Math.Clamp(request.Needed.Most, request.Quorums.Reads, request.Quorums.Copies);
        var reading = await reader.ReadAsync(cluster, key, asked, request.Sloppy, deadline, CancellationToken.None);
        if (reading.Container is null && await reader.GiveUpAsync(cluster, key, deadline))
        {
            reading = await reader.ReadAsync(cluster, key, asked, request.Sloppy, deadline, CancellationToken.None);
        }

        if (reading.Container is not { } current)
        {
            return await learner.IsOvertakenAsync(reading.Newer, deadline)
                ? WriteAttempt.StartAgain
                : reading.Transient
                    ?? new WriteOutcome.NotDone(
                        NotDoneReason.Unavailable,
                        $"A delete without a context removes what R = {asked} owners hold now, and {reading.Answers} answered. {reading.Detail}"
                    );
        }

        if (ProvesAbsence(cluster, current))
        {
            // W owners say that there is nothing. That is as good as a tombstone at each of them, and leaves none.
            var durability = request.Options.Durability ?? limits.Durability;
            return new WriteOutcome.Done(cluster.TokenOf(request.Slot, current.Context), reading.Answers, durability);
        }

        return await WriteOverAsync(request, current.Context);
    }

    // Reads the current versions, then writes once. An owner's reply must not widen what the write replaces, since others may have read it
    // and built on it by then.
    private async ValueTask<WriteAttempt> ReplaceAsync(CoordinatedWrite request, VersionVector seen)
    {
        var cluster = request.Cluster;
        var value = request.Value;
        var covering = Math.Min(
            value is null ? Math.Max(request.Quorums.Covering, request.Needed.Most) : request.Quorums.Covering,
            request.Quorums.Copies
        );
        var reading = await reader.AskAsync(cluster, request.Key, covering, request.Sloppy, request.Deadline);
        if (await learner.IsOvertakenAsync(reading.Newer, request.Deadline))
        {
            return WriteAttempt.StartAgain;
        }

        var held = reading.Container!;
        if (request.Options.RequestId is { } id && Presentation.WrittenBy(id, held) is not null)
        {
            // This is a retry of a stored write, perhaps through another owner. It must not replace siblings that have arrived since.
            return await WriteOverAsync(request, seen);
        }

        if (value is null && reading.IsPartial)
        {
            return Refusals.LateValue;
        }

        if (value is null && ProvesAbsence(cluster, held) && reading.Answers >= covering)
        {
            return new WriteOutcome.Done(
                cluster.TokenOf(request.Slot, held.Context),
                reading.Answers,
                request.Options.Durability ?? limits.Durability
            );
        }

        return await spreader.SpreadAsync(
            request,
            new ClientWrite(value, seen.Join(held.Context), Coverage.Held, request.Options.RequestId, default)
        );
    }

    // True if a delete needs no tombstone, given what a quorum holds. A region may lack a write of the voters (regions.md, rule 3).
    private static bool ProvesAbsence(ClusterSnapshot cluster, Container held) => held.IsEmpty && cluster.View != OwnerView.Fallback;

    private string? ReadToken(ClusterSnapshot cluster, Slot slot, ContextToken token, out VersionVector seen)
    {
        _ = CausalContext.TryParse(token.Text, cluster.ClusterId, slot, out var context, out var problem);
        seen = context.Seen;
        return problem
            ?? (
                seen.Floor <= replica.Clock
                    ? null
                    : $"The context was made at {seen.Floor.Physical}, which is in the future by this node's clock. Synchronize the cluster's clocks, or send a context that this cluster returned."
            );
    }
}
