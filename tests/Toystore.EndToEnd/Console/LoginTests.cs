using System.Net;
using System.Text;
using Microsoft.Playwright;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Console;

/// <summary>Logging in and out of a cluster that has users and no token, in a real browser.</summary>
public sealed class LoginTests : RealProcessTests
{
    private const string Password = "a long password";

    [Fact]
    public async Task Log_out_ends_the_session_in_other_tabs_and_for_the_old_cookie_at_every_node_but_no_other_session()
    {
        var cluster = await StartWithAdminAsync(nodes: 3);
        await using var browser = await Browser.StartAsync();
        var visit = await LogInAsync(browser, cluster[1], "nodes");
        var elsewhere = await LogInAsync(browser, cluster[1], "nodes");
        var tab = await visit.OpenTabAsync(new Uri(cluster[2].Http, "/console/keys").ToString());
        await tab.SeesAsync("seen from n2");
        var cookie = (await visit.Page.Context.CookiesAsync()).Single(static each => each.Name == "toystore");
        Assert.All(await AskAllAsync(), static status => Assert.Equal(HttpStatusCode.OK, status));

        await visit.Button("Log out").ClickAsync();
        await visit.SeesAsync("Log in to Toystore");
        await tab.SeesAsync("Log in to Toystore");
        await Polling.UntilAsync(
            "no node takes the old cookie",
            async () => (await AskAllAsync()).All(static status => status == HttpStatusCode.Unauthorized),
            Cancel,
            Browser.Limit
        );
        await elsewhere.GoToAsync("users");
        await elsewhere.SeesAsync("Add a user");

        Task<HttpStatusCode[]> AskAllAsync() =>
            Task.WhenAll(cluster.Nodes.Select(node => StatusAsync(node, "/v1/cluster/status", ("Cookie", $"toystore={cookie.Value}"))));
    }

    [Fact]
    public async Task A_Basic_header_opens_the_console_only_through_a_proxy()
    {
        var cluster = await StartWithAdminAsync(nodes: 1);
        var basic = $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"ada:{Password}"))}";
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(cluster[1], "/console/", ("Authorization", basic), ("Via", "1.1 proxy")));

        await using var browser = await Browser.StartAsync();
        var visit = await browser.OpenAsync(cluster[1], "");
        await visit.Page.SetExtraHTTPHeadersAsync([new("Authorization", basic)]);
        await visit.GoToAsync("");
        await visit.LogInAsync("ada", Password);
        await visit.Button("Log out").ClickAsync();
        await visit.SeesAsync("Log in to Toystore");
    }

    [Fact]
    [FullCheck]
    public async Task A_user_added_with_the_defaults_reads_all_keys_and_a_comma_separates_patterns()
    {
        var cluster = await StartWithAdminAsync(nodes: 1);
        await using var browser = await Browser.StartAsync();
        var admin = await LogInAsync(browser, cluster[1], "users");
        var reader = await AddAsync("rita", keys: "");
        await reader.RunAsync("GET anything", "(nil)");
        await reader.RunAsync("SET anything 1", "NOPERM");

        var limited = await AddAsync("lim", keys: "x:*, y:*");
        await limited.RunAsync("GET x:1", "(nil)");
        await limited.RunAsync("GET y:1", "(nil)");
        await limited.RunAsync("GET z:1", "NOPERM");

        await admin.PressAsync("Edit rita");
        await Assertions
            .Expect(admin.Page.GetByLabel("Rules"))
            .ToBeFocusedAsync(new() { Timeout = (float)Browser.Limit.TotalMilliseconds });

        // The button goes with its row, and the focus stays near it.
        await admin.PressAsync("Remove lim");
        await admin.PressAsync("Remove");
        await admin.SeesAsync("lim is removed.");
        await admin.Page.WaitForFunctionAsync(
            "() => document.activeElement.closest('table.users') && !document.activeElement.matches('button')"
        );

        async Task<Browser.Visit> AddAsync(string name, string keys)
        {
            await admin.Page.GetByLabel("Name", new() { Exact = true }).FillAsync(name);
            await admin.Page.GetByLabel("Keys, like").FillAsync(keys);
            await admin.Button("Add").ClickAsync();
            await admin.SeesAsync(admin.Page.GetByText($"{name} is added."));
            var visit = await browser.OpenAsync(cluster[1], "cli");
            await visit.LogInAsync(name, await admin.Page.Locator(".secret").InnerTextAsync());
            return visit;
        }
    }

    private static async Task<Browser.Visit> LogInAsync(Browser browser, RealNode node, string path)
    {
        var visit = await browser.OpenAsync(node, path);
        await visit.LogInAsync("ada", Password);
        await visit.SeesAsync(visit.Button("Log out"));
        return visit;
    }

    private static async Task<HttpStatusCode> StatusAsync(RealNode node, string path, params (string Name, string Value)[] headers)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseCookies = false, UseProxy = false });
        Array.ForEach(headers, header => http.DefaultRequestHeaders.Add(header.Name, header.Value));
        using var response = await http.GetAsync(new Uri(node.Http, path), Cancel);
        return response.StatusCode;
    }

    private async Task<RealCluster> StartWithAdminAsync(int nodes)
    {
        var cluster = await StartClusterAsync(new ClusterShape(nodes) { Durability = "os", IsStandalone = true });
        using var client = cluster[1].Connect();
        Assert.True((await client.ChangeUsersAsync(new([new("ada", ["on", $">{Password}", "+%admin"])]), Cancel)).Done);
        return cluster;
    }
}
