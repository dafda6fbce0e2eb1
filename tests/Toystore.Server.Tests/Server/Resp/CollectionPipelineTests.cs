namespace Toystore.Tests.Server.Resp;

/// <summary>Pipelines with commands that run at the leader of their keys.</summary>
public sealed class CollectionPipelineTests : SingleNodeTests
{
    [Fact]
    public async Task The_commands_of_a_key_keep_their_order_in_a_pipeline()
    {
        await using var client = Server.Connect();
        string[] requests =
        [
            "RPUSH k a",
            "EXPIRE k 100",
            "RPUSH k b",
            "PERSIST k",
            "RPOPLPUSH k far",
            "LLEN far",
            "SET k v",
            "LLEN k",
            "DEL k",
            "SADD k a",
            "GET k",
            "TTL k",
        ];
        await client.SendAsync(string.Concat(requests.Select(request => request + "\r\n")));
        var replies = new List<string>();
        foreach (var _ in requests)
        {
            replies.Add((await client.ReplyAsync()).Split(' ')[0]);
        }

        Assert.Equal([":1", ":1", ":2", ":1", "b", ":1", "+OK", "-WRONGTYPE", ":1", ":1", "-WRONGTYPE", ":-1"], replies);
    }

    [Fact]
    public async Task SORT_reads_the_keys_of_its_patterns_in_the_order_of_its_pipeline()
    {
        await using var client = Server.Connect();
        Assert.True(Server.Commands.Find("sort"u8)!.IsAlone); // a store in memory is too quick to show the race below each time
        await client.AskAsync("RPUSH ids 1");
        for (var round = 0; round < 50; round++)
        {
            await client.SendAsync($"SET w_1 {round}\r\nSORT ids BY nosort GET w_*\r\nSET w_1 later\r\n");
            Assert.Equal($"+OK [{round}] +OK", $"{await client.ReplyAsync()} {await client.ReplyAsync()} {await client.ReplyAsync()}");
        }
    }

    [Theory]
    [InlineData("PING", "+PONG")]
    [InlineData("CLIENT GETNAME", "$-1")] // it runs alone
    public async Task A_client_may_send_a_pipeline_of_any_length_before_it_reads(string between, string reply)
    {
        const int Rounds = 1500;
        await using var client = Server.Connect(unreadBytesMax: 4096, unsentBytesMax: 4096);
        var requests = string.Concat(Enumerable.Range(0, Rounds).Select(round => $"SET k {ValueOf(round)}\r\n{between}\r\nGET k\r\n"));
        foreach (var piece in requests.Chunk(1001)) // so that lines are torn
        {
            await client.SendAsync(new string(piece)).WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, Cancel);
        }

        for (var round = 0; round < Rounds; round++)
        {
            Assert.Equal(["+OK", reply, ValueOf(round)], [await client.ReplyAsync(), await client.ReplyAsync(), await client.ReplyAsync()]);
        }

        Assert.Equal("+PONG", await client.AskAsync("PING"));

        static string ValueOf(int round) => $"{round}".PadRight(300, 'v');
    }

    [Fact]
    public async Task A_large_array_is_written_at_the_pace_of_its_client()
    {
        await using var client = Server.Connect(unreadBytesMax: 1000);
        await client.AskAsync($"SADD one {new string('x', 50_000)}");
        await client.SendAsync("SRANDMEMBER one -100000\r\n"); // 5 GB, which no buffer holds
        await client.ArrivalAsync();
        await using var other = Server.Connect();
        Assert.Equal(":1", await other.AskAsync("SCARD one"));
        client.Leave();
    }
}
