using System.Globalization;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Workloads;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// Counters that merge (docs/redis/collections.md). No answer ever has an amount twice, or one that was refused. In the end all nodes say
/// the same, with every acknowledged amount that nothing has ended, and with none that a SET, a delete or an expiry has. That stays so
/// while the floors rise, until an atomic operation leaves a plain value. Between values that were made without each other in view the last
/// write decides, and the oracle accepts what that loses or keeps.
/// </summary>
internal sealed class CountersMerge(IClusterUnderTest cluster, History history, CounterHistory counters) : IOracle
{
    private readonly Dictionary<Key, CountOp> _last = [];

    public void Ended(Operation operation)
    {
        if (operation is not CountOp { Number: { } number } request)
        {
            return;
        }

        var counter = counters.Find(request.Key)!;
        var (once, twice, left) = counter.Split(number);
        if (twice != 0 || left != 0)
        {
            Report(FailureKind.Outcome, $"{request} says {number}, which has {SharedCounter.Names(twice)} twice, and {left} left over.");
        }
        else if (counter.AmountsIn(once).FirstOrDefault(static other => other.Told == Told.NotDone) is { } refused)
        {
            Report(FailureKind.Outcome, $"{request} counts what was reported as not happening: {refused}.");
        }
        else if (counter.AmountsIn(once).Count(static other => other.Kind == CountKind.Set) > 1)
        {
            Report(FailureKind.Outcome, $"{request} adds up the values of two SETs: {SharedCounter.Names(once)}.");
        }
    }

    public async Task RepairedAsync()
    {
        if (cluster.Counters is not { } plan)
        {
            return;
        }

        var client = new CounterClient(Operation.LastReader, cluster, counters, cluster.For("last reader of counters"));
        var bound = CollectionsAgree.BoundOf(cluster);
        await UntilAsync(bound, counter => Task.FromResult(Difference(counter) ?? Unexpired(counter)));
        await UntilAsync(Convergence.Bound, counter => ReadAsync(client, counter));
        if (cluster.HealsQuickly)
        {
            await UntilAsync(bound, counter => Task.FromResult(Unswept(counter)));
            await UntilAsync(Convergence.Bound, counter => ReadAsync(client, counter));
        }

        await UntilAsync(Convergence.Bound, counter => AddNothingAsync(client, counter));
        await UntilAsync(bound + plan.ShareTime, counter => FoldAsync(client, counter));
    }

    private string? Difference(SharedCounter counter)
    {
        var copies = CopiesOf(counter);
        return
            !history.Ledger.AnyHints
            && copies.TrueForAll(copy =>
                copy is { IsReadable: true, IsComplete: true } && copy.Container.Digest == copies[0].Container.Digest
            )
            ? null
            : $"the owners of {counter.Key} differ, or hints are left: {Holdings(counter)}.";
    }

    private string? Unexpired(SharedCounter counter)
    {
        var now = UnixTime.From(history.Clocks.Look().Min());
        return counter.Versions.Exists(version => version.Stored.Sibling.ExpiresAt > now)
            ? $"{counter.Key} has not expired by all clocks."
            : null;
    }

    private string? Unswept(SharedCounter counter) =>
        CopiesOf(counter)
            .TrueForAll(copy => copy.Container.Context.Entries.IsEmpty && (copy.Container.IsEmpty || IsAnyVisible(copy.Container)))
            ? null
            : $"the floor has not passed {counter.Key}, or what has ended is not swept: {Holdings(counter)}.";

    private bool IsAnyVisible(Container record) =>
        Array.Exists(record.Siblings.ToArray(), version => version.IsVisible(UnixTime.From(history.Clocks.Latest)));

    // Returns a failure that may pass.
    private async Task<string?> ReadAsync(CounterClient client, SharedCounter counter)
    {
        foreach (var node in Enumerable.Range(0, cluster.Nodes).Where(cluster.IsUp))
        {
            var read = await client.SendAsync(CountKind.Read, counter, node);
            if (read.Told != Told.Done)
            {
                return $"{read}.";
            }

            Judge(counter, read);
        }

        return null;
    }

    private async Task<string?> FoldAsync(CounterClient client, SharedCounter counter) =>
        await AddNothingAsync(client, counter)
        ?? (
            counter.Versions[^1].Stored.Sibling.Kind == ValueKind.Bytes
                ? null
                : $"an atomic operation does not make a plain value of {counter.Key}: {Holdings(counter)}."
        );

    private async Task<string?> AddNothingAsync(CounterClient client, SharedCounter counter)
    {
        var added = await client.SendAsync(CountKind.AddNothing, counter, history.Ledger.OwnersOf(counter.Key).First());
        if (added.Told != Told.Done)
        {
            return $"{added}.";
        }

        Judge(counter, added);
        return null;
    }

    private void Judge(SharedCounter counter, CountOp answer)
    {
        var shown = counter.Split(answer.Number ?? 0).Once;
        var says = $"{answer} says {SharedCounter.Names(shown)}";
        if (!_last.TryAdd(counter.Key, answer))
        {
            var first = _last[counter.Key];
            if ((first.Number ?? 0) != (answer.Number ?? 0))
            {
                Report(
                    FailureKind.Convergence,
                    $"A counter at rest has two counts: {says}, and {first} says {SharedCounter.Names(counter.Split(first.Number ?? 0).Once)}."
                );
            }

            return;
        }

        if (counter.AmountsIn(~shown).FirstOrDefault(request => request.Told == Told.Done && !MayBeGone(counter, request)) is { } lost)
        {
            Report(FailureKind.LostWrite, $"An amount is lost: {lost}. In the end {says}; {Holdings(counter)}.");
        }

        foreach (var request in counter.AmountsIn(shown))
        {
            if (EndOf(counter, SharedCounter.BitOf(request)) is { } end)
            {
                Report(
                    FailureKind.Resurrection,
                    $"An amount is back that {end} has ended: {request}. In the end {says}; {Holdings(counter)}."
                );
            }
        }
    }

    private bool MayBeGone(SharedCounter counter, CountOp request)
    {
        var amount = SharedCounter.BitOf(request);
        var carriers = counter.Versions.FindAll(version => version.Has(amount));
        var others = counter.Versions.FindAll(version => !version.Has(amount));
        return carriers.Exists(carrier =>
                carrier.Expires
                || others.Exists(other => other.IsReset && other.Stored.Follows(carrier.Stored))
                || (carrier.MakesValue && others.Exists(other => counter.Outdoes(other, carrier)))
            )
            || DisksThatLost(carriers) >= (history.IsElastic ? 1 : request.Copies);
    }

    // Returns a version that has ended an amount for good: a reset that has replaced it, or a value with it that has expired.
    private CounterVersion? EndOf(SharedCounter counter, ulong amount)
    {
        var carriers = counter.Versions.FindAll(version => version.Has(amount));
        return counter.Versions.Find(end =>
            end is { HasReachedOwner: true, MakesValue: true }
            && DisksThatLost([end]) == 0
            && (
                end.Has(amount)
                    ? end.Expires && !carriers.Exists(carrier => carrier.MakesValue && carrier != end && carrier.At >= end.At)
                    : end.IsReset
                        && carriers.Exists(carrier => counter.HasReplaced(end, carrier))
                        && !carriers.Exists(carrier => counter.Outdoes(carrier, end))
            )
        );
    }

    private int DisksThatLost(List<CounterVersion> versions) =>
        versions
            .SelectMany(version => history.Ledger.LossesOf(version.Stored.Dot).Concat(history.Ledger.HintLossesOf(version.Stored.Dot)))
            .DistinctBy(static loss => loss.Node)
            .Count();

    private List<HeldRecord> CopiesOf(SharedCounter counter) =>
        [.. history.Ledger.OwnersOf(counter.Key).Select(owner => history.Ledger.Visible(owner, counter.Key))];

    private string Holdings(SharedCounter counter) =>
        $"the owners have {string.Join("; ", CopiesOf(counter).Select(static copy => copy.Container))}";

    // Waits until no counter has a problem, and looks no more at those that have none.
    private async Task UntilAsync(TimeSpan bound, Func<SharedCounter, Task<string?>> find)
    {
        var until = cluster.Loop.Now + bound.Ticks;
        foreach (var counter in counters.All)
        {
            while (await find(counter) is { } problem)
            {
                if (cluster.Loop.Now >= until)
                {
                    Report(
                        FailureKind.Convergence,
                        string.Create(CultureInfo.InvariantCulture, $"After {bound.TotalSeconds:0} s at rest, {problem}")
                    );
                    return;
                }

                await cluster.Loop.PassAsync(bound / 100);
            }
        }
    }

    private void Report(FailureKind kind, string text) => cluster.Violations.Add(kind, nameof(CountersMerge), text);
}
