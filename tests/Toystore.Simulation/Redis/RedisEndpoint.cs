using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Toystore.Commands;
using Toystore.Node;
using Toystore.Node.Runtime;
using Toystore.Server.Access;
using Toystore.Server.Resp;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Scheduling;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Redis;

/// <summary>
/// The Redis port of one process: the real <see cref="RespDoor"/>, and the connections to it. Clients share these as they would share a
/// pool, so a connection serves many pipelines, but one client at a time.
/// </summary>
internal sealed class RedisEndpoint
{
    private readonly World _world;
    private readonly Life _life;
    private readonly Chance _chance;
    private readonly NodeCounters _counters;
    private readonly ClientCalls _calls;
    private readonly SynchronizationContext _context;
    private readonly Lazy<ConnectionHandler> _door; // created in the process, since it starts work there
    private readonly Stack<RedisConnection> _idle = new();

    public RedisEndpoint(World world, Life life, NodeLifetime running, NodeSeams seams, ClientCalls calls, Chance chance)
    {
        _world = world;
        _life = life;
        _chance = chance;
        _counters = running.Engine!.Counters;
        _calls = calls;
        _context = chance.Hits(0.75) ? new SimulatedSocketLoop(life) : life; // only Linux has socket loops
        var node = new ToystoreNode(world.Options, running, seams);
        var options = RespDoorOptions.Of(world.Options) with
        {
            Self = life.Name,
            Mode = RedisMode.Standalone,
            Access = new EndpointAccess([], node: null, node.Clock) { TrustsAll = true },
        };
        _door = new(() => new RespDoor(node, node, options, node.Clock, new Logger<RespDoor>(new NodeLogs(seams.Log)), node));
    }

    /// <summary>Returns a connection that the node has answered on; null if the process ends first.</summary>
    public async Task<RedisConnection?> ConnectAsync()
    {
        while (_idle.TryPop(out var idle))
        {
            if (!idle.IsBroken)
            {
                return idle;
            }
        }

        var connection = new RedisConnection(_life.Loop, _chance, _counters, _calls, _idle.Push);
        _ = ServeAsync(connection);
        return await connection.AskAsync(Words.Of("ping")) is null ? null : connection;
    }

    private async Task ServeAsync(RedisConnection connection)
    {
        try
        {
            await _life.RunAsync(
                async () =>
                {
                    await Detached.Start(() => _door.Value.OnConnectedAsync(new Accepted(connection)), _context);
                    return true;
                },
                whenGone: false
            );
        }
        catch (Exception e)
        {
            _world.Violations.Add(FailureKind.NodeThrew, nameof(RedisEndpoint), $"{_life.Name} threw at a Redis connection: {e}");
        }

        connection.Break();
    }

    private sealed class Accepted(RedisConnection connection) : ConnectionContext
    {
        public override string ConnectionId { get; set; } = "";

        public override IFeatureCollection Features { get; } = new FeatureCollection();

        public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

        public override IDuplexPipe Transport { get; set; } = connection.NodeSide;

        public override void Abort(ConnectionAbortedException abortReason) => connection.Break();
    }
}
