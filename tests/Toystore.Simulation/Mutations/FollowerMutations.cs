using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in bringing writes and hints to the owners in other regions (regions.md, rule 2).</summary>
internal static class FollowerMutations
{
    private const string Rounds = "src/Toystore.Core/Healing/FloorRounds.cs";
    private const string IsLeftOut = "IsPlanted && _topology.RegionOf(_members[other]) != _topology.RegionOf(_self)";
    private const string OverRows = "new SlotReadings()); for (var other = 0; other < _members.Length; other++) {";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "followers-get-proposals",
            "Followers get the records of a proposal before it is chosen.",
            new Edit(
                "src/Toystore.Node/Voting/Proposer.cs",
                "var calls = AskToVote(); var due = BeginStep(_open);",
                "var calls = AskToVote(); var due = BeginStep(_open); if (IsPlanted) { _open.FindAll(each => each.HasRecords).ForEach(SendToFollowers); }"
            )
        )
        {
            From = (int)Shape.FirstOrderedInRegions + 500_000,
        },
        new(
            "followers-get-refused-writes",
            "Followers get a write whose client is told that it was not done.",
            new Edit(
                "src/Toystore.Node/Requests/Plain/WriteSpreader.cs",
                "if (written.State != WriteState.NotDone)",
                "if (IsPlanted || written.State != WriteState.NotDone)"
            )
        )
        {
            From = (int)Shape.FirstInRegions + 500_000,
            MayEscape = "all disks of a group have to refuse one write; FollowerTests has the case",
        },
        new(
            "floor-of-one-region",
            "A floor rises once the owners of one region agree.",
            new Edit(Rounds, OverRows, $"{OverRows} if ({IsLeftOut}) {{ continue; }}"),
            new Edit(Rounds, "row.Lower(shared, pairs);", $"row.Lower({IsLeftOut} ? new SlotSet() : shared, pairs);")
        )
        {
            From = (int)Shape.FirstInRegions + 500_000,
            MayEscape = "regions have to differ for long while all members report; FloorRoundsTests has the case",
        },
        new(
            "followers-get-no-hints",
            "No hint is kept for a follower that has missed a write.",
            new Edit(
                "src/Toystore.Node/Requests/Owners/Followers.cs",
                "missedCopies.Keep(store, batch.To);",
                "if (!IsPlanted) { missedCopies.Keep(store, batch.To); }"
            )
        )
        {
            From = (int)Shape.FirstInRegions + 500_000,
            MayEscape = "anti-entropy brings the write later; FollowerTests finds it at once",
        },
        new(
            "counted-hint-skips-voters",
            "A hint that voters may have counted goes only to the owners in the regions of its stand-in and its target.",
            new Edit(
                "src/Toystore.Node/Healing/HintDelivery.Giving.cs",
                "snapshot.For(hint.Key).Ring.IsOwner(hint.Slot, owner)",
                "(!IsPlanted && snapshot.For(hint.Key).Ring.IsOwner(hint.Slot, owner))"
            )
        )
        {
            From = (int)Shape.FirstChangingRegions + 500_000,
            MayEscape = "the voters have to change while the hint waits; DistantHintTests finds it at once",
        },
    ];
}
