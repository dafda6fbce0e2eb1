using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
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
/// The writes of a <see cref="RequestBatch"/>: stored here as one, and brought to the other owners of their keys with one message to each.
/// Whatever an owner does not plainly store goes on alone, as a single write does.
/// </summary>
internal sealed class BatchedWrites
{
    private static readonly WriteOutcome LateHere = new WriteOutcome.Unknown(
        1,
        0,
        "The disk of the only owner failed, or did not write it in time."
    );

    private readonly CoordinationParts _parts;
    private readonly Coordinator _coordinator;
    private readonly WriteOutcome _doneHere;
    private readonly List<BatchedWrite> _writes = [];
    private readonly Func<bool> _areDone;
    private Replica.Group? _group; // null if the store still uses the last one
    private Task? _storing; // null if the store has answered
    private BatchCalls? _calls;

    public BatchedWrites(CoordinationParts parts, Coordinator coordinator)
    {
        (_parts, _coordinator, _areDone) = (parts, coordinator, AreDone);
        _doneHere = new WriteOutcome.Done(default, 1, parts.Limits.Durability);
    }

    /// <summary>The number of writes.</summary>
    public int Count => _writes.Count;

    /// <summary>The number of bytes in their values.</summary>
    public long Bytes { get; private set; }

    /// <summary>True if other nodes own some of the keys, too.</summary>
    public bool HaveOtherOwners { get; private set; }

    /// <summary>
    /// The outcome of a write, by the order in which they were added. Null if nothing was done: the key has to be written in another way.
    /// </summary>
    public WriteOutcome? this[int index] => _writes[index].Outcome;

    /// <summary>
    /// Adds a write. <paramref name="question"/>: the number of the question for what another owner holds; -1 if there is none.
    /// </summary>
    public void Add(in PlainWrite write, int question, bool hasOtherOwners)
    {
        _writes.Add(new BatchedWrite(write, question));
        Bytes += write.Value.Length;
        HaveOtherOwners |= hasOtherOwners;
    }

    /// <summary>Forgets the writes, whose outcomes are known.</summary>
    public void Clear()
    {
        (Bytes, HaveOtherOwners, _calls, _storing) = (0, false, null, null);
        _writes.Clear();
        _group?.Clear();
    }

    /// <summary>Carries out writes of which this node has the only copies.</summary>
    public ValueTask EndHereAsync()
    {
        var storing = Store(null);
        if (!storing.IsCompletedSuccessfully)
        {
            return EndHereAsync(storing);
        }

        ConcludeHere();
        return default;
    }

    /// <summary>Carries out writes that other nodes have to store, too. The questions that were asked before have their answers.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    public async ValueTask EndAsync(ClusterSnapshot cluster, BatchCalls? questions, Deadline deadline)
    {
        // Whoever waits for a write may have been told that its outcome is unknown, and have written again. So it does not begin any more.
        var storing = deadline.HasPassed(_parts.Time) ? default : Store(questions);
        _storing = storing.IsCompletedSuccessfully ? null : storing.AsTask();
        var calls = _calls = new BatchCalls(_parts, Count * (cluster.Topology.Quorums.Copies - 1));
        AddCalls(cluster, calls);
        calls.Send(deadline);
        if (_storing is not null)
        {
            calls.Follow(_storing);
        }

        // An owner that answers late is asked again, write by write, while others can still stand in for it.
        await calls.UntilAsync(Deadline.After(deadline.Remaining(_parts.Time) / 4, _parts.Time), _areDone);
        var missed = Conclude();
        if (missed.Count > 0)
        {
            _ = BringMissedAsync(cluster, calls, missed, deadline);
        }

        foreach (var (write, outcome) in GoOn(cluster, deadline))
        {
            // A write that nobody stored may find a better coordinator.
            var ended = await outcome;
            CollectionsMarshal.AsSpan(_writes)[write].Outcome = ended is WriteOutcome.NotDone ? null : ended;
        }

        _group = _storing is null ? _group : null;
    }

    // A disk that hangs keeps a client waiting no longer than it would with a single write.
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask EndHereAsync(ValueTask storing)
    {
        var ending = storing.AsTask();
        if (!await Alarm.EndsBeforeAsync(ending, Deadline.After(_parts.Limits.TimeoutOf(Bytes), _parts.Time), _parts.Wheel))
        {
            _group = null;
        }

        ConcludeHere();
    }

    // Hands all writes to the store that nothing keeps from beginning now. Until then the group holds the turns of their keys.
    private ValueTask Store(BatchCalls? questions)
    {
        if (_writes.Count == 0)
        {
            return default;
        }

        _group ??= new Replica.Group(_parts.Replica, _parts.Limits.Durability.ToStore());
        _group.Expect(Count);
        foreach (ref var write in CollectionsMarshal.AsSpan(_writes))
        {
            if (KnowsEarlier(ref write, questions) && _group.TryJoin(new StoreKey(StoreArea.Data, write.Slot, write.Key), write.Change))
            {
                write.Joined = _group.Count - 1;
            }
        }

        return _group.WriteAsync();
    }

    // True if a write will replace all that was done before it began: it gets its dot above the last write of another owner or, under the
    // policy Replace, covers this node's copy, which has to be whole, and the same as the other owner's.
    private bool KnowsEarlier(ref BatchedWrite write, BatchCalls? questions)
    {
        var answer = write.Question < 0 ? null : questions![write.Question].Reply;
        if (write.Plain.Replaces && HaveOtherOwners)
        {
            return _parts.Replica.TryReadDigest(write.Key, out var digest, out var unknowing)
                && !unknowing
                && (write.Question < 0 || (answer is PeerReply.HeldDigest { Unknowing: false } held && held.Digest == digest));
        }

        if (answer is not PeerReply.LastWrite { Unknowing: false } last)
        {
            return write.Question < 0;
        }

        write.Last = last.Dot;
        return true;
    }

    // Sets the outcomes of writes to keys that no other node has.
    private void ConcludeHere()
    {
        foreach (ref var write in CollectionsMarshal.AsSpan(_writes))
        {
            write.Outcome =
                write.Joined < 0 ? null
                : _group is null ? LateHere
                : _group[write.Joined] switch
                {
                    StoreWrite.Done => _doneHere,
                    StoreWrite.Failed => LateHere,
                    _ => null, // it left nothing behind
                };
        }
    }

    private void AddCalls(ClusterSnapshot cluster, BatchCalls calls)
    {
        foreach (ref var write in CollectionsMarshal.AsSpan(_writes))
        {
            if (write.Joined < 0 || !_group!.TryChanged(write.Joined, out var container, out var newest))
            {
                continue; // it left nothing behind
            }

            var store = new PeerRequest.Store(write.Key, container, _parts.Limits.Durability.ToStore(), TellHigher: false, Completes: false)
            {
                Newest = newest,
            };
            (write.FirstCall, write.Needed) = (calls.Count, cluster.Ring.QuorumsOf(write.Slot).Writes);
            foreach (var owner in cluster.Ring.AllOwners(write.Slot))
            {
                if (owner != cluster.Self)
                {
                    calls.Add(owner, cluster.EpochOf(write.Slot, container.Level), store);
                }
            }

            write.Calls = calls.Count - write.FirstCall;
        }
    }

    private bool AreDone()
    {
        foreach (ref readonly var write in CollectionsMarshal.AsSpan(_writes))
        {
            if (write.Calls > 0 && !IsDone(write))
            {
                return false;
            }
        }

        return true;
    }

    private bool IsDone(in BatchedWrite write)
    {
        var stored = _storing?.IsCompleted != false && _group![write.Joined] == StoreWrite.Done ? 1 : 0;
        for (var call = 0; call < write.Calls; call++)
        {
            stored += _calls![write.FirstCall + call].Reply is PeerReply.Stored ? 1 : 0;
        }

        return stored >= write.Needed;
    }

    // Returns the requests to owners that have not stored a write that is done.
    private List<int> Conclude()
    {
        var missed = new List<int>();
        var done = default(WriteOutcome);
        foreach (ref var write in CollectionsMarshal.AsSpan(_writes))
        {
            if (write.Calls == 0 || !IsDone(write))
            {
                continue;
            }

            write.Outcome = done ??= new WriteOutcome.Done(default, write.Needed, _parts.Limits.Durability);
            for (var call = write.FirstCall; call < write.FirstCall + write.Calls; call++)
            {
                if (_calls![call].Reply is not PeerReply.Stored)
                {
                    missed.Add(call);
                }
            }
        }

        return missed;
    }

    // Goes on with the writes that too few owners have stored.
    private List<(int Write, Task<WriteOutcome?> Outcome)> GoOn(ClusterSnapshot cluster, Deadline deadline)
    {
        var going = new List<(int, Task<WriteOutcome?>)>();
        for (var index = 0; index < _writes.Count; index++)
        {
            if (_writes[index] is { Calls: > 0, Outcome: null } write)
            {
                var before = new Coordinator.FirstTry(_group!.Taken(write.Joined, _storing), AnswersTo(cluster, write));
                going.Add(
                    (index, _coordinator.GoOnWithPlainAsync(cluster, write.Key, write.Slot, write.Change, before, deadline).AsTask())
                );
            }
        }

        return going;
    }

    private PeerReply?[] AnswersTo(ClusterSnapshot cluster, in BatchedWrite write)
    {
        var owners = cluster.Ring.AllOwners(write.Slot);
        var answers = new PeerReply?[owners.Length];
        for (int owner = 0, call = write.FirstCall; owner < owners.Length; owner++)
        {
            answers[owner] = owners[owner] == cluster.Self ? null : _calls![call++].Reply;
        }

        return answers;
    }

    // Clients do not wait for the last owners. Once these have answered, what they have not stored is sent again, or kept for them.
    private async Unawaited BringMissedAsync(ClusterSnapshot cluster, BatchCalls calls, List<int> missed, Deadline deadline)
    {
        await calls.UntilAsync(deadline);
        foreach (var number in missed)
        {
            if (calls[number] is { Reply: not PeerReply.Stored } call)
            {
                _coordinator.BringMissed(cluster, (PeerRequest.Store)call.Request, call.To);
            }
        }
    }

    private struct BatchedWrite(in PlainWrite plain, int question)
    {
        public readonly PlainWrite Plain = plain;
        public readonly int Question = question;
        public Dot Last;
        public int Joined = -1; // its number in the group
        public int FirstCall;
        public int Calls; // to other owners; 0 if nothing has been stored
        public int Needed;
        public WriteOutcome? Outcome;

        public readonly Key Key => Plain.Key;

        public readonly Slot Slot => Plain.Slot;

        public readonly ClientWrite Change =>
            new(new Value(Plain.Value), default, IsLastWrite: !Plain.Replaces, RequestId: null, Above: default)
            {
                Last = Last,
                CoversHeld = Plain.Replaces,
                Since = Plain.Since,
            };
    }
}

/// <summary>A write of a batch, with a copy of its key and its value in one array.</summary>
internal readonly struct PlainWrite(Slot slot, Key key, ReadOnlySpan<byte> value, bool replaces)
{
    private readonly byte[] _bytes = [.. key.Span, .. value];
    private readonly int _keyLength = key.Length;

    /// <summary>The key.</summary>
    public Key Key => Key.From(_bytes.AsMemory(0, _keyLength));

    /// <summary>The value.</summary>
    public ReadOnlyMemory<byte> Value => _bytes.AsMemory(_keyLength);

    /// <summary>The slot of the key.</summary>
    public Slot Slot => slot;

    /// <summary>True if the key has the policy <see cref="ConflictPolicy.Replace"/>.</summary>
    public bool Replaces => replaces;

    /// <summary>The number of the topology in which the slot last changed.</summary>
    public ulong Since { get; init; }
}
