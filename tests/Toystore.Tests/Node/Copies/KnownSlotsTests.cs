using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;
using Toystore.Simulation.Scheduling;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Copies;

/// <summary>The node under test is one of three owners, with W = 2.</summary>
public sealed class KnownSlotsTests
{
    private static readonly Key K = "k";
    private static readonly SlotSet OfK = new([Slot.Of(K)]);

    [Fact]
    public void A_damaged_record_is_whole_once_its_slot_is_refilled_and_it_is_marked_so() =>
        Run(async known =>
        {
            Assert.True(known.LoseRecord(K));
            Assert.Equal([K], Refill(known).Damaged);
            Assert.True(known.IsCompleting(K));
            Assert.True(await known.KnowAsync(OfK, [K]));
            Assert.Equal((0, false), (known.LackingCount, known.IsCompleting(K)));
        });

    [Fact]
    public void A_refilled_record_that_is_lost_again_is_refilled_again() =>
        Run(async known =>
        {
            known.LoseRecord(K);
            known.NoteIncomplete(K);
            Refill(known);
            Assert.True(known.LoseRecord(K));
            Assert.False(known.LoseRecord(K), "nothing was put in its place");
            Assert.False(known.IsCompleting(K));
            Assert.True(await known.KnowAsync(OfK, [K]));
            Assert.Equal((1, true), (known.LackingCount, known.LacksAny));
            Refill(known);
            await known.KnowAsync(OfK, [K]);
            Assert.Equal(0, known.LackingCount);
        });

    [Fact]
    public void Merges_from_before_a_second_loss_do_not_count_towards_the_refill() =>
        Run(known =>
        {
            known.LoseRecord(K);
            known.NoteIncomplete(K);
            Merge(known, 2);
            known.LoseRecord(K);
            Assert.Equal(0, Merge(known, 3).Slots.Count);
            Assert.Equal(1, Merge(known, 2).Slots.Count);
            return Task.CompletedTask;
        });

    // No owner has the key, so the lost record is never replaced.
    [Fact]
    public void Finding_the_same_lost_record_again_does_not_restart_its_refill() =>
        Run(async known =>
        {
            known.LoseRecord(K);
            Merge(known, 2);
            known.LoseRecord(K);
            known.FindDamaged(K, isLost: true);
            Assert.Equal(1, Merge(known, 3).Slots.Count);
            known.LoseRecord(K);
            Assert.True(known.IsCompleting(K));
            await known.KnowAsync(OfK, [K]);
            Assert.Equal(0, known.LackingCount);
        });

    [Fact]
    public void A_write_to_a_damaged_record_does_not_restart_its_refill() =>
        Run(async known =>
        {
            known.LoseRecord(K);
            Merge(known, 2);
            known.NoteIncomplete(K);
            Assert.Equal(1, Merge(known, 3).Slots.Count);
            known.NoteIncomplete(K);
            await known.KnowAsync(OfK, [K]);
            Assert.Equal(0, known.LackingCount);
        });

    [Fact]
    public void A_record_is_marked_as_whole_only_after_it_is_restored() =>
        Run(async known =>
        {
            var store = new FaultyStore(new MemoryStore());
            var mint = new DotMint(
                new NodeId(1),
                TimeProvider.System,
                new NodeRandom(new Random(1)),
                TimeSpan.FromSeconds(10),
                new FakeLogger()
            );
            var floors = new SlotFloors(store, mint, TimeProvider.System, new FakeLogger());
            await floors.LoadAsync(default);
            var replica = new Replica(
                store,
                mint,
                new CopyRules(mint, new SiblingLimits(25, 100, 1 << 20), new FakeLogger()),
                floors,
                new UntidySlots(static _ => false),
                new NodeCounters(),
                new FakeLogger()
            )
            {
                Known = known,
            };
            replica.FoundGarbled += key => known.LoseRecord(key);
            var value = Container.Empty.Put(new Sibling(new Dot(new ActorId(new NodeId(2), 1), new HybridTime(5)), new byte[1]), default);
            await GiveAsync();
            await store.CorruptAsync(K);
            Assert.True((await replica.ReadAsync(K, default)).Unknowing);
            await GiveAsync();
            Refill(known);
            await store.CorruptAsync(K);
            Assert.False(await replica.CompleteAsync(K));
            await known.KnowAsync(OfK, []);
            Assert.True((await replica.ReadAsync(K, default)).Unknowing);
            await GiveAsync();
            Refill(known);
            Assert.True(await replica.CompleteAsync(K));
            var held = await replica.ReadAsync(K, default);
            Assert.Equal((false, 1), (held.Unknowing, held.Container.Siblings.Length));

            async Task GiveAsync() =>
                Assert.Equal(StoreWrite.Done, await (await replica.MergeAsync(K, value, Durability.Fsync, completes: false)).Stored);
        });

    private static (SlotSet Slots, IReadOnlyList<Key> Damaged) Merge(KnownSlots known, ulong from) =>
        known.Merged(new NodeId(from), OfK, OfK, OfK);

    private static (SlotSet Slots, IReadOnlyList<Key> Damaged) Refill(KnownSlots known)
    {
        Merge(known, 2);
        return Merge(known, 3);
    }

    private static void Run(Func<KnownSlots, Task> scenario) =>
        Pump.Run(async loop =>
        {
            var members = Enumerable
                .Range(1, 3)
                .Select(i => new Member(new NodeId((ulong)i), new Endpoint("127.0.0.1", 1000 + i)))
                .ToList();
            var topology = Topology.Found(new ClusterId(new Guid(1, 2, 3, new byte[8])), members, new Quorums(3, 2, 2), []);
            var known = new KnownSlots(
                new MemoryStore(),
                new Ring(topology.FoundedAt(ClusterLevel.Newest)),
                new NodeId(1),
                new NodeClock(loop),
                new FakeLogger()
            );
            await known.LoadAsync(default);
            await known.FoundAsync();
            Assert.Equal(0, known.LackingCount);
            await scenario(known);
        });
}
