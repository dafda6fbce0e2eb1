using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Versions;
using Toystore.Node.Collections;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>Five nodes, N = 3: what becomes of expiries, and of the writes of stand-ins, when two sides of a partition meet.</summary>
public sealed class SidesTests
{
    private static readonly ClusterShape Five = new(Members: 5);

    [Fact]
    public void A_side_that_missed_a_longer_expiry_removes_nothing() => Unpacked.RunAlsoPacked(Five, async cluster =>
        {
            var (owners, others) = Roles(cluster);
            await cluster.AskAsync(0, "sadd {t} x");
            await cluster.AskAsync(0, "expire {t} 5");
            await cluster.PassAsync(10);
            cluster.Part(owners[2], others[0]);
            Assert.Equal("1", await cluster.AskAsync(owners[0], "expire {t} 9000"));
            await cluster.PassAsync(6_000);
            Assert.Equal("1", await cluster.AskAsync(owners[2], "sadd {t} y"));
            cluster.Heal();
            await cluster.PassAsync(20_000);
            Assert.Equal("[x y]", await cluster.AskAsync(0, "smembers {t}"));
        });

    [Fact]
    public void A_new_expiry_of_a_string_is_atomic_unless_the_string_is_written_with_it() => TestCluster.Run(Five, async cluster =>
        {
            var (owners, others) = Roles(cluster);
            await cluster.AskAsync(0, "incr {t}");
            await cluster.PassAsync(10);
            cluster.Part(owners[2], others[0]);
            Assert.Equal("2", await cluster.AskAsync(owners[0], "incr {t}"));
            await cluster.PassAsync(6_000);
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(owners[2], "expire {t} 9000"));
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(owners[2], "persist {t}"));
            Assert.Equal("CLUSTERDOWN", await cluster.ExecAsync(owners[2], "sadd {t}set x", "expire {t} 9000"));
            Assert.Equal("[OK 1]", await cluster.ExecAsync(owners[2], "set {t}new x", "expire {t}new 9000"));
            cluster.Heal();
            await cluster.PassAsync(20_000);
            Assert.Equal("[2 -1 0 x]", await cluster.ExecAsync(0, "get {t}", "ttl {t}", "scard {t}set", "get {t}new"));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void An_increment_at_a_stand_in_is_done_with_whichever_owner_is_on_its_side(int reachable) =>
        TestCluster.Run(
            Five with
            {
                Set = static options => options.Policies.Add(new() { Prefix = "hits", Policy = "counters" }),
            },
            async cluster =>
            {
                var (owners, others) = Roles(cluster);
                await cluster.PassAsync(10);
                cluster.Part(owners[reachable], others[0]);
                Assert.IsType<WriteOutcome.Done>(await cluster[others[0]].UpdateAsync("hits{t}", new Update.Add(5)));
                Assert.IsType<WriteOutcome.Done>(await cluster[others[1]].UpdateAsync("hits{t}", new Update.Add(2)));
                cluster.Heal();
                await cluster.PassAsync(20_000);
                Assert.Equal("7", await cluster.AskAsync(0, "get hits{t}"));
            }
        );

    [Fact]
    public void A_side_without_a_copy_of_a_string_deletes_it_but_neither_reads_it_nor_changes_its_expiry() =>
        TestCluster.Run(Five, async cluster =>
        {
            var (_, others) = Roles(cluster);
            await cluster.AskAsync(0, "mset {t}deleted v {t}kept v");
            await cluster.PassAsync(10);
            cluster.Part(others);
            Assert.Equal("0", await cluster.AskAsync(others[0], "del {t}deleted"));
            Assert.Equal("CLUSTERDOWN", await cluster.AskAsync(others[0], "expire {t}kept 9000"));
            Assert.Equal("CLUSTERDOWN", await cluster.ExecAsync(others[0], "set {t}new w", "get {t}kept"));
            cluster.Heal();
            await cluster.PassAsync(20_000);
            Assert.Equal("[nil v -1 nil]", await cluster.ExecAsync(0, "get {t}deleted", "get {t}kept", "ttl {t}kept", "get {t}new"));
        });

    [Fact]
    public void An_add_where_no_element_is_known_keeps_the_expiry() => Unpacked.RunAlsoPacked(Five, async cluster =>
        {
            var (owners, others) = Roles(cluster);
            await cluster.AskAsync(0, "sadd {t} x");
            await cluster.PassAsync(10);
            cluster.Part(owners[2]);
            Assert.Equal("1", await cluster.AskAsync(owners[0], "pexpireat {t} 4102444800000"));
            await cluster.PassAsync(1_000);
            cluster.Heal();
            cluster.Part(others);
            Assert.Equal("1", await cluster.AskAsync(others[0], "sadd {t} y"));
            cluster.Heal();
            await cluster.PassAsync(20_000);
            Assert.Equal(
                "[x y] 4102444800000",
                $"{await cluster.AskAsync(0, "smembers {t}")} {await cluster.AskAsync(0, "pexpiretime {t}")}"
            );
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_head_without_its_elements_is_removed_after_a_read_or_a_scrub(bool isRead) =>
        Unpacked.Run(Five with { Set = options => options.ScrubPause = TimeSpan.FromMinutes(isRead ? 600 : 1) }, async cluster =>
        {
            var (owners, _) = Roles(cluster);
            await cluster.AskAsync(0, "sadd {t}whole x");
            var dot = new Dot(new ActorId(new NodeId(9), 1), HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow())));
            var head = new Sibling(
                dot,
                new CollectionHead(KeyType.Set, [1]) { Digest = 7 }
                    .ToValue()
                    .Bytes,
                kind: ValueKind.Collection
            );
            var place = StoreKey.Data("{t}");
            var store = cluster.Nodes[owners[1]].Store.Kept;
            await cluster.StopAsync(owners[1]);
            var container = Container.Empty.Put(head, default);
            var record = RecordFormat.Encode(place, container, RecordFlags.None);
            var tree = TreeChange.Of(place.Slot, StoreOrder.HashOf(place.Key), Container.Empty, container);
            await store.WriteAsync(new StoreBatch().Put(place, record, tree), Durability.Fsync, default);
            await cluster.StartAsync(owners[1]);
            await cluster.PassAsync(60_000);
            if (isRead)
            {
                Assert.Equal("[]", await cluster.AskAsync(0, "smembers {t}"));
            }

            await cluster.PassAsync(10 * 60_000);
            foreach (var owner in owners)
            {
                Assert.Equal(2, await cluster.RecordsAsync(owner)); // those of the other set
            }
        });

    [Fact]
    public void A_sweep_leaves_an_expired_collection_expired()
    {
        var head = new CollectionHead(KeyType.Set, [1]);
        var expiring = head with { ExpirySetAt = new UnixTime(10) };
        var record = Container
            .Empty.Put(new Sibling(At(1, 10), expiring.ToValue().Bytes, null, new UnixTime(50), kind: ValueKind.Collection), default)
            .Put(new Sibling(At(2, 20), head.ToValue().Bytes, kind: ValueKind.Collection), default);
        var now = new UnixTime(100);
        Assert.False(CollectionHead.Of(record, now)!.IsAlive(now));
        Assert.NotEqual(true, CollectionHead.Of(record.Under(HybridTime.At(now)).Swept(now, lastWriteWins: true), now)?.IsAlive(now));

        static Dot At(ulong node, long time) => new(new ActorId(new NodeId(node), 1), HybridTime.At(new UnixTime(time)));
    }

    private static (int[] Owners, int[] Others) Roles(TestCluster cluster) =>
        (cluster.OwnersOf("{t}"), [.. Enumerable.Range(0, 5).Except(cluster.OwnersOf("{t}"))]);
}
