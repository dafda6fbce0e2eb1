using System.Net.Sockets;
using System.Text;
using Toystore.Calls;
using Toystore.Client;
using Toystore.Server;
using Toystore.Tests.Server.Http;

namespace Toystore.Tests.Client;

/// <summary>The parts of a node on which the client's routing relies, and which the simulated nodes only imitate.</summary>
public sealed class RealNodeClientTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(null)]
    [InlineData("The node is starting.")]
    public async Task Only_a_node_that_cannot_serve_marks_a_refusal_as_its_own_trouble(string? trouble)
    {
        await using var door = await Door.OpenAsync();
        door.Cluster.WriteProblem = trouble;
        door.Store.NextRead = new ReadOutcome.Unavailable(2, 1, "d");
        Assert.Equal(trouble is not null, (await door.Get("/v1/keys/k")).Json.TryGetProperty("nodeTrouble", out _));

        var calls = await UpgradeAsync(door.Address);
        using var socket = calls.Socket;
        await calls.Stream.Send(1, new SharedCall.Read("k", new()));
        var failed = Assert.IsType<SharedReply.Failed>(Assert.Single(await ReceiveAsync(calls, count: 1)));
        Assert.Equal(trouble is not null, Answer.Of(failed, door.Address).IsNodeTrouble);
    }

    [Theory]
    [InlineData("/v1/commands", """{"command":"INCR","key":"k"}""", 504)]
    [InlineData("/v1/channels/c", "message", 504)]
    [InlineData("/v1/commands", """{"command":"GET","key":"k"}""", 503)]
    public async Task A_write_that_the_node_gives_up_halfway_is_unknown_so_that_no_client_repeats_it(string target, string body, int status)
    {
        await using var door = await Door.OpenAsync();
        door.Store.Fault = new OperationCanceledException();
        Assert.Equal(status, (await door.Send("POST", target, new StringContent(body))).Status);
    }

    [Fact]
    public async Task A_node_answers_the_empty_frame_of_a_probe()
    {
        await using var door = await Door.OpenAsync();
        var calls = await UpgradeAsync(door.Address);
        using var socket = calls.Socket;
        calls.Stream.SendProbe(0);
        Assert.IsType<SharedReply.SendAlone>(Assert.Single(await ReceiveAsync(calls, count: 1)));
    }

    [Fact]
    public async Task Large_replies_do_not_pile_up_on_a_connection()
    {
        const int Reads = 200;
        await using var node = await ToystoreTestNode.StartAsync(static options => options.Timeout = TimeSpan.FromSeconds(30), Cancel);
        await node.Store.SetAsync("page", new byte[300_000], cancellationToken: Cancel);
        var calls = await UpgradeAsync(ToystoreHttpOptions.Parse(node.ConnectionString).Nodes[0]);
        using var socket = calls.Socket;
        for (var number = 1u; number <= Reads; number++)
        {
            _ = calls.Stream.Send(number, new SharedCall.Read("page", new()));
        }

        // The client reads nothing until the node has run a later write, as over a slow link.
        await calls.Stream.Send(Reads + 1, new SharedCall.OnKey(KeyCommand.Of("INCR", "n")));
        await Storage.Redis.RedisServer.UntilAsync("the write is done", async () => await node.Store.GetStringAsync("n", Cancel) == "1");
        var replies = await ReceiveAsync(calls, Reads + 1);
        var before = replies.TakeWhile(static reply => reply is not SharedReply.Succeeded(CommandOutcome));
        Assert.InRange(before.Count(static reply => reply is SharedReply.Succeeded), 0, Reads / 4);
    }

    [Fact]
    public async Task Disposing_of_a_client_ends_its_watches_and_subscriptions()
    {
        await using var node = await ToystoreTestNode.StartAsync(cancellationToken: Cancel);
        var client = new ToystoreHttpClient(ToystoreHttpOptions.Parse(node.ConnectionString));
        await using var watch = client.WatchAsync("k", cancellationToken: Cancel).GetAsyncEnumerator(Cancel);
        await using var channel = client.ListenAsync("c", Cancel).GetAsyncEnumerator(Cancel);
        Assert.True(await watch.MoveNextAsync() && await channel.MoveNextAsync());
        var waiting = channel.MoveNextAsync().AsTask();

        client.Dispose();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => watch.MoveNextAsync().AsTask());
    }

    private static async Task<(TcpClient Socket, CallStream Stream)> UpgradeAsync(Uri node)
    {
        var socket = new TcpClient { ReceiveBufferSize = 64 << 10 };
        await socket.ConnectAsync(node.Host, node.Port, Cancel);
        var stream = socket.GetStream();
        var request = $"POST /v1/commands HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: {SharedCall.Protocol}\r\n\r\n";
        await stream.WriteAsync(Encoding.ASCII.GetBytes(request), Cancel);
        var head = "";
        var letter = new byte[1];
        while (!head.EndsWith("\r\n\r\n", StringComparison.Ordinal))
        {
            await stream.ReadExactlyAsync(letter, Cancel);
            head += (char)letter[0];
        }

        Assert.DoesNotContain(TraceField.Header, head, StringComparison.OrdinalIgnoreCase); // it was not offered
        return (socket, new CallStream(stream, socket.Dispose));
    }

    private static async Task<List<SharedReply>> ReceiveAsync((TcpClient Socket, CallStream Stream) calls, int count)
    {
        var replies = new List<SharedReply>();
        await Task.WhenAny(calls.Stream.ReceiveAsync(int.MaxValue, Take));
        return replies;

        ValueTask Take(uint number, byte[] frame)
        {
            replies.Add(ReplyCodec.Read(frame)!);
            if (replies.Count == count)
            {
                calls.Socket.Dispose();
            }

            return default;
        }
    }
}
