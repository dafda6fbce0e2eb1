using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Node.Peers.Messages;

/// <summary>
/// Encodes a node that asks to become a member, as it describes itself: <c>u64 id, u16 weight, text zone, text peer, text HTTP, text
/// Redis</c>, and <c>text region</c> if it has one. Addresses are host:port, and empty where the node has none.
/// </summary>
internal static class MemberCodec
{
    /// <summary>The largest size of an encoded member, in bytes.</summary>
    public const int BytesMax = 8 + 2 + (5 * 4) + (2 * Member.ZoneCharsMax) + (3 * (Endpoint.HostCharsMax + 8));

    /// <summary>Writes a member.</summary>
    public static void Write(FrameWriter to, Member member)
    {
        to.U64(member.Id.Value);
        to.U16((ushort)member.Weight);
        to.Text(member.Zone);
        to.Text(member.PeerEndpoint.ToString());
        to.Text(member.HttpEndpoint?.ToString());
        to.Text(member.RedisEndpoint?.ToString());
        if (member.Region is not null)
        {
            to.Text(member.Region);
        }
    }

    /// <summary>Reads a member; returns null if there is none. The topology decides whether the cluster can accept it.</summary>
    public static Member? Read(ref ByteReader from)
    {
        var id = new NodeId(from.U64());
        var weight = from.U16();
        var zone = from.Text();
        var peer = ReadEndpoint(ref from);
        var http = ReadEndpoint(ref from);
        var redis = ReadEndpoint(ref from);
        var region = from.IsAtEnd ? null : from.Text();
        return from.HasFailed || id == default || peer is not { } there
            ? null
            : new Member(id, there)
            {
                Weight = weight,
                Zone = zone,
                Region = region,
                HttpEndpoint = http,
                RedisEndpoint = redis,
            };
    }

    private static Endpoint? ReadEndpoint(ref ByteReader from)
    {
        if (from.Text() is not { Length: > 0 } text)
        {
            return null;
        }

        if (!Endpoint.TryParse(text, out var endpoint))
        {
            from.Require(false);
        }

        return endpoint;
    }
}
