using Toystore.Cli.Dev;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node;

namespace Toystore.Cli.Serve;

/// <summary>Starts a node and runs it until it is cancelled; the result is an <see cref="ExitCode"/>.</summary>
internal delegate Task<int> StartNode(ServeSettings settings, CancellationToken cancellationToken);

/// <summary>The settings of a node: checked, and with all defaults filled in.</summary>
internal sealed record ServeSettings
{
    /// <summary>The id of this node, which is also that of one of the <see cref="Members"/>.</summary>
    public required NodeId Id { get; init; }

    /// <summary>The full path of the node's own directory.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>The id of the cluster.</summary>
    public required ClusterId Cluster { get; init; }

    /// <summary>The number of copies of each key, at least 1. May be greater than the number of members.</summary>
    public required int N { get; init; }

    /// <summary>The number of owners that must answer a read, 1..N.</summary>
    public required int R { get; init; }

    /// <summary>The number of owners that must hold a write, 1..N.</summary>
    public required int W { get; init; }

    /// <summary>The settings that go to the options of the node as they are, where one was given.</summary>
    public required IReadOnlyList<(NodeSetting Setting, string Text)> Node { get; init; }

    /// <summary>The least severe level that is logged: <c>Trace</c> to <c>None</c>, as Microsoft.Extensions.Logging names them.</summary>
    public required string LogLevel { get; init; }

    /// <summary>The conflict policies of key prefixes, in the order given.</summary>
    public required IReadOnlyList<PrefixPolicy> Policies { get; init; }

    /// <summary>The founding members by id, this node included. For a node that joins: itself and the members that it found.</summary>
    public required IReadOnlyList<ServeMember> Members { get; init; }

    /// <summary>The regions that vote in a new cluster, the home first; empty if none were given.</summary>
    public IReadOnlyList<string> VotingRegions { get; init; } = [];

    /// <summary>The regions of a new cluster that are witnesses.</summary>
    public IReadOnlyList<string> Witnesses { get; init; } = [];

    /// <summary>The local prefixes of a new cluster.</summary>
    public IReadOnlyList<string> LocalPrefixes { get; init; } = [];

    /// <summary>True if the node asks the members of an existing cluster to let it join.</summary>
    public bool Joins { get; init; }

    /// <summary>True if the node joins under an id that nobody gave it, and so may take another if a second node is faster.</summary>
    public bool ChoosesId { get; init; }

    /// <summary>The secret keys of the cluster as written, the one in use first. The node checks them.</summary>
    public IReadOnlyList<string> ClusterKeys { get; init; } = [];

    /// <summary>Asks the cluster to join for its keys; null for a founder, and if no member answers.</summary>
    public Func<CancellationToken, Task<string[]>>? FetchKeys { get; init; }

    /// <summary>The kind of network between the members, which sets the defaults of membership.</summary>
    public NetworkKind Network { get; init; } = NetworkKind.Lan;

    /// <summary>The options of membership that differ from the defaults for <see cref="Network"/>.</summary>
    public MembershipOptions Membership { get; init; } = new();

    /// <summary>The address on which the node listens for HTTP; null for that of its member entry.</summary>
    public NodeAddress? ListenHttp { get; init; }

    /// <summary>The address on which the node listens for Redis clients; null for that of its member entry, if it has one.</summary>
    public NodeAddress? ListenRedis { get; init; }

    /// <summary>The address on which the node listens for the other nodes; null for that of its member entry.</summary>
    public NodeAddress? ListenPeer { get; init; }

    /// <summary>The collector that metrics and traces are sent to; null for none.</summary>
    public Uri? Otlp { get; init; }

    /// <summary>
    /// The tokens that clients may authenticate with, as written. The server checks them. They and the cluster's keys are read from the
    /// environment alone, because every user of a machine can read its command lines.
    /// </summary>
    public IReadOnlyList<string> Tokens { get; init; } = [];

    /// <summary>The certificate that the node shows to clients; null for no TLS.</summary>
    public string? Certificate { get; init; }

    /// <summary>The file with the certificate's key; null if the certificate's file has it.</summary>
    public string? CertificateKey { get; init; }

    /// <summary>The authority whose certificates clients may show in place of a token; null for none.</summary>
    public string? ClientAuthority { get; init; }

    /// <summary>
    /// The local cluster of the node, whose network can be cut; null for every node that <c>toystore dev</c> did not start.
    /// </summary>
    public DevLayout? Dev { get; init; }

    /// <summary>The node's own entry among the members, with the addresses that others use.</summary>
    public ServeMember Self => Members.Single(member => member.Id == Id);
}

/// <summary>A member with its addresses, zone and weight.</summary>
internal sealed record ServeMember(NodeId Id, string Zone, int Weight, NodeAddress Peer, NodeAddress? Http, NodeAddress? Redis)
{
    /// <summary>The name of the member's region; null if it names none.</summary>
    public string? Region { get; init; }
}

/// <summary>The conflict policy for keys with this prefix.</summary>
internal sealed record PrefixPolicy(string Prefix, ConflictPolicy Policy);
