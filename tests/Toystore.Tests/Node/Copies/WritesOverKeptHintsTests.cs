using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;
using Toystore.Simulation.Scheduling;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Copies;

/// <summary>
/// A node that kept hints for a slot and now owns it writes on top of both the hint and its own copy. If the tree update confuses the two,
/// the owners' trees differ permanently.
/// </summary>
public sealed class WritesOverKeptHintsTests
{
    private static readonly Key K = "k";

    [Fact]
    public void A_write_over_an_inherited_hint_keeps_the_tree_equal_to_the_store() =>
        Pump.Run(async loop =>
        {
            var time = new NodeClock(loop);
            var store = new FaultyStore(new MemoryStore());
            var log = new FakeLogger();
            var mint = new DotMint(new NodeId(1), time, new NodeRandom(new Random(1)), TimeSpan.FromSeconds(10), log);
            var floors = new SlotFloors(store, mint, time, log);
            await floors.LoadAsync(default);
            var rules = new CopyRules(mint, new SiblingLimits(25, 100, 1 << 20), log);
            var hintStore = new HintStore(store, mint, rules, HintLimits.Default, new NodeCounters(), time, log);
            Assert.True(await hintStore.LoadAsync(default));
            var replica = new Replica(store, mint, rules, floors, new UntidySlots(static _ => false), new NodeCounters(), log)
            {
                HintStore = hintStore,
            };
            var kept = Container.Empty.Put(new Sibling(new Dot(new ActorId(new NodeId(9), 1), new HybridTime(77)), new byte[1]), default);
            Assert.Equal(StoreWrite.Done, await (await hintStore.KeepAsync(new NodeId(2), K, kept, Durability.Fsync, counts: true)).Stored);
            hintStore.Inherit(new SlotSet([Slot.Of(K)]));

            for (var write = 1; write <= 2; write++)
            {
                var written = await replica.ApplyWriteAsync(
                    K,
                    new ClientWrite(TestCluster.Value("mine"), default, Coverage.Seen, null, default),
                    Durability.Fsync,
                    new WritePermit()
                );
                Assert.Equal(StoreWrite.Done, await written.Stored);
                Assert.Equal(1 + write, written.Result.Siblings.Length);
                Assert.True(store.Trees.TryReadRoot(Slot.Of(K), out var root));
                Assert.Equal(VersionsHash.Of(StoreOrder.HashOf(K), written.Result).Value, root);
            }
        });
}
