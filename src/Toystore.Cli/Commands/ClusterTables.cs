using Spectre.Console;

namespace Toystore.Cli.Commands;

/// <summary>Tables of planned and running moves of data.</summary>
internal static class ClusterTables
{
    /// <summary>Returns a table of what a plan means for each member that gets or gives copies.</summary>
    public static Table Of(ChangePlan plan) =>
        TextTable.Of(
            ["node", "copies now", "copies then", "gets", "gives", "bytes to come", "disk free"],
            plan.Members.Where(member => member.Gains > 0 || member.Gives > 0),
            static member =>
                [
                    member.Id,
                    Figures.Count(member.CopiesNow),
                    Figures.Count(member.CopiesThen),
                    Figures.Count(member.Gains),
                    Figures.Count(member.Gives),
                    Figures.Bytes(member.BytesGained),
                    member.BytesFree is { } free ? Free(free) : "?",
                ]
        );

    /// <summary>Returns the numbers of a plan that its summary leaves out.</summary>
    public static string Sentence(ChangePlan plan)
    {
        var least = plan.LeastPossible > 0 ? $" (the minimum is {Figures.Count(plan.LeastPossible)})" : ""; // a relayout changes no share
        return $"{Figures.Count(plan.Copies)} {(plan.Copies == 1 ? "copy" : "copies")} to make{least}; about {Figures.Duration(Math.Max(1, Math.Ceiling(plan.Seconds)))}, longer if clients keep the disks busy.";
    }

    /// <summary>Returns a table of each member's progress.</summary>
    public static Table Of(MovesReport report) =>
        TextTable.Of(["node", "state", "copies", "still to get", "still to give", "bytes to come"], report.Members, static member =>
            [
                member.Id,
                member.Away ? $"{member.State}, away" : member.State,
                Figures.Count(member.Copies),
                Figures.Count(member.Gains),
                Figures.Count(member.Gives),
                Figures.Bytes(member.BytesGained),
            ]
        );

    // A store without a disk reports a huge number, which stands for no limit.
    private static string Free(long bytes) => bytes > 1L << 60 ? "no limit" : Figures.Bytes(bytes);
}
