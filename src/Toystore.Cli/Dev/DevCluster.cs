using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Toystore.Storage;

namespace Toystore.Cli.Dev;

/// <summary>The configuration of a local cluster: the file that <c>toystore dev</c> writes and <c>toystore serve</c> reads.</summary>
internal sealed record DevCluster(string ClusterId, int N, int? R, int? W, string Durability, IReadOnlyList<DevMember> Members)
{
    /// <summary>The largest number of nodes in a local cluster.</summary>
    public const int NodesMax = 99;

    /// <summary>The prefix of local keys in a new cluster with regions: that of the README's cart.</summary>
    public const string LocalPrefix = "carts/";

    /// <summary>The name of the witness's region.</summary>
    public const string WitnessRegion = "witness";

    private const int NodesPerRegion = 3;
    private const int HttpPorts = 8100;
    private const int RedisPorts = 7100;
    private const int SentinelPorts = 6100;
    private const int PeerPorts = 9100;

    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    /// <summary>The largest offset that can be added to the port numbers.</summary>
    public const int PortOffsetMax = 65535 - PeerPorts - NodesMax;

    /// <summary>
    /// Returns a new cluster. Node i is at 127.0.0.1, with HTTP at port 8100+i, Redis at 7100+i, Sentinel at 6100+i and peers at 9100+i,
    /// each plus <paramref name="portOffset"/>. The nodes are dealt out to <paramref name="zones"/> zones in turn.
    /// </summary>
    public static DevCluster New(Guid id, int nodes, int zones, int n, int? r, int? w, string durability, int portOffset = 0) =>
        new(id.ToString("D"), n, r, w, durability, [.. Enumerable.Range(1, nodes).Select(i => MemberAt(i, ZoneOf(i, zones), portOffset))]);

    /// <summary>Returns a new cluster with three nodes in each region, and one in a witness.</summary>
    public static DevCluster InRegions(Guid id, int regions, bool hasWitness, string[] voters, string durability, int portOffset = 0)
    {
        var names = NamesOfRegions(regions, hasWitness);
        var cluster = New(id, (regions * NodesPerRegion) + (hasWitness ? 1 : 0), zones: 1, n: 3, r: null, w: null, durability, portOffset);
        return cluster with
        {
            Members = [.. cluster.Members.Select((member, index) => member with { Region = names[index / NodesPerRegion] })],
            VotingRegions = voters,
            Witnesses = hasWitness ? [WitnessRegion] : null,
            LocalPrefixes = [LocalPrefix],
        };
    }

    /// <summary>Returns the names that <see cref="InRegions"/> gives to two or three regions.</summary>
    public static string[] NamesOfRegions(int regions, bool hasWitness) =>
        hasWitness ? ["east", "west", WitnessRegion]
        : regions == 2 ? ["east", "west"]
        : ["east", "west", "north"];

    /// <summary>The regions that vote at first; null without regions.</summary>
    public IReadOnlyList<string>? VotingRegions { get; init; }

    /// <summary>The regions that are witnesses; null if there is none.</summary>
    public IReadOnlyList<string>? Witnesses { get; init; }

    /// <summary>The prefixes that are local at first; null without regions.</summary>
    public IReadOnlyList<string>? LocalPrefixes { get; init; }

    /// <summary>The names of the regions, in the order of their nodes; empty if there are none.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> RegionNames => [.. Members.Select(static member => member.Region).OfType<string>().Distinct()];

    /// <summary>True if the nodes are in more than one zone.</summary>
    [JsonIgnore]
    public bool HasZones => Members.Any(member => member.Zone != Members[0].Zone);

    /// <summary>The offset that was added to the port numbers; null if the file was edited to give the nodes other ports.</summary>
    [JsonIgnore]
    public int? PortOffset =>
        NodeAddress.TryParse(Members[0].Http, out var first) && first.Port > HttpPorts ? first.Port - HttpPorts - 1 : null;

    /// <summary>
    /// Returns the site of a peer address: its region, or else its zone if there are several, or else the address itself. <c>--delay</c>
    /// applies between sites.
    /// </summary>
    public string SiteOf(string peer) =>
        Members.FirstOrDefault(member => member.Peer == peer) switch
        {
            { Region: { } region } => region,
            { Zone: var zone } when HasZones => zone,
            _ => peer,
        };

    /// <summary>Returns the Sentinel port of a node; null if it has none.</summary>
    public int? SentinelPortOf(DevMember member) =>
        PortOffset is not null && NodeAddress.TryParse(member.Redis, out var redis) ? redis.Port - RedisPorts + SentinelPorts : null;

    /// <summary>Returns the ports on which a node listens.</summary>
    public IEnumerable<int> PortsOf(DevMember member) =>
        ((string?[])[member.Http, member.Peer, member.Redis])
            .Select(static text => NodeAddress.TryParse(text, out var address) ? address.Port : default(int?))
            .Append(SentinelPortOf(member))
            .OfType<int>();

    /// <summary>
    /// Returns the node to add next, with the next ports, in the zone and region whose turn it is. It joins through the others.
    /// </summary>
    public DevMember Next()
    {
        if (Members.Count >= NodesMax || PortOffset is not { } offset)
        {
            throw new UsageException(
                PortOffset is null
                    ? "The nodes of this cluster use custom ports: start another node with toystore serve --join."
                    : $"A local cluster has at most {NodesMax} nodes."
            );
        }

        var place = Members.Count + 1;
        var zones = Members.Select(member => member.Zone).Distinct().ToList();
        return MemberAt(place, zones[(place - 1) % zones.Count], offset) with
        {
            Region = RegionNames.Except([WitnessRegion]).MinBy(region => Members.Count(member => member.Region == region)),
            Joins = string.Join(',', Members.Select(member => member.Http)),
        };
    }

    /// <summary>
    /// Saves the added nodes. They have a file of their own, because the cluster's file lists only the founding members.
    /// </summary>
    public static void WriteAdded(string file, IEnumerable<DevMember> members) =>
        DurableFile.Write(AddedFile(file), JsonSerializer.Serialize(members.Where(member => member.Joins is not null), Options));

    /// <summary>Changes one setting in the cluster's file, and keeps any that the user has added.</summary>
    public static void WriteSetting(string file, string name, string value)
    {
        var settings = JsonNode.Parse(File.ReadAllText(file))!;
        settings[name] = value;
        DurableFile.Write(file, settings.ToJsonString(Options) + "\n");
    }

    /// <summary>Returns the path of the file for added nodes.</summary>
    public static string AddedFile(string file) => Path.Combine(Path.GetDirectoryName(file)!, "added.json");

    /// <summary>Returns the configuration as JSON.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, Options);

    /// <summary>Reads the configuration, with the nodes that were added to it.</summary>
    /// <exception cref="UsageException">The file was not written by <c>toystore dev</c>.</exception>
    public static DevCluster Read(string file)
    {
        try
        {
            var cluster = JsonSerializer.Deserialize<DevCluster>(File.ReadAllText(file), Options);
            if (cluster is { Members: not null } && File.Exists(AddedFile(file)))
            {
                cluster = cluster with
                {
                    Members =
                    [
                        .. cluster.Members,
                        .. JsonSerializer.Deserialize<DevMember[]>(File.ReadAllText(AddedFile(file)), Options) ?? [],
                    ],
                };
            }

            return
                cluster is { Members.Count: > 0 }
                && cluster.Members.All(member =>
                    Core.NodeId.TryParse(member.Id, out _) && member is { Http: not null, Peer: not null, Zone: not null }
                )
                ? cluster
                : throw new UsageException($"{file} lists no usable members: repair it, or start over with --fresh.");
        }
        catch (JsonException e)
        {
            throw new UsageException($"{file} is not the file of a local cluster ({e.Message}): repair it, or start over with --fresh.");
        }
    }

    private static string ZoneOf(int place, int zones) =>
        zones == 1 ? "default" : FormattableString.Invariant($"z{((place - 1) % zones) + 1}");

    private static DevMember MemberAt(int place, string zone, int portOffset) =>
        new(
            "n" + place.ToString("x", CultureInfo.InvariantCulture),
            zone,
            1,
            Local(portOffset + PeerPorts + place),
            Local(portOffset + HttpPorts + place),
            Local(portOffset + RedisPorts + place)
        );

    private static string Local(int port) => FormattableString.Invariant($"127.0.0.1:{port}");
}

/// <summary>A node of a local cluster.</summary>
internal sealed record DevMember(string Id, string Zone, int Weight, string Peer, string Http, string Redis)
{
    /// <summary>The node's region; null if the cluster has none.</summary>
    public string? Region { get; init; }

    /// <summary>
    /// The HTTP addresses of the members that an added node joins through, separated by commas; null for a founding member.
    /// </summary>
    public string? Joins { get; init; }
}
