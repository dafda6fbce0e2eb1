using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Workloads;

/// <summary>
/// Redis clients that move amounts between accounts in different slots, and draw numbers from one counter, while nodes fail. Each transfer
/// leaves its name in both accounts and draws a number too. <see cref="CheckAsync"/> checks the whole history.
/// </summary>
internal sealed class BankLoad(string? token, CancellationToken cancellationToken) : IDisposable
{
    private const int Accounts = 6;
    private const int ProgressMin = 30;

    private const string Transfer = """
        redis.call('hincrby', KEYS[1], 'balance', -7) redis.call('hincrby', KEYS[1], ARGV[1], 1)
        redis.call('hincrby', KEYS[2], 'balance', 7) redis.call('hincrby', KEYS[2], ARGV[1], 1)
        return redis.call('incr', 'tickets')
        """;

    private const string Audit =
        "local sum = 0 for _, key in ipairs(KEYS) do sum = sum + (redis.call('hget', key, 'balance') or 0) end return sum";

    private static readonly string[] Keys = [.. Enumerable.Range(0, Accounts).Select(static number => $"account{number}")];

    private readonly ConcurrentQueue<Request> _history = [];
    private readonly List<Task> _clients = [];
    private volatile bool _isOver;

    /// <summary>Starts a client of a node. It connects again whenever it loses the node.</summary>
    public void AddClient(string address)
    {
        var number = _clients.Count;
        _clients.Add(
            Task.Factory.StartNew(
                () => Work(address, number),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            )
        );
    }

    /// <summary>Waits until some more transfers are done.</summary>
    public Task UntilProgressAsync()
    {
        var since = TimeProvider.System.GetTimestamp();
        return Polling.UntilAsync(
            "transfers go on",
            () =>
                _clients.Exists(static client => client.IsFaulted)
                || _history.Count(each => each.Begin > since && each is { From: not null, Number: > 0 }) >= ProgressMin,
            cancellationToken
        );
    }

    /// <summary>Stops the clients, and checks what they were told against what a node has now.</summary>
    public async Task CheckAsync(string address)
    {
        _isOver = true;
        await Task.WhenAll(_clients);
        var done = _history.Where(static each => each.Number > 0).OrderBy(static each => each.Number).ToList();
        Assert.Distinct(done.Select(static each => each.Number));
        var latestBegin = 0L;
        foreach (var request in done)
        {
            Assert.True(request.End > latestBegin, $"{request} had ended when a request began that got a lower number");
            latestBegin = Math.Max(latestBegin, request.Begin);
        }

        using var client = await ConnectAsync(address);
        await Polling.UntilAsync(
            "the log has a leader",
            () => client.Ask(["EVAL", Audit, $"{Accounts}", .. Keys]) is [':', ..],
            cancellationToken
        );
        Assert.Equal(":0\r\n", client.Ask(["EVAL", Audit, $"{Accounts}", .. Keys]));
        var ledgers = Keys.ToDictionary(
            static key => key,
            key => client.Ask("HGETALL", key).Split("\r\n")[1..^1].Chunk(4).ToDictionary(static field => field[1], static field => field[3])
        );
        foreach (var transfer in _history.Where(static each => each.From is not null))
        {
            var paid = ledgers[transfer.From!].GetValueOrDefault(transfer.Name);
            var got = ledgers[transfer.To!].GetValueOrDefault(transfer.Name);
            var isPossible = paid is null ? transfer.Number == 0 : paid == "1" && (transfer.Number > 0 || transfer.IsUnknown);
            Assert.True(
                paid == got && isPossible,
                $"{transfer} is {paid ?? "0"} times in its first account, and {got ?? "0"} times in its second"
            );
        }

        var drawn = long.Parse(client.Ask("GET", "tickets").Split("\r\n")[1], CultureInfo.InvariantCulture);
        Assert.InRange(drawn, done[^1].Number, done.Count + _history.Count(static each => each.IsUnknown));
    }

    public void Dispose() => _isOver = true;

    private async Task<RawRedis> ConnectAsync(string address)
    {
        var redis = await RawRedis.ConnectAsync(IPEndPoint.Parse(address), cancellationToken);
        Assert.True(token is null || redis.Ask("AUTH", token) == "+OK\r\n");
        return redis;
    }

    private void Work(string address, int client)
    {
        var random = new Random(client);
        for (var count = 0; !_isOver; Thread.Sleep(100))
        {
            try
            {
                using var redis = ConnectAsync(address).GetAwaiter().GetResult();
                while (!_isOver && Ask(redis, $"{client}.{count++}", random))
                {
                    Thread.Sleep(random.Next(20));
                }
            }
            catch (SocketException)
            {
                // The node is down.
            }
        }
    }

    // Returns false if the connection has ended.
    private bool Ask(RawRedis redis, string name, Random random)
    {
        var kind = random.Next(4);
        var from = random.Next(Accounts);
        var begin = TimeProvider.System.GetTimestamp();
        var (one, other) = kind < 2 ? (Keys[from], Keys[(from + random.Next(1, Accounts)) % Accounts]) : (null, null);
        string reply;
        try
        {
            reply = redis.Ask(
                one is not null ? ["EVAL", Transfer, "2", one, other!, name]
                : kind == 2 ? ["INCR", "tickets"]
                : ["EVAL", Audit, $"{Accounts}", .. Keys]
            );
        }
        catch (IOException)
        {
            reply = "";
        }

        var isWhole = reply.EndsWith('\n');
        Assert.False(reply.StartsWith("-ERR", StringComparison.Ordinal), reply);
        if (kind == 3)
        {
            Assert.True(!isWhole || reply is ":0\r\n" or ['-', ..], $"the balances add up to {reply}");
        }
        else
        {
            _history.Enqueue(
                new Request(name, one, other, begin, TimeProvider.System.GetTimestamp(), isWhole ? reply.TrimEnd() : "-UNKNOWN")
            );
        }

        return isWhole;
    }

    private sealed record Request(string Name, string? From, string? To, long Begin, long End, string Reply)
    {
        public long Number { get; } = Reply[0] == ':' ? long.Parse(Reply.AsSpan(1), CultureInfo.InvariantCulture) : 0;

        public bool IsUnknown => Reply.StartsWith("-UNKNOWN", StringComparison.Ordinal);
    }
}
