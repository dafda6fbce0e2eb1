using System.Buffers;
using System.Text;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Toystore.Caching;
using Toystore.Core;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Caching;

public sealed class ToystoreDistributedCacheTests
{
    private static readonly DistributedCacheEntryOptions Forever = new();

    [Fact]
    public void An_entry_is_visible_to_other_instances_until_it_is_removed() =>
        TestCluster.Run(async cluster =>
        {
            var one = CacheAt(cluster, 0);
            var other = CacheAt(cluster, 1);
            Assert.Null(await one.GetAsync("k", Cancel));
            await one.SetAsync("k", Bytes("value"), Forever, Cancel);
            Assert.Equal("value", await TextAsync(other, "k"));
            await other.SetAsync("k", new ReadOnlySequence<byte>(Bytes("newer")), Forever, Cancel);
            var buffer = new ArrayBufferWriter<byte>();
            Assert.True(await one.TryGetAsync("k", buffer, Cancel));
            Assert.Equal("newer", Encoding.UTF8.GetString(buffer.WrittenSpan));
            await one.RemoveAsync("k", Cancel);
            Assert.False(await other.TryGetAsync("k", buffer, Cancel));
            await one.RemoveAsync("k", Cancel);
        });

    [Theory]
    [InlineData(false, 20)]
    [InlineData(true, 80)]
    public async Task Expiry_counts_from_the_store_clock_unless_the_application_has_its_own(bool hasOwnClock, int minutes)
    {
        var clock = new FakeTimeProvider(new DateTimeOffset(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));
        await using var services = new ServiceCollection()
            .AddSingleton<IToystore>(new InMemoryToystore(clock))
            .AddSingleton(hasOwnClock ? new FakeTimeProvider(clock.GetUtcNow().AddHours(1)) : TimeProvider.System)
            .AddToystoreDistributedCache()
            .BuildServiceProvider();
        var cache = services.GetRequiredService<ToystoreDistributedCache>();
        await cache.SetAsync("k", Bytes("value"), new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(20) }, Cancel);
        clock.Advance(TimeSpan.FromMinutes(minutes - 1));
        Assert.Equal("value", await TextAsync(cache, "k"));
        clock.Advance(TimeSpan.FromMinutes(2));
        Assert.Null(await cache.GetAsync("k", Cancel));
    }

    [Fact]
    public void An_empty_value_is_not_a_miss() =>
        TestCluster.Run(async cluster =>
        {
            await CacheAt(cluster, 0).SetAsync("k", [], Forever, Cancel);
            Assert.Equal("", await TextAsync(CacheAt(cluster, 1), "k"));
        });

    [Fact]
    public void An_entry_expires_at_its_relative_or_absolute_expiration() =>
        TestCluster.Run(async cluster =>
        {
            var cache = CacheAt(cluster, 0);
            await cache.SetAsync(
                "relative",
                Bytes("v"),
                new DistributedCacheEntryOptions { AbsoluteExpirationRelativeToNow = TimeSpan.FromSeconds(10) },
                Cancel
            );
            await cache.SetAsync(
                "absolute",
                Bytes("v"),
                new DistributedCacheEntryOptions { AbsoluteExpiration = cluster.Time.GetUtcNow().AddSeconds(10) },
                Cancel
            );
            await Task.Delay(TimeSpan.FromSeconds(9), cluster.Time);
            Assert.Equal(("v", "v"), (await TextAsync(cache, "relative"), await TextAsync(cache, "absolute")));
            await Task.Delay(TimeSpan.FromSeconds(1.1), cluster.Time);
            Assert.Equal((null, null), (await TextAsync(cache, "relative"), await TextAsync(cache, "absolute")));
        });

    [Fact]
    public void A_sliding_entry_lives_for_as_long_as_it_is_used_and_never_shorter_than_promised() =>
        TestCluster.Run(async cluster =>
        {
            var cache = CacheAt(cluster, 0);
            await cache.SetAsync(
                "k",
                Bytes("v"),
                new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromSeconds(10) },
                Cancel
            );
            foreach (var pause in (double[])[0.5, 9.9, 3, 9.9, 0.9, 9.9])
            {
                await Task.Delay(TimeSpan.FromSeconds(pause), cluster.Time);
                Assert.Equal("v", await TextAsync(cache, "k"));
            }

            await Task.Delay(TimeSpan.FromSeconds(9), cluster.Time);
            await cache.RefreshAsync("k", Cancel);
            await Task.Delay(TimeSpan.FromSeconds(9), cluster.Time);
            Assert.Equal("v", await TextAsync(cache, "k"));
            await Task.Delay(TimeSpan.FromSeconds(11.1), cluster.Time);
            Assert.Null(await TextAsync(cache, "k"));
        });

    [Fact]
    public void A_sliding_entry_ends_at_its_absolute_end_however_often_it_is_used() =>
        TestCluster.Run(async cluster =>
        {
            var cache = CacheAt(cluster, 0);
            await cache.SetAsync(
                "k",
                Bytes("v"),
                new DistributedCacheEntryOptions
                {
                    SlidingExpiration = TimeSpan.FromSeconds(10),
                    AbsoluteExpirationRelativeToNow = TimeSpan.FromSeconds(30),
                },
                Cancel
            );
            for (var i = 0; i < 29; i++)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), cluster.Time);
                Assert.Equal("v", await TextAsync(cache, "k"));
            }

            await Task.Delay(TimeSpan.FromSeconds(1.1), cluster.Time);
            Assert.Null(await TextAsync(cache, "k"));
        });

    [Fact]
    public void An_expiration_beyond_the_calendar_never_expires() =>
        TestCluster.Run(async cluster =>
        {
            var cache = CacheAt(cluster, 0);
            DistributedCacheEntryOptions[] all =
            [
                new() { AbsoluteExpirationRelativeToNow = TimeSpan.MaxValue },
                new() { AbsoluteExpiration = DateTimeOffset.MaxValue },
                new() { SlidingExpiration = TimeSpan.MaxValue },
                new() { SlidingExpiration = DateTimeOffset.MaxValue - cluster.Time.GetUtcNow() - TimeSpan.FromSeconds(1) },
                new() { SlidingExpiration = TimeSpan.MaxValue, AbsoluteExpirationRelativeToNow = TimeSpan.MaxValue },
            ];
            foreach (var options in all)
            {
                await cache.SetAsync("k", Bytes("v"), options, Cancel);
                Assert.Equal("v", await TextAsync(cache, "k"));
                var stored = Assert.IsType<ReadOutcome.Found>(await cluster[0].GetAsync("cache:k", cancellationToken: Cancel)).Values[0];
                Assert.True(stored.ExpiresAt is null || stored.ExpiresAt.Value.Year == 9999, $"{stored.ExpiresAt}");
            }

            await cache.SetAsync(
                "k",
                Bytes("v"),
                new DistributedCacheEntryOptions
                {
                    SlidingExpiration = TimeSpan.MaxValue,
                    AbsoluteExpirationRelativeToNow = TimeSpan.FromSeconds(1),
                },
                Cancel
            );
            await Task.Delay(TimeSpan.FromSeconds(1.1), cluster.Time);
            Assert.Null(await TextAsync(cache, "k"));
        });

    [Fact]
    public void Keys_that_differ_in_half_an_emoji_are_distinct() =>
        TestCluster.Run(async cluster =>
        {
            var cache = CacheAt(cluster, 0);
            var cat = "pet:\U0001F431"[..5];
            var dog = "pet:\U0001F984"[..5]; // as whoever takes the first characters of a text gets them
            await cache.SetAsync(cat, Bytes("cat"), Forever, Cancel);
            Assert.Null(await TextAsync(cache, dog));
            Assert.Equal("cat", await TextAsync(cache, cat));
        });

    // As ASP.NET Core's sessions ask, each on a thread of the pool. The store answers only when all have asked: there have to be threads
    // for all of them at once, and for the answers.
    [Fact]
    public async Task Synchronous_callers_do_not_starve_the_thread_pool()
    {
        const int Callers = 300;
        var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var store = new ScriptedToystore { Gate = all.Task };
        var cache = new ToystoreDistributedCache(store, Options.Create(new ToystoreCacheOptions()), TimeProvider.System);
        var before = MinThreads();
        var asked = 0;
        await Task.WhenAll(
                Enumerable
                    .Range(0, Callers)
                    .Select(i =>
                        Task.Run(() =>
                        {
                            if (Interlocked.Increment(ref asked) == Callers)
                            {
                                all.SetResult();
                            }

                            return cache.Get($"k{i}");
                        })
                    )
            )
            .WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);

        // The synchronous callers of other tests raise the minimum too, for a moment.
        Assert.True(SpinWait.SpinUntil(() => MinThreads() <= before, TimeSpan.FromSeconds(30)));

        static int MinThreads()
        {
            ThreadPool.GetMinThreads(out var workers, out _);
            return workers;
        }
    }

    [Fact]
    public void Renewing_a_sliding_entry_does_not_undo_a_concurrent_set() =>
        TestCluster.Run(async cluster =>
        {
            var sliding = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromSeconds(10) };
            var reader = CacheAt(cluster, 0);
            var writer = CacheAt(cluster, 1);
            for (var round = 0; round < 20; round++)
            {
                await writer.SetAsync("k", Bytes($"old {round}"), sliding, Cancel);
                await Task.Delay(TimeSpan.FromSeconds(5), cluster.Time);
                var reading = reader.GetAsync("k", Cancel); // and makes it live longer
                await writer.SetAsync("k", Bytes($"new {round}"), sliding, Cancel);
                await reading;
                Assert.Equal($"new {round}", await TextAsync(reader, "k"));
            }
        });

    [Fact]
    public void Renewing_a_sliding_entry_does_not_undo_a_logout_that_follows_its_read() =>
        TestCluster.Run(async cluster =>
        {
            var sliding = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromSeconds(10) };
            var other = CacheAt(cluster, 1);
            await other.SetAsync("k", Bytes("ann"), sliding, Cancel);
            await Task.Delay(TimeSpan.FromSeconds(5), cluster.Time);

            var store = new InterruptedReads(cluster[0], () => other.RemoveAsync("k", Cancel));
            var reader = new ToystoreDistributedCache(store, Options.Create(new ToystoreCacheOptions()), cluster.Time);
            Assert.Equal("ann", await TextAsync(reader, "k"));
            Assert.Null(await other.GetAsync("k", Cancel));
        });

    [Fact]
    public void Invalid_arguments_are_refused_with_a_reason() =>
        TestCluster.Run(async cluster =>
        {
            var cache = CacheAt(cluster, 0);
            var past = new DistributedCacheEntryOptions { AbsoluteExpiration = cluster.Time.GetUtcNow().AddSeconds(-1) };
            Assert.Contains(
                "must be in the future",
                (await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => cache.SetAsync("k", [], past, Cancel))).Message,
                StringComparison.Ordinal
            );
            await Assert.ThrowsAsync<ArgumentException>(() => cache.GetAsync("", Cancel));
            await Assert.ThrowsAsync<ArgumentException>(() => cache.SetAsync(new string('k', 5000), [], Forever, Cancel));
            await Assert.ThrowsAsync<ArgumentNullException>(() => cache.SetAsync("k", null!, Forever, Cancel));
        });

    // Another instance may have told of a key that is too long for the cluster: what came with it must still be forgotten.
    [Fact]
    public void A_local_invalidation_accepts_any_key_and_leaves_the_cluster_entry() =>
        TestCluster.Run(async cluster =>
        {
            var cache = CacheAt(cluster, 0);
            await cache.SetAsync("k", Bytes("v"), Forever, Cancel);
            await ToystoreDistributedCache.ForgetLocallyAsync(() => new ValueTask(cache.RemoveAsync(new string('k', 5000), Cancel)));
            await ToystoreDistributedCache.ForgetLocallyAsync(() => new ValueTask(cache.RemoveAsync("k", Cancel)));
            Assert.Equal("v", await TextAsync(cache, "k"));
        });

    [Fact]
    public void A_foreign_value_is_a_miss_and_can_be_overwritten() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(0, "cache:k", "something else");
            var cache = CacheAt(cluster, 0);
            Assert.Null(await cache.GetAsync("k", Cancel));
            await cache.SetAsync("k", Bytes("v"), Forever, Cancel);
            Assert.Equal("v", await TextAsync(cache, "k"));
        });

    [Fact]
    public void Calls_throw_without_a_quorum() =>
        TestCluster.Run(async cluster =>
        {
            cluster.Crash(1);
            cluster.Crash(2);
            var cache = CacheAt(cluster, 0);
            Assert.Contains(
                "owners",
                (await Assert.ThrowsAsync<ToystoreCacheException>(() => cache.GetAsync("k", Cancel))).Message,
                StringComparison.Ordinal
            );
            await Assert.ThrowsAsync<ToystoreCacheException>(() => cache.SetAsync("k", [], Forever, Cancel));
        });

    [Fact]
    public void A_renewal_that_fails_makes_a_refresh_throw_and_a_read_warn() =>
        TestCluster.Run(new ClusterShape { Set = static options => options.StaleReads = true }, async cluster =>
        {
            var log = new FakeLogger();
            var cache = new ToystoreDistributedCache(cluster[0], Options.Create(new ToystoreCacheOptions()), cluster.Time) { Logger = log };
            await cache.SetAsync("k", Bytes("v"), new() { SlidingExpiration = TimeSpan.FromMinutes(1) }, Cancel);
            await cluster.PassAsync(2000); // until the copies have it
            cluster.Part(0);
            await cluster.PassAsync(20_000);
            await Assert.ThrowsAsync<ToystoreCacheException>(() => cache.RefreshAsync("k", Cancel));
            Assert.Equal(("v", "v"), (await TextAsync(cache, "k"), await TextAsync(cache, "k")));
            Assert.Equal(1, log.Collector.Count);
        });

    private static CancellationToken Cancel => CancellationToken.None;

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static async Task<string?> TextAsync(ToystoreDistributedCache cache, string key) =>
        await cache.GetAsync(key, Cancel) is { } bytes ? Encoding.UTF8.GetString(bytes) : null;

    private static ToystoreDistributedCache CacheAt(TestCluster cluster, int node) =>
        new(cluster[node], Options.Create(new ToystoreCacheOptions()), cluster.Time);

    private sealed class InterruptedReads(IToystore inner, Func<Task> afterRead) : DelegatingToystore(inner)
    {
        public override async ValueTask<ReadOutcome> GetAsync(
            Key key,
            ReadOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            var outcome = await base.GetAsync(key, options, cancellationToken);
            await afterRead();
            return outcome;
        }
    }
}
