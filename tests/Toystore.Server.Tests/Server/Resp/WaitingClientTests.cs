using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Clients that wait for elements, and the requests that they send meanwhile.</summary>
public sealed class WaitingClientTests : SingleNodeTests
{
    [Fact]
    public async Task A_waiting_client_gets_what_is_pushed_to_any_of_its_keys_before_its_next_request_runs()
    {
        await using var client = Server.Connect();
        await using var other = Server.Connect();
        await client.SendAsync("BLPOP one two 0\r\nLLEN two\r\n");
        await UntilBlockedAsync(other, 1);
        Assert.Equal(":2", await other.AskAsync("RPUSH two a b"));
        Assert.Equal(["[two a]", ":1"], [await client.ReplyAsync(), await client.ReplyAsync()]);
    }

    [Fact]
    public async Task Nothing_is_popped_for_a_client_that_has_left()
    {
        await using var other = Server.Connect();
        await using (var client = Server.Connect())
        {
            await client.SendAsync("BLPOP list 0\r\n");
            await UntilBlockedAsync(other, 1);
            client.Leave();
        }

        await UntilBlockedAsync(other, 0);
        Assert.Equal(":1; a", await AskAsync(other, "RPUSH list a; LPOP list"));
    }

    [Fact]
    public async Task A_wait_ends_with_the_bytes_of_its_client_even_if_the_socket_stays_open()
    {
        await using var other = Server.Connect();
        await using (var client = Server.Connect())
        {
            await client.SendAsync("BLPOP list 0\r\nINCR n\r\n");
            await UntilBlockedAsync(other, 1);
        }

        Assert.Equal(":1; a; 0", await AskAsync(other, "RPUSH list a; LPOP list; GET n"));
    }

    [Theory]
    [InlineData("BLPOP empty 0", false)]
    [InlineData("BLPOP empty 0", true)]
    [InlineData("BZPOPMIN empty 0", false)]
    [InlineData("XREAD BLOCK 0 STREAMS empty $", false)]
    public async Task Requests_behind_a_wait_never_run_if_their_client_leaves_or_is_disconnected(string wait, bool isKilled)
    {
        await using var other = Server.Connect();
        await using (var client = Server.Connect())
        {
            var id = (await client.AskAsync("CLIENT ID"))[1..];
            await client.SendAsync($"{wait}\r\nBLPOP list 0\r\nSET n old\r\n");
            await UntilBlockedAsync(other, 1);
            Assert.Equal(":1; +OK", await AskAsync(other, "RPUSH list a; SET n new"));
            if (isKilled)
            {
                Assert.Equal(":1", await other.AskAsync($"CLIENT KILL ID {id}"));
            }
            else
            {
                client.Leave();
            }

            await client.Served.WaitAsync(Cancel);
        }

        Assert.Equal("a; new", await AskAsync(other, "LPOP list; GET n"));
    }

    [Theory]
    [InlineData("BLPOP empty 0")]
    [InlineData("XREAD BLOCK 0 STREAMS empty $")]
    public async Task A_wait_whose_connection_the_node_closes_gets_no_reply(string wait)
    {
        await using var other = Server.Connect();
        await using var client = Server.Connect();
        var id = (await client.AskAsync("CLIENT ID"))[1..];
        await client.SendAsync($"{wait}\r\n");
        await UntilBlockedAsync(other, 1);
        await other.AskAsync($"CLIENT KILL ID {id}");
        Assert.Equal("", await client.ReplyAsync());
    }

    [Fact]
    public async Task A_waiting_client_may_send_any_number_of_requests_which_run_when_its_wait_has_ended()
    {
        await using var other = Server.Connect();
        await using var client = Server.Connect(unsentBytesMax: 4096);
        await client.SendAsync("BLPOP list 0\r\n");
        for (var count = 0; count < 2000; count++)
        {
            await client.SendAsync("INCR n\r\n").WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, Cancel);
        }

        Assert.Equal("0; :1", await AskAsync(other, "GET n; RPUSH list a"));
        Assert.Equal("[list a]", await client.ReplyAsync());
        for (var count = 1; count <= 2000; count++)
        {
            Assert.Equal($":{count}", await client.ReplyAsync());
        }
    }

    private static Task UntilBlockedAsync(RespClient client, int clients) =>
        RedisServer.UntilAsync($"{clients} clients wait", async () =>
            (await client.AskAsync("INFO clients")).Contains($"blocked_clients:{clients}", StringComparison.Ordinal)
        );
}
