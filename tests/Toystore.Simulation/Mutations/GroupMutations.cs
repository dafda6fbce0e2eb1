using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in storing the log's records at an owner, which writes many as one group.</summary>
internal static class GroupMutations
{
    private const string Group = "src/Toystore.Node/Copies/WriteGroup.cs";
    private const string Rules = "src/Toystore.Node/Copies/CopyRules.cs";
    private const string Plain = "src/Toystore.Core/Versions/PlainContainer.cs";
    private const string Turns = "src/Toystore.Node/Copies/KeyTurns.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "group-takes-no-turns",
                "Streamed records are written although another change of their key has the turn.",
                new Edit(Turns, "turn = TurnOf(place); if (turn.Taken)", "turn = TurnOf(place); if (turn.Taken && !IsPlanted)")
            ),
            new(
                "group-forgets-what-is-underway",
                "A streamed record is merged with what the disk holds, not with what is on its way there.",
                new Edit(
                    Turns,
                    "latest = LatestOf(turn); turn.Taken = true;",
                    "latest = IsPlanted ? null : LatestOf(turn); turn.Taken = true;"
                )
            ),
            new(
                "group-failure-is-done",
                "A streamed record whose write has failed counts as stored.",
                new Edit(
                    Group,
                    "this[int index] => CollectionsMarshal",
                    "this[int index] => IsPlanted && _members[index].Outcome == StoreWrite.Failed ? StoreWrite.Done : CollectionsMarshal"
                )
            ),
            new(
                "group-hides-what-is-underway",
                "A streamed record that the store has not answered yet is hidden from the next change of its key.",
                new Edit(
                    Group,
                    "new(Decode(record), Unknowing: false)",
                    "new(IsPlanted ? Container.Empty : Decode(record), Unknowing: false)"
                )
            ),
            new(
                "group-merge-drops-unseen",
                "A streamed record replaces a value that it has not seen.",
                new Edit(Plain, "(HasVersion && !theirs.Covers(_dot))", "(HasVersion && !theirs.Covers(_dot) && !IsPlanted)")
            ),
            new(
                "group-merge-takes-stale",
                "A streamed record that arrives late replaces the value that has replaced it.",
                new Edit(
                    Rules,
                    "&& held.TryMerge(incoming);",
                    "&& (held.TryMerge(incoming) || (IsPlanted && held.View.Covers(incoming.Dot) && (held = incoming).HasVersion));"
                )
            ),
        }.Select(static mutation => mutation with { From = (int)(Shape.FirstReplacingTogether + Shape.FirstUsual) }),
    ];
}
