using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Caching;
using Toystore.Caching.Hybrid;
using Toystore.Core;
using Toystore.Node;
using Toystore.Node.Quorum;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Caching;

public sealed class ToystoreHybridCacheTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    [Fact]
    public void An_instance_that_lost_contact_clears_its_local_cache_once() =>
        TestCluster.Run(async cluster =>
        {
            var memory = new Memory();
            await using var cache = new ToystoreHybridCache(
                memory,
                new InvalidationLog(cluster[0], "cache:", cluster.Time),
                Interval,
                cluster.Time,
                NullLogger.Instance
            );
            await cluster.PassAsync(40_000);
            Assert.Empty(memory.Forgotten);
            cluster.Crash(1);
            cluster.Crash(2);
            await cluster.PassAsync(40_000);
            Assert.Empty(memory.Forgotten);
            await cluster.StartAsync(1);
            await cluster.StartAsync(2);
            await cluster.PassAsync(20_000);
            Assert.Equal(["tag *"], memory.Forgotten);
        });

    [Fact]
    public void A_read_that_fails_halfway_loses_no_invalidation() =>
        TestCluster.Run(async cluster =>
        {
            var store = new Fickle(cluster[1]);
            var listener = new InvalidationLog(store, "cache:", cluster.Time);
            await new InvalidationLog(cluster[0], "cache:", cluster.Time).TellAsync(InvalidationKind.Entry, "key");
            store.FailsAt = 3;
            Assert.Null(await listener.ReadAsync(default));
            Assert.Equal("key", Assert.Single((await listener.ReadAsync(default))!).Name);
        });

    [Fact]
    public void The_longest_invalidation_interval_is_accepted() =>
        TestCluster.Run(async cluster =>
        {
            var services = new ServiceCollection().AddToystoreDistributedCache(options => options.InvalidationInterval = TimeSpan.MaxValue);
            await using var provider = services.BuildServiceProvider();
            var interval = provider.GetRequiredService<IOptions<ToystoreCacheOptions>>().Value.InvalidationInterval;
            var memory = new Memory();
            var log = new InvalidationLog(cluster[0], "cache:", cluster.Time);
            await using var cache = new ToystoreHybridCache(memory, log, interval, cluster.Time, NullLogger.Instance);
            await cluster.PassAsync(1000);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_entry_that_never_expires_is_stored_in_the_cluster(bool isDefault)
    {
        var forEver = new HybridCacheEntryOptions { Expiration = TimeSpan.MaxValue };
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddToystoreHybridCache(configureHybrid: options => options.DefaultEntryOptions = isDefault ? forEver : null);
        builder.Services.AddToystore(options =>
        {
            options.ClusterId = "4d0c2b8e-6a0d-4f53-9b1e-0c9d5f7e1a13";
            options.NodeId = "n1";
            options.Store = StoreKind.Memory;
            options.Members.Add(new MemberOptions { Id = "n1", Peer = BrokenNode.Nobody().Authority });
        });
        using var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        var cache = host.Services.GetRequiredService<HybridCache>();
        await cache.SetAsync("k", "v", isDefault ? null : forEver, cancellationToken: TestContext.Current.CancellationToken);
        Assert.NotNull(await host.Services.GetRequiredService<IDistributedCache>().GetAsync("k", TestContext.Current.CancellationToken));
        Assert.Equal(
            "v",
            await cache.GetOrCreateAsync(
                "k",
                _ => ValueTask.FromResult("made anew"),
                isDefault ? null : forEver,
                cancellationToken: TestContext.Current.CancellationToken
            )
        );
        await host.StopAsync(TestContext.Current.CancellationToken);
    }

    // Remembers what it was to forget.
    private sealed class Memory : HybridCache
    {
        public List<string> Forgotten { get; } = [];

        public override ValueTask<T> GetOrCreateAsync<TState, T>(
            string key,
            TState state,
            Func<TState, CancellationToken, ValueTask<T>> factory,
            HybridCacheEntryOptions? options = null,
            IEnumerable<string>? tags = null,
            CancellationToken cancellationToken = default
        ) => factory(state, cancellationToken);

        public override ValueTask SetAsync<T>(
            string key,
            T value,
            HybridCacheEntryOptions? options = null,
            IEnumerable<string>? tags = null,
            CancellationToken cancellationToken = default
        ) => default;

        public override ValueTask RemoveAsync(string key, CancellationToken cancellationToken = default) => Forget($"key {key}");

        public override ValueTask RemoveByTagAsync(string tag, CancellationToken cancellationToken = default) => Forget($"tag {tag}");

        private ValueTask Forget(string what)
        {
            Forgotten.Add(what);
            return default;
        }
    }

    // One of its reads fails.
    private sealed class Fickle(IToystore store) : IPartialStore
    {
        private int _reads;

        public int FailsAt { get; set; }

        public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
            ++_reads == FailsAt
                ? new ValueTask<ReadOutcome>(new ReadOutcome.Unavailable(2, 1, ""))
                : store.GetAsync(key, options, cancellationToken);

        public ValueTask<WriteOutcome> PutAsync(
            Key key,
            Value value,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => store.PutAsync(key, value, options, cancellationToken);

        public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
            store.DeleteAsync(key, options, cancellationToken);

        public ValueTask<WriteOutcome> UpdateAsync(
            Key key,
            Update update,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => store.UpdateAsync(key, update, options, cancellationToken);

        public ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
            store.ListAsync(options, cancellationToken);
    }
}
