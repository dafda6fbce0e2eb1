using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Collections.ThreeOwners;

namespace Toystore.Tests.Node.Collections;

/// <summary>Fields of a hash that expire (docs/protocols/collections.md).</summary>
public sealed class FieldExpiryTests
{
    [Fact]
    public void Only_the_field_with_an_expiry_expires_whichever_owner_leads() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "hset {t} a 1 b 2");
                Assert.Equal("[1 -2]", await cluster.AskAsync(owners[0], "hexpire {t} 100 fields 2 a c"));
                await cluster.StopAsync(owners[0]);
                Assert.Equal("[1 2]", await cluster.AskAsync(owners[1], "hmget {t} a b"));
                await cluster.PassAsync(100_000);
                Assert.Equal("[1 [b]]", await cluster.ExecAsync(owners[1], "hlen {t}", "hkeys {t}"));
                await cluster.StartAsync(owners[0]);
                await cluster.PassAsync(3000);
                Assert.Equal("[1 [b]]", await cluster.ExecAsync(owners[0], "hlen {t}", "hkeys {t}"));
            }
        );

    [Fact]
    public void The_clock_alone_changes_no_head() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "hset {t} b 2");
                await cluster.AskAsync(owners[0], "hsetex {t} ex 5 fields 1 a 1");
                await cluster.PassAsync(1000);
                var before = await HeadAsync();
                await cluster.PassAsync(10_000);
                Assert.Equal(before, await HeadAsync());
                Assert.Equal("[b]", await cluster.AskAsync(owners[0], "hkeys {t}"));

                async Task<byte[]> HeadAsync() =>
                    (await cluster.Nodes[owners[1]].Store.Kept.GetAsync(StoreKey.Data("{t}"), default)).Bytes.ToArray();
            }
        );

    [Fact]
    public void A_hash_is_gone_with_its_last_field_and_leaves_no_record() =>
        Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "hsetex {t} ex 5 fields 2 a 1 b 2");
                await cluster.PassAsync(5100);
                Assert.Empty(Assert.IsType<ListOutcome.Page>(await cluster[owners[1]].ListAsync()).Keys);
                Assert.Equal("0", await cluster.AskAsync(owners[1], "exists {t}"));
                await cluster.PassAsync(3 * 60 * 60_000);
                Assert.Equal(0, await cluster.RecordsAsync(owners[1]));
            }
        );

    [Fact]
    public void A_field_from_the_other_side_of_a_partition_keeps_the_hash() =>
        TestCluster.Run(new ClusterShape(Members: 5), async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            await cluster.AskAsync(owners[0], "hset {t} a 1");
            await cluster.PassAsync(1000);
            cluster.Part(owners[2], Enumerable.Range(0, 5).Except(owners).First());
            Assert.Equal("1", await cluster.AskAsync(owners[2], "hset {t} b 2"));
            Assert.Equal("[1]", await cluster.AskAsync(owners[0], "hexpire {t} 60 fields 1 a"));
            await cluster.PassAsync(70_000);
            cluster.Heal();
            await cluster.PassAsync(120_000);
            Assert.Equal("[b]", await cluster.AskAsync(owners[0], "hkeys {t}"));
        });

    [Fact]
    public void A_write_removes_the_fields_that_have_expired() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "hset {t} b 2");
                await cluster.AskAsync(owners[0], "hsetex {t} ex 5 fields 2 a 1 c 3");
                await cluster.PassAsync(6000);
                Assert.Equal("[1 [-1]]", await cluster.ExecAsync(owners[0], "hset {t} a 4", "httl {t} fields 1 a"));
                await cluster.PassAsync(3 * 60 * 60_000);
                Assert.Equal(3, await cluster.RecordsAsync(owners[1])); // the head, a and b
            }
        );

    [Fact]
    public void Pages_of_elements_carry_the_expiries() =>
        Run(
            async (cluster, owners) =>
            {
                var later = DateTimeOffset.FromUnixTimeMilliseconds(4102444800123);
                CollectionElement[] fields =
                [
                    CollectionElement.Field("a", "1") with
                    {
                        ExpiresAt = later,
                    },
                    CollectionElement.Field("b", "2"),
                ];
                Assert.IsType<ElementWriteOutcome.Done>(await cluster[owners[1]].AddElementsAsync("{t}", CollectionType.Hash, fields));
                Assert.Equal("[4102444800123 -1]", await cluster.AskAsync(owners[2], "hpexpiretime {t} fields 2 a b"));
                var page = Assert.IsType<ElementReadOutcome.Page>(await cluster[owners[2]].GetElementsAsync("{t}"));
                Assert.Equal([null, later], page.Elements.Select(static field => field.ExpiresAt).Order());
            }
        );
}
