using System.Text;
using CsCheck;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

public sealed class NameListingTests
{
    private static readonly ClusterShape Five = new(Members: 5);

    // Covers writes and deletes through any node, including ones that an owner missed.
    [Fact]
    public void A_listing_by_name_matches_the_in_memory_store() =>
        Gen.Select(
                Gen.Select(Gen.Int[0, 4], OneOf("a", "a/", "a/b", "a/b/c", "a/d", "b", "b//", "c/1", "c/2", "d"), Gen.Bool).Array[1, 25],
                OneOf("", "a", "a/", "b/", "x"),
                OneOf("", "/", "//"),
                Gen.Int[1, 4]
            )
            .Sample((writes, prefix, delimiter, limit) => TestCluster.Run(Five, async cluster =>
                    {
                        var model = new InMemoryToystore();
                        foreach (var (node, key, deletes) in writes)
                        {
                            cluster.Isolate((node + 1) % 5);
                            if (deletes)
                            {
                                await cluster[node].DeleteAsync(key);
                            }
                            else
                            {
                                await cluster[node].PutAsync(key, TestCluster.Value("v"));
                            }

                            if (deletes)
                            {
                                await model.DeleteAsync(key);
                            }
                            else
                            {
                                await model.PutAsync(key, TestCluster.Value("v"));
                            }

                            cluster.Heal();
                        }

                        var options = new ListOptions
                        {
                            Prefix = Encoding.UTF8.GetBytes(prefix),
                            Delimiter = Encoding.UTF8.GetBytes(delimiter),
                            Order = ListOrder.Name,
                        };
                        Assert.Equal(
                            await ListAsync(model, options),
                            await ListAsync(cluster[writes.Length % 5], options with { Limit = limit })
                        );
                    }), iter: 60, threads: 1);

    [Fact]
    public void Keys_with_a_rare_prefix_are_found_without_a_walk_through_the_others() => TestCluster.Run(Five, async cluster =>
        {
            for (var i = 0; i < 100; i++)
            {
                await cluster.PutAsync(i % 5, i % 10 == 0 ? $"rare/{i}" : $"key-{i}", "v");
            }

            var before = cluster.Nodes.Sum(node => node.Store.Pages);
            var options = new ListOptions { Prefix = "rare/"u8.ToArray(), Limit = 3 };
            var found = await ListAsync(cluster[0], options);
            Assert.Equal(10, found.Count);
            Assert.Equal(before, cluster.Nodes.Sum(node => node.Store.Pages));

            // Until the names are in order, all records are looked at, and the keys come in the same order.
            cluster.Nodes.ForEach(node => node.Store.IsInOrder = false);
            Assert.Equal(found, await ListAsync(cluster[0], options));
            Assert.True(cluster.Nodes.Sum(node => node.Store.Pages) > before);
            var refused = Assert.IsType<ListOutcome.Unavailable>(await cluster[0].ListAsync(options with { Order = ListOrder.Name }));
            Assert.Contains("index of key names", refused.Detail, StringComparison.Ordinal);
        });

    [Fact]
    public void A_delimiter_needs_the_order_by_name() =>
        TestCluster.Run(async cluster =>
            Assert.IsType<ListOutcome.Invalid>(await cluster[0].ListAsync(new ListOptions { Delimiter = "/"u8.ToArray() }))
        );

    private static Gen<string> OneOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(i => texts[i]);

    private static async Task<List<string>> ListAsync(IToystore store, ListOptions options)
    {
        var listed = new List<string>();
        while (true)
        {
            var page = Assert.IsType<ListOutcome.Page>(await store.ListAsync(options));
            Assert.InRange(page.Keys.Count + page.Prefixes.Count, 0, options.Limit);
            listed.AddRange(page.Entries.Select(static key => key.ToString()));
            if (page.Next is not { } next)
            {
                return listed;
            }

            options = options with { After = next };
        }
    }
}
