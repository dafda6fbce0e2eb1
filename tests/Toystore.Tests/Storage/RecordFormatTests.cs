using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Tests.Storage;

public sealed class RecordFormatTests
{
    private static readonly StoreKey Place = StoreKey.Data("user:1");
    private static readonly Dot First = new(new ActorId(new NodeId(1), 2), new HybridTime(77));
    private static readonly Container Sample = Container.Empty.Put(new Sibling(First, "hello"u8.ToArray(), "text/plain"), default);

    // Three siblings: a small value, a deletion and a large value.
    private static readonly Container Large = Sample
        .Put(new Sibling(new Dot(new ActorId(new NodeId(2), 1), new HybridTime(78)), default, kind: ValueKind.Tombstone), default)
        .Put(
            new Sibling(
                new Dot(new ActorId(new NodeId(3), 1), new HybridTime(79)),
                Enumerable.Range(0, 20_000).Select(i => (byte)i).ToArray(),
                null,
                new UnixTime(99),
                new Guid(1, 2, 3, new byte[8])
            )
            {
                ContentEncoding = "gzip",
            },
            default
        );

    [Theory]
    [InlineData(RecordFlags.None)]
    [InlineData(RecordFlags.Incomplete)]
    internal void A_record_comes_back_with_its_flags(RecordFlags flags)
    {
        Assert.True(RecordFormat.TryDecode(Place, RecordFormat.Encode(Place, Sample, flags), out var container, out var read));
        Assert.Equal(flags, read);
        Assert.Equal(Sample.Context, container.Context);
        Assert.Equal("hello"u8.ToArray(), container.Siblings[0].Value.ToArray());
        Assert.Equal("text/plain", container.Siblings[0].ContentType);
    }

    [Fact]
    public void Any_bit_flipped_is_noticed()
    {
        var record = RecordFormat.Encode(Place, Sample, RecordFlags.None);
        for (var bit = 0; bit < record.Length * 8; bit++)
        {
            record[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.False(RecordFormat.TryDecode(Place, record, out _, out _));
            record[bit / 8] ^= (byte)(1 << (bit % 8));
        }

        Assert.True(RecordFormat.TryDecode(Place, record, out _, out _));
    }

    [Fact]
    public void Any_length_but_its_own_is_noticed()
    {
        var record = RecordFormat.Encode(Place, Sample, RecordFlags.None);
        for (var length = 0; length < record.Length; length++)
        {
            Assert.False(RecordFormat.TryDecode(Place, record.AsMemory(0, length), out _, out _));
        }

        Assert.False(RecordFormat.TryDecode(Place, record.Append((byte)0).ToArray(), out _, out _));
    }

    [Fact]
    public void A_record_in_the_wrong_place_is_noticed()
    {
        var record = RecordFormat.Encode(Place, Sample, RecordFlags.None);
        Assert.False(RecordFormat.TryDecode(Place with { Key = "user:2" }, record, out _, out _));
        Assert.False(RecordFormat.TryDecode(Place with { Area = StoreArea.System }, record, out _, out _));
        Assert.False(RecordFormat.TryDecode(Place with { Slot = new Slot(1) }, record, out _, out _));
    }

    [Fact]
    public void A_flag_that_this_version_does_not_know_makes_the_record_unreadable() =>
        Assert.False(RecordFormat.TryDecode(Place, RecordFormat.Encode(Place, Sample, (RecordFlags)2), out _, out _));

    [Fact]
    public void Values_are_slices_of_the_record()
    {
        var record = RecordFormat.Encode(Place, Sample, RecordFlags.None);
        Assert.True(RecordFormat.TryDecode(Place, record, out var container, out _));
        Assert.True(MemoryMarshal.TryGetArray(container.Siblings[0].Value, out var segment));
        Assert.Same(record, segment.Array);
    }

    [Fact]
    public void Encoding_allocates_one_array()
    {
        var length = RecordFormat.Encode(Place, Sample, RecordFlags.None).Length;
        var array = 24 + ((length + 7) / 8 * 8); // header and length, then whole words
        Assert.Equal(array, Allocations.BytesPerCall(() => RecordFormat.Encode(Place, Sample, RecordFlags.None)));
    }

    [Theory]
    [InlineData(RecordFlags.None)]
    [InlineData(RecordFlags.Incomplete)]
    internal void A_large_record_round_trips_and_its_head_has_everything_but_the_values(RecordFlags flags)
    {
        var record = RecordFormat.Encode(Place, Large, flags);
        Assert.True(RecordFormat.TryDecode(Place, record, out var container, out var read));
        Assert.Equal((flags, Large.Context), (read, container.Context));
        Assert.Equal(Large.Siblings.ToArray().Select(Describe), container.Siblings.ToArray().Select(Describe));

        var head = record.AsMemory(0, LargeRecord.HeadLengthOf(record));
        Assert.InRange(head.Length, 1, 400);
        Assert.False(RecordFormat.TryDecode(Place, head, out _, out _));
        foreach (var part in new[] { head, record })
        {
            Assert.True(RecordFormat.TryDecodeWithoutValues(Place, part.Span, out container, out read));
            Assert.Equal((flags, Large.Context, Large.Digest), (read, container.Context, container.Digest));
            Assert.True(RecordFormat.TryReadLast(Place, part.Span, out _, out var digest, out read));
            Assert.Equal((flags, Large.Digest), (read, digest));
            Assert.True(RecordFormat.TryGlance(Place.Place, Place.Key.Span, default, part.Span, out var glance, out read));
            Assert.Equal((flags, true), (read, glance.IsSplit));
        }

        static string Describe(Sibling sibling) =>
            $"{sibling.Dot} {sibling.Kind} {sibling.ContentType} {sibling.ContentEncoding} {sibling.ExpiresAt} {sibling.RequestId} {Convert.ToHexString(sibling.Value.Span)}";
    }

    [Fact]
    public void Any_damage_to_a_large_record_is_noticed()
    {
        var record = RecordFormat.Encode(Place, Large, RecordFlags.None);
        var headLength = LargeRecord.HeadLengthOf(record);
        for (var bit = 0; bit < record.Length * 8; bit += bit < (headLength + 20) * 8 ? 1 : 997)
        {
            record[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.False(RecordFormat.TryDecode(Place, record, out _, out _));
            Assert.True(bit / 8 >= headLength || !RecordFormat.TryDecodeWithoutValues(Place, record.AsSpan(0, headLength), out _, out _));
            record[bit / 8] ^= (byte)(1 << (bit % 8));
        }

        for (var length = 0; length < record.Length; length += length < headLength + 20 ? 1 : 997)
        {
            Assert.False(RecordFormat.TryDecode(Place, record.AsMemory(0, length), out _, out _));
            Assert.Equal(length == headLength, RecordFormat.TryReadLast(Place, record.AsSpan(0, length), out _, out _, out _));
        }

        Assert.False(RecordFormat.TryDecode(Place, record.Append((byte)0).ToArray(), out _, out _));
        Assert.False(RecordFormat.TryDecode(Place with { Key = "user:2" }, record, out _, out _));
        Assert.True(RecordFormat.TryDecode(Place, record, out _, out _));
    }

    [Fact]
    public void The_large_record_format_is_not_used_for_small_values() =>
        Assert.Equal(RecordFormat.EncodeUnsplit(Place, Sample, RecordFlags.None), RecordFormat.Encode(Place, Sample, RecordFlags.None));

    [Fact]
    public void The_layout_is_fixed_for_ever() =>
        Assert.Equal(
            "51" + "00" + "cf55acf600769049" + "010203", // kind, flags, checksum, payload
            Convert.ToHexStringLower(SystemRecord.Encode(StoreKey.System("self"), [1, 2, 3]))
        );

    [Fact]
    public void The_layout_of_large_records_is_fixed_for_ever()
    {
        var container = Container.Empty.Put(new Sibling(First, new byte[16 << 10], "text/plain"), default);
        var record = RecordFormat.Encode(Place, container, RecordFlags.None);
        Assert.Equal(
            "c2"
                + "00"
                + "61d71211a71c34af"
                + "4c000000"
                + "04400000"
                + "114239503a1e2773" // kind, flags, checksum, lengths of head and body, hash of the body
                + "01"
                + "01"
                + "0100000000000000"
                + "0200000000000000"
                + "4d00000000000000" // the container: version, one actor
                + "01"
                + "00"
                + "4d00000000000000"
                + "00"
                + "02"
                + "0a746578742f706c61696e"
                + "00", // one sibling, with an empty value
            Convert.ToHexStringLower(record.AsSpan(0, 76))
        );
        Assert.Equal("00400000", Convert.ToHexStringLower(record.AsSpan(76, 4)));
        Assert.Equal(76 + 4 + (16 << 10), record.Length);
    }

    [Fact]
    public void A_system_record_round_trips_and_does_not_decode_as_a_container()
    {
        var key = StoreKey.System("self");
        var record = SystemRecord.Encode(key, [1, 2, 3]);
        Assert.True(SystemRecord.TryDecode(key, record, out var payload));
        Assert.Equal([1, 2, 3], payload.ToArray());
        Assert.False(RecordFormat.TryDecode(key, record, out _, out _));
        record[^1] ^= 1;
        Assert.False(SystemRecord.TryDecode(key, record, out _));
    }
}
