using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Core.Placement;

namespace Toystore.Node.Membership;

/// <summary>The settings from which the membership of a node is built.</summary>
/// <param name="Self">The id of this node.</param>
/// <param name="Topology">The topology: its members are the seeds, and no other node may be a member.</param>
/// <param name="Options">The intervals, timeouts and limits of the protocol.</param>
/// <param name="Keys">The configured keys of the cluster.</param>
/// <param name="Version">The release that runs here, published to the other members.</param>
/// <param name="ClockSkewMax">The longest time by which the wall clock may go back.</param>
internal sealed record MembershipSetup(
    NodeId Self,
    Topology Topology,
    SwimOptions Options,
    KeyRing Keys,
    string Version,
    TimeSpan ClockSkewMax
)
{
    /// <summary>The source of random bytes that nobody can guess, for nonces.</summary>
    public Action<Span<byte>> FillNonce { get; init; } = RandomNumberGenerator.Fill;

    /// <summary>Called with the keys after each change at run time.</summary>
    public Action<KeyRing> KeysChanged { get; init; } = static _ => { };

    /// <summary>The meter that publishes the metrics of membership; null for none.</summary>
    public Meter? Meter { get; init; }

    /// <summary>Returns the facts that this node publishes about itself, from its entry in the topology.</summary>
    public MemberFacts FactsOf(Member member, ulong generation)
    {
        var version = new string([.. Version.Where(c => c is >= ' ' and <= '~').Take(MemberFacts.TextCharsMax)]);
        return new MemberFacts
        {
            Generation = generation,
            PeerEndpoint = member.PeerEndpoint,
            HttpEndpoint = member.HttpEndpoint,
            RedisEndpoint = member.RedisEndpoint,
            Name = Self.ToString(),
            Zone = member.Zone,
            Version = version,
        };
    }
}
