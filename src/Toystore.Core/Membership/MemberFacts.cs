using Toystore.Core.Placement;

namespace Toystore.Core.Membership;

/// <summary>
/// The facts that a member publishes about itself, as a whole under one incarnation. None of them identifies the member, and all of them
/// may change. At most <see cref="FactsCodec.BytesMax"/> bytes on the wire, so that they always fit into a packet.
/// </summary>
internal sealed record MemberFacts
{
    /// <summary>The longest <see cref="Name"/> and <see cref="Version"/>, in characters.</summary>
    public const int TextCharsMax = 64;

    /// <summary>
    /// A random number chosen at each start of the process. Tells a member from another one that runs on a copy of its disk. Not 0.
    /// </summary>
    public required ulong Generation { get; init; }

    /// <summary>The address for the other members: TCP, and UDP for gossip.</summary>
    public required Endpoint PeerEndpoint { get; init; }

    /// <summary>The name for people: printable ASCII, at most 64 characters, may be empty.</summary>
    public string Name { get; init; } = "";

    /// <summary>
    /// The zone: members of one zone may fail together. Default <c>default</c>; the same letters as <see cref="Member.Zone"/>.
    /// </summary>
    public string Zone { get; init; } = Member.ZoneDefault;

    /// <summary>The address for HTTP; null if the member does not listen for it.</summary>
    public Endpoint? HttpEndpoint { get; init; }

    /// <summary>The address for Redis clients; null if the member does not listen for them.</summary>
    public Endpoint? RedisEndpoint { get; init; }

    /// <summary>The release that the member runs: printable ASCII, at most 64 characters, may be empty.</summary>
    public string Version { get; init; } = "";

    /// <summary>The oldest version of the peer protocol that the member speaks.</summary>
    public ushort ProtocolOldest { get; init; } = 1;

    /// <summary>The newest version of the peer protocol that the member speaks.</summary>
    public ushort ProtocolNewest { get; init; } = 1;

    /// <summary>True if every fact is in its range.</summary>
    public bool IsValid =>
        Generation != 0
        && PeerEndpoint.IsValid
        && HttpEndpoint is not { IsValid: false }
        && RedisEndpoint is not { IsValid: false }
        && IsText(Name)
        && IsText(Version)
        && Member.IsZone(Zone)
        && ProtocolOldest <= ProtocolNewest;

    private static bool IsText(string? text) => text is { Length: <= TextCharsMax } && !text.AsSpan().ContainsAnyExceptInRange(' ', '~');
}
