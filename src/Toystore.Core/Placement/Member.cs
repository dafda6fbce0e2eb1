namespace Toystore.Core.Placement;

/// <summary>A member of the cluster, as the topology describes it.</summary>
/// <param name="Id">The id of the node.</param>
/// <param name="PeerEndpoint">The address for the other nodes (TCP and, for gossip, UDP).</param>
internal sealed record Member(NodeId Id, Endpoint PeerEndpoint)
{
    /// <summary>The zone of a member that was given none.</summary>
    public const string ZoneDefault = "default";

    /// <summary>The longest name of a zone, in characters.</summary>
    public const int ZoneCharsMax = 64;

    /// <summary>The largest <see cref="Weight"/>.</summary>
    public const int WeightMax = 1000;

    /// <summary>
    /// The zone: a rack, a room or a data centre, whose members may fail together. 1 to 64 ASCII letters, digits, <c>-</c>, <c>.</c> and
    /// <c>_</c>. Default <c>default</c>.
    /// </summary>
    public string Zone { get; init; } = ZoneDefault;

    /// <summary>The name of the member's region, which it keeps for life; null in a cluster without regions.</summary>
    public string? Region { get; init; }

    /// <summary>The member's share compared to others: a weight of 2 owns twice what a weight of 1 owns. 1 to 1000, default 1.</summary>
    public int Weight { get; init; } = 1;

    /// <summary>
    /// The member's phase: present or leaving. Default <see cref="MemberPhase.Present"/>; only a change of the topology sets another.
    /// </summary>
    public MemberPhase Phase { get; init; }

    /// <summary>The address for clients and the command line over HTTP; null if the member does not listen for them.</summary>
    public Endpoint? HttpEndpoint { get; init; }

    /// <summary>The address for Redis clients; null if the member does not listen for them.</summary>
    public Endpoint? RedisEndpoint { get; init; }

    /// <summary>True if the text is a valid name of a zone: 1 to 64 letters, digits, <c>-</c>, <c>.</c> or <c>_</c>.</summary>
    public static bool IsZone(string? zone) =>
        zone is { Length: > 0 and <= ZoneCharsMax } && !zone.AsSpan().ContainsAnyExcept(Endpoint.NameChars);
}
