using System.Globalization;
using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// A backup has all accounts of the bank at one moment, but for those in slots that it names as in doubt. An account has exactly the
/// transfers whose tickets it has counted, and all that were answered before the backup began. No coin is doubled, or lost if no account is
/// in doubt.
/// </summary>
internal sealed class BankBackups(BankBalances bank)
{
    /// <summary>True for a key of the bank.</summary>
    public bool Has(Key key) => bank.Plan is not null && key.Span.StartsWith(Encoding.ASCII.GetBytes(BankPlan.Prefix));

    /// <summary>Returns the requests that are done.</summary>
    public IReadOnlyList<BankRequest> Answered() => [.. bank.Requests.Where(static request => request.Told == Told.Done)];

    /// <summary>Returns a sentence for each thing that is wrong with a backup.</summary>
    public IEnumerable<string> ProblemsOf(BackupBegin begin, BackupContent backup) =>
        bank.Plan is { } plan ? ProblemsOf(plan, UndoubtedAccounts(plan, backup), begin, backup) : [];

    private static int[] UndoubtedAccounts(BankPlan plan, BackupContent backup) =>
        [.. Enumerable.Range(0, plan.Accounts).Where(account => !backup.Doubts.ContainsKey(Slot.Of(plan.LedgerOf(account)).Index))];

    private static string TextOf(ReadOnlyMemory<byte> bytes) => Encoding.ASCII.GetString(bytes.Span);

    private static IEnumerable<CollectionElement> ElementsOf(BackupContent backup, Key key) =>
        backup.Entries[key].SelectMany(static entry => entry.Part?.Elements ?? []);

    private IEnumerable<string> ProblemsOf(BankPlan plan, int[] accounts, BackupBegin begin, BackupContent backup)
    {
        var ledgers = accounts.ToDictionary(
            static account => account,
            account => ElementsOf(backup, plan.LedgerOf(account)).Select(static field => TextOf(field.Name)).ToHashSet()
        );
        foreach (var account in accounts)
        {
            var last = backup.Entries[plan.TicketsOf(account)].SelectMany(static entry => entry.Versions).LastOrDefault();
            var counted = last is { } value ? long.Parse(TextOf(value.Bytes), CultureInfo.InvariantCulture) : 0;
            foreach (var request in bank.Requests.Where(static request => request.IsTransfer))
            {
                if (
                    request.Tickets.Exists(ticket =>
                        ticket.Account == account && (ticket.Number <= counted) != ledgers[account].Contains(request.Id)
                    )
                )
                {
                    yield return $"has {counted} tickets in account {account}, and its ledger disagrees about {request}.";
                }
            }

            foreach (
                var request in begin.Answered.Where(request =>
                    request.Tickets.Exists(its => its.Account == account && its.Number > counted)
                )
            )
            {
                yield return $"has {counted} tickets in account {account}, after {request}.";
            }
        }

        foreach (var transfer in bank.Requests.Where(each => each.IsTransfer && accounts.Contains(each.From) && accounts.Contains(each.To)))
        {
            if (ledgers[transfer.From].Contains(transfer.Id) != ledgers[transfer.To].Contains(transfer.Id))
            {
                yield return $"has half of {transfer}.";
            }
        }

        var coins = accounts.SelectMany(account => ElementsOf(backup, plan.CoinsOf(account))).ToLookup(static coin => TextOf(coin.Value));
        foreach (var mint in bank.Requests.Where(static request => request.Kind == BankKind.Mint))
        {
            var places = coins[mint.Id].Count();
            if (places > 1 || (places == 0 && accounts.Length == plan.Accounts && begin.Answered.Contains(mint)))
            {
                yield return $"has the coin of {mint} in {places} places.";
            }
        }
    }
}
