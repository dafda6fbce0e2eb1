using System.Globalization;
using System.Net;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>Converts changes between the operators' form, the topology's form and the sentences of its history.</summary>
internal static class ChangeText
{
    /// <summary>
    /// Converts the operators' changes for this topology, whose members supply the values that a change leaves out. Returns false, with a
    /// sentence for each problem, if a change makes no sense.
    /// </summary>
    public static bool TryRead(IEnumerable<ClusterChange> changes, Topology topology, out List<TopologyChange> read, out string problems)
    {
        read = [];
        var found = new List<string>();
        foreach (var change in changes)
        {
            if ((RegionText.Covers(change) ? RegionText.Read(change, topology, found) : Read(change, topology, found)) is { } one)
            {
                read.Add(one);
            }
        }

        problems = string.Join(" ", found);
        return found.Count == 0;
    }

    /// <summary>Describes the changes in sentences.</summary>
    public static string Describe(IEnumerable<ClusterChange> changes) => string.Join(" ", changes.Select(Describe));

    private static string Describe(ClusterChange change) =>
        change.What switch
        {
            "join" => $"{change.Node} joins.",
            "leave" => $"{change.Node} leaves.",
            "stay" => $"{change.Node} stays.",
            "remove" => $"{change.Node} is removed.",
            "replace" => $"{change.By} takes over from {change.Node}, which {(change.Lost ? "is removed" : "leaves")}.",
            "weight" => string.Create(CultureInfo.InvariantCulture, $"{change.Node} has weight {change.Weight}."),
            "zone" => $"{change.Node} is in zone {change.Zone}.",
            "address" => $"{change.Node} has other addresses.",
            "relayout" => "The slots move to fewer owner sets.",
            _ => RegionText.Describe(change),
        };

    // Null if the change makes no sense; then the problems say why.
    private static TopologyChange? Read(ClusterChange change, Topology topology, List<string> problems)
    {
        if (change.What == "relayout")
        {
            return change.Node is null
                ? new TopologyChange.Relayout()
                : Reject<TopologyChange>("A relayout concerns the whole cluster: name no node.", problems);
        }

        var before = problems.Count;
        var node = ReadNode(change.Node, problems);
        TopologyChange? read = change.What switch
        {
            "join" => ReadJoiner(node, change, problems) is { } joiner ? new TopologyChange.Join(joiner) : null,
            "leave" => new TopologyChange.Leave(node),
            "stay" => new TopologyChange.Stay(node),
            "remove" => new TopologyChange.Remove(node),
            "replace" => ReadSuccessor(change, topology, problems) is { } successor
                ? new TopologyChange.Replace(node, successor, change.Lost)
                : null,
            "weight" => new TopologyChange.Reweigh(
                node,
                change.Weight ?? Reject<int>($"Give a weight for {node}, from 1 to {Member.WeightMax}.", problems)
            ),
            "zone" => new TopologyChange.Rezone(node, change.Zone ?? Reject<string>($"Give a zone for {node}.", problems) ?? ""),
            "address" => ReadAddress(node, change, topology.Member(node), problems),
            _ => Reject<TopologyChange>(
                $"\"{change.What}\" is not a change: use join, leave, stay, remove, replace, weight, zone, address, relayout, add-region, remove-region, voters, local, global, level, set or cancel.",
                problems
            ),
        };
        return problems.Count == before ? read : null;
    }

    private static TopologyChange.Readdress ReadAddress(NodeId node, ClusterChange change, Member? member, List<string> problems) =>
        new(
            node,
            ReadEndpoint(change.Peer, problems) ?? member?.PeerEndpoint ?? default,
            change.Http is null ? member?.HttpEndpoint : ReadEndpoint(change.Http, problems),
            change.Redis is null ? member?.RedisEndpoint : ReadEndpoint(change.Redis, problems)
        );

    private static Member? ReadSuccessor(ClusterChange change, Topology topology, List<string> problems)
    {
        var successor = ReadNode(change.By, problems);
        if (topology.Member(successor) is not { } member || !string.IsNullOrEmpty(change.Peer))
        {
            return ReadJoiner(successor, change, problems);
        }

        return change is { Zone: null, Weight: null, Http: null, Redis: null } && (change.Region ?? member.Region) == member.Region
            ? member
            : Reject<Member>($"{successor} is already a member. Change its zone, weight or addresses separately.", problems);
    }

    private static Member? ReadJoiner(NodeId node, ClusterChange change, List<string> problems)
    {
        if (string.IsNullOrEmpty(change.Peer))
        {
            return Reject<Member>($"{node} is not a member yet: give its peer address, like 10.0.0.6:9101.", problems);
        }

        return ReadEndpoint(change.Peer, problems) is { } peer
            ? new Member(node, peer)
            {
                HttpEndpoint = ReadEndpoint(change.Http, problems),
                RedisEndpoint = ReadEndpoint(change.Redis, problems),
                Zone = change.Zone ?? Member.ZoneDefault,
                Region = change.Region,
                Weight = change.Weight ?? 1,
            }
            : null;
    }

    private static NodeId ReadNode(string? text, List<string> problems) =>
        NodeId.TryParse(text, out var node)
            ? node
            : Reject<NodeId>(
                text is null
                    ? "Name a node, like n2."
                    : $"\"{text}\" is not a node id: write n and a hexadecimal number from 1, like n2 or n1f.",
                problems
            );

    private static Endpoint? ReadEndpoint(string? text, List<string> problems) =>
        string.IsNullOrEmpty(text) ? null
        : !Endpoint.TryParse(text, out var endpoint)
            ? Reject<Endpoint?>($"\"{text}\" is not an address: write it like 10.0.0.6:9101.", problems)
        : IPAddress.TryParse(endpoint.Host, out var ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any))
            ? Reject<Endpoint?>(
                $"\"{text}\" cannot be reached from other machines: give an address that the other nodes can reach, like 10.0.0.6:9101.",
                problems
            )
        : endpoint;

    // Records a problem, and returns a placeholder for the value that could not be read.
    private static T? Reject<T>(string problem, List<string> problems)
    {
        problems.Add(problem);
        return default;
    }
}
