using System.Security.Cryptography;
using System.Threading.Channels;
using Toystore.Core.Placement;

namespace Toystore.Storage.Redis;

/// <summary>
/// Commits writes in groups. One loop takes all waiting requests, has Redis apply them in one step (<see cref="WriteScript"/>), then
/// applies them to memory and answers the callers. Requests that arrive in the meantime form the next group.
/// </summary>
/// <remarks>
/// Memory is authoritative as long as the process lives. If it is unknown whether Redis applied a step, the callers are told that it
/// failed, and memory stays as it is. Before anything else is written, Redis gets back the records that memory has under the keys in doubt.
/// The alternative, to adopt what Redis turns out to have, could make a write appear after a reader has seen that it is not there. Only if
/// the process ends in between does the next one take what Redis has.
/// </remarks>
internal sealed class RedisWriter : IAsyncDisposable
{
    private const int GroupRequestsMax = 1024;
    private const long GroupBytesMax = 4 << 20;

    private static readonly TimeSpan BetweenLooks = TimeSpan.FromSeconds(1);

    private readonly RedisLink _link;
    private readonly MemoryStore _memory;
    private readonly WriteCapacity _room;
    private readonly ITimer _lookAgain;
    private readonly string _name = Convert.ToHexString(RandomNumberGenerator.GetBytes(8));

    // The requests in the order of the calls. A null asks to check whether Redis takes writes again; at most one waits.
    private readonly Channel<WriteRequest?> _waiting = Channel.CreateUnbounded<WriteRequest?>(
        new UnboundedChannelOptions { SingleReader = true }
    );
    private int _looks;

    // The fields from here on belong to the loop. Other threads read the volatile ones.
    private readonly List<WriteRequest> _group = [];
    private readonly List<WriteRequest> _inDoubt = [];
    private long _steps;
    private int _level; // for the next steps; the store reaches it once one of them is done
    private string _last;
    private volatile HashSet<Slot>? _slotsInDoubt;
    private volatile Trouble? _trouble;
    private Task _work = Task.CompletedTask;

    public RedisWriter(RedisLink link, MemoryStore memory, RedisStoreOptions options, TimeProvider time)
    {
        _link = link;
        _memory = memory;
        _room = new WriteCapacity(options.QueueBytesMax, options.QueueBatchesMax);
        _level = memory.Level;
        _last = FirstStep;
        _lookAgain = time.CreateTimer(static self => ((RedisWriter)self!).Look(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The reason why the store takes no writes; null if it does.</summary>
    public Trouble? Trouble => _trouble;

    /// <summary>The name of the writer's first step.</summary>
    public string FirstStep => Step(0);

    /// <summary>Starts the loop; call after the first step is done.</summary>
    public void Start()
    {
        _link.OnLost(Look);
        _work = WorkAsync();
    }

    /// <summary>True if Redis may have other records of a slot than memory.</summary>
    public bool IsInDoubt(Slot slot) => _slotsInDoubt is { } slots && slots.Contains(slot);

    /// <summary>Queues a request and returns its outcome. Cancelling ends the wait, not the write.</summary>
    public ValueTask<StoreWrite> WriteAsync(WriteRequest request, CancellationToken cancellationToken)
    {
        if (RefusalOf(request) is { } refusal)
        {
            return new ValueTask<StoreWrite>(refusal);
        }

        if (!_room.TryTake(request.Bytes))
        {
            return new ValueTask<StoreWrite>(StoreWrite.Overloaded);
        }

        if (!_waiting.Writer.TryWrite(request))
        {
            _room.GiveBack(request.Bytes);
            return new ValueTask<StoreWrite>(StoreWrite.Failed); // the writer has just been closed
        }

        return new ValueTask<StoreWrite>(request.Done.WaitAsync(cancellationToken));
    }

    /// <summary>Makes the loop check whether Redis answers and takes writes.</summary>
    public void Look()
    {
        if (Interlocked.Exchange(ref _looks, 1) == 0)
        {
            _waiting.Writer.TryWrite(null);
        }
    }

    /// <summary>Refuses further requests, and completes when all waiting ones are done.</summary>
    public async ValueTask DisposeAsync()
    {
        _waiting.Writer.TryComplete();
        await _work;
        await _lookAgain.DisposeAsync();
    }

    private async Task WorkAsync()
    {
        while (await _waiting.Reader.WaitToReadAsync())
        {
            try
            {
                await TurnAsync();
            }
            catch (Exception problem)
            {
                // An unforeseen error: the waiting callers are still answered, and no more writes follow.
                _trouble = new Trouble(
                    StoreWrite.ReadOnly,
                    $"Writing to the redis-server at {_link.Address} failed: restart the node. ({problem.Message})",
                    IsFinal: true
                );
                Refuse(static _ => StoreWrite.Failed);
            }
        }
    }

    private async Task TurnAsync()
    {
        if (TakeGroup() && _trouble is not { IsFinal: true })
        {
            await RepairAsync();
        }

        Refuse(RefusalOf);
        if (_group.Count > 0 && await WriteGroupAsync() == StoreWrite.Full)
        {
            // Requests that make room may use the reserve, so they are tried again on their own. The others are refused; nothing of them
            // was written.
            Refuse(static request => request.MayUseReserve ? null : StoreWrite.Full);
            if (_group.Count > 0)
            {
                await WriteGroupAsync();
            }

            Refuse(static _ => StoreWrite.Full);
        }
    }

    // Takes the next group of requests. Returns true if a check of Redis was asked for as well.
    private bool TakeGroup()
    {
        var look = false;
        for (var bytes = 0L; _group.Count < GroupRequestsMax && bytes < GroupBytesMax && _waiting.Reader.TryRead(out var request); )
        {
            if (request is null)
            {
                look = true;
                Volatile.Write(ref _looks, 0);
                continue;
            }

            _group.Add(request);
            bytes += request.Bytes;
        }

        return look;
    }

    private StoreWrite? RefusalOf(WriteRequest request) =>
        _trouble is not { } trouble || (trouble.Outcome == StoreWrite.Full && request.MayUseReserve) ? null : trouble.Outcome;

    private void Refuse(Func<WriteRequest, StoreWrite?> refusal) =>
        _group.RemoveAll(request =>
        {
            if (refusal(request) is not { } outcome)
            {
                return false;
            }

            Settle(request, outcome);
            return true;
        });

    // Writes the group and answers all of its callers, except when Redis has no memory left.
    private async Task<StoreWrite> WriteGroupAsync()
    {
        _level = _group.Aggregate(_level, static (level, request) => Math.Max(level, request.Level));
        var script = _link.NewScript(_group.TrueForAll(static request => request.MayUseReserve), Step(_steps + 1), _last);
        foreach (var request in _group)
        {
            Append(script, request);
        }

        var outcome = await RunAsync(script, _steps + 1);
        if (outcome == StoreWrite.Done)
        {
            foreach (var request in _group)
            {
                await ApplyAsync(request);
            }
        }
        else if (outcome == StoreWrite.Failed)
        {
            await DoubtAsync();
        }

        if (outcome != StoreWrite.Full)
        {
            Refuse(_ => outcome);
        }

        return outcome;
    }

    private static void Append(WriteScript script, WriteRequest request)
    {
        if (request.Batch is null)
        {
            script.Drop(request.Place);
            return;
        }

        foreach (ref readonly var change in request.Batch.Changes)
        {
            if (change.Delete)
            {
                script.Delete(change.Key);
            }
            else
            {
                script.Put(change.Key, change.Bytes);
            }
        }
    }

    private async ValueTask ApplyAsync(WriteRequest request)
    {
        await _memory.RaiseAsync(request.Level, CancellationToken.None);
        if (request.Batch is { } batch)
        {
            await _memory.WriteAsync(batch, Durability.Fsync, CancellationToken.None);
        }
        else
        {
            await _memory.DropSlotAsync(request.Place, CancellationToken.None);
        }
    }

    private async Task<StoreWrite> RunAsync(WriteScript script, long step)
    {
        var answer = await _link.RunAsync(script);
        (_trouble, var outcome) = answer.Kind switch
        {
            AnswerKind.Done => (_trouble?.Outcome == StoreWrite.Full ? _trouble : null, StoreWrite.Done),
            AnswerKind.Full => (
                new Trouble(
                    StoreWrite.Full,
                    $"The redis-server at {_link.Address} has no memory left: free some or raise its maxmemory, and writes resume automatically."
                ),
                StoreWrite.Full
            ),
            AnswerKind.Refused => (
                new Trouble(
                    StoreWrite.ReadOnly,
                    $"The redis-server at {_link.Address} refuses writes; they resume automatically when it accepts them again. It says: {answer.Detail}"
                ),
                StoreWrite.ReadOnly
            ),
            AnswerKind.Overtaken => (Overtaken(answer.Detail), StoreWrite.ReadOnly),
            _ => (new Trouble(StoreWrite.ReadOnly, _link.NoAnswer(answer.Detail)), StoreWrite.Failed),
        };
        if (outcome == StoreWrite.Done)
        {
            _steps = step;
            _last = script.Step;
        }
        else if (answer.Kind == AnswerKind.Overtaken && IsOwn(answer.Detail))
        {
            // Leaves a note of the loss for the process that opens the store next.
            _link.HasLost = true;
            await _link.RunAsync(
                _link.NewScript(mayUseReserve: true, answer.Detail.Length == 0 ? FirstStep : answer.Detail, answer.Detail)
            );
        }
        else if (_trouble is { IsFinal: false })
        {
            _lookAgain.Change(BetweenLooks, Timeout.InfiniteTimeSpan);
        }

        return outcome;
    }

    private bool IsOwn(string last) => last.Length == 0 || WriterMark.IsOf(_name, last);

    private Trouble Overtaken(string last) =>
        new(
            StoreWrite.ReadOnly,
            IsOwn(last)
                ? $"The redis-server at {_link.Address} has lost writes that it had acknowledged. This node still serves reads from memory. Export the keys that have no other owner, then restart the node: it continues with the data in Redis."
                : $"Another process has opened the store in the redis-server at {_link.Address}: stop one of the two or give each its own prefix, then restart this node.",
            IsFinal: true
        );

    private async Task DoubtAsync()
    {
        _inDoubt.AddRange(_group);
        var slots = _inDoubt
            .SelectMany(request => request.Batch?.Changes.ToArray().Select(change => change.Key.Place) ?? [request.Place])
            .Where(place => place.Area == StoreArea.Data)
            .Select(place => place.Slot)
            .ToHashSet();
        _slotsInDoubt = slots;
        (await _memory.VisitAsync([.. slots], _memory.Trees.Doubt, CancellationToken.None)).Dispose();
    }

    // Checks whether Redis takes writes. The same step gives Redis back the records in doubt.
    private async Task RepairAsync()
    {
        if (await _link.SettingsProblemAsync() is { } problem)
        {
            _trouble = new Trouble(StoreWrite.ReadOnly, problem);
            _lookAgain.Change(BetweenLooks, Timeout.InfiniteTimeSpan);
            return;
        }

        // The last step in Redis may be the one in doubt, or an earlier try of this one.
        var script = _link.NewScript(_inDoubt.Count > 0, Step(_steps + 2), _last, Step(_steps + 1), Step(_steps + 2));
        foreach (var request in _inDoubt)
        {
            await RestoreAsync(script, request);
        }

        if (await RunAsync(script, _steps + 2) == StoreWrite.Done)
        {
            _inDoubt.Clear();
            _slotsInDoubt = null;
            _trouble = null;
        }
    }

    private async Task RestoreAsync(WriteScript script, WriteRequest request)
    {
        if (request.Batch is { } batch)
        {
            foreach (var change in batch.Changes.ToArray())
            {
                if (await _memory.GetAsync(change.Key, CancellationToken.None) is { Status: StoreReadStatus.Found } found)
                {
                    script.Put(change.Key, found.Bytes);
                }
                else
                {
                    script.Delete(change.Key);
                }
            }

            return;
        }

        script.Drop(request.Place);
        foreach (
            var record in (
                await _memory.ScanAsync(request.Place, default, request.Place, int.MaxValue, int.MaxValue, CancellationToken.None)
            ).Records
        )
        {
            script.Put(record.Key, record.Bytes);
        }
    }

    private string Step(long number) => WriterMark.StepOf(_level, _name, number);

    private void Settle(WriteRequest request, StoreWrite outcome)
    {
        _room.GiveBack(request.Bytes);
        request.Settle(outcome);
    }
}
