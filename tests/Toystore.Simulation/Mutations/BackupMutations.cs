using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes of backups and restores. They are hunted where these run.</summary>
internal static class BackupMutations
{
    private const string Cuts = "src/Toystore.Node/Backup/HeldCuts.cs";
    private const string Fold = "src/Toystore.Node/Backup/SurveyFold.cs";
    private const string Restorer = "src/Toystore.Node/Backup/KeyRestorer.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "backup-reads-no-hints",
                "A backup reads what owners have, and not what stand-ins keep for them.",
                new Edit(Cuts, "hints.Tallies()", "hints.Tallies().Where(_ => !IsPlanted)")
            ),
            new(
                "whole-with-w-silent",
                "A slot of a backup counts as whole although W members have not answered.",
                new Edit(Fold, "lacking.Length < quorums.Writes", "lacking.Length < quorums.Writes + (IsPlanted ? 1 : 0)"),
                new Edit(
                    Fold,
                    "lacking.Length + damaged >= quorums.Writes",
                    "(!IsPlanted || damaged > 0) && lacking.Length + damaged >= quorums.Writes"
                )
            ),
            new(
                "one-root-is-enough",
                "A slot counts as unchanged since the last backup if one owner has that hash, whatever the others have.",
                new Edit(Fold, "roots.Count == 1", "(IsPlanted ? roots.Count > 0 : roots.Count == 1)")
            ),
            new(
                "restore-mints-after-reading",
                "A restored value gets a dot of the present, above that of a write which its read has missed.",
                new Edit(Restorer, "lower.Append(replica.EarlyReading)", "lower.Append(IsPlanted ? replica.Clock : replica.EarlyReading)")
            ),
        }.Select(static mutation => mutation with { From = (int)Shape.FirstBackedUp }),
    ];
}
