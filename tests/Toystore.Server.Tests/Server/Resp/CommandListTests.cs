namespace Toystore.Tests.Server.Resp;

/// <summary>What a node says about the commands that it has, and about those that it lacks.</summary>
public sealed class CommandListTests : SingleNodeTests
{
    [Theory]
    [InlineData("FCALL f 0", "docs/redis.md")]
    [InlineData("script debug yes", "docs/redis.md")]
    [InlineData("JSON.GET a", "docs/redis.md")]
    [InlineData("MEMORY DOCTOR", "docs/redis.md")]
    [InlineData("COMMAND GETKEYSANDFLAGS GET n", "docs/redis.md")]
    [InlineData("EVAL redis.call('lastsave') 0", "docs/redis.md")]
    [InlineData("CLIENT NONSENSE", "Try CLIENT HELP")]
    [InlineData("COMMAND COUNT 1", "Try COMMAND HELP")]
    [InlineData("CONFIG SET a b", "toystore serve --help")]
    public async Task A_command_that_redis_has_and_toystore_lacks_names_the_page(string request, string advice)
    {
        await using var client = Server.Connect();
        await client.SendAsync(string.Concat([$"*{request.Split(' ').Length}\r\n", .. request.Split(' ').Select(Bulk)]));
        Assert.Contains(advice, await client.ReplyAsync(), StringComparison.Ordinal);

        static string Bulk(string word) => $"${word.Length}\r\n{word}\r\n";
    }

    [Theory]
    [InlineData("SCAN", "[+readonly]")]
    [InlineData("DBSIZE", "[+readonly +fast]")]
    [InlineData("HGET", "[+readonly +fast] :1 :1 :1")]
    [InlineData("BLPOP", "[+write +blocking] :1 :-2 :1")]
    [InlineData("XGROUP", "[+write] :2 :2 :1")]
    [InlineData("OBJECT", "[+readonly] :2 :2 :1")]
    [InlineData("TOY.GET", "[+readonly +noscript +fast] :1 :1 :1")]
    [InlineData("PUBLISH", "[+pubsub +loading +stale +fast] :0 :0 :0")]
    [InlineData("SPUBLISH", "[+pubsub +loading +stale +fast] :1 :1 :1")]
    [InlineData("SSUBSCRIBE", "[+denyoom +pubsub +noscript +loading +stale] :1 :-1 :1")]
    [InlineData("PING", "[+fast]")]
    public async Task COMMAND_has_the_flags_and_key_positions_that_clients_route_by(string command, string flags)
    {
        await using var client = Server.Connect();
        Assert.Contains(flags, await client.AskAsync($"COMMAND INFO {command}"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PATTERN ?PUSH", "[lpush rpush]")]
    [InlineData("aclcat HyperLogLog", "[pfadd pfcount pfmerge]")]
    [InlineData("MODULE search", "[]")]
    [InlineData("COLOUR red", "-ERR syntax error")]
    public async Task COMMAND_LIST_filters(string filter, string names)
    {
        await using var client = Server.Connect();
        Assert.Equal(names, await client.AskAsync($"COMMAND LIST FILTERBY {filter}"));
    }
}
