using CsCheck;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Tests.Core;

public sealed class DatabasesTests
{
    private static readonly Gen<byte[]> Names = Gen.Char["{}a\0\u00ff"].Select(static letter => (byte)letter).Array[1, 12];

    [Fact]
    public void A_key_tells_its_database_and_its_name_and_is_in_the_slot_of_that_name() =>
        Gen.Select(Gen.Int[0, Databases.Count - 1], Names)
            .Sample(
                static (database, name) =>
                {
                    Assert.True(Databases.TryCreateKey(database, name, out var key));
                    Assert.Equal((database, Slot.Of(Key.From(name))), (Databases.Of(key.Span), Slot.Of(key)));
                    Assert.Equal(name, Databases.NameOf(key).ToArray());
                }
            );

    [Fact]
    public void A_key_of_database_0_is_its_name() => Assert.Equal("cart"u8.ToArray(), Databases.Join(0, "cart"u8.ToArray()).ToArray());

    [Fact]
    public void A_prefix_with_a_wrong_checksum_is_a_name_in_database_0()
    {
        var key = Databases.Join(3, "cart"u8.ToArray()).ToArray();
        key[Databases.PrefixBytes - 1] ^= 1;
        Assert.Equal(0, Databases.Of(key));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(Key.BytesMax - Databases.PrefixBytes, true)]
    [InlineData(Key.BytesMax - Databases.PrefixBytes + 1, false)]
    public void A_name_has_to_fit_behind_its_prefix(int length, bool fits) =>
        Assert.Equal(fits, Databases.TryCreateKey(1, new byte[length], out _));

    [Fact]
    public void Keys_of_other_databases_do_not_count_in_database_0()
    {
        var shown = new ShownKeys();
        var now = new UnixTime(1000);
        shown.Add(new UnixTime(60_000), 2, database: 5);
        Assert.Equal((0, true, false), (shown.At(now), shown.AnyAt(now), shown.AnyAt(new UnixTime(70_000))));
    }
}
