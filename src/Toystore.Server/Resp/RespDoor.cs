using System.Net;
using System.Reflection;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Toystore.Commands;
using Toystore.Node;
using Toystore.Node.Jobs;
using Toystore.Node.Publishing;
using Toystore.Node.Runtime;
using Toystore.Node.Sockets;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>The Redis door: handles the connections of clients that speak the Redis protocol.</summary>
internal sealed class RespDoor : ConnectionHandler
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _time;
    private readonly IToystore _store;
    private readonly OwnerCommands _owners;
    private readonly Connections _connections;
    private readonly SlowLog _slow;
    private readonly CommandTable _commands;
    private readonly int _valueBytesMax;
    private readonly ValueRooms _rooms;
    private readonly Backlogs _backlogs;
    private readonly DoorAccess _access;
    private readonly ILogger _logger;
    private readonly DoorBatches? _batches; // null if the store is no node

    public RespDoor(
        IToystore store,
        IClusterView cluster,
        RespDoorOptions options,
        TimeProvider time,
        ILogger<RespDoor> logger,
        ToystoreNode? node = null
    )
    {
        (_logger, _time, _connections, _slow) = (logger, time, new Connections(time), new SlowLog(time));
        _batches = node is null ? null : new DoorBatches(node, time);
        (_valueBytesMax, _access, _rooms) = (
            options.ValueBytesMax,
            options.Access ?? new DoorAccess([], node?.Access, time) { TrustsAll = options.TrustsClients },
            options.Rooms ?? new ValueRooms(MemoryShares.OfProcess.ClientValues, time)
        );
        _backlogs = options.Backlogs ?? new Backlogs(MemoryShares.OfProcess.Backlogs, logger);
        (_store, _owners) = (store, new OwnerCommands(node));
        var version = typeof(RespDoor)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion.Split('+')[0]
            ?? "0";
        Func<Reply?> gone = () => node is { IsGone: true } ? Errors.Of(ErrorCause.Transient, node.Problem!) : null;
        var keyspace = new KeyspaceCommands(store, gone);
        var listeners = node?.Listeners ?? new Listeners();
        var alone = node is null ? new Publisher(listeners, static _ => []) : null;
        var messages = new MessageCommands(listeners, () => alone ?? node!.Publisher, gone);
        _commands = new CommandTable([
            .. new ConnectionCommands(_connections, _access, ServerCommands.RedisVersion).All,
            .. new AclCommand(_access, node, () => _commands!).All,
            .. TransactionCommands.All,
            .. _owners.All,
            .. new ScriptCommands(_owners).All,
            .. keyspace.All,
            .. messages.All,
            .. new ToyCommands(store, () => _commands!).All,
            .. new ClusterCommands(cluster, options.Self, keyspace, gone).All,
            .. new ServerCommands(() => _commands!, _connections, _slow, keyspace, time, messages, version).All,
        ]);
        _access.Node?.Changed += () => _ = ReviewAsync(static session => session.CloseIfForbidden());
        node?.Departed += () => _ = ReviewAsync(static session => session.CloseIfListening()); // no message reaches this node any more
        _access
            .Node
            ?.RefusedInScript += (entry, reason) =>
                _access.Refusals.Add(new Refusal(reason, "lua", entry.Key ?? entry.Command, entry.User), entry.Address);
    }

    /// <summary>The table of all commands that clients can use.</summary>
    public CommandTable Commands => _commands;

    /// <inheritdoc/>
    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        var (tls, from) = (connection.Features.Get<ITlsConnectionFeature>(), connection.RemoteEndPoint as IPEndPoint);
        var isHere =
            from is null || IPAddress.IsLoopback(from.Address) || from.Address.Equals((connection.LocalEndPoint as IPEndPoint)?.Address);
        var caller = _access.Of(new Origin("redis", from?.Address, from?.Port ?? 0, tls is not null || isHere), tls?.ClientCertificate);
        if (!caller.IsIn)
        {
            _access.RefuseCertificate(caller);
        }

        var session = _connections.Begin(
            connection.RemoteEndPoint?.ToString() ?? "?:0",
            connection.LocalEndPoint?.ToString() ?? "?:0",
            caller
        );
        session.Keys = new SessionKeys(session, _store, _owners.Find, _valueBytesMax, _time);
        try
        {
            using var serving = new RespConnection(
                connection.Transport,
                session,
                _commands,
                _connections,
                _slow,
                _valueBytesMax,
                _rooms,
                _batches,
                _time,
                _logger
            );
            session.Close = () =>
            {
                session.IsClosed = true;
                serving.End();
                _ = _time.CreateTimer(static it => ((ConnectionContext)it!).Abort(), connection, Patience, Timeout.InfiniteTimeSpan); // for a client that does not read
            };
            using var backlog = session.Backlog = _backlogs.Open(session.Address, () => Abort(serving, connection));
            var socket = connection.Features.Get<IConnectionSocketFeature>()?.Socket;
            using var closed = connection.ConnectionClosed.Register(() => serving.GiveUp(isGone: socket is { Connected: false })); // a client that closed only its side stays connected
            using var stopping = connection
                .Features.Get<IConnectionLifetimeNotificationFeature>()
                ?.ConnectionClosedRequested.Register(serving.End);
            await (connection.Features.Get<SocketLoop>() is { } loop ? Detached.Start(serving.RunAsync, loop) : serving.RunAsync());
        }
        finally
        {
            _connections.End(session);
            session.LogOut();
        }
    }

    private static void Abort(RespConnection serving, ConnectionContext connection)
    {
        try
        {
            serving.End();
            connection.Abort();
        }
        catch (Exception end) when (end is ObjectDisposedException or InvalidOperationException)
        {
            // the connection has ended meanwhile
        }
    }

    // Leaves the thread that has learned of a change first: it has a topology to put in force.
    private async Task ReviewAsync(Action<RespSession> review)
    {
        await Task.Yield();
        foreach (var session in _connections.All)
        {
            try
            {
                review(session);
            }
            catch (Exception end) when (end is ObjectDisposedException or InvalidOperationException)
            {
                // the connection has ended meanwhile
            }
        }
    }
}
