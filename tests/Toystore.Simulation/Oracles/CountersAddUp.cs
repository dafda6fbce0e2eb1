using System.Globalization;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// HINCRBY, and a transaction that watches its key, give no number twice, and a counter is never less than what was acknowledged, nor more
/// than what may have happened. One lost disk is no excuse (see <see cref="ItemExpectations.IsLossExcused"/>).
/// </summary>
internal sealed class CountersAddUp(IClusterUnderTest cluster, CommandHistory commands, ItemExpectations expectations) : IOracle
{
    public void Ended(Operation operation)
    {
        if (operation is not CommandOp { Told: Told.Done } command || !commands.CollectionOf(command.Key)!.IsCounter)
        {
            return;
        }

        var count =
            command.Kind != CommandKind.Read ? command.Number
            : command.Shown is [var (_, text)] ? long.Parse(text, CultureInfo.InvariantCulture)
            : 0;
        var increments = commands.CommandsOf(command.Key).Where(static other => other.IsAtomic && other.MayHaveHappened).ToList();
        if (count > increments.Count)
        {
            Report($"{command} says {count}, and only {increments.Count} increments may have happened.");
        }

        var versions = VersionsOf(command.Key);
        foreach (var other in increments.Where(other => other != command && other.Told == Told.Done))
        {
            var isBefore = other.End < command.Begin && (command.IsAtomic ? other.Number >= count : other.Number > count);
            if (
                (isBefore || (command.IsAtomic && other.Number == count))
                && expectations.Reaches(other, [.. versions, .. commands.VersionsOf(command.Key)], command)
                && !HasMissedLostWrite(command.Key, versions)
            )
            {
                var record = versions.FirstOrDefault()?.Record ?? command.Key;
                Report($"An increment is lost: {command} says {count}, beside {other}. {expectations.Holdings(record)}.");
            }
        }
    }

    private List<StoredVersion> VersionsOf(Key key) =>
        [
            .. commands.PackedOf(key),
            .. commands
                .Records.Where(record => record != key && commands.CollectionOf(record)!.Key == key)
                .SelectMany(commands.VersionsOf)
                .Where(static version => version.Sibling.Kind == ValueKind.Element),
        ];

    private bool HasMissedLostWrite(Key key, List<StoredVersion> versions) =>
        versions.Exists(second =>
            versions.Exists(first => first.Moment < second.Moment && !second.Follows(first) && expectations.IsLossExcused(key, [first]))
        );

    private void Report(string text) => cluster.Violations.Add(FailureKind.Outcome, nameof(CountersAddUp), text);
}
