using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Node;
using Toystore.RateLimiting;
using Toystore.Storage;
using Toystore.Tests.Server.Resp;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.RateLimiting;

public sealed class RateLimitMiddlewareTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly RateLimit Twice = RateLimit.FixedWindow(2, Hour);

    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryToystore _store;

    public RateLimitMiddlewareTests() => _store = new InMemoryToystore(_time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Three_instances_on_three_nodes_together_admit_exactly_the_limit()
    {
        var members = FreePorts
            .Take(3)
            .Select(static (port, index) => new MemberOptions { Id = $"n{index + 1}", Peer = $"127.0.0.1:{port}" })
            .ToList();
        var nodes = members.ConvertAll(member =>
            MemoryNodes.NodeOf(member, members, copies: 2, new MemoryStore(), static options => options.N = 3)
        );
        await using ToystoreNode first = nodes[0],
            second = nodes[1],
            third = nodes[2];
        await Task.WhenAll(nodes.Select(static node => node.StartAsync(Cancel)));
        foreach (var node in nodes)
        {
            await RedisServer.UntilAsync("the node reaches the others", async () =>
                await node.PutAsync("ready", default, new WriteOptions { W = 3 }, Cancel) is WriteOutcome.Done
            );
        }

        foreach (var limit in (RateLimit[])[RateLimit.FixedWindow(50, Hour), RateLimit.TokenBucket(50, 1, Hour)])
        {
            void Register(IServiceCollection services) =>
                services.AddToystoreRateLimiter("api", limit, keyPrefix: $"{limit.PermitsPerPeriod}:");
            await using var one = await StartAsync(first, Register);
            await using var two = await StartAsync(second, Register);
            await using var three = await StartAsync(third, Register);
            foreach (var node in nodes)
            {
                using var probe = new ToystoreRateLimiter(node, $"{limit.PermitsPerPeriod}:api:", limit);
                await RedisServer.UntilAsync("the key has a leader", async () => (await probe.AcquireAsync(0, Cancel)).IsAcquired);
            }

            TestSite[] sites = [one, two, three];
            var responses = await Task.WhenAll(Enumerable.Range(0, 120).Select(index => sites[index % 3].GetAsync("/api")));
            Assert.Equal([new(200, 50), new(429, 70)], responses.CountBy(static each => each.Status).OrderBy(static each => each.Key));
        }
    }

    [Fact]
    public async Task A_request_over_the_limit_gets_429_and_succeeds_after_its_Retry_After()
    {
        await using var site = await StartAsync(_store, static services => services.AddToystoreRateLimiter("api", Twice));
        Assert.Equal("200 200 200", await site.StatusesAsync("/api", "/api", "/free"));
        _time.Advance(Hour - TimeSpan.FromSeconds(1.2));
        Assert.Equal((429, 2), await site.GetAsync("/api"));
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal((200, null), await site.GetAsync("/api"));
    }

    [Fact]
    public async Task Each_partition_has_its_own_limit_even_if_it_is_missing_or_longer_than_a_key()
    {
        await using var site = await StartAsync(_store, static services =>
            services.AddToystoreRateLimiter("api", Twice, static context => context.Request.Query["user"])
        );
        var longPath = "/api?user=" + new string('x', 5000);
        foreach (var path in (string[])["/api?user=ann", "/api", longPath + "1", longPath + "2"])
        {
            Assert.Equal("200 200 429", await site.StatusesAsync(path, path, path));
        }

        Assert.True(await _store.ExistsAsync("ratelimit:api:ann", Cancel));
    }

    [Fact]
    public async Task A_global_limit_and_a_policy_each_count_a_request_once()
    {
        await using var site = await StartAsync(_store, static services =>
            services.AddToystoreGlobalRateLimiter("all", RateLimit.FixedWindow(4, Hour)).AddToystoreRateLimiter("api", Twice)
        );
        Assert.Equal("200 200 429 200", await site.StatusesAsync("/api", "/api", "/api", "/free"));
        Assert.Equal((429, 3600), await site.GetAsync("/free"));
    }

    [Fact]
    public async Task An_in_memory_global_limiter_counts_a_request_once_and_keeps_its_status()
    {
        using var global = PartitionedRateLimiter.Create<HttpContext, int>(static _ =>
            RateLimitPartition.GetFixedWindowLimiter(0, static _ => new() { PermitLimit = 4, Window = Hour })
        );
        await using var site = await StartAsync(_store, services =>
            services.AddToystoreRateLimiter("api", Twice).AddRateLimiter(options => options.GlobalLimiter = global)
        );
        Assert.Equal("200 200 429 200 503", await site.StatusesAsync("/api", "/api", "/api", "/free", "/free"));
    }

    [Fact]
    public async Task An_application_keeps_its_own_policy_status_and_handler()
    {
        var rejections = 0;
        await using var site = await StartAsync(_store, services => services.AddToystoreRateLimiter(options =>
            {
                options.AddPolicy("api", _ => RateLimitPartition.Get("plan", key => new ToystoreRateLimiter(_store, key, Twice)));
                options.RejectionStatusCode = 403;
                options.OnRejected = (_, _) =>
                {
                    rejections++;
                    return default;
                };
            }));
        Assert.Equal("200 200", await site.StatusesAsync("/api", "/api"));
        Assert.Equal((403, 3600), await site.GetAsync("/api"));
        Assert.Equal(1, rejections);
    }

    [Fact]
    public async Task A_policy_object_gets_429_and_Retry_After_from_the_limiters_handler()
    {
        await using var site = await TestSite.StartAsync(
            _store,
            static services => services.AddToystoreRateLimiter(static _ => { }),
            app =>
            {
                app.UseRateLimiter();
                app.MapGet("/api", static _ => Task.CompletedTask).RequireRateLimiting(new Policy(_store));
            }
        );
        Assert.Equal("200 200", await site.StatusesAsync("/api", "/api"));
        Assert.Equal((429, 3600), await site.GetAsync("/api"));
    }

    [Theory]
    [InlineData(false, 503, 1.0)]
    [InlineData(true, 200, null)]
    public async Task Without_the_cluster_the_option_decides_and_one_warning_is_logged(bool allows, int status, double? retryAfter)
    {
        await using var site = await StartAsync(_store, services =>
            services.AddToystoreRateLimiter("api", Twice with { AllowWithoutMajority = allows })
        );
        _store.IsAvailable = false;
        for (var request = 0; request < 3; request++)
        {
            Assert.Equal((status, retryAfter), await site.GetAsync("/api"));
        }

        Assert.Single(site.Services.GetFakeLogCollector().GetSnapshot(), static record => record.Id == 2600);
        _store.IsAvailable = true;
        Assert.Equal("200 200 429", await site.StatusesAsync("/api", "/api", "/api"));
    }

    [Fact]
    public void Two_limits_cannot_share_a_name() =>
        Assert.Throws<ArgumentException>("name", static () =>
            new ServiceCollection()
                .AddKeyedSingleton("key", "value")
                .AddToystoreRateLimiter("api", Twice)
                .AddToystoreGlobalRateLimiter("api", Twice)
        );

    private static Task<TestSite> StartAsync(IToystore store, Action<IServiceCollection> register) =>
        TestSite.StartAsync(store, register, static app =>
        {
            app.UseRateLimiter();
            app.MapGet("/api", static _ => Task.CompletedTask).RequireRateLimiting("api");
            app.MapGet("/free", static _ => Task.CompletedTask);
        });

    private sealed class Policy(IToystore store) : IRateLimiterPolicy<string>
    {
        public Func<OnRejectedContext, CancellationToken, ValueTask> OnRejected => ToystoreRateLimiter.OnRejected;

        public RateLimitPartition<string> GetPartition(HttpContext httpContext) =>
            RateLimitPartition.Get("plan", key => new ToystoreRateLimiter(store, key, Twice));
    }
}
