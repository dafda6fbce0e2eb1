using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>Describes to operators how far the data have followed the topology, and what holds them up.</summary>
internal static class ProgressReport
{
    /// <param name="moves">The topology, with its copies counted.</param>
    /// <param name="disks">The members' reports on their disks.</param>
    /// <param name="canDecide">True if the acceptors can decide on the next topology: each step of a move needs one.</param>
    /// <param name="copiesPerSecond">The number of copies made in a second; null if unknown.</param>
    public static MovesReport Of(MovesLeft moves, DiskFigures disks, bool canDecide, double? copiesPerSecond)
    {
        var topology = moves.Topology;
        var members = new List<MovingMember>();
        var leaving = new List<string>();
        var waits = new List<string>();
        var isSettled = topology.IsSettled;
        foreach (var id in topology.Owners.Nodes)
        {
            var (has, gains, gives) = moves.Of(id);
            var isAway = disks.IsAway(id);
            var member = topology.Member(id);
            var state =
                member is null ? "removed"
                : member.Phase == MemberPhase.Leaving ? "leaving"
                : "present";
            members.Add(new MovingMember(id.ToString(), state, has, gains, gives, (long)(gains * disks.CopyBytes), isAway));
            if (state == "leaving")
            {
                leaving.Add(id.ToString());
                isSettled = false;
            }

            if (WaitsFor(id, state, has, gains, gives, isAway) is { } reason)
            {
                waits.Add(reason);
            }
            else if (isAway && moves.PromotionsOf(id) > 0)
            {
                waits.Add(
                    $"{id} has to become a voter but does not answer. Start it; if it will never come back: `toystore cluster remove {id}`."
                );
            }
        }

        if (!isSettled && !canDecide)
        {
            waits.Insert(0, "Too few acceptors are up, and they decide every step of a move. `toystore topology show` lists who is down.");
        }

        var bytes = (long)(moves.Copies * disks.CopyBytes);
        var seconds = moves.Copies == 0 || copiesPerSecond is not { } pace ? default(double?) : Math.Round(moves.Copies / pace, 1);
        return new MovesReport(
            topology.Epoch.ToString(),
            isSettled,
            string.Join(" ", [Summary(topology, moves, bytes, leaving), .. waits]),
            topology.MovingCount,
            topology.PendingCount,
            moves.Copies,
            bytes,
            seconds,
            leaving,
            waits,
            members
        );
    }

    private static string? WaitsFor(NodeId id, string state, int has, int gains, int gives, bool isAway) =>
        (state, isAway) switch
        {
            ("leaving", true) =>
                $"{id} is leaving but does not answer. Start it; if it will never come back: `toystore cluster remove {id}`.",
            (_, true) when gains > 0 => FormattableString.Invariant(
                $"{id} has to receive {gains} {(gains == 1 ? "copy" : "copies")} but does not answer. Start it; if it will never come back: `toystore cluster remove {id}`."
            ),
            ("leaving", _) when has == 0 && gives == 0 =>
                $"{id} no longer owns any slots, and leaves once it has delivered its hints and the log has other voters.",
            _ => null,
        };

    private static string Summary(Topology topology, MovesLeft moves, long bytes, List<string> leaving)
    {
        if (topology.IsSettled)
        {
            return leaving.Count == 0 ? "Everything is where it belongs." : "No slots are moving any more.";
        }

        if (moves.Copies == 0 && topology.Members.ToArray().Any(member => moves.PromotionsOf(member.Id) > 0))
        {
            return FormattableString.Invariant(
                $"The new voters are catching up. Slots left: {topology.MovingCount + topology.PendingCount}."
            );
        }

        return moves.Copies > 0
            ? FormattableString.Invariant(
                $"Slot copies still to make: {moves.Copies}, about {Figures.Bytes(bytes)}. Slots moving now: {topology.MovingCount}."
            )
            : FormattableString.Invariant($"All copies are made. Slots being handed over: {topology.MovingCount + topology.PendingCount}.");
    }
}
