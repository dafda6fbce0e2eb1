using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// No pop or move is given an item that was removed before it began, and no item is given out twice, whichever nodes run the pops. That
/// nothing pushed is lost is what
/// <see cref="ElementsAddWins"/> holds, and for moves <see cref="BatchesWhole"/>.
/// </summary>
internal sealed class PoppedOnce(IClusterUnderTest cluster, CommandHistory commands, ItemExpectations expectations) : IOracle
{
    public void Ended(Operation operation)
    {
        if (
            operation is not CommandOp { Kind: CommandKind.Pop or CommandKind.Move, Shown: [var (_, name)] } pop
            || commands.Find(pop.Key, name) is not { } item
        )
        {
            return;
        }

        var removals = expectations.RemovalsOf(item);
        var isSingle = item.Versions.Count < 2 && !expectations.MayBeTwice(item) && !expectations.IsLossExcused(pop.Key, removals);
        var other = expectations.WhyGone(item, pop)
            ?? commands.CommandsOf(pop.Key).FirstOrDefault(other => isSingle && other != pop && other.Took(item));
        if (other is not null)
        {
            cluster.Violations.Add(
                FailureKind.Outcome,
                nameof(PoppedOnce),
                $"{pop} is given {name}, which was taken by {other}. {expectations.Whereabouts(item)}"
            );
        }
    }
}
