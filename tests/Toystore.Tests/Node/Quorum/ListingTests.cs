using System.Text;
using Toystore.Core;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

public sealed class ListingTests
{
    private static readonly ClusterShape Five = new(Members: 5);

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(1000)]
    public void All_keys_are_listed_once_page_by_page(int limit) => TestCluster.Run(Five, async cluster =>
        {
            var written = await FillAsync(cluster, 60);
            Assert.Equal(
                written.Order(StringComparer.Ordinal),
                (await ListAsync(cluster, 2, new ListOptions { Limit = limit })).Order(StringComparer.Ordinal)
            );
        });

    [Fact]
    public void Only_keys_with_the_prefix_are_listed() => TestCluster.Run(Five, async cluster =>
        {
            await FillAsync(cluster, 30);
            Assert.Equal(11, (await ListAsync(cluster, 0, new ListOptions { Prefix = Encoding.UTF8.GetBytes("key-1"), Limit = 3 })).Count);
            Assert.Empty(await ListAsync(cluster, 0, new ListOptions { Prefix = Encoding.UTF8.GetBytes("none") }));
        });

    [Fact]
    public void Deleted_and_expired_keys_are_not_listed() => TestCluster.Run(Five, async cluster =>
        {
            await FillAsync(cluster, 40);
            for (var i = 0; i < 40; i += 2)
            {
                Assert.IsType<WriteOutcome.Done>(await cluster[i % 5].DeleteAsync($"key-{i}"));
            }

            await cluster[0].PutAsync("brief", TestCluster.Value("v") with { ExpiresAt = cluster.Time.GetUtcNow().AddSeconds(1) });
            await cluster[0].PutAsync("lww:gone", TestCluster.Value("v"));
            await cluster[0].DeleteAsync("lww:gone");
            await cluster.PassAsync(1000);
            var keys = await ListAsync(cluster, 3, new ListOptions { Limit = 5 });
            Assert.Equal(20, keys.Count);
            Assert.All(keys, key => Assert.True(key[^1] % 2 == 1));
        });

    [Fact]
    public void A_page_has_the_value_count_and_expiry_of_each_key() => TestCluster.Run(Five, async cluster =>
        {
            var until = cluster.Time.GetUtcNow().AddHours(1);
            await cluster[0].PutAsync("cart", TestCluster.Value("bread"));
            await cluster[1].PutAsync("cart", TestCluster.Value("milk"));
            await cluster[2].PutAsync("lww:cart", TestCluster.Value("bread"));
            await cluster[3].PutAsync("lww:cart", TestCluster.Value("milk") with { ExpiresAt = until });
            var page = Assert.IsType<ListOutcome.Page>(await cluster[4].ListAsync());
            var listed = Assert.IsType<ListedKeys>(page.Keys).Listed.ToDictionary(each => each.Key.ToString());
            Assert.Equal((2, 1), (listed["cart"].Values, listed["lww:cart"].Values));
            Assert.Equal(until, listed["lww:cart"].Container.LastWrite?.ExpiresAt?.ToDateTimeOffset());
        });

    [Fact]
    public void A_page_of_deleted_keys_only_is_followed_by_the_next_within_one_request() =>
        TestCluster.Run(async cluster =>
        {
            await FillAsync(cluster, 50);
            for (var i = 0; i < 49; i++)
            {
                await cluster[0].DeleteAsync($"key-{i}");
            }

            Assert.Single(Assert.IsType<ListOutcome.Page>(await cluster[0].ListAsync(new ListOptions { Limit = 4 })).Keys);
        });

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public void Keys_are_counted_without_being_listed(int asked) => TestCluster.Run(Five, async cluster =>
        {
            await FillAsync(cluster, 40);
            await cluster[1].PutAsync("key-0", TestCluster.Value("again"));
            await cluster[2].DeleteAsync("key-1");
            await cluster[3].PutAsync("brief", TestCluster.Value("v") with { ExpiresAt = cluster.Time.GetUtcNow().AddSeconds(1) });
            Assert.Equal(40, await CountAsync());
            await cluster.PassAsync(1016); // moments of expiry are counted to 16 ms
            Assert.Equal(39, await CountAsync());
            cluster.Crash(3);
            Assert.Equal(39, await CountAsync());
            cluster.Crash(2);
            Assert.IsType<ListOutcome.Unavailable>(await cluster[asked].ListAsync(new ListOptions { Counts = true }));

            async Task<long?> CountAsync() =>
                Assert
                    .IsType<ListOutcome.Page>(await cluster[asked].ListAsync(new ListOptions { Counts = true }))
                    .Counts?.ByDatabase[0]
                    .Keys;
        });

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void Keys_are_counted_within_the_timeout_whoever_is_silent(int silent, bool isCounted) =>
        TestCluster.Run(async cluster =>
        {
            await FillAsync(cluster, 10);
            await cluster.PassAsync(LogWorld.Settling);
            for (var other = 1; other <= silent; other++)
            {
                cluster.Isolate(other, Passage.LoseRequest);
            }

            var asked = cluster.Time.GetTimestamp();
            var outcome = await cluster[0].ListAsync(new ListOptions { Counts = true, Timeout = TimeSpan.FromMilliseconds(300) });
            Assert.InRange(cluster.Time.GetElapsedTime(asked).TotalMilliseconds, 0, 350);
            Assert.Equal(isCounted ? 10 : null, (outcome as ListOutcome.Page)?.Counts?.ByDatabase[0].Keys);
        });

    [Fact]
    public void A_listing_reads_nothing_if_all_keys_are_deleted() =>
        TestCluster.Run(async cluster =>
        {
            foreach (var key in await FillAsync(cluster, 50))
            {
                await cluster[0].DeleteAsync(key);
            }

            var before = cluster.Nodes.Sum(node => node.Store.Pages);
            Assert.Empty(await ListAsync(cluster, 0, new ListOptions { Limit = 1 }));
            Assert.Equal(before, cluster.Nodes.Sum(node => node.Store.Pages));
        });

    [Fact]
    public void Any_number_of_deleted_keys_is_passed_over_within_one_request() =>
        TestCluster.Run(async cluster =>
        {
            await FillAsync(cluster, 100);
            var keys = await ListAsync(cluster, 0, new ListOptions());
            foreach (var key in keys.SkipLast(1))
            {
                await cluster[0].DeleteAsync(key);
            }

            Assert.Equal(
                keys[^1],
                Assert.Single(Assert.IsType<ListOutcome.Page>(await cluster[0].ListAsync(new ListOptions { Limit = 1 })).Keys).ToString()
            );
        });

    [Fact]
    public void With_one_node_down_the_listing_is_complete_and_with_two_unavailable() => TestCluster.Run(Five, async cluster =>
        {
            var written = await FillAsync(cluster, 60);
            cluster.Crash(4);
            Assert.Equal(written.Count, (await ListAsync(cluster, 0, new ListOptions { Limit = 10 })).Count);
            cluster.Crash(3);
            Assert.IsType<ListOutcome.Unavailable>(await cluster[0].ListAsync());
            Assert.Equal(written.Count, (await ListAsync(cluster, 0, new ListOptions { Limit = 10, R = 1 })).Count);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_silent_member_holds_a_listing_up_for_a_moment_and_hides_no_key(bool isOwner) => TestCluster.Run(Five, async cluster =>
        {
            // One owner has the key, the next lacks it, and the silent one is asked first.
            var written = await FillAsync(cluster, 30);
            var key = cluster.KeyWhere(owners => owners[0] == 2 && owners.Contains(0) == isOwner, "lone");
            var holder = cluster.OwnersOf(key)[1];
            cluster.Isolate(holder);
            await cluster.PutAsync(holder, key, "v", w: 1);
            cluster.Heal();
            cluster.Isolate(2, Passage.LoseRequest);
            var asked = cluster.Time.GetTimestamp();
            Assert.Equal(
                written.Append(key.ToString()).Order(StringComparer.Ordinal),
                (await ListAsync(cluster, 0, new ListOptions())).Order(StringComparer.Ordinal)
            );
            Assert.InRange(cluster.Time.GetElapsedTime(asked).TotalSeconds, 1, 5);
        });

    // Node 1 names key after key that the others have deleted, so that each needs a round of its own.
    [Fact]
    public void A_silent_member_is_waited_for_once_in_a_listing() =>
        Dynamo.Run(async cluster =>
        {
            await cluster.PassAsync(3000);
            var written = await FillAsync(cluster, 20);
            cluster.Isolate(1);
            foreach (var key in written)
            {
                await cluster[0].DeleteAsync(key);
            }

            cluster.Heal();
            cluster.Isolate(2, Passage.LoseRequest);
            cluster.Link(0, 2).Believed = PeerState.Suspect;
            var asked = cluster.Time.GetTimestamp();
            Assert.Empty(Assert.IsType<ListOutcome.Page>(await cluster[0].ListAsync(new ListOptions { Limit = 1 })).Keys);
            Assert.InRange(cluster.Time.GetElapsedTime(asked).TotalSeconds, 1, 1.5);
            Assert.InRange(cluster.Fabric.Sent.Count(sent => sent.Request is PeerRequest.ScanKeys), 10, 100);
        });

    [Fact]
    public void A_node_that_missed_deletes_does_not_bring_keys_back() =>
        TestCluster.Run(async cluster =>
        {
            await FillAsync(cluster, 20);
            cluster.Isolate(2);
            for (var i = 0; i < 10; i++)
            {
                await cluster[0].DeleteAsync($"key-{i}");
            }

            cluster.Heal();
            cluster.Crash(0);
            Assert.Equal(10, (await ListAsync(cluster, 2, new ListOptions { Limit = 3 })).Count);
        });

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void An_owner_that_missed_a_delete_does_not_bring_the_key_back_when_R_is_1(int asked) =>
        TestCluster.Run(new ClusterShape(R: 1), async cluster =>
        {
            await cluster.PutAsync(0, "deleted", "v", w: 3);
            cluster.Isolate(2);
            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync("deleted"));
            await cluster.PutAsync(2, "at one owner", "v", w: 1);
            cluster.Heal();
            Assert.Equal(["at one owner"], await ListAsync(cluster, asked, new ListOptions()));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_corrupt_record_hides_no_key(int asked) => TestCluster.Run(Five, async cluster =>
        {
            var written = await FillAsync(cluster, 20);
            foreach (var key in written)
            {
                await cluster.Nodes[cluster.OwnersOf(key)[0]].Store.CorruptAsync(key);
            }

            Assert.Equal(
                written.Order(StringComparer.Ordinal),
                (await ListAsync(cluster, asked, new ListOptions())).Order(StringComparer.Ordinal)
            );
        });

    // Each key's last write is on one owner only. A listing with R = 5 must find it, even though the listing node's own record is corrupt.
    [Fact]
    public void A_corrupt_record_is_read_with_the_R_of_the_listing() =>
        TestCluster.Run(new ClusterShape(5, N: 5, R: 3, W: 3), async cluster =>
        {
            for (var holder = 1; holder < 5; holder++)
            {
                var key = $"key-{holder}";
                await cluster.PutAsync(0, key, "v", w: 5);
                Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(key, new WriteOptions { W = 5 }));
                cluster.Isolate(holder);
                await cluster.PutAsync(holder, key, "again", w: 1);
                cluster.Heal();
                await cluster.Nodes[0].Store.CorruptAsync(key);
            }

            Assert.Equal(
                ["key-1", "key-2", "key-3", "key-4"],
                (await ListAsync(cluster, 0, new ListOptions { R = 5 })).Order(StringComparer.Ordinal)
            );
        });

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_corrupt_record_brings_no_deleted_key_back(int asked) => TestCluster.Run(Five, async cluster =>
        {
            var written = await FillAsync(cluster, 20);
            foreach (var key in written)
            {
                Assert.IsType<WriteOutcome.Done>(await cluster[asked].DeleteAsync(key));
                await cluster.Nodes[cluster.OwnersOf(key)[0]].Store.CorruptAsync(key);
            }

            Assert.Empty(await ListAsync(cluster, asked, new ListOptions()));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_key_that_too_few_owners_know_makes_the_listing_unavailable_rather_than_short(int asked) =>
        TestCluster.Run(Five, async cluster =>
        {
            await cluster.PutAsync(0, "k", "v", w: 3);
            await cluster.PassAsync(LogWorld.Settling);
            foreach (var owner in cluster.OwnersOf("k"))
            {
                await cluster.Nodes[owner].Store.CorruptAsync("k");
            }

            Assert.IsType<ListOutcome.Unavailable>(await cluster[asked].ListAsync());
        });

    [Fact]
    public void An_invalid_limit_quorum_or_prefix_is_refused() =>
        TestCluster.Run(async cluster =>
        {
            Assert.IsType<ListOutcome.Invalid>(await cluster[0].ListAsync(new ListOptions { Limit = 0 }));
            Assert.IsType<ListOutcome.Invalid>(await cluster[0].ListAsync(new ListOptions { Limit = ListOptions.LimitMax + 1 }));
            Assert.IsType<ListOutcome.Invalid>(await cluster[0].ListAsync(new ListOptions { R = 4 }));
            Assert.IsType<ListOutcome.Invalid>(await cluster[0].ListAsync(new ListOptions { R = 0 }));
            Assert.IsType<ListOutcome.Invalid>(await cluster[0].ListAsync(new ListOptions { Prefix = new byte[Key.BytesMax + 1] }));
        });

    private static async Task<List<string>> FillAsync(TestCluster cluster, int count)
    {
        var keys = new List<string>();
        for (var i = 0; i < count; i++)
        {
            keys.Add($"key-{i}");
            await cluster.PutAsync(i % cluster.Nodes.Count, $"key-{i}", $"v{i}");
        }

        return keys;
    }

    private static async Task<List<string>> ListAsync(TestCluster cluster, int node, ListOptions options)
    {
        var keys = new List<string>();
        for (var rounds = 0; ; rounds++)
        {
            Assert.True(rounds < 1000);
            var page = Assert.IsType<ListOutcome.Page>(await cluster[node].ListAsync(options));
            Assert.True(page.Keys.Count <= options.Limit);
            keys.AddRange(page.Keys.Select(key => key.ToString()));
            if (page.Next is null)
            {
                Assert.Equal(keys.Count, keys.Distinct().Count());
                return keys;
            }

            options = options with { After = page.Next };
        }
    }
}
