using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// In the end a transaction is there whole or not at all, whatever its client was told, and so is a move: an item that has left one list
/// has come to the other. Excused are those of which a disk has lost a part, since the parts are repaired one by one, and those that ran at
/// a stand-in, which keeps each record for itself.
/// </summary>
internal sealed class BatchesWhole(IClusterUnderTest cluster, CommandHistory commands, ItemExpectations expectations) : IOracle
{
    public void CameToRest()
    {
        if (commands.Last.Count < commands.Collections.Count)
        {
            return;
        }

        foreach (var command in commands.Commands.Where(static command => command.Kind is CommandKind.Add or CommandKind.AddTogether))
        {
            var versions = command.Items.SelectMany(static item => item.Versions).ToList();
            if (
                command.Items.Find(Shows) is { } there
                && command.Items.Find(item => !item.IsRefused && IsMissing(item) && !MayHaveFailed(item)) is { } missing
                && !versions.Exists(static version => version.IsHint)
                && !expectations.WasAnyLost(versions)
            )
            {
                Report($"{there} is there in the end, and {missing} is not: {command}. {expectations.Whereabouts(missing)}");
            }
        }

        foreach (var item in commands.ItemsOf(Workloads.CollectionPlan.MovedFrom).Where(static item => item.IsDone))
        {
            CheckMove(item);
        }
    }

    private void CheckMove(Item item)
    {
        var last = commands.Last[item.Key];
        var removers = commands.CommandsOf(item.Key).Where(command => expectations.MayRemove(command, item)).ToList();
        if (
            !last.Shown.Contains((item.Field, item.Name))
            && removers is [var move, ..]
            && removers.TrueForAll(static command => command.Kind == CommandKind.Move)
            && expectations.RemovalsOf(item) is { Count: > 0 } removals
            && !expectations.WasAnyLost(removals)
        )
        {
            var moved = commands.Find(move.Target, item.Name) ?? new Item(move.Target, item.Name, item.Name);
            if (IsMissing(moved))
            {
                Report($"{item.Name} has left {item.Key}, and is not in {move.Target}: {move}. {expectations.Whereabouts(moved)}");
            }
        }
    }

    private bool Shows(Item item) => commands.Last[item.Key].Shown.Contains((item.Field, item.Name));

    private bool IsMissing(Item item) =>
        !commands.Last[item.Key].Shown.Exists(shown => shown.Field == item.Field)
        && !expectations.MayBeGone(item)
        && !expectations.MayLackReplacement(item, commands.Last[item.Key]);

    // A command of a transaction fails alone if its key holds another type, and only a reply would say so.
    private bool MayHaveFailed(Item item) =>
        item.Versions.Count == 0
        && commands.CommandsOf(item.Key).Any(static command => command.Kind == CommandKind.PlainSet || command.ChangesType);

    private void Report(string text) => cluster.Violations.Add(FailureKind.Outcome, nameof(BatchesWhole), text);
}
