using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// In the end an acknowledged add is there, on whichever side of a partition it was done, unless something that could know it may have
/// removed it (<see cref="ItemExpectations"/>). What was removed stays gone, and what was refused is on no disk.
/// </summary>
internal sealed class ElementsAddWins(IClusterUnderTest cluster, CommandHistory commands, ItemExpectations expectations) : IOracle
{
    public void CameToRest()
    {
        foreach (var (key, last) in commands.Last)
        {
            foreach (var item in commands.ItemsOf(key))
            {
                Check(item, last);
            }
        }
    }

    private void Check(Item item, CommandOp last)
    {
        if (item.Versions.Count > 0 && (item.IsRefused || item.Adder?.MayHaveHappened == false))
        {
            Report(FailureKind.Outcome, $"{item} was stored, although it was refused: {item.Adder}. {expectations.Whereabouts(item)}");
        }
        else if (last.Shown.Contains((item.Field, item.Name)) && expectations.WhyGone(item, last) is { } why)
        {
            Report(FailureKind.Resurrection, $"{item} is there in the end, after {why}. {expectations.Whereabouts(item)}");
        }
        else if (
            !last.Shown.Exists(shown => shown.Field == item.Field)
            && expectations.MustKnow(item, last)
            && !expectations.MayBeGone(item)
            && !expectations.MayLackReplacement(item, last)
        )
        {
            Report(
                FailureKind.LostWrite,
                $"{item} is gone in the end, and nothing that could know it has removed it: {item.Adder}. {expectations.Whereabouts(item)}"
            );
        }
    }

    private void Report(FailureKind kind, string text) => cluster.Violations.Add(kind, nameof(ElementsAddWins), text);
}
