using Toystore.Cli;
using Toystore.Tests.Server.Access;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Cli.Moving;

/// <summary>Moves between a node in this process and a real redis-server.</summary>
[Integration]
public sealed class RunningRedisTests : IAsyncLifetime
{
    private readonly TestTerminal _terminal = new() { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };
    private readonly RedisServer _redis = new();
    private readonly Uri _address = BrokenNode.Nobody();
    private GuardedServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _server = await GuardedServer.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _redis.DisposeAsync();
        _terminal.Dispose();
    }

    [Fact]
    public async Task A_second_import_stops_until_it_is_told_to_keep_or_delete_what_the_source_lacks()
    {
        await StartRedisAsync();
        await _server.Node.SetAsync("other", "not under the prefix", cancellationToken: Cancel);
        await _redis.AskAsync("MSET", "price", "3", "session", "ann");
        await _redis.AskAsync("RPUSH", "jobs", "charge");
        await _redis.AskAsync("MOVE", "jobs", "5");
        await RunAsync("import REDIS --prefix shop:");
        await _redis.AskAsync("FLUSHALL");
        await _redis.AskAsync("SET", "price", "4");

        await RunAsync("import REDIS --prefix shop:", ExitCode.Failed);
        Assert.Contains("2 keys that the source lacks: shop:session, shop:jobs (database 5)", _terminal.Error, StringComparison.Ordinal);
        Assert.Equal("3", await _server.Node.GetStringAsync("shop:price", Cancel));

        await RunAsync("import REDIS --prefix shop: --keep-extra");
        Assert.Equal("4", await _server.Node.GetStringAsync("shop:price", Cancel));
        Assert.Equal(["other", "shop:price", "shop:session"], await KeysAsync(0));

        await RunAsync("import REDIS --prefix shop: --db 0 --delete-extra");
        Assert.Equal(["other", "shop:price"], await KeysAsync(0));
        Assert.Equal(["shop:jobs"], await KeysAsync(5));

        await RunAsync("import REDIS --prefix shop: --delete-extra");
        Assert.Empty(await KeysAsync(5));
    }

    [Fact]
    public async Task Nothing_is_deleted_for_a_source_that_hides_a_key_or_a_database()
    {
        await StartRedisAsync();
        await _server.Node.SetAsync("hidden", "v", cancellationToken: Cancel);
        await _server.Node.InDatabase(3).SetAsync("k", "v", cancellationToken: Cancel);
        await _redis.AskAsync("ACL", "SETUSER", "narrow", "on", ">secret", "~shop:*", "+@all");
        await _redis.AskAsync("ACL", "SETUSER", "settled", "on", ">secret", "~*", "+@all", "-select");
        foreach (var user in (string[])["narrow", "settled"])
        {
            await RunAsync($"import redis://{user}:secret@{_address.Authority} --delete-extra", ExitCode.Failed);
        }

        Assert.Equal(["hidden"], await KeysAsync(0));
        Assert.Equal(["k"], await KeysAsync(3));
    }

    [Fact]
    public async Task A_queue_of_the_source_needs_its_fate_before_anything_is_deleted()
    {
        await StartRedisAsync();
        var queue = _server.Node.GetWorkQueue<string>("shipping");
        await queue.EnqueueAsync("old", cancellationToken: Cancel);
        await RunAsync("export --to REDIS");
        await queue.EnqueueAsync("new", cancellationToken: Cancel);
        await _server.Node.GetWorkQueue<string>("extra").EnqueueAsync("job", cancellationToken: Cancel);
        var keys = await KeysAsync(0);

        await RunAsync("import REDIS --delete-extra", ExitCode.Failed);
        Assert.Equal(keys, await KeysAsync(0));

        await RunAsync("import REDIS --delete-extra --queues replace");
        Assert.Equal(keys.Where(static key => key.Contains("shipping", StringComparison.Ordinal)), await KeysAsync(0));
        Assert.Equal(1, (await queue.GetCountsAsync(Cancel)).Ready);
    }

    [Fact]
    public async Task An_export_leaves_nothing_in_Redis_without_its_expiry()
    {
        await StartRedisAsync();
        await _server.Node.CallAsync("HSETEX", ["fields", "EX", 1000, "FIELDS", 1, "code", "1234"], Cancel);
        await _server.Node.CallAsync("SADD", ["set", "a"], Cancel);
        await _server.Node.ExpireAsync("set", TimeSpan.FromHours(1), Cancel);

        // Redis before 7.4 lacks HPEXPIREAT, and a later one refuses it to this user.
        await _redis.AskAsync("ACL", "SETUSER", "u", "on", ">secret", "~*", "+@all", "-@hash", "+hset", "-pexpireat");
        await RunAsync($"export --to redis://u:secret@{_address.Authority}", ExitCode.Failed);
        Assert.Contains("2 LEFT OUT", _terminal.Output, StringComparison.Ordinal);
        Assert.Equal(0, (int)await _redis.AskAsync("DBSIZE"));
    }

    [Theory]
    [InlineData("import @")]
    [InlineData("import @/0 --delete-extra")]
    [InlineData("export --to @ --delete-extra")]
    public async Task Nothing_moves_if_Redis_refuses_INFO(string words)
    {
        await StartRedisAsync();
        await _server.Node.SetAsync("here", "v", cancellationToken: Cancel);
        await _redis.AskAsync("SET", "there", "v");
        await _redis.AskAsync("ACL", "SETUSER", "u", "on", ">secret", "~*", "+@all", "-info");
        await RunAsync(words.Replace("@", $"redis://u:secret@{_address.Authority}", StringComparison.Ordinal), ExitCode.Failed);
        Assert.Contains("Grant the user +INFO", _terminal.Error, StringComparison.Ordinal);
        Assert.Equal(["here"], await KeysAsync(0));
        Assert.Equal("there", await RedisKeysAsync());
    }

    [Fact]
    public async Task A_second_export_stops_until_it_is_told_to_keep_or_delete_what_the_cluster_lacks()
    {
        await StartRedisAsync();
        await _server.Node.CallAsync("MSET", ["shop:price", "3", "shop:session", "ann"], Cancel);
        await _server.Node.CallAsync("SADD", ["shop:tags", "tea"], Cancel);
        await _server.Node.InDatabase(5).SetAsync("shop:other", "v", cancellationToken: Cancel);
        await RunAsync("export --to REDIS/1 --prefix shop:", ExitCode.Failed);
        Assert.Contains("database 5 has keys too", _terminal.Error, StringComparison.Ordinal);
        await RunAsync("export --to REDIS --prefix shop:");
        await RunAsync("export --to REDIS --prefix shop:");
        await _server.Node.RemoveAsync("shop:session", Cancel);
        await _server.Node.SetAsync("shop:price", "4", cancellationToken: Cancel);

        await RunAsync("export --to REDIS --prefix shop:", ExitCode.Failed);
        Assert.Contains("the cluster lacks, such as session.", _terminal.Error, StringComparison.Ordinal);
        Assert.Equal("3", (string?)await _redis.AskAsync("GET", "price"));

        await RunAsync("export --to REDIS --prefix shop: --keep-extra");
        await RunAsync("export --to REDIS/5 --prefix shop: --db 0 --delete-extra");
        Assert.Equal("price session tags", await RedisKeysAsync());

        await RunAsync("export --to REDIS --prefix shop: --delete-extra");
        Assert.Equal("price tags", await RedisKeysAsync());
        Assert.Contains("db5:keys=1,", (string?)await _redis.AskAsync("INFO", "keyspace"), StringComparison.Ordinal);
    }

    private async Task<string> RedisKeysAsync() =>
        string.Join(' ', ((string[])(await _redis.AskAsync("KEYS", "*"))!).Order(StringComparer.Ordinal));

    private Task StartRedisAsync() => _redis.StartAsync("--bind", _address.Host, "--port", $"{_address.Port}");

    private async Task<List<string>> KeysAsync(int database) =>
        await _server.Node.InDatabase(database).KeysAsync("", Cancel).Select(static key => $"{key}").Order().ToListAsync(Cancel);

    private async Task RunAsync(string words, int exitCode = ExitCode.Done)
    {
        var line = words.Replace("REDIS", $"redis://{_address.Authority}", StringComparison.Ordinal).Split(' ');
        var found = await _terminal.RunAsync([.. line, "--node", _server.Address.Authority]);
        Assert.True(found == exitCode, $"{words}: {found}\n{_terminal.Output}\n{_terminal.Error}");
    }
}
