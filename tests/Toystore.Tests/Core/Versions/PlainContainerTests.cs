using CsCheck;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Versions;
using Toystore.Node.Copies;

namespace Toystore.Tests.Core.Versions;

/// <summary>A plain container gives what a whole one gives, byte for byte, or says that it cannot.</summary>
public sealed class PlainContainerTests
{
    private const int Runs = 5_000;
    private static readonly KeyHash Hash = new(7);
    private static readonly byte[] Bytes = [1, 2, 3];

    private static readonly Gen<HybridTime> Floors = Gen.OneOf(Gen.Const(0UL), Gen.ULong[1, 6]).Select(At);

    private static readonly Gen<Dot> Dots = Gen.Select(Gen.ULong[1, 4], Gen.ULong[1, 3], Gen.ULong[1, 9], (node, generation, time) =>
        new Dot(new ActorId(new NodeId(node), generation), At(time))
    );

    private static readonly Gen<UnixTime?> Expiries = Gen.Long[0, 20].Select(at => at < 8 ? default(UnixTime?) : new UnixTime(at - 8));

    private static readonly string?[] Types = [null, "", "text/plain", "text/é"];

    // With up to three versions, and contexts that are too long as well.
    private static readonly Gen<Container> Containers = Gen.Select(
        Gen.Select(Dots, Gen.Bool, Expiries, Gen.Int[0, 5]).Array[0, 14],
        Floors,
        (writes, floor) =>
            writes
                .Aggregate(Container.Empty, (held, write) =>
                    held.Context.Covers(write.Item1)
                        ? held
                        : held.Put(
                            write.Item2
                                ? new Sibling(write.Item1, Bytes, Types[write.Item4 % Types.Length], write.Item3)
                                : new(write.Item1, default, kind: ValueKind.Tombstone),
                            write.Item4 == 0 ? default : held.Context
                        )
                )
                .Under(floor)
    );

    [Fact]
    public void A_container_is_plain_if_it_has_one_version_at_most_and_a_short_context() =>
        Containers.Sample(
            whole =>
            {
                var isPlain = whole.Siblings.Length <= 1 && whole.Context.Entries.Length <= PlainContainer.EntriesMax;
                Assert.Equal(isPlain, PlainContainer.TryRead(Encode(whole), out var read));
                Assert.Equal(isPlain, PlainContainer.TryFrom(whole, out var converted));
                if (isPlain)
                {
                    AssertSame(whole, read);
                    AssertSame(whole, converted);
                }
            },
            iter: Runs
        );

    [Fact]
    public void A_merge_matches_the_full_container_and_is_declined_only_if_the_new_version_does_not_replace_the_old() =>
        Gen.Select(Containers, Containers, Gen.Bool, Dots)
            .Sample(
                (held, other, follows, dot) =>
                {
                    var seen = other.Context.Join(held.Context);
                    if (follows && !seen.Covers(dot))
                    {
                        other = other.Put(new Sibling(dot, Bytes), seen);
                    }

                    if (!PlainContainer.TryFrom(held, out var plain) || !PlainContainer.TryFrom(other, out var incoming))
                    {
                        return;
                    }

                    var merged = held.Merge(other);
                    var replaces = merged.Siblings is [var only] && only == other.LastWrite && !held.Context.Covers(only.Dot);
                    Assert.Equal(replaces && merged.Context.Entries.Length <= PlainContainer.EntriesMax, plain.TryMerge(incoming));
                    if (replaces && merged.Context.Entries.Length <= PlainContainer.EntriesMax)
                    {
                        AssertSame(merged, plain);
                    }
                },
                iter: Runs
            );

    private static HybridTime At(ulong milliseconds) => HybridTime.At(new UnixTime((long)milliseconds));

    private static void AssertSame(Container whole, in PlainContainer plain)
    {
        Assert.Equal(whole.Context.Floor, plain.Floor);
        Assert.Equal(whole.Context.Entries, plain.View.Entries);
        var change = TreeChange.Of(default, Hash, whole, whole);
        Assert.Equal((change.After, change.Shows), (VersionsHash.Of(Hash, plain), TreeChange.UntilOf(plain)));
        if (whole.LastWrite is { } version)
        {
            var bytes = new byte[ContainerCodec.SizeOf(plain)];
            ContainerCodec.Write(plain, ContainerCodec.TypeIn(Encode(whole), plain), version.Value.Span, bytes);
            Assert.Equal(Encode(whole), bytes);
            Assert.Equal(new UntidySlots(static _ => true).SweepableAt("k", whole), UntidySlots.SweepableAt(plain));
        }
    }

    private static byte[] Encode(Container container)
    {
        var bytes = new byte[ContainerCodec.SizeOf(container)];
        ContainerCodec.Write(container, bytes);
        return bytes;
    }
}
