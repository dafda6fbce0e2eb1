using System.Globalization;
using System.IO.Compression;
using System.Xml.Linq;
using Toystore.EndToEnd.Hosting;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Packaging;

/// <summary>What others get who take the packages: their READMEs' programs are built and do what they say.</summary>
public sealed class PackageTests(PackageFeed feed) : RealProcessTests, IClassFixture<PackageFeed>
{
    private const string TrimmedProgram = """
        dotnet new web
        dotnet add package Toystore.Client
        dotnet add package Toystore.Caching
        dotnet add package Toystore.Locks
        dotnet add package Toystore.RateLimiting
        dotnet add package Toystore.Testing
        ```csharp
        using System.Text.Json.Serialization;
        using Microsoft.Extensions.Caching.Distributed;
        using Toystore;
        using Toystore.Core;
        using Toystore.Locks;
        using Toystore.Queues;
        using Toystore.RateLimiting;

        var builder = Host.CreateApplicationBuilder(args);
        builder.AddToystoreClient("store");
        builder.Services.AddToystoreLocks().AddToystoreDistributedCache();
        builder.Services.AddToystoreWorker<Cart, Packer>("carts", Json.Default.Cart);
        builder.Services.AddToystoreRecurringJob("carts", "yearly", "0 0 29 2 *", _ => new Cart("cake"));
        builder.Logging.ClearProviders();
        var services = builder.Build().Services;
        var (store, cache) = (services.GetRequiredService<IToystore>(), services.GetRequiredService<IDistributedCache>());
        var cart = await store.UpdateAsync("cart", _ => new Cart("eggs"), Json.Default.Cart);
        await cache.SetStringAsync("tea", "3");
        await using var held = await services.GetRequiredService<ToystoreLockProvider>().CreateLock("l").AcquireAsync();
        foreach (var each in (IToystore[])[store, new InMemoryToystore()])
        {
            await each.CreateTransaction().IfAbsent("order").Set("order", new Cart("milk"), Json.Default.Cart).CommitAsync();
            Console.Write($"{await each.EvaluateAsync("return cjson.decode(redis.call('GET', KEYS[1])).Item", ["order"])} ");
        }

        Console.Write($"{cart.Item} {await store.IncrementAsync("n")} {await cache.GetStringAsync("tea")} ");
        Console.WriteLine($"{await store.ExistsAsync("c:tea")} {held.FencingToken > 0}");

        await store.TryAddAsync("links", new Dictionary<Key, Key> { ["a"] = Key.From(new byte[] { 255 }) }, Json.Default.Links);
        await store.UpdateAsync("links", async old => await Task.FromResult(old!), Json.Default.Links);
        await store.GetDictionary("hash", Json.Default.Cart).SetManyAsync([new("field", cart)]);
        Console.WriteLine($"{await store.GetStringAsync("links")} {await store.ExpireAsync("hash", TimeSpan.FromHours(1))}");

        var web = WebApplication.CreateSlimBuilder(["--urls", "http://127.0.0.1:0"]);
        web.Logging.ClearProviders();
        web.Services.AddSingleton(store).AddToystoreOutputCache();
        web.Services.AddToystoreRateLimiter("page", RateLimit.FixedWindow(2, TimeSpan.FromHours(1)));
        await using var site = web.Build();
        site.UseRateLimiter().UseOutputCache();
        site.MapGet("/", async () => $"{await store.IncrementAsync("renders", 1, TimeSpan.FromHours(1))}")
            .CacheOutput(policy => policy.Tag("pages"))
            .RequireRateLimiting("page");
        await site.StartAsync();
        using var browser = new HttpClient { BaseAddress = new Uri(site.Urls.Single()) };
        Console.Write($"{await browser.GetStringAsync("/")} {await browser.GetStringAsync("/")} ");
        Console.WriteLine((int)(await browser.GetAsync("/")).StatusCode);

        await store.GetWorkQueue("carts", Json.Default.Cart).EnqueueAsync(cart with { Line = (3, 4) });
        await services.GetRequiredService<IHost>().StartAsync();
        await services.GetRequiredService<IHost>().WaitForShutdownAsync();

        record Cart(string Item, (int Count, decimal Price) Line = default);

        class Packer(IHostApplicationLifetime lifetime) : IJobHandler<Cart>
        {
            public async Task HandleAsync(Job<Cart> job, CancellationToken cancellationToken)
            {
                await Console.Out.WriteLineAsync($"packed {job.Value.Item} {job.Value.Line}");
                lifetime.StopApplication();
            }
        }

        [JsonSerializable(typeof(Cart))]
        [JsonSerializable(typeof(Dictionary<Key, Key>), TypeInfoPropertyName = "Links")]
        partial class Json : JsonSerializerContext;
        ```
        """;

    [Fact]
    public void Every_project_that_ships_is_a_package_with_a_text_documentation_and_symbols()
    {
        var packages = Directory.GetFiles(feed.Packages, "*.nupkg");
        Assert.Equal(PackageFeed.Projects().Count, packages.Length);
        Assert.All(packages, package =>
        {
            using var files = ZipFile.OpenRead(package);
            Assert.NotNull(files.GetEntry("README.md"));
            Assert.NotNull(files.GetEntry("icon.png"));
            Assert.Contains(files.Entries, file =>
                file.FullName.StartsWith("tools/", StringComparison.Ordinal) || file.FullName.EndsWith(".xml", StringComparison.Ordinal)
            );
            using var symbols = ZipFile.OpenRead(Path.ChangeExtension(package, ".snupkg"));
            Assert.Contains(symbols.Entries, file => file.Name.EndsWith(".pdb", StringComparison.Ordinal));
        });
    }

    [Theory]
    [InlineData("Toystore")]
    [InlineData("Toystore.Abstractions")]
    [InlineData("Toystore.Client")]
    [InlineData("Toystore.Commands")]
    [InlineData("Toystore.EntityFrameworkCore", "10.0.0")] // the newest version that MySQL has providers for
    [InlineData("Toystore.Storage")]
    public void A_library_asks_for_no_update_of_a_package_that_comes_with_NET(string package, string version = "11.0.0")
    {
        using var files = ZipFile.OpenRead(Path.Combine(feed.Packages, $"{package}.{PackageFeed.Version}.nupkg"));
        using var manifest = files.GetEntry($"{package}.nuspec")!.Open();
        var dependencies = XDocument.Load(manifest).Descendants().Where(static each => each.Name.LocalName == "dependency").ToList();
        Assert.NotEmpty(dependencies);
        Assert.All(dependencies.Where(static each => each.Attribute("id")!.Value.Split('.')[0] is "Microsoft" or "System"), each =>
            Assert.Equal(version, each.Attribute("version")!.Value)
        );
    }

    [Fact]
    public void A_program_with_the_client_gets_the_queues_and_nothing_of_a_node() =>
        Assert.Equal(
            ["Toystore.Abstractions.dll", "Toystore.Client.dll", "Toystore.Queues.dll"],
            Directory.GetFiles(feed.OutputOf("Toystore.Client"), "Toystore.*.dll").Select(Path.GetFileName).Order(StringComparer.Ordinal)
        );

    [Theory]
    [InlineData("Toystore.Testing", "1\nUnavailable\n")]
    [InlineData("Toystore.Node", "\nhello\n")]
    public async Task A_program_that_uses_a_package_prints_the_expected_output(string package, string printed) =>
        Assert.Contains(printed, (await Keep(feed.Start(package)).EndAsync(Cancel)).Expect(0).Output, StringComparison.Ordinal);

    [Fact]
    public async Task A_server_has_a_console_and_serves_clients_and_caches()
    {
        Keep(feed.Start("Toystore.Server"));
        using var browser = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{feed.HttpPort}") };
        await AnswersAsync(browser, "/health/ready");
        Assert.Contains("<html", await browser.GetStringAsync("/console/", Cancel), StringComparison.Ordinal);

        Assert.Equal("hello\n", (await Keep(feed.Start("Toystore.Client")).EndAsync(Cancel)).Expect(0).Output);
        Assert.Equal("hello", await browser.GetStringAsync("/v1/keys/greeting", Cancel));

        using var shop = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{FreePorts.Take(1)[0]}") };
        Keep(feed.Start("Toystore.Caching", "--urls", $"{shop.BaseAddress}"));
        await AnswersAsync(shop, "/prices/tea");
        (await shop.PutAsync("/prices/tea/3", null, Cancel)).EnsureSuccessStatusCode();
        Assert.Equal("3", await shop.GetStringAsync("/prices/tea", Cancel));

        using var orders = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{FreePorts.Take(1)[0]}") };
        var outbox = Keep(feed.Start("Toystore.EntityFrameworkCore", "--urls", $"{orders.BaseAddress}"));
        await Polling.UntilAsync(
            "the shop has started",
            () => outbox.Text.Contains("Application started", StringComparison.Ordinal),
            Cancel
        );
        (await orders.PostAsync("/orders/1", null, Cancel)).EnsureSuccessStatusCode();
        await Polling.UntilAsync("the order is shipped", () => outbox.Text.Contains("Shipped order 1", StringComparison.Ordinal), Cancel);

        using var reports = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{FreePorts.Take(1)[0]}") };
        Keep(feed.Start("Toystore.RateLimiting", "--urls", $"{reports.BaseAddress}"));
        await AnswersAsync(reports, "/");
        foreach (var status in (int[])[200, 200, 429])
        {
            using var answer = await reports.GetAsync("/report", Cancel);
            Assert.Equal(status, (int)answer.StatusCode);
        }
    }

    [Fact]
    public async Task The_sample_from_the_application_guide_stores_and_updates_an_object()
    {
        using var browser = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{FreePorts.Take(1)[0]}") };
        Keep(feed.Start(PackageFeed.Page, "--urls", $"{browser.BaseAddress}", "--environment", "Development"));
        await AnswersAsync(browser, "/carts/ann");
        (await browser.PostAsync("/carts/ann/eggs", null, Cancel)).EnsureSuccessStatusCode();
        (await browser.PostAsync("/carts/ann/milk", null, Cancel)).EnsureSuccessStatusCode();
        Assert.Equal("""{"items":["eggs","milk"]}""", await browser.GetStringAsync("/carts/ann", Cancel));
    }

    [Fact]
    public async Task A_node_keeps_its_records_in_a_redis_server()
    {
        Keep(await RealRedis.StartAsync(feed.RedisPort, Root, Cancel, "--appendonly", "yes", "--appendfsync", "always"));
        Assert.Contains(
            "It is in Redis.",
            (await Keep(feed.Start("Toystore.Storage.Redis")).EndAsync(Cancel)).Expect(0).Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_tool_is_installed_and_serves()
    {
        await feed.DotnetAsync("tool", "install", "Toystore.Cli", "--version", PackageFeed.Version, "--tool-path", Root);
        Task<CommandResult> RunAsync(params string[] words) =>
            Keep(RunningProcess.Start(Path.Combine(Root, "toystore"), words)).EndAsync(Cancel);
        Assert.StartsWith(PackageFeed.Release, (await RunAsync("--version")).Expect(0).Output, StringComparison.Ordinal);

        var ports = FreePorts.Take(2);
        var http = $"127.0.0.1:{ports[0]}";
        var peer = $"127.0.0.1:{ports[1]}";
        Keep(
            RunningProcess.Start(
                Path.Combine(Root, "toystore"),
                ["serve", "--data", Path.Combine(Root, "data"), "--http", http, "--peer", peer]
            )
        );
        using var browser = new HttpClient { BaseAddress = new Uri($"http://{http}") };
        await AnswersAsync(browser, "/health/ready");
        (await RunAsync("put", "greeting", "hello", "--node", http)).Expect(0);
        Assert.Equal("hello", (await RunAsync("get", "greeting", "--node", http)).Expect(0).Output);
    }

    [Fact]
    public async Task The_game_goes_on_while_one_of_three_nodes_is_killed()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os" });
        using var browser = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{FreePorts.Take(1)[0]}") };
        Keep(
            feed.Start(
                PackageFeed.Game,
                "--urls",
                $"{browser.BaseAddress}",
                "--ConnectionStrings:store",
                string.Join(',', cluster.Nodes.Select(node => node.HttpAddress))
            )
        );
        await new GameContract(browser).CheckAsync(cluster[1].KillAsync);
    }

    [Fact]
    public async Task A_holder_that_is_paused_loses_its_lock_to_one_with_a_higher_token_and_is_told()
    {
        var server = Keep(feed.Start("Toystore.Server"));
        using var browser = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{feed.HttpPort}") };
        await AnswersAsync(browser, "/health/ready");
        var first = Keep(feed.Start("Toystore.Locks", "1000"));
        await Polling.UntilAsync(
            "the first holds the lock",
            () => first.Text.Contains("Holding the lock", StringComparison.Ordinal) || !server.IsRunning,
            Cancel
        );
        first.Pause();

        var later = await TokenAsync(Keep(feed.Start("Toystore.Locks")), "Done");
        first.Continue();
        Assert.InRange(await TokenAsync(first, "Lost the lock"), 1, later - 1);

        static async Task<long> TokenAsync(RunningProcess holder, string lastLine)
        {
            var output = (await holder.EndAsync(Cancel)).Expect(0).Output;
            Assert.Matches($"^Holding the lock with token [0-9]+\n{lastLine}\n$", output);
            return long.Parse(output.Split('\n')[0].Split(' ')[^1], CultureInfo.InvariantCulture);
        }
    }

    [Fact]
    [FullCheck]
    public async Task A_trimmed_application_logs_in_and_uses_the_client_the_cache_and_a_lock()
    {
        var program = await feed.PublishTrimmedAsync(TrimmedProgram);
        var cluster = await StartClusterAsync(new ClusterShape(1) { Durability = "os" });
        var secret = (await ToystoreAsync("user", "add", "ada", "--role", "admin", "--node", cluster[1].HttpAddress))
            .Expect(0)
            .Output.Trim();
        Task<CommandResult> RunAsync(string password) =>
            Keep(
                    RunningProcess.Start(
                        program,
                        [
                            "--ConnectionStrings:store",
                            $"{cluster[1].HttpAddress},user=ada,password={password},timeout=00:01:00",
                            "--Toystore:Cache:Prefix",
                            "c:",
                        ]
                    )
                )
                .EndAsync(Cancel);

        Assert.Equal(
            "milk milk eggs 1 3 True True\n{\"a\":\"base64:/w==\"} True\n1 1 429\npacked eggs (3, 4)\n",
            (await RunAsync(secret)).Expect(0).Output
        );
        Assert.Contains("ToystoreException", (await RunAsync("wrong")).Error, StringComparison.Ordinal);
    }

    private static Task AnswersAsync(HttpClient browser, string path) =>
        Polling.UntilAsync(
            $"{browser.BaseAddress} answers",
            async () =>
            {
                try
                {
                    using var answer = await browser.GetAsync(path, Cancel);
                    return answer.IsSuccessStatusCode;
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            Cancel
        );
}
