using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Toystore;
using Toystore.Caching;
using Toystore.Client;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Server;
using Toystore.Server.Http;
using Toystore.Storage;

namespace ReleasedProgram;

/// <summary>
/// Uses Toystore as applications do: hosts a node on a store of its own, serves it, calls it from elsewhere, and caches in it. Throws where
/// an answer is another than at the release.
/// </summary>
public static class Program
{
    private const string Token = "0123456789abcdef";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Runs two nodes, one after the other, at free addresses of this machine like <c>127.0.0.1:9101</c>.</summary>
    public static async Task RunAsync(string peer, string otherPeer, string http)
    {
        await using (var records = new CountingStore())
        {
            await HostAsync(peer, records);
            Expect(records.Writes > 0 && records.Reads > 0);
        }

        await ServeAsync(otherPeer, http);
    }

    /// <summary>A web application with a node in it, and one elsewhere that uses it as a client.</summary>
    private static async Task HostAsync(string peer, CountingStore records)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0").ConfigureKestrel(server => server.UseToystoreLimits());
        builder.Services.AddToystore(options =>
        {
            options.ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10";
            options.NodeId = "n1";
            options.Members.Add(
                new MemberOptions
                {
                    Id = "n1",
                    Peer = peer,
                    Zone = "a",
                    Weight = 2,
                }
            );
            options.Policies.Add(new PolicyOptions { Prefix = "last:", Policy = "lww" });
            options.Policies.Add(new PolicyOptions { Prefix = "cart", Policy = "siblings" });
            options.OpenStore = _ => Task.FromResult<IStore>(records);
            options.Timeout = Patience;
            options.Network = NetworkKind.Local;
            options.Membership.GossipTargets = 2;
        });
        builder.Services.AddHealthChecks().AddToystore();
        builder.Configuration["Toystore:Access:Tokens:0"] = Token; // the changelog's upgrade step for UseToystoreHttp
        await using var app = builder.Build();
        app.UseToystoreHttp();
        await app.StartAsync();

        await UseAsync(app.Services.GetRequiredService<IToystore>());
        var health = app.Services.GetRequiredService<INodeHealth>();
        Expect(health.Problem is null && health.Copies == new CopyCount(1, 3) && !health.IsDraining);
        Expect((await app.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status != HealthStatus.Unhealthy);

        var node = new Uri(app.Urls.Single());
        var remote = new ToystoreHttpOptions { Nodes = [node], Token = Token };
        using (var client = new ToystoreHttpClient(remote with { Timeout = Patience }))
        {
            await UseAsync(client);
            Expect((await client.StatusAsync(default)).Members.Single() is { Id: "n1", Reachable: true });
        }

        await CacheAsync(node);
        await app.StopAsync();
    }

    /// <summary>Calls everything that a store offers.</summary>
    private static async Task UseAsync(IToystore store)
    {
        var once = new WriteOptions
        {
            W = 1,
            Durability = WriteDurability.Os,
            RequestId = Guid.NewGuid(),
        };
        Expect(
            await store.PutAsync("cart", new Value("eggs"u8.ToArray(), "text/plain"), once) is WriteOutcome.Done { Copies: 1, StandIns: 0 }
        );
        Expect(await store.PutAsync("cart", new Value("milk"u8.ToArray())) is WriteOutcome.Done);
        var strictly = new ReadOptions
        {
            R = 1,
            Policy = ConflictPolicy.Siblings,
            Sloppy = false,
        };
        var cart = await store.GetAsync("cart", strictly) as ReadOutcome.Found;
        Expect(cart is { Values: [{ ContentType: "text/plain", ExpiresAt: null }, var milk] } && Text(milk) == "milk");
        var both = new WriteOptions { Context = cart!.Context };
        Expect(await store.PutAsync("cart", new Value("eggs, milk"u8.ToArray()), both) is WriteOutcome.Done);
        var merged = await store.GetAsync("cart") as ReadOutcome.Found;
        Expect(merged is { Values.Count: 1, StandIns: 0 } && Text(merged.Values[0]) == "eggs, milk");

        var ifAbsent = new WriteOptions { Precondition = new Precondition.Absent() };
        Expect(await store.PutAsync("cart", merged!.Values[0], ifAbsent) is WriteOutcome.PreconditionFailed { Context: not null });
        var last = new WriteOptions { Policy = ConflictPolicy.LastWriteWins, Timeout = Patience };
        Expect(await store.PutAsync("last:x", new Value("1"u8.ToArray()), last) is WriteOutcome.Done);
        var sum = (await store.UpdateAsync("last:x", new Update.Add(41)) as WriteOutcome.Done)?.Update;
        Expect(sum is { IsChanged: true, Length: 2, Value: { } number } && Text(number) == "42");
        Expect(await store.UpdateAsync("cart", new Update.Add(1)) is WriteOutcome.NotDone { Reason: NotDoneReason.NotANumber });
        Expect(await store.GetAsync("cart", new ReadOptions { R = 0 }) is ReadOutcome.Invalid { Problem.Length: > 0 });

        var keys = new List<string>();
        for (Key? after = null; ; )
        {
            var page = await store.ListAsync(new ListOptions { After = after, Limit = 1 }) as ListOutcome.Page;
            keys.AddRange(page!.Keys.Select(key => key.ToString()));
            if ((after = page.Next) is null)
            {
                break;
            }
        }

        Expect(keys.Order().SequenceEqual(["cart", "last:x"]));
        foreach (var key in keys)
        {
            Expect(await store.DeleteAsync(key) is WriteOutcome.Done && await store.GetAsync(key) is ReadOutcome.NotFound);
        }
    }

    /// <summary>.NET's caches on the cluster, through an <see cref="IToystore"/> of the application's own.</summary>
    private static async Task CacheAsync(Uri node)
    {
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddToystoreClient(new() { Nodes = [node], Token = Token });
        services.AddSingleton<IToystore>(provider => new TenantStore(provider.GetRequiredService<ToystoreHttpClient>(), "tenant7/"));
        services.AddToystoreHybridCache(options =>
        {
            options.Prefix = "prices:";
            options.Durability = WriteDurability.Os;
            options.Timeout = Patience;
        });
        services.AddDataProtection().PersistKeysToToystore();
        await using var provider = services.BuildServiceProvider();

        var cache = provider.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync("tea", "3", new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromMinutes(5) });
        Expect(await cache.GetStringAsync("tea") == "3");
        Expect(await provider.GetRequiredService<HybridCache>().GetOrCreateAsync("coffee", _ => ValueTask.FromResult(4)) == 4);
        var all = provider.GetRequiredService<ToystoreHttpClient>();
        Expect(
            await all.ListAsync(new ListOptions { Prefix = "tenant7/prices:tea"u8.ToArray() })
                is ListOutcome.Page { Keys.Count: 1, Next: null }
        );
    }

    /// <summary>A server with all its doors, in a few lines.</summary>
    private static async Task ServeAsync(string peer, string http)
    {
        await using var server = ToystoreServer.Build(
            options =>
            {
                options.ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e11";
                options.NodeId = "n1";
                options.Store = StoreKind.Memory;
                options.Members.Add(
                    new MemberOptions
                    {
                        Id = "n1",
                        Peer = peer,
                        Http = http,
                    }
                );
            },
            new ToystoreServerOptions { Http = new Endpoint("127.0.0.1", new Uri($"http://{http}").Port), Tokens = ["0123456789abcdef"] },
            logging => logging.ClearProviders()
        );
        await server.StartAsync();
        using var client = new ToystoreHttpClient(
            new ToystoreHttpOptions { Nodes = [new Uri($"http://{http}")], Token = "0123456789abcdef" }
        );
        Expect(
            await client.PutAsync("greeting", new Value("hello"u8.ToArray()), new WriteOptions { Timeout = Patience }) is WriteOutcome.Done
        );
        await server.StopAsync();
    }

    private static string Text(Value value) => Encoding.UTF8.GetString(value.Bytes.Span);

    private static void Expect(bool isTrue, [CallerArgumentExpression(nameof(isTrue))] string claim = "", [CallerLineNumber] int line = 0)
    {
        if (!isTrue)
        {
            throw new InvalidOperationException($"Program.cs, line {line}: not so: {claim}");
        }
    }
}
