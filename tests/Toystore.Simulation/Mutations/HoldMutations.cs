using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes of rounds and owners with holds (docs/protocols/holds.md).</summary>
internal static class HoldMutations
{
    private const string Authority = "src/Toystore.Node/Rounds/Authority.cs";
    private const string Round = "src/Toystore.Node/Rounds/RoundHolds.cs";
    private const string Table = "src/Toystore.Node/Copies/HeldKeys.cs";
    private const string Voter = "src/Toystore.Node/Voting/Voter.Holding.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "round-holds-nothing",
                "A round reads its keys without holding them.",
                new Edit(Authority, "if (!NeedsHolds ||", "if (IsPlanted || !NeedsHolds ||")
            ),
            new(
                "voter-holds-nothing",
                "An owner checks the digests of a saved read without holding their keys.",
                new Edit(Voter, "&& !TryHold(question,", "&& !IsPlanted && !TryHold(question,")
            ),
            new(
                "hold-ignores-notices",
                "A round reads a key although a plain write of it is under way.",
                new Edit(Table, "return isHeld && !_holds.HasNotices(key);", "return isHeld && (IsPlanted || !_holds.HasNotices(key));")
            ),
            new(
                "leader-frees-open-proposal",
                "A leader releases the holds of a proposal that owners have yet to store.",
                new Edit(Round, "var pending =", "var pending = IsPlanted ? null :")
            ),
            new(
                "promise-frees-hold",
                "An owner frees the keys of a slot as soon as it promises a new ballot.",
                new Edit(
                    "src/Toystore.Node/Voting/Voter.cs",
                    "await log.PromiseAsync(request, answers);",
                    """
                    await log.PromiseAsync(request, answers);
                    foreach (var promised in IsPlanted ? request.Each.Where((_, at) => answers[at]!.Verdict == VoteVerdict.Yes) : [])
                    {
                        replica.Holds.NoteFinished(promised.Slot, promised.Vote.Ballot, TimeSpan.Zero);
                        replica.Holds.Advance(TimeSpan.FromDays(1));
                    }
                    """
                )
            ),
            new(
                "restart-forgets-holds",
                "A restarted owner takes all keys for free.",
                new Edit(Table, "slot => hasOtherLeaders ||", "slot => IsPlanted ? false : hasOtherLeaders ||")
            ),
        }.Select(static mutation => mutation with { From = (int)(Shape.FirstOrderedBySlot + Shape.FirstUsual) }),
    ];
}
