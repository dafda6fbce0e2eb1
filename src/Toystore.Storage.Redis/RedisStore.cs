using StackExchange.Redis;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Storage.Redis;

/// <summary>
/// A store that keeps its records in a redis-server, and a copy of all of them in memory. Reads never leave the process; a write is done
/// once Redis has it. Meant for nodes without a durable disk.
/// </summary>
/// <remarks>
/// <code>
/// write   ──▶ queue ──▶ Redis: one step for all that waits ──▶ memory ──▶ caller
/// read    ──▶ memory
/// opening     Redis ──▶ memory
/// </code>
/// While Redis is away, the store refuses writes as <see cref="StoreWrite.ReadOnly"/> and still serves reads. Later it takes writes again
/// by itself.
/// </remarks>
public sealed class RedisStore : IStore
{
    private readonly RedisLink _link;
    private readonly MemoryStore _memory;
    private readonly RedisWriter _writer;
    private readonly TaskCompletionSource _disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _disposing;

    private RedisStore(RedisLink link, MemoryStore memory, RedisWriter writer)
    {
        _link = link;
        _memory = memory;
        _writer = writer;
    }

    /// <inheritdoc/>
    SlotTrees IStore.Trees => _memory.Trees;

    /// <inheritdoc/>
    int IStore.Level => _memory.Level;

    /// <inheritdoc/>
    StoreWrite IStore.Writable => _writer.Trouble?.Outcome ?? StoreWrite.Done;

    /// <summary>
    /// The state of the store, as in <see cref="IStore.State"/>. The free room is the server's <c>maxmemory</c> minus the records of this
    /// store.
    /// </summary>
    StoreState IStore.State
    {
        get
        {
            var used = _memory.State.BytesUsed;
            var free = _link.MemoryMax == long.MaxValue ? long.MaxValue : Math.Max(0, _link.MemoryMax - used);
            if (_writer.Trouble is not { } trouble)
            {
                return new StoreState(StoreWrite.Done, free, used, null);
            }

            _writer.Look();
            return new StoreState(trouble.Outcome, trouble.Outcome == StoreWrite.Full ? 0 : free, used, trouble.Sentence);
        }
    }

    /// <inheritdoc/>
    string? IStore.Loss => _link.HasLost ? "its redis-server may have lost acknowledged writes" : null;

    /// <inheritdoc/>
    void IStore.ForgetLoss()
    {
        _link.HasLost = false;
        _writer.Look(); // so that the writer saves this in the server
    }

    /// <summary>Opens or creates a store, and reads all of it. Another process that has it open can no longer write to it.</summary>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    /// <exception cref="StoreException">The server does not answer, is not set to keep what it acknowledges, or has other data under the
    /// prefix; the message says which, and what to do.</exception>
    public static async Task<RedisStore> OpenAsync(RedisStoreOptions options, TimeProvider time, CancellationToken cancellationToken)
    {
        var link = await RedisLink.ConnectAsync(options);
        try
        {
            return await OpenAsync(link, options, time, cancellationToken);
        }
        catch (Exception problem)
        {
            await link.DisposeAsync();
            if (problem is RedisException or TimeoutException)
            {
                throw new StoreException(
                    $"The redis-server at {link.Address} did not return the records of {options.Prefix}: {problem.Message}",
                    problem
                );
            }

            throw;
        }
    }

    /// <inheritdoc/>
    async ValueTask<bool> IStore.RaiseAsync(int level, CancellationToken cancellationToken)
    {
        Invariant.Require(level <= ClusterLevel.Newest, "a store is raised to a level that this program can open again");
        return level <= _memory.Level || await WriteAsync(new WriteRequest(level), cancellationToken) == StoreWrite.Done;
    }

    /// <inheritdoc/>
    ValueTask<StoreRead> IStore.GetAsync(StoreKey key, CancellationToken cancellationToken)
    {
        RequireOpen();
        return _memory.GetAsync(key, cancellationToken);
    }

    /// <inheritdoc/>
    bool IStore.TryPeek(in StoreKey key, Span<byte> into, out int length)
    {
        length = 0;
        return _disposing == 0 && _memory.TryPeek(key, into, out length);
    }

    /// <inheritdoc/>
    ValueTask<StoreWrite> IStore.WriteAsync(StoreBatch batch, Durability durability, CancellationToken cancellationToken)
    {
        foreach (ref readonly var change in batch.Changes)
        {
            change.Key.RequireValid();
        }

        return batch.Changes.IsEmpty ? new ValueTask<StoreWrite>(StoreWrite.Done) : WriteAsync(new WriteRequest(batch), cancellationToken);
    }

    /// <inheritdoc/>
    ValueTask<StoreWrite> IStore.DropSlotAsync(StorePlace place, CancellationToken cancellationToken)
    {
        place.RequireValid();
        return WriteAsync(new WriteRequest(place), cancellationToken);
    }

    /// <inheritdoc/>
    ValueTask<StorePage> IStore.ScanAsync(
        StorePlace first,
        ScanStart start,
        StorePlace last,
        int recordsMax,
        int bytesMax,
        CancellationToken cancellationToken
    )
    {
        RequireOpen();
        return _memory.ScanAsync(first, start, last, recordsMax, bytesMax, cancellationToken);
    }

    /// <inheritdoc/>
    ValueTask<IReadOnlyList<Key>?> IStore.NamesAsync(
        ReadOnlyMemory<byte> prefix,
        ReadOnlyMemory<byte> from,
        int max,
        CancellationToken cancellationToken
    )
    {
        RequireOpen();
        return _memory.NamesAsync(prefix, from, max, cancellationToken);
    }

    /// <inheritdoc/>
    async ValueTask<IStoreSnapshot> IStore.VisitAsync(IReadOnlyList<Slot> slots, Action<Slot> visit, CancellationToken cancellationToken)
    {
        RequireOpen();

        // Records that are compared with other owners must not change afterwards. Those in doubt could, if this process ended before Redis
        // was corrected.
        return await _memory.VisitAsync(
            slots,
            slot =>
            {
                if (_writer.IsInDoubt(slot))
                {
                    throw new StoreException(
                        $"The redis-server at {_link.Address} does not answer, so the contents of slot {slot} are unknown."
                    );
                }

                visit(slot);
            },
            cancellationToken
        );
    }

    /// <inheritdoc/>
    IStoreSnapshot IStore.TakeSnapshot()
    {
        RequireOpen();
        return _memory.TakeSnapshot();
    }

    /// <summary>Writes all records to a file in a directory that must not exist yet. <see cref="MemoryStore.Open"/> opens it.</summary>
    /// <exception cref="StoreException">The copy failed; nothing of it is left.</exception>
    ValueTask IStore.CheckpointAsync(string directory, CancellationToken cancellationToken)
    {
        RequireOpen();
        return _memory.CheckpointAsync(directory, cancellationToken);
    }

    /// <summary>
    /// Completes all waiting writes, then closes the store. Later reads and writes throw <see cref="ObjectDisposedException"/>.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposing, 1) == 0)
        {
            await _writer.DisposeAsync();
            await _link.DisposeAsync();
            _disposed.SetResult();
        }

        await _disposed.Task;
    }

    private static async Task<RedisStore> OpenAsync(
        RedisLink link,
        RedisStoreOptions options,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        if (await link.SettingsProblemAsync() is { } problem)
        {
            throw new StoreException(problem);
        }

        var last = await link.LastMarkAsync();
        if (last is { Level: 0 })
        {
            throw new StoreException(
                $"The data under {options.Prefix} in the redis-server at {link.Address} was written by a newer Toystore, or by another program: start that version again, or choose another prefix."
            );
        }

        cancellationToken.ThrowIfCancellationRequested();
        link.HasLost = last is { HasLost: true } || (last is { Run.Length: > 0 } && last.Run != link.Run);
        var memory = new MemoryStore();
        await memory.RaiseAsync(last?.Level ?? 1, cancellationToken);
        var writer = new RedisWriter(link, memory, options, time);
        await RequireAsync(link, link.OpeningScript(writer.FirstStep));

        // From here on no other process writes there.
        var places = await link.LoadAsync(memory, cancellationToken);
        link.HasLost |= last is null ? places > 0 : places < last.Places;
        var counting = link.NewScript(mayUseReserve: true, writer.FirstStep, writer.FirstStep);
        counting.Count(places);
        await RequireAsync(link, counting);
        if (memory.State.BytesUsed > 0)
        {
            (
                await memory.VisitAsync(
                    [.. Enumerable.Range(0, Slot.Count).Select(slot => new Slot((ushort)slot))],
                    memory.Trees.Doubt,
                    cancellationToken
                )
            ).Dispose();
        }

        writer.Start();
        return new RedisStore(link, memory, writer);
    }

    private static async Task RequireAsync(RedisLink link, WriteScript script)
    {
        if (await link.RunAsync(script) is { Kind: not AnswerKind.Done } answer)
        {
            throw new StoreException($"The redis-server at {link.Address} refuses writes, so the store cannot be opened: {answer.Detail}");
        }
    }

    private ValueTask<StoreWrite> WriteAsync(WriteRequest request, CancellationToken cancellationToken)
    {
        RequireOpen();
        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<StoreWrite>(cancellationToken)
            : _writer.WriteAsync(request, cancellationToken);
    }

    private void RequireOpen() => ObjectDisposedException.ThrowIf(_disposing != 0, this);
}
