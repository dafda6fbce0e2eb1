using Toystore.Core;

namespace Toystore.Node.Eviction;

/// <summary>
/// Reports the calls of HTTP and .NET clients to the caches. Calls that omit the context are steps of a Redis command, which
/// has been reported as a whole.
/// </summary>
internal sealed class CacheAwareStore(IToystore inner, MarkedCaches caches) : DelegatingToystore(inner)
{
    /// <inheritdoc/>
    public override ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default)
    {
        if (options is not ({ OmitsContext: true } or { IsNoTouch: true }))
        {
            caches.NoteUse(key);
        }

        return base.GetAsync(key, options, cancellationToken);
    }

    /// <inheritdoc/>
    public override ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        if (options is not { IsNoTouch: true })
        {
            caches.NoteUse(key);
        }

        return base.GetElementsAsync(key, options, cancellationToken);
    }

    /// <inheritdoc/>
    public override ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        Begin(key, value.Bytes.Length, options) is { } ticket
            ? WriteWhenAdmittedAsync(ticket, key, value, options, cancellationToken)
            : base.PutAsync(key, value, options, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<WriteOutcome> DeleteAsync(
        Key key,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        options is not { OmitsContext: true } && caches.Purges.Enter(records: 1) is { } ticket
            ? WriteWhenAdmittedAsync(ticket, key, value: null, options, cancellationToken)
            : base.DeleteAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public override async ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        using var ticket = Begin(key, RequestRules.BytesOf(null, update), options);
        await (ticket?.WaitAsync() ?? Task.CompletedTask);
        return await base.UpdateAsync(key, update, options, cancellationToken);
    }

    /// <inheritdoc/>
    public override async ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        using var ticket = caches.WantsRequests
            ? caches.BeginWrite(key, elements.Sum(static each => (long)each.Name.Length + each.Value.Length), elements.Count)
            : null;
        await (ticket?.WaitAsync() ?? Task.CompletedTask);
        return await base.AddElementsAsync(key, type, elements, options, cancellationToken);
    }

    private WriteGate.Ticket? Begin(Key key, long bytes, WriteOptions? options) =>
        options is { OmitsContext: true } ? null : caches.BeginWrite(key, bytes);

    private async ValueTask<WriteOutcome> WriteWhenAdmittedAsync(
        WriteGate.Ticket ticket,
        Key key,
        Value? value,
        WriteOptions? options,
        CancellationToken cancellationToken
    )
    {
        using (ticket)
        {
            await ticket.WaitAsync();
            return value is { } given
                ? await base.PutAsync(key, given, options, cancellationToken)
                : await base.DeleteAsync(key, options, cancellationToken);
        }
    }
}
