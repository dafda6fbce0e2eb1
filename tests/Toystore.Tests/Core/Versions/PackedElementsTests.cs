using System.Text;
using CsCheck;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Versions;

namespace Toystore.Tests.Core.Versions;

/// <summary>Containers with packed elements. The rules are those of docs/protocols/packed.md.</summary>
public sealed class PackedElementsTests
{
    private const int Runs = 1000;
    private static readonly KeyHash Hash = new(7);
    private static readonly Container Both = Write(Container.Empty, Container.Empty, At(1, 10), adds: "ab");

    // Three states of one history, in which three nodes write on what any node once held, delete, and merge.
    private static readonly Gen<(Container X, Container Y, Container Z)> Triples = Gen.Select(Gen.Int[0, 2], Gen.Int[0, 5], Gen.Int[0, 999])
        .Array[3, 30]
        .Select(static steps =>
        {
            Container[] held = [Container.Empty, Container.Empty, Container.Empty];
            List<Container> all = [Container.Empty];
            foreach (var (node, action, pick) in steps)
            {
                var read = all[^(1 + (pick % Math.Min(all.Count, 5)))];
                var names = "abcde".Substring(pick % 4, 1 + (pick / 500));
                var dot = At(node + 1, all.Count + (node * 10)); // the clocks differ
                held[node] = action switch
                {
                    0 => held[node].Merge(read),
                    1 => Delete(held[node], dot, read.LastWrite is { } last ? VersionVector.Of(last.Dot) : default),
                    2 => Write(held[node], read, dot, removes: names),
                    _ => Write(held[node], read, dot, adds: names),
                };
                all.Add(held[node]);
            }

            return (all[^1], all[steps[0].Item3 % all.Count], all[steps[1].Item3 % all.Count]);
        });

    [Fact]
    public void Merge_is_a_semilattice() =>
        Triples.Sample(
            static (x, y, z) =>
            {
                Assert.Equal(Encode(x.Merge(y)), Encode(y.Merge(x)));
                Assert.Equal(Encode(x.Merge(y).Merge(z)), Encode(x.Merge(y.Merge(z))));
                Assert.Same(x, x.Merge(Decode(Encode(x))));
            },
            iter: Runs
        );

    [Fact]
    public void A_container_is_read_as_it_was_written() =>
        Triples.Sample(
            static (x, y, _) =>
            {
                var container = x.Merge(y).Under(y.LastWrite?.Dot.Time ?? default);
                var read = Decode(Encode(container));
                Assert.Equal((Text(container), container.Context, container.Digest), (Text(read), read.Context, read.Digest));
            },
            iter: Runs
        );

    [Fact]
    public void Every_reader_of_the_bytes_gets_the_same_hashes() =>
        Triples.Sample(
            static (x, _, _) =>
            {
                var bytes = Encode(x);
                Assert.True(DigestOfBytes.TryRead(bytes, out var digest) && digest == x.Digest);
                Assert.True(LastWriteOfBytes.TryRead(bytes, out _, out digest) && digest == x.Digest);
                Assert.True(RecordGlance.TryRead(Hash, bytes, out var glance) && glance.Versions == VersionsHash.Of(Hash, x));
                Assert.True(!PlainContainer.TryRead(bytes, out var plain) || VersionsHash.Of(Hash, plain) == VersionsHash.Of(Hash, x));
                Assert.True(ContainerCodec.TryReadWithoutValues(bytes, out var bare, out _) && VersionsHash.AreSame(bare, x));
                Assert.Equal(Encode(x.WithoutValues()), Encode(bare));
            },
            iter: Runs
        );

    [Fact]
    public void Damaged_bytes_are_refused_or_are_another_sound_container() =>
        Gen.Select(Triples, Gen.Int[0, 9999], Gen.Byte)
            .Sample(
                static (states, at, damage) =>
                {
                    var bytes = Encode(states.X);
                    Assert.False(ContainerCodec.TryRead(bytes.AsMemory(0, at % bytes.Length), out _, out _));
                    bytes[at % bytes.Length] = damage;
                    var isSound = ContainerCodec.TryRead(bytes, out var read, out var consumed) && consumed == bytes.Length;
                    Assert.Equal(isSound, DigestOfBytes.TryRead(bytes, out _));
                    Assert.True(!isSound || Encode(read).AsSpan().SequenceEqual(bytes));
                },
                iter: 5 * Runs
            );

    [Fact]
    public void A_plain_merge_gives_what_a_merge_gives() =>
        Triples.Sample(
            static (x, y, _) =>
            {
                if (
                    PlainContainer.TryRead(Encode(y), out var held)
                    && PlainContainer.TryRead(Encode(x), out var next)
                    && PackedElements.AreNext(y.Packed.Bytes.Span, x.Packed.Bytes.Span, next.View, next.Dot)
                    && held.TryMerge(next)
                )
                {
                    var bytes = new byte[ContainerCodec.SizeOf(held)];
                    ContainerCodec.Write(held, default, default, bytes, x.Packed.Bytes.Span);
                    Assert.Equal(Encode(y.Merge(x)), bytes);
                }
            },
            iter: 5 * Runs
        );

    [Fact]
    public void The_encoding_is_fixed() =>
        Assert.Equal(
            "03 01 0100000000000000 0100000000000000 0A00000000000000 2E".Replace(" ", "", StringComparison.Ordinal)
                + "07 0100000000000000 0100000000000000 0A00000000000000 0500000000000000 00 0161 023130  00 01 0162 023130".Replace(
                    " ",
                    "",
                    StringComparison.Ordinal
                )
                + "01000A00000000000000020000",
            Convert.ToHexString(Encode(Both))
        );

    [Fact]
    public void Rule_1_a_write_does_not_bring_back_an_element_that_it_only_kept() =>
        Assert.Equal("b=10 c=30", Text(Write(Both, Both, At(1, 20), removes: "a").Merge(Write(Both, Both, At(2, 30), adds: "c"))));

    [Fact]
    public void Rule_2_a_write_carries_the_elements_that_it_read_from_other_owners() =>
        Assert.Equal("a=10 b=10 c=20", Text(Both.Merge(Write(Container.Empty, Both, At(2, 20), adds: "c"))));

    [Fact]
    public void Rule_3_a_write_keeps_the_changes_that_arrived_after_its_read()
    {
        var held = Write(Both, Both, At(1, 20), adds: "c", removes: "a");
        Assert.Equal("b=10 c=20 d=30", Text(Write(held, Both, At(1, 30), adds: "d")));
    }

    [Fact]
    public void Rule_4_records_that_differ_only_in_an_element_have_different_hashes()
    {
        // The delete covers the head of the removal, but not the element that it removed.
        var removal = Write(Both, Both, At(2, 20), removes: "a");
        var unaware = Write(Both, Both, At(1, 40), adds: "c").Merge(Delete(Container.Empty, At(3, 30), VersionVector.Of(At(2, 20))));
        var aware = unaware.Merge(removal);
        Assert.Equal(unaware.Context, aware.Context);
        Assert.Equal(unaware.Siblings.ToArray(), aware.Siblings.ToArray());
        Assert.Equal("b=10 c=40", Text(unaware.Merge(aware)));
        Assert.NotEqual(unaware.Digest, aware.Digest);
        Assert.NotEqual(VersionsHash.Of(Hash, unaware), VersionsHash.Of(Hash, aware));
        Assert.False(VersionsHash.AreSame(unaware, aware));
    }

    [Fact]
    public void Rule_9_elements_without_a_head_are_swept_once_the_floor_has_passed_the_record()
    {
        var deleted = Delete(Write(Both, Both, At(2, 20)), At(3, 30), VersionVector.Of(At(2, 20)));
        Assert.Equal("a=10 b=10", Text(deleted.Under(new HybridTime(29)).Swept(default, lastWriteWins: true)));
        Assert.True(deleted.Under(new HybridTime(30)).Swept(default, lastWriteWins: true).IsEmpty);
        Assert.Equal("a=10 b=10", Text(Both.Under(new HybridTime(30)).Swept(default, lastWriteWins: true)));
    }

    [Fact]
    public void A_write_over_a_copy_without_values_keeps_the_values_that_it_read() =>
        Assert.Equal("b=10", Text(Write(Write(Both, Both, At(2, 20), removes: "a").WithoutValues(), Both, At(1, 30))));

    [Fact]
    public void An_unknown_element_below_the_mark_needs_the_stamp()
    {
        var next = Write(Both, Both, At(1, 20), adds: "c");
        var mark = new HybridTime(15);
        Assert.Equal(Admission.Stale, Admissions.Of(Container.Empty, next, At(1, 20), mark, isPresent: false));
        Assert.Equal(Admission.Taken, Admissions.Of(Container.Empty, next, At(1, 20), mark, isPresent: true));
        Assert.Equal(Admission.Taken, Admissions.Of(Write(Both, Both, At(1, 11)).Under(mark), next, At(1, 20), mark, isPresent: false));
    }

    private static Dot At(int node, int time) => new(new ActorId(new NodeId((ulong)node), 1), new HybridTime((ulong)time));

    private static Container Delete(Container held, Dot dot, VersionVector seen) =>
        held.Put(new Sibling(dot, default, kind: ValueKind.Tombstone), seen);

    // Each character is a name. The value is the time of the write.
    private static Container Write(Container held, Container read, Dot dot, string adds = "", string removes = "")
    {
        var drops = new List<bool>();
        foreach (var element in read.Packed)
        {
            drops.Add((adds + removes).Contains((char)element.Name[0], StringComparison.Ordinal));
        }

        var added = adds.Select(
            (name, index) => new AddedElement((ulong)index, new[] { (byte)name }, Encoding.ASCII.GetBytes($"{dot.Time.Value}"))
        );
        return held.Put(
            new Sibling(dot, default, kind: ValueKind.Collection),
            read.Context,
            new PackedWrite(read.Packed, [.. drops], added.ToArray(), 5)
        );
    }

    private static string Text(Container container)
    {
        var texts = new List<string>();
        foreach (var element in container.Packed)
        {
            texts.Add($"{Encoding.ASCII.GetString(element.Name)}={Encoding.ASCII.GetString(element.Value)}");
        }

        return string.Join(' ', texts);
    }

    private static byte[] Encode(Container container)
    {
        var bytes = new byte[ContainerCodec.SizeOf(container)];
        Assert.Equal(bytes.Length, ContainerCodec.Write(container, bytes));
        return bytes;
    }

    private static Container Decode(byte[] bytes)
    {
        Assert.True(ContainerCodec.TryRead(bytes, out var container, out var consumed) && consumed == bytes.Length);
        return container;
    }
}
