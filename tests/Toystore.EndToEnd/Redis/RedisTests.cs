using System.Globalization;
using StackExchange.Redis;
using Toystore.Client;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Redis;

/// <summary>The door for Redis clients, next to a real Redis and with the clients that people have.</summary>
public sealed class RedisTests : RealProcessTests
{
    [Fact]
    public async Task HTTP_requests_are_not_run_as_commands_and_a_half_closed_client_gets_all_replies()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { N = 1, Durability = "os" });
        using var browser = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        browser.Send("POST / HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\nSET page evil\r\n");
        Assert.Equal("", browser.Reply());

        using var script = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        script.Send(string.Concat(Enumerable.Range(0, 2000).Select(i => $"SET key{i} {i}\r\nGET key{i}\r\n")) + "EXISTS page\r\n");
        script.EndSending();
        Assert.All(Enumerable.Range(0, 2000), i =>
            Assert.Equal(("+OK\r\n", $"${$"{i}".Length}\r\n{i}\r\n"), (script.Reply(), script.Reply()))
        );
        Assert.Equal(":0\r\n", script.Reply());

        // A node stops with a client connected that says nothing.
        using var idle = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        Assert.Equal("+PONG\r\n", idle.Ask("PING"));
        await cluster[1].StopAsync(Cancel);
        Assert.Equal("", idle.Reply());
    }

    // The same by both doors: who asks, who is closed, and what is answered.
    [Fact]
    public async Task CLIENT_REPLY_KILL_and_PAUSE_behave_as_in_Redis()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { N = 1, Durability = "os" });
        var answers = new List<string>();
        foreach (var door in (int[])[await StartRedisAsync(), cluster[1].RedisPort])
        {
            using var one = await RawRedis.ConnectAsync(door, Cancel);
            using var other = await RawRedis.ConnectAsync(door, Cancel);
            var said = new List<string> { other.Ask("CLIENT", "SETNAME", "other") };
            one.Send("CLIENT REPLY SKIP\r\nSET a 1\r\nCLIENT REPLY OFF\r\nSET a 2\r\nPING\r\nCLIENT REPLY ON\r\nGET a\r\n");
            said.AddRange([one.Reply(), one.Reply()]);
            said.AddRange([
                one.Ask("CLIENT", "KILL", "1.2.3.4:5"),
                one.Ask("CLIENT", "KILL", "ID", "x"),
                one.Ask("CLIENT", "KILL", "TYPE", "what"),
                one.Ask("CLIENT", "KILL", "ID", "99999"),
                one.Ask("CLIENT", "KILL", "SKIPME", "maybe"),
            ]);
            said.AddRange([
                one.Ask("CLIENT", "PAUSE", "x"),
                one.Ask("CLIENT", "PAUSE", "100000", "WRITE"),
                one.Ask("GET", "a"),
                one.Ask("CLIENT", "UNPAUSE"),
                one.Ask("SET", "a", "3"),
            ]);
            one.Send("CLIENT PAUSE 100000 WRITE\r\nSET a 4\r\n");
            said.AddRange([one.Reply(), other.Ask("GET", "a"), other.Ask("CLIENT", "UNPAUSE"), one.Reply(), other.Ask("GET", "a")]);
            said.AddRange([
                one.Ask("SLOWLOG", "GET", "-2"),
                one.Ask("SLOWLOG", "RESET"),
                one.Ask("SLOWLOG", "GET", "5"),
                one.Ask("CLIENT", "GETREDIR"),
            ]);
            var number = other.Ask("CLIENT", "ID").Trim(':', '\r', '\n');
            said.AddRange([
                one.Ask("CLIENT", "KILL", "ID", number),
                other.Reply(),
                one.Ask("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "no"),
                one.Reply(),
            ]);
            answers.Add(string.Join("\n", said));
        }

        Assert.Equal(answers[0], answers[1]);
    }

    [Fact]
    public async Task StackExchange_Redis_drives_a_cluster_and_no_increment_is_lost()
    {
        const int Clients = 24;
        const int Each = 100;
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os", IsRedisCluster = true });

        // By default, the client would look for a new master only once a minute.
        var options =
            string.Join(',', cluster.Nodes.Select(node => node.RedisAddress))
            + ",syncTimeout=60000,asyncTimeout=60000,configCheckSeconds=3";
        await using var redis = await ConnectionMultiplexer.ConnectAsync(options);
        var database = redis.GetDatabase();
        Assert.Equal(ServerType.Cluster, redis.GetServer(cluster[1].RedisAddress).ServerType);

        await Task.WhenAll(Enumerable.Range(0, 300).Select(i => database.StringSetAsync($"key{i}", $"value{i}", TimeSpan.FromHours(1))));
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 300).Select(async i => (i, await database.StringGetAsync($"key{i}")))), found =>
            Assert.Equal($"value{found.i}", found.Item2)
        );
        Assert.InRange((await database.KeyTimeToLiveAsync("key7"))!.Value, TimeSpan.FromMinutes(50), TimeSpan.FromHours(1));
        await Polling.UntilAsync(
            "all nodes name the same master, also those that suspected another one while it started",
            async () =>
                await redis.ConfigureAsync()
                && redis.GetServers().Where(server => !server.IsReplica).Sum(server => server.Keys(pattern: "key*").Count()) == 300,
            Cancel
        );

        // Each client on a connection of its own, to a node of its own: all nodes at once.
        await Task.WhenAll(
            Enumerable
                .Range(0, Clients)
                .Select(async client =>
                {
                    using var connection = await RawRedis.ConnectAsync(cluster.Nodes[client % 3].RedisPort, Cancel);
                    await Task.Run(
                        () =>
                            Assert.All(Enumerable.Range(0, Each), _ =>
                                Assert.StartsWith(":", connection.Ask("INCR", "counter"), StringComparison.Ordinal)
                            ),
                        Cancel
                    );
                })
        );
        Assert.Equal(Clients * Each, (int)await database.StringGetAsync("counter"));

        // One that does not ask for the cluster has all commands of several keys. Both go on when a node dies that they use.
        await using var plain = await ConnectionMultiplexer.ConnectAsync(options + ",$CLUSTER=");
        RedisKey[] keys = [.. Enumerable.Range(0, 300).Select(i => $"key{i}")];
        Assert.Equal(300, await plain.GetDatabase().KeyExistsAsync(keys));
        Assert.All(await plain.GetDatabase().StringGetAsync(keys), value => Assert.StartsWith("value", value, StringComparison.Ordinal));
        foreach (var client in (IDatabase[])[database, plain.GetDatabase()])
        {
            var node = cluster.Nodes.Single(node => node.RedisAddress == $"{client.IdentifyEndpoint("key0")}");
            await node.KillAsync();
            await Polling.UntilAsync(
                "the client goes on",
                async () =>
                {
                    try
                    {
                        // The client keeps a request for the dead node for all of its timeout, which is a minute here.
                        return await client.StringSetAsync("key0", "after").WaitAsync(TimeSpan.FromSeconds(2), Cancel)
                            && await client.StringGetAsync("key0") == "after";
                    }
                    catch (Exception problem) when (problem is RedisException or TimeoutException)
                    {
                        return false; // it was under way, or the client has not noticed yet
                    }
                },
                Cancel
            );
            await node.StartAsync(Cancel);
        }

        Assert.Equal(300, await plain.GetDatabase().KeyDeleteAsync(keys));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [FullCheck]
    public async Task Ioredis_node_redis_and_redis_py_drive_a_cluster_notice_nothing_while_it_grows_and_go_on_when_their_node_dies(
        bool isStandalone
    )
    {
        var python = await Start(Machine.RequireProgram("/usr/bin/python3"), ["-c", "import redis"]).EndAsync(Cancel);
        Machine.Require(python.ExitCode == 0, "This test needs Python's redis. ./check rest installs it, or prints the command that does.");
        var folder = Directory.CreateDirectory(Path.Combine(Root, "clients")).FullName;
        foreach (var file in Directory.EnumerateFiles(Path.Combine(AppContext.BaseDirectory, "Redis", "clients")))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        }

        await RunAsync("npm", ["install", "--prefix", folder, "--no-audit", "--no-fund"]);
        var cluster = await StartClusterAsync(
            new ClusterShape(3)
            {
                Durability = "os",
                IsStandalone = isStandalone,
                IsRedisCluster = !isStandalone,
            }
        );
        var clients = Start("node", [Path.Combine(folder, "drive.js"), .. cluster.Nodes.Select(node => $"{node.RedisPort}")]);
        await Polling.UntilAsync(
            "both clients have done everything once",
            () => clients.Text.Contains("ready", StringComparison.Ordinal) || !clients.IsRunning,
            Cancel
        );

        var joining = cluster.NewNode(cluster[1], isNamed: true);
        await joining.StartAsync(Cancel);
        using var client = new ToystoreHttpClient(new ToystoreHttpOptions { Nodes = [cluster[1].Http] });
        await Polling.UntilAsync(
            "the new node has its share",
            async () =>
                await client.MovesAsync(Cancel) is { Settled: true }
                && (await client.StatusAsync(Cancel)).Members is { Count: 4 } members
                && members.All(member => member.Slots > 0),
            Cancel
        );
        clients.Terminate();
        Assert.Matches("[1-9][0-9]+ done", (await clients.EndAsync(Cancel)).Expect(0).Output);

        string[] ports = [.. cluster.Nodes.Select(node => $"{node.RedisPort}")];
        RunningProcess[] survivors =
        [
            Start("node", [Path.Combine(folder, "survive.js"), .. ports]),
            Start("/usr/bin/python3", [Path.Combine(folder, "survive.py"), .. ports]),
        ];
        await CountedAsync(joining, survivors, [0, 0, 0]);
        using (var connection = await RawRedis.ConnectAsync(joining.RedisPort, Cancel))
        {
            var master = connection
                .Ask("CLUSTER", "SLOTS")
                .Split("\r\n")
                .First(line => line.Length > 4 && line[0] == ':' && line != ":16383")[1..];
            await cluster.Nodes.Append(joining).Single(node => $"{node.RedisPort}" == master).KillAsync();
        }

        var alive = cluster.Nodes.Append(joining).First(node => node.Process.IsRunning);
        await CountedAsync(alive, survivors, await CountedAsync(alive, survivors, [0, 0, 0]));
        foreach (var survivor in survivors)
        {
            survivor.Terminate();
            (await survivor.EndAsync(Cancel)).Expect(0);
        }
    }

    [Fact]
    public async Task Redis_cli_and_redis_benchmark_drive_a_cluster()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os", IsRedisCluster = true });
        string[] door = ["-h", "127.0.0.1", "-p", $"{cluster[1].RedisPort}"];
        Assert.Equal("OK\n", (await RunAsync("redis-cli", [.. door, "-c", "set", "greeting", "hello"])).Output);
        Assert.Equal("hello\n", (await RunAsync("redis-cli", [.. door, "-c", "get", "greeting"])).Output);
        Assert.Contains(
            "[OK]",
            (await RunAsync("redis-cli", ["--cluster", "check", cluster[2].RedisAddress])).Output,
            StringComparison.Ordinal
        );
        foreach (
            var more in (string[][])
                [
                    [],
                    ["--cluster"],
                    ["-P", "16"],
                ]
        )
        {
            var report = await RunAsync("redis-benchmark", [.. door, .. more, "-t", "set,get,incr", "-n", "2000", "-r", "100", "-q"]);
            Assert.DoesNotContain("rror", report.Output + report.Error, StringComparison.Ordinal);
            Assert.Equal(3, report.Output.Split("requests per second").Length - 1);
        }
    }

    // Until every client has counted on by a hundred; returns how far they are.
    private static async Task<int[]> CountedAsync(RealNode node, RunningProcess[] clients, int[] before)
    {
        var counts = before;
        using var connection = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
        await Polling.UntilAsync(
            "every client has counted on",
            () =>
            {
                Assert.All(clients, client => Assert.True(client.IsRunning, client.Text));
                counts =
                [
                    .. ((string[])["ioredis", "node-redis", "redis-py"]).Select(name =>
                        connection.Ask("GET", $"count:{name}") is ['$', not '-', ..] and var reply
                            ? int.Parse(reply.Split("\r\n")[1], CultureInfo.InvariantCulture)
                            : 0
                    ),
                ];
                return counts.Zip(before).All(pair => pair.First >= pair.Second + 100);
            },
            Cancel
        );
        return counts;
    }

    private async Task<CommandResult> RunAsync(string program, string[] words) => (await Start(program, words).EndAsync(Cancel)).Expect(0);

    private RunningProcess Start(string program, string[] words) => Keep(RunningProcess.Start(program, words));
}
