using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Caching;
using Toystore.Core;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Caching;

public sealed class OutputCacheTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryToystore _store;
    private readonly IOutputCacheStore _cache;

    public OutputCacheTests()
    {
        _store = new InMemoryToystore(_time);
        _cache = CacheOf(_store);
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("/tagged", "prices", "2")]
    [InlineData("/tagged", "other", "1")]
    [InlineData("/tagged-late", "prices", "2")]
    [InlineData("/tagged-late", null, "1")]
    [InlineData("/plain", "prices", "1")]
    public async Task An_eviction_reaches_a_response_that_is_still_being_rendered(string path, string? evicted, string expected)
    {
        var renders = 0;
        await using var site = await StartSiteAsync(_store, async () =>
        {
            if (++renders == 1 && evicted is not null)
            {
                await _cache.EvictByTagAsync(evicted, Cancel);
            }

            return $"{renders}";
        });
        Assert.Equal("1", await site.TextAsync(path));
        Assert.Equal(expected, await site.TextAsync(path));
        Assert.Equal(expected, await site.TextAsync(path));
    }

    [Fact]
    public async Task Requests_stop_waiting_for_a_store_that_hangs_and_use_it_again_when_it_is_back()
    {
        var store = new HangingStore(_store, _time) { Hangs = true };
        var cache = CacheOf(store);
        var first = cache.GetAsync("k", Cancel).AsTask();
        _time.Advance(HangingStore.Timeout);
        await Assert.ThrowsAsync<ToystoreCacheException>(() => first);
        _time.Advance(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAsync<ToystoreCacheException>(async () => await cache.GetAsync("k", Cancel));
        await Assert.ThrowsAsync<ToystoreCacheException>(async () => await cache.SetAsync("k", [1], ["tag"], Hour, Cancel));
        Assert.Equal(2, store.HungCalls);

        store.Hangs = false;
        _time.Advance(HangingStore.Timeout);
        await RedisServer.UntilAsync("the cache is used", async () =>
            await Record.ExceptionAsync(async () => await cache.GetAsync("k", Cancel)) is null
        );
    }

    [Fact]
    public async Task A_request_after_an_eviction_does_not_share_a_render_from_before_it()
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var mayEnd = new TaskCompletionSource();
        var renders = 0;
        await using var site = await StartSiteAsync(_store, async () =>
        {
            var number = Interlocked.Increment(ref renders);
            if (begun.TrySetResult())
            {
                await mayEnd.Task;
            }

            return $"{number}";
        });
        var early = site.TextAsync("/tagged");
        await begun.Task;
        await _cache.EvictByTagAsync("prices", Cancel);
        try
        {
            Assert.Equal("2", await site.TextAsync("/tagged").WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, Cancel));
        }
        finally
        {
            mayEnd.SetResult();
        }

        Assert.Equal("1", await early);
        Assert.Equal("2", await site.TextAsync("/tagged"));
    }

    [Fact]
    public async Task A_tagged_response_is_not_stored_without_a_lookup_of_its_own()
    {
        await using var site = await StartSiteAsync(_store, () =>
        {
            _store.IsAvailable = true;
            return Task.FromResult("page");
        });
        _store.IsAvailable = false;
        await site.TextAsync("/tagged");
        Assert.Empty(await KeysAsync("cache:output:"));
        await site.TextAsync("/tagged");
        Assert.Single(await KeysAsync("cache:output:"));
    }

    [Fact]
    public async Task The_prefix_of_the_output_cache_does_not_move_sessions()
    {
        await using var services = new ServiceCollection()
            .AddSingleton<IToystore>(_store)
            .AddToystoreDistributedCache()
            .AddToystoreOutputCache(static options => options.Prefix = "pages:")
            .BuildServiceProvider();
        await services.GetRequiredService<IOutputCacheStore>().SetAsync("page", [1], null, Hour, Cancel);
        await services.GetRequiredService<IDistributedCache>().SetStringAsync("session", "ann", Cancel);
        Assert.Single(await KeysAsync("pages:"));
        Assert.Single(await KeysAsync("cache:session"));
    }

    [Fact]
    public async Task Pages_are_rendered_while_the_cluster_is_down_but_an_eviction_throws()
    {
        await using var site = await StartSiteAsync(_store, static () => Task.FromResult("page"));
        _store.IsAvailable = false;
        Assert.Equal("200 200", await site.StatusesAsync("/tagged", "/plain"));
        await Assert.ThrowsAsync<ToystoreCacheException>(() => _cache.EvictByTagAsync("prices", Cancel).AsTask());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_eviction_holds_if_a_marked_cache_drops_the_key_of_the_tag(bool dropsFirst)
    {
        await _cache.SetAsync("old", [1], ["prices"], Hour, Cancel);
        var tagKey = Assert.Single(await KeysAsync("cache:output-tag:"));
        if (dropsFirst)
        {
            await _store.RemoveAsync(tagKey, Cancel);
        }

        await _cache.EvictByTagAsync("prices", Cancel);
        if (!dropsFirst)
        {
            await _store.RemoveAsync(tagKey, Cancel);
        }

        await _cache.SetAsync("new", [2], ["prices"], Hour, Cancel);
        Assert.Null(await _cache.GetAsync("old", Cancel));
        Assert.Equal([2], await _cache.GetAsync("new", Cancel));
    }

    [Fact]
    public async Task A_tag_has_a_fixed_size_and_expires_after_its_last_entry()
    {
        foreach (var hours in (int[])[1, 10, 2])
        {
            await _cache.SetAsync($"page{hours}", [1], ["prices"], Hour * hours, Cancel);
        }

        Assert.Equal(32, (await _store.GetStringAsync(Assert.Single(await KeysAsync("cache:output-tag:")), Cancel))!.Length);
        _time.Advance(Hour * 9.9);
        Assert.Null(await _cache.GetAsync("page2", Cancel));
        Assert.NotNull(await _cache.GetAsync("page10", Cancel));
        _time.Advance(Hour);
        Assert.Empty(await KeysAsync(""));
    }

    [Fact]
    public async Task Any_of_many_tags_evicts_an_entry_with_names_of_any_length()
    {
        var name = new string('x', 5000);
        await _cache.SetAsync(name, [], ["", .. Enumerable.Range(0, 100).Select(index => name + index)], TimeSpan.MaxValue, Cancel);
        Assert.Empty((await _cache.GetAsync(name, Cancel))!);
        await _cache.EvictByTagAsync(name + 99, Cancel);
        Assert.Null(await _cache.GetAsync(name, Cancel));
    }

    [Theory]
    [InlineData("")]
    [InlineData("0200000000")]
    [InlineData("01FFFFFFFF00")]
    public async Task An_entry_in_another_format_is_a_miss(string hex)
    {
        await _cache.SetAsync("page", [1], null, Hour, Cancel);
        await _store.SetAsync(Assert.Single(await KeysAsync("")), Convert.FromHexString(hex), cancellationToken: Cancel);
        Assert.Null(await _cache.GetAsync("page", Cancel));
    }

    [Fact]
    public void A_node_that_is_cut_off_does_not_serve_an_evicted_entry() =>
        TestCluster.Run(new ClusterShape { Set = static options => options.StaleReads = true }, static async cluster =>
        {
            var alone = CacheOf(new EngineStore(cluster, 0));
            var majority = CacheOf(new EngineStore(cluster, 1));
            await alone.SetAsync("page", [1], ["prices"], TimeSpan.MaxValue, Cancel);
            Assert.NotNull(await majority.GetAsync("page", Cancel));

            cluster.Part(0);
            await majority.EvictByTagAsync("prices", Cancel);
            await Assert.ThrowsAsync<ToystoreCacheException>(() => alone.GetAsync("page", Cancel).AsTask());
            await Assert.ThrowsAsync<ToystoreCacheException>(() => alone.EvictByTagAsync("prices", Cancel).AsTask());

            cluster.Heal();
            Assert.Null(await alone.GetAsync("page", Cancel));
        });

    // The responses have no Content-Length, so they end only after the middleware has stored them.
    internal static Task<TestSite> StartSiteAsync(IToystore store, Func<Task<string>> render) =>
        TestSite.StartAsync(
            store,
            static services => services.AddToystoreOutputCache().AddOutputCache(static options => options.DefaultExpirationTimeSpan = Hour),
            app =>
            {
                app.UseOutputCache();
                app.MapGet("/plain", render).CacheOutput();
                app.MapGet("/tagged", render).CacheOutput(static policy => policy.Tag("shop", "prices"));
                app.MapGet("/tagged-late", async context =>
                    {
                        context.Features.Get<IOutputCacheFeature>()!.Context.Tags.Add("prices");
                        await context.Response.WriteAsync(await render(), context.RequestAborted);
                    })
                    .CacheOutput();
            }
        );

    private static IOutputCacheStore CacheOf(IToystore store) =>
        new ServiceCollection().AddSingleton(store).AddToystoreOutputCache().BuildServiceProvider().GetRequiredService<IOutputCacheStore>();

    private ValueTask<List<Key>> KeysAsync(string prefix) => _store.KeysAsync(prefix, Cancel).ToListAsync(Cancel);
}
