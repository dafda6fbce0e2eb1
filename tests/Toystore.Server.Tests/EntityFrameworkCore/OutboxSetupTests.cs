using System.Collections.Concurrent;
using System.Data.Common;
using System.Diagnostics;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Toystore.Tests.EntityFrameworkCore;

/// <summary>Ways to register a context: each has its jobs run, or throws with advice.</summary>
public sealed class OutboxSetupTests() : OutboxFixture<Shop>(new SqliteDatabase())
{
    [Fact]
    public void A_context_without_the_outbox_in_its_model_says_what_to_add()
    {
        using var context = new DbContext(Configure(new DbContextOptionsBuilder()).Options);
        var problem = Assert.Throws<InvalidOperationException>(() => context.Enqueue(Queue, "job"));
        Assert.Contains("AddToystoreOutbox()", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_forgotten_relay_is_an_error_that_names_both_ways_out()
    {
        await using var services = new ServiceCollection().AddDbContext<Shop>(options => Configure(options)).BuildServiceProvider();
        var problem = Assert.Throws<InvalidOperationException>(() => services.GetRequiredService<Shop>().Enqueue(Queue, "job"));
        Assert.Contains("AddToystoreOutbox<Shop>()", problem.Message, StringComparison.Ordinal);
        Assert.Contains("UseExternalToystoreRelay()", problem.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("in memory", "no relational provider")]
    [InlineData("shared connection", "share one connection")]
    [InlineData("singleton", "share one connection")]
    [InlineData("private database", "its own database in memory")]
    [InlineData("transaction", "already has a transaction")]
    [InlineData("request", "outside a request")]
    [InlineData("unregistered", "Register the context")]
    public async Task A_context_with_which_no_relay_can_work_stops_the_start(string setup, string advice)
    {
        await using var shared = new SqliteConnection("Data Source=:memory:");
        using var host = HostOf(services =>
            _ = setup switch
            {
                "in memory" => services.AddDbContext<Shop>(static options => options.UseInMemoryDatabase("shop")),
                "shared connection" => services.AddDbContext<Shop>(options => options.UseSqlite(shared)),
                "singleton" => services.AddDbContext<Shop>(options => Configure(options), ServiceLifetime.Singleton),
                "private database" => services.AddDbContext<Shop>(static options => options.UseSqlite("Data Source=:memory:")),
                "transaction" => services.AddScoped(_ => InTransaction(new Shop(new DbContextOptionsBuilder().UseSqlite("").Options))),
                "request" => services.AddScoped<Shop>(static _ => throw new InvalidOperationException("There is no tenant.")),
                _ => services,
            }
        );
        var problem = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync(Cancel));
        Assert.Contains(advice, problem.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("pool")]
    [InlineData("factory")]
    [InlineData("by hand")]
    [InlineData("shared cache")]
    public async Task Jobs_run_however_their_contexts_are_made(string setup)
    {
        var memory = $"Data Source={Guid.NewGuid()};Mode=Memory;Cache=Shared";
        await using var keeper = new Shop(new DbContextOptionsBuilder().UseSqlite(memory).Options);
        await keeper.Database.OpenConnectionAsync(Cancel);
        await keeper.Database.EnsureCreatedAsync(Cancel);
        using var host = HostOf(services =>
            _ = setup switch
            {
                "pool" => services.AddDbContextPool<Shop>(options => Configure(options)),
                "factory" => services.AddDbContextFactory<Shop>(options => Configure(options)),
                "by hand" => services.AddScoped(_ => ShopOf(Configure(new DbContextOptionsBuilder()))),
                _ => services.AddDbContext<Shop>(options => options.UseSqlite(memory)),
            }
        );
        await host.StartAsync(Cancel);
        for (var jobs = 1; jobs <= 3; jobs++)
        {
            await CommitAsync(host, "job");
            await UntilAsync(async () => (await Queue.GetCountsAsync(Cancel)).Ready == jobs);
        }

        await host.StopAsync(Cancel);
    }

    [Theory]
    [InlineData("registered")]
    [InlineData("resolved")]
    [InlineData("keyed")]
    [InlineData("created")]
    public async Task A_relay_disposes_each_context_once_since_a_pool_may_lend_it_to_a_request_at_once(string setup)
    {
        var contexts = new ConcurrentQueue<CountingShop>();
        using var host = HostOf(services =>
        {
            services.AddScoped(_ => NewShop()).AddKeyedScoped("main", (_, _) => NewShop());
            _ = setup switch
            {
                "resolved" => services.AddToystoreOutbox(static _ => ["main"], static (scope, _) => scope.GetRequiredService<Shop>()),
                "keyed" => services.AddToystoreOutbox(
                    static _ => ["main"],
                    static (scope, name) => scope.GetRequiredKeyedService<Shop>(name)
                ),
                "created" => services.AddToystoreOutbox(static _ => ["main"], (_, _) => NewShop()),
                _ => services,
            };
        });
        await CommitAsync(shop => shop.Enqueue(Queue, "job"));
        await host.StartAsync(Cancel);
        await UntilRowsAsync(0);
        await host.StopAsync(Cancel);
        Assert.All(contexts, static context => Assert.Equal(1, context.Disposals));

        Shop NewShop()
        {
            var shop = new CountingShop(Configure(new DbContextOptionsBuilder()).Options);
            contexts.Enqueue(shop);
            return shop;
        }
    }

    [Fact]
    public async Task The_tenant_of_a_request_does_not_become_that_of_the_relay()
    {
        var tenant = new AsyncLocal<string?> { Value = "north" };
        using var host = HostOf(services => services.AddDbContext<Shop>(options => Configure(options, tenant.Value ?? "main")));
        await host.StartAsync(Cancel);
        var problem = await Assert.ThrowsAsync<InvalidOperationException>(() => CommitAsync(host, "job"));
        Assert.Contains("-north.db", problem.Message, StringComparison.Ordinal);
        await host.StopAsync(Cancel);
    }

    [Theory]
    [InlineData("another name")]
    [InlineData("q")]
    public async Task A_job_is_refused_if_the_relay_does_not_know_the_cluster_of_its_queue(string registered)
    {
        var queue = new InMemoryToystore().GetWorkQueue<string>("q");
        var host = await StartAsync(register: services => services.AddToystoreQueue<string>(registered));
        await RequestAsync(host, shop =>
        {
            var problem = Assert.Throws<InvalidOperationException>(() => shop.Enqueue(queue, "job"));
            Assert.Contains("WorkerOptions.Store", problem.Message, StringComparison.Ordinal);
            return Task.CompletedTask;
        });
    }

    [Fact]
    public async Task A_list_of_databases_that_fails_is_asked_again_and_warns_once()
    {
        var calls = 0;
        await CommitAsync(shop => shop.Enqueue(Queue, "job"));
        var host = await StartAsync(register: services =>
            services.AddToystoreOutbox(
                _ => ++calls < 4 ? throw new TimeoutException() : ["main"],
                static (scope, _) => scope.GetRequiredService<Shop>()
            )
        );
        await UntilRowsAsync(0);
        Assert.Equal(1, WarningsOf(host, 3103));
    }

    [Fact]
    public async Task More_databases_than_one_round_of_polls_takes_are_all_served()
    {
        var names = Enumerable.Range(0, 50).Select(static number => $"{number}").ToList();
        var opened = new ConcurrentDictionary<string, bool>();
        await StartAsync(register: services =>
            services.AddToystoreOutbox(
                _ => names,
                (scope, name) =>
                {
                    opened[name] = true;
                    return scope.GetRequiredService<Shop>();
                }
            )
        );
        await UntilAsync(() => opened.Count == names.Count);
    }

    [Fact]
    public async Task A_relay_stays_out_of_traces_also_when_a_request_wakes_it()
    {
        var opened = new Openings();
        var host = await StartIdleAsync(opened);
        using var request = new Activity("request").Start();
        await CommitAsync(host, "job");
        await UntilRowsAsync(0, polls: false);
        await PollAsync(host);
        Assert.Single(opened.AreUntraced, static isUntraced => !isUntraced); // the request's own
    }

    private static Shop InTransaction(Shop shop)
    {
        shop.Database.BeginTransaction();
        return shop;
    }

    private IHost HostOf(Action<IServiceCollection> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        register(builder.Services.AddSingleton<IToystore>(Store).AddToystoreOutbox<Shop>());
        return builder.Build();
    }

    private sealed class CountingShop(DbContextOptions options) : Shop(options)
    {
        public int Disposals { get; private set; }

        public override ValueTask DisposeAsync()
        {
            Disposals++;
            return base.DisposeAsync();
        }
    }

    private sealed class Openings : DbConnectionInterceptor
    {
        public ConcurrentQueue<bool> AreUntraced { get; } = [];

        public override Task ConnectionOpenedAsync(
            DbConnection connection,
            ConnectionEndEventData eventData,
            CancellationToken cancellationToken = default
        )
        {
            AreUntraced.Enqueue(Untraced.IsActive);
            return Task.CompletedTask;
        }
    }
}
