using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// A read of a whole collection by a strict quorum shows every add that such a quorum had before it began, and nothing that was removed
/// before. A pop that finds nothing is such a read. No read, however sloppy, shows what nobody added, or what was refused.
/// </summary>
internal sealed class PagesTrue(IClusterUnderTest cluster, CommandHistory commands, ItemExpectations expectations) : IOracle
{
    private readonly HashSet<Item> _excused = []; // for good, so that each read need not ask again

    public void Ended(Operation operation)
    {
        if (
            operation is not CommandOp { Told: Told.Done, Kind: CommandKind.Read or CommandKind.Pop or CommandKind.Move } read
            || commands.CollectionOf(read.Key)!.IsCounter
        )
        {
            return;
        }

        foreach (var (field, name) in read.Shown)
        {
            if (
                commands.Find(read.Key, name) is not { IsRefused: false, Adder: null or { MayHaveHappened: true } } item
                || item.Field != field
            )
            {
                Report(FailureKind.Outcome, $"{read} shows {name}, which nobody has added: {commands.Find(read.Key, name)?.Adder}.");
            }
            else if (read.Shown.Count(other => other.Name == name) > 1 && !expectations.MayBeTwice(item))
            {
                Report(FailureKind.Outcome, $"{read} shows {name} twice. {expectations.Whereabouts(item)}");
            }
            else if (read is { Kind: CommandKind.Read, Client: not Operation.LastReader } && expectations.WhyGone(item, read) is { } why)
            {
                Report(FailureKind.Resurrection, $"{read} shows {name} after {why}. {expectations.Whereabouts(item)}");
            }
        }

        if (read.Client != Operation.LastReader && (read.Kind == CommandKind.Read || read.Shown.Count == 0))
        {
            CheckThatAllShow(read);
        }
    }

    private void CheckThatAllShow(CommandOp read)
    {
        var shown = read.Shown.Select(static each => each.Field).ToHashSet();
        foreach (
            var item in commands.ItemsOf(read.Key).Where(item => item.IsDone && !shown.Contains(item.Field) && !_excused.Contains(item))
        )
        {
            if (expectations.MayBeGone(item))
            {
                _excused.Add(item);
            }
            else if (expectations.MustKnow(item, read) && !expectations.MayLackReplacement(item, read))
            {
                Report(FailureKind.Session, $"{read} lacks {item.Name} after {item.Adder}. {expectations.Whereabouts(item)}");
            }
        }
    }

    private void Report(FailureKind kind, string text) => cluster.Violations.Add(kind, nameof(PagesTrue), text);
}
