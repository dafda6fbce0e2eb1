using System.Globalization;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// HINCRBY, and a transaction that watches its key, give no number twice, and a counter is never less than what was acknowledged, nor more
/// than what may have happened. The exception is that of conditional writes: two actors (two owners, or one before and after a restart) may
/// each build on the same number, if the first of them had not acknowledged when the second began, or a disk has lost its write. Then the
/// last write decides, and from there on only the upper bound is demanded.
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
                && !HadTwoDeciders(increments, versions)
            )
            {
                Report($"An increment is lost: {command} says {count}, beside {other}. {expectations.Holdings(versions[0].Record)}.");
            }
        }
    }

    private static long NumberIn(StoredVersion version) =>
        long.Parse(CommandHistory.NameIn(version.Record, version.Sibling), CultureInfo.InvariantCulture);

    private List<StoredVersion> VersionsOf(Key key) =>
        [
            .. commands
                .Records.Where(record => record != key && commands.CollectionOf(record)!.Key == key)
                .SelectMany(commands.VersionsOf)
                .Where(static version => version.Sibling.Kind == ValueKind.Element),
        ];

    private bool HadTwoDeciders(List<CommandOp> increments, List<StoredVersion> versions) =>
        versions.Exists(second =>
            versions.Exists(first => first.Moment < second.Moment && !second.Follows(first) && MayHaveMissed(increments, first, second))
        );

    private bool MayHaveMissed(List<CommandOp> increments, StoredVersion first, StoredVersion second)
    {
        if (expectations.WasAnyLost([first]))
        {
            return true;
        }

        var began = increments.Find(increment => increment.MayHaveWritten(second))?.Begin ?? 0;
        return first.Dot.Actor != second.Dot.Actor
            && !increments.Exists(increment =>
                increment.Told == Told.Done
                && increment.End < began
                && increment.Number == NumberIn(first)
                && increment.MayHaveWritten(first)
                && !increments.Exists(other => other.IsOpen && other.MayHaveWritten(first))
            );
    }

    private void Report(string text) => cluster.Violations.Add(FailureKind.Outcome, nameof(CountersAddUp), text);
}
