using Toystore.Commands;
using Toystore.Core;
using Toystore.Node;

namespace Toystore.Server.Resp;

/// <summary>The kind of server that a listener claims to be, by which clients choose how they talk to it.</summary>
/// <param name="options">The options of the listener.</param>
/// <param name="node">The node; null if the listener stands in front of another store.</param>
internal sealed class ServerRole(RespDoorOptions options, ToystoreNode? node)
{
    /// <summary>True for a node of a Redis Cluster.</summary>
    public bool IsCluster => options is { SentinelName: null, Mode: RedisMode.Cluster };

    /// <summary>True if Redis Cluster clients are served.</summary>
    public bool ServesClusterClients => options.Mode != RedisMode.Single;

    /// <summary>The reason why the node cannot write; null if it can.</summary>
    public string? WriteProblem => node?.WriteProblem;

    /// <summary>
    /// True if the node calls itself a master. One that cannot write passes for a replica that has lost its master, so that clients and
    /// load balancers which look for a master choose another node. Cluster clients go by <c>CLUSTER</c> instead.
    /// </summary>
    public bool IsMaster => IsCluster || WriteProblem is null;

    /// <summary>The mode, as <c>INFO</c> and <c>HELLO</c> name it.</summary>
    public string Mode =>
        options.SentinelName is not null ? "sentinel"
        : IsCluster ? "cluster"
        : "standalone";

    /// <summary>The level of the cluster, as far as the node knows it.</summary>
    public int Level => node?.Level ?? ClusterLevel.Newest;

    /// <summary>The version of Redis that is announced.</summary>
    public string Version => RedisVersions.At(Level);

    /// <summary>The number of databases that clients may select.</summary>
    public int DatabaseCount => IsCluster ? 1 : Databases.Count;

    /// <inheritdoc cref="ToystoreNode.RegionStatusAsync"/>
    public async ValueTask<ClusterStatus?> RegionStatusAsync() => node is null ? null : await node.RegionStatusAsync();

    /// <summary>Reads the database of a <c>SELECT</c>. Returns the error; null if the database may be selected.</summary>
    public Reply? Select(Words request, out int database)
    {
        database = 0;
        try
        {
            // A program that has ignored this error keeps its keys in database 0, until an operator changes the mode.
            if (IsCluster && request.Integer(1) != 0)
            {
                return DatabaseCommands.OutOfRange;
            }

            database = request.DatabaseAt(1, Level);
            return null;
        }
        catch (CommandException problem)
        {
            return problem.Reply;
        }
    }
}
