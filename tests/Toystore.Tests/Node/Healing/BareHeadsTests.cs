using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Healing;
using Toystore.Storage;

namespace Toystore.Tests.Node.Healing;

public sealed class BareHeadsTests
{
    // A head that is reported has its collection loaded at the first owner, so whole ones must not be.
    [Fact]
    public void Only_heads_without_elements_are_found_whichever_comes_first_in_a_slot()
    {
        var found = new List<string>();
        var heads = new BareHeads(key => found.Add(key.ToString()));
        See("{a}whole", ValueKind.Collection);
        See("{a}bare", ValueKind.Collection);
        See(ElementOf("{a}whole"), ValueKind.Element);
        See(ElementOf("{b}whole"), ValueKind.Element);
        See("{b}whole", ValueKind.Collection);
        See("{b}string", ValueKind.Bytes);
        See("{b}bare", ValueKind.Collection);
        heads.EndSlot();
        Assert.Equal(["{a}bare", "{b}bare"], found);

        static Key ElementOf(Key collection) => Key.From((byte[])[.. ElementKeys.PrefixOf(collection), 0, 1]);

        void See(Key key, ValueKind kind)
        {
            var version = new Sibling(new Dot(new ActorId(new NodeId(1), 1), HybridTime.At(new UnixTime(1))), new byte[16], kind: kind);
            heads.See(StoreKey.Data(key), Container.Empty.Put(version, default));
        }
    }
}
