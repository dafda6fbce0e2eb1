using Toystore.Calls;
using Toystore.Core;

namespace Toystore.Client;

/// <summary>
/// A client of a cluster over HTTP. Calls begin at an owner of their key, once the cluster has reported the owners, and continue at another
/// node if one accepts no connection. Small calls that overlap share a connection to each node.
/// A write that may have reached a node is never sent twice: its outcome is
/// <see cref="WriteOutcome.Unknown"/>, and the caller may retry it with the same <see cref="WriteOptions.RequestId"/>. Safe to call from
/// any thread; keep one client for the life of the application.
/// </summary>
public sealed partial class ToystoreHttpClient : IToystore, IHasOrigin, IDisposable
{
    private readonly ToystoreHttpOptions _options;
    private readonly NodeSender _sender;
    private readonly OwnerMap _map;
    private readonly StoreOrigin _origin;

    /// <summary>Creates a client of the cluster at these nodes. Connects with the first call.</summary>
    /// <exception cref="ArgumentException">No node is named, an address is not an http or https URL, or a time is negative.</exception>
    public ToystoreHttpClient(ToystoreHttpOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (
            options.Nodes.Count == 0
            || !options.Nodes.All(node => node.IsAbsoluteUri && (node.Scheme == Uri.UriSchemeHttp || node.Scheme == Uri.UriSchemeHttps))
        )
        {
            throw new ArgumentException("Give at least one node, each as http://host:port or https://host:port.", nameof(options));
        }

        _options = options.WithFiniteTimes();
        _sender = new NodeSender(_options);
        _map = new OwnerMap(_options.RingInterval, options.Nodes[0].Scheme, () => RingAsync().AsTask(), WhoIsAsync, options.TimeProvider);
        _origin = new StoreOrigin(AskForClusterAsync);
    }

    /// <inheritdoc/>
    StoreOrigin IHasOrigin.Origin => _origin;

    /// <inheritdoc cref="NodeSender.SharedConnections"/>
    internal int SharedConnections => _sender.SharedConnections;

    /// <inheritdoc/>
    public async ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new ReadOptions();
        if (RequestRules.Check(key, options) is { } problem)
        {
            return new ReadOutcome.Invalid(problem);
        }

        return Replies.Read(
            await _sender.SendAsync(
                new SharedCall.Read(key, options),
                repeatable: true,
                Limit(options.Timeout),
                _map.OwnersOf(key),
                cancellationToken
            )
        );
    }

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => WriteAsync(key, value, options ?? new WriteOptions(), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
        WriteAsync(key, null, options ?? new WriteOptions(), cancellationToken);

    /// <inheritdoc/>
    /// <remarks>Reads, and writes on condition that nobody else has written meanwhile; starts again if somebody has.</remarks>
    public ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(update);
        return OptimisticUpdate.RunAsync(this, key, update, options ?? new WriteOptions(), _options, cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new ListOptions();
        if (RequestRules.Check(options) is { } problem)
        {
            return new ListOutcome.Invalid(problem);
        }

        var limit = options.Timeout is { } given ? given + _options.Grace : _options.ListTimeout;
        return Replies.List(await _sender.SendAsync(node => Requests.List(node, options), repeatable: true, limit, cancellationToken));
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<WatchEvent> WatchAsync(
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        new StreamCall<WatchEvent>(
            _sender,
            _options.TimeProvider,
            (node, cursor) => Requests.Watch(node, prefix, (options ?? new()) with { Cursor = cursor ?? options?.Cursor }),
            WatchJson.Read
        ).RunAsync(cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(command);
        var onlyReads = CommandCalls.OnlyReads(command.Name);
        var owners = command.Key.Length > 0 ? _map.OwnersOf(command.Key) : null;
        var sending = SendCommandsAsync(
            new SharedCall.OnKey(command),
            onlyReads,
            CommandCalls.MayBlock(command.Name),
            owners,
            cancellationToken
        );
        return CommandCalls.OutcomeOf(await sending, onlyReads);
    }

    /// <inheritdoc/>
    public async ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (RequestRules.Check(request) is { } problem)
        {
            return new CommandOutcome.Invalid(problem);
        }

        var onlyReads = CommandCalls.OnlyReads(request);
        var owners = CommandCalls.TryGuessKey(request, out var key) ? _map.OwnersOf(key) : null;
        var sending = SendCommandsAsync(
            new SharedCall.Commands(request),
            onlyReads,
            CommandCalls.MayBlock(request),
            owners,
            cancellationToken
        );
        return CommandCalls.OutcomeOf(await sending, onlyReads);
    }

    /// <inheritdoc/>
    public async ValueTask<long> PublishAsync(string channel, ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default)
    {
        var name = ChannelInbox.NameOf(channel);
        return CommandCalls.ReceiversOf(
            await _sender.SendAsync(
                node => CommandCalls.Publish(node, name, message, _options.AnnouncedBytesMin),
                repeatable: false,
                _options.Timeout,
                cancellationToken
            )
        );
    }

    /// <inheritdoc/>
    /// <remarks>When its node fails, the subscription goes on at another one. Messages in between are missed.</remarks>
    public IAsyncEnumerable<ChannelEvent> ListenAsync(string channel, CancellationToken cancellationToken = default)
    {
        var name = ChannelInbox.NameOf(channel);
        return new StreamCall<ChannelEvent>(
            _sender,
            _options.TimeProvider,
            (node, _) => CommandCalls.Listen(node, name),
            CommandJson.ReadEvent
        ).RunAsync(cancellationToken);
    }

    /// <inheritdoc/>
    /// <remarks>
    /// Calls for elements take as long as a listing may, since the owner may have to read the collection from its disk first.
    /// </remarks>
    public async ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        ElementRules.Check(options ??= new ElementReadOptions()) is { } problem
            ? new ElementReadOutcome.Invalid(problem)
            : ElementCalls.OfRead(
                await _sender.SendAsync(
                    node => ElementCalls.Get(node, key, options),
                    repeatable: true,
                    _options.ListTimeout,
                    cancellationToken,
                    _map.OwnersOf(key)
                )
            );

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new ElementWriteOptions();
        if (ElementRules.Check(type, elements, options) is { } problem)
        {
            return new(ElementRules.RefusalOf(problem));
        }

        var page = new ElementReadOutcome.Page(type, elements.Count, elements, null)
        {
            ExpiresAt = options.ExpiresAt,
            IsRaw = options.IsRaw,
        };
        return WriteAsync(options.Replaces ? HttpMethod.Put : HttpMethod.Post, key, ElementJson.Of(page, isWrite: true), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    ) =>
        ElementRules.Check(names.Count) is { } problem
            ? new(ElementRules.RefusalOf(problem))
            : WriteAsync(HttpMethod.Delete, key, ElementJson.OfNames(names), cancellationToken);

    /// <summary>Closes the connections. Calls in progress end as if their connections had broken.</summary>
    public void Dispose() => _sender.Dispose();

    // A command that blocks gets a request of its own, so that the node notices when its caller has left.
    private ValueTask<Sent> SendCommandsAsync(
        SharedCall call,
        bool onlyReads,
        bool mayBlock,
        IReadOnlyList<Uri>? owners,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        var stop = onlyReads ? cancellationToken : CancellationToken.None;
        return mayBlock
            ? new(_sender.SendAloneAsync(call, repeatable: onlyReads, _options.Timeout + KeyCommand.WaitMax, owners, stop))
            : _sender.SendAsync(call, repeatable: onlyReads, _options.Timeout, owners, stop);
    }

    private async ValueTask<string?> AskForClusterAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await StatusAsync(cancellationToken)).Cluster;
        }
        catch (ClusterUnreachableException problem)
        {
            return problem.IsRejection
                ? null
                : throw new ToystoreException(problem.Message, innerException: problem) { IsTransient = true };
        }
    }

    private async Task<ClusterStatus?> WhoIsAsync(Uri? door)
    {
        if (door is null)
        {
            return await StatusAsync();
        }

        using var client = new ToystoreHttpClient(_options with { Nodes = [door], RingInterval = null });
        try
        {
            return await client.StatusAsync();
        }
        catch (ClusterUnreachableException)
        {
            return null;
        }
    }

    private async ValueTask<WriteOutcome> WriteAsync(Key key, Value? value, WriteOptions options, CancellationToken cancellationToken)
    {
        if ((Requests.Check(value, options) ?? RequestRules.Check(key, value, options)) is { } problem)
        {
            return new WriteOutcome.Invalid(problem);
        }

        return Replies.Write(
            await _sender.SendAsync(
                new SharedCall.Write(key, value, options),
                repeatable: false,
                Limit(options.Timeout),
                _map.OwnersOf(key),
                cancellationToken
            )
        );
    }

    private async ValueTask<ElementWriteOutcome> WriteAsync(
        HttpMethod method,
        Key key,
        ReadOnlyMemory<byte> body,
        CancellationToken cancellationToken
    ) =>
        ElementCalls.OfWrite(
            await _sender.SendAsync(
                node => ElementCalls.Write(node, method, key, body, _options.AnnouncedBytesMin),
                repeatable: false,
                _options.ListTimeout,
                cancellationToken,
                _map.OwnersOf(key)
            )
        );

    private TimeSpan Limit(TimeSpan? given) => given is { } named ? named + _options.Grace : _options.Timeout;
}
