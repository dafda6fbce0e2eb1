namespace Toystore.Server.Console;

/// <summary>The state of a member in a few words, with the CSS class of its colour. Only a member without any trouble is green.</summary>
internal sealed record NodeCondition(string Words, string Colour)
{
    /// <summary>The condition of a member that does not answer, for no known reason.</summary>
    public static readonly NodeCondition Silent = new("does not answer", "bad");

    /// <summary>Returns the condition of a member of a cluster.</summary>
    public static NodeCondition Of(MemberStatus member, ClusterStatus status, MovesReport? moves = null)
    {
        if (!member.Reachable)
        {
            return member.Membership?.State switch
            {
                "left" => new("stopped", "bad"),
                "dead" => new("dead", "bad"),
                _ => Silent,
            };
        }

        NodeCondition?[] all =
        [
            member switch
            {
                { Node.HasFullDisk: true } => new("full disk", "bad"),
                { Node.CannotWrite: true } => new("cannot write", "bad"),
                { Node.HasSlowDisk: true } => new("slow disk", "warning"),
                _ when member.IsTroubled || ProblemsOf(member, status).Any() => new("has a problem", "warning"),
                { Membership.State: "suspect" or "dead" } => new("suspected", "warning"),
                _ => null,
            },
            member.Node?.IsDraining == true ? new("drained", "warning") : null,
            member.Node?.SlotsUnknown > 0 ? new("refilling", "busy") : null,
            moves?.Leaving.Contains(member.Id) == true ? new("leaving", "busy") : null,
        ];
        var found = all.OfType<NodeCondition>().ToList();
        return found is [var worst, ..] ? new(string.Join(", ", found.Select(static each => each.Words)), worst.Colour) : new("up", "good");
    }

    /// <summary>Returns the problems of the cluster that concern this member alone.</summary>
    public static IEnumerable<ClusterProblem> ProblemsOf(MemberStatus member, ClusterStatus status) =>
        (status.Problems ?? []).Where(problem => problem.Nodes is [var only] && only == member.Id);
}
