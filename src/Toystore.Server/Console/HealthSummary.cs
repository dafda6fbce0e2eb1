using System.Globalization;
using Toystore.Core.Placement;

namespace Toystore.Server.Console;

/// <summary>The severity of a finding.</summary>
internal enum Weight
{
    /// <summary>No problem. A finding of this weight is advice, or a remark.</summary>
    Good,

    /// <summary>Work in progress that ends by itself.</summary>
    Busy,

    /// <summary>A problem that clients do not notice yet; an operator should look.</summary>
    Warning,

    /// <summary>A problem that clients notice.</summary>
    Bad,
}

/// <summary>A finding about the cluster, and the page of the console that shows it.</summary>
internal sealed record Finding(Weight Weight, string Text, string Page);

/// <summary>The health of the cluster in a sentence, with the findings that explain it, the worst first.</summary>
internal sealed record HealthSummary(Weight Weight, string Sentence, IReadOnlyList<Finding> Findings)
{
    private const double FreeLeast = 0.1; // the share of a disk below which it counts as nearly full

    /// <summary>Judges the cluster by its members' reports and its queues' findings. <paramref name="moves"/> is null if unknown.</summary>
    public static HealthSummary Of(ClusterStatus status, MovesReport? moves, IEnumerable<Finding>? ofQueues = null)
    {
        if (status.Members.All(static member => member.Node is null))
        {
            return new HealthSummary(Weight.Bad, status.Summary, []); // this node is not, or not yet, a member of the cluster, and has asked no other node
        }

        // Other findings would claim that clients are served.
        if (status.Upgrade is { } upgrade)
        {
            return new HealthSummary(
                Weight.Bad,
                $"{status.Asked} serves no clients until the upgrade of the cluster is finished.",
                [new Finding(Weight.Bad, upgrade.Summary, "nodes")]
            );
        }

        var findings = new List<Finding>();
        var away = status.Members.Where(member => !member.Reachable).ToList();
        foreach (var member in away)
        {
            var lost = status.Layout is null && away.Count >= status.Copies;
            findings.Add(
                new Finding(
                    lost ? Weight.Bad : Weight.Warning,
                    $"{member.Id} does not answer{member.Membership?.State switch { "dead" => " and was declared dead", "left" => ": it has been stopped", _ => "" }}. Start it or check the network. If it is gone for good, replace it.",
                    $"nodes/{member.Id}"
                )
            );
        }

        if (status.Layout is { } layout)
        {
            JudgeRegions(layout, findings);
        }
        else if (away.Count > 0)
        {
            findings.Insert(0, JudgeQuorums(status, away.Count));
        }

        foreach (var member in status.Members)
        {
            if (member is { Reachable: true, Problem: { } problem })
            {
                findings.Add(new Finding(Weight.Warning, $"{member.Id}: {problem}", $"nodes/{member.Id}"));
            }

            if (member.Node is { } node)
            {
                Judge(member.Id, node, findings);
            }
        }

        foreach (var kept in status.Members.SelectMany(static member => member.Node?.Hints ?? []).GroupBy(static hint => hint.Target))
        {
            var count = kept.Sum(static hint => hint.Count).ToString("N0", CultureInfo.InvariantCulture);
            findings.Add(
                new Finding(
                    Weight.Busy,
                    status.Members.FirstOrDefault(member => member.Id == kept.Key) switch
                    {
                        null => $"Writes that {kept.Key} missed: {count}. They go to the owners that replaced it.",
                        { Reachable: true } => $"Writes that {kept.Key} missed: {count}. They are being delivered.",
                        _ => $"Writes that {kept.Key} missed: {count}. The other nodes keep them as hints until it is back.",
                    },
                    "healing"
                )
            );
        }

        if (status.Copies < status.N)
        {
            findings.Add(
                new Finding(
                    Weight.Warning,
                    $"Each key has {status.Copies} of {status.N} copies, because the cluster has {status.Members.Count} {(status.Members.Count == 1 ? "member" : "members")}. Add more nodes.",
                    "nodes"
                )
            );
        }

        foreach (var problem in status.Problems ?? [])
        {
            var severity = problem.Kind switch
            {
                ClusterProblem.NoMajority or ClusterProblem.NoLeader => Weight.Bad,
                ClusterProblem.ManyOwnerSets => Weight.Good,
                _ => Weight.Warning,
            };
            findings.Add(new Finding(severity, $"{problem.Summary} {problem.Remedy}", PageOf(problem)));
        }

        foreach (var warning in status.Warnings ?? [])
        {
            findings.Add(new Finding(Weight.Warning, warning, "nodes"));
        }

        foreach (var wait in moves?.WaitsFor ?? [])
        {
            findings.Add(new Finding(Weight.Warning, wait, "healing"));
        }

        if (moves is { Settled: false, WaitsFor.Count: 0 })
        {
            findings.Add(new Finding(Weight.Busy, moves.Summary, "healing"));
        }

        findings = [.. findings.Concat(ofQueues ?? []).OrderByDescending(static finding => finding.Weight)];
        var weight = findings.Count == 0 ? Weight.Good : findings[0].Weight;
        var sentence = weight switch
        {
            Weight.Good =>
                $"All is well: {(status.Members.Count == 1 ? "the one node is" : $"all {status.Members.Count} nodes are")} up, and every key has {status.Copies} {(status.Copies == 1 ? "copy" : "copies")}{(status.Layout is null ? "" : " in each region that serves clients")}.",
            Weight.Busy => "Clients are served, and background work is in progress.",
            Weight.Warning => "Clients are served, but something needs attention.",
            _ => "Some requests may fail.",
        };
        return new HealthSummary(weight, sentence, findings);
    }

    private static string PageOf(ClusterProblem problem) =>
        problem switch
        {
            { Kind: ClusterProblem.OverdueBackup } => "backups",
            { Kind: ClusterProblem.StalledFloor } => "healing",
            { Kind: ClusterProblem.ManyOwnerSets } => "docs/scaling#few-owner-sets",
            { Nodes: [var node] } => $"nodes/{node}",
            _ => "nodes",
        };

    // Assumes the worst: that the members which are down own the same slot. Any member within reach can stand in.
    private static Finding JudgeQuorums(ClusterStatus status, int away)
    {
        var up = status.Members.Count - away;
        var left = Math.Max(0, status.Copies - away);
        if (left >= Math.Max(status.R, status.W))
        {
            return new(Weight.Warning, $"Some keys have only {left} of {status.Copies} copies for now. Reads and writes continue.", "ring");
        }

        string?[] sentences =
        [
            up == 1 ? $"{status.Asked} reaches no other node." : $"Some keys may have only {left} of {status.Copies} copies within reach.",
            up < status.W ? $"Writes with W = {status.W} are refused."
            : left < status.W ? "Stand-ins accept writes."
            : null,
            left < status.R ? $"Reads with R = {status.R} {(up < status.R ? "are" : "may be")} refused." : null,
        ];
        return new(Weight.Bad, string.Join(' ', sentences.OfType<string>()), "ring");
    }

    // Assumes the worst, as above.
    private static void JudgeRegions(LayoutStatus layout, List<Finding> findings)
    {
        var voting = new RegionLayout([], layout.Voting, []);
        var voters = layout.Voting.Sum(voting.VotersIn);
        var left = voters - layout.Regions.Sum(region => Math.Min(voting.VotersIn(region.Name), region.Members - region.MembersUp));
        if (2 * left <= voters)
        {
            var text = $"Some global keys may have only {left} of their {voters} copies in the voting regions within reach.";
            findings.Add(new Finding(Weight.Bad, text, "nodes"));
        }

        findings.AddRange(
            from region in layout.Regions
            where
                layout.LocalPrefixes.Count > 0 && region is { Role: not "witness", MembersUp: > 0 } && region.Members - region.MembersUp > 1
            select new Finding(Weight.Bad, $"Some local keys may have too few copies within reach in {region.Name}.", "nodes")
        );
    }

    private static void Judge(string id, NodeStatus node, List<Finding> findings)
    {
        if (node.IsDraining)
        {
            var text = $"{id} is drained: it asks its clients to use other nodes. Restart it, or run `toystore drain {id} --undo`.";
            findings.Add(new Finding(Weight.Warning, text, $"nodes/{id}"));
        }

        if (node.SlotsUnknown > 0)
        {
            findings.Add(
                new Finding(
                    Weight.Busy,
                    $"{id} is refilling {node.SlotsUnknown.ToString("N0", CultureInfo.InvariantCulture)} slot{(node.SlotsUnknown == 1 ? "" : "s")} from the other owners, and does not answer reads there until it is done.",
                    $"nodes/{id}"
                )
            );
        }

        if (node.BytesFree < FreeLeast * (node.BytesFree + node.BytesUsed))
        {
            findings.Add(
                new Finding(Weight.Warning, $"The disk of {id} is nearly full: {Figures.Bytes(node.BytesFree)} free.", $"nodes/{id}")
            );
        }

        if (node.CorruptRecords > 0)
        {
            findings.Add(
                new Finding(
                    Weight.Warning,
                    $"{id} has read {node.CorruptRecords.ToString("N0", CultureInfo.InvariantCulture)} damaged record{(node.CorruptRecords == 1 ? "" : "s")} since it started. Other owners restore damaged records. Check its disk.",
                    $"nodes/{id}"
                )
            );
        }
    }
}
