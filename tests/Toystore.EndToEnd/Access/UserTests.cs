using System.Net;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using StackExchange.Redis;
using Toystore.Client;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Access;

/// <summary>Users on real nodes: beside a real Redis, and on a cluster that an earlier release has founded with one token.</summary>
public sealed partial class UserTests : RealProcessTests
{
    private const string Token = "the-token-of-the-first-day";

    // The keys of these depend on their arguments. All other commands get words by chance.
    private static readonly string[] Requests = """
        SET k v; SET k v GET; SET k v NX EX 5; BITFIELD k GET u8 0; BITFIELD k GET u8 0 SET u8 0 1; BITFIELD k INCRBY u8 0 1; SORT k
        SORT k STORE k; SORT k LIMIT 0 1 STORE k; GEORADIUS k 0 0 1 m; GEORADIUS k 0 0 1 m STORE k; GEORADIUSBYMEMBER k v 1 m STOREDIST k
        XREAD STREAMS k k 0 0; XREAD COUNT 1 STREAMS k 0; XREADGROUP GROUP v v STREAMS k >; EVAL v 2 k k v; EVALSHA v 1 k k; EVAL_RO v 1 k
        EVALSHA_RO v 2 k k; ZUNIONSTORE k 2 k k; ZINTERSTORE k 1 k WEIGHTS 1; ZDIFFSTORE k 2 k k; ZUNION 2 k k; ZINTER 1 k; ZDIFF 2 k k
        ZINTERCARD 2 k k; SINTERCARD 2 k k; LMPOP 2 k k LEFT; BLMPOP 0 1 k LEFT; ZMPOP 2 k k MIN; BZMPOP 0 2 k k MIN; BITOP AND k k k
        MSET k v k v; BLPOP k k 0; SELECT 0; SELECT 1; CLIENT LIST; CLIENT ID; CLIENT KILL v; CONFIG GET v; ACL WHOAMI; ACL SETUSER v
        OBJECT ENCODING k; MEMORY USAGE k; XINFO STREAM k; XGROUP CREATE k v $; XGROUP DESTROY k v; SCRIPT LOAD v; CLUSTER SLOTS
        PUBSUB CHANNELS; SLOWLOG GET; COMMAND COUNT; PSUBSCRIBE k; PSUBSCRIBE a* b?
        """.Split([';', '\n'], StringSplitOptions.TrimEntries);

    private static readonly string[] Keys = ["a", "a1", "b", "b1", "b22", "c*"];

    [Fact]
    public async Task Random_rules_allow_what_they_allow_in_redis()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { N = 1, Durability = "os" });
        var ports = (Redis: await StartRedisAsync(), Toystore: cluster[1].RedisPort);
        using var redis = await RawRedis.ConnectAsync(ports.Redis, Cancel);
        using var toystore = await RawRedis.ConnectAsync(ports.Toystore, Cancel);
        Assert.Equal("+OK\r\n", toystore.Ask("ACL", "SETUSER", "default", "on", "nopass", "+%admin"));
        var categories = Words(redis.Ask("ACL", "CAT")).Except(["array"]).ToArray(); // a type of Redis 8.8
        Assert.Equal(categories.Order(), Words(toystore.Ask("ACL", "CAT")).Order());
        var ours = categories.SelectMany(category => Words(toystore.Ask("ACL", "CAT", category))).ToHashSet();
        var shared = categories
            .SelectMany(category => Words(redis.Ask("ACL", "CAT", category)))
            .Where(ours.Contains)
            .Distinct()
            .Order()
            .ToArray();
        Assert.True(shared.Length > 300);
        Assert.All(categories, category =>
            Assert.Equal(
                Words(redis.Ask("ACL", "CAT", category)).Intersect(shared).Order(),
                Words(toystore.Ask("ACL", "CAT", category)).Intersect(shared).Order()
            )
        );

        var simple = shared
            .Where(name => !name.Contains('|') && !shared.Any(other => other.StartsWith($"{name}|", StringComparison.Ordinal)))
            .Except(["set", "bitfield"])
            .Select(name => (Name: name, Info: redis.Ask("COMMAND", "INFO", name)))
            .Where(static command => !command.Info.Contains("movablekeys", StringComparison.Ordinal))
            .Select(static command => (command.Name, Arity: int.Parse(command.Info.Split("\r\n")[4][1..], null)))
            .ToArray();
        await RedisComparison.RunAsync(ports, 2, Draw(new Random(1), categories, shared, simple), static (_, reply) => reply, Cancel);
    }

    [Fact]
    public async Task Users_refusals_and_settings_are_shown_as_in_redis()
    {
        var requests = """
            ACL SETUSER default on nopass ~* &* +@all; ACL SETUSER u reset on nopass ~a* &n* +@all -del -exec +acl|log -acl (%R~r +get)
            ACL LIST; ACL GETUSER u; CONFIG SET maxmemory 0mb MAXMEMORY-POLICY NoEviction; CONFIG SET timeout; CONFIG SET timeout 0 save
            CONFIG SET timeout 0 timeout 0; CONFIG GET MAXMEMORY; CONFIG GET MAXMEMOR?; CONFIG GET; CLIENT NO-TOUCH x; COMMAND INFO x
            COMMAND GETKEYS EVAL x 0; AUTH u x; GET b; DEL a; PFMERGE b; PUBLISH x y; PSUBSCRIBE *; SORT a BY x*; MULTI; EXEC; GET a
            EVAL redis.call('get','b') 0; EVAL redis.call('del','a') 0; EVAL redis.call('publish','x','y') 0
            """.Split([';', '\n'], StringSplitOptions.TrimEntries);
        var cluster = await StartClusterAsync(new ClusterShape(1) { N = 1, Durability = "os" });
        var ports = (await StartRedisAsync(), cluster[1].RedisPort);
        foreach (var version in (int[])[2, 3])
        {
            await RedisComparison.RunAsync(
                ports,
                version,
                requests.Select(static request => request.Split(' ')),
                static (_, reply) => reply,
                Cancel
            );
        }
    }

    [Fact]
    public async Task A_cluster_goes_from_one_token_to_users_with_nobody_locked_out_and_nobody_let_in()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3) { Token = Token, Durability = "os" });
        using var shop = new Visitors(cluster) { Allowed = Token };
        using var http = new HttpClient();
        var visiting = shop.RunAsync();
        await shop.UntilVisitedAsync(visiting);

        // Users, and clients that change over. The audit log shows who still comes with the token.
        var admin = (await UserAsync(cluster[1], "add", "ada", "--role", "admin")).Expect(0).Output.Trim();
        var secret = (await UserAsync(cluster[2], "add", "shop", "--role", "writer", "--keys", "shop:*")).Expect(0).Output.Trim();
        foreach (var node in cluster.Nodes)
        {
            await Polling.UntilAsync(
                $"{node.Id} knows shop",
                async () => await AskAsync(http, node, "/v1/access/me", $"shop:{secret}") == HttpStatusCode.OK,
                Cancel
            );
        }

        shop.Allowed = $"shop:{secret}";
        Assert.Contains(
            " token 127.0.0.1:",
            (await RunAsync(cluster[3], "audit", "--user", "token", "--last", "7d")).Expect(0).Output,
            StringComparison.Ordinal
        );

        // No token any more.
        await RestartAsync(cluster, static node => node.Token = null);
        shop.Refused = Token;
        await shop.UntilVisitedAsync(visiting);
        shop.Dispose();
        await visiting;

        // A program with its own library, a script that runs at another node, and the end of its user.
        await using var connection = await ConnectionMultiplexer.ConnectAsync(
            $"{cluster[1].RedisAddress},user=shop,password={secret},syncTimeout=60000,asyncTimeout=60000"
        );
        var database = connection.GetDatabase();
        foreach (var key in (string[])["shop:1", "shop:2", "shop:3", "shop:4", "shop:5", "shop:6"])
        {
            Assert.True(await database.LockTakeAsync(key, "me", TimeSpan.FromMinutes(5)));
            var refusal = await Assert.ThrowsAsync<RedisServerException>(() =>
                database.ScriptEvaluateAsync($"return redis.call('get', '{{{key}}}other')", [key])
            );
            Assert.Contains("No permissions to access a key", refusal.Message, StringComparison.Ordinal);
        }

        using var open = await RawRedis.ConnectAsync(cluster[3].RedisPort, Cancel);
        Assert.Equal("+OK\r\n", open.Ask("AUTH", "shop", secret));
        using var operators = new ToystoreHttpClient(
            new ToystoreHttpOptions
            {
                Nodes = [cluster[2].Http],
                User = "ada",
                Secret = admin,
                ListTimeout = Polling.Limit,
            }
        );
        Assert.Empty((await operators.UsersAsync(Cancel)).TakeTokens);
        Assert.True((await operators.ChangeUsersAsync(new UserOrder([new UserChange("shop", null)]), Cancel)).Done);
        Assert.Equal("", open.Reply());

        // Alone, right after a crash, and at an address that others reach.
        await cluster.KillAllAsync();
        var alone = Keep(
            RunningProcess.Toystore(cluster[2].ServeWords("--data", cluster[2].DataDirectory, "--http", $"0.0.0.0:{cluster[2].HttpPort}"))
        );
        await Polling.UntilAsync(
            "n2 knows ada",
            async () =>
                alone.IsRunning
                    ? await AskAsync(http, cluster[2], "/v1/access/me", $"ada:{admin}") == HttpStatusCode.OK
                    : throw new InvalidOperationException(alone.Text),
            Cancel
        );
        Assert.Equal(HttpStatusCode.Unauthorized, await AskAsync(http, cluster[2], "/v1/access/me", $"shop:{secret}"));
        Assert.Equal(HttpStatusCode.Unauthorized, await AskAsync(http, cluster[2], "/v1/access/me", null));
    }

    private static string[] Words(string reply) => [.. Word().Matches(reply).Select(static match => match.Groups[1].Value)];

    private static IEnumerable<string[]> Draw(Random random, string[] categories, string[] rights, (string Name, int Arity)[] simple)
    {
        var kinds = new Dictionary<string, string[]> { ["k"] = Keys, ["v"] = ["v", .. Keys] };
        for (var round = 0; round < 150; round++)
        {
            yield return
            [
                "ACL",
                "SETUSER",
                "u",
                .. round % 3 == 0 ? (string[])["reset", Pick("+@all", "+@slow", "-@all")] : [],
                .. Rules(depth: 0),
            ];
            for (var asked = 0; asked < 120; asked++)
            {
                var (name, arity) = Pick(simple);
                var words = Math.Abs(arity) - 1 + (arity < 0 ? 2 * random.Next(2) : 0);
                yield return
                [
                    "ACL",
                    "DRYRUN",
                    "u",
                    .. random.Next(3) == 0 ? Request(Pick(Requests)) : [name, .. random.GetItems(Keys, words)],
                ];
            }
        }

        T Pick<T>(params T[] among) => among[random.Next(among.Length)];

        // A word too many or too few makes a subcommand, XREAD, BITFIELD and a number of keys invalid, which DRYRUN does not notice.
        string[] Request(string pattern) =>
            pattern.StartsWith("XREAD", StringComparison.Ordinal)
            || pattern.StartsWith("BITFIELD", StringComparison.Ordinal)
            || pattern.Contains(" 1 k", StringComparison.Ordinal)
            || pattern.Contains(" 2 k", StringComparison.Ordinal)
            || rights.Any(right => right.StartsWith($"{pattern.Split(' ')[0]}|", StringComparison.OrdinalIgnoreCase))
                ? [.. pattern.Split(' ').Select(word => kinds.TryGetValue(word, out var values) ? Pick(values) : word)]
                : RedisComparison.Draw(random, pattern, kinds);

        IEnumerable<string> Rules(int depth) =>
            Enumerable
                .Range(0, random.Next(1, 7))
                .SelectMany(_ =>
                    random.Next(20) switch
                    {
                        < 6 => [Pick("~", "%R~", "%W~", "%RW~") + Pick("a", "a*", "b?", "b*", "[ac]*", "c\\*", "*1")],
                        < 8 => [Pick("&a", "&a*", "&b?", "&b*")],
                        < 12 => [Pick("+@", "+@", "-@") + Pick(categories)],
                        < 15 => [Pick("+", "-") + Pick(rights)],
                        < 17 when depth == 0 => $"({string.Join(' ', [Pick("+@all", "+@write", "+@read"), .. Rules(depth + 1)])})".Split(
                            ' '
                        ),
                        17 =>
                        [
                            Pick("+select|0", "+client", "-client|kill", "+get|a", "-get", "+xgroup|create", "-xgroup", "+nothing", "%X~a"),
                        ],
                        _ => (string[])
                            [Pick("allkeys", "resetkeys", "allchannels", "resetchannels", "allcommands", "clearselectors", "%R~*", "on")],
                    }
                );
    }

    private static async Task RestartAsync(RealCluster cluster, Action<RealNode> change)
    {
        foreach (var node in cluster.Nodes)
        {
            await node.StopAsync(Cancel);
            change(node);
            await node.StartAsync(Cancel);
        }
    }

    private static Task<CommandResult> UserAsync(RealNode node, params string[] words) => RunAsync(node, ["user", .. words]);

    private static async Task<CommandResult> RunAsync(RealNode node, params string[] words)
    {
        await using var command = RunningProcess.Toystore([], [.. words, "--node", node.HttpAddress, "--timeout", "60s"], Token);
        return await command.EndAsync(Cancel);
    }

    // Null if the node does not answer.
    private static async Task<HttpStatusCode?> AskAsync(HttpClient http, RealNode node, string path, string? credential)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(node.Http, path));
        request.Headers.Authorization = credential is null ? null : new AuthenticationHeaderValue("Bearer", credential);
        try
        {
            using var response = await http.SendAsync(request, Cancel);
            return response.StatusCode;
        }
        catch (Exception problem) when (problem is HttpRequestException or System.Net.Sockets.SocketException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"\$\d+\r\n([^\r]*)")]
    private static partial Regex Word();

    // Asks every node in turn with a credential that has to get in, and with two that must not.
    private sealed class Visitors(RealCluster cluster) : IDisposable
    {
        private volatile bool _isOver;
        private int _rounds;

        public required string Allowed { get; set; }

        public string Refused { get; set; } = "shop:" + new string('0', 64);

        public async Task RunAsync()
        {
            using var http = new HttpClient();
            for (; !_isOver; Interlocked.Increment(ref _rounds))
            {
                foreach (var node in cluster.Nodes)
                {
                    Assert.False(
                        await AskAsync(http, node, "/v1/keys/shop:1", Allowed) is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden,
                        node.Id
                    );
                    foreach (var wrong in (string?[])[null, Refused])
                    {
                        Assert.True(await AskAsync(http, node, "/v1/keys/shop:1", wrong) is null or HttpStatusCode.Unauthorized, node.Id);
                    }
                }

                await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System, Cancel);
            }
        }

        // Ends early if a visit has failed.
        public Task UntilVisitedAsync(Task visiting)
        {
            var before = Volatile.Read(ref _rounds);
            return Polling.UntilAsync(
                "all nodes were asked",
                () => visiting.IsCompleted || Volatile.Read(ref _rounds) > before + 1,
                Cancel
            );
        }

        public void Dispose() => _isOver = true;
    }
}
