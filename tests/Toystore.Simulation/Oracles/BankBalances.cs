using System.Text;
using Toystore.Commands;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Workloads;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// Atomic operations are linearizable, also across slots, without any exception. No ticket is won twice, and nobody reads or wins one that
/// was outdated when the request began. Balances always add up to zero. In the end a transfer is in both its accounts or in neither, once
/// if it was done and never if it was refused, and each coin is in one list.
/// </summary>
internal sealed class BankBalances(IClusterUnderTest cluster) : IOracle
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly List<BankRequest> _requests = [];
    private readonly Dictionary<(int Account, long Number), BankRequest> _winners = [];
    private readonly Dictionary<int, long> _highest = [];

    /// <summary>The plan of the clients; null if the run has none.</summary>
    public BankPlan? Plan { get; set; }

    /// <summary>All requests so far.</summary>
    public IReadOnlyList<BankRequest> Requests => _requests;

    /// <summary>A client is about to send a request.</summary>
    public void Began(BankRequest request)
    {
        request.Earlier = new(_highest);
        _requests.Add(request);
    }

    /// <summary>A request has its outcome.</summary>
    public void Ended(BankRequest request)
    {
        if (request.Total != 0)
        {
            Report(FailureKind.Outcome, $"{request} sees a part of a transfer: the balances add up to {request.Total}.");
        }

        if (
            request.Detail is { } error
            && (error.StartsWith("ERR", StringComparison.Ordinal) || error.StartsWith("CROSSSLOT", StringComparison.Ordinal))
        )
        {
            Report(FailureKind.Outcome, $"{request} is refused for good.");
        }

        foreach (var ticket in request.Tickets.Where(ticket => !_winners.TryAdd(ticket, request)))
        {
            Report(FailureKind.Outcome, $"A number is given out twice: to {_winners[ticket]}, and to {request}.");
        }

        foreach (var (account, found) in request.Read.Concat(request.Tickets.Select(static ticket => (ticket.Account, ticket.Number - 1))))
        {
            var least = request.Earlier.GetValueOrDefault(account);
            var most = _requests.Count(other => other.Told != Told.NotDone && other.Draws(account));
            if (found < least || found > most)
            {
                Report(FailureKind.Outcome, $"{request} finds {found} in account {account}, where {least} to {most} are possible.");
            }
        }

        // A plain read may see an operation that has not been answered, and that a read of other owners misses.
        foreach (var (account, number) in request.Tickets.Concat(request.Kind == BankKind.Get ? [] : request.Read))
        {
            _highest[account] = Math.Max(number, _highest.GetValueOrDefault(account));
        }
    }

    public async Task RepairedAsync()
    {
        if (Plan is not { } plan)
        {
            return;
        }

        var reads = Enumerable
            .Range(0, plan.Accounts)
            .SelectMany(account =>
                (Words[])
                    [
                        Words.Of("hgetall", plan.LedgerOf(account)),
                        Words.Of("get", plan.TicketsOf(account)),
                        Words.Of("lrange", plan.CoinsOf(account), 0, -1),
                    ]
            );
        var until = cluster.Loop.Now + Convergence.Bound.Ticks;
        for (var node = 0; ; node = (node + 1) % cluster.Nodes)
        {
            var reply = await BankClient.ReadAtomicallyAsync(cluster, plan, node, reads);
            if (reply is Reply.Array(var all))
            {
                Check([.. all.Chunk(3)]);
                return;
            }

            if (cluster.Loop.Now >= until)
            {
                Report(FailureKind.Convergence, $"After everything was mended, the accounts cannot be read: {reply}");
                return;
            }

            await cluster.Loop.PassAsync(Pause);
        }
    }

    private static string TextIn(Reply reply) => Encoding.UTF8.GetString(((Reply.Bulk)reply).Bytes.Span);

    private static bool IsPossible(BankRequest request, long times) =>
        times == 0 ? request.Told != Told.Done : times == 1 && request.Told != Told.NotDone;

    private void Check(Reply[][] accounts)
    {
        var ledgers = Array.ConvertAll(accounts, static account =>
            ((Reply.Array)account[0])
                .Items.Chunk(2)
                .ToDictionary(static pair => TextIn(pair[0]), static pair => BankClient.NumberIn(pair[1]))
        );
        if (ledgers.Sum(static ledger => ledger.GetValueOrDefault("balance")) is not 0 and var total)
        {
            Report(FailureKind.LostWrite, $"In the end the balances add up to {total}.");
        }

        foreach (var transfer in _requests.Where(static request => request.IsTransfer))
        {
            var paid = ledgers[transfer.From].GetValueOrDefault(transfer.Id);
            var got = ledgers[transfer.To].GetValueOrDefault(transfer.Id);
            if (paid != got || !IsPossible(transfer, paid))
            {
                Report(FailureKind.Outcome, $"In the end {transfer} is {paid} times in its first account, and {got} times in its second.");
            }
        }

        foreach (var (account, ledger) in ledgers.Index())
        {
            var singles = _requests.Where(request => !request.IsTransfer && request.Draws(account)).ToList();
            var drawn = BankClient.NumberIn(accounts[account][1]) - ledger.Keys.Count(static field => field != "balance");
            if (
                drawn < singles.Count(static each => each.Told == Told.Done)
                || drawn > singles.Count(static each => each.Told != Told.NotDone)
            )
            {
                Report(
                    FailureKind.Outcome,
                    $"In the end account {account} has {drawn} tickets beside its transfers, which its increments do not explain."
                );
            }
        }

        var coins = accounts.SelectMany(static account => ((Reply.Array)account[2]).Items).ToLookup(TextIn);
        foreach (var mint in _requests.Where(request => request.Kind == BankKind.Mint && !IsPossible(request, coins[request.Id].Count())))
        {
            Report(FailureKind.Outcome, $"In the end the coin of {mint} is in {coins[mint.Id].Count()} places.");
        }
    }

    private void Report(FailureKind kind, string text) => cluster.Violations.Add(kind, nameof(BankBalances), text);
}
