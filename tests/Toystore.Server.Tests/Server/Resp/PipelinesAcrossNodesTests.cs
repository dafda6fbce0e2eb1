using System.Globalization;
using Toystore.Node;
using Toystore.Node.Quorum;
using Toystore.Server.Resp;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>A writer pipelines <c>SET data n</c> and <c>SET flag n</c>. A reader elsewhere must never find data behind flag.</summary>
public sealed class PipelinesAcrossNodesTests : IAsyncLifetime
{
    private const int Pairs = 16;

    private readonly List<ToystoreNode> _nodes = MemoryNodes.Of(copies: 2, new MemoryStore(), new MemoryStore(), new MemoryStore());

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await Task.WhenAll(_nodes.Select(static node => node.StartAsync(Cancel)));
        foreach (var node in _nodes)
        {
            await RedisServer.UntilAsync("the nodes have started", async () =>
                await node.PutAsync("started", TestCluster.Value("1"), cancellationToken: Cancel) is WriteOutcome.Done
            );
        }
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask()));

    [Theory]
    [InlineData(1, 0)]
    [InlineData(GatheredGets.ValueBytesMax + 1, 0)] // the flag is read by itself, or from the node's own copy
    [InlineData(1, PipelinedGets.CountMax)] // flag and data are not gathered together
    public async Task The_SETs_and_the_GETs_of_a_pipeline_keep_their_order(int flagBytes, int getsBetween)
    {
        await using var writer = Connect(1);
        await using var reader = Connect(2);
        var writing = WriteAsync(writer, flagBytes);
        var between = string.Concat(Enumerable.Repeat("GET other\r\n", getsBetween));
        for (var pair = 0; !writing.IsCompleted; pair = (pair + 1) % Pairs)
        {
            await reader.SendAsync($"GET flag{pair}\r\n{between}GET data{pair}\r\n");
            var flag = NumberOf(await reader.ReplyAsync());
            for (var other = 0; other < getsBetween; other++)
            {
                await reader.ReplyAsync();
            }

            Assert.InRange(NumberOf(await reader.ReplyAsync()), flag, int.MaxValue);
        }

        await writing;
    }

    private static int NumberOf(string reply) => reply == "$-1" ? 0 : int.Parse(reply, CultureInfo.InvariantCulture);

    private static async Task WriteAsync(RespClient writer, int flagBytes)
    {
        for (var number = 1; number <= 30; number++)
        {
            var flag = $"{number}".PadLeft(flagBytes, '0');
            await writer.SendAsync(
                string.Concat(Enumerable.Range(0, Pairs).Select(pair => $"SET data{pair} {number}\r\nSET flag{pair} {flag}\r\n"))
            );
            for (var reply = 0; reply < 2 * Pairs; reply++)
            {
                Assert.Equal("+OK", await writer.ReplyAsync());
            }
        }
    }

    private RespClient Connect(int node) => new RespServer(store: _nodes[node], node: _nodes[node], time: TimeProvider.System).Connect();
}
