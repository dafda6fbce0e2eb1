using System.Globalization;
using Toystore.Cli.Serve;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Cli.Init;

/// <summary>The system that runs the nodes of a new cluster.</summary>
internal enum InitKind
{
    /// <summary>A systemd unit on each machine.</summary>
    Systemd,

    /// <summary>A StatefulSet in Kubernetes.</summary>
    Kubernetes,

    /// <summary>Docker Compose, with all containers on one machine.</summary>
    Compose,
}

/// <summary>The plan of a new cluster: the system that runs it, and the hosts of its nodes n1, n2 and so on, in this order.</summary>
internal sealed record InitPlan(InitKind Kind, IReadOnlyList<string> Hosts)
{
    public const int NodesDefault = 3;
    public const int NodesMax = 99;

    /// <summary>The word for <see cref="Announcing"/> that stands for the containers' own names.</summary>
    public const string Inside = "inside";

    /// <summary>
    /// The host at which the containers' client ports are published, and which the members announce to clients; null if they announce their
    /// own names.
    /// </summary>
    public string? PublicHost { get; private init; }

    /// <summary>True if clients and peers must connect with TLS.</summary>
    public bool UsesTls { get; init; }

    /// <summary>The program that the nodes run.</summary>
    public NodeProgram Program { get; init; } = NodeProgram.Running;

    /// <summary>The regions, the ones that vote, and the local prefixes.</summary>
    public RegionLayout Layout { get; init; } = RegionLayout.None;

    /// <summary>The region of each host, in order; empty without regions.</summary>
    public IReadOnlyList<string> RegionOfHost { get; init; } = [];

    /// <summary>The number of the first host's node: above 1 for nodes that join a cluster.</summary>
    public ulong FirstId { get; init; } = 1;

    /// <summary>The Kubernetes namespace, which is part of the pods' names for clients in other namespaces.</summary>
    public string Namespace { get; private init; } = "default";

    /// <summary>
    /// The port on which the nodes listen as Sentinels. They report each other's at the same distance from the announced Redis port, and
    /// Kubernetes has no node ports 1000 below those.
    /// </summary>
    public int SentinelPort => Kind == InitKind.Kubernetes && PublicHost is not null ? 7001 : 6101;

    /// <summary>The members. Each listens at the default ports, whatever addresses it announces to clients.</summary>
    public IReadOnlyList<ServeMember> Members =>
        [
            .. Hosts.Select(
                (host, index) =>
                    new ServeMember(
                        new NodeId(FirstId + (ulong)index),
                        MemberText.DefaultZone,
                        1,
                        new NodeAddress(host, 9101),
                        ForClients(index, port: 8101, nodePort: 30801),
                        ForClients(index, port: 7101, nodePort: 30701)
                    )
                    {
                        Region = RegionOfHost.ElementAtOrDefault(index),
                    }
            ),
        ];

    /// <summary>The addresses at which the operator reaches n1: its own, or else published or forwarded ports on loopback.</summary>
    public (NodeAddress Http, NodeAddress Redis) Entry =>
        Kind != InitKind.Systemd && PublicHost is null
            ? (new NodeAddress("127.0.0.1", 8101), new NodeAddress("127.0.0.1", 7101))
            : (Members[0].Http!, Members[0].Redis!);

    /// <summary>Reads the name of a system that can run the nodes.</summary>
    /// <exception cref="UsageException">The text is not one of the three names.</exception>
    public static InitKind KindOf(string text) =>
        Enum.GetValues<InitKind>()
            .Cast<InitKind?>()
            .FirstOrDefault(kind => kind.ToString()!.Equals(text, StringComparison.OrdinalIgnoreCase))
        ?? throw new UsageException($"'{text}' is not systemd, kubernetes or compose.");

    /// <summary>Creates a plan with a node on each of the named machines, which commas or spaces separate.</summary>
    /// <exception cref="UsageException">No machine is named, a name is not a host, or one is named twice.</exception>
    public static InitPlan OnMachines(string text)
    {
        var hosts = text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(host => host is ['[', .. var address, ']'] ? address : host)
            .ToArray();
        if (hosts.Length is 0 or > NodesMax)
        {
            throw new UsageException($"List 1 to {NodesMax} machines, like 10.0.0.1,10.0.0.2,10.0.0.3.");
        }

        if (Array.Find(hosts, static host => Uri.CheckHostName(host) is UriHostNameType.Unknown) is { } bad)
        {
            throw new UsageException($"'{bad}' is not an address or host name: write it like 10.0.0.1 or db1.example.com, without a port.");
        }

        return hosts.GroupBy(host => host, StringComparer.OrdinalIgnoreCase).FirstOrDefault(same => same.Count() > 1) is { } twice
            ? throw new UsageException($"{twice.Key} is listed {twice.Count()} times: list each machine once.")
            : new InitPlan(InitKind.Systemd, hosts);
    }

    /// <summary>Creates a plan with this number of nodes in containers.</summary>
    /// <exception cref="UsageException">The text is not a valid number of nodes.</exception>
    public static InitPlan InContainers(InitKind kind, string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count is >= 1 and <= NodesMax
            ? new InitPlan(
                kind,
                [
                    .. Enumerable
                        .Range(0, count)
                        .Select(index =>
                            kind == InitKind.Kubernetes
                                ? FormattableString.Invariant($"toystore-{index}.toystore")
                                : new NodeId((ulong)index + 1).ToString()
                        ),
                ]
            )
            {
                PublicHost = kind == InitKind.Compose ? "127.0.0.1" : null,
            }
            : throw new UsageException($"'{text}' is not a valid number of nodes: write 1 to {NodesMax}.");

    /// <summary>Returns the plan with the host that the members announce to clients, or with <see cref="Inside"/>.</summary>
    /// <exception cref="UsageException">The text is not a host that clients could connect to.</exception>
    public InitPlan Announcing(string text)
    {
        var host = text is ['[', .. var bare, ']'] ? bare : text;
        return Kind == InitKind.Systemd
                ? throw new UsageException("--announce is for kubernetes and compose. With systemd the nodes announce their --hosts.")
            : Uri.CheckHostName(host) is UriHostNameType.Unknown || host is "0.0.0.0" or "::"
                ? throw new UsageException(
                    $"--announce is '{text}': write an address or host name that clients can reach, without a port, or {Inside}."
                )
            : this with { PublicHost = host == Inside ? null : host };
    }

    /// <summary>Returns the plan for a Kubernetes namespace.</summary>
    /// <exception cref="UsageException">The text is not the name of a namespace.</exception>
    public InitPlan InNamespace(string text) =>
        Kind != InitKind.Kubernetes ? throw new UsageException("--namespace is for kubernetes: omit it.")
        : text is [not '-', ..] and [.., not '-'] and { Length: <= 63 }
        && text.All(static letter => letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-')
            ? this with
            {
                Namespace = text,
            }
        : throw new UsageException($"--namespace is '{text}': write 1 to 63 lower-case letters and digits, with dashes only between them.");

    /// <summary>Returns the address at which clients reach the Sentinel of a member.</summary>
    public NodeAddress SentinelOf(ServeMember member) => new(member.Redis!.Host, member.Redis.Port + SentinelPort - 7101);

    // On one host the members need a port each. Kubernetes publishes ports from 30000 on.
    private NodeAddress ForClients(int index, int port, int nodePort) =>
        PublicHost is null
            ? new NodeAddress(Kind == InitKind.Kubernetes ? $"{Hosts[index]}.{Namespace}.svc" : Hosts[index], port)
            : new NodeAddress(PublicHost, (Kind == InitKind.Kubernetes ? nodePort : port) + index);
}
