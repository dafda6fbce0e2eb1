using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Copies;
using Toystore.Tests.Core.Healing;

namespace Toystore.Tests.Node.Copies;

public sealed class PhantomSlotsTests
{
    private static readonly Key K = "key";

    [Fact]
    public void A_slot_whose_tree_differs_twice_and_whose_records_do_not_is_scanned_again()
    {
        var left = new PureReplica(1);
        var right = new PureReplica(2);
        left.Put(K);
        right.Corrupt(K, left.Get(K)); // it is there, and the tree does not know
        var phantoms = new PhantomSlots(right.Trees);

        phantoms.Look(new NodeId(1), new Conversation(left, right).Run());
        phantoms.Look(new NodeId(3), new Conversation(left, right).Run());
        Assert.True(right.Trees.IsReady(Slot.Of(K)));

        phantoms.Look(new NodeId(1), new Conversation(left, right).Run());
        Assert.False(right.Trees.IsReady(Slot.Of(K)));
    }
}
