using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Toystore.Client;

/// <summary>
/// Sends calls to a cluster. <see cref="CallRouter"/> chooses their nodes, a <see cref="PendingCall"/> makes the attempts of each, and a
/// <see cref="NodeLink"/> carries these to one node. Safe to use from any thread.
/// </summary>
internal sealed class NodeSender : IDisposable
{
    private readonly CallRouter _router;
    private readonly Discovery? _discovery;

    /// <summary>Creates a sender, which connects with the first call.</summary>
    /// <exception cref="ArgumentException">An option is wrong.</exception>
    public NodeSender(ToystoreHttpOptions given, ILogger logger)
    {
        var options = NodeAddresses.Normalize(given.WithFiniteTimes());
        Context = new ClientContext(options, options.IsInteractive ? NullLogger.Instance : logger);
        _router = new CallRouter(Context);
        if (options.RingInterval is { } interval)
        {
            _discovery = new Discovery(_router, interval);
            _router.Troubled += _discovery.NoteTrouble;
        }
    }

    /// <summary>The parts that the whole client shares.</summary>
    public ClientContext Context { get; }

    /// <summary>The nodes that the client knows.</summary>
    public KnownNodes Nodes => _router.Nodes;

    /// <summary>The number of shared connections that take calls.</summary>
    public int SharedConnections => Nodes.All.Count(static node => node.Sharing.Connection is { IsOpen: true });

    /// <summary>Sends a call. Failures of nodes and of the network are results.</summary>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed of before the call.</exception>
    public ValueTask<Sent> SendAsync(in Call call, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        NoteUse();
        _router.Budget.NoteCall();
        return new PendingCall(_router, call).RunAsync(cancellationToken);
    }

    /// <summary>Sends a call that is always a request of its own, and has no key.</summary>
    public ValueTask<Sent> SendAsync(
        CallKind kind,
        Func<Uri, HttpRequestMessage> request,
        TimeSpan limit,
        CancellationToken cancellationToken
    ) => SendAsync(new Call(kind, limit) { Request = request }, cancellationToken);

    /// <summary>Notes that the client is in use, which keeps its members up to date.</summary>
    /// <exception cref="ObjectDisposedException">The client was disposed of.</exception>
    public void NoteUse()
    {
        ObjectDisposedException.ThrowIf(Context.IsDisposed, typeof(ToystoreHttpClient));
        _discovery?.RefreshIfDue();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Context.Dispose();
        _router.Dispose();
    }
}
