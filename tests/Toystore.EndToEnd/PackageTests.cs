using System.IO.Compression;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd;

/// <summary>What others get who take the packages: their READMEs' programs are built and do what they say.</summary>
public sealed class PackageTests(PackageFeed feed) : RealProcessTests, IClassFixture<PackageFeed>
{
    [Fact]
    public void Every_project_that_ships_is_a_package_with_a_text_documentation_and_symbols()
    {
        var packages = Directory.GetFiles(feed.Packages, "*.nupkg");
        Assert.Equal(PackageFeed.Projects().Count, packages.Length);
        Assert.All(packages, package =>
        {
            using var files = ZipFile.OpenRead(package);
            Assert.NotNull(files.GetEntry("README.md"));
            Assert.Contains(files.Entries, file =>
                file.FullName.StartsWith("tools/", StringComparison.Ordinal) || file.FullName.EndsWith(".xml", StringComparison.Ordinal)
            );
            using var symbols = ZipFile.OpenRead(Path.ChangeExtension(package, ".snupkg"));
            Assert.Contains(symbols.Entries, file => file.Name.EndsWith(".pdb", StringComparison.Ordinal));
        });
    }

    [Theory]
    [InlineData("Toystore.Core", "eggs\nmilk\n")]
    [InlineData("Toystore.Storage", "hello\n")]
    [InlineData("Toystore.Node", "\nhello\n")]
    public async Task A_program_prints_what_it_should(string package, string printed) =>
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
    }

    [Fact]
    public async Task The_program_of_the_page_for_applications_keeps_and_updates_an_object()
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
        Assert.StartsWith("0.1.0", (await RunAsync("--version")).Expect(0).Output, StringComparison.Ordinal);

        var ports = FreePorts.Take(2);
        var (http, peer) = ($"127.0.0.1:{ports[0]}", $"127.0.0.1:{ports[1]}");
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

    private static Task AnswersAsync(HttpClient browser, string path) =>
        Patience.UntilAsync(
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
