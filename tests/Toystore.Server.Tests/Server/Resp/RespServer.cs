using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Node;
using Toystore.Server;
using Toystore.Server.Access;
using Toystore.Server.Resp;

namespace Toystore.Tests.Server.Resp;

/// <summary>The door for Redis clients in front of a store in memory. Its clients connect without a network.</summary>
internal sealed class RespServer
{
    private readonly RespDoor _door;

    /// <summary>
    /// Asks for <paramref name="token"/> if there is one, and takes values of up to <paramref name="valueBytesMax"/>, and of up to
    /// <paramref name="bodiesBytesMax"/> together. <paramref name="store"/>: instead of <see cref="Store"/>. <paramref name="node"/>: to
    /// run operations.
    /// </summary>
    public RespServer(
        string? token = null,
        int valueBytesMax = 1 << 20,
        string self = "n1",
        long bodiesBytesMax = 1 << 30,
        IToystore? store = null,
        ToystoreNode? node = null,
        TimeProvider? time = null,
        EndpointAccess? access = null,
        Backlogs? backlogs = null,
        ValueMemory? operations = null,
        RedisMode? mode = RedisMode.Cluster,
        string? sentinelName = null,
        IClusterView? cluster = null,
        bool masterIsHub = false
    )
    {
        Store = new RecordingToystore(time ?? Time);
        var rooms = new ValueMemoryPools(bodiesBytesMax, Time);
        _door = new RespDoor(
            store ?? Store,
            cluster ?? Cluster,
            new RespDoorOptions
            {
                Self = self,
                Mode = mode,
                MasterIsHub = masterIsHub,
                SentinelName = sentinelName,
                ValueBytesMax = valueBytesMax,
                Rooms = rooms with { Operations = operations ?? rooms.Operations },
                Backlogs = backlogs,
                Access = token is null ? access : new EndpointAccess([token], null, Time),
            },
            time ?? Time,
            NullLogger<RespDoor>.Instance,
            node
        );
    }

    public RecordingToystore Store { get; }

    public RingOfMembers Cluster { get; } = new();

    public ManualTime Time { get; } = new();

    public CommandTable Commands => _door.Commands;

    public RespClient Connect(string from = "127.0.0.1", int unreadBytesMax = 0, int unsentBytesMax = 0) =>
        new(_door.OnConnectedAsync, IPAddress.Parse(from), unreadBytesMax, unsentBytesMax);
}
