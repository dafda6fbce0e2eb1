using CsCheck;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Membership;
using Toystore.Core.Placement;

namespace Toystore.Tests.Core.Membership;

public sealed class WireTests
{
    [Theory]
    [InlineData(0UL, "00")]
    [InlineData(127UL, "7F")]
    [InlineData(128UL, "8001")]
    [InlineData(300UL, "AC02")]
    [InlineData(1UL << 32, "8080808010")]
    [InlineData(ulong.MaxValue, "FFFFFFFFFFFFFFFFFF01")]
    public void A_number_uses_its_shortest_encoding(ulong value, string hex)
    {
        var writer = new WireWriter(new byte[10]);
        writer.Number(value);
        Assert.Equal(hex, Convert.ToHexString(writer.Written));
        Assert.Equal(writer.Length, Varint.Size(value));
    }

    [Fact]
    public void Every_number_comes_back() =>
        Gen.Select(Gen.ULong, Gen.Int[0, 63])
            .Sample(
                (random, shift) =>
                {
                    var value = random >> shift;
                    var writer = new WireWriter(new byte[10]);
                    writer.Number(value);
                    var reader = new ByteReader(writer.Written);
                    return reader.Number() == value && reader.IsAtEnd && !reader.HasFailed && writer.Length == Varint.Size(value);
                }
            );

    [Theory]
    [InlineData("")]
    [InlineData("80")]
    [InlineData("8000")] // 0 in two bytes
    [InlineData("FF00")]
    [InlineData("FFFFFFFFFFFFFFFFFF02")] // 65 bits
    [InlineData("FFFFFFFFFFFFFFFFFF8001")]
    public void An_invalid_or_overlong_number_is_refused(string hex)
    {
        var reader = new ByteReader(Convert.FromHexString(hex));
        Assert.Equal((0UL, true), (reader.Number(), reader.HasFailed));
    }

    [Fact]
    public void A_packet_head_round_trips_and_omits_the_default_lineage() =>
        Gen.Select(Gen.ULong, Gen.ULong[1, ulong.MaxValue / 4], Gen.Bool)
            .Sample(
                (lineage, number, isUsual) =>
                {
                    var epoch = new Epoch(isUsual ? Topology.FirstLineage(Scene.Cluster) : lineage, number);
                    var head = new PacketHead(new NodeId(7), new Incarnation(Say.Boot), epoch);
                    var writer = new WireWriter(new byte[PacketHead.BytesMax]);
                    head.Write(ref writer, Scene.Cluster);
                    var reader = new ByteReader(writer.Written);
                    return PacketHead.TryRead(ref reader, Scene.Cluster, out var read)
                        && read == head
                        && reader.IsAtEnd
                        && writer.Length == 6 + Varint.Size(number << 1) + (isUsual ? 0 : 8);
                }
            );

    [Fact]
    public void A_ping_and_an_ack_at_rest_are_short()
    {
        Assert.Equal(
            13,
            Say.Body(
                new PacketHead(new NodeId(1), new Incarnation(Say.Boot), new Epoch(Topology.FirstLineage(Scene.Cluster), 1)),
                Say.Ping(uint.MaxValue, 2)
            ).Length
        );
        Assert.Equal(
            12,
            Say.Body(
                new PacketHead(new NodeId(1), new Incarnation(Say.Boot), new Epoch(Topology.FirstLineage(Scene.Cluster), 1)),
                Say.Ack(uint.MaxValue)
            ).Length
        );
    }
}
