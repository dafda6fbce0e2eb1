using Toystore.Commands;
using Toystore.Core.Access;
using Toystore.Node.Running;
using Toystore.Node.Sockets;
using Toystore.Server.Access;
using Toystore.Tests.Server.Resp;

namespace Toystore.Tests.Server.Access;

/// <summary>User rights over the Redis protocol, including attempts to get around them.</summary>
public sealed class RedisRightsTests
{
    private const string NoKey = "-NOPERM No permissions to access a key";

    [Fact]
    public async Task Every_command_and_subcommand_has_a_right_without_which_it_is_refused()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "~* &*");
        await using var client = await server.ConnectAsync("u");
        foreach (var command in server.Resp.Commands.All.Where(static command => !command.IsForStrangers))
        {
            var subcommands = command.Subcommands.Select(static each => each.Usage.Split(' ')[0]).Where(static word => word[0] != '(');
            foreach (var name in subcommands.Select(word => $"{command.Name}|{word.ToLowerInvariant()}").Append(command.Name).Distinct())
            {
                var words = name.Split('|')
                    .Concat(Enumerable.Repeat("1", 9))
                    .Take(Math.Max(Math.Abs(command.Arity), name.Split('|').Length));
                Assert.Equal(
                    $"-{(name == "exec" ? "EXECABORT Transaction discarded because of: " : "")}NOPERM User u has no permissions to run the '{name}' command",
                    await client.AskAsync(string.Join(' ', words))
                );
            }
        }

        Assert.All(StoreCommands.All.Where(static command => command.Users != CommandUsers.Nodes), static command =>
            Assert.NotNull(Rights.Find(command.Name))
        );
        Assert.All(
            server.Resp.Commands.All.Where(static command => command is { Writes: true, KeyFirst: > 0, Right.Subcommands: [] }),
            static command =>
                Assert.True(
                    command.Name == "xreadgroup" || ((command.Right.First | command.Right.Others) & KeyUse.Write) != 0,
                    command.Name
                )
        );
    }

    [Theory]
    [InlineData("GET secret", NoKey)]
    [InlineData("SET secret 1", NoKey)]
    [InlineData("SET price 1", NoKey)]
    [InlineData("SET log 1 GET", NoKey)]
    [InlineData("SET log 1", "+OK")]
    [InlineData("MGET mine secret", NoKey)]
    [InlineData("COPY secret mine", NoKey)]
    [InlineData("TOY.GET secret", NoKey)]
    [InlineData("TOY.PUT price 1", NoKey)]
    [InlineData("TOY.CONSISTENCY 1 1 GET secret", NoKey)]
    [InlineData("OBJECT ENCODING secret", NoKey)]
    [InlineData("ZUNIONSTORE mine 1 secret", NoKey)]
    [InlineData("SORT mine LIMIT 0 1 STORE secret", NoKey)]
    [InlineData("SORT mine BY nosort GET secre*", "-ERR GET option of SORT denied")]
    [InlineData("SORT mine BY nosort GET #", "[]")]
    [InlineData("FLUSHALL", "-NOPERM User u has no permissions to write all keys")]
    [InlineData("EVAL return(redis.call('get','secret')) 0", "-ERR ACL failure in script: No permissions to access a key")]
    [InlineData("EVAL_RO return(redis.call('get','secret')) 0", "-ERR ACL failure in script: No permissions to access a key")]
    [InlineData("EVAL return(redis.call('del','mine')) 0", "-ERR ACL failure in script: User u has no permissions to run the 'del'")]
    [InlineData("EVAL return(redis.call('publish','other','x')) 0", "-ERR ACL failure in script: No permissions to access a channel")]
    [InlineData("EVAL return(redis.call('sort','mine','get','s*')) 0", "-ERR GET option of SORT denied")]
    [InlineData("EVAL return(redis.call('get','price')) 0", "1")]
    [InlineData(
        "TOY.CONSISTENCY 1 1 EVAL return(redis.call('get','secret')) 0",
        "-ERR ACL failure in script: No permissions to access a key"
    )]
    [InlineData("PUBLISH other x", "-NOPERM No permissions to access a channel")]
    [InlineData("PSUBSCRIBE *", "-NOPERM No permissions to access a channel")]
    [InlineData("KEYS *", "[price]")]
    [InlineData("RANDOMKEY", "price")]
    [InlineData("DBSIZE", ":1")]
    [InlineData("SCAN 0 COUNT 2", "[0 [price]]")]
    [InlineData("CLUSTER GETKEYSINSLOT 12182 10", "[]")]
    [InlineData("CLUSTER COUNTKEYSINSLOT 12182", ":0")]
    [InlineData("ACL WHOAMI", "u")]
    public async Task A_user_can_access_only_its_own_keys_and_channels(string request, string reply)
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all -del ~mine* %R~price* %W~log* &news");
        await using var admin = await server.ConnectAsync();
        Assert.Equal("+OK", await admin.AskAsync("MSET secret 1 price 1 foo 1")); // foo is in slot 12182
        await using var client = await server.ConnectAsync("u");
        var words = request.Split(' ');
        await client.SendAsync($"*{words.Length}\r\n{string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"))}");
        Assert.StartsWith(reply, await client.ReplyAsync(), StringComparison.Ordinal);
        Assert.Equal("[1 1 1]", await admin.AskAsync("MGET secret price foo"));
    }

    [Fact]
    public async Task A_transaction_is_checked_when_it_is_queued_when_it_runs_and_in_its_scripts()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all ~a*");
        await using var client = await server.ConnectAsync("u");
        Assert.Equal(
            $"+OK; +QUEUED; {NoKey}; -EXECABORT",
            (await AskAsync(client, "MULTI; SET a 1; SET b 1; EXEC")).Split(" Transaction")[0]
        );
        Assert.Contains(
            "No permissions to access a key",
            await AskAsync(client, "MULTI; EVAL \"return redis.call('set','b','1')\" 0; EXEC"),
            StringComparison.Ordinal
        );
        Assert.Equal("+OK; +QUEUED", await AskAsync(client, "MULTI; SET a 1"));
        await server.ChangeAsync("u", ["-set"]);
        Assert.StartsWith("-EXECABORT Transaction discarded because of: NOPERM", await client.AskAsync("EXEC"), StringComparison.Ordinal);
        Assert.Equal(":0", await client.AskAsync("EXISTS a"));
    }

    [Theory]
    [InlineData("PING", null, true)]
    [InlineData("PING", "off", true)]
    [InlineData("PING", "resetpass", true)]
    [InlineData("PING", "-set", false)]
    [InlineData("SUBSCRIBE news", "resetchannels", true)]
    [InlineData("SUBSCRIBE news", "-subscribe", true)]
    [InlineData("SUBSCRIBE news", "&more", false)]
    [InlineData("BLPOP a 0", "resetkeys", true)]
    public async Task A_connection_is_closed_when_its_user_loses_the_access_that_it_depends_on(string request, string? rule, bool isClosed)
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all ~a &news");
        await using var client = await server.ConnectAsync("u");
        await client.SendAsync($"{request}\r\n");
        if (!request.StartsWith("BLPOP", StringComparison.Ordinal))
        {
            await client.ReplyAsync();
        }

        await using var admin = await server.ConnectAsync();
        await Storage.Redis.RedisServer.UntilAsync("the request has begun", async () =>
            !request.StartsWith("BLPOP", StringComparison.Ordinal)
            || (await admin.AskAsync("CLIENT LIST")).Contains("flags=b", StringComparison.Ordinal)
        );
        await server.ChangeAsync("u", rule is null ? null : [rule]);
        if (isClosed)
        {
            await client.Served.WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, TestContext.Current.CancellationToken);
        }
        else
        {
            Assert.Contains("pong", await client.AskAsync("PING"), StringComparison.OrdinalIgnoreCase);
        }
    }

    [Fact]
    public async Task A_paused_request_is_checked_against_the_rights_after_the_pause()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all ~a");
        await using var admin = await server.ConnectAsync();
        await using var client = await server.ConnectAsync("u");
        await admin.AskAsync("CLIENT PAUSE 600000 WRITE");
        await client.SendAsync("SET a 1\r\n");
        await Storage.Redis.RedisServer.UntilAsync("the request is held", async () =>
            (await admin.AskAsync("INFO clients")).Contains("blocked_clients:1", StringComparison.Ordinal)
        );
        await server.ChangeAsync("u", ["resetkeys"]);
        await admin.AskAsync("CLIENT UNPAUSE");
        Assert.Equal((NoKey, ":0"), (await client.ReplyAsync(), await admin.AskAsync("EXISTS a")));
    }

    [Fact]
    public async Task A_request_that_waits_for_its_client_to_read_is_checked_against_the_latest_rights()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all ~a");
        await server.Node.PutAsync("a", new Value(new byte[100_000]), cancellationToken: TestContext.Current.CancellationToken);
        await using var admin = await server.ConnectAsync();
        await using var client = server.Resp.Connect(unreadBytesMax: 1024);
        await client.AskAsync($"AUTH u {GuardedServer.Secret}");
        await client.SendAsync("GET a\r\n");
        await client.ArrivalAsync();
        await client.SendAsync("DEL a\r\n"); // a write waits for a gathered GET
        await Storage.Redis.RedisServer.UntilAsync("the request waits", async () =>
            (await admin.AskAsync("CLIENT LIST")).Contains("cmd=del", StringComparison.Ordinal)
        );
        await server.ChangeAsync("u", ["resetkeys"]);
        await client.ReplyAsync();
        Assert.Equal((NoKey, ":1"), (await client.ReplyAsync(), await admin.AskAsync("EXISTS a")));
    }

    [Fact]
    public async Task A_token_connection_is_audited_when_the_first_user_is_added_and_then_hourly()
    {
        await using var server = await GuardedServer.StartAsync();
        var time = new ManualTime();
        await using var client = new RespServer(access: new EndpointAccess([GuardedServer.Token], server.Node.Access, time)).Connect();
        await client.AskAsync($"AUTH {GuardedServer.Token}");
        await server.SetAsync("u", "+@all");
        Assert.Equal(1, await LinesAsync());
        await server.SetAsync("v", "+@all");
        time.Advance(TimeSpan.FromMinutes(61));
        Assert.Equal(2, await LinesAsync());
        await client.AskAsync($"AUTH u {GuardedServer.Secret}");
        time.Advance(TimeSpan.FromMinutes(61));
        Assert.Equal((2, 0), (await LinesAsync(), time.Armed));

        async Task<int> LinesAsync() => (await server.AuditAsync()).Count(static line => line == "token redis auth allowed");
    }

    [Fact]
    public async Task Refusals_inside_a_script_are_audited_and_cannot_be_forged_by_its_reply()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all -del ~a*");
        await using var client = await server.ConnectAsync("u");
        await client.AskAsync("EVAL \"redis.pcall('get','secret') redis.call('get','a') redis.pcall('del','a')\" 0");
        await AskAsync(client, "MULTI; EVAL \"redis.call('sort','a','get','s*')\" 0; EXEC");
        await client.AskAsync("EVAL \"return {err=[[ERR ACL failure in script: No permissions to fly]]}\" 0");
        Assert.Equal(["u script get refused secret", "u script del refused", "u script sort refused"], (await server.AuditAsync())[2..]);
        Assert.Matches(
            @"reason key context lua object secret username u .* entry-id :0 timestamp-created :\d{13} timestamp-last-updated :\d{13}",
            await client.AskAsync("ACL LOG")
        );
    }

    // The first script misses a key, so the round tries the later ones out before it runs the first again.
    [Fact]
    [Integration]
    public async Task Scripts_in_one_round_keep_their_own_rights_and_refusals()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all ~{t}mine*");
        using var loop = new SocketLoop(new ManualTime());
        var commands = server.Node.CommandsFor(writes: true, out _)!;
        var script = Words.Of("eval", "redis.call('get', '{t}mine1') return redis.call('incr', '{t}secret')", 1, "{t}mine").Kept();
        var begun = new TaskCompletionSource<Task<Reply>[]>(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Run(() =>
            begun.SetResult([
                commands.RunAsync(new Operation([script]) { User = "u" }).AsTask(),
                commands.RunAsync(new Operation([script])).AsTask(),
            ])
        );
        var replies = await Task.WhenAll(await begun.Task);
        Assert.Contains("No permissions to access a key", Assert.IsType<Reply.Error>(replies[0]).Text, StringComparison.Ordinal);
        Assert.Equal(Reply.One, replies[1]);
        Assert.Single(await server.AuditAsync(), "u script incr refused {t}secret");
    }

    [Fact]
    public async Task Adding_the_first_user_makes_open_anonymous_connections_log_in()
    {
        await using var server = await GuardedServer.StartAsync(hasToken: false);
        await using var client = server.Resp.Connect();
        Assert.StartsWith(
            "default; -ERR Nobody could change users",
            await AskAsync(client, "ACL WHOAMI; ACL SETUSER u on"),
            StringComparison.Ordinal
        );
        Assert.Equal(
            "+OK; -NOAUTH Authentication required.; +OK; u",
            await AskAsync(client, $"ACL SETUSER u on >{GuardedServer.Secret} +%admin; GET a; AUTH u {GuardedServer.Secret}; ACL WHOAMI")
        );
        Assert.Equal(
            "+OK; +RESET; default; +PONG",
            await AskAsync(client, "ACL SETUSER default on nopass +%reader; RESET; ACL WHOAMI; PING")
        );
    }

    [Fact]
    public async Task The_errors_name_the_way_back_to_an_open_cluster()
    {
        const string WayBack = "ACL SETUSER default on nopass +%admin";
        await using var server = await GuardedServer.StartAsync(hasToken: false);
        await using var admin = server.Resp.Connect();
        await using var other = server.Resp.Connect();
        using var http = new HttpClient { BaseAddress = server.Address };
        var status = new Uri("/v1/cluster/status", UriKind.Relative);
        var cancel = TestContext.Current.CancellationToken;
        Assert.Contains($"`{WayBack}`", await admin.AskAsync("ACL SETUSER u on"), StringComparison.Ordinal);
        await AskAsync(admin, $"ACL SETUSER u on >{GuardedServer.Secret} +%admin; AUTH u {GuardedServer.Secret}");

        using var refused = await http.GetAsync(status, cancel);
        Assert.Contains("SETUSER default on nopass", await refused.Content.ReadAsStringAsync(cancel), StringComparison.Ordinal);
        Assert.Contains($"`{WayBack}`", await admin.AskAsync("ACL DELUSER u"), StringComparison.Ordinal);

        Assert.Equal("+OK", await admin.AskAsync(WayBack));
        Assert.Equal(":1; +OK", await AskAsync(other, "ACL DELUSER u; SET a 1"));
        using var admitted = await http.GetAsync(status, cancel);
        Assert.NotEqual(refused.StatusCode, admitted.StatusCode);
    }

    [Fact]
    public async Task The_token_keeps_all_rights_when_the_default_user_is_disabled()
    {
        await using var server = await GuardedServer.StartAsync();
        await using var client = await server.ConnectAsync();
        Assert.Equal(
            "+OK; +OK; token; +OK",
            await AskAsync(client, $"ACL SETUSER default off -@all; AUTH default {GuardedServer.Token}; ACL WHOAMI; SET a 1")
        );
    }

    [Fact]
    public async Task Without_TLS_a_password_can_be_set_only_locally_and_it_is_never_logged()
    {
        await using var server = await GuardedServer.StartAsync();
        await using var far = await server.ConnectAsync(from: "10.0.0.7");
        Assert.StartsWith(
            "-ERR Passwords are only accepted over TLS",
            await far.AskAsync("ACL SETUSER u on >hunter2"),
            StringComparison.Ordinal
        );
        await using var near = await server.ConnectAsync();
        await AskAsync(near, "ACL SETUSER u on >hunter2 +@all; ACL SETUSER u hunter2; AUTH hunter2 u");
        Assert.StartsWith("[user u on sanitize-payload $pbkdf2-sha256$600000$", await near.AskAsync("ACL LIST"), StringComparison.Ordinal);
        Assert.Equal("+OK", await far.AskAsync("AUTH u hunter2"));
        var logs = await AskAsync(near, "SLOWLOG GET; ACL LOG") + string.Concat(await server.AuditAsync());
        Assert.Contains("? redis auth refused", logs, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", logs, StringComparison.Ordinal);
        Assert.DoesNotContain("pbkdf2", logs, StringComparison.Ordinal);
        Assert.StartsWith("+OK; -WRONGPASS", await AskAsync(near, "ACL SETUSER u <hunter2; AUTH u hunter2"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_slow_log_shows_a_user_with_some_keys_only_its_own_requests()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all ~a");
        await using var admin = await server.ConnectAsync();
        await using var client = await server.ConnectAsync("u");
        await InsightRightsTests.RunSlowScriptAsync(admin, "secret");
        Assert.Contains("secret", await admin.AskAsync("SLOWLOG GET"), StringComparison.Ordinal);
        Assert.DoesNotContain("secret", await client.AskAsync("SLOWLOG GET"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_audit_log_has_changes_refusals_and_the_use_of_named_keys_over_every_protocol()
    {
        await using var server = await GuardedServer.StartAsync(static node => node.Audit.Data = "read=cards/,write=orders/");
        await server.SetAsync("u", "+%writer ~cards/* ~orders/*");
        await using var client = await server.ConnectAsync("u");
        await AskAsync(
            client,
            "SET orders/1 VALUE; GET orders/1; SET cards/1 VALUE; GET cards/1; GET other; MULTI; DEL orders/2; EXEC; FLUSHALL"
        );
        await server.SendAsync("u", "GET /v1/keys/cards/2");
        await server.SendAsync("u", "GET /v1/keys?prefix=cards/", null, ("User-Agent", "toystore-export"));
        await server.SendAsync("token", "POST /v1/cluster/repair");
        await using var admin = await server.ConnectAsync();
        await admin.AskAsync("FLUSHALL");
        Assert.Equal(
            [
                "application node acl|setuser ordered user u on ~cards/* ~orders/* resetchannels -@all +%writer, with a secret",
                "application node acl|setuser done user u on ~cards/* ~orders/* resetchannels -@all +%writer, with a secret",
                "u redis set allowed orders/1",
                "u redis get allowed cards/1",
                "u redis get refused other",
                "u redis del allowed orders/2",
                "u redis flushall refused",
                "u http get allowed cards/2",
                "u http scan allowed cards/ export",
                "token http auth allowed",
                "token http toy|cluster ordered repair",
                "token http toy|cluster done repair",
                "token redis auth allowed",
                "token redis flushall ordered",
            ],
            await server.AuditAsync()
        );
    }

    [Fact]
    public async Task An_unwritable_strict_audit_log_blocks_all_changes_except_removing_users()
    {
        await using var server = await GuardedServer.StartAsync(static node => node.Audit.Strict = true);
        await server.SetAsync("u", "+@all");
        await server.AuditAsync();
        Directory.Move(Path.Combine(server.Folder, "audit"), Path.Combine(server.Folder, "aside"));
        await File.WriteAllTextAsync(Path.Combine(server.Folder, "audit"), "", TestContext.Current.CancellationToken);
        await using var admin = await server.ConnectAsync();
        Assert.StartsWith("-ERR The audit log cannot be written", await admin.AskAsync("ACL SETUSER v on"), StringComparison.Ordinal);
        Assert.Equal(503, (await server.SendAsync("token", "POST /v1/node/drain")).Status);
        Assert.Equal(":1", await admin.AskAsync("ACL DELUSER u"));
    }

    private static async Task<string> AskAsync(RespClient client, string requests)
    {
        var replies = new List<string>();
        foreach (var request in requests.Split("; "))
        {
            replies.Add(await client.AskAsync(request));
        }

        return string.Join("; ", replies);
    }
}
