using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

public sealed class RingPictureTests
{
    [Fact]
    public void Every_owner_gets_an_index_even_if_it_is_no_longer_a_member()
    {
        var ring = new RingStatus(
            "1.1",
            16384,
            [new SlotRange(0, 99, ["n2", "n1"]) { Becoming = ["n2", "n3"] }, new SlotRange(100, 16383, ["n9", "n2"])]
        )
        {
            Members = [new("n1", null, null, true), new("n2", null, null, true), new("n3", null, null, true)],
        };
        var picture = RingPicture.Of(ring);
        Assert.Equal(["n1", "n2", "n3", "n9"], picture.Members);
        Assert.Equal(
            [
                [0, 1, 0],
                [100, 3, 1],
            ],
            picture.Ranges
        );
        Assert.Equal([1, 2], picture.Moves[0]);
        Assert.Single(picture.Moves);
    }

    [Fact]
    public void Ranges_with_the_same_owners_in_any_order_are_one_set()
    {
        SlotRange[] ranges = [new(0, 99, ["n1", "n2"]), new(100, 16000, ["n2", "n3"]), new(16001, 16383, ["n2", "n1"])];
        var sets = RingPicture.Of(new RingStatus("1.1", 16384, ranges)).OwnerSets();
        Assert.Equal(["1 2: 15901", "0 1: 483"], sets.Select(static set => $"{string.Join(' ', set.Owners)}: {set.Slots}"));
    }
}
