using Toystore.Core;
using Toystore.Node.Peers.Messages;

namespace Toystore.Simulation.Ballots;

/// <summary>
/// A node as its Redis endpoint uses it, which tells when a <c>GET</c> or <c>SET</c> finds its key held by a round. It then goes on as an
/// atomic operation, and those wait in a queue without a deadline while the ones ahead succeed.
/// </summary>
internal sealed class HeldRequests(IToystore store) : IToystore
{
    /// <summary>Raised with the key of such a request.</summary>
    public event Action<Key>? Held;

    public async ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options, CancellationToken cancellationToken)
    {
        var outcome = await store.GetAsync(key, options, cancellationToken);
        if (outcome is ReadOutcome.Unavailable { IsHeld: true })
        {
            Held?.Invoke(key);
        }

        return outcome;
    }

    public async ValueTask<WriteOutcome> PutAsync(Key key, Value value, WriteOptions? options, CancellationToken cancellationToken)
    {
        var outcome = await store.PutAsync(key, value, options, cancellationToken);
        if (outcome.Is(RefusalCode.Held))
        {
            Held?.Invoke(key);
        }

        return outcome;
    }

    public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options, CancellationToken cancellationToken) =>
        store.DeleteAsync(key, options, cancellationToken);

    public ValueTask<WriteOutcome> UpdateAsync(Key key, Update update, WriteOptions? options, CancellationToken cancellationToken) =>
        store.UpdateAsync(key, update, options, cancellationToken);

    public ValueTask<ListOutcome> ListAsync(ListOptions? options, CancellationToken cancellationToken) =>
        store.ListAsync(options, cancellationToken);

    public ValueTask<ElementReadOutcome> GetElementsAsync(Key key, ElementReadOptions? options, CancellationToken cancellationToken) =>
        store.GetElementsAsync(key, options, cancellationToken);

    public ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options,
        CancellationToken cancellationToken
    ) => store.AddElementsAsync(key, type, elements, options, cancellationToken);

    public ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken
    ) => store.RemoveElementsAsync(key, names, cancellationToken);

    public IAsyncEnumerable<WatchEvent> WatchAsync(
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options,
        CancellationToken cancellationToken
    ) => store.WatchAsync(prefix, options, cancellationToken);

    public ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken) =>
        store.ExecuteAsync(command, cancellationToken);

    public ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken) =>
        store.RunAsync(request, cancellationToken);

    public ValueTask<long> PublishAsync(string channel, ReadOnlyMemory<byte> message, CancellationToken cancellationToken) =>
        store.PublishAsync(channel, message, cancellationToken);

    public IAsyncEnumerable<ChannelEvent> ListenAsync(string channel, CancellationToken cancellationToken) =>
        store.ListenAsync(channel, cancellationToken);
}
