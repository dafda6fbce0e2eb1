using System.Globalization;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// An owner that lost data may mark a slot as known only when it holds every earlier acknowledged write, or knows it to be replaced
/// (docs/protocols/floors.md, rule 17). The oracle checks the disk when that mark is stored, for the writes that W owners held before this
/// disk came into use and that no other disk has lost since. To avoid false alarms it skips writes with several dots, and those with W = 1,
/// whose only copy may have been on the lost disk. A write of the log need not be in any copy yet.
/// </summary>
internal sealed class Refilled : IOracle
{
    private readonly IClusterUnderTest _cluster;
    private readonly History _history;

    public Refilled(IClusterUnderTest cluster, History history)
    {
        _cluster = cluster;
        _history = history;
        history.Ledger.Refilled = Knows;
    }

    private void Knows(int node, SlotSet slots, long since)
    {
        foreach (var key in _history.Keys)
        {
            if (
                slots.Contains(Slot.Of(key.Key))
                && !key.IsLastWrite
                && key.Quorums.Writes > 1
                && _history.Ledger.OwnersOf(key.Key).Contains(node)
            )
            {
                Check(node, key, since);
            }
        }
    }

    private void Check(int node, KeyHistory key, long since)
    {
        var record = _history.Ledger.Visible(node, key.Key);
        if (record is not { IsReadable: true, IsComplete: true } || _history.Ledger.IsUnknowing(node, key.Key))
        {
            return;
        }

        foreach (var write in key.Writes)
        {
            if (
                write is not { Attempts: 1, Dots.Count: 1 }
                || !write.IsQuorumRequest
                || !write.Facts.Exists(fact => fact.By == write && fact.Known < since && MustHave(node, write, fact))
            )
            {
                continue;
            }

            var dot = write.Dots[0];
            if (
                record.StateOf(dot) == DotState.Unheard
                || (
                    _history.Ledger.Bare(node, key.Key).StateOf(dot) == DotState.Unheard
                    && _history.Ledger.IsOnlyShown(key.Key, dot, except: node)
                )
            )
            {
                _cluster.Violations.Add(
                    FailureKind.LostWrite,
                    nameof(Refilled),
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"n{node + 1:x} says that it knows {Slot.Of(key.Key)} again, and it has not been given {write}, which was acknowledged before it began. {_history.Ledger.Whereabouts(write)}"
                    )
                );
                return;
            }
        }
    }

    // An owner merges from each of its groups, and from other regions if its own has lost everything (regions.md, rule 9).
    private bool MustHave(int node, WriteOp write, Fact fact) =>
        fact.Group == Group.All
            ? _history.Ledger.Lost(write.Dots, fact, write.Key) == 0
            : fact.Group != Group.Unknown
                && _history.Ledger.OwnersOf(write.Key, fact.Group).Contains(node)
                && fact.Copies >= _history.Groups.QuorumsOf(write.Key, fact.Group).Writes
                && !HasLost(write.Dots[0], fact, node);

    private bool HasLost(Dot dot, Fact fact, int node) =>
        _history
            .Ledger.LossesOf(dot)
            .Any(loss => loss.Node != node && loss.Moment > fact.Since && !(fact.IsDurable && loss.How == DiskLoss.PowerCut));
}
