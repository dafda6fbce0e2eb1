using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes of backups and restores. They are hunted where these run.</summary>
internal static class BackupMutations
{
    private const string Survey = "src/Toystore.Node/Backup/SlotSurvey.cs";
    private const string Local = "src/Toystore.Node/Backup/LocalSlots.cs";
    private const string Fold = "src/Toystore.Node/Backup/SurveyFold.cs";
    private const string Restorer = "src/Toystore.Node/Backup/KeyRestorer.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "backup-reads-no-hints",
                "A backup reads what owners have, and not what stand-ins keep for them.",
                new Edit(Local, "hintStore.Tallies()", "hintStore.Tallies().Where(_ => !IsPlanted)")
            ),
            new(
                "backup-reads-hints-last",
                "A backup reads the hints after the copies, and misses one that is delivered in between.",
                new Edit(Local, "request.OfHints ? ReadHintsAsync", "request.OfHints != IsPlanted ? ReadHintsAsync"),
                new Edit(
                    Survey,
                    "new MemberAnswer(member, hints[index], copies[index])",
                    "IsPlanted && copies[index] is PeerReply.Slots ? new MemberAnswer(member, copies[index], hints[index]) : new MemberAnswer(member, hints[index], copies[index])"
                )
            )
            {
                MayEscape = "a hint has to be delivered and dropped between two questions: SurveyTests has the case",
            },
            new(
                "backup-without-floors",
                "A backup takes an old copy of a key although another owner has purged its delete.",
                new Edit(Local, "floors[slot]", "IsPlanted ? default : floors[slot]")
            )
            {
                MayEscape = "a record has to come back after its delete was purged: SurveyTests has the case",
            },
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
                "root-over-damage",
                "An owner tells a backup the root of a slot whose damaged record counts as absent.",
                new Edit(Local, "sound?.Contains(slot.Slot) == false", "!IsPlanted && sound?.Contains(slot.Slot) == false")
            )
            {
                MayEscape = "the other holders of a write have to be silent while its record is damaged: SurveyTests has the case",
            },
            new(
                "hash-of-missed-elements",
                "The hash of a slot in a backup covers elements that the read of their collection has missed.",
                new Edit(Fold, "hash = mayBeMissed ||", "hash = (mayBeMissed && !IsPlanted) ||")
            )
            {
                MayEscape = "a read has to miss the last write of its slot, which few owners have: SurveyTests has the case",
            },
            new(
                "restore-mints-after-reading",
                "A restored value gets a dot of the present, above that of a write which its read has missed.",
                new Edit(Restorer, "lower.Append(replica.EarlyReading)", "lower.Append(IsPlanted ? replica.Clock : replica.EarlyReading)")
            ),
        }.Select(static mutation => mutation with { From = (int)Shape.FirstBackedUp }),
    ];
}
