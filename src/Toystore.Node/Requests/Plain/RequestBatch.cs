using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// Plain last-write-wins reads and writes that run together on the thread that received them. A request can join if it has to consult at
/// most two owners first. Writes of keys that this node does not own are forwarded to an owner, which batches them in turn. All other
/// requests go through the <c>Router</c>.
/// </summary>
/// <remarks>
/// The caller adds its requests, and then promptly calls <see cref="EndAsync(Deadline?)"/>, because the timeout starts with the first one.
/// A read does not show the writes of its own batch, so the caller ends the batch before it reads a key that the batch writes.
/// </remarks>
internal sealed partial class RequestBatch(RequestBatchServices services, WriteDurability? durability = null)
{
    /// <summary>The size of the largest value that a batch writes, in bytes. Larger ones would hold up the others.</summary>
    public const int ValueBytesMax = WriteGroup.ValueBytesMax;

    /// <summary>The size of the largest value that an owner sends in a batch, in bytes. Larger ones would hold up the others.</summary>
    public const int SentValueBytesMax = 1024;

    private const int NoQuestion = -1;
    private const int ReadsAfterRefusal = 200; // reads that skip batching after an owner could not answer one from memory

    private static readonly WriteOutcome TooLate = Refusals.Transient("The node could not begin in time; nothing was written.");

    private readonly List<PlainRead> _reads = [];
    private readonly List<WritePlace> _places = []; // for each write
    private readonly BatchedWrites _writes = new(services.BatchedWritesServices, durability ?? services.Limits.Durability);
    private readonly GatheredGets _gets = new();
    private BatchCalls? _questions; // requests for other owners' digests, values or last writes; null if there are none
    private BatchCalls? _forwarded; // writes to keys of which this node has no copy
    private readonly Reach.OfBatch _reach = new(services.Peers);
    private ClusterSnapshot? _cluster; // null before the first request
    private WriteAttempt _attemptOfAll; // the result of every write, if the batch was too late to begin
    private UnixTime _now;
    private bool _usesHolds;
    private long _forwardedBytes;
    private int _readsToSkip;
    private int _lastQuestionCount; // in the last batch

    /// <summary>True if the requests have been routed here, by this node or another, and are not sent on.</summary>
    public bool IsRouted { get; init; }

    /// <summary>The way to the log's leader, which reads global keys; null if the cluster has no log.</summary>
    public IWays? Ways { get; init; }

    /// <summary>True if the requests that have joined are for local keys.</summary>
    public bool IsLocal { get; private set; }

    /// <summary>The timestamp at which the first request joined.</summary>
    public long Began { get; private set; }

    /// <summary>
    /// The observer of this node's requests. The caller keeps sampled requests out of the batch, and records the others: only it knows
    /// which results it uses, and which requests it repeats in another way.
    /// </summary>
    public RequestObserver Observer => services.Observer;

    /// <summary>The length of the values to be written, in bytes.</summary>
    public long Bytes => _writes.Bytes + _forwardedBytes;

    /// <summary>True if the batch belongs to the node with this replica, and can be used again.</summary>
    public bool IsOf(Replica replica) => ReferenceEquals(services.Replica, replica);

    /// <summary>
    /// Begins a read. If the value is here, it is copied to the caller's buffer, and <paramref name="value"/> is that part of it. Returns
    /// what was found.
    /// </summary>
    public BatchRead TryRead(Key key, Span<byte> buffer, out Range value)
    {
        value = default;
        if (Ways is not null && Begins(key) && !IsLocal)
        {
            _gets.Add(key);
            return BatchRead.Awaited;
        }

        if (!Takes(key, out var slot))
        {
            return Decline(BatchRead.NotTaken);
        }

        if (!_cluster!.Owns(slot))
        {
            return TryAskForValue(key, slot) ? BatchRead.Awaited : Decline(BatchRead.NotTaken);
        }

        var needed = _cluster.Ring.QuorumsOf(slot).Reads;
        var watch = services.Replica.Holds.Watch(slot);
        if (
            needed > 2
            || !services.Replica.TryReadLastValue(new StoreKey(StoreArea.Data, slot, key), _now, buffer, out var shown, out var digest)
            || !services.Cluster.IsSince(slot, services.Cluster.SinceUnder(_cluster, slot))
            || (_usesHolds && services.Replica.Holds.StateSince(new StoreKey(StoreArea.Data, slot, key), watch) != HoldState.Free)
            || !MayAsk(needed, slot, needed < 2 ? key : Key.From(key.Span.ToArray()), wantsDigest: true, out var question)
        )
        {
            return Decline(BatchRead.NotTaken);
        }

        _reads.Add(new PlainRead(question, digest));
        value = shown.GetValueOrDefault();
        return shown is null ? BatchRead.Absent : BatchRead.Found;
    }

    /// <summary>
    /// Prepares a write, which may still fail in <see cref="EndAsync(Deadline?)"/>. The key is copied; the value must stay as it is until
    /// the batch has ended. Returns false if the key has to be written outside the batch. <paramref name="details"/>: only for a batch that
    /// <see cref="IsRouted"/>. <paramref name="order"/>: null for a write of this node's Redis clients.
    /// </summary>
    public bool TryWrite(
        Key key,
        ReadOnlyMemory<byte> value,
        DateTimeOffset? expiresAt = null,
        WriteDetails? details = null,
        WriteOrder? order = null
    )
    {
        if (value.Length > Math.Min(ValueBytesMax, services.Limits.ValueBytesMax) || !Takes(key, out var slot))
        {
            return Decline(false);
        }

        // The write of a counter has to read its shares first.
        var policy = _cluster!.Topology.Policies.For(key);
        if (policy == ConflictPolicy.Counters)
        {
            return Decline(false);
        }

        key = Key.From(key.Span.ToArray());
        order ??= _cluster.RefusesWithoutMajority ? WriteOrder.Required : WriteOrder.Preferred;
        if (!_cluster.Owns(slot))
        {
            return TryForward(key, slot, new Value(value.ToArray(), null, expiresAt), order.Value) || Decline(false);
        }

        var write = new PlainWrite(value, expiresAt is { } at ? UnixTime.From(at) : null) { Details = details };
        return TryWriteHere(new StoreKey(StoreArea.Data, slot, key), write, policy, order.Value) || Decline(false);
    }

    /// <summary>
    /// Ends the batch. Completes when its outcomes are known, or when the time of a request is up; ask for each with
    /// <see cref="AttemptOf"/> and <see cref="IsConfirmed"/>. <paramref name="within"/>: the sender's deadline; null for the default
    /// timeout, counted from the first request.
    /// </summary>
    public ValueTask EndAsync(Deadline? within = null)
    {
        if (_cluster is not { } cluster)
        {
            return default;
        }

        _cluster = null;
        var deadline = within
            ?? Deadline.After(services.Limits.TimeoutOf(_writes.Bytes) - services.Time.GetElapsedTime(Began), services.Time);
        if ((within is not null || _places.Count > 0) && deadline.HasPassed(services.Time))
        {
            // The client may have given up and written the key again, so its writes are not retried outside the batch either.
            _attemptOfAll = within is null ? TooLate : WriteAttempt.StartAgain;
            _places.Clear();
            return default;
        }

        return _gets.Count > 0 ? _gets.RunAsync(Ways!, deadline)
            : NeedsOthers ? EndAsync(cluster, deadline)
            : _writes.EndHereAsync(cluster, deadline);
    }

    /// <summary>
    /// Returns the result of a write by its index, after the batch has ended. A write that <see cref="WriteAttempt.StartsAgain"/> does so
    /// outside the batch.
    /// </summary>
    public WriteAttempt AttemptOf(int write)
    {
        if (_places.Count == 0)
        {
            return _attemptOfAll;
        }

        var place = _places[write];
        return place.IsForwarded ? AttemptOfForwarded(_forwarded![place.Index]) : _writes[place.Index];
    }

    /// <summary>
    /// True if the read with this index is valid, after the batch has ended: either it needs no confirmation, or another owner has a
    /// complete, identical copy. Otherwise the caller must retry it outside the batch.
    /// </summary>
    public bool IsConfirmed(int read)
    {
        if (_gets.Count > 0)
        {
            return _gets.IsRead(read);
        }

        var (question, digest) = _reads[read];
        var value = _reads[read].Value;
        if (value != NoQuestion)
        {
            if (_questions![value].Reply is not PeerReply.HeldValue shown || !IsFree(shown))
            {
                return false;
            }

            digest = shown.Digest;
        }

        return question == NoQuestion
            || (_questions!.Confirms(question, digest) && _questions[question].Reply is PeerReply.HeldDigest held && IsFree(held));
    }

    /// <summary>Returns the digest of the versions that a confirmed read has found.</summary>
    public ulong VersionOf(int read) =>
        _reads[read].Value == NoQuestion ? _reads[read].Digest : ((PeerReply.HeldValue)_questions![_reads[read].Value].Reply!).Digest;

    /// <summary>
    /// Returns true if the read with this index fetched its value from another owner. <paramref name="value"/> is valid only if the read is
    /// confirmed, and is null if the key has no value.
    /// </summary>
    public bool TryValueOf(int read, out ReadOnlyMemory<byte>? value)
    {
        if (_gets.Count > 0)
        {
            value = _gets.ValueOf(read);
            return true;
        }

        var question = _reads[read].Value;
        value = question >= 0 ? (_questions![question].Reply as PeerReply.HeldValue)?.Value : null;
        return question >= 0;
    }

    /// <summary>True if some values were <see cref="BatchRead.Awaited"/>.</summary>
    public bool AwaitsValues { get; private set; }

    /// <summary>True if other owners have to take part. Nothing has been asked or done before the batch is ended.</summary>
    public bool NeedsOthers => _gets.Count > 0 || _questions is not null || _forwarded is not null || _writes.HaveOtherOwners;

    /// <summary>Makes the batch ready for other requests.</summary>
    public void Clear()
    {
        if (AwaitsValues && _reads.Exists(read => read.Value >= 0 && _questions![read.Value].Reply is PeerReply.Failed))
        {
            _readsToSkip = ReadsAfterRefusal;
        }

        _lastQuestionCount = _questions?.Count ?? 0;
        _cluster = null;
        _questions = null;
        _forwarded = null;
        AwaitsValues = false;
        _forwardedBytes = 0;
        _gets.Clear();
        _reads.Clear();
        _places.Clear();
        _writes.Clear();
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask EndAsync(ClusterSnapshot cluster, Deadline deadline)
    {
        _forwarded?.Send(deadline);
        if (_questions is { } questions)
        {
            questions.Send(deadline);
            await questions.UntilAsync(Deadline.After(services.Hedges.In(cluster).BatchTimeout, services.Time));
        }

        if (_writes.HaveOtherOwners)
        {
            await _writes.EndAsync(cluster, _questions, Began, deadline);
        }
        else
        {
            await _writes.EndHereAsync(cluster, deadline);
        }

        await (_forwarded?.UntilAsync(deadline) ?? default);
    }

    private static WriteAttempt AttemptOfForwarded(in BatchCalls.Call call) =>
        call.Reply switch
        {
            PeerReply.Written { Outcome: not WriteOutcome.NotDone and var outcome } => outcome,
            PeerReply.Written or PeerReply.Unreachable or PeerReply.StaleEpoch or PeerReply.Overloaded => WriteAttempt.StartAgain,
            var reply => new WriteOutcome.Unknown(
                0,
                0,
                $"{call.To} was asked to coordinate it: {(reply as PeerReply.Lost)?.Detail ?? (reply as PeerReply.Failed)?.Detail ?? "it did not answer in time"}"
            ),
        };

    private bool IsFree(PeerReply.OfCopy copy) => copy.Hold == HoldState.Free || !_usesHolds;

    // Turns a request away. An empty batch drops its snapshot, so that the next request uses the current topology.
    private T Decline<T>(T refusal)
    {
        if (_gets.Count + _reads.Count + _places.Count == 0)
        {
            _cluster = null;
        }

        return refusal;
    }

    // Asks another owner for its digest or its last write, unless this node alone makes up the `needed` owners. Returns false if none is
    // likely to answer. The key is not copied.
    private bool MayAsk(int needed, Slot slot, Key key, bool wantsDigest, out int number, ulong notice = 0)
    {
        number = NoQuestion;
        if (needed < 2)
        {
            return true;
        }

        var asked = _cluster!.RemovedOf(slot);
        asked.Add(_cluster.PositionToRead(slot));
        if (!TryPick(slot, ref asked, _questions, out var owner))
        {
            return false;
        }

        _questions ??= new BatchCalls(services.BatchCallsServices, _cluster, _lastQuestionCount);
        number = _questions.Add(
            owner,
            slot,
            wantsDigest ? new PeerRequest.ReadDigest(key) : new PeerRequest.ReadLast(key) { Notice = notice }
        );
        return true;
    }

    // Fetches a key that this node does not own from one owner, and its digest from a second one if R is 2.
    private bool TryAskForValue(Key key, Slot slot)
    {
        var needed = _cluster!.Ring.QuorumsOf(slot).Reads;
        var asked = _cluster.RemovedOf(slot);
        var other = default(NodeId);
        if (_readsToSkip > 0)
        {
            _readsToSkip--;
            return false;
        }

        if (
            needed > 2
            || !TryPick(slot, ref asked, _questions, out var owner)
            || (needed == 2 && !TryPick(slot, ref asked, _questions, out other))
        )
        {
            return false;
        }

        key = Key.From(key.Span.ToArray());
        _questions ??= new BatchCalls(services.BatchCallsServices, _cluster, _lastQuestionCount);
        var value = _questions.Add(owner, slot, new PeerRequest.ReadValue(key));
        var digest = needed == 2 ? _questions.Add(other, slot, new PeerRequest.ReadDigest(key)) : NoQuestion;
        _reads.Add(new PlainRead(digest, 0) { Value = value });
        AwaitsValues = true;
        return true;
    }

    private bool TryWriteHere(in StoreKey place, in PlainWrite write, ConflictPolicy policy, WriteOrder order)
    {
        var slot = place.Slot;
        var notice = order != WriteOrder.None && PlainOrder.AppliesTo(_cluster!, slot) ? _writes.NextNotice() : 0;
        if (notice != 0 && MustGoToLeader(place))
        {
            return false;
        }

        // Unreplicated and replicated writes finish differently, so they cannot share a batch.
        var quorums = _cluster!.Ring.QuorumsOf(slot);
        var hasOtherOwners = quorums.Copies > 1;
        if ((_writes.Count > 0 && _writes.HaveOtherOwners != hasOtherOwners) || (hasOtherOwners && !CanReplicate(slot, write)))
        {
            return false;
        }

        // A write that replaces only what its client has seen need not know what other owners hold.
        var replacesAll = write.Details?.Covers != Coverage.Seen;
        var replaces = replacesAll && policy == ConflictPolicy.Replace;
        var asked =
            hasOtherOwners && replacesAll ? RequestQuorums.AskedBeforePlain(quorums, replaces, write.Details is { IsDelete: true }) : 1;
        if (asked > 2 || !MayAsk(asked, slot, place.Key, wantsDigest: replaces && notice == 0, out var question, notice))
        {
            return false;
        }

        _places.Add(new WritePlace(_writes.Count, IsForwarded: false));
        _writes.Add(place, write, replaces, question, hasOtherOwners, order, notice);
        return true;
    }

    private bool MustGoToLeader(in StoreKey place) =>
        services.Replica.Holds.StateOf(place) != HoldState.Free || services.Fitness.MustWriteAtLeader(place.Slot);

    private bool TryForward(Key key, Slot slot, Value value, WriteOrder order)
    {
        var asked = _cluster!.RemovedOf(slot);
        if (IsRouted || services.Reach.SkipsVoters(_cluster, slot) || !TryPick(slot, ref asked, _forwarded, out var owner))
        {
            return false;
        }

        if (order == WriteOrder.Preferred && _usesHolds && _reach.HasWriters(_cluster, slot))
        {
            order = WriteOrder.Expected;
        }

        _forwarded ??= new BatchCalls(services.BatchCallsServices, _cluster);
        _forwardedBytes += value.Bytes.Length;
        _places.Add(new WritePlace(_forwarded.Count, IsForwarded: true));
        _forwarded.Add(owner, slot, new PeerRequest.CoordinateWrite(key, value, PeerRequest.CoordinateWrite.PlainIn(order)));
        return true;
    }

    private bool TryPick(Slot slot, ref OwnerSet asked, BatchCalls? calls, out NodeId node) =>
        BatchCalls.TryPick(services.BatchCallsServices, calls, _cluster!.Ring.Owners(slot), ref asked, out node);

    private bool CanReplicate(Slot slot, in PlainWrite write)
    {
        // This node's copy counts as one answer about the last write, which is valid only if the node has lost no data of the slot.
        if (services.Replica.Known?.Knows(slot) == false || !_reach.CanReplicate(_cluster!, slot) || _cluster!.PositionToRead(slot) < 0)
        {
            return false;
        }

        // If the store refused a write that was already sent, this node would have to switch actors. The router finds another coordinator.
        return _writes.Count > 0 || services.StoreRefusals.CanStore(write.Details is { IsDelete: true } ? null : new Value(write.Value));
    }

    // The index of a write in _forwarded, or else in _writes.
    private readonly record struct WritePlace(int Index, bool IsForwarded);

    // A batched read. Question is the index of the request that confirms it, or NoQuestion.
    private readonly record struct PlainRead(int Question, ulong Digest)
    {
        /// <summary>The number of the question for the value; <see cref="NoQuestion"/> if it was here.</summary>
        public int Value { get; init; } = NoQuestion;
    }

    // True if a key may join, and its slot is not about to move.
    private bool Takes(Key key, out Slot slot)
    {
        slot = Slot.Of(key);
        return Begins(key) && _cluster!.Ring.IsSettled(slot);
    }

    // True if nothing keeps this node from answering for a key now. The first key picks the view.
    private bool Begins(Key key)
    {
        if (ElementKeys.Has(key.Span))
        {
            return false;
        }

        if (_cluster is null)
        {
            if (services.Serving.Doubt is not null || services.DiskCheck.IsUnverified)
            {
                return false;
            }

            _cluster = services.Cluster.Now.For(key);
            _usesHolds = _cluster.UsesHolds;
            IsLocal = _cluster.View == OwnerView.Local;
            _reach.Clear();
            Began = services.Time.GetTimestamp();
            _now = UnixTime.From(services.Time.GetUtcNow());
        }

        return _cluster.For(key) == _cluster;
    }
}

/// <summary>The results of beginning a read in a <see cref="RequestBatch"/>.</summary>
internal enum BatchRead
{
    /// <summary>The key has to be read outside the batch.</summary>
    NotTaken,

    /// <summary>This node's copy shows a value.</summary>
    Found,

    /// <summary>This node's copy shows no value.</summary>
    Absent,

    /// <summary>Another owner is asked for the value (<see cref="RequestBatch.TryValueOf"/>).</summary>
    Awaited,
}

/// <summary>The services that every <see cref="RequestBatch"/> of a node uses.</summary>
internal sealed record RequestBatchServices(
    CurrentCluster Cluster,
    NodeRandom Random,
    IPeers Peers,
    Replica Replica,
    DiskCheck DiskCheck,
    Hedges Hedges,
    LeaderFitness Fitness,
    RequestObserver Observer,
    ServingState Serving,
    Reach Reach,
    StoreRefusals StoreRefusals,
    BatchCallsServices BatchCallsServices,
    BatchedWritesServices BatchedWritesServices,
    NodeLimits Limits,
    TimeProvider Time
);
