using Toystore.Core;

namespace Toystore.Node.Quorum;

/// <summary>A store that lacks some calls, because the store in front of it answers them. Reaching one of those is a bug.</summary>
internal interface IPartialStore : IToystore
{
    ValueTask<ElementReadOutcome> IToystore.GetElementsAsync(Key key, ElementReadOptions? options, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    ValueTask<ElementWriteOutcome> IToystore.AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options,
        CancellationToken cancellationToken
    ) => throw new NotSupportedException();

    ValueTask<ElementWriteOutcome> IToystore.RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken
    ) => throw new NotSupportedException();

    IAsyncEnumerable<WatchEvent> IToystore.WatchAsync(
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options,
        CancellationToken cancellationToken
    ) => throw new NotSupportedException();

    ValueTask<CommandOutcome> IToystore.ExecuteAsync(KeyCommand command, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    ValueTask<CommandOutcome> IToystore.RunAsync(CommandRequest request, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    ValueTask<long> IToystore.PublishAsync(string channel, ReadOnlyMemory<byte> message, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    IAsyncEnumerable<ChannelEvent> IToystore.ListenAsync(string channel, CancellationToken cancellationToken) =>
        throw new NotSupportedException();
}
