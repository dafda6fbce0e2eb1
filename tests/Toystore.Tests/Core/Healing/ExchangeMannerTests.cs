using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Tests.Core.Healing;

/// <summary>Exchanges that are no comparison of equals: of who has gained slots, and of who has lost them.</summary>
public sealed class ExchangeMannerTests
{
    private const int Keys = 300;

    [Fact]
    public void A_former_owner_sends_all_its_records_and_takes_none()
    {
        var former = new PureReplica(1);
        var owner = new PureReplica(2);
        for (var i = 0; i < Keys; i++)
        {
            former.Put($"key-{i}");
            owner.Merge($"key-{i}", former.Get($"key-{i}"));
        }

        former.Put("only here");
        owner.Put("only there");
        owner.Put("key-1");
        former.PutBlind("key-2");
        owner.PutBlind("key-2");
        var before = former.All.ToList();
        var result = new Conversation(former, owner) { Manner = ExchangeManner.Gives }.Run();
        Assert.Equal(Slot.Count, result.Settled.Count);
        Assert.Equal(before, former.All);
        Assert.All(before, record =>
            Assert.True(
                VersionsHash.AreSame(owner.Get(record.Key), owner.Get(record.Key).Merge(record.Container)),
                $"{record.Key} is not there"
            )
        );
        Assert.Equal(Keys + 2, owner.All.Count());
    }

    [Fact]
    public void A_slot_is_not_settled_if_the_receiver_cannot_store_it()
    {
        var former = new PureReplica(1);
        var owner = new PureReplica(2) { IsFull = true };
        former.Put("a");
        var result = new Conversation(former, owner) { Manner = ExchangeManner.Gives }.Run();
        Assert.False(result.Settled.Contains(Slot.Of("a")));
    }

    [Fact]
    public void A_refill_copies_everything_without_a_pause()
    {
        var gaining = new PureReplica(1);
        var owner = new PureReplica(2);
        for (var i = 0; i < Keys; i++)
        {
            owner.Put($"key-{i}");
        }

        var talk = new Conversation(gaining, owner)
        {
            Manner = ExchangeManner.Refills,
            Meanwhile = step => Assert.IsNotType<ExchangeStep.Pause>(step),
        };
        Assert.Equal(Slot.Count, talk.Run().Settled.Count);
        Assert.Equal(Keys, gaining.All.Count(record => VersionsHash.AreSame(record.Container, owner.Get(record.Key))));
    }
}
