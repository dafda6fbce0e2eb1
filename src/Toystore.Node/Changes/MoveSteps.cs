using System.Globalization;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>
/// The steps that slots take from one topology to the next. A slot that ends one move and begins another counts for both.
/// </summary>
internal sealed record MoveSteps(int Begun, int ReadNew, int Settled, int CalledOff, int Reordered, IReadOnlyList<NodeId> Gone, int Left)
{
    /// <summary>The number of steps.</summary>
    public int Count => Begun + ReadNew + Settled + CalledOff + Reordered;

    /// <summary>Compares a topology with the next one, which <see cref="Topology.Advance"/> made of it.</summary>
    public static MoveSteps Between(Topology last, Topology next)
    {
        int begun = 0,
            readNew = 0,
            settled = 0,
            calledOff = 0,
            reordered = 0;
        for (var index = 0; index < Slot.Count; index++)
        {
            var slot = new Slot((ushort)index);
            if (next.SinceOf(slot) != next.Epoch.Number)
            {
                continue;
            }

            var was = last.StageOf(slot);
            var now = next.StageOf(slot);
            begun += now == MoveStage.ReadOld ? 1 : 0;
            readNew += now == MoveStage.ReadNew ? 1 : 0;
            settled += was == MoveStage.ReadNew ? 1 : 0;
            calledOff += was == MoveStage.ReadOld && now != MoveStage.ReadNew ? 1 : 0;
            reordered += was == MoveStage.Settled && now == MoveStage.Settled ? 1 : 0;
        }

        return new MoveSteps(begun, readNew, settled, calledOff, reordered, [.. Ids(last).Except(Ids(next))], Unfinished(next));
    }

    /// <summary>
    /// Formats the steps for the history: <c>128 slots begin to move, 64 are read from their new owners, 60 have moved. 1200 are left.</c>
    /// </summary>
    public override string ToString()
    {
        (int Count, string One, string Many)[] all =
        [
            (Begun, "begins to move", "begin to move"),
            (ReadNew, "is read from its new owners", "are read from their new owners"),
            (Settled, "has moved", "have moved"),
            (CalledOff, "stays after all", "stay after all"),
            (Reordered, "has its owners in another order", "have their owners in another order"),
        ];
        var said = all.Where(each => each.Count > 0)
            .Select(
                (each, place) =>
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{each.Count}{(place > 0 ? "" : each.Count == 1 ? " slot" : " slots")} {(each.Count == 1 ? each.One : each.Many)}"
                    )
            );
        var gone = Gone.Select(id => $"{id} has left");
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{string.Join(", ", said.Concat(gone))}. {(Left == 0 ? "Nothing is left to move." : $"{Left} {(Left == 1 ? "is" : "are")} left.")}"
        );
    }

    private static IEnumerable<NodeId> Ids(Topology topology) => topology.Members.ToArray().Select(member => member.Id);

    private static int Unfinished(Topology topology)
    {
        var count = 0;
        for (var index = 0; index < Slot.Count; index++)
        {
            var slot = new Slot((ushort)index);
            count += topology.StageOf(slot) != MoveStage.Settled || topology.Goal.Has(slot) ? 1 : 0;
        }

        return count;
    }
}
