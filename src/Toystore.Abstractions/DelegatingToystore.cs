using System.Text.Json;
using Toystore.Core;

namespace Toystore;

/// <summary>
/// A store that passes every call on to another one. Derive from it to change some calls, and to keep those of later releases.
/// </summary>
/// <param name="inner">The store that gets the calls.</param>
public abstract class DelegatingToystore(IToystore inner) : IToystore, IHasClock, IHasDatabase, IHasOrigin
{
    private object? _passesRequests; // a boxed bool, so that threads can share it

    /// <inheritdoc/>
    public virtual JsonSerializerOptions? JsonOptions => inner.JsonOptions;

    /// <inheritdoc/>
    public virtual bool StringsAsJson => inner.StringsAsJson;

    /// <inheritdoc/>
    TimeProvider IHasClock.Clock => IHasClock.Of(inner);

    /// <inheritdoc/>
    int IHasDatabase.Database => IHasDatabase.Of(inner);

    /// <inheritdoc/>
    StoreOrigin? IHasOrigin.Origin => IHasOrigin.Of(inner);

    /// <inheritdoc/>
    public virtual ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
        inner.GetAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => inner.PutAsync(key, value, options, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<WriteOutcome> DeleteAsync(
        Key key,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => inner.DeleteAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => inner.UpdateAsync(key, update, options, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
        inner.ListAsync(options, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    ) => inner.GetElementsAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => inner.AddElementsAsync(key, type, elements, options, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    ) => inner.RemoveElementsAsync(key, names, cancellationToken);

    /// <inheritdoc/>
    public virtual IAsyncEnumerable<WatchEvent> WatchAsync(
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options = null,
        CancellationToken cancellationToken = default
    ) => inner.WatchAsync(prefix, options, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default) =>
        inner.ExecuteAsync(command, cancellationToken);

    /// <inheritdoc/>
    /// <remarks>
    /// A wrapper that overrides <see cref="ExecuteAsync"/> must override this too, or it is refused: requests would bypass the wrapper's
    /// key prefix or filter.
    /// </remarks>
    public virtual ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
        PassesRequests()
            ? inner.RunAsync(request, cancellationToken)
            : new(
                new CommandOutcome.Invalid($"{GetType().Name} overrides ExecuteAsync. Override RunAsync too, for transactions and scripts.")
            );

    /// <inheritdoc/>
    public virtual ValueTask<long> PublishAsync(
        string channel,
        ReadOnlyMemory<byte> message,
        CancellationToken cancellationToken = default
    ) => inner.PublishAsync(channel, message, cancellationToken);

    /// <inheritdoc/>
    public virtual IAsyncEnumerable<ChannelEvent> ListenAsync(string channel, CancellationToken cancellationToken = default) =>
        inner.ListenAsync(channel, cancellationToken);

    private static bool IsOverridden<T>(Func<T, CancellationToken, ValueTask<CommandOutcome>> call) =>
        call.Method.DeclaringType != typeof(DelegatingToystore);

    private bool PassesRequests()
    {
        _passesRequests ??= !IsOverridden<KeyCommand>(ExecuteAsync) || IsOverridden<CommandRequest>(RunAsync);
        return _passesRequests is true;
    }
}
