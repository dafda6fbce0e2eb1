using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <content>Quorum writes, which any owner coordinates. They become operations for the leader if their key has a collection.</content>
internal sealed partial class SessionKeys
{
    /// <inheritdoc/>
    public ValueTask<(Value? Value, Reply? Problem)> GetForWriteAsync(Key key) =>
        ReadAsync(key, Read with { R = client.R, RefusesStale = true });

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<Reply?> SetAsync(Key key, Value? value)
    {
        var options = client.W is { } w ? Write with { W = w } : RedisWrite;
        var outcome = value is { } given ? await store.PutAsync(key, given, options) : await store.DeleteAsync(key, options);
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
    /// <remarks>The reply comes from a read just before the delete. The delete goes ahead even if that read fails.</remarks>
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
        var mayTryAsOperation = Errors.IsUnavailable(found) && client is { R: null, W: null }; // an operation would ignore the client's own quorums
        if (found != Errors.WrongType && !mayTryAsOperation)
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

    private static Reply.Error HalfMoved(Reply.Error failure) =>
        Errors.Of(ErrorCause.Unknown, $"The new key is written, and the old one may still be there: {failure.Text}");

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

        // An operation would not have the client's own quorums, and a local key has no leader.
        var (written, failure) = await GetForWriteAsync(key);
        if (written is not null || failure == Errors.WrongType)
        {
            return Reply.Zero;
        }

        return failure ?? await SetAsync(key, null) ?? Reply.Zero;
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
