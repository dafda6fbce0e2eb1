using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// Plain reads and writes that a client has sent together, carried out as one step on the thread that received them, where the last write
/// wins. It takes requests that two owners at most have to be asked about first. Writes to keys of which this node has no copy go to one of
/// their owners, which makes a batch of them. Whatever it does not take goes through <see cref="Router"/>.
/// </summary>
/// <remarks>
/// The caller adds request after request, and then calls <see cref="EndAsync(Deadline?)"/>, before it awaits anything else. A read does not
/// show the writes of its own batch, so the caller ends the batch before it uses a key again that the batch writes.
/// </remarks>
internal sealed class RequestBatch(CoordinationParts parts, Coordinator coordinator, RequestMetrics? metrics)
{
    /// <summary>The size of the largest value that a batch writes, in bytes. Larger ones would hold up the others.</summary>
    public const int ValueBytesMax = 4 * 1024;

    /// <summary>The size of the largest value that an owner sends in a batch, in bytes. Larger ones would hold up the others.</summary>
    public const int SentValueBytesMax = 1024;

    /// <summary>The length of a value that another owner is asked for: see <see cref="TryValueOf"/>.</summary>
    public const int Awaited = -2;

    private const int NoQuestion = -1;
    private const int Patience = 4; // times the usual latency of an answer
    private const int ReadsAfterRefusal = 200; // that are not asked for in a batch, after an owner could not answer one from memory

    private readonly List<PlainRead> _reads = [];
    private readonly List<int> _places = []; // of the writes: the number in _writes, or the complement of that in _forwarded
    private readonly BatchedWrites _writes = new(parts, coordinator);
    private BatchCalls? _questions; // null if no other owner has to be asked first
    private BatchCalls? _forwarded; // writes to keys of which this node has no copy
    private readonly List<(NodeId Node, bool IsUp)> _peers = []; // as they were when the batch began
    private ClusterSnapshot? _cluster; // null before the first request
    private long _began;
    private UnixTime _now;
    private int _readsToSkip;
    private int _questionsBefore; // in the last batch

    /// <summary>
    /// True if the requests are those of another node's clients: they are counted there, and are not sent on to a third node.
    /// </summary>
    public bool IsOfOthers { get; init; }

    /// <summary>True if the batch belongs to the node with these parts, and can be used again.</summary>
    public bool IsOf(CoordinationParts others) => ReferenceEquals(parts, others);

    /// <summary>
    /// Copies the value of a key to the caller's buffer. <paramref name="length"/>: the length of the value, -1 if there is none, <see
    /// cref="Awaited"/> if it is not here. Returns false if the key has to be read in another way.
    /// </summary>
    public bool TryRead(Key key, Span<byte> into, out int length)
    {
        length = -1;
        if (!Takes(key, out var slot))
        {
            return Leave();
        }

        if (_cluster!.PositionToRead(slot) < 0)
        {
            length = Awaited;
            return TryAskForValue(key, slot) || Leave();
        }

        if (
            _cluster.Ring.QuorumsOf(slot).Reads > 2
            || !parts.Replica.TryReadLastValue(key, _now, into, out length, out var digest)
            || !parts.Cluster.IsSince(slot, _cluster.Topology.SinceOf(slot))
            || !MayAsk(_cluster.Ring.QuorumsOf(slot).Reads, slot, key, wantsDigest: true, out var question)
        )
        {
            return Leave();
        }

        _reads.Add(new PlainRead(question, digest));
        return true;
    }

    /// <summary>
    /// Prepares a write, which may still fail in <see cref="EndAsync(Deadline?)"/>. The key and the value are copied. Returns false if the
    /// key has to be written in another way.
    /// </summary>
    public bool TryWrite(Key key, ReadOnlyMemory<byte> value)
    {
        if (value.Length > Math.Min(ValueBytesMax, parts.Limits.ValueBytesMax) || !Takes(key, out var slot))
        {
            return Leave();
        }

        if (_cluster!.PositionOfSelf(slot) < 0)
        {
            return TryForward(key, slot, value) || Leave();
        }

        // Writes that only this node stores end in another way than those that others store, too. And this node's copy counts as an answer
        // to the question for the last write, which it is only if the node knows all that it should.
        var isOnlyCopy = _cluster.Ring.AllOwners(slot) is [var only] && only == _cluster.Self;
        if ((_writes.Count > 0 && _writes.HaveOtherOwners == isOnlyCopy) || (!isOnlyCopy && parts.Replica.Known?.Knows(slot) == false))
        {
            return Leave();
        }

        if (!isOnlyCopy && !AreOthersUp(slot))
        {
            return Leave();
        }

        var replaces = _cluster.Topology.PolicyFor(key) == ConflictPolicy.Replace;
        var asked = isOnlyCopy ? 1 : Coordinator.AskedBeforePlain(_cluster.Ring.QuorumsOf(slot), replaces);
        if (asked > 2 || !MayAsk(asked, slot, key, wantsDigest: replaces, out var question))
        {
            return Leave();
        }

        var write = new PlainWrite(slot, key, value.Span, replaces) { Since = _cluster.Topology.SinceOf(slot) };
        _places.Add(_writes.Count);
        _writes.Add(write, question, hasOtherOwners: !isOnlyCopy);
        return true;
    }

    /// <summary>
    /// Ends the batch. Completes when its outcomes are known, or when the time of a request is up; ask for each with
    /// <see cref="OutcomeOf"/> and <see cref="IsConfirmed"/>. <paramref name="within"/>: when whoever sent the requests stops waiting; null
    /// for the time that a request has.
    /// </summary>
    public ValueTask EndAsync(Deadline? within = null)
    {
        if (_cluster is not { } cluster)
        {
            return default;
        }

        _cluster = null;
        if (within is { } until && until.HasPassed(parts.Time))
        {
            return default; // nothing is done
        }

        if (NeedsOthers)
        {
            return EndAsync(cluster, within);
        }

        var writing = _writes.EndHereAsync();
        if (!writing.IsCompletedSuccessfully)
        {
            return EndAsync(writing);
        }

        Count();
        return default;
    }

    /// <summary>
    /// Returns the outcome of a write of the ended batch, by the order in which they joined. Null if nothing was done: the key has to be
    /// written in another way.
    /// </summary>
    public WriteOutcome? OutcomeOf(int write) =>
        _places[write] is >= 0 and var own ? _writes[own] : Router.OutcomeOfPlain(_forwarded![~_places[write]]);

    /// <summary>
    /// True if a read of the ended batch, by the order in which they joined, may be shown: no other owner has to confirm it, or that one
    /// holds the same and knows all that it should. Otherwise the key has to be read in another way.
    /// </summary>
    public bool IsConfirmed(int read)
    {
        var (question, digest) = _reads[read];
        if (_reads[read].Value is >= 0 and var value)
        {
            if (_questions![value].Reply is not PeerReply.HeldValue shown)
            {
                return false;
            }

            digest = shown.Digest;
        }

        return question == NoQuestion
            || (_questions![question].Reply is PeerReply.HeldDigest { Unknowing: false } held && held.Digest == digest);
    }

    /// <summary>
    /// Returns true if the value of a read was <see cref="Awaited"/>, by the order in which they joined, and what it is if the read is
    /// confirmed; null if there is none.
    /// </summary>
    public bool TryValueOf(int read, out ReadOnlyMemory<byte>? value)
    {
        var question = _reads[read].Value;
        value = question >= 0 ? (_questions![question].Reply as PeerReply.HeldValue)?.Value : null;
        return question >= 0;
    }

    /// <summary>True if some values were <see cref="Awaited"/>.</summary>
    public bool AwaitsValues { get; private set; }

    /// <summary>True if other owners have to take part. Nothing has been asked or done before the batch is ended.</summary>
    public bool NeedsOthers => _questions is not null || _forwarded is not null || _writes.HaveOtherOwners;

    /// <summary>Makes the batch ready for other requests.</summary>
    public void Clear()
    {
        if (AwaitsValues && _reads.Exists(read => read.Value >= 0 && _questions![read.Value].Reply is PeerReply.Failed))
        {
            _readsToSkip = ReadsAfterRefusal;
        }

        _questionsBefore = _questions?.Count ?? 0;
        (_cluster, _questions, _forwarded, AwaitsValues) = (null, null, null, false);
        _reads.Clear();
        _places.Clear();
        _writes.Clear();
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask EndAsync(ClusterSnapshot cluster, Deadline? within)
    {
        var deadline = within ?? Deadline.After(parts.Limits.TimeoutOf(_writes.Bytes), parts.Time);
        _forwarded?.Send(deadline);
        if (_questions is { } questions)
        {
            questions.Send(deadline);
            await questions.UntilAsync(Deadline.After(parts.Hedging.Delay * Patience, parts.Time));
        }

        if (_writes.HaveOtherOwners)
        {
            await _writes.EndAsync(cluster, _questions, deadline);
        }
        else
        {
            await _writes.EndHereAsync();
        }

        await (_forwarded?.UntilAsync(deadline) ?? default);
        Count();
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask EndAsync(ValueTask writing)
    {
        await writing;
        Count();
    }

    // A batch that nothing has joined does not exist: the next request begins under the topology of its own moment.
    private bool Leave()
    {
        _cluster = _reads.Count + _places.Count == 0 ? null : _cluster;
        return false;
    }

    private void Count()
    {
        if (IsOfOthers)
        {
            return;
        }

        var writes = 0;
        for (var write = 0; write < _places.Count; write++)
        {
            writes += OutcomeOf(write) is null ? 0 : 1; // the others are counted when they are written in another way
        }

        parts.Counters.CountReads(_reads.Count);
        parts.Counters.CountWrites(writes);
        parts.Foreground.Observe(_began);
        if (metrics is { AreWanted: true })
        {
            metrics.RecordDone(_reads.Count, writes, parts.Time.GetElapsedTime(_began).TotalSeconds);
        }
    }

    // Asks another owner for its digest or its last write, if `needed` owners have to know, this one included. Returns false if none is
    // likely to answer.
    private bool MayAsk(int needed, Slot slot, Key key, bool wantsDigest, out int number)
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

        _questions ??= new BatchCalls(parts, _questionsBefore);
        key = Key.From(key.Span.ToArray());
        number = _questions.Add(
            owner,
            _cluster.EpochOf(slot),
            wantsDigest ? new PeerRequest.ReadDigest(key) : new PeerRequest.ReadLast(key)
        );
        return true;
    }

    // Asks one owner for the value of a key of which this node has no copy, and another one for the digest if two have to know it.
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
        _questions ??= new BatchCalls(parts, _questionsBefore);
        var value = _questions.Add(owner, _cluster.EpochOf(slot), new PeerRequest.ReadValue(key));
        var digest = needed == 2 ? _questions.Add(other, _cluster.EpochOf(slot), new PeerRequest.ReadDigest(key)) : NoQuestion;
        _reads.Add(new PlainRead(digest, 0) { Value = value });
        return AwaitsValues = true;
    }

    private bool TryForward(Key key, Slot slot, ReadOnlyMemory<byte> value)
    {
        var asked = _cluster!.RemovedOf(slot);
        if (IsOfOthers || !TryPick(slot, ref asked, _forwarded, out var owner))
        {
            return false;
        }

        _forwarded ??= new BatchCalls(parts);
        _places.Add(~_forwarded.Count);
        _forwarded.Add(
            owner,
            _cluster.EpochOf(slot),
            new PeerRequest.CoordinateWrite(Key.From(key.Span.ToArray()), new Value(value.ToArray()), PeerRequest.CoordinateWrite.Plain)
        );
        return true;
    }

    // Picks an owner that is likely to answer, if there is one: rather one that has a part in these calls already.
    private bool TryPick(Slot slot, ref OwnerSet asked, BatchCalls? calls, out NodeId node)
    {
        var owners = _cluster!.Ring.Owners(slot);
        foreach (var receiver in calls is null ? [] : calls.Receivers)
        {
            if (owners.IndexOf(receiver) is >= 0 and var position && !asked.Has(position))
            {
                asked.Add(position);
                node = receiver;
                return true;
            }
        }

        var owner = parts.Choice.Pick(owners, asked);
        node = owner < 0 ? default : owners[owner];
        if (owner < 0 || !IsUp(node))
        {
            return false;
        }

        asked.Add(owner);
        return true;
    }

    private bool AreOthersUp(Slot slot)
    {
        foreach (var owner in _cluster!.Ring.AllOwners(slot))
        {
            if (owner != _cluster.Self && !(_cluster.IsMember(owner) && IsUp(owner)))
            {
                return false;
            }
        }

        return _cluster.PositionToRead(slot) >= 0;
    }

    // True if a node answers, and knows messages with many requests.
    private bool IsUp(NodeId node)
    {
        foreach (var (known, wasUp) in _peers)
        {
            if (known == node)
            {
                return wasUp;
            }
        }

        var isUp = parts.Peers.Health(node) is { State: PeerState.Up, Version: >= FrameFormat.VersionOfMany };
        _peers.Add((node, isUp));
        return isUp;
    }

    // A read. Question: the number of the one that has to confirm it, or NoQuestion.
    private readonly record struct PlainRead(int Question, ulong Digest)
    {
        /// <summary>The number of the question for the value; <see cref="NoQuestion"/> if it was here.</summary>
        public int Value { get; init; } = NoQuestion;
    }

    // True if the slot of a key is not about to move, and nothing keeps this node from answering now.
    private bool Takes(Key key, out Slot slot)
    {
        slot = Slot.Of(key);
        if (_cluster is null)
        {
            if (parts.IsInDoubt() || Spans.AreWanted)
            {
                return false;
            }

            _cluster = parts.Cluster.Now;
            _peers.Clear();
            _began = parts.Time.GetTimestamp();
            _now = UnixTime.From(parts.Time.GetUtcNow());
        }

        return _cluster.Topology.StageOf(slot) == MoveStage.Settled;
    }
}
