using System.Net;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Peers;

/// <summary>Connects a node with its peers over a transport: links for its own requests, and a server for theirs.</summary>
internal sealed class PeerNetwork : IPeerNetwork
{
    private readonly PeerOptions _options;
    private volatile PeerDirectory _directory;
    private readonly EndPoint _here;
    private readonly IPeerTransport _transport;
    private readonly PeerLinks _links;
    private readonly TimeProvider _time;
    private readonly ILoggerFactory _loggers;
    private PeerServer? _server;
    private IPeerListener? _listener;

    /// <param name="options">The identity of this node, and the bounds of its connections.</param>
    /// <param name="topology">The topology that names the other nodes.</param>
    /// <param name="listen">The address to listen on; null for the one in the topology.</param>
    /// <param name="transport">Carries the bytes.</param>
    /// <param name="time">The clock of deadlines and pauses.</param>
    /// <param name="random">Spreads attempts to connect.</param>
    /// <param name="loggers">Create the logs of connections made, lost and refused.</param>
    public PeerNetwork(
        PeerOptions options,
        Topology topology,
        Endpoint? listen,
        IPeerTransport transport,
        TimeProvider time,
        Random random,
        ILoggerFactory loggers
    )
    {
        _options = options;
        _transport = transport;
        _time = time;
        _loggers = loggers;
        _directory = PeerDirectory.Of(topology);
        _here = listen is { } elsewhere ? PeerDirectory.EndPointOf(elsewhere) : _directory.Members[options.Self];
        _links = new PeerLinks(_options, () => _directory, transport, time, random, loggers.CreateLogger<PeerLinks>());
    }

    /// <inheritdoc/>
    public IPeers Peers => _links;

    /// <inheritdoc cref="PeerServer.Callers"/>
    public List<NodeId> Callers() => _server?.Callers() ?? [];

    /// <inheritdoc/>
    public void Follow(PeerDirectory directory)
    {
        var before = _directory;
        _directory = directory;
        _links.Follow(before);
        _server?.Follow(directory);
    }

    /// <inheritdoc/>
    /// <remarks>Members that refused the earlier keys are tried again at once.</remarks>
    public void Use(KeyRing keys)
    {
        _options.Keys.Use(keys);
        foreach (var member in _directory.Members.Keys.Order())
        {
            _links.HeardFrom(member);
        }
    }

    /// <inheritdoc/>
    public async ValueTask StartAsync(IPeerHandler handler, CancellationToken cancellationToken)
    {
        _server = new PeerServer(_options, () => _directory, handler, _time, _loggers.CreateLogger<PeerServer>());
        _listener = await _transport.ListenAsync(_server, _here, cancellationToken);
    }

    /// <inheritdoc/>
    /// <remarks>Every node refuses a hello with its own id. The session number tells this process whether the hello was its own.</remarks>
    public async ValueTask<IdHolder> FindHolderAsync(EndPoint address, CancellationToken cancellationToken)
    {
        if (address is IPEndPoint && address.Equals(_here))
        {
            return IdHolder.ThisProcess;
        }

        var self = _options.Self;
        var session = (ulong)_time.GetTimestamp();
        var hello = new Hello(_options.VersionMin, _options.VersionMax, _options.Cluster, self, self, default, 0, PeerLane.Data, session);
        var arrived = _server!.ExpectOwnHello(session);
        PeerFailure? failure;
        try
        {
            (var connection, failure) = await PeerConnection.OpenAsync(_transport, address, hello, _options, _time, cancellationToken);
            connection?.Dispose();
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            return IdHolder.Nobody; // the process may be out of sockets, for example
        }

        return arrived.IsCompleted ? IdHolder.ThisProcess
            : failure is { Code: RefusalCode.SameId } ? IdHolder.AnotherProcess
            : failure is { State: PeerState.Suspect, HadConnected: true } ? IdHolder.Unidentified
            : IdHolder.Nobody;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_listener is not null)
        {
            await _listener.DisposeAsync();
        }

        await _links.DisposeAsync();
        _server?.Dispose();
    }
}
