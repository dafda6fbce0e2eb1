using System.Globalization;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// Checks each topology when it first reaches a disk (docs/protocols/moves.md): slots move stage by stage, one move at a time and without
/// detours, and unchanged slots are marked as such. Once moves end, each member must have its weighted share of the copies to within 2%,
/// and each slot's copies must be spread over the zones as evenly as their sizes allow. With regions, that holds within each region.
/// </summary>
internal sealed class Allocation(IClusterUnderTest cluster) : IOracle
{
    private const double Slack = 1.02;

    public void Changed(Ring before, Ring after)
    {
        var last = before.Topology;
        var next = after.Topology;
        if (next.Epoch.Number != last.Epoch.Number + 1)
        {
            Report($"Topology {next.Epoch} lies on a disk, and the one before it never did: {last.Epoch} was the last.");
        }

        var keepsPrefixes = last.Regions.LocalPrefixes.SequenceEqual(next.Regions.LocalPrefixes); // regions.md, rule 13
        for (var index = 0; index < Slot.Count; index++)
        {
            var slot = new Slot((ushort)index);
            var keepsOwners = CheckStep(slot, before, after);
            var keepsVoters = next.Regions.IsEmpty || CheckStep(slot, before.Voters, after.Voters);
            var isSame = keepsOwners && keepsVoters && keepsPrefixes;
            if (next.SinceOf(slot) != (isSame ? last.SinceOf(slot) : next.Epoch.Number))
            {
                Report(
                    $"{slot} {(isSame ? "has not changed" : "has changed")} with topology {next.Epoch}, and that says that it last did with {next.SinceOf(slot)}."
                );
            }
        }
    }

    public void CameToRest()
    {
        var now = cluster.Ring.Topology;
        if (cluster.Chronicle is null || !now.IsSettled)
        {
            return;
        }

        foreach (var region in now.Members.ToArray().GroupBy(static member => member.Region))
        {
            CheckShares([.. region], now.Regions.Find(region.Key)?.Copies ?? now.Quorums.Copies);
            CheckZones([.. region]);
        }

        CheckVoters(cluster.Ring.Voters);
    }

    // If several regions vote, none of them has a quorum by itself (regions.md, rule 11).
    private void CheckVoters(Ring voters)
    {
        for (var index = 0; index < Slot.Count && voters.Topology.Regions.Voting.Count > 1; index++)
        {
            var slot = new Slot((ushort)index);
            var most = voters.Owners(slot).ToArray().CountBy(node => voters.Topology.RegionOf(node)!).MaxBy(static region => region.Value);
            if (most.Value >= voters.QuorumsOf(slot).Writes)
            {
                Report($"{most.Key} alone has a quorum of the voters of {slot}: {Describe(voters.Placement(slot))}.");
                return;
            }
        }
    }

    // Returns true if the slot is the same in both rings.
    private bool CheckStep(Slot slot, Ring before, Ring after)
    {
        var old = before.Placement(slot);
        var now = after.Placement(slot);
        var isSame = old.Stage == now.Stage && old.Old.SequenceEqual(now.Old) && old.New.SequenceEqual(now.New);
        if (!isSame && !Follows(old, now))
        {
            Report($"{slot} goes from {Describe(old)} to {Describe(now)} with topology {after.Topology.Epoch}.");
        }

        return isSame;
    }

    private void CheckShares(Member[] members, int copies)
    {
        foreach (var (member, share) in members.Zip(Allocator.Shares(members, copies)))
        {
            var load = cluster.Ring.SlotsOf(member.Id).Length;
            if (load > (share * Slack) + 1)
            {
                Report(string.Create(CultureInfo.InvariantCulture, $"{member.Id} has {load} copies in the end, and its share is {share}."));
            }
        }
    }

    // Every zone has a copy before any has two, two before any has three, and so on, unless it has no more members.
    private void CheckZones(Member[] members)
    {
        for (var index = 0; index < Slot.Count; index++)
        {
            var owners = cluster.Ring.Owners(new Slot((ushort)index)).ToArray();
            var zones = members
                .GroupBy(member => member.Zone)
                .Select(zone =>
                    (
                        Name: zone.Key,
                        Copies: zone.Count(member => owners.Contains(member.Id)),
                        IsFull: zone.All(member => owners.Contains(member.Id))
                    )
                )
                .ToList();
            var fewest = zones.Where(zone => !zone.IsFull).Select(zone => zone.Copies).DefaultIfEmpty(int.MaxValue).Min();
            if (zones.Find(zone => zone.Copies - 1 > fewest) is { Name: { } crowded } zone)
            {
                Report(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{new Slot((ushort)index)} has {zone.Copies} copies in zone {crowded} in the end, and another zone with room for one more has {fewest}."
                    )
                );
                return;
            }
        }
    }

    // Where it may rest: from stage 2 on that is with the new owners. It may move on from there at once.
    private static bool Follows(in SlotPlacement last, in SlotPlacement next)
    {
        var rests = last.Stage == MoveStage.ReadNew ? last.New : last.Old;
        return next.Stage switch
        {
            MoveStage.ReadNew => last.Stage == MoveStage.ReadOld && last.Old.SequenceEqual(next.Old) && last.New.SequenceEqual(next.New),
            _ => Same(next.Old, rests),
        };
    }

    private static bool Same(ReadOnlySpan<NodeId> one, ReadOnlySpan<NodeId> other)
    {
        foreach (var owner in one)
        {
            if (!other.Contains(owner))
            {
                return false;
            }
        }

        return one.Length == other.Length;
    }

    private static string Describe(in SlotPlacement placement) =>
        placement.Stage == MoveStage.Settled
            ? $"[{string.Join(" ", placement.Old.ToArray())}]"
            : $"[{string.Join(" ", placement.Old.ToArray())}] to [{string.Join(" ", placement.New.ToArray())}], {placement.Stage}";

    private void Report(string text) => cluster.Violations.Add(FailureKind.Agreement, nameof(Allocation), text);
}
