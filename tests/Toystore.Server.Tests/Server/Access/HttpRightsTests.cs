using System.Reflection;
using System.Text.Json;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Client;
using Toystore.Server.Console;
using Toystore.Server.Http;

namespace Toystore.Tests.Server.Access;

/// <summary>Users over HTTP, and in the console.</summary>
public sealed class HttpRightsTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_route_names_its_right_which_is_needed_and_is_enough()
    {
        await using var server = await GuardedServer.StartAsync(static node =>
        {
            node.Backup.To = node.DataDirectory + "/backups";
            node.Backup.Every = null;
            node.ClusterKeys.Add(Convert.ToBase64String(new byte[32]));
        });
        using var document = JsonDocument.Parse(Page.OpenApi.Content);
        foreach (var path in document.RootElement.GetProperty("paths").EnumerateObject())
        {
            foreach (var method in path.Value.EnumerateObject())
            {
                var request = $"{method.Name.ToUpperInvariant()} {path.Name.Replace("{key}", "k").Replace("{name}", "v")}";
                request +=
                    path.Name == "/v1/access/may" ? "?user=u&right=get"
                    : path.Name == "/v1/watch" ? "?limit=1"
                    : "";
                var right = method.Value.GetProperty("x-right").GetString();
                var (keys, alike) = request.Contains("/v1/backup", StringComparison.Ordinal) ? ("~*", " -toy|restore") : ("~k &v", "");
                await server.SetAsync("u", right == "none" ? "" : $"~* &* +@all -{right}{alike}");
                var without = await server.SendAsync("u", request, BodyOf(request));
                var further = request switch
                {
                    "PUT /v1/collections/k" => " +del",
                    "POST /v1/transactions" => " +multi +incr",
                    _ => "",
                };
                await server.SetAsync("u", right == "none" ? "" : $"{keys} +{right}{further}");
                var with = await server.SendAsync("u", request, BodyOf(request));
                Assert.Equal((request, right != "none", false), (request, without.Status == 403, with.Status is 400 or 401 or 403 or 500));
                Assert.True(
                    right == "none" || request.StartsWith("HEAD", StringComparison.Ordinal) || without.Text.Contains($"'{right}'"),
                    without.Text
                );
                Assert.True(method.Value.GetProperty("responses").TryGetProperty($"{with.Status}", out _), $"{request} {with.Status}");
                await server.Node.DeleteAsync("k", cancellationToken: Cancel);
            }
        }
    }

    [Theory]
    [InlineData("+toy|add", 403)]
    [InlineData("+toy|add +del", 200)]
    public async Task The_expiry_of_a_collection_needs_the_right_to_delete_it(string rights, int status)
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", $"~k {rights}");
        await server.SendAsync("u", "POST /v1/collections/k", BodyOf("POST /v1/collections/k"));
        using var expiring = new StringContent("""{"type":"set","elements":[{"name":"m"}],"expiresAt":"2000-01-01T00:00:00Z"}""");
        Assert.Equal(status, (await server.SendAsync("u", "POST /v1/collections/k", expiring)).Status);
        Assert.Equal(status == 403, await server.Node.ExistsAsync("k", Cancel));
    }

    [Theory]
    [InlineData("GET /v1/keys/secret")]
    [InlineData("GET /secret")]
    [InlineData("GET /v1/keys/?key=secret")]
    [InlineData("GET /v1/collections/secret")]
    [InlineData("GET /v1/cluster/copies/secret")]
    [InlineData("GET /v1/cluster/keys/secret")]
    [InlineData("PUT /v1/keys/price")]
    [InlineData("DELETE /v1/keys/price")]
    [InlineData("POST /")]
    [InlineData("POST /v1/commands")]
    [InlineData("POST /v1/channels/c")]
    [InlineData("GET /v1/channels/c")]
    [InlineData("PUT /v1/keys/log", "*")]
    [InlineData("DELETE /v1/keys/log", "\"tag\"")]
    public async Task A_key_outside_the_users_patterns_is_refused_on_every_route(string request, string? ifMatch = null)
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all %R~price %W~log");
        var (status, text, _) = await server.SendAsync("u", request, BodyOf(request), ifMatch is null ? [] : [("If-Match", ifMatch)]);
        Assert.Equal((403, true), (status, text.Contains("not-allowed", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("~b/* ~d/1* ~b/2*")]
    [InlineData("~*7 %W~a*")]
    [InlineData("~c/[1-3]? (%R~a/11)")]
    [InlineData("%W~*")]
    public async Task A_listing_reveals_nothing_about_hidden_keys(string patterns)
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", $"+scan {patterns}");
        var section = server.Node.Access.Now.Section;
        var shown = new InMemoryToystore();
        var keys = "abcd".SelectMany(static folder => Enumerable.Range(0, 60).Select(number => $"{folder}/{number}"));
        foreach (Toystore.Core.Key key in keys)
        {
            await server.Node.PutAsync(key, default, cancellationToken: Cancel);
            if (section.PermitOf(section.Find("u")!).Shows(key.Span))
            {
                await shown.PutAsync(key, default, cancellationToken: Cancel);
            }
        }

        using var client = new ToystoreHttpClient(
            new ToystoreHttpOptions
            {
                Nodes = [server.Address],
                User = "u",
                CurrentSecret = static () => GuardedServer.Secret,
            }
        );
        foreach (var prefix in (string[])["", "a", "b/", "d/1"])
        {
            foreach (var (order, delimiter) in ((ListOrder, string)[])[(ListOrder.Store, ""), (ListOrder.Name, ""), (ListOrder.Name, "/")])
            {
                var options = new ListOptions
                {
                    Prefix = Bytes(prefix),
                    Order = order,
                    Delimiter = Bytes(delimiter),
                    Limit = 7,
                };
                Assert.Equal((await AllAsync(shown, options)).Order(), (await AllAsync(client, options)).Order());
            }
        }

        static byte[] Bytes(string text) => System.Text.Encoding.UTF8.GetBytes(text);

        // A page that is not full is the last one, and the next begins after a key that was shown.
        static async Task<List<Toystore.Core.Key>> AllAsync(IToystore store, ListOptions options)
        {
            var page = Assert.IsType<ListOutcome.Page>(await store.ListAsync(options, Cancel));
            var entries = page.Entries.ToList();
            Assert.True(page.Next is null || (entries.Count == options.Limit && entries[^1] == page.Next));
            return page.Next is null ? entries : [.. entries, .. await AllAsync(store, options with { After = page.Next })];
        }
    }

    [Fact]
    public async Task Users_are_changed_over_http_and_a_change_that_is_refused_has_a_status_that_says_so()
    {
        await using var server = await GuardedServer.StartAsync();
        Assert.Equal(
            200,
            (await server.SendAsync("token", "PUT /v1/access/users/u", Json("on", $">{GuardedServer.Secret}", "+%admin"))).Status
        );
        Assert.Equal(
            """{"name":"u","flags":["on"],"secrets":[],"rules":["resetchannels","-@all","\u002B%admin"]}""",
            (await server.SendAsync("u", "GET /v1/access/me")).Text
        );
        Assert.Equal(409, (await server.SendAsync("u", "PUT /v1/access/users/v", Json("+nothing"))).Status);
        Assert.Equal(409, (await server.SendAsync("u", "PUT /v1/access/users/v", Json(">far"), ("X-Forwarded-For", "10.0.0.7"))).Status);
        foreach (
            var wrong in (string[])
                ["PUT /v1/access/users/v", "POST /v1/access/users", "GET /v1/access/may?user=u", "GET /v1/access/audit?limit=0"]
        )
        {
            Assert.Equal(400, (await server.SendAsync("u", wrong, new StringContent("""{"changes":[null]}"""))).Status);
        }

        Assert.Equal(200, (await server.SendAsync("u", "DELETE /v1/access/users/u")).Status);
        Assert.Equal(401, (await server.SendAsync("u", "GET /v1/access/me")).Status);

        static JsonContent Json(params string[] rules) => JsonContent.Create(rules);
    }

    [Theory]
    [InlineData("u", "remove")]
    [InlineData("u", "resetpass")]
    [InlineData("u", "off")]
    [InlineData("u", "end")]
    [InlineData("", "end")]
    public async Task A_browser_logs_in_at_the_form_and_its_session_ends_with_its_secret(string user, string end)
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+%reader");
        var form = await server.SendAsync(null, "GET /console/keys");
        Assert.Equal((401, true), (form.Status, form.Text.Contains("<form", StringComparison.Ordinal)));
        Assert.DoesNotContain(
            "<b>",
            (await server.SendAsync(null, "POST /console/keys", Form("\"><b>", "wrong"))).Text,
            StringComparison.Ordinal
        );
        var secret = user.Length > 0 ? GuardedServer.Secret : GuardedServer.Token;
        Assert.Equal(403, (await server.SendAsync(null, "POST /console/keys", Form(user, secret), ("Origin", "http://elsewhere"))).Status);
        var (status, _, headers) = await server.SendAsync(null, "POST /console/keys?in=a", Form(user, secret));
        var cookie = headers.GetValues("Set-Cookie").Single();
        Assert.Equal((303, "/console/keys?in=a"), (status, headers.Location!.ToString()));
        Assert.EndsWith("max-age=43200; path=/; samesite=strict; httponly", cookie, StringComparison.Ordinal);
        cookie = cookie.Split(';')[0];
        Assert.Equal(200, await StatusAsync(cookie));
        Assert.Equal(401, await StatusAsync(cookie.Replace("toystore=1", "toystore=2", StringComparison.Ordinal)));
        Assert.Equal(
            401,
            await StatusAsync(cookie[..cookie.LastIndexOf("%3A", StringComparison.Ordinal)] + (user.Length > 0 ? ":token" : ":u"))
        );
        if (end == "end")
        {
            await server.Node.ChangeUsersAsync(new UserOrder([]) { EndSessions = true }, Cancel).AsTask();
        }
        else
        {
            await server.ChangeAsync("u", end == "remove" ? null : [end]);
        }

        Assert.Equal(401, await StatusAsync(cookie));
        await server.SetAsync("u", "+%reader");
        Assert.Equal(401, await StatusAsync(cookie));

        static FormUrlEncodedContent Form(string name, string secret) => new([new("name", name), new("secret", secret)]);
        async Task<int> StatusAsync(string sent) => (await server.SendAsync(null, "GET /console/keys", null, ("Cookie", sent))).Status;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Rights_are_checked_after_the_body_of_a_write_has_arrived(bool isOfAdmin)
    {
        await using var server = await GuardedServer.StartAsync(hasToken: isOfAdmin);
        if (isOfAdmin)
        {
            await server.SetAsync("u", "+%admin");
        }

        using var client = new System.Net.Sockets.TcpClient();
        await client.ConnectAsync(server.Address.Host, server.Address.Port, Cancel);
        await using var sent = new StreamWriter(client.GetStream()) { AutoFlush = true };
        using var received = new StreamReader(client.GetStream());
        await sent.WriteAsync(
            $"PUT /v1/keys/k HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer u:{GuardedServer.Secret}\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n"
        );
        Assert.Equal(("HTTP/1.1 100 Continue", ""), (await received.ReadLineAsync(Cancel), await received.ReadLineAsync(Cancel)));
        if (isOfAdmin)
        {
            await server.ChangeAsync("u", null);
        }
        else
        {
            await server.SetAsync("first", "+%admin");
        }

        await sent.WriteAsync("v");
        Assert.Equal("HTTP/1.1 403 Forbidden", await received.ReadLineAsync(Cancel));
        Assert.IsType<ReadOutcome.NotFound>(await server.Node.GetAsync("k", cancellationToken: Cancel));
    }

    [Fact]
    public async Task A_blocking_pop_and_a_subscription_end_when_their_user_loses_access()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all ~* &*");
        using var client = new ToystoreHttpClient(ToystoreHttpOptions.Parse($"{server.Address},user=u,password={GuardedServer.Secret}"));
        var pop = client.GetQueue<string>("q").DequeueAsync(Cancel).AsTask();
        await using var messages = await client.SubscribeAsync<string>("c", Cancel);

        await server.ChangeAsync("u", null);
        await server.Node.GetQueue<string>("q").EnqueueAsync("job", Cancel);

        await Assert.ThrowsAsync<ToystoreException>(() => pop);
        await Assert.ThrowsAsync<ToystoreException>(() => messages.FirstAsync(Cancel).AsTask());
        Assert.Equal(1, await server.Node.GetQueue<string>("q").CountAsync(Cancel));
    }

    [Fact]
    public async Task The_console_needs_the_right_to_see_the_cluster()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all -info ~*");
        Assert.Equal(403, (await server.SendAsync("u", "GET /console/")).Status);
        Assert.Equal(403, (await server.SendAsync("u", "POST /console/_blazor/negotiate")).Status);
    }

    [Fact]
    public void The_console_reaches_the_store_and_the_cluster_only_through_its_visitor()
    {
        var injected = typeof(Visitor)
            .Assembly.GetTypes()
            .SelectMany(static type => type.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic))
            .Where(static property => property.IsDefined(typeof(InjectAttribute)))
            .Select(static property => property.PropertyType)
            .Where(static type => type.ToString().Contains("Toystore", StringComparison.Ordinal));
        Assert.Equal(
            [typeof(ClusterFeed), typeof(IEnumerable<ILocalCluster>), typeof(Visitor)],
            injected.Distinct().OrderBy(static type => type.Name, StringComparer.Ordinal)
        );
    }

    private static ByteArrayContent? BodyOf(string request) =>
        request switch
        {
            "POST /v1/commands" => new StringContent("""{"command":"INCRBY","key":"k","arguments":[1]}"""),
            "POST /v1/transactions" => new StringContent("""{"commands":[{"command":"INCR","key":"k"}]}"""),
            "POST /" => new FormUrlEncodedContent([new("key", "k"), new("value", "v")]),
            "POST /v1/collections/k" or "PUT /v1/collections/k" => new StringContent("""{"type":"set","elements":[{"name":"m"}]}"""),
            "DELETE /v1/collections/k" => new StringContent("""{"names":["m"]}"""),
            "POST /v1/cluster/keys" => new StringContent("""{"step":"use","key":"5f0c0b1e"}"""),
            "POST /v1/cluster/topology/force" => new StringContent("""{"epoch":"1.7"}"""),
            "POST /v1/cluster/changes" => new StringContent("""{"changes":[{"what":"leave","node":"n2"}]}"""),
            "POST /v1/access/users" => new StringContent("""{"changes":[{"name":"v","rules":[]}]}"""),
            "POST /v1/backup/snapshots" => new StringContent("""{"step":"Keep","snapshots":[]}"""),
            "POST /v1/backup/slots" => new StringContent("""{"slots":[0],"detail":"Keys","prefix":"","after":null}"""),
            "POST /v1/backup/elements" => new StringContent("""{"key":"aw==","after":null}"""),
            "POST /v1/backup/restore" => new ByteArrayContent(
                EntryCodec
                    .Pack(new RestoreBatch(Guid.AllBitsSet, default, RestoreMode.Missing, false), BackupWire.Default.RestoreBatch)
                    .ToArray()
            ),
            "PUT /v1/access/users/v" => new StringContent("[]"),
            _ => request.StartsWith("PUT", StringComparison.Ordinal) ? new ByteArrayContent([1]) : null,
        };
}
