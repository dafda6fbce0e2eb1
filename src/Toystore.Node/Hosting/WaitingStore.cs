using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;

namespace Toystore.Node;

/// <summary>
/// A placeholder for the store while this node cannot serve, for example because it does not know the topology yet. Every request fails
/// with the reason.
/// </summary>
internal sealed class WaitingStore(string problem) : IPartialStore
{
    /// <inheritdoc/>
    public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
        new(new ReadOutcome.Unavailable(0, 0, problem) { IsTransient = true });

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => NotDone();

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
        NotDone();

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => NotDone();

    /// <inheritdoc/>
    public ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
        new(new ListOutcome.Unavailable(problem) { IsTransient = true });

    /// <inheritdoc/>
    public IAsyncEnumerable<WatchEvent> WatchAsync(
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new ToystoreException(problem) { IsTransient = true };

    /// <inheritdoc/>
    public ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    ) => new(new ElementReadOutcome.Unavailable(problem));

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => new(new ElementWriteOutcome.NotDone(NotDoneReason.Unavailable, problem));

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    ) => new(new ElementWriteOutcome.NotDone(NotDoneReason.Unavailable, problem));

    private ValueTask<WriteOutcome> NotDone() => new(Refusals.Transient(problem));
}
