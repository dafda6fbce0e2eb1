using Toystore.Commands;
using Toystore.Core;
using Toystore.Node;

namespace Toystore.Server.Resp;

/// <summary>The kind of server that a listener claims to be, by which clients choose how they talk to it.</summary>
/// <param name="options">The options of the listener.</param>
/// <param name="node">The node; null if the listener stands in front of another store.</param>
/// <param name="cluster">The cluster.</param>
internal sealed class ServerRole(RespDoorOptions options, ToystoreNode? node, IClusterView cluster)
{
    /// <summary>The members, as clients are shown them.</summary>
    public RedisNodes Nodes { get; } = new(cluster, options, node);

    /// <summary>The listener's mode. Until the node knows its cluster's, this is the mode of a new cluster.</summary>
    public RedisMode Kind => options.Mode ?? node?.RedisMode ?? NewCluster.Mode;

    /// <summary>True for a node of a Redis Cluster.</summary>
    public bool IsCluster => options.SentinelName is null && Kind == RedisMode.Cluster;

    /// <summary>True if Redis Cluster clients are served.</summary>
    public bool ServesClusterClients => Kind != RedisMode.Single;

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

    /// <summary>The number of databases that clients may select.</summary>
    public int DatabaseCount => IsCluster ? 1 : Databases.Count;

    /// <summary>Returns the role that <c>ROLE</c>, <c>INFO</c> and <c>HELLO</c> show to a client.</summary>
    public async ValueTask<ShownRole> ShownToAsync(RespSession session) =>
        !IsMaster ? new ShownRole.LostReplica()
        : await Nodes.OtherMasterAsync(session) is { } master ? new ShownRole.Replica(master)
        : new ShownRole.Master();

    /// <summary>
    /// Returns the status of this node's region, or else of the cluster. Each region has its own Sentinels, majority and masters
    /// (regions.md, rule 14).
    /// </summary>
    public async ValueTask<ClusterStatus> StatusAsync() =>
        (node is null ? null : await node.RegionStatusAsync()) ?? await cluster.StatusAsync();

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

            database = request.DatabaseAt(1);
            return null;
        }
        catch (CommandException problem)
        {
            return problem.Reply;
        }
    }
}

/// <summary>The role of this node for one client.</summary>
internal abstract record ShownRole
{
    private ShownRole() { }

    /// <summary>A master.</summary>
    public sealed record Master : ShownRole;

    /// <summary>A replica of the master that a Sentinel has named. It takes writes all the same.</summary>
    public sealed record Replica(RedisNode Of) : ShownRole;

    /// <summary>A replica that has lost its master, because the node cannot write.</summary>
    public sealed record LostReplica : ShownRole;
}
