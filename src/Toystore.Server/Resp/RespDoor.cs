using System.Net;
using System.Reflection;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Toystore.Commands;
using Toystore.Node;
using Toystore.Node.Clients;
using Toystore.Node.Insight;
using Toystore.Node.Publishing;
using Toystore.Node.Runtime;
using Toystore.Node.Sockets;
using Toystore.Queues;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>The Redis endpoint: handles the connections of clients that speak the Redis protocol.</summary>
internal sealed class RespDoor : ConnectionHandler
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ScriptsWaitMax = TimeSpan.FromMilliseconds(250);

    private readonly TimeProvider _time;
    private readonly IToystore _store;
    private readonly OwnerCommands _owners;
    private readonly Connections _connections;
    private readonly ClientActivity _activity;
    private readonly CommandTable _commands;
    private readonly int _valueBytesMax;
    private readonly ValueMemoryPools _rooms;
    private readonly Backlogs _backlogs;
    private readonly EndpointAccess _access;
    private readonly ILogger _logger;
    private readonly SentinelCommands? _sentinel; // null unless the endpoint is a Sentinel's
    private readonly ClientFailover? _failover; // null for a Sentinel, and if the store is no node
    private readonly ToystoreNode? _node;
    private Task? _scriptsFetched;

    public RespDoor(
        IToystore store,
        IClusterView cluster,
        RespDoorOptions options,
        TimeProvider time,
        ILogger<RespDoor> logger,
        ToystoreNode? node = null
    )
    {
        _logger = logger;
        _time = time;
        _connections = new Connections(time) { Tracker = new Tracker(() => node?.Feed) };
        _activity = node is not null && options.SentinelName is null ? node.Activity : new ClientActivity(time);
        _valueBytesMax = options.ValueBytesMax;
        _access = options.Access ?? new EndpointAccess([], node?.Access, time) { TrustsAll = options.TrustsClients };
        _rooms = options.Rooms ?? new ValueMemoryPools(MemoryBudgets.OfProcess.ClientValues, time);
        _backlogs = options.Backlogs ?? _rooms.BacklogsWith(logger);
        _store = store;
        _owners = new OwnerCommands(node);
        _node = node;
        var version = typeof(RespDoor)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion.Split('+')[0]
            ?? "0";
        Func<Reply?> gone = () => node is { IsGone: true } ? Errors.Of(ErrorCause.Transient, node.Problem!) : null;
        var keyspace = new KeyspaceCommands(store, gone);
        var listeners = node?.Listeners ?? new Listeners();
        var alone = node is null ? new Publisher(listeners, static _ => new MemberReplies([], [])) : null;
        var notifications = new Notifications(listeners, () => node?.Feed);
        var messages = new MessageCommands(listeners, notifications, () => alone ?? node!.Publisher, gone, () => node?.Problem);
        var role = new ServerRole(options, node, cluster);
        if (options.SentinelName is { } name)
        {
            _sentinel = new SentinelCommands(new SentinelSurvey(options.Self, role, node, time), options.Self, name, time);
        }
        else if (node is not null)
        {
            node.RedisServer = AnswerScriptAsync;
            _failover = new ClientFailover(_connections, role, time);
            _ = CloseIfModeChangesAsync(node, role);
        }

        var info = new InfoCommand(() => _commands!, _connections, keyspace, messages, role, node, time, version) { Sentinel = _sentinel };
        Command[] common =
        [
            .. new ConnectionCommands(_connections, _access, role, listeners).All,
            .. messages.All,
            .. new ServerCommands(() => _commands!, _activity.Slow, info, role, notifications, time).All,
        ];
        _commands = _sentinel is not null
            ? new CommandTable([.. common.Where(SentinelCommands.Shares), .. _sentinel.All]) { Advice = SentinelCommands.Advice }
            : new CommandTable([
                .. common,
                .. new AclCommand(_access, node, () => _commands!).All,
                .. TransactionCommands.All,
                .. _owners.All,
                .. new ScriptCommands(_owners, node?.Scripts ?? new ScriptSources(), () => node?.SharedScripts).All,
                .. keyspace.All,
                .. new ReplicationCommands(node, cluster, role, time).All,
                _connections.Monitors.CommandFor(listeners),
                .. new ToyCommands(store, () => _commands!).All,
                .. new ClusterCommands(options.Self, role, keyspace, gone).All,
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

    /// <summary>The counts of <c>INFO</c>.</summary>
    public RespStats Stats => _connections.Stats;

    /// <inheritdoc/>
    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        var tls = connection.Features.Get<ITlsConnectionFeature>();
        var from = connection.RemoteEndPoint as IPEndPoint;
        var isHere =
            from is null || IPAddress.IsLoopback(from.Address) || from.Address.Equals((connection.LocalEndPoint as IPEndPoint)?.Address);
        var caller = (connection as LocalConnection)?.Caller
            ?? _access.Of(new Origin("redis", from?.Address, from?.Port ?? 0, tls is not null || isHere), tls?.ClientCertificate);
        if (!caller.IsIn)
        {
            _access.RefuseCertificate(caller);
        }

        await (FetchScriptsAsync() ?? Task.CompletedTask);
        var session = _connections.Begin(
            connection.RemoteEndPoint?.ToString() ?? "?:0",
            connection.LocalEndPoint?.ToString() ?? "?:0",
            caller
        );
        session.Keys = new SessionKeys(session, _store, _owners.Find, _valueBytesMax, _time);
        session.IsEncrypted = tls is not null;
        session.IsNoTouch = connection is LocalConnection; // the console's command line
        _failover?.Watch();
        var left = new TaskCompletionSource();
        try
        {
            using var serving = new RespConnection(
                connection.Transport,
                session,
                _commands,
                _connections,
                new RequestRecorder(_activity, session, _time),
                _valueBytesMax,
                _rooms,
                _node,
                _time,
                _logger
            );
            session.Close = () =>
            {
                session.IsClosed = true;
                serving.End();
                _ = _time.CreateTimer(static it => ((ConnectionContext)it!).Abort(), connection, WaitTimeout, Timeout.InfiniteTimeSpan); // for a client that does not read
            };
            using var backlog = session.Backlog = _backlogs.Open(session.Address, () => Abort(serving, connection));
            var socket = connection.Features.Get<IConnectionSocketFeature>()?.Socket;
            session.FindClosed = () => serving.FindClosed(socket);
            using var closed = connection.ConnectionClosed.Register(() => serving.GiveUp(isGone: socket is { Connected: false })); // a client that closed only its side stays connected
            using var stopping = connection
                .Features.Get<IConnectionLifetimeNotificationFeature>()
                ?.ConnectionClosedRequested.Register(serving.End);
            _ = _sentinel?.AnnounceAsync(session, left.Task);
            if (connection.Features.Get<SocketLoop>() is { } loop)
            {
                await Detached.Start(serving.RunAsync, loop);
            }
            else
            {
                await serving.RunAsync();
            }
        }
        finally
        {
            left.SetResult();
            _connections.End(session);
            session.LogOut();
        }
    }

    /// <summary>Answers a command about the server for a script that this node runs, which has checked the user's right to it.</summary>
    public async ValueTask<Reply> AnswerScriptAsync(string? user, WordList words)
    {
        using var request = RespRequest.Of(words.All, words.Database);
        var (command, problem) = _commands.Find(request);
        if (command is null)
        {
            return _commands.Find(words.Word(0)) is null ? problem! : Errors.ArityInScript;
        }

        var caller = new Caller(_access, Identity.OfScript(user), new Origin("script", null, 0, IsPrivate: true));
        try
        {
            return await command.RunAsync(new RespSession(0, caller) { Database = words.Database }, request);
        }
        catch (CommandException refused)
        {
            return refused.Reply;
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

    // The first clients may come from a node that has died, and run the scripts that they have loaded there. Returns null if the node is
    // not up yet.
    private Task? FetchScriptsAsync() =>
        _scriptsFetched ??=
            _sentinel is not null || _node is null ? Task.CompletedTask
            : _node.SharedScripts is { } scripts ? scripts.FetchAsync().EndsWithinAsync(ScriptsWaitMax, _time)
            : null;

    // A client that connects before the node knows its cluster's mode may select a database that the other nodes refuse.
    private async Task CloseIfModeChangesAsync(ToystoreNode node, ServerRole role)
    {
        var assumed = role.Kind;
        await node.HasTopology;
        if (role.Kind != assumed)
        {
            await ReviewAsync(static session => session.Close());
        }
    }

    // Leaves the thread that has learned of a change first: it has a topology to put in force.
    private async Task ReviewAsync(Action<RespSession> review)
    {
        await Task.Yield();
        _connections.ForEach(review);
    }
}
