using System.Collections.Immutable;
using Toystore.Core.Logs;

namespace Toystore.Core.Placement;

/// <summary>Chooses the <see cref="SetLog"/>s of a cluster, and the <em>home</em> of each slot: the log that should run it.</summary>
/// <remarks>
/// Each owner set of a new cluster has one log. A cluster that has grown has hundreds of sets, whose batches would be tiny, so a member
/// never leads more than one log: that of all the slots that it owns first.
/// </remarks>
internal static class SetLogChoice
{
    private const int VotersMin = 3; // so that a loan survives a disk that was rolled back, whatever N is

    /// <summary>Returns the home of each slot; null if the main log is the home of all.</summary>
    /// <param name="ring">The ring of the voting owners.</param>
    public static SetLog?[]? HomesOf(Ring ring)
    {
        var settings = ring.Topology.Settings;
        var byLeader = settings.SetLogs.Where(static log => !log.IsEnding).ToDictionary(static log => log.Leader);
        if (settings.Order != CommandOrder.Slot || byLeader.Count == 0)
        {
            return null;
        }

        var homes = new SetLog?[Slot.Count];
        Predicate<NodeId> hasLog = byLeader.ContainsKey;
        foreach (var slot in SlotSet.All().Slots())
        {
            homes[slot.Index] = FirstOwnerOf(ring, slot, hasLog) is { } owner ? byLeader[owner] : null;
        }

        return homes;
    }

    /// <summary>Returns the logs for the next topology: the present ones, of which some are now ending, and then the new ones.</summary>
    /// <param name="ring">The ring of the voting owners.</param>
    public static ImmutableArray<SetLog> Next(Ring ring)
    {
        var topology = ring.Topology;
        var sets = topology.Settings.Order == CommandOrder.Slot ? SetsByLeader(ring) : [];
        var logs = topology.Settings.SetLogs.Select(log => log.IsEnding || Suits(log, ring, sets) ? log : log with { IsEnding = true });
        var kept = logs.ToList();
        var leaders = sets.Keys.Except(kept.Where(static log => !log.IsEnding).Select(static log => log.Leader)).Order();
        var begun = leaders
            .Where(leader => IsPresent(ring, leader))
            .Select(
                (leader, index) =>
                    new SetLog(LogId.Of(topology.Epoch.Number + 1, index), leader, new Electorate(1, VotersOf(ring, sets[leader][0])))
            );
        return [.. kept, .. begun];
    }

    // Voters that no longer own the slots are replaced only after the moves, so that this happens once.
    private static bool Suits(SetLog log, Ring ring, Dictionary<NodeId, List<Slot>> sets)
    {
        var voters = log.Electorate.Voters.Members;
        var hasLostVoter = log.Electorate.Generation > 1;
        return !hasLostVoter
            && sets.TryGetValue(log.Leader, out var slots)
            && (!ring.Topology.IsSettled || slots.Exists(slot => VotersOf(ring, slot).Members.SequenceEqual(voters)));
    }

    // Members that come first only in the same set share one log. It goes to the last of them, since the first founder leads the main log.
    private static Dictionary<NodeId, List<Slot>> SetsByLeader(Ring ring) =>
        SetsByFirstOwner(ring)
            .OrderByDescending(static member => member.Key)
            .DistinctBy(member => member.Value is [var only] ? HashOf(ring.Owners(only)) : HashOf([member.Key]))
            .ToDictionary();

    // Returns one slot for each owner set, the largest sets first. With a single set there are none: more logs would only add loans.
    private static Dictionary<NodeId, List<Slot>> SetsByFirstOwner(Ring ring)
    {
        var sets = new Dictionary<(NodeId First, ulong Owners), (Slot Example, int Count)>();
        Predicate<NodeId> isMember = owner => ring.Member(owner) is not null;
        foreach (var slot in SlotSet.All().Slots())
        {
            if (FirstOwnerOf(ring, slot, isMember) is { } first)
            {
                var name = (first, HashOf(ring.Owners(slot)));
                var (example, count) = sets.GetValueOrDefault(name, (slot, 0));
                sets[name] = (example, count + 1);
            }
        }

        return sets.Keys.DistinctBy(static set => set.Owners).Count() < 2
            ? []
            : sets.OrderByDescending(static set => set.Value.Count)
                .GroupBy(static set => set.Key.First, static set => set.Value.Example)
                .ToDictionary(static group => group.Key, static group => group.ToList());
    }

    // Those of the home region come first.
    private static NodeId? FirstOwnerOf(Ring ring, Slot slot, Predicate<NodeId> counts)
    {
        NodeId? first = null;
        foreach (var owner in ring.Owners(slot))
        {
            if (counts(owner))
            {
                if (ring.Member(owner)?.Region == ring.Topology.Regions.Home)
                {
                    return owner;
                }

                first ??= owner;
            }
        }

        return first;
    }

    private static VoterGroup VotersOf(Ring ring, Slot slot)
    {
        List<NodeId> candidates = [.. ring.Owners(slot)];
        var count = Math.Max(VotersMin, candidates.Count);
        foreach (var member in ring.PreferenceList(slot).StandIns)
        {
            candidates.Add(member);
        }

        return VoterGroup.MajorityOf([.. candidates.Where(member => IsPresent(ring, member)).Take(count).Order()]);
    }

    private static bool IsPresent(Ring ring, NodeId member) => ring.Member(member) is { Phase: MemberPhase.Present };

    // The order of the owners does not count.
    private static ulong HashOf(ReadOnlySpan<NodeId> owners)
    {
        var hash = 0UL;
        foreach (var owner in owners)
        {
            var spread = owner.Value * 0x9e3779b97f4a7c15;
            hash += (spread ^ (spread >> 29)) * 0xbf58476d1ce4e5b9;
        }

        return hash;
    }
}
