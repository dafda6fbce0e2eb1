using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Cli;
using Toystore.Client;
using Toystore.Locks;
using Toystore.Queues;
using Toystore.RateLimiting;
using Toystore.Tests.Server.Access;
using Toystore.Tests.Storage.Redis;
using Toystore.Tests.Tidy;

namespace Toystore.Tests.Cli.Commands;

/// <summary>
/// The table of the packages' keys in the manual. Each test gives <c>user add</c> the pattern of one row and no other, and then uses that
/// feature as the new user, with its default options.
/// </summary>
public sealed class PackageKeysTests : IAsyncLifetime
{
    private const string Page = "docs/operations/rights.md";

    private GuardedServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _server = await GuardedServer.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task The_keys_of_a_queue_suffice_to_enqueue_work_and_retry(int pattern)
    {
        using var store = await WriterAsync("Work queues", pattern);
        var queue = store.GetWorkQueue<string>("mail");
        await store.CreateTransaction().Enqueue(queue, "first").CommitAsync(Cancel);
        await using (var failing = await queue.ReceiveAsync(Cancel))
        {
            Assert.True(await failing.DeadLetterAsync("no such address", Cancel));
        }

        var letter = Assert.Single(await queue.DeadLettersAsync(Cancel).ToListAsync(Cancel));
        Assert.True(await queue.RetryDeadLetterAsync(letter.Id, Cancel));
        await using (var again = await queue.ReceiveAsync(Cancel))
        {
            Assert.True(await again.CompleteAsync(Cancel));
        }

        var handled = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var site = await StartAsync(store, services =>
            services
                .AddSingleton(handled)
                .AddToystoreWorker<string, Handler>("mail")
                .AddToystoreRecurringJob("mail", "digest", "* * * * * *", static _ => "recurring")
        );
        await RedisServer.UntilAsync("the worker gets a job", () => Task.FromResult(handled.Task.IsCompleted));
        Assert.Equal("recurring", await handled.Task);
    }

    [Fact]
    public async Task The_keys_of_the_caches_suffice_for_sliding_entries_as_sessions_have_them()
    {
        using var store = await WriterAsync("HybridCache");
        await using var site = await StartAsync(store, static services => services.AddToystoreDistributedCache());
        var cache = site.Services.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync("session", "ann", new() { SlidingExpiration = TimeSpan.FromHours(1) }, Cancel);
        await cache.RefreshAsync("session", Cancel);
        Assert.Equal("ann", await cache.GetStringAsync("session", Cancel));
        await cache.RemoveAsync("session", Cancel);
        Assert.Null(await cache.GetStringAsync("session", Cancel));
    }

    [Fact]
    public async Task The_keys_of_the_caches_suffice_to_invalidate_the_entries_of_another_instance()
    {
        using var store = await WriterAsync("HybridCache");
        await using var one = await StartAsync(store, static services => services.AddToystoreHybridCache());
        await using var two = await StartAsync(store, static services => services.AddToystoreHybridCache());
        var writer = one.Services.GetRequiredService<HybridCache>();
        var reader = two.Services.GetRequiredService<HybridCache>();
        await writer.SetAsync("price", "3", tags: ["prices"], cancellationToken: Cancel);
        Assert.Equal("3", await ReadAsync());
        await writer.SetAsync("price", "4", tags: ["prices"], cancellationToken: Cancel);
        await RedisServer.UntilAsync("the other instance has the new value", async () => await ReadAsync() == "4");
        await writer.RemoveByTagAsync("prices", Cancel);
        await RedisServer.UntilAsync("the other instance has dropped it", async () => await ReadAsync() == "missing");

        ValueTask<string> ReadAsync() =>
            reader.GetOrCreateAsync("price", static _ => ValueTask.FromResult("missing"), tags: ["prices"], cancellationToken: Cancel);
    }

    [Fact]
    public async Task The_keys_of_the_caches_suffice_to_store_and_evict_output()
    {
        using var store = await WriterAsync("output cache");
        await using var site = await StartAsync(store, static services => services.AddToystoreOutputCache());
        var cache = site.Services.GetRequiredService<IOutputCacheStore>();
        await cache.SetAsync("page", [7], ["prices"], TimeSpan.FromHours(1), Cancel);
        Assert.Equal([7], await cache.GetAsync("page", Cancel));
        await cache.EvictByTagAsync("prices", Cancel);
        Assert.Null(await cache.GetAsync("page", Cancel));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_keys_of_locks_suffice_with_the_role_or_the_listed_commands(bool hasRole)
    {
        using var store = hasRole ? await WriterAsync("Locks") : await CommandsOnlyAsync("Locks", "locks need the commands");
        var report = new ToystoreLockProvider(store).CreateLock("report");
        await using (var held = await report.TryAcquireAsync(cancellationToken: Cancel))
        {
            Assert.NotNull(held);
            Assert.Null(await report.TryAcquireAsync(cancellationToken: Cancel));
        }

        await using var next = await report.TryAcquireAsync(cancellationToken: Cancel);
        Assert.NotNull(next);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_keys_of_rate_limits_suffice_with_the_role_or_the_listed_commands(bool hasRole)
    {
        using var store = hasRole ? await WriterAsync("Rate limits") : await CommandsOnlyAsync("Rate limits", "limits need");
        await using var site = await TestSite.StartAsync(
            store,
            static services => services.AddToystoreGlobalRateLimiter("all", RateLimit.FixedWindow(1, TimeSpan.FromHours(1))),
            static app =>
            {
                app.UseRateLimiter();
                app.MapGet("/", static () => "hello");
            }
        );
        Assert.Equal("200 429", await site.StatusesAsync("/", "/"));
    }

    [Fact]
    public async Task The_key_of_data_protection_suffices_to_share_the_key_ring()
    {
        using var store = await WriterAsync("Data protection");
        await using var one = await StartAsync(store, Register);
        var cookie = one.Services.GetDataProtector("cookies").Protect("ann");
        await using var two = await StartAsync(store, Register);
        Assert.Equal("ann", two.Services.GetDataProtector("cookies").Unprotect(cookie));

        static void Register(IServiceCollection services) =>
            services.AddDataProtection().SetApplicationName("shop").PersistKeysToToystore();
    }

    private static Task<TestSite> StartAsync(IToystore store, Action<IServiceCollection> register) =>
        TestSite.StartAsync(store, register, static _ => { });

    private static List<string> CodeIn(string text) => [.. text.Split('`').Where(static (_, index) => index % 2 == 1)];

    private static string PatternOf(string feature, int index)
    {
        var rows = Sources.Lines(Page).Where(static line => line.StartsWith("| [", StringComparison.Ordinal));
        return CodeIn(rows.Select(static row => row.Split('|')).Single(cells => cells[1].Contains(feature, StringComparison.Ordinal))[2])[
            index
        ];
    }

    private Task<ToystoreHttpClient> WriterAsync(string feature, int pattern = 0) =>
        AddUserAsync("--role", "writer", "--keys", PatternOf(feature, pattern));

    // The commands follow these words of the page, as a list that ends with "and".
    private Task<ToystoreHttpClient> CommandsOnlyAsync(string feature, string words)
    {
        var commands = CodeIn(Regex.Match(Sources.Text(Page).Replace('\n', ' '), $"{words} .*? and `\\w+`").Value);
        return AddUserAsync("--keys", PatternOf(feature, 0), "--rules", string.Join(' ', commands.Select(static name => $"+{name}")));
    }

    private async Task<ToystoreHttpClient> AddUserAsync(params string[] flags)
    {
        using var terminal = new TestTerminal { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };
        Assert.Equal(ExitCode.Done, await terminal.RunAsync(["user", "add", "shop", .. flags, "--node", _server.Address.Authority]));
        return new ToystoreHttpClient(
            ToystoreHttpOptions.Parse($"{_server.Address.Authority},timeout=00:01:00,user=shop,password={terminal.Output.Trim()}")
        );
    }

    private sealed class Handler(TaskCompletionSource<string> handled) : IJobHandler<string>
    {
        public Task HandleAsync(Job<string> job, CancellationToken cancellationToken)
        {
            handled.TrySetResult(job.Value);
            return Task.CompletedTask;
        }
    }
}
