using System.Globalization;
using System.Text;
using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Oracles;
using Toystore.Simulation.Redis;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>A client that moves amounts and coins between accounts in different slots, and draws numbers from them.</summary>
internal sealed class BankClient(World world, BankPlan plan, string name, Chance chance)
{
    private const int WatchesMax = 3; // EXEC may give up although its key has not changed

    private const string Transfer = """
        local k = #KEYS == 4 and KEYS or {ARGV[3], ARGV[4], ARGV[5], ARGV[6]}
        redis.call('hincrby', k[1], 'balance', -ARGV[2])
        redis.call('hincrby', k[1], ARGV[1], 1)
        redis.call('hincrby', k[2], 'balance', ARGV[2])
        redis.call('hincrby', k[2], ARGV[1], 1)
        return {redis.call('incr', k[3]), redis.call('incr', k[4])}
        """;

    private static readonly Reply Gone = Errors.MaybeDone("the process has ended");

    private int _requests;

    private BankBalances Bank => world.Oracles.Bank;

    /// <summary>Sends requests together, and returns the reply to the last one.</summary>
    public static async Task<Reply> AskAsync(IClusterUnderTest cluster, int node, params IReadOnlyList<Words> requests) =>
        await cluster.AskRedisAsync(node, requests) ?? Gone;

    /// <summary>
    /// Runs reads as one atomic operation. Without a leader, a transaction of reads alone would be split by slot, so this one watches a key
    /// that nobody writes.
    /// </summary>
    public static async Task<Reply> ReadAtomicallyAsync(IClusterUnderTest cluster, BankPlan plan, int node, IEnumerable<Words> reads)
    {
        using var connection = await cluster.ConnectAsync(node);
        Words[] requests = [Words.Of("watch", plan.Unwritten), .. RedisConnection.Transaction(reads)];
        for (var tries = 0; connection is not null && tries < WatchesMax; tries++)
        {
            var replies = await Task.WhenAll(connection.Send(requests));
            if (replies[^1] is not Reply.NullArray)
            {
                return replies[^1] ?? Gone;
            }

            if (replies[0] is Reply.Error refusal)
            {
                return refusal;
            }
        }

        return connection is null ? Gone : Errors.Of(ErrorCause.Transient, "the watched key seems to change all the time");
    }

    /// <summary>Returns the number in a reply; 0 for a null.</summary>
    public static long NumberIn(Reply reply) =>
        reply switch
        {
            Reply.Integer(var number) => number,
            Reply.Bulk(var bytes) => long.Parse(Encoding.UTF8.GetString(bytes.Span), CultureInfo.InvariantCulture),
            Reply.Null => 0,
            _ => throw new InvalidOperationException($"{reply} is no number"),
        };

    /// <summary>Sends requests to any node, until the world's time has come.</summary>
    public Task RunAsync(long until) =>
        plan.HasNotes
            ? Task.WhenAll(SendAsync(until), new NoteClient(world, plan, name, world.For($"notes of {name}")).RunAsync(until))
            : SendAsync(until);

    /// <summary>Sends one request for an account, and returns it with its outcome.</summary>
    public async Task<BankRequest> AskAsync(int node, int from, BankKind kind)
    {
        var request = new BankRequest($"{name}.{++_requests}", kind, from, (from + chance.Next(1, plan.Accounts)) % plan.Accounts);
        world.Trace.Note(name, $"asks {world.Nodes[node].Id} for {request}");
        Bank.Began(request);
        await RunAsync(request, node);
        world.Trace.Note(name, $"is told of {request}");
        Bank.Ended(request);
        return request;
    }

    private async Task SendAsync(long until)
    {
        while (world.Loop.Now < until)
        {
            await world.Loop.PassAsync(chance.Exponential(plan.Pause));
            var node = chance.Next(world.Nodes.Count);
            if (world.ServesRedis(node))
            {
                await AskAsync(node, chance.Next(plan.Accounts), chance.Pick(plan.Kinds));
            }
        }
    }

    private static Told ToldBy(Reply reply) =>
        reply is not Reply.Error ? Told.Done
        : Errors.IsUnknown(reply) ? Told.Unknown
        : Told.NotDone;

    private async Task RunAsync(BankRequest request, int node)
    {
        if (request.Kind is BankKind.Update or BankKind.Get)
        {
            if (request.Kind == BankKind.Update)
            {
                await UpdateAsync(request, node);
            }
            else
            {
                await GetAsync(request, node);
            }

            return;
        }

        var reply = await (request.Kind == BankKind.Audit ? AuditAsync(node) : AskAsync(world, node, WordsOf(request)));
        request.Told = ToldBy(reply);
        request.Detail = (reply as Reply.Error)?.Text;
        if (request.Told != Told.Done)
        {
            return;
        }

        var items = (reply as Reply.Array)?.Items ?? [reply];
        switch (request.Kind)
        {
            case BankKind.Audit:
                request.Total = items.Take(plan.Accounts).Sum(NumberIn);
                request.Read.AddRange(items.Skip(plan.Accounts).Select(static (count, account) => (account, NumberIn(count))));
                break;
            case BankKind.Increment:
                request.Tickets.Add((request.From, NumberIn(reply)));
                break;
            case BankKind.Script or BankKind.HiddenScript or BankKind.Transaction:
                request.Tickets.AddRange([(request.From, NumberIn(items[^2])), (request.To, NumberIn(items[^1]))]);
                break;
            default:
                break;
        }
    }

    private Task<Reply> AuditAsync(int node)
    {
        var accounts = Enumerable.Range(0, plan.Accounts);
        var balances = accounts.Select(account => Words.Of("hget", plan.LedgerOf(account), "balance"));
        var tickets = accounts.Select(account => Words.Of("get", plan.TicketsOf(account)));
        return ReadAtomicallyAsync(world, plan, node, balances.Concat(tickets));
    }

    private Words[] WordsOf(BankRequest request)
    {
        var id = request.Id;
        var amount = chance.Next(1, 100);
        var from = plan.LedgerOf(request.From);
        var to = plan.LedgerOf(request.To);
        var one = plan.TicketsOf(request.From);
        var other = plan.TicketsOf(request.To);
        return request.Kind switch
        {
            BankKind.Script => [Words.Of("eval", Transfer, 4, from, to, one, other, id, amount)],
            BankKind.HiddenScript => [Words.Of("eval", Transfer, 1, from, id, amount, from, to, one, other)],
            BankKind.Transaction => RedisConnection.Transaction(
                Words.Of("hincrby", from, "balance", -amount),
                Words.Of("hincrby", from, id, 1),
                Words.Of("hincrby", to, "balance", amount),
                Words.Of("hincrby", to, id, 1),
                Words.Of("incr", one),
                Words.Of("incr", other)
            ),
            BankKind.Increment => [Words.Of("incr", one)],
            BankKind.Mint => [Words.Of("eval", "return redis.call('rpush', KEYS[1], ARGV[1])", 1, plan.CoinsOf(request.From), id)],
            _ => [Words.Of("lmove", plan.CoinsOf(request.From), plan.CoinsOf(request.To), "left", "right")],
        };
    }

    private async Task UpdateAsync(BankRequest request, int node)
    {
        var options = new WriteOptions { Policy = ConflictPolicy.LastWriteWins };
        var outcome = await world.AskAsync<WriteOutcome?>(
            node,
            async store => await store.UpdateAsync(plan.TicketsOf(request.From), new Update.Add(1), options),
            null
        );
        (request.Told, request.Detail) = outcome switch
        {
            WriteOutcome.Done => (Told.Done, null),
            WriteOutcome.NotDone refusal => (Told.NotDone, refusal.Detail),
            _ => (Told.Unknown, outcome?.ToString()),
        };
        if (outcome is WriteOutcome.Done { Update.Value: { } value })
        {
            request.Tickets.Add((request.From, NumberIn(new Reply.Bulk(value.Bytes))));
        }
    }

    private async Task GetAsync(BankRequest request, int node)
    {
        var key = plan.TicketsOf(request.From);
        var options = new ReadOptions
        {
            Policy = ConflictPolicy.LastWriteWins,
            R = world.Ring.Voters.QuorumsOf(Slot.Of(key)).Strict.Reads,
            Sloppy = false,
        };
        var outcome = await world.AskAsync<ReadOutcome?>(node, async store => await store.GetAsync(key, options), null);
        request.Told = outcome is ReadOutcome.Found or ReadOutcome.NotFound ? Told.Done : Told.NotDone;
        if (request.Told == Told.Done)
        {
            request.Read.Add((request.From, outcome is ReadOutcome.Found found ? NumberIn(new Reply.Bulk(found.Values[^1].Bytes)) : 0));
        }
    }
}
