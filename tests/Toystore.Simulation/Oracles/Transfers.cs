using System.Globalization;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// Reads switch to a slot's new owners only when a write quorum of them has each acknowledged write (docs/protocols/moves.md, rules 7 and
/// 12). Checked on the disks when that topology is first stored. An owner that has lost its disk, or reports lost data, counts as having
/// the write. A member that leaves cleanly must have no data left.
/// </summary>
internal sealed class Transfers(IClusterUnderTest cluster, History history) : IOracle
{
    public void FirstStored(StoredDot stored, WriteOp? write) => cluster.Chronicle?.Full.Add(Slot.Of(stored.Key));

    public void Changed(Ring before, Ring after)
    {
        foreach (var member in before.Topology.Members)
        {
            if (
                after.Topology.FormerMember(member.Id) is { } former
                && history.Ledger.Retire(history.Ledger.IndexOf(member.Id)) is { } left
                && former.Exit == MemberExit.Left
            )
            {
                Report($"{member.Id} has left, and still had something of {left}.");
            }
        }

        foreach (var key in after.Topology.MovingCount == 0 ? [] : history.Keys)
        {
            var slot = Slot.Of(key.Key);
            if (before.Topology.StageOf(slot) == MoveStage.ReadOld && !key.IsLastWrite)
            {
                foreach (var ring in after.Groups.Where(ring => ring.StageOf(slot) == MoveStage.ReadNew))
                {
                    Check(key, new Group(ring.Region), ring.Placement(slot));
                }
            }
        }
    }

    private void Check(KeyHistory key, Group group, in SlotPlacement placement)
    {
        var needed = placement.NewQuorums.Writes;
        foreach (var write in key.Settled)
        {
            if (
                write is not { Attempts: 1, Dots: [var dot] }
                || dot.Actor.Node == default // the log keeps its writes until the new owners have them
                || !write.Facts.Exists(fact => fact.Group == group && fact.IsWhole && history.Ledger.Lost(write.Dots, fact, key.Key) == 0)
            )
            {
                continue;
            }

            var holders = 0;
            foreach (var owner in placement.New)
            {
                holders += Has(history.Ledger.IndexOf(owner), key, dot) ? 1 : 0;
            }

            if (holders < needed)
            {
                Report(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{Slot.Of(key.Key)} is read from its new owners ({string.Join(", ", placement.New.ToArray())}) by topology {cluster.Ring.Topology.Epoch}, and {holders} of them have {write}, which was acknowledged; {needed} should. {history.Ledger.Whereabouts(write)}"
                    )
                );
            }
        }
    }

    private bool Has(int owner, KeyHistory key, Dot dot) =>
        history.Ledger.Visible(owner, key.Key) is not { IsReadable: true, IsComplete: true } held
        || held.StateOf(dot) != DotState.Unheard
        || history.Ledger.IsUnknowing(owner, key.Key)
        || history.Ledger.LossesOf(dot).Any(loss => loss.Node == owner);

    private void Report(string text) => cluster.Violations.Add(FailureKind.LostWrite, nameof(Transfers), text);
}
