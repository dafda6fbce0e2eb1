using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Pipelines with reads of small collections.</summary>
public sealed class PackedPipelineTests : IAsyncDisposable
{
    private readonly FaultyStore _store = new(new MemoryStore());
    private readonly List<ToystoreNode> _nodes = [];
    private RespServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    // The endpoint counts the lookups of batches, and the nodes those of jobs.
    private long ReadsAsJobs => _nodes.Sum(static node => node.Counters!.Hits + node.Counters.Misses);

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask()));

    [Fact]
    public async Task A_pipeline_of_reads_needs_no_job_and_counts_in_the_statistics()
    {
        await using var client = await StartAloneAsync();
        await CheckAsync(client, Times(200, "HMGET h a x; HLEN none"), Times(200, "[1 $-1]; :0"));
        Assert.Equal(0, ReadsAsJobs);
        var info = await client.AskAsync("INFO all");
        Assert.All((string[])["keyspace_hits:200", "keyspace_misses:200", "cmdstat_hmget:calls=200,", "cmdstat_hlen:calls=200,"], line =>
            Assert.Contains(line, info, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_read_uses_the_database_and_the_protocol_of_its_connection()
    {
        await using var client = await StartAloneAsync();
        await client.AskAsync("HELLO 3");
        Assert.Equal("[1 _]", await client.AskAsync("HMGET h a x"));
        Assert.Equal("+OK", await client.AskAsync("SELECT 1"));
        Assert.Equal("[_ _]", await client.AskAsync("HMGET h a x"));
        Assert.Equal(0, ReadsAsJobs);
    }

    [Fact]
    public async Task Reads_among_writes_travel_with_them()
    {
        await using var client = await StartAloneAsync();
        await CheckAsync(client, $"HGET h a; HSET h a 2; {Times(50, "HGET h a")}", $"1; :0; {Times(50, "2")}");
        Assert.Equal(50, ReadsAsJobs);
    }

    [Fact]
    public async Task Reads_of_expiries_that_the_batch_does_not_take_run_side_by_side()
    {
        await using var client = await StartAloneAsync();
        await using var monitor = _server.Connect();
        Assert.Equal("+OK", await monitor.AskAsync("MONITOR"));
        _store.HoldReads();
        await client.SendAsync("TTL started\r\nTTL second\r\n");
        await monitor.ReplyAsync();
        Assert.Contains("second", await monitor.ReplyAsync(), StringComparison.Ordinal);
        _store.ReleaseReads();
        Assert.Equal([":-1", ":-2"], [await client.ReplyAsync(), await client.ReplyAsync()]);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(300_000)]
    public async Task A_read_that_is_not_confirmed_runs_as_a_job_and_so_do_all_later_ones(int bytes)
    {
        _nodes.AddRange(MemoryNodes.Of(copies: 2, _store, new MemoryStore()));
        await Task.WhenAll(_nodes.Select(static node => node.StartAsync(Cancel)));
        _server = new RespServer(store: _nodes[0], node: _nodes[0], time: TimeProvider.System);
        await using var writer = _server.Connect();
        await using var client = _server.Connect();
        var value = new string('v', bytes);
        await RedisServer.UntilAsync("the hash is written", async () => await writer.AskAsync($"HSET h a {value}") is [':', _]);
        await _store.Kept.WriteAsync(new StoreBatch().Delete(StoreKey.Data("h")), Durability.Fsync, Cancel);

        await CheckAsync(client, "HGET h a; HLEN {h}x; LLEN {h}y; HSET h a 2", $"{value}; :0; :0; :0");
        Assert.InRange(ReadsAsJobs, 3, long.MaxValue); // a round may run twice
    }

    private static string Times(int count, string text) => string.Join("; ", Enumerable.Repeat(text, count));

    private static async Task CheckAsync(RespClient client, string requests, string replies)
    {
        await client.SendAsync(requests.Replace("; ", "\r\n", StringComparison.Ordinal) + "\r\n");
        foreach (var reply in replies.Split("; "))
        {
            Assert.Equal(reply, await client.ReplyAsync());
        }
    }

    private async Task<RespClient> StartAloneAsync()
    {
        _nodes.Add(await MemoryNodes.StartAloneAsync(_store, "started", static options => options.InitialOrder = CommandOrder.All));
        _server = new RespServer(store: _nodes[0], node: _nodes[0], time: TimeProvider.System, mode: RedisMode.Standalone);
        await using var writer = _server.Connect();
        Assert.Equal(":1", await writer.AskAsync("HSET h a 1"));
        return _server.Connect(); // a read of the writer becomes a job if it arrives while that reply is being flushed
    }
}
