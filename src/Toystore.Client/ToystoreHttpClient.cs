using Toystore.Calls;
using Toystore.Core;

namespace Toystore.Client;

/// <summary>
/// A client of a cluster over HTTP. It finds the members, begins each call at an owner of its key, and moves to another node if that one is
/// down, silent or not ready. While no node accepts calls, they wait up to their timeout. Small calls that overlap share a connection to
/// each node. A write that goes through the log has a number, and is sent again until its reply is known, but never runs twice. Any other
/// write whose answer is lost is <see cref="WriteOutcome.Unknown"/>, and the caller may retry it with the same
/// <see cref="WriteOptions.RequestId"/>. Safe to call from any thread; keep one client for the life of the application.
/// </summary>
public sealed partial class ToystoreHttpClient : IToystore, IHasOrigin, IDisposable
{
    private readonly ToystoreHttpOptions _options;
    private readonly NodeSender _sender;
    private readonly StoreOrigin _origin;

    /// <summary>Creates a client of the cluster at these nodes. Connects with the first call.</summary>
    /// <exception cref="ArgumentException">No node is named, an address is not an http or https URL, or a time is negative.</exception>
    public ToystoreHttpClient(ToystoreHttpOptions options)
        : this(options, services: null) { }

    /// <summary>Creates a client that writes to the log of an application, or without its services to standard error.</summary>
    internal ToystoreHttpClient(ToystoreHttpOptions options, IServiceProvider? services)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (
            options.Nodes.Count == 0
            || !options.Nodes.All(node => node.IsAbsoluteUri && (node.Scheme == Uri.UriSchemeHttp || node.Scheme == Uri.UriSchemeHttps))
        )
        {
            throw new ArgumentException("Give at least one node, each as http://host:port or https://host:port.", nameof(options));
        }

        _origin = new StoreOrigin(AskForClusterAsync);
        _origin.LogTo(services);
        _sender = new NodeSender(options, IHasOrigin.LoggerOf(this));
        _options = _sender.Context.Options;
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

        var call = new Call(CallKind.Read, Limit(options.Timeout)) { Shared = new SharedCall.Read(key, options), Key = key };
        return Replies.Read(await _sender.SendAsync(call, cancellationToken));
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
    public ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(update);
        options ??= new WriteOptions();
        return (Requests.Check((update as Update.Swap)?.By, options) ?? RequestRules.Check(update, options)) is { } problem
            ? new(new WriteOutcome.Invalid(problem))
            : WriteAsync(key, null, options with { Update = update }, cancellationToken);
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
        return Replies.List(await _sender.SendAsync(CallKind.Read, node => Requests.List(node, options), limit, cancellationToken));
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<WatchEvent> WatchAsync(
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        new StreamCall<WatchEvent>(
            _sender,
            (node, cursor) => Requests.Watch(node, prefix, (options ?? new()) with { Cursor = cursor ?? options?.Cursor }),
            WatchJson.Read
        ).RunAsync(cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(command);
        var onlyReads = CommandCalls.OnlyReads(command.Name);
        var call = CallOf(new SharedCall.OnKey(command), command.Key, onlyReads, CommandCalls.MayBlock(command.Name));
        return CommandCalls.OutcomeOf(await _sender.SendAsync(call, cancellationToken), onlyReads);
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
        var call = CallOf(new SharedCall.Commands(request), CommandCalls.GuessKey(request), onlyReads, CommandCalls.MayBlock(request));
        return CommandCalls.OutcomeOf(await _sender.SendAsync(call, cancellationToken), onlyReads);
    }

    /// <inheritdoc/>
    public async ValueTask<long> PublishAsync(string channel, ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default)
    {
        var name = ChannelInbox.NameOf(channel);
        return CommandCalls.ReceiversOf(
            await _sender.SendAsync(
                CallKind.Write,
                node => CommandCalls.Publish(node, name, message, _options.AnnouncedBytesMin),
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
        return new StreamCall<ChannelEvent>(_sender, (node, _) => CommandCalls.Listen(node, name), CommandJson.ReadEvent).RunAsync(
            cancellationToken
        );
    }

    /// <inheritdoc/>
    /// <remarks>
    /// Calls for elements take as long as a listing may, since the owner may have to read the collection from its disk first.
    /// </remarks>
    public async ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new ElementReadOptions();
        if (ElementRules.Check(options) is { } problem)
        {
            return new ElementReadOutcome.Invalid(problem);
        }

        var call = new Call(CallKind.Read, _options.ListTimeout) { Request = node => ElementCalls.Get(node, key, options), Key = key };
        return ElementCalls.OfRead(await _sender.SendAsync(call, cancellationToken));
    }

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
        if (ElementRules.RefusalOf(type, elements, options) is { } refusal)
        {
            return new(refusal);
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
        ElementRules.RefusalOf(names.Count) is { } refusal
            ? new(refusal)
            : WriteAsync(HttpMethod.Delete, key, ElementJson.OfNames(names), cancellationToken);

    /// <summary>
    /// Closes the connections, and stops all background work. Calls in progress end as if their connections had broken. Watches,
    /// subscriptions and later calls throw <see cref="ObjectDisposedException"/>.
    /// </summary>
    public void Dispose() => _sender.Dispose();

    private Call CallOf(SharedCall commands, Key key, bool onlyReads, bool mayBlock) =>
        new(onlyReads ? CallKind.Read : CallKind.Write, mayBlock ? _options.Timeout + KeyCommand.WaitMax : _options.Timeout)
        {
            Shared = commands,
            Key = key,
            MayBlock = mayBlock,
            MustBeAwaited = !onlyReads,
        };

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

    private async ValueTask<WriteOutcome> WriteAsync(Key key, Value? value, WriteOptions options, CancellationToken cancellationToken)
    {
        if ((Requests.Check(value, options) ?? RequestRules.Check(key, value, options)) is { } problem)
        {
            return new WriteOutcome.Invalid(problem);
        }

        var call = new Call(CallKind.Write, Limit(options.Timeout)) { Shared = new SharedCall.Write(key, value, options), Key = key };
        return Replies.Write(await _sender.SendAsync(call, cancellationToken));
    }

    private async ValueTask<ElementWriteOutcome> WriteAsync(
        HttpMethod method,
        Key key,
        ReadOnlyMemory<byte> body,
        CancellationToken cancellationToken
    )
    {
        var call = new Call(CallKind.Write, _options.ListTimeout)
        {
            Request = node => ElementCalls.Write(node, method, key, body, _options.AnnouncedBytesMin),
            Key = key,
        };
        return ElementCalls.OfWrite(await _sender.SendAsync(call, cancellationToken));
    }

    private TimeSpan Limit(TimeSpan? given) => given is { } named ? named + _options.Grace : _options.Timeout;
}
