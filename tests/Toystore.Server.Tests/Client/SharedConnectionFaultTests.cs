using System.Threading.Channels;
using Microsoft.AspNetCore.Http.Features;
using Toystore.Calls;
using Toystore.Client;
using Toystore.Server;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Client;

/// <summary>A client whose node answers the calls on a shared connection as the test says, and requests with 404.</summary>
public sealed class SharedConnectionFaultTests : IAsyncLifetime
{
    private readonly Channel<(uint Number, SharedCall Call)> _received = Channel.CreateUnbounded<(uint, SharedCall)>();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly FakeTimeProvider _time = new();
    private ScriptedNode _node = null!;
    private ToystoreHttpClient _client = null!;
    private CallStream _calls = null!;
    private Action _break = null!;
    private int _upgrades;
    private bool _refuses;
    private bool _ignoresProbes;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _node = await ScriptedNode.StartAsync(
            async context =>
            {
                if (context.Request.Headers.Upgrade.Count == 0 || (Interlocked.Increment(ref _upgrades) > 0 && _refuses))
                {
                    await ScriptedNode.WriteAsync(context, context.Request.Method == "GET" ? 404 : 400, "", ("Toystore-Context", "alone"));
                    return;
                }

                _break = context.Abort;
                _calls = new CallStream(await context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync(), _break);
                await Task.WhenAny(_calls.ReceiveAsync(SharedCall.BytesMax, ReceiveAsync));
                _closed.TrySetResult();
            },
            sharesConnections: true
        );
        _client = new ToystoreHttpClient(
            new()
            {
                Nodes = [_node.Address],
                RingInterval = null,
                TimeProvider = _time,
            }
        );
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task A_slow_call_does_not_hold_up_a_later_one()
    {
        await SharedConnectionTests.ShareAsync(_client);
        var slow = await IncrementAsync();
        var quick = await IncrementAsync();
        await ReplyAsync(quick.Number, 2);
        Assert.Equal((new CommandOutcome.Number(2), false), (await quick.Outcome, slow.Outcome.IsCompleted));
        await ReplyAsync(slow.Number, 1);
        Assert.Equal(new CommandOutcome.Number(1), await slow.Outcome);
    }

    [Fact]
    public async Task A_lost_connection_leaves_a_write_unknown_and_has_a_read_repeated()
    {
        await SharedConnectionTests.ShareAsync(_client);
        var write = await IncrementAsync();
        var read = _client.GetAsync("k", cancellationToken: Cancel);
        await _received.Reader.ReadAsync(Cancel);
        _break();
        Assert.IsType<CommandOutcome.Unknown>(await write.Outcome);
        Assert.Equal(new ReadOutcome.NotFound(new ContextToken("alone")), await read);
    }

    [Fact]
    public async Task A_call_that_times_out_is_unknown_and_its_connection_is_closed_after_the_other_calls()
    {
        await SharedConnectionTests.ShareAsync(_client);
        var first = await IncrementAsync();
        _time.Advance(TimeSpan.FromSeconds(3));
        var second = await IncrementAsync();
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.IsType<CommandOutcome.Unknown>(await first.Outcome);
        Assert.Equal(0, _client.SharedConnections);

        await ReplyAsync(second.Number, 2);
        Assert.Equal(new CommandOutcome.Number(2), await second.Outcome);
        await _closed.Task.WaitAsync(TimeSpan.FromMinutes(1), Cancel);
    }

    [Fact]
    public async Task A_connection_is_closed_when_a_cancelled_call_gets_no_answer()
    {
        await SharedConnectionTests.ShareAsync(_client);
        using var stop = new CancellationTokenSource();
        var read = _client.GetAsync("k", cancellationToken: stop.Token).AsTask();
        stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);
        _ignoresProbes = true;
        for (var step = 0; step < 50; step++)
        {
            _time.Advance(TimeSpan.FromSeconds(0.1));
        }

        await _closed.Task.WaitAsync(TimeSpan.FromMinutes(1), Cancel);
    }

    [Fact]
    public async Task A_call_does_not_queue_behind_a_large_reply()
    {
        await SharedConnectionTests.ShareAsync(_client);
        var first = await IncrementAsync();
        var second = await IncrementAsync();
        await _calls.Send(first.Number, new SharedReply.Succeeded(new CommandOutcome.Text(new byte[100_000])));
        await first.Outcome;
        Assert.Equal(new ReadOutcome.NotFound(new ContextToken("alone")), await _client.GetAsync("k", cancellationToken: Cancel));

        await ReplyAsync(second.Number, 2);
        await second.Outcome;
        await ReplyAsync((await IncrementAsync()).Number, 3);
    }

    [Fact]
    public async Task An_idle_connection_is_closed()
    {
        await SharedConnectionTests.ShareAsync(_client);

        // The first check may find that calls have used the connection.
        _time.Advance(TimeSpan.FromSeconds(30));
        _time.Advance(TimeSpan.FromSeconds(30));
        await _closed.Task.WaitAsync(TimeSpan.FromMinutes(1), Cancel);
    }

    [Fact]
    public async Task A_node_that_refuses_the_upgrade_gets_requests_and_is_not_asked_again_at_once()
    {
        _refuses = true;
        await RedisServer.UntilAsync("the upgrade is refused", async () => await ReadTogetherAsync() > 0);
        for (var time = 0; time < 20; time++)
        {
            Assert.Equal((1, 0), (await ReadTogetherAsync(), _client.SharedConnections));
        }

        async Task<int> ReadTogetherAsync()
        {
            var reads = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => _client.GetAsync("k", cancellationToken: Cancel).AsTask()));
            Assert.All(reads, static read => Assert.IsType<ReadOutcome.NotFound>(read));
            return Volatile.Read(ref _upgrades);
        }
    }

    [Fact]
    public async Task A_node_that_stops_has_its_clients_close_their_connections_without_an_unknown_outcome()
    {
        var node = await ToystoreTestNode.StartAsync(static options => options.Timeout = TimeSpan.FromSeconds(30), Cancel);
        using var client = new ToystoreHttpClient(
            ToystoreHttpOptions.Parse($"{node.ConnectionString},timeout=00:01:00") with
            {
                RingInterval = null,
            }
        );
        await SharedConnectionTests.ShareAsync(client);
        var calls = Enumerable.Range(0, 100).Select(_ => client.ExecuteAsync(KeyCommand.Of("INCR", "n"), Cancel).AsTask()).ToList();
        await node.DisposeAsync();
        Assert.All(await Task.WhenAll(calls), static outcome => Assert.IsType<CommandOutcome.Number>(outcome));
    }

    private async ValueTask ReceiveAsync(uint number, byte[] frame)
    {
        var call = CallCodec.Read(frame);
        if (call is null && _ignoresProbes)
        {
            return;
        }

        if (call is null || (call is SharedCall.Read(var key, _) && key == "a:none"))
        {
            await _calls.Send(number, new SharedReply.SendAlone());
        }
        else
        {
            await _received.Writer.WriteAsync((number, call)).AsTask();
        }
    }

    private async Task<(uint Number, Task<CommandOutcome> Outcome)> IncrementAsync()
    {
        var outcome = _client.ExecuteAsync(KeyCommand.Of("INCR", "n"), Cancel).AsTask();
        return ((await _received.Reader.ReadAsync(Cancel)).Number, outcome);
    }

    private Task ReplyAsync(uint number, long sum) => _calls.Send(number, new SharedReply.Succeeded(new CommandOutcome.Number(sum)));
}
