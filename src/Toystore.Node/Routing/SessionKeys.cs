using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Tasks;

namespace Toystore.Node.Routing;

/// <summary>Returns the router of a node's commands; null, with the error to reply, if it takes none now.</summary>
internal delegate CommandRouter? FindCommands(bool writes, out Reply? problem);

/// <summary>The paths on which a command about keys runs.</summary>
internal enum CommandPath
{
    /// <summary>Through any owner, by <see cref="StoreCommand.RunAnywhereAsync"/>.</summary>
    AnyOwner,

    /// <summary>As a job for the leader of its slot.</summary>
    Leader,

    /// <summary>As a job that is run again until it finds elements.</summary>
    Waiting,
}

/// <summary>
/// The keys of the cluster as one Redis client uses them. <see cref="PathOf"/> chooses the path. Plain reads and writes of
/// strings go through any owner, and on to the leader only if they meet a collection or a hold. Everything else is a job.
/// </summary>
internal sealed partial class SessionKeys(
    ClientState client,
    IToystore store,
    FindCommands findCommands,
    int valueBytesMax,
    TimeProvider time
) : IKeys
{
    private const int AtOnce = 64;
    private const int BetweenYields = 16;
    private static readonly ReadOptions Read = new() { Policy = ConflictPolicy.LastWriteWins, OmitsContext = true };
    private static readonly WriteOptions Write = new() { Policy = ConflictPolicy.LastWriteWins, OmitsContext = true };
    private static readonly ReadOptions OrderedRead = Read with { IsOrdered = true };
    private static readonly ReadOptions RepeatedRead = OrderedRead with { IsRepeated = true };
    private static readonly WriteOptions OrderedWrite = Write with { IsOfRedis = true };

    /// <summary>The client.</summary>
    public ClientState Client => client;

    /// <inheritdoc/>
    public DateTimeOffset Now => time.GetUtcNow();

    /// <inheritdoc/>
    public int ValueBytesMax => valueBytesMax;

    /// <inheritdoc/>
    public int Level => ClusterLevel.Newest;

    // True while the commands are the steps of a job, which holds the place among the client's requests.
    private bool RunsSteps { get; init; }

    /// <summary>
    /// Chooses the path of a request, for Redis connections, HTTP and .NET callers alike. <paramref name="followsJobs"/>: true if the
    /// request would have to wait for earlier jobs of the client, unless it is a job itself.
    /// </summary>
    public CommandPath PathOf(StoreCommand command, Words request, bool followsJobs = false) =>
        command.Waits(request) ? CommandPath.Waiting
        : GoesToLeader(command, request, followsJobs) ? CommandPath.Leader
        : CommandPath.AnyOwner;

    /// <summary>True if a request names a local key, and is more than a plain read or write.</summary>
    public bool MisusesLocalKey(StoreCommand command, Words request) =>
        findCommands(writes: false, out _)?.KindsOfKeys(command, request).HasLocal == true && !command.IsPlainReadOrWrite(request);

    /// <summary>Runs a command as a job.</summary>
    public ValueTask<Reply> RunAsync(Words request) => RunAsync(new Job([request.Kept()]));

    /// <summary>Runs a command on its path, and returns its whole reply.</summary>
    /// <param name="request">The request.</param>
    /// <param name="isRequest">False for a part of a request that has been counted.</param>
    /// <param name="waitAsync">Runs a request that waits for elements; null to run it only once.</param>
    public async ValueTask<Reply> DispatchAsync(Words request, bool isRequest = true, Func<Words, ValueTask<Reply>>? waitAsync = null)
    {
        try
        {
            var command = Job.CommandOf(request);
            var reply = PathOf(command, request) switch
            {
                CommandPath.AnyOwner => await command.RunAnywhereAsync!(this, request),
                CommandPath.Waiting when waitAsync is not null => await waitAsync(request),
                _ => await RunAsync(new Job([request.Kept()]), isRequest),
            };
            return reply is Reply.Long many ? await many.Others.WholeAsync(many.First) : reply;
        }
        catch (CommandException wrong)
        {
            return wrong.Reply;
        }
    }

    /// <summary>Runs a job after the client's earlier ones for its slot.</summary>
    public ValueTask<Reply> RunAsync(Job job, bool isRequest = true)
    {
        job.Client = RunsSteps ? null : client;
        if (job is { IsTransaction: true, IsAtomic: false, OnlySlot: null, Keys.IsEmpty: false })
        {
            job.RunAsPipeline = PipelineOf(job);
        }

        return findCommands(job.IsWrite, out var problem)?.RunAsync(job, isRequest: isRequest) ?? new ValueTask<Reply>(problem!);
    }

    /// <inheritdoc/>
    public ValueTask<(Value? Value, Reply? Problem)> GetForWriteAsync(Key key) =>
        ReadAsync(key, Read with { R = client.R, RefusesStale = true });

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<Reply?> SetAsync(Key key, Value? value)
    {
        var options = client.W is { } w ? Write with { W = w } : OrderedWrite;
        var outcome = value is { } given ? await store.PutAsync(key, given, options) : await store.DeleteAsync(key, options);
        if (outcome == Refusals.Held)
        {
            return await RunPartAsync(RequestToWrite(key, value)) as Reply.Error;
        }

        return outcome is WriteOutcome.Done ? null : Errors.Of(outcome);
    }

    /// <inheritdoc/>
    public async ValueTask<(UpdateResult? Result, Reply? Problem)> UpdateAsync(Key key, Update update, Precondition? condition = null) =>
        await store.UpdateAsync(key, update, Write with { W = client.W, Precondition = condition }) switch
        {
            WriteOutcome.Done done => (done.Update!, null),
            WriteOutcome.PreconditionFailed => (null, null),
            var outcome => (null, Errors.Of(outcome, update)),
        };

    /// <inheritdoc/>
    /// <remarks>The reply is by a read just before. The delete itself goes ahead even if that read fails.</remarks>
    public async ValueTask<Reply> DeleteAsync(Key key) =>
        await GetForWriteAsync(key) switch
        {
            (null, null) => await DeleteHiddenAsync(key),
            (_, var problem) when problem == Errors.WrongType && !IsLocal(key) => await RunPartAsync(Words.Of("del", key)),
            (_, var problem) when Errors.IsUnavailable(problem) && !IsLocal(key) => await DeleteUnreadAsync(key),
            (_, var problem) when problem is null || problem == Errors.WrongType => await SetAsync(key, null) ?? Reply.One,
            _ => await DeleteAnywayAsync(key),
        };

    /// <inheritdoc/>
    public async ValueTask<Reply> ExpireAsync(Key key, Update.Expire expire)
    {
        // Without a strict quorum the expiry of a string is not changed, but that of a collection is, and merged afterwards.
        var (result, problem) = await UpdateAsync(key, expire);
        var found = Errors.IsUnavailable(problem) ? (await GetForWriteAsync(key)).Problem : problem;
        if (found != Errors.WrongType && !(Errors.IsUnavailable(found) && client is { R: null, W: null })) // rounds have the cluster's quorums
        {
            return problem ?? Reply.Of(result!.IsChanged);
        }

        // If the read has failed too, the nearest member may have a collection. Its refusal says less than the first one.
        var reply = await RunPartAsync(NodeCommands.ToExpire(key, expire));
        return found == Errors.WrongType || reply is Reply.Integer || Errors.IsUnknown(reply) ? reply : problem!;
    }

    /// <inheritdoc/>
    /// <remarks>
    /// Only an endpoint without a node moves a key here, in two steps: the new key is written before the old one is deleted.
    /// </remarks>
    public async ValueTask<Reply> CopyAsync(Key from, Key to, bool replaces, bool moves)
    {
        var (value, problem) = await GetForWriteAsync(from);
        if (problem == Errors.WrongType)
        {
            return await RunPartAsync(Words.Of(NodeCommands.Copy, from, to, replaces ? 1 : 0, moves ? 1 : 0));
        }

        var copied = value is { } there ? await WriteCopyAsync(there, to, replaces) : problem ?? Errors.NoSuchKey;
        return moves && copied == Reply.One && await SetAsync(from, null) is Reply.Error failure ? HalfMoved(failure) : copied;
    }

    /// <inheritdoc/>
    public async ValueTask<Reply[]> EachAsync(int count, Func<int, ValueTask<Reply>> run)
    {
        var (replies, taken) = (new Reply[count], 0);
        await Task.WhenAll(Enumerable.Range(0, Math.Min(count, AtOnce)).Select(_ => RunNextAsync()));
        return replies;

        async Task RunNextAsync()
        {
            while (Interlocked.Increment(ref taken) - 1 is var index && index < count)
            {
                if (index % BetweenYields == BetweenYields - 1)
                {
                    await Task.Yield(); // reads from memory never wait, and this thread serves sockets too
                }

                replies[index] = await run(index);
            }
        }
    }

    private static Words RequestToWrite(Key key, Value? value) =>
        value switch
        {
            null => Words.Of("del", key),
            { ExpiresAt: { } end } given => Words.Of("set", key, given.Bytes, "pxat", end.ToUnixTimeMilliseconds()),
            { } given => Words.Of("set", key, given.Bytes),
        };

    private static Reply.Error HalfMoved(Reply.Error failure) =>
        Errors.Of(ErrorCause.Unknown, $"The new key is written, and the old one may still be there: {failure.Text}");

    private bool IsLocal(Key key) => findCommands(writes: false, out _)?.IsLocal(key) == true;

    private bool GoesToLeader(StoreCommand command, Words request, bool followsJobs)
    {
        // Step 1 of an INCR (ARCHITECTURE.md): a command that depends on what it reads is a job.
        if (command.RunAnywhereAsync is null || client.ReadsWatched(command, request) || command.NeedsLeader?.Invoke(request) == true)
        {
            return true;
        }

        // A node that is starting or was just paused refuses writes, but may take them again before this one begins. So the path must not
        // depend on that, or the command would run in steps.
        var commands = findCommands(writes: false, out var problem);
        if (problem is Reply.Error { Cause: ErrorCause.Transient } && command.IsWrite && command.KeyLast != 1)
        {
            return true;
        }

        if (commands?.KindsOfKeys(command, request) is (HasLocal: true, var isMixed) && (!isMixed || !command.IsPlainReadOrWrite(request)))
        {
            return !command.IsPlainReadOrWrite(request); // the router of jobs refuses it
        }

        if (command.IsAtomicAcrossSlots && commands is not null)
        {
            return true;
        }

        // Jobs have the cluster's quorums. With others, an atomic operation reaches the leader as an update.
        if (client is not { R: null, W: null })
        {
            return false;
        }

        if (!command.IsWrite)
        {
            return followsJobs;
        }

        if ((command.KeyLast == 1 && !followsJobs && command.IsPlain(request)) || commands is null)
        {
            return false;
        }

        var hasKey = false;
        foreach (var word in command.KeysOf(request))
        {
            if (request.TryKeyInPlace(word, out var key))
            {
                hasKey = true;
                if (!commands.WritesAlike(key))
                {
                    return false;
                }
            }
        }

        return hasKey;
    }

    private Func<ValueTask<Reply>> PipelineOf(Job job) =>
        () => new SessionKeys(client, store, findCommands, valueBytesMax, time) { RunsSteps = true }.RunAsPipelineAsync(job);

    // A transaction of nothing but reads and writes that merge goes on in a partition, as a pipeline of its commands.
    private async ValueTask<Reply> RunAsPipelineAsync(Job job)
    {
        var replies = new Reply[job.Commands.Count];
        foreach (var (index, request) in job.Commands.Index())
        {
            replies[index] = Job.CommandOf(request) is { IsScript: true } or { ListsKeys: true }
                ? await RunPartAsync(new Job([request]) { User = job.User })
                : await DispatchAsync(request, isRequest: false);
        }

        // Nothing was done if every command was refused.
        return Array.TrueForAll(replies, Errors.IsUnavailable) ? replies[0] : new Reply.Array(replies);
    }

    // Runs a job for a request that has been counted by its first read or write.
    private ValueTask<Reply> RunPartAsync(Words request) => RunPartAsync(new Job([request.Kept()]));

    private ValueTask<Reply> RunPartAsync(Job job) => RunAsync(job, isRequest: false);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<(Value? Value, Reply? Problem)> ReadAsync(Key key, ReadOptions options) =>
        ValueOf(await store.GetAsync(key, options));

    // A key that looks absent may still have a value that lost to a concurrent delete. Readers of siblings see it, so it has to go too.
    private async ValueTask<Reply> DeleteHiddenAsync(Key key)
    {
        var (sibling, problem) = await ReadAsync(key, Read with { Policy = ConflictPolicy.Siblings, R = client.R, RefusesStale = true });
        if (sibling is null)
        {
            return problem is null || problem == Errors.WrongType ? Reply.Zero : problem;
        }

        // The sibling may instead have been written since the first read. The leader orders the delete with such atomic operations.
        if (client is { R: null, W: null } && !IsLocal(key))
        {
            return await RunPartAsync(Words.Of("del", key));
        }

        // A job would not have the client's own quorums, and a local key has no leader.
        var (written, failure) = await GetForWriteAsync(key);
        return written is not null || failure == Errors.WrongType ? Reply.Zero : failure ?? await SetAsync(key, null) ?? Reply.Zero;
    }

    // Too few members say what the key holds, but the nearest one may have a collection. A plain delete would leave its elements, and a
    // write on the other side of a partition would show them all again.
    private async ValueTask<Reply> DeleteUnreadAsync(Key key)
    {
        var dropped = await RunPartAsync(Words.Of(NodeCommands.Drop, key));
        if (dropped == Reply.One)
        {
            return dropped;
        }

        var deleted = await DeleteAnywayAsync(key);
        return deleted is Reply.Error && Errors.IsUnknown(dropped) ? dropped : deleted;
    }

    // Writes the tombstone of a key that no quorum could be read for. The key counts only if the nearest member has it.
    private async ValueTask<Reply> DeleteAnywayAsync(Key key)
    {
        var isFound = Exists(await store.GetAsync(key, Read with { R = 1 }));
        return await SetAsync(key, null) ?? Reply.Of(isFound);
    }

    private async ValueTask<Reply> WriteCopyAsync(Value value, Key to, bool replaces)
    {
        if (replaces)
        {
            return await SetAsync(to, value) ?? Reply.One;
        }

        var (result, refused) = await UpdateAsync(to, new Update.Swap(value), new Precondition.Absent());
        return refused ?? Reply.Of(result is not null);
    }
}
