using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Healing;
using Toystore.Storage;

namespace Toystore.Tests.Node.Healing;

public sealed class BareHeadsTests
{
    private readonly List<string> _found = [];
    private readonly BareHeads _heads;

    public BareHeadsTests() => _heads = new BareHeads(key => _found.Add(key.ToString()));

    // A head that is reported has its collection loaded at the leader, so whole ones must not be.
    [Fact]
    public void Only_heads_without_elements_are_found_whichever_comes_first_in_a_slot()
    {
        See("{a}whole", ValueKind.Collection);
        See("{a}bare", ValueKind.Collection);
        See(ElementOf("{a}whole"), ValueKind.Element);
        See(ElementOf("{b}whole"), ValueKind.Element);
        See("{b}whole", ValueKind.Collection);
        See("{b}string", ValueKind.Bytes);
        See("{b}bare", ValueKind.Collection);
        _heads.EndSlot();
        Assert.Equal(["{a}bare", "{b}bare"], _found);
    }

    // Elements beyond the limit are not noted, so their heads would look bare.
    [Fact]
    public void A_slot_with_too_many_collections_is_passed_over_and_the_next_one_is_not()
    {
        var keys = Enumerable.Range(0, 60_000).Select(number => (Key)$"{{a}}{number}").ToList();
        keys.ForEach(key => See(key, ValueKind.Collection));
        keys.ForEach(key => See(ElementOf(key), ValueKind.Element));
        See("{b}bare", ValueKind.Collection);
        _heads.EndSlot();
        Assert.Equal(["{b}bare"], _found);
    }

    private static Key ElementOf(Key collection) => Key.From((byte[])[.. ElementKeys.PrefixOf(collection), 0, 1]);

    private void See(Key key, ValueKind kind)
    {
        var version = new Sibling(new Dot(new ActorId(new NodeId(1), 1), HybridTime.At(new UnixTime(1))), new byte[16], kind: kind);
        _heads.See(StoreKey.Data(key), Container.Empty.Put(version, default));
    }
}
