using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Server.Resp;

/// <summary>Pipelines under <c>order all</c>. Scripts show the order, since they use a key that they do not name.</summary>
public sealed class ConnectionOrderTests : IAsyncLifetime
{
    private const string Read = "EVAL \"return redis.call('get', 'k')\" 1 other";
    private const string Increment = "EVAL \"return redis.call('incr', 'k')\" 1 other";
    private const string KeylessIncrement = "EVAL \"return redis.call('incr', 'k')\" 0";
    private const string Push = "EVAL \"return redis.call('rpush', 'k', 'a')\" 1 other";

    private readonly FaultyStore _store = new(new MemoryStore());
    private ToystoreNode _node = null!;
    private RespServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await MemoryNodes.StartAloneAsync(_store, "started", static options => options.InitialOrder = CommandOrder.All);
        _server = new RespServer(store: _node, node: _node, time: TimeProvider.System);
    }

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    [Theory]
    [InlineData($"SET k 1; {Read}; SET k 2; {Read}; DEL k x; {Read}", "+OK; 1; +OK; 2; :1; $-1")]
    [InlineData($"{Increment}; GET k; STRLEN k; MGET k k; EXISTS k x", ":1; 1; :1; [1 1]; :1")]
    [InlineData($"{KeylessIncrement}; GET k; {KeylessIncrement}; MSET k 7 x 7; {Read}", ":1; 1; :2; +OK; 7")]
    [InlineData($"{Increment}; MULTI; INCR k; INCR x; EXEC; {Read}", ":1; +OK; +QUEUED; +QUEUED; [:2 :1]; 2")]
    [InlineData($"{Push}; BLPOP k 0; {Push}", ":1; [k a]; :1")]
    public async Task Requests_take_effect_in_their_order(string requests, string replies) => await CheckAsync(requests, replies);

    [Fact]
    public async Task A_long_row_of_reads_between_two_jobs_sees_only_the_first() =>
        await CheckAsync(
            string.Join("; ", [Increment, .. Enumerable.Repeat("GET k", 300), Increment]),
            string.Join("; ", [":1", .. Enumerable.Repeat("1", 300), ":2"])
        );

    // The disk holds its first write back until the pipeline has been sent.
    private async Task CheckAsync(string requests, string replies)
    {
        await using var client = _server.Connect();
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _store.WhenAsked = _ => asked.TrySetResult();
        _store.HoldWrites();
        await client.SendAsync(requests.Replace("; ", "\r\n", StringComparison.Ordinal) + "\r\n");
        await asked.Task;
        _store.ReleaseWrites();
        foreach (var reply in replies.Split("; "))
        {
            Assert.Equal(reply, await client.ReplyAsync());
        }
    }
}
