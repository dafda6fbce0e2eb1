namespace Toystore.Cli.Top;

/// <summary>The figures of one member; null where they are unknown.</summary>
/// <param name="Id">The node id of the member.</param>
/// <param name="State"><c>up</c>, <c>problem</c>, or the state that gossip has of a member which does not answer.</param>
/// <param name="Node">The member's report about itself.</param>
/// <param name="Reads">The reads of clients, per second.</param>
/// <param name="Writes">The writes and deletes of clients, per second.</param>
/// <param name="Failures">The reads, writes and deletes that failed, per second.</param>
/// <param name="Processor">The processor time used, in seconds per second.</param>
/// <param name="Last">The latest sample of the member's history.</param>
/// <param name="Hints">The number of hints that the member keeps for others.</param>
/// <param name="Moving">The number of copies of slots that the member has yet to get or to give away.</param>
/// <param name="Trend">The requests of clients per second, one figure for each sample.</param>
internal sealed record TopRow(
    string Id,
    string State,
    NodeStatus? Node,
    double? Reads,
    double? Writes,
    double? Failures,
    double? Processor,
    NodeSample? Last,
    long? Hints,
    int? Moving,
    IReadOnlyList<double> Trend
)
{
    /// <summary>
    /// Returns the current figures of a member. Rates are measured since <paramref name="before"/>, by the node's own clock. The first
    /// time, and after a restart of the node, they are those of its latest sample.
    /// </summary>
    public static TopRow Of(MemberStatus member, NodeStatus? before, NodeHistory? history, MovingMember? moving)
    {
        var node = member.Node;
        var last = member.Node is null || history is not { Samples: [.., var latest] } ? null : latest;
        var seconds = node is not null && before?.ProcessId == node.ProcessId ? node.UptimeSeconds - before.UptimeSeconds : 0;
        return new TopRow(
            member.Id,
            !member.Reachable
                ? member.Membership is { State: not "alive" } held
                    ? held.State
                    : "silent"
                : !member.IsTroubled
                    ? "up"
                    : "problem",
            node,
            Rate(node?.Reads - before?.Reads, last?.Reads),
            Rate(node?.Writes - before?.Writes, last?.Writes),
            Rate(node?.Failures - before?.Failures, last?.Failures),
            Rate(node?.ProcessorSeconds - before?.ProcessorSeconds, last?.Processor),
            last,
            node?.Hints?.Sum(hints => (long)hints.Count),
            moving?.Gains + moving?.Gives,
            [.. (history?.Samples ?? []).Select(sample => sample.Reads + sample.Writes)]
        );

        double? Rate(double? gained, double? sampled) => seconds > 0 ? gained / seconds : sampled;
    }
}
