using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// The writes of a <see cref="RequestBatch"/>. They are stored here together, and replicated with one message to each other owner. A write
/// that too few owners store is retried on its own.
/// </summary>
/// <remarks>
/// A <em>question</em> is the request with which the batch first asks another owner for its last write or digest of a key. A
/// <em>notice</em> makes rounds wait for a write that is under way (<see cref="PlainOrder"/>).
/// </remarks>
internal sealed partial class BatchedWrites
{
    private static readonly WriteOutcome.Unknown LateHere = new(1, 0, "The disk of the only owner failed, or did not write it in time.");

    private readonly BatchedWritesServices _services;

    private readonly WriteDurability _durability;
    private readonly WriteOutcome.Done _doneHere;
    private readonly List<BatchedWrite> _writes = [];
    private readonly Func<bool> _areDone;
    private WriteGroup? _group; // null if the store, or a call to another owner, may still use the last one
    private WriteGroup? _spare; // an earlier one that nobody uses any more; set on any thread
    private Task? _storing; // null if the store has answered
    private Replication? _replication;
    private long _storeBeganAt;

    public BatchedWrites(BatchedWritesServices services, WriteDurability durability)
    {
        _areDone = AreDone;
        _services = services;

        _durability = durability;
        _doneHere = new WriteOutcome.Done(default, 1, durability);
    }

    /// <summary>The number of writes.</summary>
    public int Count => _writes.Count;

    /// <summary>The number of bytes in their values.</summary>
    public long Bytes { get; private set; }

    /// <summary>True if other nodes own some of the keys, too.</summary>
    public bool HaveOtherOwners { get; private set; }

    /// <summary>The result of a write, by the order of adding. A write that starts again does so outside the batch.</summary>
    public WriteAttempt this[int index] => CollectionsMarshal.AsSpan(_writes)[index].Outcome ?? WriteAttempt.StartAgain;

    /// <summary>
    /// Adds a write. <paramref name="replaces"/>: true if the key has the policy <see cref="ConflictPolicy.Replace"/>.
    /// <paramref name="question"/>: the number of the question for what another owner holds; -1 if there is none.
    /// <paramref name="notice"/>: 0 for a write that ignores holds.
    /// </summary>
    public void Add(
        in StoreKey place,
        in PlainWrite write,
        bool replaces,
        int question,
        bool hasOtherOwners,
        WriteOrder order,
        ulong notice
    )
    {
        _writes.Add(new BatchedWrite(place, write, replaces, question) { Order = order, Notice = notice });
        Bytes += write.Value.Length;
        HaveOtherOwners |= hasOtherOwners;
    }

    /// <summary>Resets the batch, once all outcomes are known.</summary>
    public void Clear()
    {
        Bytes = 0;
        HaveOtherOwners = false;
        _replication = null;
        _storing = null;
        _writes.Clear();
        _group?.Clear();
        _notices?.Clear();
    }

    /// <summary>Runs writes of keys that have no other owner.</summary>
    public ValueTask EndHereAsync(ClusterSnapshot cluster, Deadline deadline)
    {
        var storing = Store(cluster, null);
        if (!storing.IsCompletedSuccessfully)
        {
            return EndHereAsync(cluster, storing, deadline);
        }

        ConcludeHere();
        SendToFollowers(cluster);
        return default;
    }

    /// <summary>Runs writes that need replication. Call it after waiting for the batch's questions to other owners.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    public async ValueTask EndAsync(ClusterSnapshot cluster, BatchCalls? questions, long began, Deadline deadline)
    {
        _began = began;
        _isPrompt = PlainOrder.IsPrompt(began, _services.Limits, _services.Time);

        // No write begins after the deadline: its client may have been told that the outcome is unknown, and have written the key again.
        var storing = deadline.HasPassed(_services.Time) ? default : Store(cluster, questions);
        _storing = storing.IsCompletedSuccessfully ? null : storing.AsTask();
        var replication = _replication = new Replication(_services.Spreader, _services.BatchCallsServices, cluster, Count);
        var calls = replication.Calls;
        AddWrites(cluster, replication);
        calls.Send(deadline);
        Withdraw(cluster, questions);
        if (_storing is not null)
        {
            calls.Follow(_storing);
        }

        // An owner that answers late is asked again, write by write, while others can still stand in for it.
        await calls.UntilAsync(Deadline.After(deadline.Remaining(_services.Time) / 4, _services.Time), _areDone);
        Conclude();
        SendToFollowers(cluster);
        var retries = StartRetries(cluster, deadline);
        var areNoticesInUse = retries is not null || _storing is { IsCompleted: false };
        if (areNoticesInUse)
        {
            _notices = null;
        }

        var group = retries is null && _storing is null ? _group : null;
        _group = null;
        _ = BringMissedAsync(replication, group, deadline);
        foreach (var (write, attempt) in retries ?? [])
        {
            // A write that no owner stored can be retried at another coordinator.
            var ended = (await attempt).Outcome;
            CollectionsMarshal.AsSpan(_writes)[write].Outcome = ended is WriteOutcome.NotDone ? null : ended;
        }

        NoteDiskWait();
    }

    private void NoteDiskWait()
    {
        if (_services.Waits is not { } waits || !waits.IsLong(_storeBeganAt, out var seconds))
        {
            return;
        }

        foreach (ref readonly var write in CollectionsMarshal.AsSpan(_writes))
        {
            if (write.IndexInGroup >= 0)
            {
                waits.Note(write.Key, _storeBeganAt, new TimeSpent(Disk: seconds));
            }
        }
    }

    // Applies the deadline, so that a hung disk delays a batched write no longer than a single one.
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask EndHereAsync(ClusterSnapshot cluster, ValueTask storing, Deadline deadline)
    {
        var ending = storing.AsTask();
        if (!await Alarm.EndsBeforeAsync(ending, deadline, _services.Wheel))
        {
            _group = null;
            _notices = null;
        }

        ConcludeHere();
        SendToFollowers(cluster);
    }

    // Hands the store all writes that can begin without waiting. Until then the group holds the locks of their keys.
    private ValueTask Store(ClusterSnapshot cluster, BatchCalls? questions)
    {
        if (_writes.Count == 0)
        {
            return default;
        }

        _group ??= Interlocked.Exchange(ref _spare, null) ?? _services.Replica.NewGroup(_durability.ToStore());
        _group.Expect(Count, cluster);
        _storeBeganAt = _services.Time.GetTimestamp();
        var keys = new Prefetching(_services.Store);
        foreach (ref readonly var write in CollectionsMarshal.AsSpan(_writes))
        {
            keys.Add(write.Key);
        }

        keys.Flush();
        foreach (ref var write in CollectionsMarshal.AsSpan(_writes))
        {
            if (
                SupersedesEarlier(ref write, questions)
                && (write.Notice == 0 ? _group.TryJoin(write.Place, write.Plain) : TryJoinInOrder(ref write, questions))
            )
            {
                write.IndexInGroup = _group.Count - 1;
                write.Context = write.Plain.Details is { } details
                    ? cluster.TokenOf(write.Slot, _group.SeenByWriter(write.IndexInGroup, details))
                    : null;
            }
        }

        return _notices is null ? _group.WriteAsync() : _notices.EndAfterAsync(_group.WriteAsync());
    }

    // True if the write will supersede every write acknowledged before it began. Normally its dot goes above another owner's last write.
    // Under the Replace policy it covers this node's copy, which must be whole and match the other owner's.
    private bool SupersedesEarlier(ref BatchedWrite write, BatchCalls? questions)
    {
        if (write.Replaces && HaveOtherOwners)
        {
            return _services.Replica.TryReadDigest(write.Place, out var digest, out _, out var unknowing)
                && !unknowing
                && (write.Question < 0 || questions!.Confirms(write.Question, digest));
        }

        if (write.Question < 0 || questions![write.Question].Reply is not PeerReply.LastWrite { Unknowing: false } last)
        {
            return write.Question < 0;
        }

        write.Plain.Last = last.Dot;
        return true;
    }

    // Sets the outcomes of writes to keys that no other node has.
    private void ConcludeHere()
    {
        NoteDiskWait();
        foreach (ref var write in CollectionsMarshal.AsSpan(_writes))
        {
            write.Outcome =
                write.IndexInGroup < 0 ? null
                : _group is null ? write.WithContext(LateHere)
                : _group[write.IndexInGroup] switch
                {
                    StoreWrite.Done when write.Notice != 0 && _notices![write.OwnNotice] == CopyCounts.No => write.WithContext(
                        UnorderedHere
                    ),
                    StoreWrite.Done => write.WithContext(_doneHere),
                    StoreWrite.Failed => write.WithContext(LateHere),
                    _ => null, // it left nothing behind
                };
        }
    }

    private void AddWrites(ClusterSnapshot cluster, Replication replication)
    {
        foreach (ref var write in CollectionsMarshal.AsSpan(_writes))
        {
            if (write.IndexInGroup < 0 || !_group!.TryChanged(write.IndexInGroup, out var container))
            {
                continue; // it left nothing behind
            }

            var store = new PeerRequest.StorePlain(write.Key, container, _group.Durability) { Notice = write.Notice };
            write.Sent = replication.Add(write.Slot, OwnersNeeded.Of(cluster, write.Slot), store);
        }
    }

    private bool AreDone()
    {
        foreach (ref readonly var write in CollectionsMarshal.AsSpan(_writes))
        {
            if (write.Sent is not null && !IsDone(write))
            {
                return false;
            }
        }

        return true;
    }

    private bool IsDone(in BatchedWrite write)
    {
        StoreWrite? own = _storing?.IsCompleted == false ? null : _group![write.IndexInGroup];
        return _replication!.Fold(write.Sent!.Value, own).State == WriteState.Done && HasWitnesses(write, own);
    }

    private void Conclude()
    {
        _isPrompt = PlainOrder.IsPrompt(_began, _services.Limits, _services.Time);
        var done = default(WriteOutcome.Done);
        foreach (ref var write in CollectionsMarshal.AsSpan(_writes))
        {
            if (write.Sent is { } sent && IsDone(write))
            {
                write.Outcome = write.WithContext(done ??= new WriteOutcome.Done(default, sent.Needed.Most, _durability));
                _replication!.NoteDone(sent);
            }
        }
    }

    // A write that has no outcome yet is sent by its retry. The containers are copied, since the group's buffers are reused.
    private void SendToFollowers(ClusterSnapshot cluster)
    {
        if (!Followers.MayExist(cluster) || _group is null)
        {
            return;
        }

        foreach (ref readonly var write in CollectionsMarshal.AsSpan(_writes))
        {
            if (write is { IndexInGroup: >= 0, Outcome: not null } && _group.TryChanged(write.IndexInGroup, out var container))
            {
                _services.Followers.Send(
                    cluster,
                    write.Slot,
                    new PeerRequest.StorePlain(write.Key, container.ToArray(), _group.Durability)
                );
            }
        }
    }

    // Retries the writes that too few owners have stored. Returns null if there are none.
    private List<(int Write, Task<WriteAttempt> Attempt)>? StartRetries(ClusterSnapshot cluster, Deadline deadline)
    {
        List<(int, Task<WriteAttempt>)>? retries = null;
        for (var index = 0; index < _writes.Count; index++)
        {
            ref readonly var write = ref CollectionsMarshal.AsSpan(_writes)[index];
            if (write is { Sent: { } sent, Outcome: null })
            {
                var before = new FirstTry(_group!.Taken(write.IndexInGroup, _storing), _replication!.AnswersTo(sent))
                {
                    Ordered = write.Notice == 0 ? null : ToOrdered(cluster, write),
                };
                var change = write.ToClientWrite(before.Local.Result.LastWrite!.Value);
                (retries ??= []).Add(
                    (index, _services.Spreader.GoOnWithPlainAsync(cluster, write.Key, change, OptionsOf(write), before, deadline).AsTask())
                );
            }
        }

        return retries;
    }

    private WriteOptions OptionsOf(in BatchedWrite write) =>
        new()
        {
            Durability = _durability,
            OmitsContext = write.Context is null,
            Order = write.Order,
        };

    // The requests point into the group's buffers, so the group is reused only if every owner has stored them.
    private async Unawaited BringMissedAsync(Replication replication, WriteGroup? group, Deadline deadline)
    {
        if (await replication.BringMissedAsync(deadline) && group is not null)
        {
            group.Clear();
            Volatile.Write(ref _spare, group);
        }
    }

    private struct BatchedWrite(in StoreKey place, in PlainWrite plain, bool replaces, int question)
    {
        public readonly StoreKey Place = place;
        public readonly bool Replaces = replaces;
        public readonly int Question = question;
        public PlainWrite Plain = plain;
        public WriteOrder Order;
        public ulong Notice; // 0 if the write ignores holds
        public int OwnNotice; // its number among this node's notices
        public int IndexInGroup = -1; // -1 if it has not joined the group
        public Replicated? Sent; // null if nothing has been stored
        public ContextToken? Context; // for the answer; null if the client wants none
        public WriteOutcome? Outcome;

        public readonly Key Key => Place.Key;

        public readonly Slot Slot => Place.Slot;

        public readonly WriteOutcome.Done WithContext(WriteOutcome.Done done) =>
            Context is { } context ? done with { Context = context } : done;

        public readonly WriteOutcome.Unknown WithContext(WriteOutcome.Unknown unknown) =>
            Replaces && Context is not null ? unknown with { Context = Context } : unknown;

        // `value`: a copy of the value that outlives the batch.
        public readonly ClientWrite ToClientWrite(ReadOnlyMemory<byte> value) =>
            new(
                Plain.IsDelete ? null : new Value(value, Plain.Details?.ContentType, Plain.ExpiresAt?.ToDateTimeOffset()),
                Plain.Details?.Seen ?? default,
                Replaces ? Coverage.Held : Plain.Details?.Covers ?? Coverage.All,
                RequestId: null,
                Above: default
            )
            {
                Last = Plain.Last,
            };
    }
}

/// <summary>The services that every <see cref="BatchedWrites"/> of a node uses.</summary>
internal sealed record BatchedWritesServices(
    IStore Store,
    RecentWaits? Waits,
    Replica Replica,
    Followers Followers,
    WriteSpreader Spreader,
    BatchCallsServices BatchCallsServices,
    OrderedWriteServices OrderedWriteServices,
    NodeLimits Limits,
    TimerWheel Wheel,
    TimeProvider Time
);
