using System.Text;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>
/// Five nodes, N = 3, R = W = 2, with the policy <c>counters</c> for the prefix <c>hits</c>. The smaller side of a partition is two nodes,
/// of which one at most is an owner.
/// </summary>
public sealed class MergingCounterTests
{
    private static readonly Key Hits = "hits";

    private static readonly ClusterShape Five = new(Members: 5)
    {
        Set = static options => options.Policies.Add(new PolicyOptions { Prefix = "hits", Policy = "counters" }),
    };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_increments_of_both_sides_add_up(bool hasOwner) => TestCluster.Run(Five, async cluster =>
        {
            Assert.Equal("100", await AddAsync(cluster, 0, 100));
            var (larger, smaller) = await PartAsync(cluster, hasOwner);
            for (var round = 1; round <= 150; round++)
            {
                Assert.Equal($"{100 + round}", await AddAsync(cluster, larger, 1));
                Assert.Equal($"{(hasOwner ? 100 : 0) + (10 * round)}", await AddAsync(cluster, smaller[round % 2], 10));
            }

            await HealAsync(cluster, "1750");
            Assert.Equal("1751", await AddAsync(cluster, smaller[0], 1));
        });

    [Fact]
    public void A_delete_on_the_larger_side_leaves_only_what_the_other_has_added() => TestCluster.Run(Five, async cluster =>
        {
            await AddAsync(cluster, 0, 100);
            var (larger, smaller) = await PartAsync(cluster, hasOwner: true);
            Assert.IsType<WriteOutcome.Done>(await cluster[larger].DeleteAsync(Hits));
            await cluster.PassAsync(10);
            Assert.Equal("102", await AddAsync(cluster, smaller[0], 2));
            await HealAsync(cluster, "2");
            await cluster.PassAsync(600_000);
            Assert.Equal("2", await cluster.ReadAsync(0, Hits));
        });

    [Theory]
    [InlineData("DEL", "1")]
    [InlineData("GETDEL", "1")]
    [InlineData("SET", "51")]
    [InlineData("SET XX", "51")]
    public void A_share_that_a_reset_has_taken_away_does_not_come_back_with_the_other_side(string reset, string wanted) =>
        TestCluster.Run(Five, async cluster =>
        {
            var (larger, smaller) = await PartAsync(cluster, hasOwner: true);
            await AddAsync(cluster, smaller[0], 3);
            await HealAsync(cluster, "3");
            await PartAsync(cluster, hasOwner: true);
            var store = cluster[larger];
            var fifty = TestCluster.Value("50");
            Assert.IsType<WriteOutcome.Done>(
                reset switch
                {
                    "DEL" => await store.DeleteAsync(Hits),
                    "GETDEL" => await store.UpdateAsync(Hits, new Update.Swap(null)),
                    "SET" => await store.PutAsync(Hits, fifty),
                    _ => await store.PutAsync(Hits, fifty, new WriteOptions { Precondition = new Precondition.Present() }),
                }
            );
            Assert.Equal("4", await AddAsync(cluster, smaller[0], 1));
            await HealAsync(cluster, wanted);
        });

    [Fact]
    public void A_deleted_counter_with_shares_is_not_listed_and_leaves_no_record() => TestCluster.Run(Five, async cluster =>
        {
            var (larger, smaller) = await PartAsync(cluster, hasOwner: true);
            await AddAsync(cluster, smaller[0], 3);
            await HealAsync(cluster, "3");
            Assert.IsType<WriteOutcome.Done>(await cluster[larger].DeleteAsync(Hits));
            Assert.IsType<ReadOutcome.NotFound>(await cluster[larger].GetAsync(Hits));
            Assert.Empty(Assert.IsType<ListOutcome.Page>(await cluster[larger].ListAsync()).Keys);
            await cluster.PassAsync(600_000);
            var read = await cluster.Nodes[larger].Store.Kept.GetAsync(Toystore.Storage.StoreKey.Data(Hits), CancellationToken.None);
            Assert.True(read.Bytes.IsEmpty);
        });

    [Fact]
    public void A_share_that_grows_after_an_atomic_operation_absorbed_it_counts_once() => TestCluster.Run(Five, async cluster =>
        {
            var (larger, smaller) = await PartAsync(cluster, hasOwner: true);
            await AddAsync(cluster, smaller[0], 3);
            await HealAsync(cluster, "3");
            await PartAsync(cluster, hasOwner: true);
            Assert.Equal(["13", "4"], [await AddAsync(cluster, larger, 10), await AddAsync(cluster, smaller[0], 1)]);
            await HealAsync(cluster, "14");
        });

    [Fact]
    public void A_counter_is_a_plain_value_again_once_the_floor_has_passed_its_shares() => TestCluster.Run(Five, async cluster =>
        {
            var (larger, smaller) = await PartAsync(cluster, hasOwner: true);
            await AddAsync(cluster, smaller[1], 3);
            await HealAsync(cluster, "3");
            await AddAsync(cluster, larger, 1);
            Assert.Equal(ValueKind.Counter, await KindAsync(cluster, larger));
            await cluster.PassAsync(600_000);
            Assert.Equal(("5", ValueKind.Bytes), (await AddAsync(cluster, larger, 1), await KindAsync(cluster, larger)));
        });

    [Fact]
    public void A_counter_under_another_policy_is_refused_on_the_smaller_side() => TestCluster.Run(Five, async cluster =>
        {
            var (_, smaller) = await PartAsync(cluster, hasOwner: true);
            var refused = Assert.IsType<WriteOutcome.NotDone>(await cluster[smaller[0]].UpdateAsync("ids{hits}", new Update.Add(1)));
            Assert.Equal(NotDoneReason.Unavailable, refused.Reason);
        });

    [Fact]
    public void The_stored_form_of_a_counter_stays_as_it_is()
    {
        var share = new CounterShare(Id: 1, new UnixTime(2), Count: 3, Total: 4)
        {
            TakenCount = 1,
            Taken = 1,
            TakenAt = new HybridTime(5),
        };
        var bytes = new MergingCounter(new HybridTime(6), TestCluster.Value("70"), [share]).ToValue().Bytes;
        Assert.Equal(
            "01 0600000000000000 01 01 0100000000000000 02 03 04000000000000000000000000000000 01 01000000000000000000000000000000 0500000000000000 3730".Replace(
                " ",
                "",
                StringComparison.Ordinal
            ),
            Convert.ToHexString(bytes.Span)
        );
        var stored = Container.Empty.Put(new Sibling(new Dot(default, new HybridTime(9)), bytes, kind: ValueKind.Counter), default);
        Assert.Equal("73"u8, MergingCounter.Of(stored, default).Shown!.Value.Bytes.Span);
    }

    private static async Task<string> AddAsync(TestCluster cluster, int node, long amount) =>
        Encoding.ASCII.GetString(
            Assert.IsType<WriteOutcome.Done>(await cluster[node].UpdateAsync(Hits, new Update.Add(amount))).Update!.Value!.Value.Bytes.Span
        );

    private static async Task<ValueKind> KindAsync(TestCluster cluster, int node)
    {
        await cluster.PassAsync(LogWorld.Settling);
        var place = Toystore.Storage.StoreKey.Data(Hits);
        var read = await cluster.Nodes[node].Store.Kept.GetAsync(place, CancellationToken.None);
        Assert.True(Toystore.Storage.RecordFormat.TryDecode(place, read.Bytes, out var container, out _));
        return container.LastWrite!.Kind;
    }

    private static async Task<(int Larger, int[] Smaller)> PartAsync(TestCluster cluster, bool hasOwner)
    {
        await cluster.PassAsync(LogWorld.Settling);
        var owners = cluster.OwnersOf(Hits);
        var others = Enumerable.Range(0, 5).Except(owners).ToArray();
        int[] smaller = hasOwner ? [owners[2], others[0]] : others;
        cluster.Part(smaller);
        return (owners[0], smaller);
    }

    private static async Task HealAsync(TestCluster cluster, string wanted)
    {
        cluster.Heal();
        await cluster.PassAsync(20_000);
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            Assert.Equal((node, wanted), (node, await cluster.ReadAsync(node, Hits)));
        }
    }
}
