using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Core.Membership;

/// <summary>
/// Encodes <see cref="MemberFacts"/> as bytes: u64 generation, text name, endpoint, u8 flags (1: has HTTP, 2: has Redis), [endpoint],
/// [endpoint], text zone, text version, u16 oldest, u16 newest protocol. An endpoint is text host, u16 port; a text is a length byte and
/// ASCII. Later releases may add bytes at the end: this release ignores them, but keeps them and passes them on.
/// </summary>
internal static class FactsCodec
{
    /// <summary>The longest encoding, in bytes; short enough for the smallest packet.</summary>
    public const int BytesMax = 1024;

    public static byte[] Encode(MemberFacts facts)
    {
        Invariant.Require(facts.IsValid, "only valid facts are published");
        Span<byte> room = stackalloc byte[BytesMax];
        var writer = new WireWriter(room);
        writer.U64(facts.Generation);
        writer.Text(facts.Name);
        Write(ref writer, facts.PeerEndpoint);
        writer.U8((byte)((facts.HttpEndpoint is null ? 0 : 1) | (facts.RedisEndpoint is null ? 0 : 2)));
        if (facts.HttpEndpoint is { } http)
        {
            Write(ref writer, http);
        }

        if (facts.RedisEndpoint is { } redis)
        {
            Write(ref writer, redis);
        }

        writer.Text(facts.Zone);
        writer.Text(facts.Version);
        writer.U16(facts.ProtocolOldest);
        writer.U16(facts.ProtocolNewest);
        return room[..writer.Length].ToArray();
    }

    /// <summary>Decodes facts; null if the bytes do not encode valid facts.</summary>
    public static MemberFacts? Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > BytesMax)
        {
            return null;
        }

        var reader = new ByteReader(bytes);
        var generation = reader.U64();
        var name = reader.Ascii();
        var peer = Read(ref reader);
        var has = reader.U8();
        Endpoint? http = (has & 1) != 0 ? Read(ref reader) : null;
        Endpoint? redis = (has & 2) != 0 ? Read(ref reader) : null;
        var zone = reader.Ascii(usual: Member.ZoneDefault);
        var version = reader.Ascii();
        var oldest = reader.U16();
        var newest = reader.U16();
        if (reader.HasFailed || has > 3)
        {
            return null;
        }

        var facts = new MemberFacts
        {
            Generation = generation,
            Name = name,
            PeerEndpoint = peer,
            HttpEndpoint = http,
            RedisEndpoint = redis,
            Zone = zone,
            Version = version,
            ProtocolOldest = oldest,
            ProtocolNewest = newest,
        };
        return facts.IsValid ? facts : null;
    }

    private static void Write(ref WireWriter writer, Endpoint endpoint)
    {
        writer.Text(endpoint.Host);
        writer.U16(endpoint.Port);
    }

    private static Endpoint Read(ref ByteReader reader) => new(reader.Ascii(), reader.U16());
}
