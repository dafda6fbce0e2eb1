using System.IO.Hashing;
using System.Text;
using Toystore.Core.Placement;

namespace Toystore.Server.Resp;

/// <summary>
/// Chooses the member that a Redis Cluster client or a Sentinel client is sent to as its master. Every node makes the same choice for a
/// client's address, and clients spread over the members (docs/decisions/0014-one-shard-for-redis-clients.md).
/// </summary>
internal static class RedisNodes
{
    /// <summary>
    /// Returns the members that take Redis clients and can be reached, the master first. Suspect members come last: a client that asks
    /// again because its master died must not be sent back there. Those that are <paramref name="avoided"/> come just before them.
    /// </summary>
    public static List<RedisNode> For(RespSession session, RingStatus ring, IReadOnlySet<string>? avoided = null)
    {
        var nodes = new List<RedisNode>();
        foreach (var member in ring.Members)
        {
            if (member.Up && Endpoint.TryParse(member.Redis, out var at))
            {
                nodes.Add(new RedisNode(member.Id, at.Host, at.Port) { IsSuspect = member.Suspect });
            }
        }

        return
        [
            .. nodes
                .OrderBy(static node => node.IsSuspect)
                .ThenBy(node => avoided?.Contains(node.Id) == true)
                .ThenBy(node => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{session.Host} {node.Id}"))),
        ];
    }

    /// <summary>Returns the id of a member as clients expect one: forty hexadecimal digits.</summary>
    public static string HexOf(string id) => Convert.ToHexStringLower(Encoding.UTF8.GetBytes(id)).PadLeft(40, '0');
}

/// <summary>The address at which a member takes Redis clients.</summary>
internal sealed record RedisNode(string Id, string Host, int Port)
{
    /// <summary>True if the member has not answered lately.</summary>
    public bool IsSuspect { get; init; }
}
