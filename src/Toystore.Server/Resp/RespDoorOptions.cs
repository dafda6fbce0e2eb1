using Toystore.Node;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>Options for serving Redis clients.</summary>
public sealed record RespDoorOptions
{
    /// <summary>The id of the node that serves the clients, like <c>n1</c>.</summary>
    public required string Self { get; init; }

    /// <summary>The largest value, and the longest argument, in bytes: 1 to 2^30, default 16 MiB.</summary>
    public int ValueBytesMax { get; init; } = 16 << 20;

    /// <summary>The kind of server that clients see; null, the default, for the node's mode, or standalone without a node.</summary>
    public RedisMode? Mode { get; init; }

    /// <inheritdoc cref="ToystoreOptions.RedisMasterIsHub"/>
    internal bool MasterIsHub { get; init; }

    /// <summary>The name of the master if the endpoint is a Sentinel's; null for one that serves keys.</summary>
    internal string? SentinelName { get; init; }

    /// <summary>The memory for large values, if several endpoints share it; null for memory of the Redis endpoint's own.</summary>
    internal ValueMemoryPools? Rooms { get; init; }

    /// <summary>The memory that all clients may hold at their own pace; null for a share of the process's.</summary>
    internal Backlogs? Backlogs { get; init; }

    /// <summary>
    /// True if the application decides who can connect, so that every client may do everything. False by default: clients need a token or
    /// a user, as at a node's own port.
    /// </summary>
    public bool TrustsClients { get; init; }

    /// <summary>The access control; null for that of an application which has no tokens.</summary>
    internal EndpointAccess? Access { get; init; }

    /// <summary>Returns the options that fit a node.</summary>
    internal static RespDoorOptions Of(ToystoreOptions node) =>
        new()
        {
            Self = node.NodeId,
            ValueBytesMax = (int)Math.Clamp(node.ValueBytesMax, 1, 1 << 30),
            MasterIsHub = node.RedisMasterIsHub,
        };
}
