using System.Globalization;
using System.Text;
using Toystore.Core;
using Toystore.Node.Collections;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Workloads;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// Once everything works again, the owners of a collection come to hold the same with nobody reading, and then every node gives the same
/// answer about it: also when that has to come from the disks, and not from what the leader has in memory.
/// </summary>
internal sealed class CollectionsAgree(IClusterUnderTest cluster, History history, CommandHistory commands, ItemExpectations expectations)
    : IOracle
{
    // The longest expiry, and what clocks may be apart.
    private static readonly TimeSpan Expiring = TimeSpan.FromSeconds(18);

    /// <summary>Returns the time that healing has, from when everything works: some exchanges, and a pause of the scrubber.</summary>
    public static TimeSpan BoundOf(IClusterUnderTest cluster) => cluster.HealsQuickly ? Floors.Bound : TimeSpan.FromMinutes(30);

    public async Task RepairedAsync()
    {
        if (commands.Commands.Any(static command => command.Kind == CommandKind.Expire))
        {
            await cluster.Loop.PassAsync(Expiring);
        }

        if (commands.Collections.Count > 0 && await UntilAsync(BoundOf(cluster), () => Task.FromResult(Difference())))
        {
            var reader = new CollectionClient(Operation.LastReader, cluster, commands, cluster.For("last reader of collections"));
            foreach (var collection in commands.Collections)
            {
                await UntilAsync(Convergence.Bound, () => ProblemAsync(reader, collection));
            }
        }
    }

    private static string Sorted(CommandOp read) =>
        string.Join(" ", read.Shown.Select(static shown => shown.Name).Order(StringComparer.Ordinal));

    private string? Difference()
    {
        // A write whose outcome is unknown may reach a slow disk after the last read. Every write has the head in its batch.
        if (commands.Collections.FirstOrDefault(collection => cluster.IsWriting(collection.Key)) is { } written)
        {
            return $"a write of {written.Key} is still on its way to a disk.";
        }

        foreach (var record in commands.Records)
        {
            var copies = history.Ledger.OwnersOf(record).Select(owner => history.Ledger.Visible(owner, record)).ToList();
            if (
                !copies.TrueForAll(copy =>
                    copy is { IsReadable: true, IsComplete: true }
                    && copy.Container.Digest == copies[0].Container.Digest
                    && PackedVersion.AllIn(copy.Container).SequenceEqual(PackedVersion.AllIn(copies[0].Container))
                )
            )
            {
                return $"the owners differ in a record of {commands.CollectionOf(record)!.Key}: {expectations.Holdings(record)}.";
            }
        }

        return null;
    }

    // Returns a failure that may pass. Answers that differ are reported at once.
    private async Task<string?> ProblemAsync(CollectionClient reader, SharedCollection collection)
    {
        var reads = new List<CommandOp>();
        foreach (var node in Enumerable.Range(0, cluster.Nodes).Where(cluster.ServesRedis))
        {
            reads.Add(await reader.ReadAsync(collection, node));
            if (reads[^1].Told != Told.Done && reads[^1].Problem?.StartsWith("WRONGTYPE", StringComparison.Ordinal) != true)
            {
                return $"{reads[^1]}.";
            }
        }

        if (reads.Find(read => read.Told != reads[0].Told || Sorted(read) != Sorted(reads[0])) is { } other)
        {
            Report($"Nodes answer differently in the end: {reads[0]}, and {other}.");
        }
        else if (reads[0].Told == Told.Done && OnDisks(collection.Key) != Sorted(reads[0]))
        {
            Report($"{reads[0]} is not what all owners have on their disks: [{OnDisks(collection.Key)}].");
        }

        commands.Last[collection.Key] = reads[0];
        return null;
    }

    // Returns the names of the elements that a head shows, sorted. Of several versions, packed or not, the last one shows.
    private string OnDisks(Key key)
    {
        var owner = history.Ledger.OwnersOf(key).First();
        var now = UnixTime.From(cluster.WallClock(owner));
        var held = history.Ledger.Visible(owner, key).Container;
        if (CollectionHead.Of(held, now) is not { } head || !head.IsAlive(now))
        {
            return "";
        }

        var inRecords =
            from record in commands.Records
            where record != key && commands.CollectionOf(record)!.Key == key
            from version in history.Ledger.Visible(owner, record).Container.Siblings.ToArray()
            where ElementRecords.GenerationOf(version) is { } its && head.RecordGenerations.Contains(its)
            let name = Encoding.Latin1.GetString(record.Span[(ElementKeys.PrefixOf(key).Length + 1)..])
            select (Name: name, version.Dot, ItemName: CommandHistory.NameIn(record, version));
        var packed =
            from version in PackedVersion.AllIn(held)
            where head.Generations.Contains(version.Generation)
            select (version.Name, version.Dot, version.ItemName);
        var names = inRecords
            .Concat(packed)
            .GroupBy(static version => version.Name)
            .Select(static versions => versions.MaxBy(static version => version.Dot).ItemName);
        return string.Join(" ", names.Order(StringComparer.Ordinal));
    }

    private async Task<bool> UntilAsync(TimeSpan bound, Func<Task<string?>> find)
    {
        for (var until = cluster.Loop.Now + bound.Ticks; await find() is { } problem; await cluster.Loop.PassAsync(bound / 200))
        {
            if (cluster.Loop.Now >= until)
            {
                Report(string.Create(CultureInfo.InvariantCulture, $"{bound.TotalSeconds:0} s after everything was mended, {problem}"));
                return false;
            }
        }

        return true;
    }

    private void Report(string text) => cluster.Violations.Add(FailureKind.Convergence, nameof(CollectionsAgree), text);
}
