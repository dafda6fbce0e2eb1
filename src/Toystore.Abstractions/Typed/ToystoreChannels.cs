using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;

namespace Toystore;

/// <summary>
/// Publish and subscribe with objects, on the channels that Redis clients use. A message reaches the present subscribers at all nodes at
/// most once, and is not stored. Strings and bytes are sent as they are, and other objects as JSON.
/// </summary>
public static class ToystoreChannels
{
    /// <summary>Publishes a message. Returns the number of subscribers that it has reached.</summary>
    /// <exception cref="ToystoreException">The message was not sent, or that is unknown.</exception>
    [RequiresUnreferencedCode(ObjectFormat.NeedsReflection)]
    [RequiresDynamicCode(ObjectFormat.NeedsReflection)]
    public static ValueTask<long> PublishAsync<T>(
        this IToystore store,
        string channel,
        T message,
        CancellationToken cancellationToken = default
    ) => PublishAsync(store, channel, message, ObjectFormat.TypeOf<T>(store), cancellationToken);

    /// <inheritdoc cref="PublishAsync{T}(IToystore, string, T, CancellationToken)"/>
    public static ValueTask<long> PublishAsync<T>(
        this IToystore store,
        string channel,
        T message,
        JsonTypeInfo<T> type,
        CancellationToken cancellationToken = default
    ) => store.PublishAsync(channel, new ObjectFormat<T>(store, type).ToBytes(message), cancellationToken);

    /// <summary>Subscribes to a channel. Messages that are published after this has returned reach the subscription.</summary>
    /// <exception cref="ToystoreException">The name is invalid, the user lacks the right, or no node can be reached.</exception>
    [RequiresUnreferencedCode(ObjectFormat.NeedsReflection)]
    [RequiresDynamicCode(ObjectFormat.NeedsReflection)]
    public static ValueTask<Subscription<T>> SubscribeAsync<T>(
        this IToystore store,
        string channel,
        CancellationToken cancellationToken = default
    ) => SubscribeAsync(store, channel, ObjectFormat.TypeOf<T>(store), cancellationToken);

    /// <inheritdoc cref="SubscribeAsync{T}(IToystore, string, CancellationToken)"/>
    public static async ValueTask<Subscription<T>> SubscribeAsync<T>(
        this IToystore store,
        string channel,
        JsonTypeInfo<T> type,
        CancellationToken cancellationToken = default
    )
    {
        var subscription = new Subscription<T>(store, channel, new(store, type));
        try
        {
            await subscription.NextAsync(cancellationToken);
            return subscription;
        }
        catch
        {
            await subscription.DisposeAsync();
            throw;
        }
    }
}

/// <summary>The messages of a channel, for one reader. Dispose of it to unsubscribe, which also ends an enumeration that waits.</summary>
public sealed class Subscription<T> : IAsyncEnumerable<T>, IAsyncDisposable
{
    private readonly Lock _lock = new(); // guards _moving and _isEnded, since any thread may dispose
    private readonly CancellationTokenSource _ending = new();
    private readonly IAsyncEnumerator<ChannelEvent> _events;
    private readonly string _channel;
    private readonly ObjectFormat<T> _format;
    private Task<bool>? _moving; // outlasts a reader that is cancelled, so that the next one gets its message
    private bool _isEnded;

    internal Subscription(IToystore store, string channel, ObjectFormat<T> format)
    {
        _events = store.ListenAsync(channel, _ending.Token).GetAsyncEnumerator(_ending.Token);
        _channel = channel;
        _format = format;
    }

    /// <inheritdoc/>
    /// <exception cref="ToystoreException">The store has ended the subscription, or a message is not such an object. After such a
    /// message, enumerate again to get the next one.</exception>
    public async IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        while (await NextAsync(cancellationToken) is { } happened)
        {
            if (happened is ChannelEvent.Message(var bytes))
            {
                yield return _format.FromBytes(_channel, bytes);
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Task? moving;
        lock (_lock)
        {
            _isEnded = true;
            moving = _moving;
        }

        _ending.Cancel();
        await Task.WhenAny(moving ?? Task.CompletedTask);
        await _events.DisposeAsync();
    }

    /// <summary>Returns the next event; null once the subscription is disposed of.</summary>
    internal async ValueTask<ChannelEvent?> NextAsync(CancellationToken cancellationToken)
    {
        try
        {
            Task<bool> moving;
            lock (_lock)
            {
                moving = _isEnded ? Task.FromResult(false) : _moving ??= _events.MoveNextAsync().AsTask();
            }

            var isThere = await moving.WaitAsync(cancellationToken);
            lock (_lock)
            {
                _moving = null;
                return isThere && !_isEnded ? _events.Current : null;
            }
        }
        catch (OperationCanceledException) when (_ending.IsCancellationRequested)
        {
            return null;
        }
    }
}
