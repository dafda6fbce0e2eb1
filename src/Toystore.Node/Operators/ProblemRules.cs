using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Collections;
using static System.FormattableString;

namespace Toystore.Node.Operators;

/// <summary>
/// The rules that find problems in the members' reports, for the status and the console alike (docs/operations/monitoring.md lists them).
/// </summary>
internal static class ProblemRules
{
    private const double FloorStalledSecondsMax = 3600;
    private const double LeaderLoadMax = 0.4; // the same thread also serves sockets
    private const double LagSecondsMax = 60;
    private const double BackupGraceSeconds = 300;
    private static readonly TimeSpan CertificateNotice = TimeSpan.FromDays(30);

    /// <summary>Returns the problems of a cluster, the most urgent kinds first.</summary>
    public static List<ClusterProblem> Find(ClusterStatus status, Topology topology, DateTimeOffset now) =>
        [
            .. MissingLeader(status),
            .. UnreachableRegions(status),
            .. SetLogsWithoutMajority(status, topology),
            .. LaggingOwners(status),
            .. WrongClocks(status),
            .. DisputedClocks(status),
            .. SlowDisks(status),
            .. ExpiringCertificates(status, now),
            .. LaggingRegions(status),
            .. SmallRegions(status),
            .. OverdueBackup(status),
            .. CollectionsThatDoNotFit(status),
            .. BusyLeader(status, topology),
            .. ManyOwnerSets(status, topology),
            .. StalledFloor(status),
            .. UnfinishedUpgrade(status),
        ];

    private static IEnumerable<ClusterProblem> MissingLeader(ClusterStatus status)
    {
        if (status.Log is not { Leader: null } log)
        {
            yield break;
        }

        var able = status.Members.Where(static member => member.Node is { CannotVote: false }).Select(static member => member.Id);
        var missing = log.Voters.Except(able).ToList();
        var left = log.Voters.Count - missing.Count;

        if (left < log.Needed && AreInLostRegions(missing, status))
        {
            yield break;
        }

        var effect =
            status.Settings?.GetValueOrDefault("without-majority") == "refuse"
                ? "Atomic operations and Redis commands are refused."
                : "Atomic operations are refused.";
        yield return left < log.Needed
            ? new(
                ClusterProblem.NoMajority,
                missing,
                Invariant($"The log needs {log.Needed} of its {log.Voters.Count} voters, and {status.Asked} finds {left}. {effect}"),
                $"Start {string.Join(", ", missing)}, or check the network and the disks. If a majority is lost for good, see `toystore topology force`."
            )
            : new(
                ClusterProblem.NoLeader,
                [],
                "No voter leads the log, so commands wait or fail.",
                "An election takes a few seconds. If this lasts, check the links between the voters, their disks, and `toystore events`."
            );
    }

    private static IEnumerable<ClusterProblem> SetLogsWithoutMajority(ClusterStatus status, Topology topology)
    {
        var away = status.Members.Where(static member => !member.Reachable).Select(static member => member.Id).ToHashSet();
        var stopped = topology
            .Settings.SetLogs.Select(static log => log.Electorate.Voters)
            .Where(voters => voters.Members.Count(voter => !away.Contains($"{voter}")) < voters.Needed)
            .ToList();
        List<string> nodes =
        [
            .. stopped
                .SelectMany(static voters => voters.Members)
                .Distinct()
                .Order()
                .Select(static voter => $"{voter}")
                .Where(away.Contains),
        ];
        if (stopped.Count > 0 && status.Log is { Leader: not null } && !AreInLostRegions(nodes, status))
        {
            yield return new(
                ClusterProblem.NoMajority,
                nodes,
                Invariant(
                    $"{stopped.Count} of {topology.Settings.SetLogs.Length} set logs lack a majority of their voters. Atomic operations on their slots are refused."
                ),
                $"Start {string.Join(", ", nodes)}, or check the network. If they are lost for good, remove them from the cluster."
            );
        }
    }

    // A lost region has a remedy of its own, which is not to force the topology.
    private static bool AreInLostRegions(List<string> nodes, ClusterStatus status) =>
        !nodes.Except(UnreachableRegions(status).SelectMany(static region => region.Nodes)).Any();

    private static IEnumerable<ClusterProblem> BusyLeader(ClusterStatus status, Topology topology)
    {
        var atHome = status.Members.Count(member => member.Region == topology.Regions.Home);
        var setOrder = "If your programs await a command before they send one that depends on it, run `toystore cluster set order slot`.";
        var remedy =
            atHome <= topology.Quorums.Copies && topology.Settings.Order == CommandOrder.All ? $"Add nodes. {setOrder}"
            : atHome <= topology.Quorums.Copies ? "Add nodes with `toystore serve --join HOST:PORT`."
            : topology.Settings.Order == CommandOrder.All ? setOrder
            : "It runs the transactions and scripts that span slots. Give the keys of each one hash tag, as in {cart:17}:items.";
        return from member in status.Members
            where member.Node?.LeaderLoad > LeaderLoadMax
            select new ClusterProblem(
                ClusterProblem.BusyLeader,
                [member.Id],
                Invariant(
                    $"The leader {member.Id} runs commands {100 * member.Node!.LeaderLoad:0} % of the time, on one thread. That limits the whole cluster."
                ),
                remedy
            );
    }

    private static IEnumerable<ClusterProblem> LaggingOwners(ClusterStatus status) =>
        from member in status.Members
        let owners = member.Node?.LaggingOwners
        where owners is not null
        select new ClusterProblem(
            ClusterProblem.LaggingOwners,
            owners,
            $"Writes wait, because they come faster than {string.Join(", ", owners)} can store them.",
            "Check the disks and the processors there, and the links from the leader. If the load is meant to last, add nodes."
        );

    private static IEnumerable<ClusterProblem> UnreachableRegions(ClusterStatus status) =>
        from region in status.Layout?.Regions ?? []
        where region is { Members: > 0, MembersUp: 0 }
        select new ClusterProblem(
            ClusterProblem.UnreachableRegion,
            MembersOf(status, region),
            $"The region {region.Name} cannot be reached from {status.Asked}. If it stays away: {region.IfLost}",
            $"Check the link and its nodes; it catches up by itself. If it is lost for good, stop its nodes, and run `toystore region remove {region.Name} --lost --stopped`."
        );

    // Only for regions whose members are all up: a member that is down causes lag too, and the status reports that member anyway.
    private static IEnumerable<ClusterProblem> LaggingRegions(ClusterStatus status) =>
        from region in status.Layout?.Regions ?? []
        where region.LagSeconds > LagSecondsMax && region.MembersUp == region.Members
        select new ClusterProblem(
            ClusterProblem.LaggingRegion,
            MembersOf(status, region),
            $"The region {region.Name} is {Figures.Duration(region.LagSeconds!.Value)} behind the others. It lacks their latest writes.",
            "Watch the backlog with `toystore hints`. If it does not shrink, check the link's bandwidth and the region's disks."
        );

    private static IEnumerable<ClusterProblem> SmallRegions(ClusterStatus status) =>
        from region in status.Layout?.Regions ?? []
        let copies = new Region(region.Name, IsWitness: region.Role == "witness").Copies
        where region.Role != "leaving" && region.Members < copies
        select new ClusterProblem(
            ClusterProblem.SmallRegion,
            MembersOf(status, region),
            $"The region {region.Name} keeps {region.Members} of {copies} copies of each key, because it has too few members.",
            $"Add {copies - region.Members} with `toystore serve --join HOST:PORT --region {region.Name}`."
        );

    private static IEnumerable<ClusterProblem> WrongClocks(ClusterStatus status) =>
        from member in status.Members
        where member.Node?.Clock is { IsCorrected: true }
        let skew = member.Node!.Clock!.SkewSeconds
        select new ClusterProblem(
            ClusterProblem.ClockSkew,
            [member.Id],
            $"The clock of {member.Id} is {Figures.Duration(Math.Abs(skew))} {(skew > 0 ? "ahead" : "behind")}. The node uses the cluster's time instead.",
            "Fix NTP on its machine (`timedatectl` shows the state). The node recovers without a restart."
        );

    private static IEnumerable<ClusterProblem> DisputedClocks(ClusterStatus status)
    {
        var disputed = status.Members.Where(static member => member.Node?.Clock is { IsDisputed: true }).ToList();
        if (disputed.Count > 0)
        {
            var seconds = disputed.Max(static member => Math.Abs(member.Node!.Clock!.SkewSeconds));
            yield return new(
                ClusterProblem.ClockSkew,
                disputed.ConvertAll(static member => member.Id),
                $"The members' clocks differ by {Figures.Duration(seconds)}, and no majority says which is right. Keys and locks can expire early.",
                "Check NTP on every machine (`timedatectl` shows the state)."
            );
        }
    }

    private static IEnumerable<ClusterProblem> SlowDisks(ClusterStatus status) =>
        from member in status.Members
        where member.Node is { HasSlowDisk: true }
        let seconds = member.Node!.SlowWriteSeconds
        let isStillSlow = seconds >= DiskWatch.Slow.TotalSeconds
        select new ClusterProblem(
            ClusterProblem.SlowDisk,
            [member.Id],
            isStillSlow
                ? $"The disk of {member.Id} is slow: a write takes {Figures.Duration(seconds)}."
                : $"The disk of {member.Id} was slow a moment ago.",
            "Check the disk's latency and its I/O limits, or replace it. The node recovers without a restart."
        );

    // Short-lived certificates are usually renewed with a third of their life left, so they get a shorter notice.
    private static IEnumerable<ClusterProblem> ExpiringCertificates(ClusterStatus status, DateTimeOffset now) =>
        from node in VitalsOf(status)
        from certificate in node.Vitals.Certificates
        let left = certificate.NotAfter - now
        where left < CertificateNotice && left < (certificate.NotAfter - certificate.NotBefore) / 5
        group (node.Id, left.TotalSeconds) by (certificate.Setting, Day: certificate.NotAfter.UtcDateTime.Date) into alike
        let nodes = alike.Select(static each => each.Id).ToList()
        let seconds = alike.Min(static each => each.TotalSeconds)
        select new ClusterProblem(
            ClusterProblem.ExpiringCertificate,
            nodes,
            $"The certificate in --{alike.Key.Setting} of {string.Join(", ", nodes)} "
                + (
                    seconds > 0
                        ? $"expires in {Figures.Duration(seconds)}. New connections will then fail."
                        : "has expired. New connections fail."
                ),
            alike.Key.Setting.EndsWith("-ca", StringComparison.Ordinal)
                ? "Add a new authority to that file, and then replace the certificates that the old one issued. No restart is needed."
                : "Renew it (with `toystore certificates renew` if Toystore made it), and replace the file. No restart is needed."
        );

    private static IEnumerable<ClusterProblem> OverdueBackup(ClusterStatus status)
    {
        var newest = VitalsOf(status).Select(static node => node.Vitals.Backup).OfType<BackupAge>().MinBy(static age => age.Seconds);
        if (newest is not null && newest.Seconds > (2 * newest.IntervalSeconds) + BackupGraceSeconds)
        {
            yield return new(
                ClusterProblem.OverdueBackup,
                [],
                $"There has been no complete backup for {Figures.Duration(newest.Seconds)}, although one is due every {Figures.Duration(newest.IntervalSeconds)}.",
                "Run `toystore backup`, which makes one or says why it cannot."
            );
        }
    }

    private static IEnumerable<ClusterProblem> CollectionsThatDoNotFit(ClusterStatus status) =>
        from node in VitalsOf(status)
        where node.Vitals.ReloadedBytesPerSecond > CollectionReloads.QuietBytesPerSecond
        select new ClusterProblem(
            ClusterProblem.CollectionsDoNotFit,
            [node.Id],
            Invariant(
                $"The collections in use do not fit into the memory of {node.Id}. It reloads {node.Vitals.ReloadedBytesPerSecond / (1 << 20):0.#} MiB of them per second, and commands wait for that."
            ),
            "Give it more memory, or trim the largest collections."
        );

    private static IEnumerable<ClusterProblem> ManyOwnerSets(ClusterStatus status, Topology topology)
    {
        if (topology.IsSettled && status.Upgrade is null && OwnerSets.AreMany(topology))
        {
            yield return new(
                ClusterProblem.ManyOwnerSets,
                [],
                Invariant(
                    $"The slots have {OwnerSets.Of(topology.Owners).Count:N0} different sets of owners. Requests travel in small batches, so more nodes add less throughput than they could."
                ),
                "Run `toystore cluster relayout --plan` to see how much data would move to fewer sets."
            );
        }
    }

    private static IEnumerable<ClusterProblem> StalledFloor(ClusterStatus status)
    {
        var stalled = VitalsOf(status).Where(static node => node.Vitals.FloorStalledSeconds > FloorStalledSecondsMax).ToList();
        var away = status.Members.Where(static member => !member.Reachable).Select(static member => member.Id).ToList();
        if (stalled.Count > 0)
        {
            yield return new(
                ClusterProblem.StalledFloor,
                stalled.ConvertAll(static node => node.Id),
                $"A floor has not risen for {Figures.Duration(stalled.Max(static node => node.Vitals.FloorStalledSeconds))}, so deleted and expired data still takes up space.",
                away.Count > 0
                    ? $"Floors need every member: start or replace {string.Join(", ", away)}."
                    : "Run `toystore repair status` to see which members cannot compare their copies, and `toystore hints` for undelivered writes."
            );
        }
    }

    private static IEnumerable<ClusterProblem> UnfinishedUpgrade(ClusterStatus status)
    {
        if (status.Upgrade is { } upgrade)
        {
            yield return new(
                ClusterProblem.UnfinishedUpgrade,
                [.. upgrade.Outdated, .. upgrade.Away],
                PendingRaise.Opening(status.Level),
                PendingRaise.NextStep(upgrade.Outdated, upgrade.Away)
            );
        }
    }

    private static IEnumerable<(string Id, NodeVitals Vitals)> VitalsOf(ClusterStatus status) =>
        status.Members.Where(static member => member.Node?.Vitals is not null).Select(static member => (member.Id, member.Node!.Vitals!));

    private static string[] MembersOf(ClusterStatus status, RegionStatus region) =>
        [.. status.Members.Where(member => member.Region == region.Name).Select(static member => member.Id)];
}
