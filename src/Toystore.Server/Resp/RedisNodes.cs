using System.IO.Hashing;
using System.Text;
using Toystore.Core.Placement;
using Toystore.Node;

namespace Toystore.Server.Resp;

/// <summary>
/// Chooses the member that a Redis Cluster client or a Sentinel client is sent to as its master. Every node makes the same choice for a
/// client's address, and clients spread over the members (docs/decisions/0014-one-shard-for-redis-clients.md). With
/// <c>--redis-master hub</c> all clients count as one, and are sent to the log's leader.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="options">The options of the listener.</param>
/// <param name="node">The node; null if the listener stands in front of another store.</param>
internal sealed class RedisNodes(IClusterView cluster, RespDoorOptions options, ToystoreNode? node)
{
    private const string AllClients = "*";

    /// <inheritdoc cref="RespDoorOptions.MasterIsHub"/>
    public bool MasterIsHub => options.MasterIsHub;

    /// <summary>Returns the id of a member as clients expect one: forty hexadecimal digits.</summary>
    public static string HexOf(string id) => Convert.ToHexStringLower(Encoding.UTF8.GetBytes(id)).PadLeft(40, '0');

    /// <summary>
    /// Returns the members that take Redis clients and can be reached, the master first. Suspect members come last: a client that asks
    /// again because its master died must not be sent back there. Those that are <paramref name="avoided"/> come just before them.
    /// <paramref name="prefersLeader"/>: true to put the leader first, if all slots have the same.
    /// </summary>
    public async ValueTask<List<RedisNode>> ForAsync(RespSession session, IReadOnlySet<string>? avoided = null, bool prefersLeader = false)
    {
        var nodes = new List<RedisNode>();
        foreach (var member in (await cluster.RingAsync()).Members)
        {
            if (member.Up && Endpoint.TryParse(member.Redis, out var at))
            {
                nodes.Add(new RedisNode(member.Id, at.Host, at.Port) { IsSuspect = member.Suspect });
            }
        }

        var leader = node is not null && (MasterIsHub || (prefersLeader && !node.HasSetLogs)) ? await node.FindLeaderAsync() : null;
        return
        [
            .. nodes
                .OrderBy(static each => each.IsSuspect)
                .ThenBy(each => avoided?.Contains(each.Id) == true)
                .ThenBy(each => each.Id != leader)
                .ThenBy(each => MasterIsHub ? nodes.IndexOf(each) : 0) // the order in which voters stand for election
                .ThenBy(each => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{ClientOf(session)} {each.Id}"))),
        ];
    }

    /// <summary>
    /// Returns the ranges of slots that each of some members leads; null if all slots have one leader. A slot whose leader is not among
    /// them goes to its next owner.
    /// </summary>
    public async ValueTask<ILookup<RedisNode, (int First, int Last)>?> RangesByLeaderAsync(IReadOnlyList<RedisNode> nodes)
    {
        if (node is not { HasSetLogs: true })
        {
            return null;
        }

        var usable = nodes.Where(static each => !each.IsSuspect).ToDictionary(static each => each.Id);
        List<(RedisNode Master, int First, int Last)> runs = [];
        foreach (var range in (await cluster.RingAsync()).Ranges)
        {
            var master = range
                .Owners.Prepend(range.Leader ?? "")
                .Select(usable.GetValueOrDefault)
                .OfType<RedisNode>()
                .FirstOrDefault(nodes[0]);
            if (runs is [.., var last] && last.Master == master)
            {
                runs[^1] = last with { Last = range.Last };
            }
            else
            {
                runs.Add((master, range.First, range.Last));
            }
        }

        return runs.ToLookup(static run => run.Master, static run => (run.First, run.Last));
    }

    /// <summary>Tells a member that a client is about to connect to it, and which master it was given.</summary>
    public Task ReferAsync(RespSession session, RedisNode member, RedisNode master) =>
        node?.ReferAsync(ClientOf(session), member.Id, master.Id) ?? Task.CompletedTask;

    /// <summary>True if a Sentinel has sent the client to this node.</summary>
    public bool IsReferred(RespSession session) => NamedFor(session) is not null;

    /// <summary>
    /// Returns the client's master if a Sentinel has shown it this node as a replica; otherwise null. Such clients check the role, each
    /// with another command. StackExchange.Redis is shown no replicas, so it was not meant, and would not write to one.
    /// </summary>
    public async ValueTask<RedisNode?> OtherMasterAsync(RespSession session) =>
        NamedFor(session) is { } named && named != options.Self && !session.Library.Contains("SE.Redis", StringComparison.Ordinal)
            ? (await ForAsync(session)).Find(each => each.Id == named)
            : null;

    // Scripts and the console have no address, and come through no Sentinel.
    private string ClientOf(RespSession session) => MasterIsHub && session.Host.Length > 0 ? AllClients : session.Host;

    private string? NamedFor(RespSession session) => node?.SentinelClients.MasterOf(ClientOf(session));
}

/// <summary>The address at which a member takes Redis clients.</summary>
internal sealed record RedisNode(string Id, string Host, int Port)
{
    /// <summary>True if the member has not answered lately.</summary>
    public bool IsSuspect { get; init; }
}
