using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Tasks;

namespace Toystore.Server.Access;

/// <summary>Checks a caller's rights on every call to the store, and filters listings to the keys that it may read.</summary>
/// <param name="store">The store.</param>
/// <param name="caller">The caller.</param>
/// <param name="throws">True to refuse with a <see cref="NotAllowedException"/>; false to refuse with an outcome that is invalid.</param>
internal sealed class GuardedStore(IToystore store, Caller caller, bool throws) : IToystore, IHasClock
{
    /// <summary>The right to read a value.</summary>
    public static readonly Right Get = Rights.Of("get");

    /// <summary>The right to write a value.</summary>
    public static readonly Right Set = Rights.Of("set");

    /// <summary>The right to delete a key.</summary>
    public static readonly Right Delete = Rights.Of("del");

    /// <summary>The right to list keys.</summary>
    public static readonly Right Scan = Rights.Of("scan");

    /// <summary>The right to read the elements of any collection.</summary>
    public static readonly Right Read = Rights.Of("toy|read");

    /// <summary>The right to add elements to any collection.</summary>
    public static readonly Right Add = Rights.Of("toy|add");

    /// <summary>The right to remove elements from any collection.</summary>
    public static readonly Right Remove = Rights.Of("toy|remove");

    /// <inheritdoc/>
    public TimeProvider Clock => IHasClock.Of(store);

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
        Refusal(Get, key, KeyUse.Read) is { } problem
            ? new ReadOutcome.Invalid(problem)
            : await store.GetAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        Refusal(Set, key, UseOf(options), options) is { } problem
            ? new WriteOutcome.Invalid(problem)
            : await store.PutAsync(key, value, options, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<WriteOutcome> DeleteAsync(
        Key key,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        Refusal(Delete, key, UseOf(options), options) is { } problem
            ? new WriteOutcome.Invalid(problem)
            : await store.DeleteAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        Refusal(Set, key, KeyUse.Both, options) is { } problem
            ? new WriteOutcome.Invalid(problem)
            : await store.UpdateAsync(key, update, options, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default)
    {
        try
        {
            caller.Require(Scan);
        }
        catch (NotAllowedException refusal) when (!throws)
        {
            return new ListOutcome.Invalid(refusal.Message);
        }

        return await ReadableKeys.ListAsync(store, caller, options ?? new ListOptions(), cancellationToken);
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<WatchEvent> WatchAsync(
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        caller.Require(Scan);
        await foreach (var change in store.WatchAsync(prefix, options, cancellationToken))
        {
            // Rights are checked as each event leaves, since they may change while the watch runs.
            caller.Require(Scan);
            if (
                change is not WatchEvent.OfKey { Key: var key }
                || (caller.Permit is { } permit && permit.Shows(key.Span) && MayRead(permit, key))
            )
            {
                yield return change;
            }
        }

        bool MayRead(Permit permit, Key key) =>
            options?.IncludesValues != true || (permit.May(Get, key.Span, KeyUse.Read) && Refusal(Get, key, KeyUse.Read) is null);
    }

    /// <inheritdoc/>
    public async ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        Refusal(Read, key, KeyUse.Read) is { } problem
            ? new ElementReadOutcome.Invalid(problem)
            : await store.GetElementsAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        (Refusal(Add, key, KeyUse.Write) ?? (Deletes(options) ? Refusal(Delete, key, KeyUse.Write) : null)) is { } problem
            ? new ElementWriteOutcome.Invalid(problem)
            : await store.AddElementsAsync(key, type, elements, options, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    ) =>
        Refusal(Remove, key, KeyUse.Write) is { } problem
            ? new ElementWriteOutcome.Invalid(problem)
            : await store.RemoveElementsAsync(key, names, cancellationToken);

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default)
    {
        try
        {
            var request = ParsedRequest.Of(command.ToRequest()).Commands[0];
            var right = Rights.Of(request.Command!.Name);
            var use = right.FirstUse(request);
            if (Refusal(right, command.Key, use) is { } problem)
            {
                return new CommandOutcome.Invalid(problem);
            }

            if (!request.Command.Waits(request))
            {
                return await store.ExecuteAsync(command, cancellationToken);
            }

            using var lease = new RightLease(caller, permit => permit.May(right, command.Key.Span, use), cancellationToken);
            try
            {
                return await store.ExecuteAsync(command, lease.Token);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                return new CommandOutcome.Invalid(Refusal(right, command.Key, use) ?? "The user's rights have changed meanwhile.");
            }
        }
        catch (CommandException invalid)
        {
            return CommandOutcomes.Of(invalid.Reply);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default)
    {
        try
        {
            var commands = ParsedRequest.Of(request).Commands;
            caller.RequireCommands(commands, request.IsTransaction);
            if (!request.IsTransaction && commands[0].Command!.Waits(commands[0]))
            {
                return await WaitAsync(request, commands[0], cancellationToken);
            }

            var hasScript = commands.Any(static each => each.Command!.IsScript);
            return await store.RunAsync(hasScript ? request with { User = caller.UserOfScripts() } : request, cancellationToken);
        }
        catch (NotAllowedException refusal) when (!throws)
        {
            return new CommandOutcome.Invalid(refusal.Message) { IsDenied = new(!refusal.IsUnlogged) };
        }
        catch (CommandException invalid)
        {
            return CommandOutcomes.Of(invalid.Reply);
        }
    }

    /// <inheritdoc/>
    public ValueTask<long> PublishAsync(string channel, ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default)
    {
        caller.RequireChannel(Rights.Of("publish"), ChannelInbox.NameOf(channel));
        return store.PublishAsync(channel, message, cancellationToken);
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<ChannelEvent> ListenAsync(
        string channel,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var right = Rights.Of("subscribe");
        var name = ChannelInbox.NameOf(channel);
        caller.RequireChannel(right, name);
        using var lease = new RightLease(caller, permit => permit.MayUseChannel(right, name), cancellationToken);
        await using var events = store.ListenAsync(channel, lease.Token).GetAsyncEnumerator(lease.Token);
        while (await NextAsync())
        {
            yield return events.Current;
        }

        async Task<bool> NextAsync()
        {
            var isThere = false;
            try
            {
                isThere = await events.MoveNextAsync();
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // The right was revoked, so the next line throws.
            }

            caller.RequireChannel(right, name);
            return isThere;
        }
    }

    // Setting an expiry counts as deleting the existing elements.
    private static bool Deletes(ElementWriteOptions? options) => options is { Replaces: true } or { ExpiresAt: not null };

    // The outcome of a conditional write tells whether there is a value.
    private static KeyUse UseOf(WriteOptions? options) => options?.Precondition is null ? KeyUse.Write : KeyUse.Both;

    private async ValueTask<CommandOutcome> WaitAsync(CommandRequest request, Words words, CancellationToken cancellationToken)
    {
        using var lease = new RightLease(caller, permit => !permit.DenialOf(words).IsThere, cancellationToken);
        try
        {
            return await store.RunAsync(request, lease.Token);
        }
        catch (OperationCanceledException) when (lease.Token.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new NotAllowedException($"{caller.Name} lost the right to this command while it was waiting.");
        }
    }

    private string? Refusal(Right right, Key key, KeyUse use, WriteOptions? options = null)
    {
        try
        {
            caller.Require(right, key.Span, use, options?.RequestId?.ToString());
            return null;
        }
        catch (NotAllowedException refusal) when (!throws)
        {
            return refusal.Message;
        }
    }
}
