using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Core.Placement;
using Toystore.Server.Access;

namespace Toystore.Server.Console;

/// <summary>A key as the console has read it. Saves and deletes go through this state, and fail if the key has changed since.</summary>
public sealed class KeyState
{
    private readonly ReadOutcome _read;

    private KeyState(Key key, ReadOutcome read)
    {
        Key = key;
        _read = read;
    }

    /// <summary>The key.</summary>
    internal Key Key { get; }

    /// <summary>The values, with the last write last; none for a collection.</summary>
    internal IReadOnlyList<Value> Values => _read is ReadOutcome.Found found ? found.Values : [];

    /// <summary>The type, size, expiry and version of a collection, without elements; null if the key holds none.</summary>
    internal ElementReadOutcome.Page? Collection { get; private init; }

    /// <summary>True if the last write is a delete or has expired, so that Redis clients see none of the values.</summary>
    internal bool IsHiddenFromRedis { get; private init; }

    /// <summary>True if the key holds nothing.</summary>
    internal bool IsAbsent => _read is ReadOutcome.NotFound;

    /// <summary>True if too few owners have answered for a quorum.</summary>
    internal bool MayBeStale => Collection?.MayBeStale ?? _read.MayBeStale;

    /// <summary>The reason why the key could not be read; null if it was read.</summary>
    internal string? Problem => Collection is null ? Outcomes.Say(_read) : null;

    /// <summary>The expiry of the collection or of the last write; null for never.</summary>
    internal DateTimeOffset? ExpiresAt => Values is [.., var last] ? last.ExpiresAt : Collection?.ExpiresAt;

    private ContextToken? Context => (_read as ReadOutcome.Found)?.Context ?? (_read as ReadOutcome.NotFound)?.Context;

    /// <summary>Reads a key of any type.</summary>
    internal static async Task<KeyState> ReadAsync(IToystore store, Key key, CancellationToken cancellationToken)
    {
        var read = await store.GetAsync(key, null, cancellationToken);
        var lastOnly = new ReadOptions { Policy = ConflictPolicy.LastWriteWins };
        if (read is ReadOutcome.Found && await store.GetAsync(key, lastOnly, cancellationToken) is ReadOutcome.NotFound)
        {
            // A third read tells a hidden value from one that was deleted between the two.
            var again = new KeyState(key, await store.GetAsync(key, null, cancellationToken));
            return new KeyState(key, read) { IsHiddenFromRedis = again.HasValuesOf(new KeyState(key, read)) };
        }

        if (read is not ReadOutcome.Invalid { IsCollection: true })
        {
            return new KeyState(key, read);
        }

        // A version needs a majority. Without one, the collection can still be looked at.
        var glance =
            await store.GetElementsAsync(key, ElementText.Glance with { WantsVersion = true }, cancellationToken) as ElementReadOutcome.Page
            ?? await store.GetElementsAsync(key, ElementText.Glance, cancellationToken);
        return glance is ElementReadOutcome.Page page
            ? new KeyState(key, read) { Collection = page }
            : new KeyState(key, glance.AsFailure());
    }

    /// <summary>True if both states hold the same values, apart from their expiries, or both hold nothing.</summary>
    internal bool HasValuesOf(KeyState other) =>
        IsAbsent == other.IsAbsent
        && Values.Count == other.Values.Count
        && Values
            .Zip(other.Values)
            .All(static pair =>
                pair.First.ContentType == pair.Second.ContentType && pair.First.Bytes.Span.SequenceEqual(pair.Second.Bytes.Span)
            );

    /// <summary>Replaces the values, or creates the key if it was absent.</summary>
    internal Task<WriteOutcome> SaveAsync(IToystore store, Value value, CancellationToken cancellationToken) =>
        IfUnchangedAsync(store, options => store.PutAsync(Key, value, options, cancellationToken), cancellationToken);

    /// <summary>Deletes the values or the collection. Returns null if a collection was deleted, whose copies are not counted.</summary>
    internal async Task<WriteOutcome?> DeleteAsync(IToystore store, Permit? permit, CancellationToken cancellationToken)
    {
        if (Collection is not { Version: var version })
        {
            return await IfUnchangedAsync(store, options => store.DeleteAsync(Key, options, cancellationToken), cancellationToken);
        }

        if (!ElementEdit.MayTransact(permit))
        {
            var now = await ReadAsync(store, Key, cancellationToken);
            return version != 0 && now.Collection?.Version == version
                ? await store.DeleteAsync(Key, null, cancellationToken)
                : new WriteOutcome.PreconditionFailed(null);
        }

        var request = new CommandRequest([ToystoreCommand.Of("DEL", Databases.NameOf(Key))])
        {
            IsTransaction = true,
            Database = Databases.Of(Key.Span),
            Watched = [(Key, version)],
        };
        return await store.RunAsync(request, cancellationToken) switch
        {
            CommandOutcome.NotDone(var reason, var detail) => new WriteOutcome.NotDone(reason, detail),
            CommandOutcome.Unknown(var detail) => new WriteOutcome.Unknown(0, 0, detail),
            CommandOutcome.Invalid(var problem) => new WriteOutcome.Invalid(problem),
            CommandOutcome.Many => null,
            _ => new WriteOutcome.PreconditionFailed(null),
        };
    }

    /// <summary>True if a user may call <see cref="ExpireAsync"/>.</summary>
    internal bool MayExpire(Permit? permit) =>
        Collection is null
            ? permit?.May(GuardedStore.Set, Key.Span, KeyUse.Both) == true
            : permit?.May(Rights.Of("pexpireat"), Key.Span, KeyUse.Write) == true;

    /// <summary>Sets or removes the expiry, and nothing else. Returns the problem; null if it is done.</summary>
    internal async Task<string?> ExpireAsync(IToystore store, DateTimeOffset? at, CancellationToken cancellationToken)
    {
        const string gone = "The key was deleted, or has expired.";
        if (Collection is not null)
        {
            var command = at is { } time ? KeyCommand.Of("PEXPIREAT", Key, time.ToUnixTimeMilliseconds()) : KeyCommand.Of("PERSIST", Key);
            var reply = await store.ExecuteAsync(command, cancellationToken);
            var isGone = reply is CommandOutcome.Number(0) && (await ReadAsync(store, Key, cancellationToken)).IsAbsent;
            return isGone ? gone : Outcomes.Say(reply);
        }

        // Unlike PEXPIREAT, an update refuses to drop siblings. A local key takes neither.
        var outcome = _read.IsLocal.Value
            ? await SaveAsync(store, Values[^1] with { ExpiresAt = at }, cancellationToken)
            : await store.UpdateAsync(Key, new Update.Expire(at), null, cancellationToken);
        return outcome switch
        {
            WriteOutcome.Done { Update: { Value: null } } => gone,
            WriteOutcome.Done => null,
            WriteOutcome.PreconditionFailed => "Not changed: the key has changed since it was shown. It has been read again.",
            WriteOutcome.NotDone(NotDoneReason.TooManySiblings, _) => "The key has several values now. Merge them first.",
            _ => Outcomes.Say(outcome, isDelete: false).Text,
        };
    }

    private async Task<WriteOutcome> IfUnchangedAsync(
        IToystore store,
        Func<WriteOptions, ValueTask<WriteOutcome>> write,
        CancellationToken cancellationToken
    )
    {
        if (!_read.IsLocal.Value)
        {
            Precondition unchanged = _read is ReadOutcome.Found found
                ? new Precondition.Unchanged(found.Context)
                : new Precondition.Absent();
            return await write(new WriteOptions { Precondition = unchanged });
        }

        // A local key takes no condition, so it is compared just before the write, whose context leaves any later write alone. Only the
        // values can be compared, since two reads of an unchanged key may return different contexts.
        var now = new KeyState(Key, await store.GetAsync(Key, null, cancellationToken));
        return now.Problem is { } problem ? new WriteOutcome.NotDone(NotDoneReason.Unavailable, problem)
            : HasValuesOf(now) && ExpiresAt == now.ExpiresAt ? await write(new WriteOptions { Context = now.Context })
            : new WriteOutcome.PreconditionFailed(now.Context);
    }
}
