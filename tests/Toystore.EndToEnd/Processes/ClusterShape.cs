using System.Text.Json;
using System.Text.Json.Serialization;

namespace Toystore.EndToEnd.Processes;

/// <summary>What a cluster of a test is like.</summary>
internal sealed record ClusterShape(int Nodes)
{
    private static readonly JsonSerializerOptions WithoutNulls = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    public int N { get; init; } = 3;

    public string Durability { get; init; } = "fsync";

    public int ValueLimit { get; init; } = 16 << 20;

    public string LogLevel { get; init; } = "Information";

    /// <summary>What a write without a context does to all keys.</summary>
    public string Policy { get; init; } = "siblings";

    /// <summary>The first value of the setting <c>order</c>; null for the default.</summary>
    public string? InitialOrder { get; init; }

    /// <summary>The first of its nodes' ports; null for any that are free.</summary>
    public int? FirstPort { get; init; }

    /// <summary>True if its nodes are told to be single Redis servers, as in any new cluster, and answer as Sentinels.</summary>
    public bool IsStandalone { get; init; }

    /// <summary>True if its nodes present themselves as a Redis Cluster.</summary>
    public bool IsRedisCluster { get; init; }

    /// <summary>True if its nodes see <see cref="RealNode.ManyProcessors"/>, and so have several shards and socket loops.</summary>
    public bool HasManyProcessors { get; init; }

    /// <summary>What its nodes ask clients for; null for nothing, which goes on loopback alone.</summary>
    public string? Token { get; init; }

    /// <summary>Where node 1 to the number of nodes run.</summary>
    public Func<int, NodePlace> PlaceOf { get; init; } = static _ => NodePlace.Loopback;

    /// <summary>The file that its nodes start with.</summary>
    public string ToJson(Guid id, IEnumerable<RealNode> members) =>
        JsonSerializer.Serialize(
            new
            {
                clusterId = id,
                n = N,
                durability = Durability,
                valueLimit = ValueLimit,
                logLevel = LogLevel,
                initialOrder = InitialOrder,
                redisMode = IsRedisCluster ? "cluster" : null,
                policies = new[] { new { prefix = "", policy = Policy } },
                members = members.Select(node => new
                {
                    id = node.Id,
                    peer = node.PeerAddress,
                    http = node.HttpAddress,
                    redis = node.RedisAddress,
                }),
            },
            WithoutNulls
        );
}
