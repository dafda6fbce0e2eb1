using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// Coordinates requests for keys that this node owns (Dynamo §4.5): reads from R owners, writes to W. Other members stand in for owners
/// that cannot be reached (§4.6). If no owner can be reached, this node coordinates as a stand-in itself. The caller has checked all
/// options except those that depend on the key's owners.
/// </summary>
internal sealed partial class Coordinator(CoordinationParts parts)
{
    private readonly QuorumReader _reader = new(parts);

    private SingleWrites Singles => field ??= new SingleWrites(parts, this);

    /// <summary>The reader of keys by quorums.</summary>
    public QuorumReader Reader => _reader;

    /// <summary>Reads a key. If its slot changes meanwhile, the read starts again under the newer topology.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<ReadOutcome> ReadAsync(
        ClusterSnapshot cluster,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var slot = Slot.Of(key);
        while (true)
        {
            var quorums = cluster.Ring.QuorumsOf(slot);
            var needed = options.R ?? quorums.Reads;
            if (Quorum(needed, "R", quorums, cluster) is { } problem)
            {
                return new ReadOutcome.Invalid(problem);
            }

            // Once the owners have answered, a round may extend the expiry of the value that they have shown.
            DateTimeOffset? asked = options.IsOrdered ? parts.Time.GetUtcNow() : null;
            var reading = options.IsOrdered
                ? await _reader.ReadInOrderAsync(cluster, key, needed, options.Sloppy ?? true, deadline, cancellationToken)
                : await _reader.ReadAsync(cluster, key, needed, options.Sloppy ?? true, deadline, cancellationToken);
            if (reading.Container is { } container)
            {
                return Shown(cluster, key, container, options, reading.StandIns, asked);
            }

            if (!reading.Newer.IsThere || await parts.LearnAsync(reading.Newer, deadline) is not { } newer)
            {
                return reading.Failure(needed);
            }

            cluster = cluster.ContinueIn(newer, key);
            if (options.IsOrdered && !cluster.UsesHolds)
            {
                options = options with { IsOrdered = false };
            }
        }
    }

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
        // Step 3 of a PUT (plain-requests.md): some writes ask the owners first.
        var slot = Slot.Of(key);
        if (Check(cluster, slot, options, out var seen, out _) is { } refused)
        {
            return refused;
        }

        var quorums = cluster.Ring.QuorumsOf(slot);
        var needed = OwnersNeeded.Of(cluster, slot, options.W);
        var sloppy = IsSloppy(options);
        var policy = cluster.Topology.PolicyFor(key);

        // Under the Replace policy, a last-write-wins write replaces all values, or readers of siblings would still see the earlier ones.
        // With a context it replaces only the versions in that context, so that retrying an unknown write cannot erase newer data.
        var isLastWrite =
            (options.Policy ?? policy) == ConflictPolicy.LastWriteWins && (policy != ConflictPolicy.Replace || options.Context is null);
        var replaces = isLastWrite
            ? policy == ConflictPolicy.Replace
            : (options.Policy ?? policy) == ConflictPolicy.Replace && options.Context is null;
        var request = new CoordinatedWrite(cluster, key, slot, value, options, needed, quorums, sloppy, deadline) { Replaces = replaces };

        var order = isLastWrite && PlainOrder.AppliesTo(cluster, slot, key) ? options.Order : WriteOrder.None;
        if (order != WriteOrder.None && options.W is null && parts.Fitness.MustWriteAtLeader(slot))
        {
            return Refusals.Held;
        }

        // A batch uses the key's policy to decide what a write replaces.
        if (
            (!replaces || policy == ConflictPolicy.Replace)
            && await Singles.TryAsync(
                cluster,
                key,
                value,
                seen,
                isLastWrite || replaces ? Coverage.All : Coverage.Seen,
                options,
                order,
                deadline
            )
                is { } batched
        )
        {
            return batched;
        }

        if (order != WriteOrder.None)
        {
            if (LeavesNotices(request))
            {
                return await WriteInOrderAsync(request, seen);
            }

            parts.Counters.CountFallback();
        }

        if (request.Replaces)
        {
            return await ReplaceAsync(request, seen);
        }

        if (isLastWrite && cluster.Topology.Policies.For(key) == ConflictPolicy.Counters)
        {
            return await ResetAsync(request, seen);
        }

        if (value is null && options.Context is null && !isLastWrite)
        {
            var asked = Math.Clamp(needed.Most, quorums.Reads, quorums.Copies);
            var reading = await _reader.ReadAsync(cluster, key, asked, sloppy, deadline, CancellationToken.None);
            if (reading.Container is null && await _reader.GiveUpAsync(cluster, key, deadline))
            {
                reading = await _reader.ReadAsync(cluster, key, asked, sloppy, deadline, CancellationToken.None);
            }

            if (reading.Container is not { } current)
            {
                return await IsOvertakenAsync(reading.Newer, deadline)
                    ? WriteAttempt.StartAgain
                    : reading.Transient
                        ?? new WriteOutcome.NotDone(
                            NotDoneReason.Unavailable,
                            $"A delete without a context removes what R = {asked} owners hold now, and {reading.Answers} answered. {reading.Detail}"
                        );
            }

            seen = current.Context;
            if (ProvesAbsence(cluster, current))
            {
                // W owners say that there is nothing. That is as good as a tombstone at each of them, and leaves none.
                return new WriteOutcome.Done(Token(cluster, slot, seen), reading.Answers, options.Durability ?? parts.Limits.Durability);
            }
        }

        var write = new ClientWrite(value, seen, isLastWrite ? Coverage.All : Coverage.Seen, options.RequestId, default);
        var covering = AskedBefore(quorums, options.W);
        var isMoving = cluster.PositionOfSelf(slot) >= 0 && cluster.PositionToRead(slot) < 0; // its own copy then counts as no answer
        if (isLastWrite && covering == 1 && !isMoving)
        {
            // A stand-in does not know what the owners hold. An owner that turns out to be reachable may report a higher dot.
            request = request with { MayBeOutdone = cluster.PositionToRead(slot) < 0 };
        }
        else if (isLastWrite)
        {
            var last = await new LastWriteQuestion(parts, cluster, key, covering, deadline).AskAsync();
            if (await IsOvertakenAsync(last.Newer, deadline))
            {
                return WriteAttempt.StartAgain;
            }

            write = write with { Last = last.Last };
            request = request with { MayBeOutdone = !last.IsCovering };
        }

        return await SpreadAsync(request, write);
    }

    /// <summary>
    /// Returns the outcome of a write whose W or contexts are invalid, or for which too few members can be reached; null if it may begin.
    /// <paramref name="seen"/>: the versions of its context. <paramref name="since"/>: those of <see cref="Precondition.Unchanged"/>.
    /// </summary>
    public WriteOutcome? Check(ClusterSnapshot cluster, Slot slot, WriteOptions options, out VersionVector seen, out VersionVector since)
    {
        seen = default;
        since = default;
        var quorums = cluster.Ring.QuorumsOf(slot);
        var problem = Quorum(options.W ?? quorums.Writes, "W", quorums, cluster)
            ?? (options.Context is { } token ? ReadToken(cluster, slot, token, out seen) : null)
            ?? (options.Precondition is Precondition.Unchanged unchanged ? ReadToken(cluster, slot, unchanged.Since, out since) : null);
        return problem is not null
            ? new WriteOutcome.Invalid(problem)
            : parts.TooFew(cluster, slot, OwnersNeeded.Of(cluster, slot, options.W), sloppy: IsSloppy(options) && !options.DependsOnValue);
    }

    // Reads the current versions, then writes once. An owner's reply must not widen what the write replaces, since others may have read it
    // and built on it by then.
    private async ValueTask<WriteAttempt> ReplaceAsync(CoordinatedWrite request, VersionVector seen, Dot last = default)
    {
        var cluster = request.Cluster;
        var value = request.Value;
        var covering = Math.Min(
            value is null ? Math.Max(request.Quorums.Covering, request.Needed.Most) : request.Quorums.Covering,
            request.Quorums.Copies
        );
        var reading = await _reader.AskAsync(cluster, request.Key, covering, request.Sloppy, request.Deadline);
        if (await IsOvertakenAsync(reading.Newer, request.Deadline))
        {
            return WriteAttempt.StartAgain;
        }

        var held = reading.Container!;
        if (request.Options.RequestId is { } id && Presentation.WrittenBy(id, held) is not null)
        {
            // This is a retry of a stored write, perhaps through another owner. It must not replace siblings that have arrived since.
            return await SpreadAsync(request, new ClientWrite(value, seen, Coverage.Seen, id, default));
        }

        if (value is null && reading.IsPartial)
        {
            return Refusals.LateValue;
        }

        if (value is null && ProvesAbsence(cluster, held) && reading.Answers >= covering)
        {
            return new WriteOutcome.Done(
                Token(cluster, request.Slot, held.Context),
                reading.Answers,
                request.Options.Durability ?? parts.Limits.Durability
            );
        }

        return await SpreadAsync(
            request,
            new ClientWrite(value, seen.Join(held.Context), Coverage.Held, request.Options.RequestId, default) { Last = last }
        );
    }

    /// <summary>True if this node's store accepts such a write now. A full store accepts deletes, so that it can be emptied.</summary>
    public bool CanStore(Value? value)
    {
        var writable = parts.Store.Writable;
        return (writable == StoreWrite.Done || (writable == StoreWrite.Full && value is null));
    }

    /// <summary>Returns the end of a round's write that this node has refused.</summary>
    public WriteAttempt OutcomeOf(in LocalWrite refused) =>
        refused.Refusal is CopyRefusal.Overtaken or CopyRefusal.Changed ? WriteAttempt.StartAgain : Refused(refused, refused.Stored.Result);

    /// <summary>Returns the outcome of a write that no owner's store would accept.</summary>
    public WriteOutcome.NotDone Unwritable() =>
        new(ReasonOf(parts.Store.State.Writable), parts.Store.State.Problem ?? "No owner of the key could coordinate the write.");

    /// <summary>Returns the lengths of the queues of coordinated requests.</summary>
    public IEnumerable<QueueReading> Queues() =>
        [new("keys being healed", _reader.Healing, null), .. parts.Hints.Queues, .. parts.HintStore.Queues()];

    // True if a delete needs no tombstone, given what a quorum holds. A region may lack a write of the voters (regions.md, rule 3).
    private static bool ProvesAbsence(ClusterSnapshot cluster, Container held) => held.IsEmpty && cluster.View != OwnerView.Fallback;

    private static bool IsSloppy(WriteOptions options) => options is { Sloppy: not false, Order: not WriteOrder.Required };

    // The number of owners that a last-write-wins write asks for the key's highest dot.
    private static int AskedBefore(Quorums quorums, int? w) => Math.Max(quorums.Overlap ? quorums.Covering : 1, w ?? quorums.Writes);

    /// <summary>True if this node has learned a newer topology, so that the request must restart.</summary>
    public async ValueTask<bool> IsOvertakenAsync(Newer newer, Deadline deadline) =>
        newer.IsThere && await parts.LearnAsync(newer, deadline) is not null;

    private ReadOutcome Shown(
        ClusterSnapshot cluster,
        Key key,
        Container container,
        ReadOptions options,
        int standIns,
        DateTimeOffset? at = null
    )
    {
        var policy = options.Policy ?? cluster.Topology.PolicyFor(key);
        var now = UnixTime.From(at ?? parts.Time.GetUtcNow());
        var version = options.IsOrdered ? container.Digest : 0;
        if (Presentation.HeadOf(container, now) is not null)
        {
            return new ReadOutcome.Invalid(Presentation.HoldsCollection) { StandIns = standIns, Version = version };
        }

        var values = Presentation.Values(container, policy, now);
        var context = options.OmitsContext ? default(ContextToken?) : Token(cluster, Slot.Of(key), container.Context);
        return values.Length > 0
            ? new ReadOutcome.Found(values, context.GetValueOrDefault()) { StandIns = standIns, Version = version }
            : new ReadOutcome.NotFound(context) { StandIns = standIns, Version = version };
    }

    private static string? Quorum(int asked, string name, Quorums quorums, ClusterSnapshot cluster)
    {
        if (asked >= 1 && asked <= quorums.Copies)
        {
            return null;
        }

        var kept =
            quorums.Copies < cluster.Topology.Quorums.Copies
                ? $"the cluster has {quorums.Copies} member{(quorums.Copies == 1 ? "" : "s")} and therefore keeps {quorums.Copies} {(quorums.Copies == 1 ? "copy" : "copies")} instead of {cluster.Topology.Quorums.Copies}"
                : $"the cluster keeps {quorums.Copies} {(quorums.Copies == 1 ? "copy" : "copies")}";
        return $"{name} = {asked} is not possible: {kept}. Ask for 1 to {quorums.Copies}.";
    }

    private string? ReadToken(ClusterSnapshot cluster, Slot slot, ContextToken token, out VersionVector seen)
    {
        _ = CausalContext.TryParse(token.Text, cluster.ClusterId, slot, out var context, out var problem);
        seen = context.Seen;
        return problem
            ?? (
                seen.Floor <= parts.Replica.Clock
                    ? null
                    : $"The context was made at {seen.Floor.Physical}, which is in the future by this node's clock. Synchronize the cluster's clocks, or send a context that this cluster returned."
            );
    }

    /// <summary>Encodes a context as a token for clients.</summary>
    public static ContextToken Token(ClusterSnapshot cluster, Slot slot, VersionVector seen) =>
        new(new CausalContext(slot, seen).ToToken(cluster.ClusterId));

    private readonly record struct CoordinatedWrite(
        ClusterSnapshot Cluster,
        Key Key,
        Slot Slot,
        Value? Value,
        WriteOptions Options,
        OwnersNeeded Needed,
        Quorums Quorums,
        bool Sloppy,
        Deadline Deadline
    )
    {
        /// <summary>
        /// True for a last write if too few owners could be asked beforehand. One of them may then hold a higher dot of an acknowledged
        /// write, and has to say so when it stores this one.
        /// </summary>
        public bool MayBeOutdone { get; init; }

        /// <summary>True if the write first reads the versions that it replaces (<see cref="ConflictPolicy.Replace"/>).</summary>
        public bool Replaces { get; init; }

        /// <summary>True if the write depends on what its leader has read.</summary>
        public bool IsAtomic { get; init; }

        /// <summary>The notices of a write that respects holds; null for any other.</summary>
        public OrderedWrite? Ordered { get; init; }
    }
}
