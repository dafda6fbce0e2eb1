using System.Diagnostics.Metrics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Hosting;
using Toystore.EntityFrameworkCore;
using Toystore.Queues;
using Toystore.Tests.Queues;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.EntityFrameworkCore;

/// <summary>A kind of database, with databases that belong to one test.</summary>
public abstract class TestDatabase
{
    /// <summary>True if transactions can write at the same time.</summary>
    public virtual bool HasConcurrentWriters => true;

    /// <summary>The statement that lets a connection read uncommitted rows from then on.</summary>
    public abstract string ReadUncommitted { get; }

    protected string Prefix { get; } = $"outbox_{Guid.NewGuid():N}";

    /// <summary>Chooses the database of a name.</summary>
    public abstract void Use(DbContextOptionsBuilder options, string name, bool retries);

    /// <summary>Returns an interceptor that reports how many rows the database reads, by its own count.</summary>
    public abstract IInterceptor NewMeter(Action<long> report);
}

/// <summary>
/// Applications with an outbox in a real database, and a store in memory. Both clocks stand still, so relays poll only when a test waits.
/// With a <see cref="DemandingShop"/>, contexts are also pooled, retry, track nothing, and need a service that is disposed asynchronously.
/// </summary>
public abstract class OutboxFixture<TShop>(TestDatabase database) : IAsyncLifetime
    where TShop : Shop
{
    private readonly FakeTimeProvider _pace = new();
    private readonly List<IHost> _hosts = [];
    private readonly List<string> _created = [];

    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    protected static bool IsDemanding => typeof(TShop) == typeof(DemandingShop);

    protected TestDatabase Database => database;

    protected FakeTimeProvider Time { get; } = new(new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero));

    protected InMemoryToystore Store
    {
        get => field ??= new InMemoryToystore(Time) { ValueBytesMax = 200_000 };
        set;
    }

    protected WorkQueue<string> Queue => Store.GetWorkQueue<string>("q");

    public async ValueTask InitializeAsync() => await CreateAsync("main");

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.StopAsync(Cancel);
            host.Dispose();
        }

        foreach (var name in _created)
        {
            await using var shop = Connect(name);
            await shop.Database.EnsureDeletedAsync(Cancel);
        }

        GC.SuppressFinalize(this);
    }

    protected static int WarningsOf(IHost host, int id = 3100) =>
        host.Services.GetFakeLogCollector().GetSnapshot().Count(record => record.Id == id);

    protected static MetricCollector<double> AgeOf(IHost host) =>
        new(host.Services.GetRequiredService<IMeterFactory>(), "Toystore.Queues", "toystore.outbox.age");

    /// <summary>Runs a request of an application.</summary>
    protected static async Task RequestAsync(IHost host, Func<TShop, Task> work)
    {
        await using var scope = host.Services.CreateAsyncScope();
        await work(scope.ServiceProvider.GetRequiredService<TShop>());
    }

    protected static TShop ShopOf(DbContextOptionsBuilder options) => (TShop)Activator.CreateInstance(typeof(TShop), options.Options)!;

    protected async Task CreateAsync(string name)
    {
        await using var shop = Connect(name);
        await shop.Database.EnsureCreatedAsync(Cancel);
        _created.Add(name);
    }

    protected DbContextOptionsBuilder Configure(DbContextOptionsBuilder options, string name = "main", bool retries = false)
    {
        database.Use(options, name, retries);
        return IsDemanding
            ? options.UseLazyLoadingProxies().UseChangeTrackingProxies().UseQueryTrackingBehavior(QueryTrackingBehavior.NoTracking)
            : options;
    }

    /// <summary>Returns a context of an application that has no relay.</summary>
    protected TShop Connect(string name = "main") => ShopOf(Configure(new DbContextOptionsBuilder(), name).UseExternalToystoreRelay());

    protected async Task CommitAsync(Action<TShop> add, string name = "main")
    {
        await using var shop = Connect(name);
        add(shop);
        await shop.SaveChangesAsync(Cancel);
    }

    protected Task CommitAsync(IHost host, string job) => RequestAsync(host, shop =>
        {
            shop.Enqueue(Queue, job);
            return shop.SaveChangesAsync(Cancel);
        });

    protected async Task<int> CountRowsAsync(string name = "main")
    {
        await using var shop = Connect(name);
        return await shop.Set<OutboxRow>().IgnoreQueryFilters().CountAsync(Cancel);
    }

    protected async Task<IEnumerable<string>> JobsAsync(WorkQueue<string>? queue = null) =>
        (await (queue ?? Queue).DrainAsync()).Select(static job => job.Value);

    protected Task UntilRowsAsync(int rows, bool polls = true) => UntilAsync(async () => await CountRowsAsync() == rows, polls);

    protected Task UntilAsync(Func<bool> holds, bool polls = true) => UntilAsync(() => Task.FromResult(holds()), polls);

    protected Task UntilAsync(Func<Task<bool>> holds, bool polls = true) => RedisServer.UntilAsync("the relay has done that", () =>
        {
            _pace.Advance(TimeSpan.FromSeconds(polls ? 1 : 0));
            return holds();
        });

    /// <summary>Waits until the relay of a host has polled some more times.</summary>
    protected async Task PollAsync(IHost host, int times = 3)
    {
        using var age = AgeOf(host);
        await UntilAsync(() => age.GetMeasurementSnapshot().Count >= times);
    }

    /// <summary>Starts a host, and waits for its first poll. Only a commit or a later poll can then start its relay.</summary>
    protected async Task<IHost> StartIdleAsync(IInterceptor? interceptor = null, Action<IServiceCollection>? register = null)
    {
        var host = Build(interceptor: interceptor, register: register);
        using var age = AgeOf(host);
        await host.StartAsync(Cancel);
        await UntilAsync(() => age.LastMeasurement is not null, polls: false);
        return host;
    }

    protected async Task<IHost> StartAsync(
        IToystore? store = null,
        IInterceptor? interceptor = null,
        Action<IServiceCollection>? register = null
    )
    {
        var host = Build(store, interceptor, register);
        await host.StartAsync(Cancel);
        return host;
    }

    protected IHost Build(IToystore? store = null, IInterceptor? interceptor = null, Action<IServiceCollection>? register = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.ConfigureContainer(new DefaultServiceProviderFactory(new() { ValidateScopes = true }));
        var services = builder.Services.AddFakeLogging().AddSingleton(store ?? Store);
        services.AddSingleton(provider => new RelayServices(provider) { Pace = _pace }).AddToystoreOutbox<TShop>();
        if (IsDemanding)
        {
            services.AddPooledDbContextFactory<TShop>(Options).AddScoped<Session>();
            services.AddScoped(static scope => scope.GetRequiredService<Session>().Open());
        }
        else
        {
            services.AddDbContext<TShop>(Options);
        }

        register?.Invoke(services);
        var host = builder.Build();
        _hosts.Add(host);
        return host;

        void Options(DbContextOptionsBuilder options) =>
            Configure(options, retries: IsDemanding).AddInterceptors(interceptor is null ? [] : [interceptor]);
    }

    private sealed class Session(IDbContextFactory<TShop> pool) : IAsyncDisposable
    {
        public TShop Open() => pool.CreateDbContext();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
