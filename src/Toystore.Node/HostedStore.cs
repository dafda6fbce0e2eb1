using System.Runtime.CompilerServices;
using Microsoft.Extensions.Options;
using Toystore.Core;
using Toystore.Tasks;

namespace Toystore.Node;

/// <summary>
/// The store as the hosting application sees it. The threads that read the connections, one for each, also hand on the answers of other
/// nodes. The application's own code may block, so it continues on the thread pool instead. Requests that come before the node has started
/// wait for the start.
/// </summary>
internal sealed class HostedStore(ToystoreNode node, IOptions<ToystoreOptions> options, TimeProvider time) : IToystore
{
    private readonly StartingStore _starting = new(node, options.Value.Timeout, time);

    private IToystore Store => node.Settled.IsCompleted ? node : _starting;

    /// <inheritdoc/>
    public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
        Elsewhere(Store.GetAsync(key, options, cancellationToken));

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Elsewhere(Store.PutAsync(key, value, options, cancellationToken));

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
        Elsewhere(Store.DeleteAsync(key, options, cancellationToken));

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Elsewhere(Store.UpdateAsync(key, update, options, cancellationToken));

    /// <inheritdoc/>
    public ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
        Elsewhere(Store.ListAsync(options, cancellationToken));

    /// <inheritdoc/>
    public ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Elsewhere(Store.GetElementsAsync(key, options, cancellationToken));

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Elsewhere(Store.AddElementsAsync(key, type, elements, options, cancellationToken));

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    ) => Elsewhere(Store.RemoveElementsAsync(key, names, cancellationToken));

    private static ValueTask<T> Elsewhere<T>(ValueTask<T> calling) => calling.IsCompleted ? calling : GoOnAsync(calling);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private static async ValueTask<T> GoOnAsync<T>(ValueTask<T> calling)
    {
        try
        {
            return await calling;
        }
        finally
        {
            await Task.Yield();
        }
    }
}
