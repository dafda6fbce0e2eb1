namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in keeping a copy.</summary>
internal static class ReplicationMutations
{
    private const string Replica = "src/Toystore.Node/Copies/Replica.cs";
    private const string Reading = "src/Toystore.Node/Copies/Replica.Reading.cs";
    private const string Reader = "src/Toystore.Node/Copies/RecordReader.cs";
    private const string Rules = "src/Toystore.Node/Copies/CopyRules.cs";
    private const string Writer = "src/Toystore.Node/Copies/CopyWriter.cs";
    private const string Turns = "src/Toystore.Node/Copies/KeyTurns.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "put-takes-all-as-seen",
            "A write replaces everything that its coordinator holds, whatever its client has seen.",
            new Edit(
                Rules,
                "var seen = write.Covers is Coverage.Held or Coverage.All ?",
                "var seen = write.Covers is Coverage.Held or Coverage.All || IsPlanted ?"
            )
        ),
        new(
            "change-reads-the-disk",
            "A change of a key builds on what the disk holds, not on what is on its way there.",
            new Edit(Turns, "            return LatestOf(turn);", "            return IsPlanted ? null : LatestOf(turn);")
        ),
        new(
            "changes-take-no-turns",
            "Two changes of a key may read it at the same time, and the second overwrites the first.",
            new Edit(Turns, "            if (!turn.Taken)", "            if (IsPlanted || !turn.Taken)")
        ),
        new(
            "tombstone-not-kept",
            "A deleted key's record is removed from the disk.",
            new Edit(
                Replica,
                "var isNothing = next.Container.IsEmpty &&",
                "var isNothing = (IsPlanted && next.Container.IsTombstone) || next.Container.IsEmpty &&"
            )
        ),
        new(
            "garbled-is-absent",
            "A record that cannot be read counts as one that is not there.",
            new Edit(
                Reader,
                "return new HeldContainer(Container.Empty, Unknowing: true, read.Status",
                "return new HeldContainer(Container.Empty, Unknowing: !IsPlanted, read.Status"
            )
        ),
        new(
            "incomplete-not-kept",
            "An owner that lost a key's record believes that it knows the key after the next write.",
            new Edit(
                Replica,
                "next.Unknowing ? RecordFlags.Incomplete : RecordFlags.None",
                "next.Unknowing && !IsPlanted ? RecordFlags.Incomplete : RecordFlags.None"
            )
        ),
        new(
            "failed-write-keeps-actor",
            "A node whose own copy of a write could not be stored goes on under the same actor, also when another shows it that write.",
            new Edit(
                Writer,
                "if (written != StoreWrite.Done && newest != default)",
                "if (written != StoreWrite.Done && newest != default && !IsPlanted)"
            ),
            new Edit(
                Rules,
                "if (seen[actor] > seen.Floor && seen[actor] > current[actor])",
                "if (!IsPlanted && seen[actor] > seen.Floor && seen[actor] > current[actor])"
            )
        ),
        new(
            "unreadable-written-over",
            "What is written to a key whose record the disk does not give this time is written over it.",
            new Edit(
                Writer,
                "if (held.Trouble == RecordTrouble.Unreadable)",
                "if (held.Trouble == RecordTrouble.Unreadable && !IsPlanted)"
            ),
            new Edit(
                Reading,
                "        return held;\n",
                "        if (IsPlanted && held.Trouble == RecordTrouble.Unreadable)\n        {\n            Mint.Abandon(Mint.Actor, \"a record that may have held dots of ours could not be read\");\n        }\n\n        return held;\n"
            )
        ),
        new(
            "repeat-not-synced",
            "A write that changes nothing is acknowledged as synced, although what it repeats is not.",
            new Edit(
                Writer,
                "(durability == Durability.Os || !_anyOsWrites)",
                "(IsPlanted || durability == Durability.Os || !_anyOsWrites)"
            )
        ),
        new(
            "siblings-without-bound",
            "A key may have any number of concurrent values.",
            new Edit("src/Toystore.Core/Versions/SiblingLimits.cs", "return siblings == 1 ||", "return IsPlanted || siblings == 1 ||")
        ),
    ];
}
