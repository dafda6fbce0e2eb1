using System.Runtime.CompilerServices;
using Microsoft.Extensions.Options;
using Toystore.Core;
using Toystore.Node.Insight;
using Toystore.Node.Runtime;

namespace Toystore.Node;

/// <summary>
/// The store as the hosting application sees it. A request that comes before the host has started the node starts it, and early requests
/// wait for it. Callers continue on the thread pool.
/// </summary>
internal sealed class HostedStore(
    ToystoreNode node,
    IOptions<ToystoreOptions> options,
    TimeProvider time,
    Func<CancellationToken, Task> start
) : IToystore, IHasClock, IHasOrigin
{
    private readonly StartingStore _starting = new(node, options.Value.Timeout, time, start);
    private readonly ObservedStore _running = new(node, node.Activity, time);

    /// <inheritdoc/>
    public TimeProvider Clock => node.Clock;

    /// <inheritdoc/>
    public StoreOrigin? Origin => IHasOrigin.Of(node);

    private IToystore Store => node.IsStarting ? _starting : _running;

    /// <inheritdoc/>
    public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
        StoreFor(options?.IsNoTouch).GetAsync(key, options, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => StoreForWrite(cancellationToken).PutAsync(key, value, options, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
        StoreForWrite(cancellationToken).DeleteAsync(key, options, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => StoreForWrite(cancellationToken).UpdateAsync(key, update, options, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
        StoreFor(options?.IsNoTouch).ListAsync(options, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public async IAsyncEnumerable<WatchEvent> WatchAsync(
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        await start(cancellationToken);
        await node.Settled.WaitAsync(cancellationToken);
        await using var events = node.WatchAsync(prefix, options, cancellationToken).GetAsyncEnumerator(cancellationToken);
        while (await events.MoveNextAsync().ThenOnPool())
        {
            yield return events.Current;
        }
    }

    /// <inheritdoc/>
    public ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    ) => StoreFor(options?.IsNoTouch).GetElementsAsync(key, options, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Store.AddElementsAsync(key, type, elements, options, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    ) => Store.RemoveElementsAsync(key, names, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default) =>
        Store.ExecuteAsync(command, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
        StoreFor(request.IsNoTouch).RunAsync(request, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public ValueTask<long> PublishAsync(string channel, ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default) =>
        Store.PublishAsync(channel, message, cancellationToken).ThenOnPool();

    /// <inheritdoc/>
    public async IAsyncEnumerable<ChannelEvent> ListenAsync(
        string channel,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        await start(cancellationToken);
        await node.Settled.WaitAsync(cancellationToken);
        await foreach (var happened in node.ListenAsync(channel, cancellationToken))
        {
            yield return happened;
        }
    }

    // The console's own calls would crowd those of clients out of the reports of slow commands and hot keys.
    private IToystore StoreFor(bool? isNoTouch) => isNoTouch == true && !node.IsStarting ? node : Store;

    // A node does not cancel a write that has begun, so the token is checked here.
    private IToystore StoreForWrite(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return Store;
    }
}
