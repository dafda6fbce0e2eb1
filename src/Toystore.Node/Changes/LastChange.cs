using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>
/// Finds the way back from the last change that is still being carried out, as far as the topology shows it: a leaving member stays, and a
/// member that has just joined leaves. All changes that were made with one topology are taken back together. A removal cannot be taken
/// back: the data of a removed member count as lost, and the others go on without them. Weights and zones leave no trace of their earlier
/// values.
/// </summary>
internal static class LastChange
{
    /// <summary>Returns the changes that take back the last one, or a sentence that says why none can.</summary>
    public static (IReadOnlyList<ClusterChange> Back, string? Problem) Of(Topology topology)
    {
        var moves = new MovesLeft(topology);
        Member[] members = topology.Members.ToArray();
        var joining = members.Where(member => IsJoining(moves, member)).ToArray();
        var leaving = members.Where(member => member.Phase == MemberPhase.Leaving).ToArray();
        FormerMember[] removed =
        [
            .. topology
                .Former.ToArray()
                .Where(former => former.Exit != MemberExit.Left && topology.Owners.Nodes.BinarySearch(former.Id) >= 0),
        ];
        var last = joining
            .Concat(leaving)
            .Select(member => topology.SinceOf(member.Id))
            .Concat(removed.Select(former => former.Gone))
            .DefaultIfEmpty()
            .Max();
        if (last == 0)
        {
            return (
                [],
                "No node is joining or leaving, so there is nothing to cancel. A relayout cannot be cancelled. To undo a change of weight or zone, set the old value: `toystore topology history` shows what changed."
            );
        }

        if (removed.Where(former => former.Gone == last).Select(former => former.Id).ToArray() is { Length: > 0 } gone)
        {
            var names = string.Join(", ", gone);
            var are = gone.Length == 1 ? "was" : "were";
            return (
                [],
                $"The last change cannot be cancelled: {names} {are} removed in topology {last}, and a removed member's data counts as lost. A node can join instead, with a new id and an empty data directory."
            );
        }

        return (
            [
                .. leaving
                    .Where(member => topology.SinceOf(member.Id) == last)
                    .Select(member => new ClusterChange("stay", member.Id.ToString())),
                .. joining
                    .Where(member => topology.SinceOf(member.Id) == last)
                    .Select(member => new ClusterChange("leave", member.Id.ToString())),
            ],
            null
        );
    }

    // False for a member that has owned a slot for longer: it was leaving, and was told to stay.
    private static bool IsJoining(MovesLeft moves, Member member)
    {
        var topology = moves.Topology;
        var since = topology.SinceOf(member.Id);
        if (member.Phase != MemberPhase.Present || since <= 1 || moves.Of(member.Id).Gains == 0)
        {
            return false;
        }

        for (var i = 0; i < Slot.Count; i++)
        {
            if (topology.BegunOf(new Slot((ushort)i), member.Id) is > 0 and var begun && begun < since)
            {
                return false;
            }
        }

        return true;
    }
}
