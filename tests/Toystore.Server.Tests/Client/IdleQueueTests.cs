using System.Collections.Concurrent;
using Toystore.Calls;
using Toystore.Client;
using Toystore.Server;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Client;

/// <summary>Receivers of many empty queues, on one client of a real node.</summary>
public sealed class IdleQueueTests : IAsyncLifetime
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1);

    private readonly ConcurrentQueue<HttpRequestMessage> _requests = [];
    private readonly FakeTimeProvider _stopped = new();
    private ToystoreTestNode _node = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _node = await ToystoreTestNode.StartAsync(static options => options.Timeout = Long, Cancel);

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Idle_receivers_make_no_requests_of_their_own()
    {
        using var client = Connect(passesUpgrades: true);
        await SharedConnectionTests.ShareAsync(client);
        var link = new WaitCounter(client);
        var queues = Enumerable.Range(0, SharedCall.UnderwayMax).Select(number => link.GetWorkQueue<int>($"q{number}")).ToList();
        _requests.Clear();

        var receives = queues.ConvertAll(static queue => queue.ReceiveAsync(cancellationToken: Cancel).AsTask());
        await RedisServer.UntilAsync("all receivers wait", () => Task.FromResult(link.Waits >= 2 * queues.Count));
        await queues[^1].EnqueueAsync(7, null, Cancel);
        Assert.Equal(7, (await receives[^1])!.Value);
        Assert.Empty(_requests);
    }

    [Fact]
    public async Task Callers_that_have_left_take_nothing_and_those_that_stay_get_everything()
    {
        using var client = Connect(passesUpgrades: true);
        await SharedConnectionTests.ShareAsync(client);
        var link = new WaitCounter(client);
        using var leaving = new CancellationTokenSource();
        var numbers = Enumerable.Range(0, 10).ToList();
        var left = numbers.ConvertAll(_ => ReceiveAndDequeueAsync(leaving.Token));
        await RedisServer.UntilAsync("they wait", () => Task.FromResult(link.Waits >= 3 * numbers.Count));
        var staying = numbers.ConvertAll(_ => ReceiveAndDequeueAsync(Cancel));
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(left));

        await Task.WhenAll(numbers.Select(number => client.GetWorkQueue<int>("q").EnqueueAsync(number, null, Cancel).AsTask()));
        await Task.WhenAll(numbers.Select(number => client.GetQueue<int>("list").EnqueueAsync(number, Cancel).AsTask()));
        var taken = await Task.WhenAll(staying);
        Assert.Equal(numbers, taken.Select(static each => each.Job).Order());
        Assert.Equal(numbers, taken.Select(static each => each.Item).Order());

        async Task<(int Job, int Item)> ReceiveAndDequeueAsync(CancellationToken cancellationToken)
        {
            var receiving = link.GetWorkQueue<int>("q").ReceiveAsync(cancellationToken).AsTask();
            var dequeuing = link.GetQueue<int>("list").DequeueAsync(cancellationToken).AsTask();
            await Task.WhenAll(receiving, dequeuing);
            return ((await receiving).Value, await dequeuing);
        }
    }

    [Theory]
    [InlineData(true, 2 * SharedCall.UnderwayMax)]
    [InlineData(false, 2)]
    public async Task Waits_hold_up_no_other_call(bool passesUpgrades, int count)
    {
        using var client = Connect(passesUpgrades);
        var waits = Enumerable
            .Range(0, count)
            .Select(_ => client.ExecuteAsync(KeyCommand.Of("BLMOVE", "list", "list", "LEFT", "LEFT", 5), Cancel).AsTask())
            .ToList();
        await RedisServer.UntilAsync("the waits are sent", () => Task.FromResult(client.SharedConnections == 1 || _requests.Count > count));
        await client.RunAsync(new([ToystoreCommand.Of("RPUSH", "list", "item")]), Cancel);

        // A wait that had to end before the push could be sent has found nothing.
        Assert.Equal("item", $"{await waits[0]}");
    }

    // The client's clock stands still, so it never takes a slow machine for a silent node.
    private ToystoreHttpClient Connect(bool passesUpgrades) =>
        new(
            ToystoreHttpOptions.Parse(_node.ConnectionString) with
            {
                RingInterval = null,
                TimeProvider = _stopped,
                Seams = new ClientSeams { CreateHandler = () => new Proxy(_requests, passesUpgrades) },
            }
        );

    private sealed class Proxy(ConcurrentQueue<HttpRequestMessage> requests, bool passesUpgrades)
        : DelegatingHandler(new SocketsHttpHandler { UseProxy = false, MaxConnectionsPerServer = 2 })
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            requests.Enqueue(request);
            return request.Headers.Upgrade.Count > 0 && !passesUpgrades
                ? Task.FromResult(new HttpResponseMessage(System.Net.HttpStatusCode.BadRequest))
                : base.SendAsync(request, cancellationToken);
        }
    }

    private sealed class WaitCounter(IToystore store) : DelegatingToystore(store)
    {
        private int _waits;

        public int Waits => Volatile.Read(ref _waits);

        public override ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default)
        {
            Interlocked.Increment(ref _waits);
            return base.ExecuteAsync(command, cancellationToken);
        }

        public override ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
            base.RunAsync(request, cancellationToken);
    }
}
